"""The same test of the billing service, many times in a row. run.ts sets the environment."""

import json
import os

import pytest
from service import Service

options = json.loads(os.environ["BILLING_TESTS"])


@pytest.fixture(scope="session" if options["start"] == "once" else "function")
def billing(kafka_cluster):
    service = Service(options["client"], kafka_cluster.bootstrap_servers)
    service.start()
    yield
    service.stop()


@pytest.mark.parametrize("number", range(options["count"]))
def test_an_order_gets_one_invoice(kafka, billing, number):
    order = {"id": f"order-{number}", "cents": 100 + number}
    kafka.wait_for_group("billing", timeout=60)

    kafka.produce("orders", order)

    assert [record.json() for record in kafka.records("invoices", at_least=1, timeout=60)] == [order]
