#!/bin/bash
# Writes the label RACK_LABEL of the Kubernetes node NODE_NAME as the setting "rack".
set -eu
api=$KUBERNETES_SERVICE_HOST
[[ $api != *:* ]] || api=[$api]
response=$(printf 'GET /api/v1/nodes/%s HTTP/1.0\r\nHost: kubernetes.default.svc\r\nAuthorization: Bearer %s\r\n\r\n' \
    "$NODE_NAME" "$(</etc/writ/kubernetes/token)" |
    timeout 30 openssl s_client -quiet -connect "$api:$KUBERNETES_SERVICE_PORT" -CAfile /etc/writ/kubernetes/ca.crt \
        -servername kubernetes.default.svc -verify_quiet -verify_return_error -verify_ip "$KUBERNETES_SERVICE_HOST") || true
if [[ $response != HTTP/1.?" 200 "* ]]; then
    echo "cannot read the Kubernetes node $NODE_NAME: $response" >&2
    exit 1
fi
rack=""
if [[ $response =~ \""$RACK_LABEL"\":\ *\"([^\"]*)\" ]]; then rack=${BASH_REMATCH[1]}; fi
echo "rack: \"$rack\"" | tee /etc/writ/rack/rack.conf
