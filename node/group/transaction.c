/* Transactional offset commits (KIP-98, KIP-447). A producer's pending offsets are kept in one
 * entry. On commit they are written as ordinary offsets, so an aborted offset is never visible. */
#include "group/at_limit.h"
#include "group/internal.h"

#include "base/codec.h"

enum { VALUE_VERSION = 0, ITEM_BYTES = 24 };

typedef struct wire_txn_offsets_value_item item;

struct waiting {
    int64_t producer_id, number;
    struct holder *holder; /* a reference */
    item *item;            /* owned, including their strings */
    size_t n, cap, bytes;
    bool changed;       /* since its entry was written */
    uint64_t until_seq; /* after commit: offsets are visible once this record is */
    struct waiting *next;
};

/* ---- counts of pending commits per offset ---- */

static struct slice place_key(struct store *st, struct slice group, struct slice topic,
                              int32_t partition)
{
    record_offset_key(&st->key, group, topic, partition);
    return bytes_slice(&st->key);
}

static void place_count(struct store *st, const item *i, int by)
{
    struct slice key = place_key(st, i->group, i->topic, i->partition);
    size_t *n = map_get(&st->waiting_offsets.places, key);
    if (!n)
        map_put(&st->waiting_offsets.places, key, n = MEM_NEW(size_t));
    *n += (size_t)by;
    if (*n == 0)
        mem_free(map_remove(&st->waiting_offsets.places, key));
}

static bool place_is_pending(struct store *st, struct slice group, struct slice topic,
                             int32_t partition)
{
    return st->waiting_offsets.places.n && topic.n <= GROUP_TOPIC_MAX_BYTES &&
           map_get(&st->waiting_offsets.places, place_key(st, group, topic, partition));
}

/* ---- one producer's pending offsets ---- */

static size_t item_bytes(const item *i)
{
    return ITEM_BYTES + i->group.n + i->topic.n + i->metadata.n;
}

static uint64_t item_reserves(const item *i)
{
    return row_cost_bytes(i->topic) + i->metadata.n;
}

/* The item with its strings, and its place. */
static uint64_t item_memory_bytes(const item *i)
{
    return 2 * sizeof *i + heap_bytes(i->group.n) + heap_bytes(i->topic.n) +
           heap_bytes(i->metadata.n) + heap_map_entry_bytes(item_bytes(i)) +
           heap_bytes(sizeof(size_t));
}

static void item_add(struct store *st, struct waiting *w, const item *from)
{
    MEM_ROOM(w->item, w->n, w->cap, 4);
    item *i = &w->item[w->n++];
    *i = *from;
    i->group = slice_own(from->group.p ? from->group : SLICE_LIT(""));
    i->topic = slice_own(from->topic);
    i->metadata = slice_own(from->metadata.p ? from->metadata : SLICE_LIT(""));
    w->bytes += item_bytes(i);
    st->waiting_offsets.reserved_bytes += item_reserves(i);
    share_add(st->shard->entry_memory.share, w->holder, (int64_t)item_memory_bytes(i));
    place_count(st, i, 1);
}

/* NULL and -1 match everything. Returns true if any item was dropped. */
static bool items_drop(struct store *st, struct waiting *w, struct slice group, struct slice topic,
                       int32_t partition)
{
    size_t before = w->n;
    for (size_t k = w->n; k-- > 0;) {
        item *i = &w->item[k];
        if ((partition >= 0 && i->partition != partition) ||
            (topic.p && !slice_eq(i->topic, topic)) || (group.p && !slice_eq(i->group, group)))
            continue;
        place_count(st, i, -1);
        w->bytes -= item_bytes(i);
        st->waiting_offsets.reserved_bytes -= item_reserves(i);
        share_add(st->shard->entry_memory.share, w->holder, -(int64_t)item_memory_bytes(i));
        slice_disown(&i->group);
        slice_disown(&i->topic);
        slice_disown(&i->metadata);
        *i = w->item[--w->n];
    }
    return w->n != before;
}

static void waiting_free(struct store *st, struct waiting *w)
{
    items_drop(st, w, SLICE_NULL, SLICE_NULL, -1);
    holder_unref(w->holder);
    mem_free(w->item);
    mem_free(w);
}

static struct waiting *waiting_find(const struct store *st, int64_t producer_id)
{
    return map_get(&st->waiting_offsets.by_producer, slice_of(&producer_id, sizeof producer_id));
}

