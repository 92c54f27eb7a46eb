#!/bin/bash
# kcat: each step as one types it (../README.md). It cannot administer; topics come into being by use.
. "$CLIENTS_LIB/steps.sh"
B=$CLIENTS_BOOTSTRAP N=$CLIENTS_RECORDS
work=$(mktemp -d "$CLIENTS_WORK/run.XXXXXX")
members=()
trap 'kill "${members[@]}" 2>/dev/null; rm -rf "$work"' EXIT
readers=${CLIENTS_PREFIX}readers

codec() { # with codec $codec
    local topic=${CLIENTS_PREFIX}codec-$codec
    seq "$N" | sed 's/.*/key-&:value & some words that a codec can make shorter, some words, some words/' >"$work/sent"
    kcat -P -b "$B" -t "$topic" -p 0 -K: -H "source=kcat" -z "$codec" -X acks=all <"$work/sent" || fail "cannot send" || return
    kcat -C -q -e -b "$B" -t "$topic" -p 0 -o beginning -f '%k:%s\n' >"$work/got" || fail "cannot read" || return
    cmp -s "$work/sent" "$work/got" || fail "what was read is not what was sent" || return
    [ "$(kcat -C -q -c 1 -b "$B" -t "$topic" -p 0 -o beginning -f '%h')" = source=kcat ] || fail "the header is lost" || return
    detail="$N records"
}

idempotent() {
    seq $((N * 5)) >"$work/sent"
    kcat -P -b "$B" -t "${CLIENTS_PREFIX}idempotent" -p 0 -X enable.idempotence=true <"$work/sent" || fail "cannot send" || return
    kcat -C -q -e -b "$B" -t "${CLIENTS_PREFIX}idempotent" -p 0 -o beginning >"$work/got"
    cmp -s "$work/sent" "$work/got" || fail "not each once and in order" || return
    detail="$((N * 5)) records, each once and in order"
}

# All that it reads until the end of its input is one transaction. It cannot add offsets.
transactions() {
    local topic=${CLIENTS_PREFIX}txn-out first got
    local send=(kcat -P -b "$B" -t "$topic" -p 0 -X "transactional.id=${CLIENTS_PREFIX}txn-writer")
    stored() { [ "$(kcat -C -q -e -b "$B" -t "$topic" -p 0 -o beginning -X isolation.level=read_uncommitted | wc -l)" -gt 2 ]; }
    printf 'a\nb\n' | "${send[@]}" || fail "cannot commit" || return
    { yes fenced | head -n 1000; until_true 40 test -e "$work/taken"; } | "${send[@]}" 2>"$work/said" &
    first=$!
    until_true 20 stored || fail "nothing of the open transaction is stored" || return
    echo c | "${send[@]}" || fail "the second producer cannot commit" || return
    touch "$work/taken"
    ! wait "$first" || fail "the first producer is not fenced" || return
    got=$(kcat -C -q -c 3 -b "$B" -t "$topic" -p 0 -o beginning | tr -d '\n')
    [ "$got" = abc ] || fail "read: $got" || return
    detail="$(grep -i -m 1 -o 'ERROR.*fenced.*' "$work/said") (it has no offsets in transactions)"
}

seek_time() {
    local topic=${CLIENTS_PREFIX}time between asked read
    seq 42 | kcat -P -b "$B" -t "$topic" -p 0
    sleep 0.05
    between=$(date +%s%3N)
    sleep 0.05
    seq 43 60 | kcat -P -b "$B" -t "$topic" -p 0
    asked=$(kcat -Q -b "$B" -t "$topic:0:$between") || fail "cannot ask" || return
    [[ $asked == *"offset 42" ]] || fail "offset 42 is the first after the time, not $asked" || return
    read=$(kcat -C -q -e -c 1 -b "$B" -t "$topic" -p 0 -o "s@$between")
    [ "$read" = 43 ] || fail "the first record after the time is 43, not $read" || return
    detail="offset 42 of 60 found and read"
}

signed() {
    local i value header said
    for i in $(seq 20); do
        value="{\"id\":\"o-$i\",\"total\":$i}"
        header=$(printf '%s' "$value" | "$CLIENTS_WRIT" sign --key "$CLIENTS_KEY_FILE" --topic "$CLIENTS_SIGNED_TOPIC" --record-key "$CLIENTS_PREFIX")
        printf '%s' "$value" >"$work/value"
        kcat -P -b "$B" -t "$CLIENTS_SIGNED_TOPIC" -p 0 -k "$CLIENTS_PREFIX" -H "$header" -X acks=all "$work/value" ||
            fail "record $i was refused" || return
    done
    i=$(kcat -C -q -e -b "$B" -t "$CLIENTS_SIGNED_TOPIC" -p 0 -o beginning -f '%k %h\n' |
        grep -c "^$CLIENTS_PREFIX x-jws-signature=")
    [ "$i" = 20 ] || fail "$i of 20 are there" || return
    said=$(printf '%s' "$value" | kcat -P -b "$B" -t "$CLIENTS_SIGNED_TOPIC" -p 0 2>&1) && fail "an unsigned record is accepted" && return 1
    detail="20 accepted; unsigned: $said"
}

