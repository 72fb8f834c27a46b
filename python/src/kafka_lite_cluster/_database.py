"""Lets `explore` fail the calls to an object that stands for a database."""

import inspect
import threading
from collections.abc import Callable
from typing import Any

_OPERATORS = ["getitem", "setitem", "delitem", "contains", "iter", "len", "call", "enter", "aenter"]
"""The special methods that use the database. Python looks them up in the class, so each needs a wrapper there."""
_NEVER_FAILING = ["exit", "aexit", "eq", "bool", "repr", "hash"]


def wrap_database(store: object, use: Callable[[], bool], create_error: Callable[[], BaseException] | None) -> Any:
    """`use` tells the explorer about a call, and returns False if the call must fail."""
    test_thread = threading.current_thread()

    def check() -> None:
        if threading.current_thread() is not test_thread and not use():
            raise (
                create_error() if create_error else ConnectionError("The database is unavailable (a fault of explore).")
            )

    def checked(method: Callable[..., Any]) -> Callable[..., Any]:
        def call(*arguments: object, **keywords: object) -> Any:
            check()
            return method(*arguments, **keywords)

        async def call_when_awaited(*arguments: object, **keywords: object) -> Any:
            return await call(*arguments, **keywords)

        return call_when_awaited if inspect.iscoroutinefunction(method) else call

    def get(_: object, name: str) -> Any:
        value = getattr(store, name)
        if inspect.isroutine(value):
            return checked(value)
        # Hand out a part, such as a table, as it is, so that it behaves as usual. Reading it counts as the call.
        if not isinstance(value, (str, int, float, type(None))):
            check()
        return value

    methods: dict[str, object] = {
        "__getattr__": get,
        "__setattr__": staticmethod(checked(lambda name, value: setattr(store, name, value))),
        "__class__": property(lambda _: type(store)),
    }
    for name in _OPERATORS + _NEVER_FAILING:
        if getattr(type(store), f"__{name}__", None) is not None and hasattr(store, f"__{name}__"):
            method = getattr(store, f"__{name}__")
            methods[f"__{name}__"] = staticmethod(checked(method) if name in _OPERATORS else method)
    return type("Database", (), methods)()
