#!/usr/bin/env bash
# Creates the directories next to this script; see README.md. Arguments: the class path of Apache Kafka, and the first of two free ports.
set -euo pipefail
cd "$(dirname "$0")"
classpath="$1" port="$2" work="$(mktemp -d)" pid=
trap '[ -z "$pid" ] || kill -9 "$pid"; rm -rf "$work"' EXIT
cat > "$work/server.properties" <<END
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:$((port + 1))
listeners=PLAINTEXT://127.0.0.1:$port,CONTROLLER://127.0.0.1:$((port + 1))
controller.listener.names=CONTROLLER
log.dirs=$work/data
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
log.cleaner.backoff.ms=300
log.initial.task.delay.ms=0
log.retention.check.interval.ms=500
log.flush.offset.checkpoint.interval.ms=1000
log.flush.start.offset.checkpoint.interval.ms=1000
replica.high.watermark.checkpoint.interval.ms=1000
END
java -cp "$classpath" kafka.tools.StorageTool format -t oUohu7IoRUqt4XLMfOEuOw -c "$work/server.properties"

round() { # number, signal, directory
  java -Xmx512m -cp "$classpath" kafka.Kafka "$work/server.properties" > "$work/kafka.log" 2>&1 &
  pid=$!
  java -cp "$classpath" Workload.java "127.0.0.1:$port" "$1" > "$3.txt"
  kill "-$2" "$pid"
  wait "$pid" || true
  pid=
  rm -rf "$3"
  cp -r "$work/data" "$3"
  rm -rf "$3"/__* "$3/.lock" "$3/bootstrap.checkpoint"
  # Remove the internal topics from the checkpoints too.
  for file in "$3"/*-checkpoint; do
    entries="$(tail -n +3 "$file" | grep -v '^__' || true)"
    { echo 0; printf '%s' "$entries" | grep -c . || true; [ -z "$entries" ] || echo "$entries"; } > "$file"
  done
}
round 1 TERM 1-stopped
round 2 TERM 2-stopped
round 3 KILL 3-killed
