"""The marker `kafka_explore`: runs a test with its fixtures once for each fault. The cluster's process decides."""

import logging
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from typing import Any, Literal

import pytest

from ._cluster import KafkaCluster
from ._errors import ClusterError
from ._services import describe_error

exploration_key: pytest.StashKey[Exploration] = pytest.StashKey()


class _LoggedErrors(logging.Handler):
    def __init__(self) -> None:
        super().__init__(logging.ERROR)
        self.texts: list[str] = []

    def emit(self, record: logging.LogRecord) -> None:
        # The logging module reports a malformed message itself.
        with suppress(Exception):
            self.texts.append(self.format(record))


def _peek_at_output(item: pytest.Item) -> str:
    """Returns what pytest has captured in this run, also from child processes. Empty with `pytest -s`."""
    capturing = item.config.pluginmanager.getplugin("capturemanager")
    if capturing is None or not capturing.is_globally_capturing():
        return ""
    out, err = capturing.read_global_capture()
    sys.stdout.write(out)
    sys.stderr.write(err)
    return f"{out}\n{err}"


@contextmanager
def _showing_progress(config: pytest.Config, result: dict[str, Any]) -> Iterator[None]:
    """Shows the run that `result` announces: in a line of its own with -v, or else behind the cursor of a terminal."""
    reporter = config.pluginmanager.getplugin("terminalreporter")
    if reporter is None or not result.get("total"):
        yield
        return
    text = f"  {result['done']}/{result['total']} done, running {result.get('fault', 'without faults')}"
    is_transient = config.option.verbose <= 0 and config.option.capture != "no" and sys.stdout.isatty()
    if is_transient:
        # Bypass pytest's writer, because it would count the text as part of its line.
        writer = config.get_terminal_writer()
        text = text[: max(0, writer.fullwidth - writer.width_of_current_line - 1)]
        print(text + "\b" * len(text), end="", flush=True)
    elif config.option.verbose > 0 or sys.stdout.isatty():
        reporter.write_line(text)
        reporter.flush()
    try:
        yield
    finally:
        if is_transient:
            print(" " * len(text) + "\b" * len(text), end="", flush=True)


class Exploration:
    def __init__(self, item: pytest.Item, options: dict[str, Any]) -> None:
        self.cluster: KafkaCluster | None = None
        self.cleanup = ExitStack()
        """Closes a cluster that only this test uses."""
        self._item = item
        self._options = options
        self._is_running = False
        self._result: dict[str, Any] = {}
        """The response to the end of the current run. Empty until then."""

    @property
    def verdict(self) -> str | None:
        return self._result.get("verdict")

    def begin_run(self, cluster: KafkaCluster) -> None:
        """Called by the fixture `kafka`, after the reset."""
        cluster._begin_run(self._options if self.cluster is None else None)
        self.cluster, self._is_running = cluster, True

    def abandon_run(self) -> None:
        """Ends a run that the test has left with a skip or Ctrl-C, so that later tests get no faults."""
        if self._is_running and self.cluster is not None:
            self._is_running = False
            with suppress(ClusterError):
                self.cluster._end_run({"name": "Interrupted", "message": "The test was interrupted."})

    def run_all(self, next_item: pytest.Item | None) -> list[pytest.TestReport]:
        """Returns the reports of the last run. Its failure has the story."""
        started_at = time.monotonic()
        with self.cleanup:
            while True:
                with _showing_progress(self._item.config, self._result):
                    reports = self._run_once(next_item)
                if self.verdict != "next" or reports[-1].failed:
                    reports[-2].duration = time.monotonic() - started_at
                    return reports

    def _run_once(self, next_item: pytest.Item | None) -> list[pytest.TestReport]:
        item: Any = self._item
        # pytest has no public way to run a test again. Its plugin rerunfailures does the same.
        item._initrequest()
        item._report_sections.clear()
        if getattr(item, "cls", None) is not None and hasattr(item, "_instance"):
            del item._instance
            item._obj = None
        self._result = {}
        reports = [self._report("setup", lambda: self._set_up())]
        if reports[0].passed and self._is_running:
            reports.append(self._report("call", lambda: self._call()))
        # Keep the fixtures of the module and the session for the next run.
        after = item.parent if self.verdict == "next" else next_item
        reports.append(self._report("teardown", lambda: item.ihook.pytest_runtest_teardown(item=item, nextitem=after)))
        return reports

    def _report(self, when: Literal["setup", "call", "teardown"], action: Callable[[], object]) -> pytest.TestReport:
        call = pytest.CallInfo.from_call(action, when, reraise=(pytest.exit.Exception, KeyboardInterrupt))
        report: pytest.TestReport = self._item.ihook.pytest_runtest_makereport(item=self._item, call=call)
        if when == "call" and self.verdict == "survived":
            report.sections.append(("Kafka faults", self._result["summary"]))
        return report

    def _set_up(self) -> None:
        try:
            self._item.ihook.pytest_runtest_setup(item=self._item)
        except Exception as error:
            if not self._is_running:
                raise
            self._end_run(error)
        else:
            if not self._is_running:
                pytest.fail("The marker kafka_explore needs the fixture `kafka`.", pytrace=False)

    def _call(self) -> None:
        assert self.cluster is not None
        cluster, previous_hook = self.cluster, threading.excepthook
        failure: BaseException | None = None
        errors = _LoggedErrors()

        def tell(crash: threading.ExceptHookArgs) -> None:
            error = describe_error(crash.exc_value or crash.exc_type())["message"].partition("\n")[0]
            cluster._running().call("tell", text=f"a thread of the service ends: {error}")

        def run_test() -> None:
            nonlocal failure
            threading.excepthook = tell
            logging.root.addHandler(errors)
            try:
                type(self._item).runtest(self._item)
            except (Exception, pytest.fail.Exception) as error:
                failure = error
            finally:
                threading.excepthook = previous_hook
                logging.root.removeHandler(errors)
            cluster._running().call("log", text=_peek_at_output(self._item))
            for text in errors.texts:
                cluster._running().call("log", text=text, isError=True)
            self._end_run(failure)

        # Within the hook, pytest captures the output of the services until they have stopped.
        self._item.runtest = run_test  # type: ignore[method-assign]
        try:
            self._item.ihook.pytest_runtest_call(item=self._item)
        finally:
            del self._item.runtest

    def _end_run(self, failure: BaseException | None) -> None:
        assert self.cluster is not None
        self._is_running = False
        try:
            self._result = self.cluster._end_run(failure and describe_error(failure))
        except ClusterError as error:
            raise pytest.fail.Exception(str(error), pytrace=False) from None
        # Without a fault, pytest's own traceback helps more.
        if self.verdict == "fails-without-faults" and failure is not None:
            raise failure from None
        if self.verdict not in ("next", "survived"):
            raise pytest.fail.Exception(self._result["message"], pytrace=False) from None