refusal() {
    local said
    printf '{"id":"o-1","total":1}\n{"id":"o-2","total":-5}\n{"id":"o-3","total":3}\n' >"$work/orders"
    said=$(kcat -P -b "$B" -t "$CLIENTS_PLAIN_TOPIC" -p 0 -X linger.ms=300 <"$work/orders" 2>&1) &&
        fail "the order with a negative total is accepted" && return 1
    sed -i 2d "$work/orders"
    kcat -P -b "$B" -t "$CLIENTS_PLAIN_TOPIC" -p 0 <"$work/orders" || fail "the good ones are refused too" || return
    detail="$(printf '%s' "$said" | sort -u | head -n 2); exit status 1"
}

split() { # split ORDER:TOTAL...: one batch, of which the producer hears no error
    printf '{"id":"o-%s","total":%s}\n' $(tr : ' ' <<<"$*") |
        kcat -P -b "$B" -t "$CLIENTS_SPLIT_TOPIC" -p 0 -X linger.ms=300 || fail "the producer hears of an error" || return
}

gaps() {
    local item topic offset count
    for item in $CLIENTS_GAPS; do
        IFS=: read -r topic offset count <<<"$item"
        detail+=${detail:+,}$(timeout 60 kcat -C -q -b "$B" -t "$topic" -p 0 -o "$offset" -c "$count" -f %s) || return
    done
}

quarantine() {
    local from got wanted
    from=$(kcat -Q -b "$B" -t "$CLIENTS_SPLIT_TOPIC:0:-1" | sed 's/.*offset //')
    split 1:1 2:-5 3:3 && split 4:-1 && split 5:5 6:-1 && split 7:7 || return
    wanted=$(for i in 1 3 5 7; do echo "$((from + i - 1)) {\"id\":\"o-$i\",\"total\":$i}"; done)
    got=$(kcat -C -q -e -b "$B" -t "$CLIENTS_SPLIT_TOPIC" -p 0 -o "$from" -f '%o %s\n')
    [ "$got" = "$wanted" ] || fail "the good ones are read: $got" || return
    got=$(kcat -C -q -e -c 1 -b "$B" -t "$CLIENTS_SPLIT_TOPIC" -p 0 -o "$((from + 3))" -f '%o')
    [ "$got" = "$((from + 4))" ] || fail "from an empty offset on: $got" || return
    detail="no error for the producer; consumers read the good records, also from an empty offset on"
}

member() { # member I: a consumer in the group, in the background
    kcat -G "$readers" -u -b "$B" -X auto.offset.reset=earliest -X session.timeout.ms=6000 \
        -X heartbeat.interval.ms=1000 -X auto.commit.interval.ms=500 -f '%p %o %s\n' "${CLIENTS_PREFIX}group" \
        >"$work/member-$1" 2>"$work/member-$1.err" &
    members[$1]=$!
}

share() { # share I: what member I was assigned last, as lines of partitions
    grep 'rebalanced' "$work/member-$1.err" | tail -n 1 | sed -n 's/.*assigned: //p' | grep -o '\[[0-9]*\]'
}

shared_out() { # all of the members given have some, together all, none twice
    local i
    for i in "$@"; do [ -n "$(share "$i")" ] || return 1; done
    [ "$(for i in "$@"; do share "$i"; done | sort | tr -d '\n')" = "$(seq -f '[%g]' 0 $((partitions - 1)) | sort | tr -d '\n')" ]
}

all_read() {
    [ "$(cat "$work"/member-[0-9] | awk '{ print $3 }' | sort -u | wc -l)" -ge "$sent" ]
}

send() { # N more records over all partitions
    local p each=$((N / partitions))
    for p in $(seq 0 $((partitions - 1))); do
        seq $((sent + 1)) $((sent + each)) | kcat -P -b "$B" -t "${CLIENTS_PREFIX}group" -p "$p" -X enable.idempotence=true || return
        sent=$((sent + each))
    done
}

since() { awk -v a="$1" -v b="$EPOCHREALTIME" 'BEGIN { printf "%.1f", b - a }'; }
sent=0

