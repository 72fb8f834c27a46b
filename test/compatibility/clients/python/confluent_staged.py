"""Runs consumers that are slow, hang or crash. test/campaigns/lag/stage.ts describes the input. Arguments: PROTOCOL BOOTSTRAP."""

import os
import sys
import threading
import time

from confluent_kafka import Consumer

protocol, bootstrap = sys.argv[1:]
running = set()


def supervise(name, topic, record_ms, fault, fault_offset, *settings):
    while name in running:
        consumer = Consumer({"bootstrap.servers": bootstrap, "group.protocol": protocol, "log_level": 2, **dict(each.split("=") for each in settings)})
        consumer.subscribe([topic])
        while name in running:
            record = consumer.poll(0.5)
            if record is None or record.error():
                continue
            if record.offset() == int(fault_offset):
                if fault == "crash":
                    break
                if fault == "exit":
                    os._exit(1)
                threading.Event().wait()
            time.sleep(int(record_ms) / 1000)
        consumer.close()
        time.sleep(5)


for line in sys.stdin:
    words = line.split()
    running ^= {words[0]}
    if words[0] in running:
        threading.Thread(target=supervise, args=words).start()
os._exit(0)
