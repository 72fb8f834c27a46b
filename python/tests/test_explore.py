import os
import signal
import subprocess
import sys
import time
from contextlib import suppress

import pytest

SERVICE = """
import json, pathlib, threading, pytest
from contextlib import closing, contextmanager
from confluent_kafka import Consumer

@contextmanager
def wallet(kafka, credit):
    stopping = threading.Event()
    def consume():
        settings = {"group.id": "wallet", "auto.offset.reset": "earliest", "enable.auto.commit": False}
        with closing(Consumer({"bootstrap.servers": kafka.bootstrap_servers, **settings})) as consumer:
            consumer.subscribe(["payments"])
            while not stopping.is_set():
                if (message := consumer.poll(0.02)) and not message.error():
                    credit(json.loads(message.value()))
                    consumer.commit(message)
    thread = threading.Thread(target=consume)
    thread.start()
    try:
        yield
    finally:
        stopping.set()
        thread.join()

@pytest.fixture
def ledger():
    return []

pytestmark = pytest.mark.kafka(topics=["payments"])
"""


def test_a_bug_is_told_once_and_each_run_gets_new_fixtures(pytester: pytest.Pytester) -> None:
    tests = """
@pytest.mark.kafka_explore(fault="duplicate:payments#1")
@pytest.mark.parametrize("is_idempotent", [False, True])
def test_credits(kafka, ledger, is_idempotent):
    kafka.start(lambda: wallet(kafka, lambda payment: is_idempotent and payment in ledger or ledger.append(payment)))
    kafka.produce("payments", {"id": 1})
    kafka.wait_for_lag("wallet")
    assert ledger == [{"id": 1}]

def test_a_later_test_sees_repeats_again(kafka):
    for _ in range(2):
        kafka.produce("payments", "same")
    assert len(kafka.records("payments")) == 2
"""
    pytester.makepyfile(SERVICE + tests)

    result = pytester.runpytest_subprocess("-rP", "--strict-markers")

    result.assert_outcomes(passed=2, failed=1)
    result.stdout.fnmatch_lines(
        ["The test passes without faults, but fails if*", "  > the producer retries*", "Repeat this run: KAFKA_FAULT=*"]
    )
    result.stdout.fnmatch_lines(["The test passed with 1 fault, judged only by its own assertions:"])


def test_the_verdict_decides_how_a_failure_is_shown_whatever_its_words(pytester: pytest.Pytester) -> None:
    tests = """
@pytest.mark.kafka_explore
def test_fails(kafka):
    raise LookupError("KAFKA_FAULT")

runs = []

@pytest.mark.kafka_explore
def test_keeps_state(kafka):
    runs.append(1)
    assert len(runs) == 1
"""
    pytester.makepyfile(SERVICE + tests)

    result = pytester.runpytest_subprocess()

    result.assert_outcomes(failed=2)
    result.stdout.fnmatch_lines(["E * LookupError: KAFKA_FAULT", "-* Kafka -*", "The test passes once, but fails*"])


def test_a_test_that_polls_is_judged_only_with_the_advised_line(pytester: pytest.Pytester) -> None:
    test = """
import time
from confluent_kafka import Producer

@pytest.mark.kafka_explore(inputs=["payments"], fault="redelivery:payments-0@0")
def test_credits(kafka, ledger):
    kafka.start(lambda: wallet(kafka, ledger.append))
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
    producer.produce("payments", "500")
    producer.flush()
    while not ledger:
        time.sleep(0.01)
    # advice
    assert ledger == [500]
"""
    advice = 'kafka.wait_for_lag("wallet")'
    pytester.makepyfile(test_polls=SERVICE + test, test_waits=SERVICE + test.replace("# advice", advice))

    polls, waits = (pytester.runpytest_subprocess(file) for file in ["test_polls.py", "test_waits.py"])

    polls.assert_outcomes(failed=1)
    polls.stdout.fnmatch_lines(["No fault could be judged*", f"Not judged: redelivery:* add: {advice})."])
    waits.assert_outcomes(failed=1)
    waits.stdout.fnmatch_lines(["The test passes without faults, but fails if*", "*[[]500, 500]*"])


SURVIVOR = """
@pytest.mark.kafka_explore(fault="duplicate:payments#1")
def test_survives(kafka, ledger):
    kafka.start(lambda: wallet(kafka, ledger.append))
    kafka.produce("payments", 1)
    kafka.wait_for_lag("wallet")
"""
PROGRESS = "  0/1 done, running duplicate:payments#1"