static struct waiting *waiting_new(struct store *st, int64_t producer_id, int64_t number,
                                   struct holder *holder)
{
    struct waiting *w = MEM_NEW(struct waiting);
    w->producer_id = producer_id;
    w->number = number;
    w->holder = holder_ref(holder);
    map_put(&st->waiting_offsets.by_producer, slice_of(&w->producer_id, sizeof w->producer_id), w);
    return w;
}

static uint64_t waiting_write(struct group_shard *s, const struct waiting *w, bool lives)
{
    struct bytes *value = &s->store->value;
    struct wire_txn_offsets_value v = {
        .number = w->number, .items = w->item, .items_n = (int32_t)w->n};
    uint8_t name[8];
    be64_put(name, (uint64_t)w->producer_id);
    if (lives) {
        bytes_clear(value);
        bytes_add_be16(value, VALUE_VERSION);
        int code = wire_encode_data(WIRE_DATA_txn_offsets_value, VALUE_VERSION, &v, value);
        ASSERT(code == 0); /* all strings are bounded */
    }
    return group_entry_put(s, GROUP_ENTRY_OFFSETS, slice_of(name, sizeof name),
                           lives ? bytes_slice(value) : SLICE_NULL, w->holder);
}

static void shown_release(struct store *st, uint64_t until_seq)
{
    struct waiting_offsets *all = &st->waiting_offsets;
    while (all->shown_first && all->shown_first->until_seq <= until_seq) {
        struct waiting *w = all->shown_first;
        all->shown_first = w->next;
        waiting_free(st, w);
    }
}

/* ---- commits ---- */

int16_t waiting_offsets_add(struct group_shard *s, const struct group_commit *c,
                            struct holder *holder)
{
    struct store *st = s->store;
    struct waiting *w = waiting_find(st, c->producer_id);
    struct slice group = c->group_id.p ? c->group_id : SLICE_LIT("");
    size_t bytes = 0;
    uint64_t memory = 0;
    shown_release(st, st->committed_seq);
    if (w && w->number != c->number) /* the previous transaction's marker will be resent */
        return WIRE_E_COORDINATOR_LOAD_IN_PROGRESS;
    for (size_t k = 0; k < c->items_n; k++) {
        item i = {.group = group, .topic = c->item[k].topic, .metadata = c->item[k].metadata};
        bytes += item_bytes(&i);
        memory += item_memory_bytes(&i);
    }
    if ((w ? w->bytes : 0) + bytes > group_entry_max_bytes(s))
        return group_at_limit(WIRE_E_INVALID_COMMIT_OFFSET_SIZE, group, "offsets in a transaction",
                              "the transaction's offsets have too many bytes",
                              (int64_t)group_entry_max_bytes(s));
    if (!group_entry_has_room(s, NULL, memory + group_entry_memory_bytes(bytes)))
        return WIRE_E_COORDINATOR_NOT_AVAILABLE;
    w = w ? w : waiting_new(st, c->producer_id, c->number, holder);
    for (const struct group_commit_item *i = c->item; i != c->item + c->items_n; i++) {
        if (i->error)
            continue;
        if (place_is_pending(st, group, i->topic, i->partition))
            items_drop(st, w, group, i->topic, i->partition);
        item_add(st, w,
                 &(item){group, i->topic, i->partition, i->offset, i->leader_epoch, i->metadata});
    }
    waiting_write(s, w, true);
    return 0;
}

void waiting_offsets_drop(struct group_shard *s, struct slice group, struct slice topic,
                          int32_t partition)
{
    struct map_iter it = {0};
    if (partition >= 0 && !place_is_pending(s->store, group, topic, partition))
        return;
    while (map_next(&s->store->waiting_offsets.by_producer, &it))
        if (items_drop(s->store, it.value, group, topic, partition))
            ((struct waiting *)it.value)->changed = s->store->waiting_offsets.changed = true;
}

void waiting_offsets_write(struct group_shard *s)
{
    struct map_iter it = {0};
    while (s->store->waiting_offsets.changed &&
           map_next(&s->store->waiting_offsets.by_producer, &it)) {
        struct waiting *w = it.value;
        if (w->changed)
            waiting_write(s, w, true);
        w->changed = false;
    }
    s->store->waiting_offsets.changed = false;
}