group_join() {
    local from=$EPOCHREALTIME
    echo 1 | kcat -P -b "$B" -t "${CLIENTS_PREFIX}group" -p 0 || fail "cannot send" || return
    sent=1
    partitions=$(kcat -L -b "$B" -t "${CLIENTS_PREFIX}group" | sed -n 's/.* with \([0-9]*\) partitions:/\1/p')
    member 0
    until_true 60 shared_out 0 || fail "the first member has not all partitions: $(share 0)" || return
    detail="all $partitions partitions after $(since "$from") s"
}

group_rebalance() {
    [ "${#members[@]}" = 1 ] || fail "no member joined" || return
    [ "$partitions" -gt 1 ] || fail "the topic came into being with one partition: nothing to share" || return
    local from=$EPOCHREALTIME
    member 1
    until_true 60 shared_out 0 1 || fail "two members do not share the partitions" || return
    detail="$(share 0 | wc -l) and $(share 1 | wc -l) partitions after $(since "$from") s"
}

group_consume() {
    [ "${#members[@]}" = 2 ] || fail "no two members joined" || return
    send || fail "cannot send" || return
    until_true 60 all_read || fail "not all $sent records are read" || return
    detail="$N records read by two members"
}

go_on() {
    send || fail "cannot send" || return
    until_true 60 all_read || fail "not all $sent records are read" || return
    until_true 60 shared_out 0 1 || fail "two members do not share the partitions" || return
}

group_killed() {
    local node from good=0
    [ "${#members[@]}" = 2 ] || fail "no two members joined" || return
    node=$("$CLIENTS_HURT" kill "$readers") || fail "no node could be killed" || return
    from=$EPOCHREALTIME
    go_on || good=1
    [ $good = 1 ] || detail="node $node, the coordinator, killed: $N more sent and all read within $(since "$from") s"
    "$CLIENTS_HURT" start || fail "the node did not start again" || return
    return $good
}

group_leave() {
    local from=$EPOCHREALTIME
    [ "${#members[@]}" = 2 ] || fail "no two members joined" || return
    kill "${members[1]}"
    wait "${members[1]}" 2>/dev/null
    until_true 60 shared_out 0 || fail "the other has not all partitions: $(share 0)" || return
    detail="all $partitions partitions again after $(since "$from") s"
}

group_commits() { # kcat cannot show what is committed; one that joins anew must get nothing again
    [ -n "${members[0]}" ] || fail "no member joined" || return
    sleep 1
    kill "${members[0]}"
    wait "${members[0]}" 2>/dev/null
    mv "$work/member-0" "$work/read-before"
    member 0
    until_true 60 shared_out 0 || fail "the member that joined anew has not all partitions" || return
    sleep 1
    [ ! -s "$work/member-0" ] || fail "$(wc -l <"$work/member-0") records were read again" || return
    detail="a member that joins anew gets no record again"
}

enter() { # one record, or what it says of why it is not let in
    detail=$(echo '{"id":"o-1","total":1}' | kcat -P -b "$B" -t "$CLIENTS_ENTER_TOPIC" 2>&1 | grep -v '^% Reading conf' | sort -u)
    [ -z "$detail" ]
}

if [ "$CLIENTS_STEPS" = relay ]; then
    rmdir "$work"
    [ -z "${CLIENTS_DEFAULTS:-}" ] || exec kcat -P -b "$B" -t "$CLIENTS_RELAY_TOPIC"
    exec kcat -P -b "$B" -t "$CLIENTS_RELAY_TOPIC" -X enable.idempotence=true -X batch.num.messages=1
fi
if [ "$CLIENTS_STEPS" = enter ]; then
    step enter enter
    exit
fi
if [ -n "${CLIENTS_GAPS:-}" ]; then
    step gaps gaps
else
    skip gaps "no contracts here"
fi
skip admin-topics "it cannot create, alter or delete topics"
for codec in none gzip snappy lz4 zstd; do
    step "codec-$codec" codec "\"codec\":\"$codec\",\"topic\":\"${CLIENTS_PREFIX}codec-$codec\","
done
step idempotent idempotent "\"topic\":\"${CLIENTS_PREFIX}idempotent\","
step seek-time seek_time
if [ -n "${CLIENTS_SIGNED_TOPIC:-}" ]; then
    step signed signed
    step refusal refusal
    step quarantine quarantine
else
    skip signed "no contracts here"
    skip refusal "no contracts here"
    skip quarantine "no contracts here"
fi
step transactions transactions
step group-join group_join
step group-rebalance group_rebalance
step group-consume group_consume
step group-node-killed group_killed
step group-leave group_leave
step group-commits group_commits
skip admin-groups "it cannot list or delete groups"
skip new-protocol "it has only the classic protocol of groups"
