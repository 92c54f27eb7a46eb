/* What a partition remembers beyond its log: the producers' sequences and the signatures of the
 * window. Both come back from the log after a start. Producer state is noted in the journal every
 * few megabytes, so that only what came after the note is scanned; the note outlives the records
 * that it is about. */
#include "broker/partitions/rebuild.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/sequence.h"
#include "broker/partitions/standby/checkpoint_hold.h"
#include "broker/partitions/topic_memory.h"
#include "broker/partitions/transactions/stable.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"
#include "log/clean.h"
#include "log/limits.h"
#include "log/repair.h"
#include "policy/delivery/quarantine.h"

/* ---- producers ---- */

struct rebuild_producers {
    struct broker *b;
    struct partition *p;
    int64_t next;      /* the offset behind the last batch that was read */
    struct bytes list; /* of the marker that was read last */
};

/* A note of a partition that has seen transactions: this version, the bytes of the producers' own
 * note (4), that note, then the outcomes. */
enum { NOTE_WITH_OUTCOMES = 2, NOTE_HEAD_BYTES = 8 };

static bool rebuild_producer(void *arg, int64_t base_offset, struct slice bytes)
{
    struct rebuild_producers *r = arg;
    struct wire_batch batch;
    if (wire_batch_parse(bytes, &batch, NULL))
        return true;
    r->b->metrics.rebuilt_batches++;
    r->next = wire_batch_last_offset(&batch) + 1;
    /* Its silence counts from now, later than true: txn_lead makes up for it. */
    sequence_appended(r->b, r->p, &batch, base_offset);
    if (r->p->outcomes)
        txn_outcomes_settle(r->p->outcomes, plog_high_watermark(r->p->log));
    return true;
}

static bool take_list(void *arg, int64_t base_offset, struct slice bytes)
{
    struct wire_batch batch;
    struct txn_marker marker;
    (void)base_offset;
    if (wire_batch_parse(bytes, &batch, NULL) == 0 && txn_marker_read(&batch, &marker))
        bytes_add_slice(arg, marker.index);
    return false;
}

/* The damaged range at this offset if no replica has a copy of it: waiting would not help. */
static const struct plog_damage *lost_at(const struct partition *p, int64_t offset)
{
    const struct plog_damage *d = plog_damage_from(p->log, offset);
    return d && d->first <= offset && d->marks.state == DAMAGE_LOST ? d : NULL;
}

static int64_t damaged_offsets(const struct partition *p)
{
    int64_t n = 0;
    for (const struct plog_damage *d = plog_damage_from(p->log, 0); d;
         d = plog_damage_from(p->log, d->next))
        n += d->next - d->first;
    return n;
}

/* The log cannot be read at this offset. Returns the offset at which to continue. */
static int64_t pass_over(struct partition *p, int64_t offset)
{
    const struct plog_damage *lost = lost_at(p, offset);
    p->incomplete |= !lost;
    if (lost && !p->gapped)
        p->gapped = damaged_offsets(p);
    return lost ? lost->next : INT64_MAX;
}

bool rebuild_gap_closed(struct partition *p)
{
    int64_t n = p->gapped ? damaged_offsets(p) : 0;
    p->gapped = n > p->gapped ? n : p->gapped;
    return n < p->gapped;
}

void rebuild_mark_incomplete(struct partition *p)
{
    p->incomplete = true;
}

static struct slice list_at(void *arg, int64_t offset)
{
    struct rebuild_producers *r = arg;
    struct err err = {0};
    bytes_clear(&r->list);
    if (offset >= plog_start_offset(r->p->log) &&
        plog_scan(r->b->store, r->p->log, offset, take_list, &r->list, &err)) {
        log_event(LOG_ERROR, "broker", "aborted transactions are not all known",
                  LOG_S("topic", r->p->topic->name), LOG_I("partition", r->p->index),
                  LOG_T("why", err.msg));
        pass_over(r->p, offset);
    }
    return bytes_slice(&r->list);
}

static int note_decode(struct rebuild_producers *r, struct slice note, struct err *err)
{
    if (note.n < NOTE_HEAD_BYTES || be32_get(note.p) != NOTE_WITH_OUTCOMES)
        return txn_decode(r->p->producers, note, r->b->now_ms, err);
    size_t n = be32_get(note.p + 4), both = note.n - NOTE_HEAD_BYTES;
    const uint8_t *at = note.p + NOTE_HEAD_BYTES;
    bool whole =
        n <= both && txn_outcomes_decode(partition_outcomes(r->b, r->p), slice_of(at + n, both - n),
                                         list_at, r, r->b->now_ms);
    bytes_free(&r->list);
    if (!whole)
        return err_set(err, ERR_CORRUPT, "the transactions' note is malformed");
    txn_outcomes_settle(r->p->outcomes, plog_high_watermark(r->p->log));
    return txn_decode(r->p->producers, slice_of(at, n), r->b->now_ms, err);
}

