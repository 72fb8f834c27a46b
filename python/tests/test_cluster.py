import asyncio
import json
import multiprocessing
import os
import socket
import subprocess
import sys
import threading
from contextlib import closing
from datetime import timedelta
from http.client import HTTPConnection
from pathlib import Path

import pytest
from confluent_kafka import Consumer, Producer

from kafka_lite_cluster import ClusterError, KafkaCluster, Position, Record

pytestmark = pytest.mark.kafka(topics={"orders": 2})


def test_records_keep_their_bytes(kafka: KafkaCluster) -> None:
    headers = [("a", b"\xff"), ("a", None), ("é", b"")]

    position = kafka.produce("orders", b"\x00\xfe", key="ключ", headers=headers, partition=1, timestamp=2**40)

    assert position == Position(1, 0)
    assert kafka.records("orders") == [Record("orders", 1, 0, 2**40, "ключ".encode(), b"\x00\xfe", headers)]


def test_values_are_text_json_or_tombstones(kafka: KafkaCluster) -> None:
    for value in ["", "paid", {"base64": "AA=="}, 0, None]:
        kafka.produce("orders", value, partition=0)

    records = kafka.records("orders")

    assert [record.value for record in records] == [b"", b"paid", b'{"base64": "AA=="}', b"0", None]
    assert records[2].json() == {"base64": "AA=="}


def test_produce_writes_100_000_records_to_one_partition(kafka: KafkaCluster) -> None:
    values = [f"{number:020}".encode() for number in range(100_000)]

    offsets = [kafka.produce("orders", value, partition=0).offset for value in values]

    assert offsets == list(range(100_000))
    assert [record.value for record in kafka.records("orders")] == values


@pytest.mark.parametrize("kill", [False, True])
def test_produce_does_not_use_a_connection_that_a_broker_has_closed(kafka: KafkaCluster, kill: bool) -> None:
    kafka.produce("orders", "before", partition=0)
    kafka.stop_broker(1, kill=kill)
    kafka.start_broker(1)

    assert kafka.produce("orders", "after", partition=0) == Position(0, 1)


def test_records_reads_all_pages(kafka: KafkaCluster) -> None:
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
    for number in range(3000):
        producer.produce("orders", b"%01000d" % number)
    producer.flush()

    assert sorted(record.value or b"" for record in kafka.records("orders")) == [b"%01000d" % n for n in range(3000)]


def test_records_waits_for_later_records(kafka: KafkaCluster) -> None:
    kafka.produce("orders", "first")
    with pytest.raises(TimeoutError, match="Found 1 of 2 records in topic orders"):
        kafka.records("orders", at_least=2, timeout=0.05)

    threading.Timer(0.1, kafka.produce, ["orders", "second"]).start()

    assert len(kafka.records("orders", at_least=2)) == 2


def test_records_waits_for_a_topic_that_does_not_exist_yet(kafka: KafkaCluster) -> None:
    with pytest.raises(TimeoutError, match="Topic bills does not exist"):
        kafka.records("bills", at_least=1, timeout=0.05)

    threading.Timer(0.1, kafka.create_topics, [{"bills": {"records": ["paid"]}}]).start()

    assert len(kafka.records("bills", at_least=1)) == 1


def test_the_wait_for_the_lag_ends_with_the_commit(kafka: KafkaCluster) -> None:
    kafka.produce("orders", "paid", partition=0)
    settings = {"group.id": "shop", "auto.offset.reset": "earliest", "enable.auto.commit": False}
    with closing(Consumer({**kafka.client_config(), **settings})) as consumer:
        consumer.subscribe(["orders"])
        assert consumer.poll(30) is not None
        kafka.wait_for_group("shop", members=1)
        with pytest.raises(TimeoutError, match=r"orders-0 at no offset of 1\.$"):
            kafka.wait_for_lag("shop", timeout=0.05)

        consumer.commit()

        kafka.wait_for_lag("shop", topic="orders")
    kafka.wait_for_group("shop", "empty")


def test_a_timeout_in_an_event_loop_says_that_the_wait_has_blocked_it(kafka: KafkaCluster) -> None:
    async def wait() -> None:
        with pytest.raises(TimeoutError, match=r"blocked the event loop.*to_thread\(kafka.wait_for_group"):
            kafka.wait_for_group("shop", timeout=0)
        with pytest.raises(TimeoutError, match=r"blocked the event loop.*to_thread\(kafka.records"):
            kafka.records("orders", at_least=1, timeout=0)

    asyncio.run(wait())


