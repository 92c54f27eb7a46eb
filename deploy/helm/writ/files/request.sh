#!/bin/bash
# request METHOD PATH [MANIFEST]: sends a request to the Kubernetes API, and sets $response. Fails unless that succeeds.
request() {
    local api=$KUBERNETES_SERVICE_HOST body=${3:-}
    [[ $api != *:* ]] || api=[$api]
    response=$(printf '%s %s HTTP/1.0\r\nHost: kubernetes.default.svc\r\nAuthorization: Bearer %s\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n%s' \
        "$1" "$2" "$(</etc/writ/kubernetes/token)" application/apply-patch+yaml "${#body}" "$body" |
        timeout 30 openssl s_client -quiet -connect "$api:$KUBERNETES_SERVICE_PORT" -CAfile /etc/writ/kubernetes/ca.crt \
            -servername kubernetes.default.svc -verify_quiet -verify_return_error -verify_ip "$KUBERNETES_SERVICE_HOST") || true
    [[ $response == HTTP/1.?" 20"[01]" "* ]]
}