/* The commit has already been acknowledged to the producer, so nothing may be rejected. */
static void waiting_commit(struct group_shard *s, const struct waiting *w)
{
    for (size_t k = 0; k < w->n; k++) {
        const item *i = &w->item[k];
        struct group *g = group_find(s, i->group);
        struct offset_row *row = g ? row_find(g, i->topic, i->partition) : NULL;
        g = g ? g : group_add(s, i->group, w->holder);
        write_offset(row ? row : row_create(g, i->topic, i->partition),
                     &(struct committed){.offset = i->offset,
                                         .leader_epoch = i->leader_epoch,
                                         .time_ms = group_commit_time(s, i->topic, i->partition),
                                         .metadata = i->metadata,
                                         .expires_ms = -1});
        s->stats.commits++;
    }
}

bool group_transaction_has(const struct group_shard *s, int64_t producer_id, int64_t number)
{
    const struct waiting *w = waiting_find(s->store, producer_id);
    return w && w->number <= number;
}

void group_transaction_end(struct group_shard *s, int64_t producer_id, int64_t number, bool commit,
                           int64_t now_ms)
{
    struct store *st = s->store;
    struct waiting_offsets *all = &st->waiting_offsets;
    struct waiting *w = waiting_find(st, producer_id);
    s->now_ms = now_ms;
    shown_release(st, st->committed_seq);
    if (!group_transaction_has(s, producer_id, number))
        return;
    if (commit)
        waiting_commit(s, w);
    map_remove(&all->by_producer, slice_of(&producer_id, sizeof producer_id));
    w->until_seq = waiting_write(s, w, false);
    *(all->shown_first ? &all->shown_last->next : &all->shown_first) = w;
    all->shown_last = w;
}

bool group_offset_is_unstable(struct group_shard *s, struct slice group, struct slice topic,
                              int32_t partition)
{
    shown_release(s->store, s->store->committed_seq);
    return place_is_pending(s->store, group, topic, partition);
}

static struct slice waiting_find_group(const struct waiting *w, struct slice topic)
{
    for (size_t k = 0; k < w->n; k++)
        if (w->item[k].group.n > 0 && slice_eq(w->item[k].topic, topic))
            return w->item[k].group;
    return SLICE_LIT("");
}

struct slice group_find_unstable(struct group_shard *s, struct slice topic)
{
    const struct waiting_offsets *all = &s->store->waiting_offsets;
    struct slice group = SLICE_LIT("");
    shown_release(s->store, s->store->committed_seq);
    for (const struct waiting *w = all->shown_first; w && group.n == 0; w = w->next)
        group = waiting_find_group(w, topic);
    for (struct map_iter it = {0}; group.n == 0 && map_next(&all->by_producer, &it);)
        group = waiting_find_group(it.value, topic);
    return group;
}

bool waiting_offsets_name_group(const struct group_shard *s, struct slice group)
{
    for (struct map_iter it = {0}; map_next(&s->store->waiting_offsets.by_producer, &it);) {
        const struct waiting *w = it.value;
        for (size_t k = 0; k < w->n; k++)
            if (slice_eq(w->item[k].group, group))
                return true;
    }
    return false;
}

/* ---- loading and freeing ---- */

static void pending_load(void *arg, struct slice name, struct slice value)
{
    struct group_shard *s = arg;
    struct store *st = s->store;
    void *decoded;
    arena_reset(&st->arena);
    if (name.n != 8 || value.n < 2 || be16_get(value.p) != VALUE_VERSION ||
        wire_decode_data(WIRE_DATA_txn_offsets_value, VALUE_VERSION,
                         slice_of(value.p + 2, value.n - 2), &st->arena, &decoded, NULL)) {
        s->stats.records_skipped++;
        return;
    }
    const struct wire_txn_offsets_value *v = decoded;
    struct waiting *w = waiting_new(st, (int64_t)be64_get(name.p), v->number,
                                    entry_holder(s, GROUP_ENTRY_OFFSETS, name));
    for (int32_t i = 0; i < v->items_n; i++)
        if (v->items[i].group.n <= GROUP_ID_MAX_BYTES &&
            v->items[i].topic.n <= GROUP_TOPIC_MAX_BYTES)
            item_add(st, w, &v->items[i]);
}

void waiting_offsets_loaded(struct group_shard *s)
{
    group_entry_each(s, GROUP_ENTRY_OFFSETS, pending_load, s);
}

void waiting_offsets_free(struct store *st)
{
    struct map_iter it = {0};
    shown_release(st, UINT64_MAX);
    while (map_next(&st->waiting_offsets.by_producer, &it))
        waiting_free(st, it.value);
    map_free(&st->waiting_offsets.by_producer);
    map_free(&st->waiting_offsets.places);
}
