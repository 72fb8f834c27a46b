"""The services of a test, which `explore` stops and starts."""

import asyncio
import subprocess
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import AbstractAsyncContextManager, AbstractContextManager, ExitStack, contextmanager, suppress
from typing import Any

from ._errors import ClusterError
from ._program import ClusterProcess

type Service = Callable[[], AbstractContextManager[Any] | AbstractAsyncContextManager[Any] | Callable[[], object]]
"""Starts a service. It returns a context manager, an asynchronous one, a `Popen`, or a function that stops it."""

_STOP_SECONDS = 15


class Services:
    def __init__(self, explorer: ClusterProcess | None = None) -> None:
        """With `explorer`, that process decides when the services stop and start."""
        self._explorer = explorer
        self._services: list[Service] = []
        self._running: dict[int, tuple[ExitStack, object]] = {}
        """By instance: how to stop it, and what its start has returned."""

    def add(self, service: Service) -> None:
        if not callable(service) or hasattr(service, "__enter__") or hasattr(service, "__aenter__"):
            raise TypeError("start() needs a function, so that it can restart the service: start(lambda: billing(...))")
        self._services.append(service)
        if self._explorer is None:
            self._start(service, len(self._services))
            return
        if len(self._services) == 1:
            threading.Thread(target=self._obey, args=(self._explorer,), daemon=True).start()
        self._carry_out(self._explorer, self._explorer.call("addService"))

    def stop(self) -> None:
        """Stops all services, the last one first. Does not wait for another thread that is stopping one."""
        running, self._running = self._running, {}
        with ExitStack() as stopping:
            for stack, _ in running.values():
                stopping.push(stack)

    def _obey(self, explorer: ClusterProcess) -> None:
        """Stops and starts the services as the explorer says, until its run ends. The test's thread is in a wait."""
        with suppress(ClusterError):
            while (action := explorer.call("nextServiceAction"))["type"] != "end":
                # The explorer gets the error.
                with suppress(BaseException):
                    self._carry_out(explorer, action)

    def _carry_out(self, explorer: ClusterProcess, action: dict[str, Any]) -> None:
        instance, started = action["instance"], None
        try:
            if action["type"] == "start":
                started = self._start(self._services[action["service"]], instance)
            elif instance in self._running:
                stack, started = self._running.pop(instance)
                if action["type"] == "kill" and isinstance(started, subprocess.Popen):
                    started.kill()
                stack.close()
        except BaseException as error:
            explorer.call("finishAction", instance=instance, error=describe_error(error))
            raise
        explorer.call(
            "finishAction", instance=instance, host="process" if isinstance(started, subprocess.Popen) else "thread"
        )

    def _start(self, service: Service, instance: int) -> object:
        def note_exit(reason: str) -> None:
            if self._explorer is not None:
                self._explorer.call("noteExit", instance=instance, text=reason)

        started, stack = service(), ExitStack()
        if isinstance(started, subprocess.Popen):
            stack.enter_context(_supervised(started, note_exit))
        elif isinstance(started, AbstractContextManager):
            stack.enter_context(started)
        elif isinstance(started, AbstractAsyncContextManager):
            stack.enter_context(_in_own_loop(started))
        elif callable(started):
            stack.callback(started)
        else:
            raise TypeError(f"A service must return a context manager, a Popen or a stop function, not {started!r}.")
        self._running[instance] = stack, started
        return started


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
