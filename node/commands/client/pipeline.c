#include "commands/client/pipeline.h"

#include "base/check.h"
#include "commands/client/route.h"
#include "wire/header.h"

enum { RESPONSE_TIMEOUT_MS = 60000 };

void pipeline_add(struct pipeline *p, const void *request)
{
    struct wire_request_header h = {.api_key = p->api,
                                    .api_version = p->version,
                                    .correlation_id = (int32_t)p->n++,
                                    .client_id = slice_str(p->k->client_id)};
    size_t start = wire_begin_request(&p->frames, &h);
    int rc = wire_encode_request(p->api, p->version, request, &p->frames);
    ASSERT(rc == 0);
    wire_end_frame(&p->frames, start, 0);
}

static bool receive(struct pipeline *p, struct stream *stream, size_t i, void **response)
{
    struct kafka *k = p->k;
    struct slice body, unsent = i == 0 ? bytes_slice(&p->frames) : SLICE_NULL;
    struct err ignored;
    int32_t correlation_id;
    arena_reset(&k->arena);
    return route_exchange(stream, unsent, RESPONSE_TIMEOUT_MS, &k->frame) &&
           wire_decode_response_header(bytes_slice(&k->frame), p->api, p->version, &correlation_id,
                                       &body, &ignored) == 0 &&
           correlation_id == (int32_t)i &&
           wire_decode_response(p->api, p->version, body, &k->arena, response, &ignored) == 0;
}

void pipeline_run(struct pipeline *p, void (*take)(void *arg, size_t i, const void *response),
                  void *arg)
{
    for (struct kafka_node *n = p->k->node; n < p->k->node + p->k->nodes_n; n++) {
        for (size_t i = 0; n->id == p->node && n->stream != NULL && i < p->n; i++) {
            void *response = NULL;
            if (receive(p, n->stream, i, &response))
                take(arg, i, response);
            else
                kafka_hang_up(n);
        }
    }
    bytes_free(&p->frames);
    p->n = 0;
}
