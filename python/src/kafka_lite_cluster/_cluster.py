import json
import os
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import timedelta
from typing import Any, Literal, Self, TypedDict, Unpack, cast
from urllib.parse import quote

from ._connections import Connections
from ._database import wrap_database
from ._errors import ClusterError, timeout_error
from ._faults import Injection, RecordedRequest
from ._program import ClusterProcess
from ._records import Position, Record, decode_record, encode, encode_value, names_schema
from ._services import Service, Services

type Topics = Sequence[str] | Mapping[str, int | Mapping[str, Any]]
"""Topic names, or for each name the number of partitions or a dict: `{"orders": 3, "bills": {"config": {...}}}`."""

type _Schema = str | os.PathLike[str] | Mapping[str, Any]
type Schemas = Mapping[str, _Schema | Sequence[_Schema]]
"""For each subject a file, a dict or a list of versions: `{"orders-value": "order.avsc", "a": {"schema": {...}}}`."""

_MAX_WAIT_MS = 10_000
_TOPIC_POLL_SECONDS = 0.01
_WORDING = {
    "subject": "test",
    "judge": "its own assertions",
    "start": "kafka.start()",
    "input": "kafka.produce()",
    "database": "kafka.database() or kafka.proxy()",
    "ownInput": 'inputs=["TOPIC"] to the marker',
    "wait": 'kafka.wait_for_lag("GROUP")',
    "read": 'kafka.records("TOPIC")',
    "include": 'include=["KIND"] to the marker',
    "repeatAdvice": "Create all its state in the test or in function fixtures, and use waits instead of pauses.",
}
"""The words of Python, for the reports of `kafka_explore`."""


class ClusterOptions(TypedDict, total=False):
    """The arguments of `KafkaCluster`."""

    brokers: int
    """The number of brokers. Their ids start at 1. Default 1."""
    topics: Topics
    """Topics to create at the start and after each reset."""
    schemas: Schemas
    """Schemas to register at the start and after each reset. They always get the same ids."""
    config: Mapping[str, str | int | float | bool]
    """Broker settings, as in Kafka's server.properties."""
    init: str | os.PathLike[str] | Mapping[str, Any]
    """Topics, schemas, settings, users, ACLs and seed records: a file as for `--init`, or its content as a dict."""
    security: Mapping[str, Any]
    """TLS, logins and ACLs: `{"users": {"alice": "secret"}}`, or `{}` for the users and ACLs of `init`."""
    directory: str | os.PathLike[str]
    """Where to keep the data. Default: in memory."""
    port: int
    """The port of the first broker. The others use the next ports. Default: free ports."""
    host: str
    """The address to listen on. Default 127.0.0.1."""
    advertise: str
    """The host that clients connect to, such as host.docker.internal."""


