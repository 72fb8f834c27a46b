"""A Kafka-compatible cluster for Python tests, without Docker or Java."""

from ._cluster import ClusterOptions, KafkaCluster, Schemas, Topics
from ._errors import ClusterError
from ._records import Position, Record

__all__ = ["ClusterError", "ClusterOptions", "KafkaCluster", "Position", "Record", "Schemas", "Topics"]
