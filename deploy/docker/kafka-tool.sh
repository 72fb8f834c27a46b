#!/bin/sh
# Runs the tool that has the name of the link to this script, such as kafka-topics.sh (src/products/cli/kafka-tools/).
name=${0##*/}
exec kafka-lite-cluster kafka-tool "${name%.sh}" "$@"
