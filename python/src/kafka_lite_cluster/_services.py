"""The services of a test, which `explore` stops and starts."""

from __future__ import annotations

import asyncio
import subprocess
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import AbstractAsyncContextManager, AbstractContextManager, ExitStack, contextmanager, suppress
from typing import Any, Union

from ._errors import ClusterError
from ._program import ClusterProcess

Service = Callable[[], Union[AbstractContextManager[Any], AbstractAsyncContextManager[Any], Callable[[], object]]]
"""Starts a service. It returns a context manager, an asynchronous one, a `Popen`, or a function that stops it."""

_STOP_SECONDS = 15


class Services:
    def __init__(self) -> None:
        self._services: list[Service] = []
        self._running = ExitStack()
        self._lock = threading.RLock()
        self.on_exit: Callable[[str], object] = lambda reason: None
        """Called when a process ends by itself."""

    def __bool__(self) -> bool:
        return bool(self._services)

    def add(self, service: Service) -> None:
        if not callable(service) or hasattr(service, "__enter__") or hasattr(service, "__aenter__"):
            raise TypeError("start() needs a function, so that it can restart the service: start(lambda: billing(...))")
        with self._lock:
            self._start(service)
            self._services.append(service)

    def stop(self) -> None:
        """Stops all services, the last one first. Does not wait for another thread that is stopping them."""
        running, self._running = self._running, ExitStack()
        running.close()

    def obey(self, process: ClusterProcess) -> None:
        """Stops and starts the services as the explorer says, until its run ends. The test's thread is in a wait."""
        error = None
        with suppress(ClusterError):
            while (action := process.call("nextServiceAction", error=error)) != "end":
                try:
                    with self._lock:
                        for service in self._services if action == "start" else []:
                            self._start(service)
                        if action == "stop":
                            self.stop()
                    error = None
                except BaseException as failure:
                    error = describe_error(failure)

    def _start(self, service: Service) -> None:
        started = service()
        if isinstance(started, subprocess.Popen):
            self._running.enter_context(_supervised(started, self.on_exit))
        elif isinstance(started, AbstractContextManager):
            self._running.enter_context(started)
        elif isinstance(started, AbstractAsyncContextManager):
            self._running.enter_context(_in_own_loop(started))
        elif callable(started):
            self._running.callback(started)
        else:
            raise TypeError(f"A service must return a context manager, a Popen or a stop function, not {started!r}.")


def describe_error(error: BaseException) -> dict[str, str]:
    name = type(error).__name__
    is_clear = isinstance(error, (AssertionError, TimeoutError)) and str(error)
    return {"name": name, "message": str(error) if is_clear else f"{name}: {error}"}


@contextmanager
def _supervised(process: subprocess.Popen[Any], on_exit: Callable[[str], object]) -> Iterator[None]:
    """Reports if a process ends by itself. Stops it with SIGTERM, and later with SIGKILL."""
    stopping = threading.Event()

    def watch() -> None:
        code = process.wait()
        if not stopping.is_set():
            with suppress(ClusterError):
                on_exit(f"its process exits with code {code}")

    watcher = threading.Thread(target=watch, daemon=True)
    with process:
        watcher.start()
        try:
            yield
        finally:
            stopping.set()
            process.terminate()
            watcher.join(_STOP_SECONDS)
            process.kill()


@contextmanager
def _in_own_loop(service: AbstractAsyncContextManager[Any]) -> Iterator[None]:
    """Runs a service in a thread with its own event loop, so that the waits of the test do not block it."""
    started: Future[Callable[[], object]] = Future()
    ended: Future[None] = Future()

    async def serve() -> None:
        stopping, loop = asyncio.Event(), asyncio.get_running_loop()
        async with service:
            started.set_result(lambda: loop.call_soon_threadsafe(stopping.set))
            await stopping.wait()

    def run() -> None:
        try:
            ended.set_result(asyncio.run(serve()))
        except BaseException as error:
            (ended if started.done() else started).set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    stop = started.result()
    try:
        yield
    finally:
        # The loop has closed if a task group of the service has failed.
        with suppress(RuntimeError):
            stop()
        ended.result()
