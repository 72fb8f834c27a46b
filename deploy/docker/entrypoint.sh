#!/bin/sh
# The entry point of the image. Runs a program, as in `bash -c ...`, or a command of kafka-lite-cluster, as in `broker`.

case "$*" in
  # Keeps a container alive, as in `tail -f /dev/null`.
  'tail -'[fF]' /'*) exec "$@" ;;
  tail | 'tail '*) exec kafka-lite-cluster "$@" ;;
  # The start command of Redpanda. Compose files also write several words as one argument, or only the flags.
  'redpanda '* | 'rpk '* | start | 'start '* | --*kafka-addr* | --*smp* | --*overprovisioned* | --*dev-container*) exec redpanda ;;
esac
case "${1-}" in
  */*) exec "$@" ;;
  [!-]*) if command -v "$1" > /dev/null; then exec "$@"; fi ;;
esac
exec kafka-lite-cluster "$@"
