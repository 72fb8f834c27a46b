# The runner of .ci/run. `step` adds a step to the list, and `run_steps` runs the list. test/ci.process.test.ts tests it.
step_names=() step_limits=() step_commands=()

# step NAME TIME_LIMIT COMMAND, for example: step lint 5m 'npm run lint'
step() { step_names+=("$1") step_limits+=("$2") step_commands+=("$3"); }

# run_steps [NAME...] runs the named steps, or all of them, and prints a table. It continues after a failed step.
# A step fails if it exits with an error, exceeds its time limit, or skips a test. Returns 1 if a step failed, and 2 for an unknown name.
run_steps() {
  local name index failed=0 count=0 table='' started=$SECONDS
  for name in "$@"; do
    [[ " ${step_names[*]} " == *" $name "* ]] && continue
    printf 'There is no step "%s". The steps are: %s\n' "$name" "${step_names[*]}" >&2
    return 2
  done
  # Tests add lines such as "flaky: NAME" to this file: see test/support/ci-notes.ts.
  CI_NOTES="$(mktemp)"
  export CI_NOTES
  trap 'rm -f "$CI_NOTES"' EXIT

  for index in "${!step_names[@]}"; do
    name="${step_names[index]}"
    (($# == 0)) || [[ " $* " == *" $name "* ]] || continue
    printf '\n== %s: %s\n' "$name" "${step_commands[index]}"
    local step_started=$SECONDS result=passed
    : > "$CI_NOTES"
    run_with_limit "${step_limits[index]}" "${step_commands[index]}"
    case $? in
      0) ;;
      124) echo "failed: exceeded its time limit of ${step_limits[index]}" >> "$CI_NOTES" ;;
      *) echo "failed: exit code $?" >> "$CI_NOTES" ;;
    esac
    grep -q '^flaky' "$CI_NOTES" && result=flaky
    grep -qv '^flaky' "$CI_NOTES" && result=FAILED && ((++failed))
    ((++count))
    table+="$(table_row "$name" "$result" "$(format_time $((SECONDS - step_started)))" && sed 's/^/    /' "$CI_NOTES")"$'\n'
  done

  printf '\n%s\n%s\n' "$(table_row step result time)" "$table"
  printf '%s of %s steps failed, in %s\n' "$failed" "$count" "$(format_time $((SECONDS - started)))"
  ((failed == 0))
}

# run_with_limit TIME_LIMIT COMMAND returns the exit code of the command, or 124 after the time limit.
run_with_limit() {
  # `timeout` starts its own process group, which Ctrl-C in the terminal does not reach.
  timeout --kill-after=30 "$1" bash -c "$2" < /dev/null &
  local group=$! code
  trap 'kill "$group"; wait "$group"; exit 130' INT TERM
  wait "$group"
  code=$?
  trap - INT TERM
  # Brokers that the step left behind would slow down the next steps.
  kill -KILL -- "-$group" 2> /dev/null
  return "$code"
}

table_row() { printf '%-24s %-7s %6s\n' "$@"; }

format_time() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }
