#!/bin/bash
# Writes the label RACK_LABEL of the Kubernetes node NODE_NAME as the setting "rack". It follows request.sh.
set -eu
response=""
if ! request GET "/api/v1/nodes/$NODE_NAME"; then
    echo "cannot read the Kubernetes node $NODE_NAME: $response" >&2
    exit 1
fi
rack=""
if [[ $response =~ \""$RACK_LABEL"\":\ *\"([^\"]*)\" ]]; then rack=${BASH_REMATCH[1]}; fi
echo "rack: \"$rack\"" | tee /etc/writ/rack/rack.conf
