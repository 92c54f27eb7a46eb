#!/bin/sh
# scale-down NAME DOMAIN REPLICAS needed|unknown: moves the replicas off the nodes of the StatefulSet NAME whose IDs
# are above REPLICAS, and removes these nodes from the cluster.
set -eu
name=$1 domain=$2 keep=$3
if ! nodes=$(writ node list) || ! details=$(writ node list -o json); then
    if [ "$4" = needed ] || getent hosts "$name-$keep.$domain" >/dev/null; then
        echo "The nodes cannot be listed, so the pod $name-$keep cannot be removed safely." >&2
        exit 1
    fi
    if ! getent hosts "kubernetes.default.svc.${domain#*.*.svc.}" >/dev/null; then
        echo "DNS does not work in this pod, so it is unknown whether the pod $name-$keep exists." >&2
        exit 1
    fi
    echo "The cluster does not respond, and the pod $name-$keep is not in DNS. No node is removed."
    exit 0
fi
surplus=""
for id in $(echo "$nodes" | awk -v keep="$keep" '$1 + 0 > keep + 0 && $2 != "gone" { print $1 }'); do
    case $details in *"://$name-$((id - 1)).$name-nodes."*) surplus="$surplus $id" ;; esac
done

cancel() {
    for id in $surplus; do writ node undrain "$id"; done
    echo "The cluster cannot shrink to $keep nodes. No node is removed." >&2
    exit 1
}

# await ID COLUMN VALUE: waits until the node's row in the list has this value.
await() {
    until writ node list | awk -v id="$1" -v name="$2" -v value="$3" '
        NR == 1 { for (i = 1; i <= NF; i++) if ($i == name) column = i }
        $1 == id && ($column == value || $2 == "gone") { found = 1 }
        END { exit !found }'; do sleep 2; done
}

# A removal is final, so none begins before all nodes are empty. The cluster validates a drain against the drains that
# have already begun, so each is requested a second time.
for id in $surplus; do writ node drain "$id" || cancel; done
for id in $surplus; do
    writ node undrain "$id"
    writ node drain "$id" || cancel
done
for id in $surplus; do
    await "$id" REPLICAS 0
    echo "Node $id holds no replicas."
done
for id in $surplus; do
    until writ node remove "$id"; do
        [ $? = 3 ] || exit 1 # 3: the request went to a node that has just left
        sleep 2
    done
    await "$id" STATE gone
    echo "Node $id has left the cluster."
done
