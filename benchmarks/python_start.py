"""Measures the start of a cluster from Python. `npm run benchmark python` runs this file."""

import argparse
import os
import statistics
import time

from kafka_lite_cluster import KafkaCluster


def measure(brokers):
    """Returns milliseconds by name."""
    before = os.times()
    times = [time.perf_counter()]
    with KafkaCluster(brokers=brokers, topics={"orders": 3}) as kafka:
        times.append(time.perf_counter())
        kafka.produce("orders", "paid")
        times.append(time.perf_counter())
        kafka.reset()
        times.append(time.perf_counter())
    times.append(time.perf_counter())
    # The first four fields are the user and system time of this process and of its children.
    cpu = sum(os.times()[:4]) - sum(before[:4])
    steps = zip(["ready", "first produce", "reset", "close"], times, times[1:])
    return {**{name: (end - start) * 1000 for name, start, end in steps}, "CPU time of all steps": cpu * 1000}


parser = argparse.ArgumentParser()
parser.add_argument("--rounds", type=int, default=7)
rounds = parser.parse_args().rounds

print(f"first start after the installation: ready in {measure(1)['ready']:.0f} ms")
for brokers in (1, 3):
    results = [measure(brokers) for _ in range(rounds)]
    print(f"a cluster of {brokers}, median of {rounds} processes:")
    for name in results[0]:
        values = [result[name] for result in results]
        print(f"  {name:22} {statistics.median(values):.0f} ms ({min(values):.0f} to {max(values):.0f})")
