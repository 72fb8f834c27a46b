"""Injected faults, and the requests of clients."""

from contextlib import ExitStack
from dataclasses import dataclass
from typing import Any, Literal

from ._program import ClusterProcess


class Injection(ExitStack):
    """An injected fault. The fault ends with `close()`, at the end of its `with` block, or with the next reset."""

    def __init__(self, process: ClusterProcess, number: int) -> None:
        super().__init__()
        self._process = process
        self._number = number
        self.callback(process.call, "removeFault", injection=number)

    @property
    def hits(self) -> int:
        """The number of requests that the fault has affected. It is still available after the fault has ended."""
        return int(self._process.call("faultHits", injection=self._number))


@dataclass(frozen=True)
class RecordedRequest:
    """A client's request, as received by a broker."""

    api: str
    version: int
    client_id: str | None
    broker: int
    topics: list[str]
    at: int
    """When the request arrived, in milliseconds since 1970 by the cluster's clock."""
    request: dict[str, Any]
    """The body, with Kafka's field names. Produced records are replaced by their size, and other bytes are Base64."""
    fault: Literal["error", "delay", "drop"] | None
    """The kind of fault that was injected into the request."""
