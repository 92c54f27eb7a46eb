# Sourced by .ci/run and .ci/soak: runs named steps, keeps their logs and reports their times.
# shellcheck shell=bash
# shellcheck disable=SC2030,SC2031 # `beside` counts in a subshell, and `collect` adds its result
passed=0 failed=0 summary=""
declare -A running

step() { # step NAME SECONDS COMMAND...: a step that fails or exceeds its time does not stop the others
    local name=$1 limit=$2 log=${logs:?}/$1.log status word=ok from=$SECONDS
    shift 2
    mkdir -p "$logs"
    echo "== $name"
    timeout -k 30 "$limit" "$@" >"$log" 2>&1 </dev/null
    status=$?
    if [ $status = 0 ]; then
        passed=$((passed + 1))
    elif [ $status = 77 ]; then
        word=skip
    else
        failed=$((failed + 1)) word=FAIL
        grep -E 'FAIL|Error|error|assert|\*\*\*|(again|repeat) with' "$log" | head -n 60 | cut -c1-300
    fi
    tail -n 15 "$log" | cut -c1-300
    [ $status != 124 ] || echo "$name exceeded its limit of $limit s"
    [ $word != FAIL ] || echo "$name exited with status $status; log: $log; repeat with: ${*@Q}"
    note "$word" "$name" "$((SECONDS - from)) s"
}

# beside NAME SECONDS COMMAND...: starts a step on the processor time that other steps leave unused.
beside() {
    mkdir -p "${logs:?}"
    (
        passed=0 failed=0 summary=""
        step "$1" "$2" nice -n 19 "${@:3}"
        printf '%s %s\n%s' $passed $failed "$summary" >"$logs/$1.result"
    ) >"$logs/$1.output" &
    running[$1]=$!
}

collect() { # collect NAME: waits for a step that was started by `beside`, and reports it
    local ok=0 bad=1 result=$logs/$1.result
    [ -n "${running[$1]:-}" ] || return 0
    if wait "${running[$1]}"; then
        read -r ok bad <"$result"
        summary+=$(tail -n +2 "$result")$'\n'
    fi
    unset "running[$1]"
    cat "$logs/$1.output"
    passed=$((passed + ok)) failed=$((failed + bad))
}

note() { # note RESULT NAME TIME: a line of the summary
    local line
    printf -v line '%-4s %-22s %8s\n' "$@"
    summary+=$line
    printf %s "$line"
}

finish() {
    local name
    for name in "${!running[@]}"; do collect "$name"; done
    printf '\n== summary\n%s     %-22s %8s\n' "$summary" total "$SECONDS s"
    echo "$passed passed, $failed failed"
    [ $failed = 0 ]
}
