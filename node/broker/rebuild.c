/* What a partition remembers beyond its log: the producers' sequences and the signatures of the
 * window. Both come back from the log after a start. Producer state is noted in the journal every
 * few megabytes, so that only what came after the note is scanned; the note outlives the records
 * that it is about. */
#include "broker/rebuild.h"
#include "broker/once_memory.h"
#include "broker/sequence.h"

#include "base/log.h"
#include "policy/quarantine.h"

/* ---- producers ---- */

struct rebuild_producers {
    struct broker *b;
    struct partition *p;
};

static bool rebuild_producer(void *arg, int64_t base_offset, struct slice bytes)
{
    struct rebuild_producers *r = arg;
    struct wire_batch batch;
    if (wire_batch_parse(bytes, &batch, NULL))
        return true;
    r->b->metrics.rebuilt_batches++;
    if (batch.producer_id < 0)
        return true;
    struct txn_batch t = sequence_batch(&batch);
    /* Its silence counts from now, later than true: txn_lead makes up for it. */
    txn_record(r->p->producers, &t, base_offset, -1, r->b->now_ms);
    return true;
}

void rebuild_producers(struct broker *b, struct partition *p)
{
    struct err err = {0};
    struct rebuild_producers arg = {b, p};
    int64_t from = -1;
    p->producers = txn_producers_new(&(struct txn_config){.seed = broker_random(b)});
    struct slice note = plog_note(p->log, &from);
    if (note.p && txn_decode(p->producers, note, b->now_ms, &err)) {
        log_event(LOG_ERROR, "broker", "producer note unreadable", LOG_S("topic", p->topic->name),
                  LOG_I("partition", p->index), LOG_T("why", err.msg));
        txn_producers_free(p->producers);
        p->producers = txn_producers_new(&(struct txn_config){.seed = broker_random(b)});
        note.p = NULL;
    }
    if (!note.p || from < plog_start_offset(p->log))
        from = plog_start_offset(p->log);
    p->noted_offset = from;
    if (from < plog_stable_offset(p->log) &&
        plog_scan(b->store, p->log, from, rebuild_producer, &arg, &err))
        log_event(LOG_ERROR, "broker", "producer state is incomplete",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_T("why", err.msg));
}

void rebuild_note(struct broker *b, struct partition *p)
{
    struct bytes note = {0};
    txn_encode(p->producers, &note);
    p->noted_offset = plog_end_offset(p->log);
    p->note_after_bytes = note.n * 64 > BROKER_NOTE_BYTES ? note.n * 64 : BROKER_NOTE_BYTES;
    p->since_note_bytes = 0;
    plog_set_note(b->store, p->log, p->noted_offset, bytes_slice(&note));
    bytes_free(&note);
}

void rebuild_appended(struct broker *b, struct partition *p, size_t n)
{
    p->since_note_bytes += n;
    p->appended_ms = b->now_ms;
    if (!p->unnoted) {
        p->unnoted = true;
        p->unnoted_next = b->unnoted;
        b->unnoted = p;
    }
    if (p->since_note_bytes >= p->note_after_bytes)
        rebuild_note(b, p);
}

void rebuild_second(struct broker *b)
{
    struct partition **at = &b->unnoted;
    while (*at) {
        struct partition *p = *at;
        bool quiet = b->now_ms - p->appended_ms >= BROKER_NOTE_QUIET_MS;
        if (p->since_note_bytes > 0 && !quiet) {
            at = &p->unnoted_next;
            continue;
        }
        *at = p->unnoted_next;
        p->unnoted = false;
        if (p->since_note_bytes > 0)
            rebuild_note(b, p);
    }
}

void rebuild_forget(struct broker *b, struct partition *p)
{
    struct partition **at = &b->unnoted;
    while (p->unnoted && *at != p)
        at = &(*at)->unnoted_next;
    if (p->unnoted)
        *at = p->unnoted_next;
    p->unnoted = false;
}

/* Retention has passed the note: what the note does not say would be lost with the records. */
void rebuild_start_moved(struct broker *b, struct partition *p)
{
    if (plog_start_offset(p->log) > p->noted_offset && txn_producers_count(p->producers) > 0)
        rebuild_note(b, p);
}

/* ---- signatures ---- */

struct rebuild_replay {
    struct broker *b;
    struct partition *p;
    int64_t base_offset;
    bool returned; /* from the quarantine: late, and another copy may still lie there */
    int64_t blind_until_ms;
    size_t records;
};

static bool is_returned(const struct wire_batch *batch)
{
    return batch->producer_id >= QUARANTINE_PRODUCER_ID;
}

static void rebuild_signature(void *arg, int32_t offset_delta, const struct judge_signature *s)
{
    struct rebuild_replay *r = arg;
    struct txn_replay_key key = {.partition = r->p->replay_id, .kid_hash = s->kid_hash};
    int64_t offset = r->base_offset + offset_delta, end = plog_end_offset(r->p->log), seen;
    int64_t expires = (r->returned ? r->b->early_ms : s->iat_ms) + r->p->replay_window_ms;
    memcpy(key.jti, s->jti, sizeof key.jti);
    if (expires <= r->b->early_ms)
        return;
    txn_replay_remove(r->b->replay, &key); /* the window may have grown */
    r->records++;
    if (txn_replay_insert(r->b->replay, &key, offset, expires, end, r->b->early_ms, &seen) ==
            TXN_REPLAY_FULL &&
        expires > r->blind_until_ms)
        r->blind_until_ms = expires;
}

