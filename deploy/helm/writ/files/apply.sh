#!/bin/sh
# apply NODES [ARGUMENT...]: applies /contracts. It first waits for nodes 1 to NODES, because a new topic
# gets its replicas from the nodes that exist.
nodes=$1
shift
for id in $(seq "$nodes"); do
    until writ node wait "$id" --timeout 1m; do sleep 2; done
done
# Status 3 means that the cluster could not be reached, which can happen while its pods restart.
while :; do
    writ apply -f /contracts --reason "Helm release" "$@"
    status=$?
    if [ "$status" != 0 ] && writ status -o json | grep -Eq '"role":[[:space:]]*"(standby|deposed)"'; then
        echo "This site is not the primary, from which it gets its contracts."
        exit 0
    fi
    [ "$status" = 3 ] || exit "$status"
    sleep 2
done
