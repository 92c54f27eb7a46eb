#include "replies/lane.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/compare.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/history/skips.h"
#include "policy/delivery/quarantine.h"
#include "txn/marker.h"

#include <stdlib.h>

enum { FETCH_BYTES = 1 << 20, HELD_FETCH_BYTES = 16 << 10 };

/* Transactions are followed here, and not by the leader, so that one which stays open hides no
 * committed reply behind it. */
struct lane_transaction {
    int64_t producer_id;
    int64_t first_offset;
    struct id_list *entries;
    int64_t without_id;
};

/* The work on one response. */
struct reading {
    struct lane *lane;
    const struct lane_context *context;
    const struct wire_fetch_response_partition *got;
    const struct wire_batch *batch;
    struct id_entries *entries; /* these two receive what the batch has */
    int64_t *without_id;
};

void lane_begin_at(struct lane *l, int64_t offset, int64_t since_ms)
{
    l->phase = LANE_READS;
    l->position = offset;
    time_marks_add(&l->marks, (struct mark){offset, since_ms, since_ms});
}

static int64_t known_end(const struct lane *l)
{
    return l->marks.item[l->marks.n - 1].end;
}

struct poll_item lane_request(const struct lane *l, const struct view_topic *t,
                              int64_t early_from_ms)
{
    struct poll_item item = {.topic = t, .partition = l->partition, .offset = l->position};
    if (l->phase != LANE_READS)
        item.lookup_ms = l->phase == LANE_FINDS_END ? POLL_END : max_i64(early_from_ms, 1);
    item.max_bytes = l->position < l->resume && !l->is_starved ? HELD_FETCH_BYTES : FETCH_BYTES;
    return item;
}

/* ---- Missing replies ---- */

static void note_loss(const struct reading *r, int64_t end)
{
    const struct lane *l = r->lane;
    if (l->role == LANE_REPLIES)
        join_note_loss(r->context->join, time_marks_period(&l->marks, end - 1).until_ms,
                       end <= l->seen);
}

/* Quarantined and duplicate records leave offsets without a record too, but were never replies. */
static void note_gap(const struct reading *r, int64_t first, int64_t end)
{
    const struct view_topic *t = r->context->topic;
    int32_t partition = r->lane->partition;
    if (first < end && (first < r->got->compacted_end ||
                        erasures_count(view_erased(t, partition), first, end) > 0 ||
                        skips_narrow(view_skips(t), partition, true, &first, &end)))
        note_loss(r, end);
}

/* ---- Transactions ---- */

static struct id_entries *new_entries(const struct reading *r)
{
    struct join *j = r->context->join;
    return r->lane->role == LANE_REQUESTS  ? &j->new_requests
           : r->lane->role == LANE_REPLIES ? &j->new_replies
                                           : &j->new_copies;
}

static size_t find_transaction(const struct lane *l, int64_t producer_id)
{
    size_t i = 0;
    while (i < l->transactions_n && l->transaction[i].producer_id != producer_id)
        i++;
    return i;
}

static struct lane_transaction *enter_transaction(struct lane *l, struct join *j,
                                                  const struct wire_batch *b)
{
    size_t i = find_transaction(l, b->producer_id);
    if (i == l->transactions_n) {
        MEM_ROOM(l->transaction, l->transactions_n, l->transactions_cap, 2);
        l->transaction[l->transactions_n++] =
            (struct lane_transaction){.producer_id = b->producer_id,
                                      .entries = id_list_new(&j->transactions),
                                      .first_offset = max_i64(b->base_offset, l->position)};
    }
    return &l->transaction[i];
}

static void end_transaction(const struct reading *r, size_t i, bool commits)
{
    struct lane *l = r->lane;
    struct lane_transaction *t = &l->transaction[i];
    if (commits) { /* a reply comes with its commit */
        int64_t time_ms = l->role == LANE_REPLIES
                              ? time_marks_period(&l->marks, r->batch->base_offset).until_ms
                              : 0;
        join_commit(r->context->join, t->entries, new_entries(r), time_ms);
    }
    *r->context->without_id += commits ? t->without_id : 0;
    id_list_free(t->entries);
    *t = l->transaction[--l->transactions_n];
}

static void read_marker(const struct reading *r)
{
    struct txn_marker marker;
    size_t i = find_transaction(r->lane, r->batch->producer_id);
    if (i < r->lane->transactions_n && txn_marker_read(r->batch, &marker))
        end_transaction(r, i, marker.commit);
}

/* At the end of the log, a transaction below the last stable offset has lost its marker. */
static void drop_lost_transactions(const struct reading *r)
{
    struct lane *l = r->lane;
    for (size_t i = l->transactions_n; l->position >= r->got->high_watermark && i-- > 0;) {
        if (l->transaction[i].first_offset < r->got->last_stable_offset) {
            note_loss(r, l->position);
            end_transaction(r, i, false);
        }
    }
}

/* ---- Records ---- */

static struct id_entry entry_at(const struct reading *r, int64_t offset)
{
    const struct lane *l = r->lane;
    struct mark_period p = time_marks_period(&l->marks, offset);
    return (struct id_entry){.time_ms = p.until_ms,
                             .slack_ms =
                                 (uint32_t)min_i64(max_i64(p.until_ms - p.after_ms, 0), UINT32_MAX),
                             .offset = offset,
                             .partition = (uint16_t)l->partition,
                             .tag = (unsigned)r->context->tag & ID_ENTRY_TAG_MAX,
                             .was_measured = offset < l->seen};
}

static size_t read_ids(const struct reading *r, const struct wire_record *record,
                       const struct record_id **id)
{
    return id_reader_read(r->context->reader, r->lane->partition, r->batch, record, id);
}

static uint64_t hash_of(const struct reading *r, const struct record_id *id)
{
    return hash_bytes(id->text, r->context->seed);
}

static void read_reply_or_copy(const struct reading *r, const struct wire_record *record,
                               int64_t offset)
{
    const struct record_id *id;
    struct id_entry e = entry_at(r, offset);
    bool has_id = false;
    for (size_t i = 0, n = read_ids(r, record, &id); i < n; i++) {
        if (id_is_at_place(r->context->reader, &id[i])) {
            e.hash = hash_of(r, &id[i]);
            id_entries_add(r->entries, e);
            has_id = true;
        }
    }
    if (!has_id && r->lane->role == LANE_REPLIES && id_reader_has_failed(r->context->reader))
        join_note_undecoded(r->context->join, &e);
    struct slice arrival;
    int64_t arrival_ms;
    if (!has_id && view_is_quarantine(r->context->topic) &&
        wire_record_header_find(record, quarantine_header_name[QUARANTINE_TIME], &arrival) &&
        time_parse(arrival, &arrival_ms))
        r->lane->unidentified_ms = max_i64(r->lane->unidentified_ms, arrival_ms);
}

static int compare_hashes(const void *left, const void *right)
{
    const struct id_entry *a = left, *b = right;
    return a->hash != b->hash ? COMPARE_AS(uint64_t, &a->hash, &b->hash) : a->tag - b->tag;
}

/* The entries from `first` on are those of one record, which needs one reply for each ID. */
static void drop_repeated_ids(struct id_entries *e, size_t first)
{
    if (e->n - first < 2)
        return;
    qsort(e->item + first, e->n - first, sizeof *e->item, compare_hashes);
    size_t n = first + 1;
    for (size_t i = n; i < e->n; i++)
        if (e->item[i].hash != e->item[n - 1].hash)
            e->item[n++] = e->item[i];
    e->n = n;
}

/* A request that cannot be decoded stays unknown, because no reply has its hash. */
static struct id_entry as_undecoded(const struct reading *r, struct id_entry e)
{
    e.hash = hash_bytes(slice_of(&e.offset, sizeof e.offset), ~r->context->seed + e.partition);
    e.is_doubtful = true;
    return e;
}

