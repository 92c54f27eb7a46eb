#include "broker/partitions/standby/tail_offsets.h"
#include "broker/failover.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/standby/abandoned_positions.h"
#include "broker/site.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"
#include "group/kinds.h"
#include "queue/format.h"
#include "txn/state_value.h"

enum {
    KIND_BYTES = 2, /* at the start of a key, as the version is at the start of a value */
    COMMIT_VALUE_VERSION = 3,
    RESTORED_BATCH_BYTES = 64 << 10,
};

/* The offset of one group in one partition, or in an abandoned log a record of a queue. In the
 * slices, p == NULL means that it has no value. */
struct offset_slot {
    struct slice key;
    struct bytes value;
    bool exists;
    int64_t written_offset;
    int64_t changed_from; /* the record with the value before the last change; -1: none */
    bool has_gap;         /* it was written after a gap in the log */
    struct slice before_gap;
    struct abandoned_position *abandoned; /* NULL unless the abandoned history has written it */
    uint64_t reported_in; /* the last report that has a commit of it beyond the whole ones */
    bool is_wanted;
    struct slice wanted;
};

/* An offset that a transaction has committed beyond the checkpoint. */
struct offset_commit {
    struct offset_slot *slot;
    int64_t producer_id, number, offset;
    struct slice replaced;
};

/* The last record of a transactional ID, or of a producer's pending offsets. */
struct stored_entry {
    struct bytes value;
    int32_t epoch;
    int64_t committed_number, committed_offset; /* of the offsets' commit marker; -1: none */
};

struct tail_offsets {
    struct checkpoint_place at;
    int64_t final_end;
    int32_t first_epoch; /* coordinators have forgotten the entries of earlier epochs */
    bool has_gap;
    int64_t complete_from;  /* the log has all records from this offset on */
    int64_t abandoned_from; /* see abandoned_positions.h */
    int32_t failover_epoch;
    struct arena arena, scratch;
    struct bytes key;
    struct map slots, pending, states; /* by the key after its kind */
    struct map groups;                 /* those with offsets in a transaction */
    struct offset_commit *commit;      /* owned */
    size_t commits_n, commits_cap;
    uint64_t reports_n;
    bool has_chosen;
    struct map_iter next_slot; /* to be written */
};

/* The failover that this is for does not count. */
static int32_t previous_failover_epoch(const struct broker *b, const struct partition *p)
{
    struct partition_history h = view_history(p->topic->view, p->index);
    int skipped = site_role_leads(b->view->site.status.role);
    while (h.n-- > 0)
        if (h.change[h.n].cause == HISTORY_BY_FAILOVER && skipped-- == 0)
            return h.change[h.n].leader_epoch;
    return -1;
}

struct tail_offsets *tail_offsets_new(struct broker *b, const struct partition *p)
{
    struct tail_offsets *t = MEM_NEW(struct tail_offsets);
    t->at = (struct checkpoint_place){p->topic->id, p->index};
    t->final_end = p->checkpoint.holds ? p->checkpoint.end : INT64_MAX;
    t->first_epoch = previous_failover_epoch(b, p);
    t->complete_from = plog_start_offset(p->log);
    t->abandoned_from = abandoned_positions_from(b, p);
    t->failover_epoch = t->abandoned_from < INT64_MAX ? partition_failover(p)->leader_epoch : -1;
    arena_init(&t->arena, 0);
    arena_init(&t->scratch, 0);
    map_init(&t->slots, broker_random(b));
    map_init(&t->pending, broker_random(b));
    map_init(&t->states, broker_random(b));
    map_init(&t->groups, broker_random(b));
    return t;
}

static void stored_entry_free(struct stored_entry *e)
{
    if (e)
        bytes_free(&e->value);
    mem_free(e);
}

static void stored_entries_free(struct map *entries)
{
    for (struct map_iter it = {0}; map_next(entries, &it);)
        stored_entry_free(it.value);
    map_free(entries);
}

void tail_offsets_free(struct tail_offsets *t)
{
    if (!t)
        return;
    for (struct map_iter it = {0}; map_next(&t->slots, &it);)
        bytes_free(&((struct offset_slot *)it.value)->value);
    map_free(&t->slots);
    map_free(&t->groups);
    stored_entries_free(&t->pending);
    stored_entries_free(&t->states);
    arena_free(&t->arena);
    arena_free(&t->scratch);
    bytes_free(&t->key);
    mem_free(t->commit);
    mem_free(t);
}

/* ---- Decoding. Each result is valid until the next call, and is NULL if it is malformed. ---- */

