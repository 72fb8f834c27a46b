"""Runs the billing service of a client in a thread.

As a program, it takes the arguments of `Service`. It executes the lines `start` and `stop`, and repeats each when done.
"""

import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from importlib import import_module


class Service:
    def __init__(self, client, bootstrap, group="billing", orders="orders", invoices="invoices"):
        self._run = import_module(f"billing_{client.replace('-', '_')}").run
        self._arguments = (bootstrap, group, orders, invoices)
        self._thread = ThreadPoolExecutor(1)
        self._stopping = threading.Event()
        self._running = None

    def start(self):
        """Returns at once, while the service is still connecting."""
        self._stopping.clear()
        self._running = self._thread.submit(self._run, self._stopping, *self._arguments)

    def stop(self):
        """Returns when the clients have closed. Raises the error of a service that has failed."""
        self._stopping.set()
        if self._running is not None:
            self._running.result()


if __name__ == "__main__":
    service = Service(*sys.argv[1:])
    print("ready", flush=True)
    for command in map(str.strip, sys.stdin):
        {"start": service.start, "stop": service.stop}[command]()
        print(command, flush=True)
    service.stop()
