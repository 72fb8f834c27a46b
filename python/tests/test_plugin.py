import os
import re
import signal
import socket
import subprocess
import sys
import time

import pytest


def test_each_xdist_worker_has_a_cluster_that_is_reset_for_each_test(pytester: pytest.Pytester) -> None:
    pytester.makeini("[pytest]\nkafka_topics = orders:3, bills\nkafka_init = kafka.yaml")
    pytester.makefile(".yaml", kafka="topics: {prices: {records: [tea]}}")
    pytester.makepyfile("""
        import pathlib, pytest

        def partitions(kafka):
            return {name: len(each) for name, each in kafka.request("GET", "/metadata")["topic_partitions"].items()}

        @pytest.mark.kafka(topics={"orders": 2, "refunds": 1})
        def test_marker(kafka):
            assert partitions(kafka) == {"orders": 2, "bills": 1, "prices": 1, "refunds": 1}

        @pytest.mark.parametrize("number", range(3))
        def test_ini(kafka, worker_id, number):
            assert partitions(kafka) == {"orders": 3, "bills": 1, "prices": 1}
            assert kafka.produce("bills", number).offset == 0
            assert kafka.produce("prices", number).offset == 1
            pathlib.Path(f"{worker_id}-{number}.address").write_text(kafka.bootstrap_servers)
    """)

    pytester.runpytest_subprocess("-n2", "--dist=each", "--strict-markers", "-Werror").assert_outcomes(passed=8)

    assert len({file.read_text() for file in pytester.path.glob("*.address")}) == 2


def test_each_test_has_the_schemas_of_the_configuration_and_its_marker(pytester: pytest.Pytester) -> None:
    pytester.makeini("[pytest]\nkafka_topics = orders\nkafka_schemas = orders-value=order.proto")
    pytester.makefile(".proto", order='syntax = "proto3"; message Order { int64 id = 1; }')
    pytester.makepyfile("""
        import json, pytest, urllib.request

        def ids(kafka):
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            with opener.open(f"{kafka.schema_registry_url}/schemas") as response:
                return {each["subject"]: each["id"] for each in json.load(response)}

        @pytest.mark.kafka(schemas={"names": '"string"'})
        def test_marker(kafka):
            assert ids(kafka) == {"orders-value": 1, "names": 2}

        def test_ini(kafka):
            assert ids(kafka) == {"orders-value": 1}
            kafka.produce("orders", {"id": 2**53 + 1})
            kafka.produce("orders", "[1]")
            assert [record.json() for record in kafka.records("orders")] == [{"id": 2**53 + 1}, [1]]
    """)

    pytester.runpytest_subprocess().assert_outcomes(passed=2)


def test_the_reset_comes_before_the_fixtures_that_start_an_application(pytester: pytest.Pytester) -> None:
    module = """
        import pytest

        pytestmark = pytest.mark.kafka(topics=["orders"])

        @pytest.fixture(scope="module")
        def application(kafka_cluster):
            assert kafka_cluster.records("orders") == []
            kafka_cluster.create_topics(["invoices"])

        def test_has_the_topic_of_the_application(kafka, application):
            assert kafka.records("invoices") == []
            kafka.produce("orders", "paid")
    """
    mistake = """
        import pytest

        @pytest.mark.kafka(topics={"orders": -5})
        def test_fails_alone(kafka_cluster, kafka): pass
    """
    pytester.makepyfile(test_a=module, test_b=mistake, test_c=module)

    pytester.runpytest_subprocess().assert_outcomes(passed=2, errors=1)


def test_a_failed_test_has_the_report_of_its_cluster_from_before_the_teardown(pytester: pytest.Pytester) -> None:
    pytester.makepyfile("""
        import pytest
        from kafka_lite_cluster import KafkaCluster

        @pytest.fixture
        def application(kafka):
            yield
            kafka.reset()

        @pytest.fixture
        def broken(kafka): assert False

        @pytest.mark.kafka(topics=["setup"])
        def test_setup(broken): pass

        @pytest.mark.kafka(topics=["shared"])
        def test_shared(kafka_cluster, application): assert False

        def test_without_kafka(): assert False

        @pytest.mark.kafka(brokers=1, topics=["own"])
        def test_own(kafka): assert False

        def test_block():
            with KafkaCluster(topics=["block"]): assert False
    """)

    result = pytester.runpytest_subprocess("-rN")

    result.assert_outcomes(failed=4, errors=1)
    assert re.findall(r"topic (\w+): 0 records", result.stdout.str()) == ["setup", "shared", "own", "block"]


if hasattr(signal, "SIGALRM"):

    def test_the_report_names_the_wait_that_pytest_timeout_has_interrupted(pytester: pytest.Pytester) -> None:
        pytester.makepyfile("""
            import pytest

            @pytest.mark.timeout(1, func_only=True)
            def test_hangs(kafka):
                kafka.wait_for_group("billing", timeout=600)

            def test_next(kafka):
                assert "still waiting" not in kafka.report()
        """)

        result = pytester.runpytest_subprocess()

        result.assert_outcomes(failed=1, passed=1)
        result.stdout.fnmatch_lines(["*- Kafka -*", "*still waiting for group billing stable*"])


def test_the_cluster_ends_when_pytest_is_killed(pytester: pytest.Pytester) -> None:
    pytester.makepyfile("""
        import time

        def test_hangs(kafka):
            print(kafka.bootstrap_servers, flush=True)
            time.sleep(100)
    """)
    with subprocess.Popen([sys.executable, "-m", "pytest", "-qs"], stdout=subprocess.PIPE, text=True) as child:
        assert child.stdout is not None
        host, port = child.stdout.readline().split(":")
        assert is_listening(host, int(port))

        child.kill()

    wait_until_closed(host, int(port))


if hasattr(os, "fork"):

    def test_the_cluster_ends_with_its_parent_while_a_forked_process_lives() -> None:
        script = """
import os, sys
from kafka_lite_cluster import KafkaCluster
kafka = KafkaCluster().start()
if os.fork() == 0:
    print(kafka.bootstrap_servers, flush=True)
    sys.stdin.read()
os._exit(0)
"""
        with subprocess.Popen([sys.executable, "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as parent:
            assert parent.stdout is not None
            host, port = parent.stdout.readline().decode().split(":")

            wait_until_closed(host, int(port))


def wait_until_closed(host: str, port: int) -> None:
    deadline = time.monotonic() + 30
    while is_listening(host, port):
        assert time.monotonic() < deadline, "the cluster is still running"
        time.sleep(0.02)


def is_listening(host: str, port: int) -> bool:
    with socket.socket() as connection:
        return connection.connect_ex((host, port)) == 0
