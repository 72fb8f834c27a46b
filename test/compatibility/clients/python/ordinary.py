"""Runs the command of a program with default settings. See test/campaigns/ordinary/README.md."""

import json
import os
import sys
import threading
import time
import traceback

login = json.loads(os.environ["LOGIN"])
value = b"x" * int(os.environ["VALUE_BYTES"])


def run(connect_producer, read_keys) -> None:
    command, topic, names, *numbers = sys.argv[1:]

    def produce(name: str, count: int, *pauses_ms: int) -> None:
        send = connect_producer(topic)
        for round_number, pause_ms in enumerate(pauses_ms):
            time.sleep(pause_ms / 1000)
            send(f"{name}/{round_number}/{index}".encode() for index in range(count))

    def consume(group: str, first_record_ms: int) -> None:
        for index, key in enumerate(read_keys(topic, group)):
            if index == 0:
                time.sleep(first_record_ms / 1000)
            # Write each line at once, because print mixes the lines of threads.
            os.write(1, b"%s %s\n" % (group.encode(), key))

    def run_client(name: str) -> None:
        try:
            (produce if command == "produce" else consume)(name, *map(int, numbers))
        except Exception:
            traceback.print_exc()
            os._exit(1)

    print("loaded", flush=True)
    threads = [threading.Thread(target=run_client, args=[name]) for name in names.split(",")]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    os._exit(0)
