#include "commands/backup/cut_log.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "group/kinds.h"
#include "queue/store.h"
#include "txn/marker.h"
#include "txn/state_value.h"
#include "wire/message.h"

enum { OFFSET_KEY_VERSION = 1, OFFSET_VERSION_LAST = 4, WAITING_KEY_BYTES = 12 };

/* The offsets of one transaction in one partition of __consumer_offsets. */
struct cut_waiting {
    int64_t time_ms; /* of its marker */
    int32_t partition, leader_epoch;
    int64_t producer_id, number;
    struct bytes value; /* of its record */
    struct cut_waiting *next;
};

struct cut_producer {
    int64_t outside;         /* its first transaction outside the cut */
    int64_t undecided;       /* its first without a decision in any phase */
    struct bytes committing; /* its last record, if that commits the one before */
};

void cut_log_init(struct cut_log *c)
{
    *c = (struct cut_log){.late_end = &c->late};
    offsets_init(&c->offsets);
    c->queues = queue_store_new(NULL, NULL); /* it is only loaded */
    map_init(&c->producers, 0);
    map_init(&c->waiting, 0);
    arena_init(&c->arena, 0);
    arena_init(&c->scratch, 0);
}

static void waiting_free(struct cut_waiting *w)
{
    if (w != NULL)
        bytes_free(&w->value);
    mem_free(w);
}

static struct cut_waiting *late_take(struct cut_log *c)
{
    struct cut_waiting *w = c->late;
    c->late = w != NULL ? w->next : NULL;
    if (c->late == NULL)
        c->late_end = &c->late;
    return w;
}

void cut_log_free(struct cut_log *c)
{
    for (struct map_iter it = {0}; map_next(&c->waiting, &it);)
        waiting_free(it.value);
    while (c->late != NULL)
        waiting_free(late_take(c));
    offsets_free(&c->offsets);
    queue_store_free(c->queues);
    for (struct map_iter it = {0}; map_next(&c->producers, &it);)
        bytes_free(&((struct cut_producer *)it.value)->committing);
    map_free(&c->producers);
    map_free(&c->waiting);
    arena_free(&c->arena);
    arena_free(&c->scratch);
}

/* Decodes the message that follows a two-byte version. Returns NULL if it is invalid. */
static const void *decode(struct cut_log *c, enum wire_data kind, int16_t last, struct slice value)
{
    void *out = NULL;
    if (value.n < 2 || be16_get(value.p) > last ||
        wire_decode_data(kind, (int16_t)be16_get(value.p), slice_of(value.p + 2, value.n - 2),
                         &c->scratch, &out, NULL) != 0)
        return NULL;
    return out;
}

static struct slice waiting_key(int32_t partition, int64_t producer_id,
                                uint8_t key[WAITING_KEY_BYTES])
{
    be32_put(key, (uint32_t)partition);
    be64_put(key + 4, (uint64_t)producer_id);
    return slice_of(key, WAITING_KEY_BYTES);
}

/* ---- the readers listed in group/kinds.h; `key` excludes the kind ---- */

static void read_offset(struct cut_log *c, int32_t partition, struct slice key, struct slice value)
{
    void *decoded = NULL;
    (void)partition;
    if (c->phase != CUT_OFFSETS || wire_decode_data(WIRE_DATA_offset_commit_key, OFFSET_KEY_VERSION,
                                                    key, &c->scratch, &decoded, NULL) != 0)
        return;
    const struct wire_offset_commit_key *k = decoded;
    const struct wire_offset_commit_value *v =
        decode(c, WIRE_DATA_offset_commit_value, OFFSET_VERSION_LAST, value);
    if (v != NULL) {
        struct offset *o =
            offsets_set(&c->offsets, k->group, k->topic, k->partition, v->offset, v->metadata);
        o->time_ms = v->commit_timestamp;
        o->is_copied = v->leader_epoch == GROUP_EPOCH_COPIED;
    } else if (value.p == NULL) {
        offsets_set(&c->offsets, k->group, k->topic, k->partition, -1, SLICE_NULL);
    }
}

static void read_transaction(struct cut_log *c, int32_t partition, struct slice key,
                             struct slice value)
{
    const struct wire_txn_state_value *v = decode(c, WIRE_DATA_txn_state_value, 0, value);
    (void)partition;
    (void)key;
    if (v == NULL)
        return;
    struct slice id = slice_of(&v->producer_id, sizeof v->producer_id);
    struct cut_producer *p = map_get(&c->producers, id);
    if (p == NULL) {
        p = arena_zalloc(&c->arena, 1, sizeof *p);
        map_put(&c->producers, id, p);
    }
    if (c->phase != CUT_REST)
        p->outside = v->number;
    p->undecided = v->number;
    bytes_clear(&p->committing);
    if (txn_state_is_committing(v))
        bytes_add_slice(&p->committing, value);
}

static void read_transaction_offsets(struct cut_log *c, int32_t partition, struct slice key,
                                     struct slice value)
{
    const struct wire_txn_offsets_value *v = decode(c, WIRE_DATA_txn_offsets_value, 0, value);
    uint8_t room[WAITING_KEY_BYTES];
    if (key.n != sizeof(int64_t))
        return;
    int64_t producer_id = (int64_t)be64_get(key.p);
    waiting_free(map_remove(&c->waiting, waiting_key(partition, producer_id, room)));
    if (v == NULL)
        return;
    struct cut_waiting *w = MEM_NEW(struct cut_waiting);
    *w = (struct cut_waiting){.partition = partition,
                              .leader_epoch = c->leader_epoch,
                              .producer_id = producer_id,
                              .number = v->number};
    bytes_add_slice(&w->value, value);
    map_put(&c->waiting, waiting_key(partition, producer_id, room), w);
}

