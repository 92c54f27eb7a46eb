#!/bin/sh
# scale-down NAME REPLICAS needed|unknown: removes from the cluster the nodes of the StatefulSet NAME
# whose IDs are above REPLICAS, and waits until their replicas have moved.
set -eu
if ! nodes=$(writ node list) || ! details=$(writ node list -o json); then
    [ "$3" = unknown ] || exit 1
    echo "The cluster does not respond, so no node is removed."
    exit 0
fi
surplus=""
for id in $(echo "$nodes" | awk -v keep="$2" '$1 + 0 > keep + 0 && $2 != "gone" { print $1 }'); do
    case $details in *"://$1-$((id - 1)).$1-nodes."*) surplus="$surplus $id" ;; esac
done
# All removals begin first, so that no replica moves to a node that is about to leave.
for id in $surplus; do writ node remove "$id"; done
for id in $surplus; do
    until writ node list | awk -v id="$id" '$1 == id && $2 == "gone" { gone = 1 } END { exit !gone }'; do sleep 2; done
    echo "Node $id has left the cluster."
done
