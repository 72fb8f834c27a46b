#!/bin/sh
# Testcontainers starts ZooKeeper next to the broker, and may wait for its port. The broker does not need it, so this only opens the port.
echo 'note: these brokers do not use ZooKeeper. Its port is open, but does not respond.' >&2
port=$(sed -n 's/^clientPort=//p' "$1" 2> /dev/null)
exec nc -dkl "${port:-2181}" > /dev/null
