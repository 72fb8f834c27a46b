"""Records, and their JSON form in the HTTP API."""

import base64
import json
from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True)
class Position:
    """The place of a record in its topic."""

    partition: int
    offset: int


@dataclass(frozen=True)
class Record:
    """A record of a topic. The key, the value and the values of headers are bytes, as in Kafka clients."""

    topic: str
    partition: int
    offset: int
    timestamp: int
    """Milliseconds since 1970."""
    key: bytes | None
    value: bytes | None
    headers: list[tuple[str, bytes | None]]
    _decoded: str | None = field(default=None, repr=False, compare=False)
    """The JSON text of a value that has a schema."""

    def json(self) -> Any:
        """Parses the value as JSON, or decodes it with its schema. Returns None for a tombstone."""
        if self._decoded is not None:
            return json.loads(self._decoded)
        return None if self.value is None else json.loads(self.value)


def encode(data: object) -> dict[str, str] | None:
    """Keeps bytes and None. Encodes a string as UTF-8, and any other value as JSON."""
    if data is None:
        return None
    if not isinstance(data, (bytes, bytearray, memoryview)):
        data = (data if isinstance(data, str) else json.dumps(data)).encode()
    return {"base64": base64.b64encode(data).decode()}


def encode_value(value: object) -> object:
    """Like `encode`, but keeps JSON, so that the broker can apply the schema of the topic."""
    looks_like_bytes = isinstance(value, dict) and list(value) == ["base64"]
    if looks_like_bytes or isinstance(value, (str, bytes, bytearray, memoryview)):
        return encode(value)
    try:
        json.dumps(value, allow_nan=False)
    except ValueError:
        return encode(value)
    return value


def names_schema(record: Record) -> bool:
    """Whether the value may have a schema id, in its prefix or in a header."""
    return (record.value or b"")[:1] == b"\0" or any(name == "__value_schema_id" for name, _ in record.headers)


def decode_record(record: dict[str, Any]) -> Record:
    return Record(
        topic=record["topic"],
        partition=record["partition"],
        offset=int(record["offset"]),
        timestamp=int(record["timestamp"]),
        key=_decode(record["key"]),
        value=_decode(record["value"]),
        headers=[((_decode(name) or b"").decode(errors="replace"), _decode(data)) for name, data in record["headers"]],
    )


def _decode(data: str | dict[str, str] | None) -> bytes | None:
    if data is None:
        return None
    return data.encode() if isinstance(data, str) else base64.b64decode(data["base64"])
