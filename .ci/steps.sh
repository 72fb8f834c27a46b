# The runner of .ci/run. `step` adds a step to the list, and `run_steps` runs the list. test/ci.integration.test.ts tests it.
step_names=() step_limits=() step_commands=() step_places=()

# read_arguments [--full] [STEP...] sets `mode` to gate or full, and SEED unless the caller has set it.
read_arguments() {
  mode=gate named_steps=()
  local argument
  for argument in "$@"; do
    case $argument in
      --full) mode=full ;;
      -h | --help) sed -n '2,/^set/s/^# //p' .ci/run && exit ;;
      *) named_steps+=("$argument") ;;
    esac
  done
  SEED=${SEED:-$(by_mode 1 "$(date -u +%y%m%d)")}
  if [[ ! $SEED =~ ^[1-9][0-9]{0,5}$ ]]; then
    printf 'SEED=%s is invalid. Use a whole number from 1 to 999999.\n' "$SEED" >&2
    exit 2
  fi
  # vitest.config.ts reads the mode, and retries only in a full run.
  export CI_MODE=$mode
}

# by_mode GATE FULL prints the argument for the current mode.
by_mode() { if [[ $mode == gate ]]; then echo "$1"; else echo "$2"; fi; }

# step NAME TIME_LIMIT COMMAND, for example: step lint 5m 'npm run lint'
step() { step_names+=("$1") step_limits+=("$2") step_commands+=("$3") step_places+=("${4:-foreground}"); }

# A background step runs at the lowest priority beside the steps after it, which mostly wait for processes. Its result must not depend on
# speed. The background steps run one after the other, and their output follows that of the other steps.
background_step() { step "$@" background; }

# run_steps runs the named steps, or all of them, and prints a table. It continues after a failed step.
# A step fails if it exits with an error, exceeds its time limit, or skips a test. Returns 1 if a step failed, and 2 for an unknown name.
run_steps() {
  local name index other failed selected=() started=$SECONDS
  set -- ${named_steps[@]+"${named_steps[@]}"}
  for name in "$@"; do
    [[ " ${step_names[*]} " == *" $name "* ]] && continue
    printf 'There is no step "%s". The steps are: %s%s\n' "$name" "${step_names[*]}" "$(by_mode '. --full has more.' '')" >&2
    return 2
  done
  for index in "${!step_names[@]}"; do
    if (($# == 0)) || [[ " $* " == *" ${step_names[index]} "* ]]; then selected+=("$index"); fi
  done
  results="$(mktemp -d)" background=''
  trap '[[ -z $background ]] || { kill "$background"; wait "$background"; }; rm -rf "$results"' EXIT

  for index in "${selected[@]}"; do
    if [[ ${step_places[index]} == foreground ]]; then
      run_step "$index" 0
    elif [[ -z $background ]]; then
      for other in "${selected[@]}"; do
        [[ ${step_places[other]} == foreground ]] || run_step "$other" 19
      done > "$results/output" 2>&1 &
      background=$!
    fi
  done
  if [[ -n $background ]]; then
    wait "$background"
    background=''
    cat "$results/output"
  fi

  # Failed steps are repeated here and come last in the table, because the end of a long log may be all that is kept.
  for index in "${selected[@]}"; do
    [[ ! -e $results/$index.passed ]] || continue
    printf '\n== the last lines of %s\n' "${step_names[index]}"
    tail -n 60 "$results/$index.output"
  done
  printf '\n%s\n' "$(table_row step result time)"
  for index in "${selected[@]}"; do [[ ! -e $results/$index.passed ]] || cat "$results/$index.row"; done
  for index in "${selected[@]}"; do [[ -e $results/$index.passed ]] || cat "$results/$index.row"; done
  # Counts the steps that did not pass, so that a step without a result also fails.
  failed=$((${#selected[@]} - $(find "$results" -name '*.passed' | wc -l)))
  printf '\n%s of %s steps failed, in %s\n' "$failed" "${#selected[@]}" "$(format_time $((SECONDS - started)))"
  ((failed == 0))
}

# run_step INDEX NICENESS runs one step, and saves its result.
run_step() {
  local index=$1 started=$SECONDS result=passed
  printf '\n== %s: %s\n' "${step_names[index]}" "${step_commands[index]}"
  # Tests add lines such as "flaky: NAME" to this file: see test/support/ci-notes.ts.
  export CI_NOTES="$results/$index.notes"
  : > "$CI_NOTES"
  run_with_limit "${step_limits[index]}" "$2" "${step_commands[index]}" "$results/$index.output"
  case $? in
    0) ;;
    124) echo "failed: exceeded its time limit of ${step_limits[index]}" >> "$CI_NOTES" ;;
    *) echo "failed: exit code $?" >> "$CI_NOTES" ;;
  esac
  grep -q '^flaky' "$CI_NOTES" && result=flaky
  if grep -qv '^flaky' "$CI_NOTES"; then result=FAILED; else : > "$results/$index.passed"; fi
  [[ $result == passed ]] || echo "to repeat it: SEED=$SEED bash .ci/run $(by_mode '' '--full ')${step_names[index]}" >> "$CI_NOTES"
  { table_row "${step_names[index]}" "$result" "$(format_time $((SECONDS - started)))" && sed 's/^/    /' "$CI_NOTES"; } > "$results/$index.row"
}

# run_with_limit TIME_LIMIT NICENESS COMMAND FILE prints the output of the command and saves it in the file.
# It returns the exit code of the command, or 124 after the time limit.
run_with_limit() {
  : > "$4"
  # `timeout` starts its own process group, which Ctrl-C in the terminal does not reach.
  timeout --kill-after=30 "$1" nice -n "$2" bash -c "$3" < /dev/null >> "$4" 2>&1 &
  local group=$! code
  trap 'kill "$group"; wait "$group"; exit 130' INT TERM
  # `tee` would wait for the processes that the command leaves behind.
  tail --lines=+1 --follow --sleep-interval=0.1 --pid="$group" "$4" &
  wait "$group"
  code=$?
  wait $!
  trap - INT TERM
  # Brokers that the step left behind would slow down the next steps.
  kill -KILL -- "-$group" 2> /dev/null
  return "$code"
}

table_row() { printf '%-24s %-7s %6s\n' "$@"; }

format_time() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }
