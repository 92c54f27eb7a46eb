#include "broker/partitions/tier/call.h"
#include "broker/lease.h"

#include "base/backoff.h"
#include "base/log.h"
#include "base/minmax.h"

#include <stdio.h>

/* A leader that is cut off must not repeat its requests after its successor has begun. */
static bool awaits_lease(const struct broker *b, const struct tier_call *call)
{
    enum tier_op_kind kind = tier_call_kind(call);
    return (kind == TIER_OP_PUT || kind == TIER_OP_DELETE) && !lease_confirmed(b) &&
           !strstr(call->request->name, "/probe/");
}

static void attempt(struct broker *b, struct broker_timer *timer)
{
    struct tier_call *call = OWNER_OF(timer, struct tier_call, timer);
    struct tiering *all = b->partitions.tiering;
    /* Between steps, no effect can be emitted. */
    if (!b->fx || all->in_flight >= TIER_OPS_MAX || awaits_lease(b, call)) {
        broker_timer_set(b, timer, b->fx ? TIER_RETRY_FIRST_MS : 0);
        return;
    }
    if (call->is_ready && !call->is_ready(b, call)) {
        if (call->request)
            broker_timer_set(b, timer, TIER_RETRY_FIRST_MS);
        return;
    }
    struct tier_op *op = memcpy(mem_alloc(sizeof *op), call->request, sizeof *op);
    op->id = call->id = ++all->last_id;
    op->kind = tier_call_kind(call);
    op->body = op->kind == TIER_OP_PUT ? buf_ref(op->body) : NULL;
    if (op->kind == TIER_OP_PUT)
        op->position = op->size_bytes = 0;
    op->status = TIER_OK;
    op->message[0] = 0;
    idmap_put(&all->attempts, call->id, call);
    all->in_flight++;
    broker_effect(b, EFFECT_TIER)->tier_op = op;
}

void tier_call_begin(struct broker *b, struct tier_call *call, struct tier_op *request)
{
    ASSERT(call->done && !call->request && b->partitions.tiering->config.has_store);
    ASSERT(request->kind == TIER_OP_GET || !b->config.borrowed);
    call->request = request;
    call->failures = 0;
    call->is_reading_back = false;
    call->begun_ms = b->now_ms;
    call->timer.fire = attempt;
    TAILQ_INSERT_TAIL(&b->partitions.tiering->calls, call, link);
    attempt(b, &call->timer);
}

static bool puts_object(const struct tier_op *op)
{
    return op->kind == TIER_OP_PUT && strstr(op->name, "/" TIER_OBJECTS);
}

/* For a PUT that is not repeated. If an attempt has failed, it may still take effect. */
static void note_late_put(struct broker *b, const struct tier_op *op)
{
    struct tiering *all = b->partitions.tiering;
    int64_t late_ms = op->status == TIER_SLOW ? TIER_IDLE_MS : TIER_LATE_PUT_MS;
    if (op->status != TIER_OK && puts_object(op))
        all->late_puts_until_ms =
            max_i64(all->late_puts_until_ms, b->now_ms + min_i64(late_ms, all->config.sweep_ms));
}

void tier_call_cancel(struct broker *b, struct tier_call *call)
{
    struct tiering *all = b->partitions.tiering;
    if (!call->request)
        return;
    if (call->id)
        idmap_remove(&all->attempts, call->id);
    all->cancelled_puts_n += call->id && !call->is_reading_back && puts_object(call->request);
    note_late_put(b, call->request);
    broker_timer_stop(b, &call->timer);
    TAILQ_REMOVE(&all->calls, call, link);
    tier_op_free(call->request);
    call->request = NULL;
    call->id = 0;
}

static void call_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    tier_op_fail(call->request, op->status, "%s", op->message);
    call->failures++;
    if (call->failures == 1 && op->status == TIER_MISSING) { /* is the whole store gone? */
        b->partitions.tiering->marker.check_ms = 0;
        b->partitions.tiering->is_due = true;
    }
    if (call->failures == 2 || call->failures % 64 == 0)
        log_event(LOG_WARN, "tier", "an operation on the store keeps failing",
                  LOG_T("operation", tier_op_kind_name(op->kind)), LOG_T("name", op->name),
                  LOG_T("status", tier_status_name(op->status)), LOG_T("why", op->message));
    int64_t pause_ms = backoff_after_ms(call->failures, TIER_RETRY_FIRST_MS, TIER_RETRY_MOST_MS);
    broker_timer_set(b, &call->timer,
                     pause_ms / 2 + (int64_t)(broker_random(b) % (uint64_t)(pause_ms / 2)));
    if (call->failed)
        call->failed(b, call, op);
}

/* The PUT is repeated, and counts as one that has failed. */
static void read_back_failed(struct tier_call *call, struct tier_op *op)
{
    char why[TIER_MESSAGE_MAX];
    memcpy(why, op->message, sizeof why);
    tier_op_fail(op, TIER_UNAVAILABLE, "it confirms an upload, but does not return it: %.300s",
                 why);
    call->is_reading_back = false;
}

