# The memory of .ci/run. It keeps the result of each step for the tree, the mode and the seed that it tested:
#   .cache/ci/TREE/MODE-SEED/STEP.passed   exists if the latest run of the step passed, and contains its seconds
#   .cache/ci/TREE/MODE-SEED/STEP.failed   the reasons for the latest failure. STEP.log has its output
#   .cache/ci/TREE/unfinished-seed         the seed of a full run in which not all steps have passed yet
#   .cache/ci/MODE-STEP.seconds            the latest duration on any tree
memory=.cache/ci

# identify_tree prints a hash of the names, permissions and contents of all files that no .gitignore excludes, also of uncommitted ones.
# Without git, nothing shows which files matter. The hash is then new for each run, so that nothing is reused.
run_id="without-git-$$-$(date +%s%N)"
identify_tree() {
  local files=(git ls-files -z --cached --others --exclude-per-directory=.gitignore)
  { [[ $(git rev-parse --show-toplevel) == "$(pwd -P)" ]] && "${files[@]}" > /dev/null; } 2> /dev/null || { echo "$run_id" && return; }
  "${files[@]}" | LC_ALL=C sort -zu | xargs -0 sh -c 'stat -c "%A %N" -- "$@"; sha256sum -- "$@"' sh 2> /dev/null | sha256sum | cut -c 1-32
}

# A full run keeps its seed until all of its steps have passed, so that it also continues on another day.
seed_of_full_run() { cat "$memory/$tree/unfinished-seed" 2> /dev/null || date -u +%y%m%d; }

result_of() { echo "$memory/$tree/$mode-$SEED/$1"; }

has_passed() { [[ -s $(result_of "$1").passed ]]; }

# Two runs in one clone would replace each other's node_modules, and their steps would look flaky.
lock_results() {
  mkdir -p "$memory" && exec 8> "$memory/lock" || return
  flock --nonblock 8 || { echo 'Another .ci/run is running in this clone. Wait for it, or use a second clone.' >&2 && return 1; }
}

open_results() {
  mkdir -p "$(result_of '')"
  [[ $mode == gate || -n $chosen_seed || -e $memory/$tree/unfinished-seed ]] || echo "$SEED" > "$memory/$tree/unfinished-seed"
  touch "$memory/$tree"
  find "$memory" -mindepth 1 -maxdepth 1 -type d -mtime +30 -exec rm -rf {} +
}

close_results() {
  local index
  [[ $mode == full && $(seed_of_full_run) == "$SEED" ]] || return 0
  for index in "${!step_names[@]}"; do
    [[ ${step_kinds[index]} == installation ]] || has_passed "${step_names[index]}" || return 0
  done
  rm -f "$memory/$tree/unfinished-seed"
}

# save_success STEP SECONDS
save_success() { echo "$2" | tee "$memory/$mode-$1.seconds" > "$(result_of "$1").passed"; }

forget_success() { rm -f "$(result_of "$1").passed"; }

# save_failure STEP NOTES_FILE OUTPUT_FILE
save_failure() {
  cp "$2" "$(result_of "$1").failed"
  cp "$3" "$(result_of "$1").log"
}

# print_saved_row STEP [REMARK] prints the row of a step that has passed. The step is flaky if it has also failed on this tree and seed.
print_saved_row() {
  local saved result=passed
  saved=$(result_of "$1")
  [[ ! -e $saved.failed ]] || result=flaky
  echo "$(table_row "$1" "$result" "$(format_time "$(cat "$saved.passed")")")${2:+  $2}"
  [[ $result == passed ]] || { sed 's/^/    earlier /; /to repeat it/d' "$saved.failed" && echo "    its output: $saved.log"; }
}

# save_durations writes the steps of both modes to .ci/durations.tsv, each with its latest duration. `npm run docs` turns them into a table.
save_durations() {
  local group name seconds file=.ci/durations.tsv rows
  rows=$(
    for mode in gate full; do
      bash .ci/run $(by_mode '' --full) --list | while IFS=$'\t' read -r group name _; do
        [[ $name != install-* ]] || continue
        seconds=$(cat "$memory/$mode-$name.seconds" 2> /dev/null || awk -v mode="$mode" -v name="$name" '$1 == mode && $3 == name { print $4 }' "$file")
        printf '%s\t%s\t%s\t%s\n' "$mode" "$group" "$name" "${seconds:--}"
      done
    done
  )
  echo "$rows" > "$file" && echo "Wrote $file. Now run npm run docs."
}
