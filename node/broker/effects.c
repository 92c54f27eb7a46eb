/* The list of effects that a step produces for the shell. */
#include "broker/state.h"
#include "broker/trace_note.h"
#include "tier/op.h"

enum { NOTE_TEXT_MAX_BYTES = 1024 };

struct effect *broker_effect(struct broker *b, enum effect_kind kind)
{
    struct effects *fx = b->fx;
    MEM_ROOM(fx->effect, fx->n, fx->cap, 16);
    struct effect *e = &fx->effect[fx->n++];
    memset(e, 0, sizeof *e);
    e->kind = kind;
    return e;
}

static struct slice note_text(struct arena *a, struct slice text)
{
    text.n = text.n < NOTE_TEXT_MAX_BYTES ? text.n : NOTE_TEXT_MAX_BYTES;
    return arena_copy(a, text);
}

void broker_trace_note(struct broker *b, struct trace_note note)
{
    struct arena *a = &b->fx->arena;
    /* While the broker switches views, a topic's row may still belong to the previous one. */
    if (note.topic && note.topic != view_topic_by_name(b->view, note.topic->name))
        note = (struct trace_note){.kind = NOTE_UNREAD,
                                   .topic = view_topic_by_name(b->view, note.topic->name)};
    note.time_ms = b->time_ms;
    note.view = note.topic ? view_ref(b->view) : NULL;
    note.principal = note_text(a, note.principal);
    note.client_id = note_text(a, note.client_id);
    note.detail = note_text(a, note.detail);
    note.group = arena_copy(a, note.group);
    note.buf = note.buf ? buf_ref(note.buf) : NULL;
    broker_effect(b, EFFECT_TRACE_NOTE)->note =
        memcpy(arena_alloc(a, sizeof note), &note, sizeof note);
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
    tier_op_free(e->tier_op);
    if (e->request)
        request_free(e->request);
    if (e->note && e->note->buf)
        buf_unref(e->note->buf);
    if (e->note && e->note->view)
        view_unref(e->note->view);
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
