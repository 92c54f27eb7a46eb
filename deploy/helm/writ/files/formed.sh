#!/bin/bash
# formed NAMESPACE NAME: waits for the cluster, and stores its formation record in the ConfigMap NAME. It follows request.sh.
set -eu
response=""
until [[ $(writ status -o json) =~ \"cluster_id\":\ *\"([^\"]+)\" ]]; do sleep 2; done
id=${BASH_REMATCH[1]}
record="$id\\nset formCluster=restore, or run kubectl -n $1 delete configmap $2, and then helm upgrade\\n"
manifest="{apiVersion: v1, kind: ConfigMap, metadata: {name: \"$2\"}, data: {writ.conf.formed: \"$record\"}}"
until request PATCH "/api/v1/namespaces/$1/configmaps/$2?fieldManager=writ&force=true" "$manifest"; do
    echo "cannot write the ConfigMap $2: $response" >&2
    sleep 5
done
echo "Cluster $id is recorded in the ConfigMap $2."
