#!/bin/sh
# apply NODES [ARGUMENT...]: applies /contracts. It first waits for nodes 1 to NODES, because a new topic
# gets its replicas from the nodes that exist.
nodes=$1
shift
for id in $(seq "$nodes"); do
    until writ node wait "$id" --timeout 1m; do sleep 2; done
done
exec writ apply -f /contracts --reason "Helm release" "$@"
