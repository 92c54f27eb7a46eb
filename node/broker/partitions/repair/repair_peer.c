#include "broker/partitions/repair/repair_peer.h"
#include "broker/partitions/repair/repair_state.h"
#include "broker/partitions/transactions/stable.h"

#include "base/codec.h"
#include "log/clean.h"

enum { REQUEST_BYTES = 52, RESPONSE_HEAD_BYTES = 26 };

/* ---- the requesting replica ---- */

void repair_peer_ask(struct broker *b, struct peer_call *call, int32_t node,
                     const struct copy_request *q)
{
    uint8_t bytes[REQUEST_BYTES];
    memcpy(bytes, q->topic.bytes, 16);
    be32_put(bytes + 16, (uint32_t)q->partition);
    be64_put(bytes + 20, (uint64_t)q->offset);
    be64_put(bytes + 28, (uint64_t)q->until);
    be64_put(bytes + 36, (uint64_t)q->cleaned);
    be64_put(bytes + 44, (uint64_t)q->purged);
    peer_call(b, call,
              &(struct peer_request){.kind = PEER_CALL_COPY,
                                     .node = node,
                                     .timeout_ms = BROKER_REPAIR_ANSWER_MS,
                                     .payload = slice_of(bytes, sizeof bytes)});
}

bool repair_peer_decode(int16_t error, struct slice in, struct copy_response *out)
{
    if (error || in.n < RESPONSE_HEAD_BYTES || in.p[0] > COPY_LATER) {
        *out = (struct copy_response){.outcome = COPY_LATER};
        return !error || error == WIRE_E_CORRUPT_MESSAGE;
    }
    *out = (struct copy_response){
        .outcome = (enum copy_outcome)in.p[0],
        .intact = in.p[1],
        .next = (int64_t)be64_get(in.p + 2),
        .cleaned = (int64_t)be64_get(in.p + 10),
        .purged = (int64_t)be64_get(in.p + 18),
        .batches = slice_of(in.p + RESPONSE_HEAD_BYTES, in.n - RESPONSE_HEAD_BYTES)};
    return true;
}

/* ---- the responding replica ---- */

struct copying {
    struct copy_request q;
    struct partition *p; /* NULL: not on this node */
    struct bytes out;
};

static struct copying copying_of(const struct broker *b, struct slice in)
{
    struct copying c = {0};
    if (in.n < REQUEST_BYTES || !b->view)
        return c;
    memcpy(c.q.topic.bytes, in.p, 16);
    c.q.partition = (int32_t)be32_get(in.p + 16);
    c.q.offset = (int64_t)be64_get(in.p + 20);
    c.q.until = (int64_t)be64_get(in.p + 28);
    c.q.cleaned = (int64_t)be64_get(in.p + 36);
    c.q.purged = (int64_t)be64_get(in.p + 44);
    c.p = repair_partition(b, &c.q.topic, c.q.partition);
    return c;
}

/* A compacted replica may have forgotten which transactions were aborted. It is therefore sent
 * no records of aborted transactions, or of transactions that are still open here. */
static bool copy_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct copying *c = arg;
    struct wire_batch batch;
    uint8_t empty[WIRE_BATCH_HEADER_BYTES];
    if (wire_batch_parse(bytes, &batch, NULL))
        return false;
    int64_t last = wire_batch_last_offset(&batch);
    bool compacted = c->p->topic->view->compaction.on || c->q.cleaned > 0;
    if (compacted && (batch.attributes & WIRE_BATCH_TRANSACTIONAL) &&
        !(batch.attributes & WIRE_BATCH_CONTROL)) {
        bool decided = last < partition_stable_offset(c->p);
        if (!decided && (base_offset < c->q.cleaned || base_offset < c->q.purged))
            return false;
        if (decided && partition_is_aborted(c->p, batch.producer_id, last)) {
            wire_batch_put_empty(empty, base_offset, last, batch.partition_leader_epoch);
            bytes = slice_of(empty, sizeof empty);
        }
    }
    bytes_add_slice(&c->out, bytes);
    return last + 1 < c->q.until && c->out.n < BROKER_REPAIR_COPY_BYTES;
}

/* Returns COPY_BATCHES if the log can be read at the requested offset. */
static enum copy_outcome outcome_at(const struct copying *c, int64_t *next)
{
    if (!c->p)
        return COPY_LATER;
    const struct plog *log = c->p->log;
    const struct plog_damage *d = plog_damage_from(log, c->q.offset);
    if (c->q.offset >= plog_end_offset(log))
        return COPY_ABSENT;
    if (c->q.offset < plog_start_offset(log) || c->q.offset >= plog_stable_offset(log))
        return COPY_LATER;
    if (d && d->first <= c->q.offset) {
        *next = d->next;
        return COPY_DAMAGED;
    }
    return plog_is_suspect(log, c->q.offset) ? COPY_LATER : COPY_BATCHES;
}

static void respond(struct broker *b, struct peer_incoming *in)
{
    struct copying c = copying_of(b, in->payload);
    int64_t next = 0;
    enum copy_outcome outcome = outcome_at(&c, &next);
    bytes_add_be16(&c.out, 0);
    bytes_add_be64(&c.out, (uint64_t)next);
    bytes_add_be64(&c.out, c.p ? (uint64_t)plog_cleaned_offset(c.p->log) : 0);
    bytes_add_be64(&c.out, c.p ? (uint64_t)plog_purged_offset(c.p->log) : 0);
    if (outcome == COPY_BATCHES) {
        plog_scan(b->store, c.p->log, c.q.offset, copy_batch, &c,
                  NULL); /* on error, send what was read */
        outcome = c.out.n > RESPONSE_HEAD_BYTES ? COPY_BATCHES : COPY_LATER;
        if (c.q.offset < c.q.purged) /* else the copy may hold records whose tombstones are gone */
            plog_clean_request(c.p->log, c.q.purged);
    }
    c.out.p[0] = (uint8_t)outcome;
    c.out.p[1] = c.p && !c.p->incomplete && !plog_has_damage(c.p->log);
    peer_reply(b, in, 0, bytes_slice(&c.out));
    bytes_free(&c.out);
}

/* A request that waits for its range to be read into memory. */
struct copy_read {
    struct broker_read read;
    struct peer_incoming *in;
};

static void copy_read_done(struct broker *b, struct broker_read *read, int status)
{
    (void)status; /* the scan meets the same error */
    respond(b, OWNER_OF(read, struct copy_read, read)->in);
}

void repair_peer_serve(struct broker *b, struct peer_incoming *in)
{
    struct copying c = copying_of(b, in->payload);
    struct plog_range range;
    int64_t next;
    if (outcome_at(&c, &next) != COPY_BATCHES ||
        plog_read(b->store, c.p->log, c.q.offset, BROKER_REPAIR_COPY_BYTES, INT64_MAX, &range,
                  NULL) ||
        range.verified) {
        respond(b, in);
        return;
    }
    struct copy_read *wait = arena_alloc(&in->arena, sizeof *wait);
    *wait = (struct copy_read){.read = {.done = copy_read_done}, .in = in};
    broker_read_begin(b, &wait->read, &range)->read_first = true;
}
