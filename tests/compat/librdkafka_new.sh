#!/bin/sh
# librdkafka_new.sh BUILD
#     builds a new librdkafka (tests/clients/lib/prepare-librdkafka), its own tests and our two
#     programs once. Needs npm, g++, make and rapidjson-dev.
# librdkafka_new.sh BUILD short|full
#     starts three nodes of $WRIT_BINARY with governance off, runs the round trip and librdkafka's
#     own tests: short takes 3 minutes, and full, which .ci/soak runs, takes 5. Both are listed below.
# librdkafka_new.sh BUILD at BOOTSTRAP TEST...
#     only these tests, against brokers that run already (any that speak Kafka's protocol; four
#     partitions by default, topics created by use). KAFKA_PATH may name a Kafka distribution.
set -eu
build=$(mkdir -p "$1" && cd "$1" && pwd)
here=$(cd "$(dirname "$0")" && pwd)
shared=$build/clients/librdkafka # tests/clients has the same library
source=$shared/source
build=$build/librdkafka
nodes=$build/nodes
at_once=3

# The numbers of 0001 to 0060 that talk to a broker, but 0055 (latencies of transactions). Each runs
# alone and whole (never its quick mode), with its parts that need none.
short="0018 0026 0033 0041 0034 0050 0052 0053 0015 0051 0049 0011 0030 0059 0001 0002 0003 0005 0007
       0008 0012 0013 0014 0016 0017 0019 0020 0021 0022 0029 0031 0035 0036 0039 0040 0042 0044 0048
       0054 0056 0057 0060 0070 0073 0075 0086 0088"
full="0045 0038 $short 0004 0006 0009 0025 0037 0043 0046 0058 0103"
# librdkafka knows of these that they fail, and leaves them out by itself: 0028 0047.

make_library()
{
    "$here/../clients/lib/prepare-librdkafka" "$shared"
    if [ -e "$build/done" ]; then
        return
    fi
    mkdir -p "$build"
    echo '#include <rapidjson/schema.h>' | g++ -E -x c++ - >/dev/null # or tests leave themselves out
    make -j"$(nproc)" -C "$source/tests" build >"$build/make.log" 2>&1 || { tail "$build/make.log"; exit 1; }
    for program in rdkafka_roundtrip rdkafka_refusal; do
        cc -D_GNU_SOURCE -I"$shared/install/include" "$here/$program.c" -o "$build/$program" \
            "$shared/install/lib/librdkafka.a" -lm -lzstd -lssl -lcrypto -lz -ldl -lpthread -lrt
    done
    touch "$build/done"
}

# one_test NUMBER: its verdicts on a line of BUILD/librdkafka/results
one_test()
{
    log=$build/logs/$1${scenario:+-$scenario}.log
    from=$(date +%s)
    status=0
    TESTS=$1 timeout -k 5 400 ./test-runner -p4 ${scenario:+-s "$scenario"} >"$log" 2>&1 || status=$?
    verdicts=$(sed 's/\x1b\[[0-9;]*m//g' "$log" | awk -F'|' '/^\| 0[0-9]+_/ {
        gsub(/ /, "", $2); gsub(/ /, "", $3); printf " %s:%s", $2, $3 }')
    case $verdicts in
    *PASSED*) ;;
    *) status=1 ;; # left out is not passed
    esac
    [ $status = 0 ] && word=ok || word=FAIL
    echo "$word $1 ($(($(date +%s) - from)) s)$verdicts" >>"$build/results"
    [ $status = 0 ] || sed 's/\x1b\[[0-9;]*m//g' "$log" | grep -aE 'failed at|FAIL' | head -n 3
}

# run_tests BOOTSTRAP NUMBER...: true when all passed
run_tests()
{
    cd "$source/tests"
    BROKERS=$1
    shift
    RDKAFKA_TEST_CONF=$build/test${scenario:+-$scenario}.conf
    printf 'bootstrap.servers=%s\ntest.topic.random=true\n' "$BROKERS" >"$RDKAFKA_TEST_CONF"
    # 0086 delays its connection and allows one request on it. A telemetry request could be that one.
    echo enable.metrics.push=false >>"$RDKAFKA_TEST_CONF"
    mkdir -p "$build/logs" "$build/kafka/bin"
    ln -sf "$here/kafka_topics.py" "$build/kafka/bin/kafka-topics.sh"
    KAFKA_PATH=${KAFKA_PATH:-$build/kafka}
    TEST_KAFKA_VERSION=4.3.1.0 # which tests and tools fit: those of a broker of today
    LD_LIBRARY_PATH=../src:../src-cpp
    export BROKERS RDKAFKA_TEST_CONF KAFKA_PATH TEST_KAFKA_VERSION LD_LIBRARY_PATH build scenario
    rm -f "$build/results"
    printf '%s\n' "$@" | xargs -P $at_once -I{} "$here/librdkafka_new.sh" "${build%/*}" one {} || true
    sort -k2 "$build/results"
    if grep -q '^FAIL' "$build/results"; then
        echo "failed: $(sed -n 's/^FAIL \([0-9]*\).*/\1/p' "$build/results" | sort | tr '\n' ' ')"
        return 1
    fi
    echo "librdkafka's own tests: all $# passed"
}

bootstrap() # bootstrap SETTING...: starts three nodes afresh, prints their addresses
{
    "$here/../../deploy/dev-cluster" up --dir "$nodes" --fresh --nodes 3 --governance off \
        --set default-partitions=4 --set group-initial-rebalance-delay=0ms "$@" |
        sed -n 's/.*"bootstrap":"\([^"]*\)".*/\1/p'
}

down() { "$here/../../deploy/dev-cluster" down --dir "$nodes" >/dev/null 2>&1 || true; }

run_on_nodes() # run_on_nodes short|full
{
    trap down EXIT
    status=0
    addresses=$(bootstrap)
    if [ "$1" = full ]; then tests=$full; else tests=$short; fi
    "$build/rdkafka_roundtrip" "${addresses%%,*}"
    run_tests "$addresses" $tests || status=1
    down # then the parts of 0045 that remove and add topics
    addresses=$(bootstrap --set auto-create-topics=off)
    scenario=noautocreate
    run_tests "$addresses" 0045 || status=1
    return $status
}

scenario=${scenario:-}
case ${2:-build} in
build) make_library ;;
short | full)
    make_library
    run_on_nodes "$2"
    ;;
at)
    make_library
    addresses=$3
    shift 3
    run_tests "$addresses" "$@"
    ;;
one) one_test "$3" ;;
*)
    sed -n 2,10p "$0"
    exit 2
    ;;
esac