static void memories_empty(struct broker *b, struct partition *p)
{
    txn_producers_free(p->producers);
    txn_outcomes_free(partition_swap_outcomes(p, NULL));
    p->producers = txn_producers_new(
        &(struct txn_config){.seed = broker_random(b), .usage = &b->partitions.producers});
    p->incomplete = false;
    checkpoint_forget_first_held(p);
    p->gapped = 0;
}

void rebuild_producers(struct broker *b, struct partition *p)
{
    struct err err = {0};
    struct rebuild_producers arg = {.b = b, .p = p};
    int64_t from = -1;
    memories_empty(b, p);
    struct slice note = plog_note(p->log, &from);
    if (note.p && note_decode(&arg, note, &err)) {
        log_event(LOG_ERROR, "broker", "producer note unreadable", LOG_S("topic", p->topic->name),
                  LOG_I("partition", p->index), LOG_T("why", err.msg));
        memories_empty(b, p);
        note.p = NULL;
    }
    if (p->outcomes)
        txn_outcomes_bound(p->outcomes, from);
    if (!note.p || from < plog_start_offset(p->log))
        from = plog_start_offset(p->log);
    p->noted_offset = from;
    arg.next = from;
    while (arg.next < plog_stable_offset(p->log) &&
           plog_scan(b->store, p->log, arg.next, rebuild_producer, &arg, &err)) {
        log_event(LOG_ERROR, "broker", "producer state is incomplete",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_T("why", err.msg));
        arg.next = pass_over(p, arg.next);
    }
}

void rebuild_init(struct broker *b, struct partition *p)
{
    p->replay_id = ++b->partitions.next_replay_id;
    p->note_after_bytes = BROKER_NOTE_BYTES;
    p->unsigned_from = INT64_MAX;
}

/* It will go on, and may send its last batch again. */
static bool is_in_transaction(void *arg, int64_t producer_id)
{
    return partition_open_since(arg, producer_id) >= 0;
}

/* False: the transactions alone are too many for a journal that was made very small. */
static bool note_encode(const struct broker *b, struct partition *p, struct bytes *note)
{
    struct bytes outcomes = {0};
    size_t most = store_room_max(b->store) < LOG_NOTE_MAX_BYTES ? store_room_max(b->store)
                                                                : LOG_NOTE_MAX_BYTES;
    if (!p->outcomes) {
        txn_encode_keeping(p->producers, NULL, NULL, most, note);
        return true;
    }
    txn_outcomes_encode(p->outcomes, &outcomes);
    size_t used = NOTE_HEAD_BYTES + outcomes.n;
    bytes_add_be64(note, (uint64_t)NOTE_WITH_OUTCOMES << 32);
    txn_encode_keeping(p->producers, is_in_transaction, p, most > used ? most - used : 0, note);
    be32_put(note->p + 4, (uint32_t)(note->n - NOTE_HEAD_BYTES));
    bytes_add_slice(note, bytes_slice(&outcomes));
    bytes_free(&outcomes);
    return note->n <= most;
}

void rebuild_note(struct broker *b, struct partition *p)
{
    struct bytes note = {0};
    if (p->incomplete || p->gapped) {
        p->since_note_bytes = 0;
        return;
    }
    bool fits = note_encode(b, p, &note); /* else a start reads on from the one before */
    p->noted_offset = plog_end_offset(p->log);
    p->note_after_bytes = note.n * 64 > BROKER_NOTE_BYTES ? note.n * 64 : BROKER_NOTE_BYTES;
    p->since_note_bytes = 0;
    if (fits)
        plog_set_note(b->store, p->log, p->noted_offset, bytes_slice(&note));
    bytes_free(&note);
}

/* Records behind the note are deleted. Without their markers, reading the log again would leave
 * transactions open for ever, so what is in memory stands even if it has a gap. */
static void note_for_deletion(struct broker *b, struct partition *p)
{
    if (p->outcomes)
        p->gapped = 0;
    rebuild_note(b, p);
}

void rebuild_before_start(struct broker *b, struct partition *p, int64_t offset)
{
    if (p->outcomes && offset > p->noted_offset && plog_end_offset(p->log) > p->noted_offset)
        note_for_deletion(b, p);
}

void rebuild_appended(struct broker *b, struct partition *p, size_t n)
{
    usage_note(b, p, n, 0);
    p->unsigned_from = INT64_MAX;
    p->since_note_bytes += n;
    p->appended_ms = b->now_ms;
    if (!p->unnoted) {
        p->unnoted = true;
        p->unnoted_next = b->partitions.unnoted;
        b->partitions.unnoted = p;
    }
    if (p->since_note_bytes >= p->note_after_bytes)
        rebuild_note(b, p);
}

