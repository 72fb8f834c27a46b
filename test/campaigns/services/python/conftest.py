"""Prints the time of each test, with its reset and its fixtures, but without the start and the end of the cluster."""

import time

import pytest

started = 0


def restart():
    global started
    started = time.perf_counter()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup():
    restart()


@pytest.fixture(scope="session", autouse=True)
def cluster_started(kafka_cluster):
    restart()


@pytest.fixture(autouse=True)
def stopwatch():
    yield
    print(f"\ntest took {(time.perf_counter() - started) * 1000:.1f} ms")
