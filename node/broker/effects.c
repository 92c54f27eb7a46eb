/* The list of effects that a step produces for the shell. */
#include "broker/state.h"

struct effect *broker_effect(struct broker *b, enum effect_kind kind)
{
    struct effects *fx = b->fx;
    MEM_ROOM(fx->effect, fx->n, fx->cap, 16);
    struct effect *e = &fx->effect[fx->n++];
    memset(e, 0, sizeof *e);
    e->kind = kind;
    return e;
}

static void effect_release(struct effect *e)
{
    for (size_t i = 0; i < e->parts_n; i++)
        buf_unref(e->part[i].buf);
    disk_op_release(&e->op);
    if (e->job)
        admit_job_free(e->job);
    if (e->work)
        e->work->free(e->work);
    if (e->request)
        request_free(e->request);
}

void effects_clear(struct effects *fx)
{
    for (size_t i = 0; i < fx->n; i++)
        effect_release(&fx->effect[i]);
    fx->n = 0;
    arena_reset(&fx->arena);
}

void effects_free(struct effects *fx)
{
    effects_clear(fx);
    arena_free(&fx->arena);
    mem_free(fx->effect);
    *fx = (struct effects){0};
}

struct buf *broker_frame(struct broker *b, struct slice tail)
{
    wire_end_frame(&b->out, 0, tail.n);
    struct buf *frame = buf_new(b->out.n + tail.n);
    memcpy(frame->data, b->out.p, b->out.n);
    if (tail.n)
        memcpy(frame->data + b->out.n, tail.p, tail.n);
    frame->n = b->out.n + tail.n;
    return frame;
}

struct buf *broker_request(struct broker *b, const struct wire_request_header *h, const void *body)
{
    bytes_clear(&b->out);
    size_t start = wire_begin_request(&b->out, h);
    int code = wire_encode_request(h->api_key, h->api_version, body, &b->out);
    ASSERT(code == 0);
    wire_end_frame(&b->out, start, 0);
    return buf_from(b->out.p, b->out.n);
}

struct effect *broker_peer_send(struct broker *b, const struct view_node *to, struct buf *request)
{
    struct effect *e = broker_effect(b, EFFECT_PEER_SEND);
    e->node = to->id;
    e->host = arena_copy(&b->fx->arena, to->replica_host);
    e->port = to->replica_port;
    e->parts_n = 1;
    e->part = arena_zalloc(&b->fx->arena, 1, sizeof *e->part);
    e->part->buf = request;
    e->part->bytes = buf_bytes(request);
    return e;
}
