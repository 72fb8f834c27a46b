import asyncio


class ClusterError(Exception):
    """An error that the cluster has reported, with the broker's message."""

    def __init__(self, message: str, code: str | None = None) -> None:
        super().__init__(message)
        self.code = code
        """The name of the error, such as `TOPIC_ALREADY_EXISTS`."""


def timeout_error(message: str, method: str) -> TimeoutError:
    """Creates the error of a wait. Inside an event loop, the wait itself is the likely cause."""
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return TimeoutError(message)
    return TimeoutError(
        f"{message} This wait blocked the event loop, so an application in that loop could not run. "
        f"Use `await asyncio.to_thread(kafka.{method}, ...)`."
    )
