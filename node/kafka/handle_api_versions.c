/* ApiVersions (18): what is served. An unknown version is answered in version 0 with error 35 and
 * the list, so that the client can choose again (KIP-511). */
#include "broker/sessions/isolation.h"
#include "kafka/handlers.h"

#include <stdio.h>

/* The level of metadata.version that Kafka 3.9 finalizes. kafka-ui looks for it to use incremental
 * configs; transaction.version is left out on purpose. */
enum { METADATA_VERSION_LEVEL = 21 };

static void api_versions_list(const struct broker *b, struct request_row *row,
                              struct wire_api_versions_response *resp)
{
    resp->api_keys = arena_alloc(&row->arena, wire_apis_n * sizeof *resp->api_keys);
    for (size_t i = 0; i < wire_apis_n; i++) {
        const struct wire_api *api = &wire_api[i];
        if (!b->config.telemetry_interval_ms &&
            (api->key == WIRE_GET_TELEMETRY_SUBSCRIPTIONS || api->key == WIRE_PUSH_TELEMETRY))
            continue;
        if (wire_api_is_private(api->key) && !(row->conn && conn_has_private_apis(row->conn)))
            continue;
        struct wire_api_versions_response_api *o = &resp->api_keys[resp->api_keys_n++];
        *o = wire_api_versions_response_api_default;
        o->api_key = api->key;
        o->min_version = api->first;
        o->max_version = api->last;
    }
}

static void api_versions_remember(struct conn *c, const struct wire_api_versions_request *req)
{
    enum { MAX = BROKER_SOFTWARE_NAME_MAX };
    int name = req->client_software_name.n < MAX ? (int)req->client_software_name.n : MAX;
    int version = req->client_software_version.n < MAX ? (int)req->client_software_version.n : MAX;
    if (name)
        snprintf(c->software, sizeof c->software, "%.*s/%.*s", name,
                 (const char *)req->client_software_name.p, version,
                 (const char *)req->client_software_version.p);
}

/* A compact string of up to 126 bytes, whose length is one byte. SLICE_NULL: anything else. */
static struct slice take_short_string(struct slice *in)
{
    if (in->n == 0 || in->p[0] == 0 || in->p[0] > INT8_MAX || in->p[0] > in->n)
        return SLICE_NULL;
    struct slice text = slice_of(in->p + 1, in->p[0] - 1U);
    *in = slice_from(*in, text.n + 1);
    return text;
}

/* franz-go takes the list from the error response and does not ask again, so this is the only time
 * that it gives its name. Newer versions are expected to begin as version 3 does. */
static void remember_from_newer(struct conn *c, const struct request_row *row)
{
    struct wire_api_versions_request req = wire_api_versions_request_default;
    struct slice rest =
        slice_from(buf_bytes(row->frame), WIRE_REQUEST_MIN_BYTES + row->header.client_id.n);
    if (rest.n == 0 || rest.p[0] != 0) /* the header's tagged fields */
        return;
    rest = slice_from(rest, 1);
    req.client_software_name = take_short_string(&rest);
    req.client_software_version = take_short_string(&rest);
    if (req.client_software_name.p && req.client_software_version.p)
        api_versions_remember(c, &req);
}

static void api_versions_answer_unknown(struct broker *b, struct request_row *row)
{
    struct wire_api_versions_response resp = wire_api_versions_response_default;
    if (row->conn)
        remember_from_newer(row->conn, row);
    resp.error_code = WIRE_E_UNSUPPORTED_VERSION;
    api_versions_list(b, row, &resp);
    row->header.api_version = 0;
    row_answer(b, row, &resp);
}

static void api_versions_features(struct request_row *row, struct wire_api_versions_response *resp)
{
    struct wire_api_versions_response_supported_feature *supported =
        arena_zalloc(&row->arena, 2, sizeof *supported);
    struct wire_api_versions_response_finalized_feature *finalized =
        arena_zalloc(&row->arena, 2, sizeof *finalized);
    supported[0].name = finalized[0].name = SLICE_LIT("metadata.version");
    supported[0].min_version = finalized[0].min_version_level = 1;
    supported[0].max_version = finalized[0].max_version_level = METADATA_VERSION_LEVEL;
    supported[1].name = finalized[1].name = SLICE_LIT("share.version");
    supported[1].min_version = finalized[1].min_version_level = 1;
    supported[1].max_version = finalized[1].max_version_level = 1;
    resp->supported_features = supported;
    resp->finalized_features = finalized;
    resp->supported_features_n = resp->finalized_features_n = 2;
    resp->finalized_features_epoch = 0;
}

static void api_versions_begin(struct broker *b, struct request_row *row)
{
    struct wire_api_versions_response resp = wire_api_versions_response_default;
    if (row->conn)
        api_versions_remember(row->conn, row->request);
    isolation_check_client(b, row->conn);
    api_versions_list(b, row, &resp);
    api_versions_features(row, &resp);
    row_answer(b, row, &resp);
}

const struct handler handler_api_versions = {
    .begin = api_versions_begin,
    .unknown_version = api_versions_answer_unknown,
};
