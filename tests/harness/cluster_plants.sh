#!/bin/sh
# cluster_plants.sh CLUSTER_SIM COUNT [--update | --sample]: an invariant must report each planted bug.
# The seed in plant_seeds.txt is played first. A change to the broker changes the histories, so a
# stored seed can miss; then seeds 1 to COUNT are searched. --update stores the seeds that were found.
# --sample plays only every fourth bug.
set -u
sim=${1:?usage: cluster_plants.sh CLUSTER_SIM COUNT [--update | --sample]} count=${2:?COUNT is missing}
stored=$(dirname "$0")/plant_seeds.txt
if ! plants=$("$sim" --plants) || [ -z "$plants" ]; then
    echo "FAIL: $sim lists no planted bugs"
    exit 1
fi

search() { # search PLANT FIRST COUNT: sets seed and report
    report=$("$sim" --plant "$1" --seed "$2" --count "$3" --quiet 2>/dev/null) || return 1
    seed=$(echo "$report" | sed -n "s/^plant $1: found by seed //p")
    [ -n "$seed" ]
}

passed=0 failed=0 stale=0 position=0 seeds=""
for plant in $(echo "$plants" | cut -f1); do
    first=$(sed -n "s/^$plant //p" "$stored")
    position=$((position + 1))
    if [ -n "$first" ] && [ "${3:-}" = --sample ] && [ $((position % 4)) != 1 ]; then
        continue
    elif [ -n "$first" ] && search "$plant" "$first" 1; then
        :
    elif [ -z "$first" ] && [ "${3:-}" != --update ]; then
        echo "FAIL plant $plant has no stored seed; run: $0 $sim $count --update"
        failed=$((failed + 1))
        continue
    elif search "$plant" 1 "$count"; then
        stale=$((stale + 1))
    else
        echo "FAIL $report: $(echo "$plants" | sed -n "s/^$plant	//p")"
        failed=$((failed + 1))
        continue
    fi
    echo "ok   plant $plant, seed $seed: $(echo "$report" | sed "s/^plant $plant: //; q")"
    passed=$((passed + 1)) seeds="$seeds$plant $seed
"
done
if [ "${3:-}" = --update ]; then
    printf '# Planted bug and the seed that finds it. Written by cluster_plants.sh --update.\n%s' "$seeds" >"$stored"
elif [ $stale != 0 ]; then
    echo "$stale stored seeds are out of date. To save the search, run: $0 $sim $count --update"
fi
echo "$passed passed, $failed failed"
[ $failed = 0 ]
