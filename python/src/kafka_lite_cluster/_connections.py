"""Keeps HTTP connections open between requests, so that a loop of writes neither runs out of ports nor repeats TLS."""

import os
import selectors
import ssl
import time
from collections.abc import Iterator
from contextlib import contextmanager
from http.client import HTTPConnection, HTTPSConnection
from typing import NamedTuple

_TIMEOUT_SECONDS = 60
_MAX_IDLE_SECONDS = 1
"""Far less than the time after which a broker closes an idle connection. So it never does that during a request."""


class _Idle(NamedTuple):
    connection: HTTPConnection
    purpose: tuple[str, str | None, int]
    """The address, the CA, and the process: a forked one must not share the socket."""
    since: float


class Connections:
    """The idle connections to one cluster. Several threads may use it."""

    def __init__(self) -> None:
        self._idle: list[_Idle] = []

    @contextmanager
    def borrow(self, address: str, ca: str | None) -> Iterator[HTTPConnection]:
        """Lends a connection for one request. Read the whole response. It uses TLS if `ca` is given."""
        purpose = (address, ca, os.getpid())
        connection = self._take(purpose) or _connect(address, ca)
        try:
            yield connection
        except BaseException:
            connection.close()
            raise
        self._idle.append(_Idle(connection, purpose, time.monotonic()))

    def close(self) -> None:
        self._take(None)

    def _take(self, purpose: tuple[str, str | None, int] | None) -> HTTPConnection | None:
        """Closes idle connections until it finds one that is still usable."""
        while True:
            try:
                idle = self._idle.pop()
            except IndexError:
                return None
            is_recent = time.monotonic() - idle.since < _MAX_IDLE_SECONDS
            if idle.purpose == purpose and is_recent and _is_open(idle.connection):
                return idle.connection
            idle.connection.close()


def _is_open(connection: HTTPConnection) -> bool:
    """An idle connection is readable only if the broker has closed it."""
    if connection.sock is None:
        return False
    with selectors.DefaultSelector() as selector:
        selector.register(connection.sock, selectors.EVENT_READ)
        return not selector.select(0)


def _connect(address: str, ca: str | None) -> HTTPConnection:
    if ca is None:
        return HTTPConnection(address, timeout=_TIMEOUT_SECONDS)
    return HTTPSConnection(address, timeout=_TIMEOUT_SECONDS, context=ssl.create_default_context(cadata=ca))
