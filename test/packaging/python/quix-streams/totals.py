"""A stateful Quix Streams application at its default settings. It sums the orders of each customer."""

import sys

from quixstreams import Application


def add(order, state):
    state.set("total", state.get("total", 0) + order["cents"])
    return {"customer": order["customer"], "total": state.get("total")}


app = Application(broker_address=sys.argv[1], consumer_group="totals")
orders = app.dataframe(app.topic("orders"))
orders.group_by("customer").apply(add, stateful=True).to_topic(app.topic("totals"))
app.run()