def test_a_wait_in_a_thread_does_not_block_other_calls_and_ends_with_the_cluster() -> None:
    async def wait() -> None:
        with KafkaCluster() as kafka:
            waiting = asyncio.create_task(asyncio.to_thread(kafka.wait_for_group, "shop", timeout=600))
            while "still waiting for group shop" not in kafka.report():
                await asyncio.sleep(0)
        with pytest.raises(ClusterError, match="closed during the wait"):
            await waiting

    asyncio.run(wait())


def test_a_fault_lasts_until_the_end_of_its_block(kafka: KafkaCluster) -> None:
    producer = Producer(kafka.client_config())

    with kafka.inject(api="Produce", error="INVALID_RECORD", delay_ms=1, client_id="rdkafka"):
        producer.produce("orders", "rejected")
        producer.flush()
    producer.produce("orders", "accepted")
    producer.flush()

    assert [record.value for record in kafka.records("orders")] == [b"accepted"]
    assert "client rdkafka got INVALID_RECORD for Produce of orders" in kafka.report()


def test_a_fault_selects_a_partition_or_a_group(kafka: KafkaCluster) -> None:
    of_partition = kafka.inject(api="Produce", error="INVALID_RECORD", topic="orders", partition=1)
    of_group = kafka.inject(api="Produce", error="INVALID_RECORD", group="shop")
    producer = Producer({**kafka.client_config(), "client.id": "till"})

    for partition in (0, 1):
        producer.produce("orders", "tea", partition=partition)
        producer.flush()
    of_partition.close()

    assert [record.partition for record in kafka.records("orders")] == [0]
    assert (of_partition.hits, of_group.hits) == (1, 0)
    first, second = kafka.requests(api="Produce", broker=1, topic="orders", client_id="till")
    assert (first.client_id, first.topics, first.request["acks"]) == ("till", ["orders"], -1)
    assert (first.fault, second.fault) == (None, "error")
    assert kafka.requests(client_id="other") == []


def test_the_clock_advances_and_the_control_port_shows_it(kafka: KafkaCluster) -> None:
    before = kafka.now()

    kafka.advance_time(timedelta(hours=1))

    with closing(HTTPConnection(kafka.control_url.removeprefix("http://"))) as connection:
        connection.request("POST", "/now", "{}")
        shown = json.load(connection.getresponse())["result"]
    assert before + 3_600_000 <= shown <= kafka.now() < before + 3_660_000


@pytest.mark.kafka(brokers=3, topics={"orders": 2})
@pytest.mark.parametrize("outage", ["pause", "everyone", "brokers"])
def test_produce_avoids_a_paused_or_isolated_broker(kafka: KafkaCluster, outage: str) -> None:
    kafka.move_leader("orders", 1, 1)
    assert kafka.wait_for_leader("orders", 1, broker=1) == 1

    if outage == "pause":
        kafka.pause_broker(1)
    else:
        kafka.isolate_broker(1, from_="brokers" if outage == "brokers" else "everyone")
    kafka.produce("orders", "tea", partition=1)

    assert kafka.http_url == f"http://{kafka.bootstrap_servers.split(',')[1]}"
    kafka.heal_broker(1)
    assert kafka.http_url == f"http://{kafka.bootstrap_servers.split(',')[0]}"
    assert kafka.wait_for_leader("orders", 1, other_than=1) in (2, 3)


def test_a_slow_broker_responds_late_and_a_paused_one_is_reported(kafka: KafkaCluster) -> None:
    kafka.slow_broker(1, delay_ms=200)
    before = kafka.now()
    Producer(kafka.client_config()).list_topics(timeout=30)
    assert kafka.now() - before >= 200

    kafka.pause_broker(1)
    with pytest.raises(ClusterError, match="paused or isolated"):
        kafka.records("orders")
    kafka.reset(["orders"])
    assert kafka.records("orders") == []


def test_a_pause_does_not_affect_a_stopped_broker(kafka: KafkaCluster) -> None:
    kafka.stop_broker(1)
    kafka.pause_broker(1)
    kafka.start_broker(1)

    assert kafka.records("orders") == []


def test_reset_deletes_topics_and_groups_and_starts_brokers(kafka: KafkaCluster) -> None:
    kafka.create_topics(["bills"])
    kafka.produce("orders", "paid")
    settings = {"bootstrap.servers": kafka.bootstrap_servers, "group.id": "shop", "auto.offset.reset": "earliest"}
    consumer = Consumer(settings)
    consumer.subscribe(["orders"])
    assert consumer.poll(30) is not None
    consumer.close()
    assert len(kafka.request("GET", "/v1/groups")["groups"]) == 1
    kafka.stop_broker(1)
    with pytest.raises(ClusterError, match="All brokers are stopped"):
        kafka.records("orders")

    kafka.reset(["orders"])

    assert kafka.request("GET", "/list-topics") == {"topics": ["orders"]}
    assert kafka.request("GET", "/v1/groups")["groups"] == []
    assert kafka.records("orders") == []


