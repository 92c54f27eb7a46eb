#!/bin/sh
# site NODES LINK: applies the document LINK and sets its token. It first waits for nodes 1 to NODES,
# because a copied topic gets its replicas from the nodes that exist.
for id in $(seq "$1"); do
    until writ node wait "$id" --timeout 1m; do sleep 2; done
done
# Status 3 means that the cluster could not be reached, which can happen while its pods restart.
while :; do
    printf '%s\n' "$2" | writ apply -f - --reason "Helm release" && writ link secret site </site/token
    status=$?
    [ "$status" = 3 ] || exit "$status"
    sleep 2
done