static void read_queue(struct cut_log *c, int32_t partition, struct slice key, struct slice value)
{
    (void)partition;
    if (c->phase == CUT_OFFSETS)
        (void)queue_store_load(c->queues, key, value);
}

/* ---- batches ---- */

static void commit(struct cut_log *c, const struct cut_waiting *w)
{
    arena_reset(&c->scratch);
    const struct wire_txn_offsets_value *v =
        decode(c, WIRE_DATA_txn_offsets_value, 0, bytes_slice(&w->value));
    for (int32_t i = 0; v != NULL && i < v->items_n; i++)
        offsets_set(&c->offsets, v->items[i].group, v->items[i].topic, v->items[i].partition,
                    v->items[i].offset, v->items[i].metadata)
            ->time_ms = w->time_ms;
}

static void take_marker(struct cut_log *c, int32_t partition, const struct txn_marker *m,
                        int64_t time_ms)
{
    ASSERT(*c->late_end == NULL);
    uint8_t room[WAITING_KEY_BYTES];
    struct slice key = waiting_key(partition, m->producer_id, room);
    struct cut_waiting *w = map_get(&c->waiting, key);
    if (w == NULL || w->number > m->number)
        return;
    map_remove(&c->waiting, key);
    w->time_ms = time_ms;
    if (m->commit && c->phase != CUT_OFFSETS) {
        *c->late_end = w;
        c->late_end = &w->next;
        return;
    }
    if (m->commit)
        commit(c, w);
    waiting_free(w);
}

static void take_record(struct cut_log *c, int32_t partition, const struct wire_record *r)
{
    ASSERT(r->key.n >= 2);
    struct slice key = slice_of(r->key.p + 2, r->key.n - 2);
    uint16_t kind = be16_get(r->key.p);
    arena_reset(&c->scratch);
#define READ(name, number, reader)                                                                 \
    if (kind == (name))                                                                            \
        reader(c, partition, key, r->value);
#define SKIP(name, number, reason)
    GROUP_RECORD_KINDS(READ, SKIP)
#undef READ
#undef SKIP
}

void cut_log_take(struct cut_log *c, int32_t partition, const struct wire_batch *b)
{
    struct wire_record_iter it;
    struct wire_record r;
    struct txn_marker m;
    c->leader_epoch = b->partition_leader_epoch;
    if (txn_marker_read(b, &m))
        take_marker(c, partition, &m, b->max_timestamp);
    if ((b->attributes & WIRE_BATCH_CONTROL) != 0 || wire_batch_codec(b) != WIRE_CODEC_NONE)
        return;
    wire_record_iter_init(&it, b->records, b, false);
    while (wire_record_next(&it, &r, NULL) == 1)
        if (r.key.n >= 2)
            take_record(c, partition, &r);
}

bool cut_log_waits(const struct cut_log *c, int32_t partition)
{
    for (struct map_iter it = {0}; map_next(&c->waiting, &it);) {
        const struct cut_waiting *w = it.value;
        if (w->partition == partition && cut_log_knows(c, w->producer_id) &&
            cut_log_has(c, w->producer_id, w->number))
            return true;
    }
    return false;
}

void cut_log_forget_before(struct cut_log *c, int32_t partition, int32_t leader_epoch)
{
    for (struct map_iter it = {0}; map_next(&c->waiting, &it);) {
        struct cut_waiting *w = it.value;
        if (w->partition == partition && w->leader_epoch < leader_epoch)
            w->number = INT64_MAX; /* no marker ends it, and no cut has it */
    }
}

void cut_log_finish(struct cut_log *c)
{
    for (struct cut_waiting *w; (w = late_take(c)) != NULL; waiting_free(w))
        if (cut_log_has(c, w->producer_id, w->number))
            commit(c, w);
    for (size_t at = 0; at < queue_store_count(c->queues); at++) {
        struct queue_progress q;
        if (!queue_store_progress(c->queues, at, &q))
            continue;
        struct offset *item =
            offsets_set(&c->offsets, q.group, q.topic, q.partition, q.front, SLICE_NULL);
        item->leader_epoch = q.leader_epoch;
        queue_store_state(c->queues, at, &item->queue);
    }
}

bool cut_log_knows(const struct cut_log *c, int64_t producer_id)
{
    return map_get(&c->producers, slice_of(&producer_id, sizeof producer_id)) != NULL;
}

bool cut_log_has(const struct cut_log *c, int64_t producer_id, int64_t number)
{
    const struct cut_producer *p =
        map_get(&c->producers, slice_of(&producer_id, sizeof producer_id));
    return p == NULL || number < p->outside; /* unknown to all coordinators: ended long ago */
}

bool cut_log_has_decision(const struct cut_log *c, int64_t producer_id, int64_t number)
{
    const struct cut_producer *p =
        map_get(&c->producers, slice_of(&producer_id, sizeof producer_id));
    return p != NULL && number < p->undecided;
}

const struct wire_txn_state_value *cut_log_committing(struct cut_log *c, int64_t producer_id)
{
    const struct cut_producer *p =
        map_get(&c->producers, slice_of(&producer_id, sizeof producer_id));
    arena_reset(&c->scratch);
    return p != NULL ? decode(c, WIRE_DATA_txn_state_value, 0, bytes_slice(&p->committing)) : NULL;
}