@pytest.mark.kafka(brokers=3)
def test_records_survive_a_killed_broker(kafka: KafkaCluster) -> None:
    for partition in (0, 1):
        kafka.produce("orders", "before", partition=partition)

    kafka.stop_broker(1, kill=True)

    host, port = kafka.bootstrap_servers.split(",")[0].split(":")
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection((host, int(port)))
    for partition in (0, 1):
        kafka.produce("orders", "after", partition=partition)
    kafka.start_broker(1)
    assert kafka.http_url == f"http://{host}:{port}"
    assert [record.value for record in kafka.records("orders", at_least=4)] == [b"before", b"after"] * 2


def test_errors_have_the_message_and_code_of_the_broker(kafka: KafkaCluster) -> None:
    with pytest.raises(ClusterError, match="odrers") as unknown:
        kafka.records("odrers")
    with pytest.raises(ClusterError, match="orders") as existing:
        kafka.create_topics(["orders"])
    with pytest.raises(ClusterError, match=r"Did you mean num\.partitions"):
        KafkaCluster(config={"num.partition": 3}).start()

    assert (unknown.value.code, existing.value.code) == ("UNKNOWN_TOPIC_OR_PARTITION", "TOPIC_ALREADY_EXISTS")


def test_a_process_that_exits_is_reported_with_its_output(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("NODE_OPTIONS", "--no-such-flag")

    with pytest.raises(ClusterError, match=r"(?s)exited with code 9.*--no-such-flag"):
        KafkaCluster().start()


def test_requests_ignore_proxies(kafka: KafkaCluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:1")
    monkeypatch.setenv("no_proxy", "")

    assert kafka.records("orders") == []


def test_a_directory_keeps_records_and_close_ends_the_cluster_despite_a_fork(tmp_path: Path) -> None:
    with KafkaCluster(directory=tmp_path, topics=["orders"]) as kafka:
        kafka.produce("orders", "paid")
        process = kafka._running()._process
        pool = multiprocessing.get_context("fork" if hasattr(os, "fork") else None).Pool(1)
    pool.terminate()

    assert process.returncode == 0
    with pytest.raises(ClusterError, match="not running"):
        kafka.records("orders")
    with kafka:
        assert [record.value for record in kafka.records("orders")] == [b"paid"]


@pytest.mark.kafka(init={"topics": {"prices": {"records": ["3"]}}, "users": {"alice": "secret"}}, security={})
def test_init_as_a_dict_has_seed_records_and_users(kafka: KafkaCluster) -> None:
    producer = Producer(kafka.client_config("alice"))
    producer.produce("prices", "4")
    producer.flush(30)

    assert kafka.http_url.startswith("https://")
    assert [record.value for record in kafka.records("prices", user="alice")] == [b"3", b"4"]


def test_seed_records_can_be_bytes() -> None:
    with KafkaCluster(init={"topics": {"images": {"records": [{"key": b"\x00", "value": b"\xff"}]}}}) as kafka:
        assert [(record.key, record.value) for record in kafka.records("images")] == [(b"\x00", b"\xff")]


if hasattr(os, "fork"):

    def test_a_forked_process_uses_the_cluster_but_cannot_control_or_stop_it(kafka: KafkaCluster) -> None:
        config = kafka.client_config()

        def use() -> None:
            assert kafka.client_config() == config
            kafka.produce("orders", "paid")
            with pytest.raises(ClusterError, match="forked process"):
                kafka.reset()
            kafka.close()

        child = multiprocessing.get_context("fork").Process(target=use)
        child.start()
        child.join()

        assert child.exitcode == 0
        kafka.create_topics(["bills"])
        assert len(kafka.records("orders")) == 1


_EXITS_AFTER_ERRORS = """
import sys
from confluent_kafka import Consumer
settings = {"group.id": "billing", "enable.auto.commit": False, "auto.offset.reset": "earliest"}
consumer = Consumer({"bootstrap.servers": sys.argv[1], **settings})
consumer.subscribe(["orders"])
while True:
    if consumer.poll(0.1):
        consumer.commit(asynchronous=False)
"""


@pytest.mark.kafka_explore(fault="session-expiry:orders-0@0")
def test_a_process_that_exits_after_a_fault_is_restarted(kafka: KafkaCluster) -> None:
    kafka.start(lambda: subprocess.Popen([sys.executable, "-c", _EXITS_AFTER_ERRORS, kafka.bootstrap_servers]))
    kafka.produce("orders", "first", partition=0)

    kafka.wait_for_lag("billing", 0)