@pytest.mark.parametrize(("options", "is_shown"), [("-v", True), ("-q", False), ("-v -n1", False)])
def test_a_log_has_progress_only_with_v(pytester: pytest.Pytester, options: str, is_shown: bool) -> None:
    pytester.makepyfile(SERVICE + SURVIVOR)

    result = pytester.runpytest_subprocess(*options.split())

    result.assert_outcomes(passed=1)
    assert (PROGRESS in result.stdout.lines) == is_shown


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no pseudo-terminals")
def test_a_terminal_shows_progress_and_erases_it(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(test_it=SERVICE + SURVIVOR)
    screen, terminal = os.openpty()

    subprocess.run([sys.executable, "-m", "pytest", "--color=no"], stdout=terminal, check=True)

    os.close(terminal)
    output = b""
    # Linux reports the end of the output as an error.
    with open(screen, "rb", buffering=0) as file, suppress(OSError):
        while chunk := file.read(4096):
            output += chunk
    back = "\b" * len(PROGRESS)
    assert f"test_it.py {PROGRESS}{back}{' ' * len(PROGRESS)}{back}." in output.decode()


def test_a_swallowed_error_of_the_database_is_found_and_shown(pytester: pytest.Pytester) -> None:
    tests = """
import logging

@pytest.mark.kafka_explore(fault="database-outage:payments#1")
@pytest.mark.parametrize("complain", [logging.error, print, None])
def test_credits(kafka, complain):
    store = kafka.database({}, error=lambda: OSError("no route"))
    def credit(payment):
        try:
            store[payment["id"]] = True
        except OSError as error:
            if complain is None:
                raise
            complain(f"{complain.__name__}: cannot save: {error}")
    kafka.start(lambda: wallet(kafka, credit))
    kafka.produce("payments", {"id": 1})
    kafka.wait_for_lag("wallet")
    assert isinstance(store, dict) and store == {1: True} and 1 in store
"""
    pytester.makepyfile(SERVICE + tests)

    result = pytester.runpytest_subprocess()

    result.assert_outcomes(passed=1, failed=2)
    for name in ["error", "print"]:
        assert (
            f"The last lines of output that look like errors:\n  {name}: cannot save: no route\n" in result.stdout.str()
        )


def test_a_process_can_be_killed_and_a_test_without_faults_fails(pytester: pytest.Pytester) -> None:
    relay = """
import sys
from confluent_kafka import Consumer, Producer

servers = {"bootstrap.servers": sys.argv[1]}
producer = Producer(servers)
consumer = Consumer({**servers, "group.id": "relay", "auto.offset.reset": "earliest", "enable.auto.commit": False})
consumer.subscribe(["payments"])
while True:
    if (message := consumer.poll(0.02)) and not message.error():
        consumer.commit(message, asynchronous=False)
        producer.produce("receipts", message.value())
        producer.flush()
"""
    tests = """
import subprocess, sys

@pytest.mark.kafka(topics=["payments", "receipts"])
@pytest.mark.kafka_explore(fault="crash:receipts#1")
def test_relays(kafka):
    kafka.start(lambda: subprocess.Popen([sys.executable, "relay.py", kafka.bootstrap_servers]))
    kafka.produce("payments", {"id": 1})
    assert len(kafka.records("receipts", at_least=1)) == 1

@pytest.mark.kafka_explore
def test_nothing(kafka):
    assert kafka.proxy("postgres://db:5432/shop").startswith("postgres://127.0.0.1:")
"""
    pytester.makepyfile(SERVICE + tests, relay=relay)

    result = pytester.runpytest_subprocess()

    result.assert_outcomes(failed=2)
    result.stdout.fnmatch_lines(
        ["*fails if the service is killed during a write:", "No fault could be judged*", "*kafka.produce()*"]
    )


def test_mistakes_get_clear_errors_and_leave_the_cluster_usable(pytester: pytest.Pytester) -> None:
    tests = """
@pytest.mark.kafka_explore
def test_start_fails(kafka):
    kafka.start(lambda: 1 / 0)

@pytest.mark.kafka_explore
def test_no_function(kafka):
    kafka.start(wallet(kafka, print))

@pytest.mark.kafka_explore(guarantee="twice")
def test_bad_option(kafka):
    pass

@pytest.mark.kafka_explore
def test_no_fixture():
    pass

@pytest.mark.kafka_explore
def test_skips(kafka):
    pytest.skip("later")

def test_without_the_marker(kafka, ledger):
    kafka.start(lambda: wallet(kafka, ledger.append))
    kafka.produce("payments", 1)
    kafka.wait_for_lag("wallet")
"""
    pytester.makepyfile(SERVICE + tests)

    result = pytester.runpytest_subprocess()

    result.assert_outcomes(passed=1, failed=2, errors=2, skipped=1)
    for text in ["ZeroDivisionError", "start() needs a function", "'exactly-once'", "needs the fixture `kafka`"]:
        assert text in result.stdout.str()


@pytest.mark.skipif(sys.platform == "win32", reason="Windows cannot send Ctrl-C to one process")
def test_ctrl_c_stops_the_service(pytester: pytest.Pytester) -> None:
    tests = """
@pytest.mark.kafka_explore
def test_waits(kafka):
    kafka.start(lambda: wallet(kafka, print))
    pathlib.Path("waiting").touch()
    kafka.records("payments", at_least=1, timeout=100)
"""
    pytester.makepyfile(SERVICE + tests)
    process = subprocess.Popen([sys.executable, "-m", "pytest"], cwd=pytester.path, stdout=subprocess.DEVNULL)
    while not (pytester.path / "waiting").exists() and process.poll() is None:
        time.sleep(0.05)

    process.send_signal(signal.SIGINT)

    # The thread of a running service would keep the process alive.
    assert process.wait(30) == pytest.ExitCode.INTERRUPTED