static const void *decode_stored(struct tail_offsets *t, enum wire_data type, struct slice in)
{
    void *decoded = NULL;
    arena_reset(&t->scratch);
    if (in.n < KIND_BYTES ||
        wire_decode_data(type, (int16_t)be16_get(in.p), slice_from(in, KIND_BYTES), &t->scratch,
                         &decoded, NULL))
        return NULL;
    return decoded;
}

static const struct wire_txn_offsets_value *decode_pending(struct tail_offsets *t,
                                                           const struct stored_entry *e)
{
    return e ? decode_stored(t, WIRE_DATA_txn_offsets_value, bytes_slice(&e->value)) : NULL;
}

static const struct wire_offset_commit_key *decode_slot(struct tail_offsets *t,
                                                        const struct offset_slot *slot)
{
    return decode_stored(t, WIRE_DATA_offset_commit_key, slot->key);
}

/* ---- Reading ---- */

static struct offset_slot *slot_by_key(struct tail_offsets *t, struct slice key)
{
    struct offset_slot *slot = map_get(&t->slots, key);
    if (!slot) {
        slot = arena_zalloc(&t->arena, 1, sizeof *slot);
        slot->key = arena_copy(&t->arena, key);
        slot->written_offset = slot->changed_from = -1;
        map_put(&t->slots, key, slot);
    }
    return slot;
}

static struct offset_slot *slot_of_item(struct tail_offsets *t,
                                        const struct wire_txn_offsets_value_item *item)
{
    struct wire_offset_commit_key key = {
        .group = item->group, .topic = item->topic, .partition = item->partition};
    bytes_clear(&t->key);
    bytes_add_be16(&t->key, RECORD_OFFSET);
    (void)wire_encode_data(WIRE_DATA_offset_commit_key, RECORD_OFFSET, &key, &t->key);
    return slot_by_key(t, bytes_slice(&t->key));
}

/* The last value that no transaction in a gap can have written. */
static struct slice slot_safe_value(struct tail_offsets *t, const struct offset_slot *slot)
{
    if (slot->has_gap)
        return slot->before_gap;
    return slot->exists ? arena_copy(&t->arena, bytes_slice(&slot->value)) : SLICE_NULL;
}

static void take_offset_record(struct tail_offsets *t, const struct wire_record *r, int64_t offset,
                               int32_t epoch)
{
    struct offset_slot *slot = slot_by_key(t, r->key);
    if (offset >= t->abandoned_from && epoch < t->failover_epoch && !slot->abandoned) {
        slot->abandoned = arena_alloc(&t->arena, sizeof *slot->abandoned);
        *slot->abandoned = (struct abandoned_position){
            .key = slot->key, .shared = slot_safe_value(t, slot), .epoch = epoch};
    }
    if (t->has_gap) {
        slot->before_gap = slot_safe_value(t, slot);
        slot->has_gap = true;
    }
    if (epoch < t->failover_epoch && !slice_eq(bytes_slice(&slot->value), r->value))
        slot->changed_from = slot->written_offset;
    bytes_clear(&slot->value);
    bytes_add_slice(&slot->value, r->value);
    slot->exists = r->value.n > 0;
    slot->written_offset = offset;
}

static const struct stored_entry *take_entry_record(struct map *entries,
                                                    const struct wire_record *r, int32_t epoch)
{
    struct slice name = slice_from(r->key, KIND_BYTES);
    struct stored_entry *e = map_get(entries, name);
    if (!r->value.p) {
        stored_entry_free(map_remove(entries, name));
        return NULL;
    }
    if (!e) {
        e = MEM_NEW(struct stored_entry);
        e->committed_number = e->committed_offset = -1;
        map_put(entries, name, e);
    }
    bytes_clear(&e->value);
    bytes_add_slice(&e->value, r->value);
    e->epoch = epoch;
    return e;
}

static void take_pending_record(struct tail_offsets *t, const struct wire_record *r, int32_t epoch)
{
    const struct wire_txn_offsets_value *v =
        decode_pending(t, take_entry_record(&t->pending, r, epoch));
    for (int32_t i = 0; v && i < v->items_n; i++)
        map_put(&t->groups, v->items[i].group, t);
}

/* The coordinator writes the offsets after the marker, and then deletes their entry. */
static void take_group_marker(struct tail_offsets *t, const struct txn_marker *m, int64_t offset)
{
    uint8_t name[sizeof m->producer_id];
    be64_put(name, (uint64_t)m->producer_id);
    struct stored_entry *e = map_get(&t->pending, slice_of(name, sizeof name));
    const struct wire_txn_offsets_value *v = decode_pending(t, e);
    if (!v || !m->commit || v->number > m->number)
        return;
    e->committed_number = m->number;
    e->committed_offset = offset;
    for (int32_t i = 0; offset >= t->final_end && i < v->items_n; i++) {
        struct offset_slot *slot = slot_of_item(t, &v->items[i]);
        MEM_ROOM(t->commit, t->commits_n, t->commits_cap, 16);
        t->commit[t->commits_n++] = (struct offset_commit){
            slot, m->producer_id, m->number, v->items[i].offset, slot_safe_value(t, slot)};
    }
}

void tail_offsets_take(struct tail_offsets *t, const struct wire_batch *batch)
{
    struct wire_record_iter it;
    struct wire_record r;
    struct txn_marker m;
    if (txn_marker_read(batch, &m))
        take_group_marker(t, &m, batch->base_offset);
    if (batch->attributes & WIRE_BATCH_CONTROL)
        return;
    t->has_gap |= batch->records_count == 0 && batch->base_offset >= t->final_end;
    if (batch->records_count == 0)
        t->complete_from = wire_batch_last_offset(batch) + 1;
    wire_record_iter_init(&it, batch->records, batch, false);
    while (wire_record_next(&it, &r, NULL) == 1) {
        int kind = r.key.n >= KIND_BYTES ? be16_get(r.key.p) : -1;
        if (kind == RECORD_OFFSET || (kind == RECORD_QUEUE && t->abandoned_from < INT64_MAX &&
                                      r.key.n > KIND_BYTES + sizeof(int64_t)))
            take_offset_record(t, &r, wire_record_offset(batch, &r), batch->partition_leader_epoch);
        else if (kind == RECORD_TRANSACTION_OFFSETS && r.key.n == KIND_BYTES + sizeof(int64_t))
            take_pending_record(t, &r, batch->partition_leader_epoch);
        else if (kind == RECORD_TRANSACTION)
            (void)take_entry_record(&t->states, &r, batch->partition_leader_epoch);
    }
}

/* ---- Reporting ---- */

void tail_items_add(struct tail_items *all, struct bytes *list, struct checkpoint_item item)
{
    if (list->n < CHECKPOINT_ITEMS_MAX * sizeof item)
        bytes_add(list, &item, sizeof item);
    else
        all->is_inexact = true;
}

/* After a commit that is left out in any case, the later ones of its offset add nothing. */
static void report_offset_commit(const struct broker *b, struct tail_offsets *t,
                                 const struct offset_commit *commit, struct tail_items *out)
{
    const struct site_checkpoint *c = view_checkpoint(b->view);
    const struct checkpoint_producer *producer =
        checkpoint_find_producer(c->producer, c->producers_n, commit->producer_id);
    if (producer && commit->number < producer->visible)
        return;
    if (!checkpoint_keeps(c, commit->producer_id, commit->number)) {
        if (commit->slot->reported_in == t->reports_n)
            return;
        commit->slot->reported_in = t->reports_n;
    }
    const struct wire_offset_commit_key *key = decode_slot(t, commit->slot);
    const struct view_topic *topic = key ? view_topic_by_name(b->view, key->topic) : NULL;
    struct checkpoint_item item = {.producer_id = commit->producer_id,
                                   .number = commit->number,
                                   .offset = commit->offset,
                                   .key = hash_bytes(commit->slot->key, 0)};
    if (topic)
        item.at = (struct checkpoint_place){topic->id, key->partition};
    tail_items_add(out, &out->reads, item);
}

static void report_unmarked(struct tail_offsets *t, const struct stored_entry *e,
                            struct tail_items *out)
{
    const struct wire_txn_state_value *v =
        decode_stored(t, WIRE_DATA_txn_state_value, bytes_slice(&e->value));
    if (!v || !txn_state_is_committing(v) || e->epoch < t->first_epoch)
        return;
    for (int32_t i = 0; i < v->places_n; i++) {
        struct checkpoint_item item = {.at.partition = v->places[i].partition,
                                       .producer_id = v->producer_id,
                                       .number = v->number - 1};
        memcpy(item.at.topic.bytes, v->places[i].topic_id, sizeof item.at.topic.bytes);
        if (v->places[i].unmarked)
            tail_items_add(out, &out->endings, item);
    }
}

void tail_offsets_report(const struct broker *b, struct tail_offsets *t, struct tail_items *out)
{
    t->reports_n++;
    out->is_inexact |= t->has_gap && t->groups.n > 0;
    for (size_t i = 0; i < t->commits_n; i++)
        report_offset_commit(b, t, &t->commit[i], out);
    for (struct map_iter it = {0}; map_next(&t->states, &it);)
        report_unmarked(t, it.value, out);
    for (struct map_iter it = {0}; map_next(&t->pending, &it);)
        tail_items_add(
            out, &out->opens,
            (struct checkpoint_item){.at = t->at, .producer_id = (int64_t)be64_get(it.key.p)});
}

bool tail_offsets_has_unexplained(struct tail_offsets *t)
{
    for (struct map_iter it = {0}; t->has_gap && map_next(&t->slots, &it);) {
        const struct offset_slot *slot = it.value;
        const struct wire_offset_commit_key *key = slot->has_gap ? decode_slot(t, slot) : NULL;
        if (key && !map_get(&t->groups, key->group) &&
            !slice_eq(bytes_slice(&slot->value), slot->before_gap))
            return true;
    }
    return false;
}

/* ---- Applying the decision ---- */

static void slot_want(struct offset_slot *slot, struct slice value)
{
    if (!slot->is_wanted)
        slot->wanted = value;
    slot->is_wanted = true;
}

static bool pending_survives(const struct site_checkpoint *c, const struct tail_offsets *t,
                             const struct stored_entry *e, int64_t producer_id, int64_t number)
{
    if (e->committed_number >= number)
        return e->committed_offset < t->final_end ||
               checkpoint_keeps(c, producer_id, e->committed_number);
    for (size_t i = 0; i < c->endings_n; i++)
        if (c->ending[i].producer_id == producer_id && c->ending[i].number == number &&
            checkpoint_compare_places(&c->ending[i].at, &t->at) == 0)
            return true;
    return false;
}

/* The site stopped after a surviving commit, but before its offsets were written. */
static void want_pending(const struct broker *b, struct tail_offsets *t, int64_t producer_id,
                         const struct stored_entry *e)
{
    const struct wire_txn_offsets_value *v = decode_pending(t, e);
    struct bytes value = {0};
    if (!v || e->epoch < t->first_epoch ||
        !pending_survives(view_checkpoint(b->view), t, e, producer_id, v->number))
        return;
    for (int32_t i = 0; i < v->items_n; i++) {
        struct offset_slot *slot = slot_of_item(t, &v->items[i]);
        struct wire_offset_commit_value commit = wire_offset_commit_value_default;
        if (e->committed_number >= v->number && slot->written_offset > e->committed_offset)
            continue;
        commit.offset = v->items[i].offset;
        commit.leader_epoch = v->items[i].leader_epoch;
        commit.metadata = v->items[i].metadata;
        commit.commit_timestamp = b->time_ms;
        bytes_clear(&value);
        bytes_add_be16(&value, COMMIT_VALUE_VERSION);
        (void)wire_encode_data(WIRE_DATA_offset_commit_value, COMMIT_VALUE_VERSION, &commit,
                               &value);
        slot_want(slot, arena_copy(&t->arena, bytes_slice(&value)));
    }
    bytes_free(&value);
}

/* The key of a queue's record ends in the number of its page. */
static const struct offset_slot *head_of_queue(struct tail_offsets *t,
                                               const struct offset_slot *slot)
{
    bytes_clear(&t->key);
    bytes_add(&t->key, slot->key.p, slot->key.n - sizeof(int64_t));
    bytes_add_be64(&t->key, (uint64_t)QUEUE_HEAD_PAGE);
    return map_get(&t->slots, bytes_slice(&t->key));
}

static void rewind_if_abandoned(const struct broker *b, const struct partition *p,
                                struct tail_offsets *t, struct offset_slot *slot)
{
    bool is_queue = be16_get(slot->key.p) == RECORD_QUEUE;
    const struct offset_slot *owner = is_queue ? head_of_queue(t, slot) : slot;
    if (!owner || !owner->abandoned)
        return;
    if (owner != slot) {
        slot_want(slot, SLICE_NULL);
        return;
    }
    slot->abandoned->current = slot_safe_value(t, slot);
    slot_want(slot, is_queue ? abandoned_queue_rewind(slot->abandoned, &t->arena)
                             : abandoned_offset_rewind(b, p, slot->abandoned, &t->arena));
}

/* A rewrite repeats offsets without their transactions. After one, only a new commit shows that a
 * group uses none. */
static bool may_be_transactional(const struct partition *p, struct tail_offsets *t,
                                 const struct offset_slot *slot)
{
    const struct wire_offset_commit_key *key =
        be16_get(slot->key.p) == RECORD_OFFSET ? decode_slot(t, slot) : NULL;
    return key && (map_get(&t->groups, key->group) ||
                   (p->outcomes && t->complete_from > 0 && slot->changed_from < t->complete_from));
}

/* This replaces any earlier wish. */
static void restart_transactional_groups(const struct broker *b, const struct partition *p,
                                         struct tail_offsets *t)
{
    struct map starts;
    size_t restarted_n = 0;
    map_init(&starts, 0);
    abandoned_list_starts(b, &starts);
    for (struct map_iter it = {0}; starts.n > 0 && map_next(&t->slots, &it);) {
        struct offset_slot *slot = it.value;
        struct slice value = slot->is_wanted ? slot->wanted : bytes_slice(&slot->value);
        if (value.n == 0 || !may_be_transactional(p, t, slot))
            continue;
        slot->wanted = abandoned_offset_restart(b, &starts, slot->key, value, &t->arena);
        slot->is_wanted = true;
        restarted_n++;
    }
    map_free(&starts);
    if (restarted_n > 0)
        log_event(LOG_WARN, "transactions",
                  "the failover has moved groups to the start of their input, because the output "
                  "of their transactions may be missing",
                  LOG_I("partition", p->index), LOG_I("offsets", restarted_n));
}

/* The first wish for an offset counts, so that in doubt work is repeated rather than skipped. */
static void choose_offsets(const struct broker *b, const struct partition *p,
                           struct tail_offsets *t)
{
    for (struct map_iter it = {0}; t->abandoned_from < INT64_MAX && map_next(&t->slots, &it);)
        rewind_if_abandoned(b, p, t, it.value);
    for (const struct offset_commit *c = t->commit; t->commits_n && c < t->commit + t->commits_n;
         c++)
        if (!checkpoint_keeps(view_checkpoint(b->view), c->producer_id, c->number))
            slot_want(c->slot, c->replaced);
    for (struct map_iter it = {0}; t->has_gap && map_next(&t->slots, &it);) {
        struct offset_slot *slot = it.value;
        const struct wire_offset_commit_key *key = slot->has_gap ? decode_slot(t, slot) : NULL;
        if (key && map_get(&t->groups, key->group))
            slot_want(slot, slot->before_gap);
    }
    for (struct map_iter it = {0}; map_next(&t->pending, &it);)
        want_pending(b, t, (int64_t)be64_get(it.key.p), it.value);
    if (t->abandoned_from < INT64_MAX)
        restart_transactional_groups(b, p, t);
    t->has_chosen = true;
}

static bool slot_must_change(const struct offset_slot *slot)
{
    if (!slot->is_wanted)
        return false;
    return slot->exists ? !slice_eq(bytes_slice(&slot->value), slot->wanted) : slot->wanted.n > 0;
}

static bool append_offsets(struct broker *b, struct partition *p, struct wire_batch_builder *bb)
{
    struct store_batch in = {.records_n = bb->records_count,
                             .max_timestamp_ms = b->time_ms,
                             .producer_id = -1,
                             .producer_epoch = -1,
                             .base_sequence = -1};
    struct bytes batch = {0};
    bool fits = wire_batch_builder_finish(bb, &batch, NULL) == 0 && broker_originates(b) &&
                store_room(b->store) >= batch.n;
    if (fits) {
        in.buf = buf_from(batch.p, batch.n);
        in.bytes = buf_bytes(in.buf);
        (void)store_append(b->store, p->log, &in, p->leader_epoch, b->now_ms);
        rebuild_appended(b, p, batch.n);
        buf_unref(in.buf);
    }
    bytes_free(&batch);
    return fits;
}

bool tail_offsets_apply(struct broker *b, struct partition *p, struct tail_offsets *t)
{
    size_t most_bytes = min_u64(RESTORED_BATCH_BYTES, store_room_max(b->store) / 4);
    bool has_more = true, has_room = true;
    if (!t->has_chosen)
        choose_offsets(b, p, t);
    while (has_more && has_room) {
        struct map_iter it = t->next_slot;
        struct wire_batch_builder bb;
        wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
        while (bb.records.n < most_bytes && (has_more = map_next(&t->slots, &it))) {
            const struct offset_slot *slot = it.value;
            if (slot_must_change(slot))
                wire_batch_builder_add(&bb, b->time_ms, slot->key, slot->wanted, NULL, 0);
        }
        has_room = bb.records_count == 0 || append_offsets(b, p, &bb);
        if (has_room)
            t->next_slot = it;
        wire_batch_builder_free(&bb);
    }
    return has_room;
}