static void read_request(const struct reading *r, const struct wire_record *record, int64_t offset)
{
    struct record_condition *when = r->context->condition;
    if (!record->value.p)
        return;
    enum condition_result needs_reply =
        when ? record_condition_test(when, r->lane->partition, r->batch, record) : CONDITION_TRUE;
    if (needs_reply == CONDITION_FALSE)
        return;
    const struct record_id *id;
    struct id_entry e = entry_at(r, offset);
    size_t first = r->entries->n, n = read_ids(r, record, &id);
    for (size_t i = 0; needs_reply == CONDITION_TRUE && i < n; i++) {
        if (!id_needs_reply(r->context->reader, &id[i]))
            continue;
        e.hash = hash_of(r, &id[i]);
        e.tag = min_u64(i, ID_ENTRY_TAG_MAX) & ID_ENTRY_TAG_MAX;
        id_entries_add(r->entries, e);
    }
    drop_repeated_ids(r->entries, first);
    if (r->entries->n > first)
        return;
    if (id_reader_has_failed(r->context->reader))
        id_entries_add(r->entries, as_undecoded(r, e));
    else
        *r->without_id += offset >= r->lane->seen;
}

static void skip_held_below(struct lane *l, int64_t offset)
{
    while (l->held_at < l->held.n && l->held.item[l->held_at].offset < offset)
        l->held_at++;
}

/* A held request is known to be committed, and to meet the condition. */
static void read_held(const struct reading *r, const struct wire_record *record, int64_t offset)
{
    struct lane *l = r->lane;
    const struct record_id *id = NULL;
    size_t n = 0;
    skip_held_below(l, offset);
    for (; l->held_at < l->held.n && l->held.item[l->held_at].offset == offset; l->held_at++) {
        struct id_entry e = l->held.item[l->held_at];
        n = id ? n : read_ids(r, record, &id);
        if (e.tag < n && id_needs_reply(r->context->reader, &id[e.tag])) {
            e.hash = hash_of(r, &id[e.tag]);
            id_entries_add(new_entries(r), e);
        } else if (id_reader_has_failed(r->context->reader)) {
            id_entries_add(new_entries(r), as_undecoded(r, e));
        }
    }
}

static void read_records(struct reading *r, int64_t end)
{
    struct lane *l = r->lane;
    struct wire_record_iter it;
    struct wire_record record;
    struct id_list *transaction = NULL;
    int rc;
    r->entries = new_entries(r);
    r->without_id = r->context->without_id;
    if ((r->batch->attributes & WIRE_BATCH_TRANSACTIONAL) && end > l->resume) {
        struct lane_transaction *t = enter_transaction(l, r->context->join, r->batch);
        transaction = t->entries;
        r->entries = &transaction->newest;
        r->without_id = &t->without_id;
    }
    id_reader_open(r->context->reader, r->batch, &it);
    while ((rc = wire_record_next(&it, &record, NULL)) == 1) {
        int64_t offset = wire_record_offset(r->batch, &record);
        if (offset < l->position || offset >= end)
            continue;
        note_gap(r, l->position, offset);
        l->position = offset + 1;
        if (l->role != LANE_REQUESTS)
            read_reply_or_copy(r, &record, offset);
        else if (offset < l->resume)
            read_held(r, &record, offset);
        else
            read_request(r, &record, offset);
        join_settle(r->context->join, transaction);
    }
    if (rc < 0)
        note_loss(r, end);
}

/* Moves to this offset or, below `resume`, to the first held request from there. */
static void move_to(struct lane *l, int64_t offset)
{
    l->position = offset;
    skip_held_below(l, offset);
    if (offset < l->resume) {
        l->position = l->held_at < l->held.n ? l->held.item[l->held_at].offset : l->resume;
    } else {
        id_entries_free(&l->held);
        l->held_at = 0;
    }
}

static void read_batches(struct reading *r)
{
    struct lane *l = r->lane;
    struct slice rest = r->got->records;
    struct wire_batch batch;
    r->batch = &batch;
    while (poll_take_batch(&rest, &batch) && wire_batch_last_offset(&batch) < known_end(l)) {
        int64_t end = wire_batch_last_offset(&batch) + 1;
        if (end <= l->position)
            continue;
        if (batch.attributes & WIRE_BATCH_CONTROL) {
            note_gap(r, l->position, batch.base_offset);
            read_marker(r);
        } else {
            if (batch.records_count > 0)
                read_records(r, end);
            note_gap(r, l->position, end);
        }
        move_to(l, end);
    }
    r->batch = NULL;
}

