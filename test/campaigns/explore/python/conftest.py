"""Prints the verdict that run.ts reads."""

import json
import time

import pytest

times = {}


@pytest.fixture(scope="session", autouse=True)
def cluster_started(kafka_cluster):
    times["start"] = time.perf_counter()


@pytest.fixture(autouse=True)
def stopwatch():
    yield
    times["end"] = time.perf_counter()


def pytest_runtest_logreport(report):
    if report.when == "call":
        text = dict(report.sections).get("Kafka faults", "") if report.passed else report.longreprtext
        verdict = {"hasPassed": report.passed, "text": text, "durationMs": (times["end"] - times["start"]) * 1000}
        print(f"\nverdict: {json.dumps(verdict)}")