static bool rebuild_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct rebuild_replay *r = arg;
    struct wire_batch batch;
    r->base_offset = base_offset;
    r->returned = wire_batch_parse(bytes, &batch, NULL) == 0 && is_returned(&batch);
    r->b->metrics.rebuilt_batches++;
    admit_signatures(bytes, r->b->scratch, rebuild_signature, r, NULL);
    return true;
}

void rebuild_replicated(struct broker *b, struct partition *p, const struct wire_batch *batch)
{
    if (batch->producer_id >= 0) {
        struct txn_batch t = sequence_batch(batch);
        txn_record(p->producers, &t, batch->base_offset, -1, b->now_ms);
    }
    if (p->replay_window_ms > 0) {
        struct rebuild_replay r = {
            .b = b, .p = p, .base_offset = batch->base_offset, .returned = is_returned(batch)};
        if (!b->scratch)
            b->scratch = admit_scratch_new();
        admit_signatures(batch->bytes, b->scratch, rebuild_signature, &r, NULL);
        if (r.blind_until_ms > p->replay_blind_until_ms)
            p->replay_blind_until_ms = r.blind_until_ms;
    }
    rebuild_appended(b, p, batch->bytes.n);
}

static void forget_signature(void *arg, int32_t offset_delta, const struct judge_signature *s)
{
    (void)offset_delta;
    const struct rebuild_replay *r = arg;
    struct txn_replay_key key = {.partition = r->p->replay_id, .kid_hash = s->kid_hash};
    memcpy(key.jti, s->jti, sizeof key.jti);
    txn_replay_remove(r->b->replay, &key);
}

static bool forget_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct rebuild_replay *r = arg;
    (void)base_offset;
    admit_signatures(bytes, r->b->scratch, forget_signature, r, NULL);
    return true;
}

bool rebuild_before_truncation(struct broker *b, struct partition *p, int64_t to)
{
    struct rebuild_replay r = {.b = b, .p = p};
    if (p->replay_window_ms == 0 || to >= plog_end_offset(p->log))
        return true;
    if (!b->scratch)
        b->scratch = admit_scratch_new();
    if (to < plog_start_offset(p->log))
        to = plog_start_offset(p->log);
    return plog_scan(b->store, p->log, to, forget_batch, &r, NULL) == 0;
}

void rebuild_truncated(struct broker *b, struct partition *p, bool signatures_gone)
{
    /* Mostly the batches that went are among the last of each producer; else the whole log is read
     * from the last note on. */
    if (!txn_truncate(p->producers, plog_end_offset(p->log))) {
        txn_producers_free(p->producers);
        rebuild_producers(b, p);
    }
    rebuild_note(b, p);
    once_memory_truncated(b, p);
    if (signatures_gone)
        return;
    /* Under a new name the old entries are found no more, and expire. */
    p->replay_id = ++b->next_replay_id;
    p->replay_window_ms = 0;
    rebuild_replay(b, p);
}

/* Of producers that wrote what was missed only the leader knows the sequences. Who is unknown here
 * is told so, and begins anew; by what was known before, its next batch would look like a gap. */
void rebuild_reset(struct broker *b, struct partition *p)
{
    txn_producers_free(p->producers);
    p->producers = txn_producers_new(&(struct txn_config){.seed = broker_random(b)});
    rebuild_truncated(b, p, false);
}

/* The view has set the partition's window: fills the memory from the tail of the log when the
 * window has grown (from nothing, after a start). */
void rebuild_replay(struct broker *b, struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    int64_t window = t->governed ? t->contract->signing.window_ms : 0;
    bool grown = window > p->replay_window_ms;
    p->replay_window_ms = window;
    if (!grown || plog_start_offset(p->log) == plog_stable_offset(p->log))
        return;
    struct rebuild_replay r = {.b = b, .p = p};
    struct err err = {0};
    int64_t from, time;
    if (!b->scratch)
        b->scratch = admit_scratch_new();
    /* A signature of the window may be `window` older or younger than its record's time. */
    int code = plog_find_time(b->store, p->log, b->early_ms - 2 * window, &from, &time, &err);
    if (code == 0 && from >= 0)
        code = plog_scan(b->store, p->log, from, rebuild_batch, &r, &err);
    if (code) {
        log_event(LOG_ERROR, "broker", "replay memory is incomplete",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_T("why", err.msg));
        r.blind_until_ms = b->early_ms + 2 * window;
    }
    /* What could not be remembered must not be forgotten: until it has expired, signed records get
     * a retriable error. */
    p->replay_blind_until_ms = r.blind_until_ms;
    if (r.records)
        log_event(LOG_INFO, "broker", "replay memory rebuilt", LOG_S("topic", p->topic->name),
                  LOG_I("partition", p->index), LOG_I("records", r.records));
}

void rebuild_replays(struct broker *b)
{
    struct map_iter it = {0};
    txn_replay_free(b->replay);
    b->replay = txn_replay_new(b->config.replay_memory_bytes, broker_random(b));
    while (map_next(&b->topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++) {
            struct partition *p = t->partition[i];
            if (!p || !p->replay_window_ms)
                continue;
            p->replay_window_ms = 0;
            rebuild_replay(b, p);
        }
    }
}