static void note_end(struct lane *l, const struct lane_context *c,
                     const struct wire_fetch_response_partition *got)
{
    bool is_whole = got->error_code == 0 && got->unconfirmed_end == 0;
    struct mark mark = {max_i64(got->high_watermark, got->log_start_offset), c->got_ms,
                        is_whole ? c->asked_ms : 0};
    l->end_ms = max_i64(l->end_ms, mark.stayed_ms);
    if (l->role == LANE_REQUESTS) { /* a request's time runs from when all consumers can read it */
        time_marks_add(&l->written, mark);
        mark.end = max_i64(max_i64(got->last_stable_offset, got->log_start_offset), known_end(l));
        mark.stayed_ms = time_marks_after_ms(&l->written, mark.end);
        time_marks_drop_below(&l->written, mark.end);
    }
    time_marks_add(&l->marks, mark);
}

static void note_settled(struct lane *l)
{
    if (l->role != LANE_REPLIES)
        return;
    int64_t read_ms = time_marks_period(&l->marks, l->position - 1).until_ms;
    time_marks_add(&l->settled, (struct mark){lane_settled(l), read_ms, read_ms});
}

static void take_records(struct lane *l, const struct lane_context *c,
                         const struct wire_fetch_response_partition *got)
{
    struct reading r = {.lane = l, .context = c, .got = got};
    int64_t before = l->position;
    note_end(l, c, got);
    note_settled(l);
    if (got->unconfirmed_end > 0)
        l->fault = "its new leader waits for the other replicas";
    l->log_start = got->log_start_offset;
    if (l->position < l->log_start) {
        if (!l->takes_log_start)
            note_loss(&r, l->log_start);
        move_to(l, l->log_start);
    }
    l->takes_log_start = false;
    read_batches(&r);
    if (got->error_code == 0)
        drop_lost_transactions(&r);
    note_settled(l);
    l->has_moved = l->position > before;
    l->is_starved = !l->has_moved && l->position < known_end(l);
}

void lane_take(struct lane *l, const struct lane_context *c, const struct poll_item *item)
{
    l->fault = item->fault;
    l->has_moved = false;
    if (l->fault)
        return;
    l->leader_epoch = c->topic->partition[l->partition].leader_epoch;
    if (l->phase == LANE_READS) {
        take_records(l, c, &item->got);
        return;
    }
    if (item->found >= 0)
        l->position = l->phase == LANE_FINDS_END ? item->found : min_i64(l->position, item->found);
    if (l->phase == LANE_FINDS_END && item->found < 0)
        return;
    l->has_moved = true;
    if (l->phase == LANE_FINDS_END && l->role == LANE_REPLIES)
        l->phase = LANE_FINDS_EARLY;
    else /* any older reply is missing, so such a lane is not complete before its first fetch */
        lane_begin_at(l, l->position, l->role == LANE_REPLIES ? 1 : c->since_ms);
}

int64_t lane_settled(const struct lane *l)
{
    int64_t offset = l->position;
    for (size_t i = 0; i < l->transactions_n; i++)
        offset = min_i64(offset, l->transaction[i].first_offset);
    return offset;
}

int64_t lane_complete_ms(const struct lane *l)
{
    if (l->phase != LANE_READS || l->position < l->resume)
        return 0;
    return max_i64(time_marks_after_ms(&l->marks, l->position),
                   l->position >= known_end(l) ? l->end_ms : 0);
}

/* Held requests do not count, because no earlier reply has answered them. */
int64_t lane_remaining_from_ms(const struct lane *l)
{
    return time_marks_after_ms(&l->marks, max_i64(lane_settled(l), l->resume));
}

int64_t lane_replies_before(const struct lane *l, int64_t time_ms)
{
    return l->settled.n > 0 ? time_marks_offset_before(&l->settled, time_ms) : l->position;
}

bool lane_is_behind(const struct lane *l)
{
    return !l->fault && (l->phase != LANE_READS || l->position < known_end(l));
}

void lane_free(struct lane *l)
{
    for (size_t i = 0; i < l->transactions_n; i++)
        id_list_free(l->transaction[i].entries);
    mem_free(l->transaction);
    id_entries_free(&l->held);
    time_marks_free(&l->marks);
    time_marks_free(&l->written);
    time_marks_free(&l->settled);
}
