/* Sends one GET request to the schema registry of a link's source. It follows no redirect, because
 * the request has a secret. */
#include "gateway/outbound.h"

#include "base/mem.h"
#include "gateway/thread.h"
#include "httpclient/outgoing.h"

enum { REGISTRY_RESPONSE_MAX_BYTES = 32 << 20, REGISTRY_TIMEOUT_MS = 10000 };

struct registry_get {
    struct gateway *gateway;
    struct transfer *transfer;
    struct gateway_timer timer;
    struct err err;
    registry_get_done *done;
    void *arg;
};

static void *open_registry_client(struct gateway *g)
{
    return outgoing_new(&(struct outgoing_config){.loop = &thread_of(g)->loop});
}

static void close_registry_client(void *state)
{
    outgoing_free(state);
}

static const struct gateway_service registry_client = {.open = open_registry_client,
                                                       .close = close_registry_client};

static void on_registry_response(void *arg, struct outgoing_response *r)
{
    struct registry_get *get = arg;
    get->done(get->arg, r->error ? 0 : r->status, bytes_slice(&r->body), r->message);
    mem_free(get);
}

static void on_get_not_started(void *arg)
{
    struct registry_get *get = arg;
    get->done(get->arg, 0, SLICE_NULL, get->err.msg);
    mem_free(get);
}

struct registry_get *registry_get_start(struct gateway *g, const struct registry_request *r,
                                        registry_get_done *done, void *arg)
{
    struct registry_get *get = MEM_NEW(struct registry_get);
    *get = (struct registry_get){.gateway = g, .done = done, .arg = arg};
    const struct outgoing_request request = {.method = "GET",
                                             .url = r->url,
                                             .fields = r->fields,
                                             .max_bytes = REGISTRY_RESPONSE_MAX_BYTES,
                                             .timeout_ms = REGISTRY_TIMEOUT_MS,
                                             .authorities_pem = r->authorities_pem,
                                             .done = on_registry_response,
                                             .arg = get};
    if (outgoing_start(gateway_service(g, &registry_client), &request, &get->transfer, &get->err))
        gateway_timer_start(g, &get->timer, 0, on_get_not_started, get);
    return get;
}

void registry_get_cancel(struct registry_get *get)
{
    gateway_timer_stop(get->gateway, &get->timer);
    if (get->transfer)
        outgoing_cancel(gateway_service(get->gateway, &registry_client), get->transfer);
    mem_free(get);
}