void rebuild_appended_unsigned(struct broker *b, struct partition *p, size_t n, int64_t base_offset)
{
    int64_t from = min_i64(p->unsigned_from, base_offset);
    rebuild_appended(b, p, n);
    p->unsigned_from = from;
}

void rebuild_second(struct broker *b)
{
    struct partition **at = &b->partitions.unnoted;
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
    struct partition **at = &b->partitions.unnoted;
    while (p->unnoted && *at != p)
        at = &(*at)->unnoted_next;
    if (p->unnoted)
        *at = p->unnoted_next;
    p->unnoted = false;
}

/* Retention has passed the note: what the note does not say would be lost with the records. */
void rebuild_start_moved(struct broker *b, struct partition *p)
{
    if (p->outcomes)
        txn_aborted_trim(txn_outcomes_aborted(p->outcomes), plog_start_offset(p->log),
                         plog_cleaned_offset(p->log));
    if (plog_start_offset(p->log) > p->noted_offset &&
        (p->outcomes || txn_producers_count(p->producers) > 0))
        note_for_deletion(b, p);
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
    if (!txn_replay_remove(r->b->partitions.replay, &key)) /* the window may have grown */
        signatures_count(r->b, r->p->topic, 1, expires, r->p->replay_window_ms);
    r->records++;
    partition_signed(r->p, expires);
    if (txn_replay_insert(r->b->partitions.replay, &key, offset, expires, end, r->b->early_ms,
                          &seen) == TXN_REPLAY_FULL &&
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
    admit_signatures(r->p->topic->name, bytes, broker_scratch(r->b), rebuild_signature, r, NULL);
    return true;
}

void rebuild_replicated(struct broker *b, struct partition *p, const struct wire_batch *batch,
                        bool is_unsigned)
{
    sequence_appended(b, p, batch, batch->base_offset);
    if (p->replay_window_ms > 0 && !is_unsigned) {
        struct rebuild_replay r = {
            .b = b, .p = p, .base_offset = batch->base_offset, .returned = is_returned(batch)};
        admit_signatures(p->topic->name, batch->bytes, broker_scratch(b), rebuild_signature, &r,
                         NULL);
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
    txn_replay_remove(r->b->partitions.replay, &key);
}

static bool forget_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct rebuild_replay *r = arg;
    (void)base_offset;
    admit_signatures(r->p->topic->name, bytes, broker_scratch(r->b), forget_signature, r, NULL);
    return true;
}

bool rebuild_before_truncation(struct broker *b, struct partition *p, int64_t to)
{
    struct rebuild_replay r = {.b = b, .p = p};
    if (p->replay_window_ms == 0 || to >= plog_end_offset(p->log))
        return true;
    if (to < plog_start_offset(p->log))
        to = plog_start_offset(p->log);
    return plog_scan(b->store, p->log, to, forget_batch, &r, NULL) == 0;
}

void rebuild_truncated(struct broker *b, struct partition *p, bool signatures_gone)
{
    /* Mostly the batches that went are among the last of each producer; else the whole log is read
     * from the last note on. */
    int64_t end = plog_end_offset(p->log);
    if (p->checkpoint.first_held > end)
        checkpoint_forget_first_held(p);
    if (p->incomplete || p->gapped || (p->outcomes && !txn_outcomes_truncate(p->outcomes, end))) {
        rebuild_producers(b, p);
    } else if (!txn_truncate(p->producers, end)) {
        /* it knows of records that are gone */
        struct txn_outcomes *kept = partition_swap_outcomes(p, NULL);
        rebuild_producers(b, p);
        txn_outcomes_free(partition_swap_outcomes(p, kept));
    }
    rebuild_note(b, p);
    once_memory_truncated(b, p);
    if (!signatures_gone)
        rebuild_replay_anew(b, p);
}

void rebuild_replay_anew(struct broker *b, struct partition *p)
{
    /* Under a new name the old entries are found no more, and expire. */
    p->replay_id = ++b->partitions.next_replay_id;
    rebuild_replay_again(b, p);
}

/* Of producers that wrote what was missed only the leader knows the sequences. Who is unknown here
 * is told so, and begins anew; by what was known before, its next batch would look like a gap. */
void rebuild_reset(struct broker *b, struct partition *p, struct slice producers)
{
    checkpoint_set_copy_again(p, false);
    memories_empty(b, p);
    if (producers.n > 0 && txn_decode(p->producers, producers, b->now_ms, NULL))
        memories_empty(b, p);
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

void rebuild_replay_again(struct broker *b, struct partition *p)
{
    p->replay_window_ms = 0;
    rebuild_replay(b, p);
}

void rebuild_replays(struct broker *b)
{
    struct map_iter it = {0};
    signatures_begin(b, broker_random(b));
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++) {
            struct partition *p = t->partition[i];
            if (!p || !p->replay_window_ms)
                continue;
            rebuild_replay_again(b, p);
        }
    }
}
