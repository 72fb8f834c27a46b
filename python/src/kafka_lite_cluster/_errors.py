from __future__ import annotations


class ClusterError(Exception):
    """An error that the cluster has reported, with the broker's message."""

    def __init__(self, message: str, code: str | None = None) -> None:
        super().__init__(message)
        self.code = code
        """The name of the error, such as `TOPIC_ALREADY_EXISTS`."""
