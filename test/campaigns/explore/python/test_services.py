"""The obvious tests of the services, as in node/scenarios.ts. run.ts chooses one through the environment."""

import json
import os
import time
from importlib import import_module

import pytest

attempt = json.loads(os.environ["ATTEMPT"])
example = attempt["example"]
scenario = example.get("scenario", "invoices")
partitions = 3 if scenario == "customers" else 1
services = import_module(f"{example['client'].replace('-', '_')}_services")


def place_orders(kafka, customers=("ada", "ada")):
    orders = [{"id": f"o{index}", "customer": name, "cents": 250} for index, name in enumerate(customers)]
    kafka.wait_for_group("billing")
    for order in orders:
        kafka.produce("orders", order, key=order["customer"])
    return orders


def invoices(kafka, store, customers=("ada", "ada")):
    orders = sorted(place_orders(kafka, customers), key=lambda order: order["customer"])
    found = sorted(kafka.records("invoices", at_least=len(orders)), key=lambda record: record.key)
    assert [record.json()["order"] for record in found] == [order["id"] for order in orders]


def customers(kafka, store):
    invoices(kafka, store, ("ada", "bob", "eve", "ada"))


def three_orders(kafka, store):
    """In librdkafka, the transaction after a failed one fails too. So only a third order can skip the first."""
    invoices(kafka, store, ("ada", "ada", "ada"))


def without_group(kafka, store):
    for order in ("o0", "o1"):
        kafka.produce("orders", {"id": order, "customer": "ada"}, key="ada")
    assert [record.json()["order"] for record in kafka.records("invoices", at_least=2)] == ["o0", "o1"]


def waits_for_lag(kafka, store):
    place_orders(kafka)
    kafka.wait_for_lag("billing")
    assert sum(store.values()) == 500


def sleeps(kafka, store):
    place_orders(kafka)
    time.sleep(0.5)
    assert sum(store.values()) == 500


@pytest.mark.kafka(topics={"orders": partitions, "invoices": partitions})
@pytest.mark.kafka_explore(guarantee=example.get("guarantee", "at-least-once"), include=["second-instance"])
def test_service(kafka):
    store = {}
    start = getattr(services, example["service"].replace("-", "_"))
    database = kafka.database(store)
    kafka.start(lambda: start(kafka.bootstrap_servers, database, attempt["hasBug"]))
    globals()[scenario.replace("-", "_")](kafka, store)
