"""Runs the steps of the login programs, and prints a line for each. See test/compatibility/clients/README.md."""

import io
import json
import logging
import os
import sys

settings = json.loads(os.environ["LOGIN"])
# aiokafka writes the reason of a failed login only to its log.
log = io.StringIO()
logging.basicConfig(stream=log, level=logging.ERROR)


def run(produce, consume) -> None:
    for step in sys.argv[1:]:
        kind, *words = step.split(" ")
        try:
            (produce if kind == "produce" else consume)(*words)
            print("ok", flush=True)
        except Exception as failed:
            print("failed", f"{failed!r} {log.getvalue()}".replace("\n", " "), flush=True)
