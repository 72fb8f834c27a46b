#!/bin/sh
# Uses a cluster as the steps of a CI job do, and repeats each step. Usage: up-detach.sh COMMAND PORT, in an empty directory.
set -eu
kafka=$1
port=$2

# A command substitution returns only when no process holds its pipe.
first=$("$kafka" up --detach --port="$port" 2>&1)
echo "$first"
"$kafka" up --detach --port="$port" | cat

"$kafka" topic create orders -b "localhost:$port"
echo paid | "$kafka" produce orders -b "localhost:$port"
"$kafka" consume orders --exit -b "localhost:$port"

"$kafka" down
"$kafka" down