class KafkaCluster:
    """A Kafka-compatible cluster in a child process: `with KafkaCluster(topics=["orders"]) as kafka: ...`.

    Methods raise ClusterError with the broker's message. They block, so with asyncio, wait in a thread:
    `await asyncio.to_thread(kafka.wait_for_group, "billing")`.
    """

    def __init__(self, **options: Unpack[ClusterOptions]) -> None:
        self._options = options
        self._process: ClusterProcess | None = None
        self._addresses: list[str] = []
        self._scheme = "http"
        self._control_url = ""
        self._stopped: set[int] = set()
        self._paused: set[int] = set()
        self._isolated: set[int] = set()
        self._settings: dict[str | None, Any] = {}
        self._connections = Connections()
        self._services = Services()
        self._is_explored = False

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, _type: object, error: BaseException | None, _traceback: object) -> None:
        try:
            # Add the report now, because pytest sees the failure only after the cluster has closed.
            is_failure = not isinstance(error, (KeyboardInterrupt, SystemExit, GeneratorExit))
            if error is not None and is_failure:
                error.add_note(self.report())
        finally:
            self.close()

    def start(self, service: Service | None = None) -> Self:
        """Starts the cluster, or with an argument a service: `kafka.start(lambda: billing(kafka.bootstrap_servers))`.

        The cluster has started when clients can use all brokers, topics and groups.
        `service` returns a context manager, an asynchronous one, a `Popen`, or a function that stops the service.
        The service stops with the test. With the marker `kafka_explore`, some faults restart it from another thread.
        """
        if service is not None:
            self._services.add(service)
            return self
        if self._process is not None:
            raise ClusterError("The cluster is already running.")
        self._process = ClusterProcess()
        try:
            started = self._process.call("start", options=self._options)
        except BaseException:
            self.close()
            raise
        self._addresses = started["bootstrapServers"].split(",")
        self._scheme = started["http"].partition(":")[0]
        self._control_url = started["controlUrl"]
        return self

    def close(self) -> None:
        """Stops the cluster, and waits until its process has exited. Does nothing if the cluster is not running."""
        try:
            self._stop_services()
        finally:
            process, self._process = self._process, None
            self._forget_broker_states()
            self._settings.clear()
            self._connections.close()
            if process is not None:
                process.close()

    @property
    def bootstrap_servers(self) -> str:
        """The addresses of all brokers, separated by commas."""
        self._running()
        return ",".join(self._addresses)

    @property
    def http_url(self) -> str:
        """The URL of the HTTP API and the web console, on the first broker that is running."""
        return f"{self._scheme}://{self._http_address()}"

    @property
    def schema_registry_url(self) -> str:
        """The URL of the schema registry, on the first broker that is running."""
        return self.http_url

    @property
    def control_url(self) -> str:
        """The URL of the control port, on which other programs call the operations of this cluster over HTTP."""
        self._running()
        return self._control_url

    def client_config(self, user: str | None = None) -> dict[str, Any]:
        """The settings for confluent-kafka. With the option `security`, they include the CA and the user's login."""
        return dict(self._client_settings(user)["librdkafka"])

    def reset(self, topics: Topics = (), schemas: Schemas | None = None) -> None:
        """Restores the state after the start: restarts brokers, and deletes other topics, schemas, records and groups.

        Running applications keep their groups. Their topics are only emptied, so the offsets there continue.
        `topics` and `schemas` exist in addition, until the next reset. They replace initial ones with the same names.
        """
        self._running().call("reset", topics=topics, schemas=schemas or {})
        self._forget_broker_states()

    def create_topics(self, topics: Topics) -> None:
        """Creates topics. Returns when all brokers know them."""
        self._running().call("createTopics", topics=topics)

    def stop_broker(self, broker: int, *, kill: bool = False) -> None:
        """Shuts a broker down cleanly, or like `kill -9`. The broker keeps its data and its port."""
        self._running().call("killBroker" if kill else "stopBroker", broker=broker)
        self._stopped.add(broker)
        self._paused.discard(broker)

    def start_broker(self, broker: int) -> None:
        """Starts a stopped broker. Returns when it is part of the cluster again, which needs a majority of brokers."""
        self._stopped.discard(broker)
        self._running().call("startBroker", broker=broker)

    def pause_broker(self, broker: int) -> None:
        """Pauses a broker like SIGSTOP: its connections stay open, but get no responses.

        After 1 s, other brokers become the leaders of its partitions. Does nothing if the broker is stopped.
        """
        self._running().call("pauseBroker", broker=broker)
        if broker not in self._stopped:
            self._paused.add(broker)

    def resume_broker(self, broker: int) -> None:
        """Ends the pause of a broker."""
        self._running().call("resumeBroker", broker=broker)
        self._paused.discard(broker)

    def isolate_broker(self, broker: int, *, from_: Literal["everyone", "brokers"] = "everyone") -> None:
        """Cuts a broker off from clients and other brokers, or only from other brokers. The broker keeps running."""
        self._running().call("isolateBroker", broker=broker, **{"from": from_})
        self._isolated.add(broker)

    def slow_broker(self, broker: int, *, delay_ms: int) -> None:
        """Delays everything that a broker receives. 0 removes the delay."""
        self._running().call("slowBroker", broker=broker, delayMs=delay_ms)

    def heal_broker(self, broker: int) -> None:
        """Ends the pause, the isolation and the delay of a broker."""
        self._running().call("healBroker", broker=broker)
        self._paused.discard(broker)
        self._isolated.discard(broker)

    def move_leader(self, topic: str, partition: int, broker: int) -> None:
        """Makes a broker the leader of a partition. Returns when all brokers know the new leader."""
        self._wait("move_leader", "moveLeader", topic=topic, partition=partition, broker=broker)

    def now(self) -> int:
        """The brokers' wall clock, in milliseconds since 1970, like the timestamps of records."""
        return int(self._running().call("now"))

    def advance_time(self, duration: timedelta) -> None:
        """Advances the brokers' wall clock, and runs the retention, compaction and timeouts that become due.

        Session timeouts and the clocks of clients are not affected.
        """
        self._running().call("advanceTime", ms=round(duration / timedelta(milliseconds=1)))

    def produce(
        self,
        topic: str,
        value: object,
        *,
        key: str | bytes | None = None,
        headers: Mapping[str, str | bytes | None] | Iterable[tuple[str, str | bytes | None]] = (),
        partition: int | None = None,
        timestamp: int | None = None,
        user: str | None = None,
    ) -> Position:
        """Writes a record, and waits until it is committed.

        `value` is bytes, a string, None for a tombstone, or any other value, which is written as JSON.
        If the topic has a schema, it encodes that JSON.
        `timestamp` is in milliseconds since 1970.
        """
        pairs = headers.items() if isinstance(headers, Mapping) else headers
        record = {
            "value": encode_value(value),
            "headers": [[name, encode(data)] for name, data in pairs],
            **_without_none(key=encode(key), partition=partition, timestamp=timestamp),
        }
        if self._is_explored:
            return Position(**self._running().call("produce", topic=topic, record=record))
        result = self.request("POST", _records_path(topic), record, user=user)
        return Position(result["partition"], int(result["offset"]))

    def records(self, topic: str, *, at_least: int = 0, timeout: float = 10, user: str | None = None) -> list[Record]:
        """Returns all committed records of a topic, sorted by partition and offset. Does not join a group.

        Waits until there are `at_least` records, even if the topic does not exist yet.
        Raises TimeoutError after `timeout` seconds.
        """
        if not self._is_explored:
            return self._read_records(topic, at_least, timeout, user)
        # The explorer decides when the wait ends, and which records the test sees.
        shown = self._wait("records", "records", topic=topic, atLeast=at_least, wait={"timeout": round(timeout * 1000)})
        records = {(record.partition, record.offset): record for record in self._read_records(topic, 0, timeout, user)}
        chosen = (records[each["partition"], each["offset"]] for each in shown)
        return sorted(chosen, key=lambda record: record.partition)

    def _read_records(self, topic: str, at_least: int, timeout: float, user: str | None) -> list[Record]:
        deadline = time.monotonic() + timeout
        path = f"{_records_path(topic)}?value=base64&limit=10000"
        records: list[Record] = []
        wait_ms = 0
        while True:
            try:
                page = self.request("GET", f"{path}&wait={wait_ms}ms", user=user)
            except ClusterError as error:
                # The application may be about to create the topic with its first record.
                if at_least == 0 or error.code != "UNKNOWN_TOPIC_OR_PARTITION":
                    raise
                if time.monotonic() >= deadline:
                    raise timeout_error(f"Topic {topic} does not exist after {timeout} s.", "records") from None
                time.sleep(_TOPIC_POLL_SECONDS)
                continue
            records += map(decode_record, page["records"])
            path = page["next"].replace(f"&wait={wait_ms}ms", "")
            is_complete = len(records) >= at_least
            if is_complete and page["atEnd"]:
                records = self._decode(topic, records, user)
                return sorted(records, key=lambda record: (record.partition, record.offset))
            remaining_ms = int((deadline - time.monotonic()) * 1000)
            if remaining_ms <= 0 and (page["atEnd"] or not page["records"]):
                message = f"Found {len(records)} of {at_least} records in topic {topic} within {timeout} s."
                raise timeout_error(message, "records")
            wait_ms = 0 if is_complete else max(0, min(remaining_ms, _MAX_WAIT_MS))

    def wait_for_group(
        self,
        group: str,
        state: Literal["stable", "empty"] = "stable",
        *,
        members: int | None = None,
        timeout: float = 10,
    ) -> None:
        """Waits until the next record reaches a group ("stable"), or until the group has no members ("empty").

        `members` also waits for this number of members. Raises TimeoutError after `timeout` seconds.
        """
        wait = _without_none(members=members, timeout=round(timeout * 1000))
        self._wait("wait_for_group", "waitForGroup", group=group, state=state, wait=wait)

    def wait_for_lag(self, group: str, lag: int = 0, *, topic: str | None = None, timeout: float = 10) -> None:
        """Waits until a group has committed all but `lag` records in each partition of its topics, or of `topic`.

        By default, clients commit every 5 s and when they close. Raises TimeoutError after `timeout` seconds.
        """
        wait = _without_none(topic=topic, timeout=round(timeout * 1000))
        self._wait("wait_for_lag", "waitForLag", group=group, lag=lag, wait=wait)

    def wait_for_leader(
        self,
        topic: str,
        partition: int = 0,
        *,
        broker: int | None = None,
        other_than: int | None = None,
        timeout: float = 10,
    ) -> int:
        """Waits until a partition has a leader that all running brokers know, and returns its id.

        The leader must be `broker`, and must not be `other_than`. Raises TimeoutError after `timeout` seconds.
        """
        wait = _without_none(partition=partition, broker=broker, timeout=round(timeout * 1000), **{"not": other_than})
        return int(self._wait("wait_for_leader", "waitForLeader", topic=topic, wait=wait))

    def inject(
        self,
        *,
        api: str | None = None,
        error: str | None = None,
        delay_ms: int | None = None,
        drop: bool | Literal["response"] = False,
        times: int | None = None,
        broker: int | None = None,
        topic: str | None = None,
        partition: int | None = None,
        group: str | None = None,
        client_id: str | None = None,
    ) -> Injection:
        """Injects a fault into the requests of Kafka clients: `inject(api="Produce", error="NOT_ENOUGH_REPLICAS")`.

        `api`, `broker`, `topic`, its `partition`, `group` and `client_id` select the requests.
        `drop=True` closes the connection instead of executing a request, and `drop="response"` after executing it.
        The fault ends after `times` requests, at the end of its `with` block, or with the next reset.
        """
        effect = _without_none(error=error, delayMs=delay_ms, drop=drop, times=times)
        selection = _without_none(
            api=api, broker=broker, topic=topic, partition=partition, group=group, clientId=client_id
        )
        process = self._running()
        return Injection(process, process.call("inject", fault={**effect, **selection}))

    def requests(
        self,
        *,
        api: str | None = None,
        broker: int | None = None,
        topic: str | None = None,
        client_id: str | None = None,
    ) -> list[RecordedRequest]:
        """Lists the matching requests of Kafka clients since the last reset. The cluster keeps the last 10,000."""
        selection = _without_none(api=api, broker=broker, topic=topic, clientId=client_id)
        found = self._running().call("requests", filter=selection)
        return [RecordedRequest(client_id=each.pop("clientId"), **each) for each in found]

    def database[Store](self, store: Store, *, error: Callable[[], BaseException] | None = None) -> Store:
        """Wraps an object that stands for the service's database, such as a dict. Give the result to the service.

        During the fault "database-outage" of `kafka_explore`, its calls raise ConnectionError, or `error()`.
        Calls from the test's own thread never fail. Without that marker, this returns `store` itself.
        """
        if not self._is_explored:
            return store
        process = self._running()
        process.call("addDatabase")
        return cast(Store, wrap_database(store, lambda: bool(process.call("useDatabase", access="object")), error))

    def proxy(self, address: str) -> str:
        """Puts a TCP proxy in front of the service's database server, for the fault "database-outage".

        `address` is `host:port`, or a URL that contains them. Returns it with the host and port of the proxy.
        The test itself should connect to the server directly. Without the marker `kafka_explore`, nothing changes.
        """
        return str(self._running().call("proxy", text=address)) if self._is_explored else address

    def report(self) -> str:
        """Explains a failed test: records per topic, groups, and the errors that clients got since the last reset.

        pytest prints it for each failure. If the cluster does not answer, the text gives the reason.
        """
        try:
            return str(self._running().call("report"))
        except ClusterError as error:
            return str(error)

    def request(self, method: str, path: str, body: object = None, *, user: str | None = None) -> Any:
        """Calls the HTTP API, as in `request("GET", "/v1/groups")`. Sends and returns JSON. Never uses a proxy."""
        is_secured = user is not None or "security" in self._options
        settings = self._client_settings(user)["http"] if is_secured else {}
        headers = {} if body is None else {"content-type": "application/json"}
        if "authorization" in settings:
            headers["authorization"] = settings["authorization"]
        with self._connections.borrow(self._http_address(), settings.get("ca")) as connection:
            connection.request(method, path, None if body is None else json.dumps(body).encode(), headers)
            response = connection.getresponse()
            text = response.read()
        is_json = "json" in response.getheader("content-type", "") and len(text) > 0
        result = json.loads(text) if is_json else text.decode(errors="replace") or None
        if response.status < 400:
            return result
        problem = result if isinstance(result, dict) else {}
        message = problem.get("detail") or problem.get("error") or f"HTTP status {response.status}: {result}"
        raise ClusterError(message, problem.get("code"))

    def _stop_services(self) -> None:
        services, self._services = self._services, Services()
        services.stop()

    def _begin_run(self, options: Mapping[str, object] | None) -> None:
        """Begins a run of `kafka_explore`. The first one has the options."""
        self._running().call("beginRun", explore=options, wording=_WORDING)
        self._services = Services(self._running())
        self._is_explored = True

    def _end_run(self, error: object) -> Any:
        """Returns the verdict, which is "next" if another run follows. Raises ClusterError for a wrong option."""
        self._is_explored = False
        return self._running().call("endRun", error=error)

    def _wait(self, method: str, command: str, **arguments: object) -> Any:
        try:
            return self._running().call(command, **arguments)
        except ClusterError as error:
            if error.code != "TIMEOUT":
                raise
            raise timeout_error(str(error), method) from None

    def _decode(self, topic: str, records: list[Record], user: str | None) -> list[Record]:
        """Adds the JSON of values with a schema. A response has either the bytes or the JSON, so this reads again."""
        path = f"{_records_path(topic)}?limit=10000"
        decoded: dict[tuple[int, int], str] = {}
        at_end = not any(map(names_schema, records))
        while not at_end:
            page = self.request("GET", path, user=user)
            for each in page["records"]:
                if "valueSchema" in each:
                    decoded[each["partition"], int(each["offset"])] = json.dumps(each["value"])
            path, at_end = page["next"], page["atEnd"]
        return [replace(record, _decoded=decoded.get((record.partition, record.offset))) for record in records]

    def _client_settings(self, user: str | None) -> Any:
        """Asks once for each user, so that a forked process can use the settings too."""
        if user not in self._settings:
            self._settings[user] = self._running().call("clientSettings", user=user)
        return self._settings[user]

    def _forget_broker_states(self) -> None:
        for brokers in (self._stopped, self._paused, self._isolated):
            brokers.clear()

    def _http_address(self) -> str:
        self._running()
        for broker, address in enumerate(self._addresses, start=1):
            if broker not in self._stopped | self._paused | self._isolated:
                return address
        if len(self._stopped) < len(self._addresses):
            raise ClusterError("All running brokers are paused or isolated. Call heal_broker() or reset() first.")
        raise ClusterError("All brokers are stopped. Call start_broker() or reset() first.")

    def _running(self) -> ClusterProcess:
        if self._process is None:
            raise ClusterError("The cluster is not running. Use `with KafkaCluster() as kafka:`, or call start().")
        return self._process


def _without_none(**values: object) -> dict[str, object]:
    return {name: value for name, value in values.items() if value is not None}


def _records_path(topic: str) -> str:
    return f"/v1/topics/{quote(topic, safe='')}/records"
