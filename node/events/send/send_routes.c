/* The routes that send records: Writ's own, and those of Confluent's REST Proxy. */
#include "events/http/exchange.h"
#include "events/http/field_list.h"
#include "events/send/send.h"

static void on_finished(void *arg, struct send_result *result)
{
    struct exchange *x = arg;
    if (result->retry_after_s > 0)
        exchange_add_field(x, "Retry-After", "%lld", (long long)result->retry_after_s);
    if (result->replayed)
        exchange_add_field(x, "Idempotent-Replayed", "true");
    /* Knative takes a body that is not a CloudEvent for a failed delivery. */
    if (result->response.status < 300 && field_list_wants(x->field, x->fields_n, "prefer", "reply"))
        exchange_respond(x, result->response.status, NULL, NULL);
    else
        exchange_respond(x, result->response.status, result->response.content_type,
                         &result->response.body);
}

/* The records are stored even if the client has gone. */
static void on_interrupt(struct exchange *x, enum exchange_interrupt why)
{
    if (why == EXCHANGE_STOPPING)
        send_stopping(x->gateway);
}

static struct wire_record_header *pairs_of(struct exchange *x, const struct http_field *field,
                                           size_t n)
{
    struct wire_record_header *pair = arena_alloc(&x->arena, (n + 1) * sizeof *pair);
    for (size_t i = 0; i < n; i++)
        pair[i] = (struct wire_record_header){field[i].name,
                                              field[i].value.p ? field[i].value : SLICE_LIT("")};
    return pair;
}

/* `partition` is a segment of the path, or SLICE_NULL. */
static void serve(struct exchange *x, enum send_dialect dialect, struct slice topic,
                  struct slice partition)
{
    struct wire_record_header *query = pairs_of(x, x->query, x->query_n);
    query[x->query_n] = (struct wire_record_header){SLICE_LIT("partition"), partition};
    struct send_input in = {.dialect = dialect,
                            .media_type = exchange_media_type(x),
                            .body = x->body,
                            .field = pairs_of(x, x->field, x->fields_n),
                            .fields_n = x->fields_n,
                            .query = query,
                            .query_n = x->query_n + (partition.p != NULL)};
    x->on_interrupt = on_interrupt;
    send_start(x->gateway, &x->caller, topic, &in, on_finished, x);
}

static void serve_records(struct exchange *x)
{
    serve(x, SEND_NATIVE, x->param[0], SLICE_NULL);
}

static void serve_v2_topic(struct exchange *x)
{
    serve(x, SEND_PROXY_V2, x->param[0], SLICE_NULL);
}

static void serve_v2_partition(struct exchange *x)
{
    serve(x, SEND_PROXY_V2, x->param[0], x->param[1]);
}

static void serve_v3(struct exchange *x)
{
    struct slice cluster = gateway_view(x->gateway)->cluster_id;
    if (slice_eq(x->param[0], cluster)) {
        serve(x, SEND_PROXY_V3, x->param[1], SLICE_NULL);
        return;
    }
    struct send_request rejected = {0};
    struct send_result result = {0};
    send_reject(&rejected, 404, "cluster.unknown", "the ID of this cluster is %.*s",
                SLICE_FMT(cluster));
    send_respond(&rejected, &(struct send_input){.dialect = SEND_PROXY_V3}, &result.response);
    send_request_free(&rejected);
    on_finished(x, &result);
}

const struct gateway_route gateway_send_routes[] = {
    {&event_routes[ROUTE_SEND], serve_records, .max_body_bytes = SEND_BODY_MAX_BYTES,
     .loop = ON_ANY_LOOP},
    {&event_routes[ROUTE_PROXY_V2], serve_v2_topic, .max_body_bytes = SEND_BODY_MAX_BYTES,
     .loop = ON_ANY_LOOP},
    {&event_routes[ROUTE_PROXY_V2_PARTITION], serve_v2_partition,
     .max_body_bytes = SEND_BODY_MAX_BYTES, .loop = ON_ANY_LOOP},
    {&event_routes[ROUTE_PROXY_V3], serve_v3, .max_body_bytes = SEND_BODY_MAX_BYTES,
     .loop = ON_ANY_LOOP},
    {&event_routes[ROUTE_PROXY_KAFKA_V3], serve_v3, .max_body_bytes = SEND_BODY_MAX_BYTES,
     .loop = ON_ANY_LOOP},
    {0},
};
