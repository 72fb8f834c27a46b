"""Quix Streams subscribes to the changelog topic of its state, and keeps it paused except during a recovery."""

import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

import pytest

topics = {"orders": 3, "totals": 1}


@contextmanager
def application(kafka, directory):
    """Runs in a process, because Quix Streams needs the main thread. It keeps its state in the working directory."""
    directory.mkdir(exist_ok=True)
    command = [sys.executable, Path(__file__).with_name("totals.py"), kafka.bootstrap_servers]
    with subprocess.Popen(command, cwd=directory) as process:
        try:
            kafka.wait_for_group("totals", timeout=60)
            yield
        finally:
            process.terminate()


def totals(kafka, count):
    return [record.json()["total"] for record in kafka.records("totals", at_least=count, timeout=60)]


@pytest.mark.kafka(topics=topics)
@pytest.mark.parametrize("run", ["first", "after a reset"])
def test_sums_the_orders_of_a_customer(kafka, tmp_path, run):
    with application(kafka, tmp_path):
        for partition in range(3):
            kafka.produce("orders", {"customer": "alice", "cents": 100}, key="shop", partition=partition)

        assert totals(kafka, 3) == [100, 200, 300]


@pytest.mark.kafka(topics=topics, brokers=3)
def test_recovers_its_state_from_the_changelog(kafka, tmp_path):
    with application(kafka, tmp_path / "old"):
        kafka.produce("orders", {"customer": "alice", "cents": 100}, key="shop", partition=0)
        assert totals(kafka, 1) == [100]

    with application(kafka, tmp_path / "new"):
        kafka.produce("orders", {"customer": "alice", "cents": 50}, key="shop", partition=1)

        assert totals(kafka, 2) == [100, 150]
