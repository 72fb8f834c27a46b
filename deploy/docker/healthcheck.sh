#!/bin/sh
# The health check of the image. The broker writes "ready", or why it is not, to this file every second (src/container/status.ts).
file=/dev/shm/kafka-lite-cluster.health

if [ ! -f "$file" ]; then
  status='no broker has started in this container'
elif [ $(($(date +%s) - $(stat -c %Y "$file"))) -gt 10 ]; then
  status='the broker has not reported its state for 10 s'
else
  status=$(cat "$file")
fi
echo "$status"
[ "$status" = ready ]