void tier_call_returned(struct broker *b, struct tier_op *op)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_counters *c = &all->counters;
    struct tier_call *call = idmap_remove(&all->attempts, op->id);
    size_t size_bytes = op->status == TIER_OK && op->body ? op->body->n : 0;
    ASSERT(all->in_flight > 0);
    all->in_flight--;
    all->cancelled_puts_n -= !call && puts_object(op);
    if (!call)
        note_late_put(b, op);
    c->operations[op->kind]++;
    c->failures[op->kind][op->status] += op->status != TIER_OK;
    c->uploaded_bytes += op->kind == TIER_OP_PUT ? size_bytes : 0;
    c->downloaded_bytes += op->kind == TIER_OP_GET ? size_bytes : 0;
    if (call)
        call->id = 0;
    if (op->was_corrected)
        log_event(LOG_WARN, "tier", "the store returned a damaged footer, which was corrected",
                  LOG_T("name", op->name));
    if (call && call->is_reading_back && (op->status == TIER_MISSING || op->status == TIER_DAMAGED))
        read_back_failed(call, op);
    if (call && op->status != TIER_OK) {
        call_failed(b, call, op);
    } else if (call && op->kind == TIER_OP_PUT && call->request->size_bytes > 0) {
        call->is_reading_back = true;
        attempt(b, &call->timer);
    } else if (call) {
        tier_call_cancel(b, call);
        call->done(b, call, op);
    }
    tier_op_free(op);
}

bool tier_has_stray_uploads(const struct broker *b)
{
    const struct tiering *all = b->partitions.tiering;
    for (const struct tier_leader *l = TAILQ_FIRST(&all->leaders); l; l = TAILQ_NEXT(l, link)) {
        const struct partition_erasures *erasures =
            view_erased(l->partition->topic->view, l->partition->index);
        if (erasures && erasures->sequence > l->erase.seen && (l->uploads_n > 0 || l->reindex))
            return true;
    }
    return all->cancelled_puts_n > 0 || b->now_ms < all->late_puts_until_ms;
}

bool tier_store_keeps_failing(const struct broker *b)
{
    const struct tier_call *call = TAILQ_FIRST(&b->partitions.tiering->calls);
    for (; call && b->now_ms - call->begun_ms >= TIER_READ_ERROR_MS; call = TAILQ_NEXT(call, link))
        if (call->failures > 0 && call->request->status != TIER_MISSING &&
            call->request->status != TIER_DAMAGED)
            return true;
    return false;
}

struct tier_op *tier_put_file(const char *prefix, const struct tier_entry *entry, bool is_copy,
                              struct buf *body)
{
    struct tier_op *op = tier_op_new(TIER_OP_PUT, "");
    tier_name(prefix, entry, is_copy, op->name);
    op->body = buf_ref(body);
    op->position = entry->position;
    op->size_bytes = entry->block_bytes;
    memcpy(op->digest, entry->digest, sizeof op->digest);
    return op;
}

/* ---- listings ---- */

static void page_arrived(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_listing *l = OWNER_OF(call, struct tier_listing, call);
    l->names = op->body;
    l->has_more = op->has_more && op->body && op->body->n > 0;
    op->body = NULL;
    b->partitions.tiering->is_due = true;
    if (l->leader)
        tier_wake(b, l->leader);
}

void tier_listing_begin(struct broker *b, struct tier_listing *l, const char *prefix)
{
    tier_listing_end(b, l);
    (void)snprintf(l->prefix, sizeof l->prefix, "%s", prefix);
    l->has_more = true;
    l->call.done = page_arrived;
}

static struct slice current_line(const struct tier_listing *l)
{
    struct slice rest = l->names ? slice_from(buf_bytes(l->names), l->at) : SLICE_NULL;
    const uint8_t *end = slice_find(rest, '\n');
    return end ? slice_of(rest.p, (size_t)(end - rest.p)) : SLICE_NULL;
}

void tier_listing_pass(struct tier_listing *l)
{
    struct slice line = current_line(l);
    ASSERT(line.p);
    (void)snprintf(l->after, sizeof l->after, "%.*s", SLICE_FMT(line));
    l->at += line.n + 1;
}

enum tier_result tier_listing_peek(struct broker *b, struct tier_listing *l, struct slice *name)
{
    ASSERT(l->prefix[0]);
    for (; (*name = current_line(l)).p; tier_listing_pass(l))
        if (name->n < TIER_NAME_MAX && slice_take(name, l->prefix))
            return TIER_FOUND;
    if (!l->has_more)
        return TIER_NONE;
    if (!tier_call_is_pending(&l->call)) {
        struct tier_op *op = tier_op_new(TIER_OP_LIST, l->prefix);
        memcpy(op->after, l->after, sizeof op->after);
        buf_unref(l->names);
        l->names = NULL;
        l->at = 0;
        tier_call_begin(b, &l->call, op);
    }
    return TIER_WAIT;
}

void tier_listing_end(struct broker *b, struct tier_listing *l)
{
    tier_call_cancel(b, &l->call);
    buf_unref(l->names);
    *l = (struct tier_listing){0};
}
