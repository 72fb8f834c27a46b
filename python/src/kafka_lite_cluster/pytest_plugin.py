"""The fixtures `kafka`, `kafka_cluster` and `kafka_options`. pytest loads this plugin when the package is installed."""

from collections.abc import Generator, Iterator
from contextlib import ExitStack, suppress
from typing import Any

import pytest

from ._cluster import ClusterOptions, KafkaCluster
from ._explore import Exploration, exploration_key

_reset_cluster: pytest.StashKey[KafkaCluster | None] = pytest.StashKey()
"""The cluster that has been reset for a test."""


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("kafka_brokers", "number of Kafka brokers (default: 1)")
    parser.addini("kafka_topics", "Kafka topics of every test, each as NAME or NAME:PARTITIONS", type="args")
    parser.addini("kafka_schemas", "schemas of every test, each as SUBJECT=FILE, relative to this file", type="args")
    parser.addini("kafka_init", "file with topics, schemas, settings, users, ACLs and records, relative to this file")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers",
        "kafka(topics=..., schemas=..., **options): add topics and schemas for this test. With other options of "
        "KafkaCluster, such as brokers=3, the test gets its own cluster.",
    )
    config.addinivalue_line(
        "markers",
        "kafka_explore(guarantee=..., inputs=[...], skip=[...], include=[...]): run this test again for each fault.",
    )
    config.pluginmanager.register(_ClusterHooks())


class _ClusterHooks:
    """Resets the session's cluster, and adds the report of any fixture's cluster to the failed tests that use it."""

    def __init__(self) -> None:
        self._clusters: dict[pytest.FixtureDef[object], KafkaCluster] = {}
        self._needs_reset: pytest.Item | None = None

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_protocol(self, item: pytest.Item, nextitem: pytest.Item | None) -> bool | None:
        marker = item.get_closest_marker("kafka_explore")
        if marker is None:
            return None
        exploration = item.stash[exploration_key] = Exploration(item, dict(marker.kwargs))
        item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
        for report in exploration.run_all(nextitem):
            item.ihook.pytest_runtest_logreport(report=report)
        item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
        return True

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> None:
        item.stash[_reset_cluster] = None
        self._needs_reset = item if "kafka" in getattr(item, "fixturenames", ()) else None

    def _reset_early(self) -> None:
        """Resets before the test's other fixtures, because a reset deletes the new topics of a starting application."""
        cluster = next((each for fixture, each in self._clusters.items() if fixture.argname == "kafka_cluster"), None)
        if cluster is None or self._needs_reset is None:
            return
        item, self._needs_reset = self._needs_reset, None
        # Leave errors to the fixture `kafka`, which tries again. Here they would fail all tests of a wider fixture.
        with suppress(Exception):
            additions, options = _read_markers(item)
            if not options:
                _reset_once(item, cluster, additions)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_fixture_setup(self, fixturedef: pytest.FixtureDef[object]) -> Generator[None, Any]:
        self._reset_early()
        outcome = yield
        if outcome.excinfo is None and isinstance(outcome.get_result(), KafkaCluster):
            self._clusters[fixturedef] = outcome.get_result()

    def pytest_fixture_post_finalizer(self, fixturedef: pytest.FixtureDef[object]) -> None:
        self._clusters.pop(fixturedef, None)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_makereport(self, item: pytest.Item) -> Generator[None, Any]:
        """pytest calls this before the teardown, so the application is still in its group."""
        report = (yield).get_result()
        exploration = item.stash.get(exploration_key, None)
        # The story of a bug is about an earlier run.
        if report.failed and (exploration is None or exploration.verdict != "bug"):
            names = getattr(item, "fixturenames", ())
            used = dict.fromkeys(cluster for fixture, cluster in self._clusters.items() if fixture.argname in names)
            report.sections += [("Kafka", cluster.report()) for cluster in used]


@pytest.fixture(scope="session")
def kafka_options(pytestconfig: pytest.Config) -> ClusterOptions:
    """The arguments of the cluster, from the ini options. Override this fixture in conftest.py to set others."""
    options: ClusterOptions = {}
    if brokers := pytestconfig.getini("kafka_brokers"):
        options["brokers"] = _parse_number("kafka_brokers", str(brokers))
    if topics := pytestconfig.getini("kafka_topics"):
        parts = [topic.partition(":") for topic in " ".join(topics).replace(",", " ").split()]
        options["topics"] = {name: _parse_number(f"kafka_topics: {name}", count or "1") for name, _, count in parts}
    directory = pytestconfig.inipath.parent if pytestconfig.inipath else pytestconfig.rootpath
    if schemas := pytestconfig.getini("kafka_schemas"):
        options["schemas"] = {subject: directory / file for subject, file in map(_parse_schema, schemas)}
    if init := pytestconfig.getini("kafka_init"):
        options["init"] = directory / init
    return options


@pytest.fixture(scope="session")
def kafka_cluster(kafka_options: ClusterOptions) -> Iterator[KafkaCluster]:
    """The cluster of the session, for fixtures with a wider scope. Each worker of pytest-xdist has its own."""
    with KafkaCluster(**kafka_options) as cluster:
        yield cluster


@pytest.fixture
def kafka(request: pytest.FixtureRequest, kafka_options: ClusterOptions) -> Iterator[KafkaCluster]:
    """A Kafka-compatible cluster without the records, topics, schemas, groups and stopped brokers of earlier tests.

    Applications that are still running keep their groups, and the offsets in their topics continue.
    """
    additions, options = _read_markers(request.node)
    exploration = request.node.stash.get(exploration_key, None)
    with ExitStack() as cleanup:
        if not options:
            cluster = request.getfixturevalue("kafka_cluster")
        elif exploration is None:
            cluster = cleanup.enter_context(KafkaCluster(**{**kafka_options, **options}))
        else:
            # All runs need the same cluster, because its process judges them.
            own = KafkaCluster(**{**kafka_options, **options})
            cluster = exploration.cluster or exploration.cleanup.enter_context(own)
        _reset_once(request.node, cluster, additions)
        cleanup.callback(cluster._stop_services)
        if exploration is not None:
            exploration.begin_run(cluster)
            cleanup.callback(exploration.abandon_run)
        yield cluster


def _reset_once(item: pytest.Item, cluster: KafkaCluster, additions: dict[str, Any]) -> None:
    if item.stash[_reset_cluster] is not cluster:
        cluster.reset(**additions)
        item.stash[_reset_cluster] = cluster


def _read_markers(item: pytest.Item) -> tuple[dict[str, Any], dict[str, Any]]:
    """Returns the arguments for the reset, and the options that need a separate cluster."""
    marked: dict[str, Any] = {}
    # The marker of a test overrides the same arguments in the markers of its class and module.
    for marker in item.iter_markers("kafka"):
        if marker.args:
            raise pytest.UsageError(f"The marker kafka takes only keywords, as in kafka(topics={list(marker.args)}).")
        marked = {**marker.kwargs, **marked}
    additions: dict[str, Any] = {name: marked.pop(name) for name in ("topics", "schemas") if name in marked}
    return additions, marked


def _parse_schema(text: str) -> tuple[str, str]:
    subject, _, file = text.partition("=")
    if not subject or not file:
        raise pytest.UsageError(f"kafka_schemas: {text!r} must be SUBJECT=FILE, such as orders-value=order.avsc.")
    return subject, file


def _parse_number(name: str, text: str) -> int:
    if not text.isdecimal():
        raise pytest.UsageError(f"{name}: {text!r} is not a number.")
    return int(text)
