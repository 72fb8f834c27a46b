"""A Kafka-compatible cluster for Python tests, without Docker or Java."""

from ._cluster import ClusterOptions, KafkaCluster, Schemas, Topics
from ._errors import ClusterError
from ._faults import Injection, RecordedRequest
from ._records import Position, Record

__all__ = [
    "ClusterError",
    "ClusterOptions",
    "Injection",
    "KafkaCluster",
    "Position",
    "Record",
    "RecordedRequest",
    "Schemas",
    "Topics",
]
