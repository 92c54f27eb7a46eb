/* Entries are key-value pairs, unrelated to groups, that share the shard's log, write cycle and
 * rewrites. The latest value of each is kept, so that a rewrite can write it again. Those of
 * transactional IDs only pass through (group_config.ids). */
#include "group/internal.h"

#include "base/codec.h"

/* The memory estimate includes the row that the entry's owner keeps. */
enum { ENTRY_ROW_BYTES = 512, ENTRY_COPIES = 3 };

struct entry {
    struct slice key, value; /* owned; the key includes its kind */
    struct holder *holder;   /* a reference */
    uint64_t seq;            /* of its last record; 0: it was read from the log */
    TAILQ_ENTRY(entry) link;
};

size_t group_entry_memory_bytes(size_t bytes)
{
    return ENTRY_ROW_BYTES + ENTRY_COPIES * bytes;
}

struct share *group_entry_memory(const struct group_shard *s)
{
    return s->entry_memory.share;
}

static void entry_count(struct group_shard *s, const struct entry *e, bool comes)
{
    int64_t memory = (int64_t)group_entry_memory_bytes(e->key.n + e->value.n);
    uint64_t live = record_bytes(e->key.n, e->value.n);
    share_add(s->entry_memory.share, e->holder, comes ? memory : -memory);
    s->store->entries.live_bytes += comes ? live : -live;
}

static void entry_free(struct group_shard *s, struct entry *e)
{
    struct entries *all = &s->store->entries;
    if (all->rewrite == e)
        all->rewrite = TAILQ_NEXT(e, link);
    TAILQ_REMOVE(&all->list, e, link);
    map_remove(&all->by_key, e->key);
    entry_count(s, e, false);
    holder_unref(e->holder);
    slice_disown(&e->key);
    slice_disown(&e->value);
    mem_free(e);
}

static void entry_set(struct group_shard *s, struct slice key, struct slice value,
                      struct holder *holder, uint64_t seq)
{
    struct entries *all = &s->store->entries;
    struct entry *e = map_get(&all->by_key, key);
    if (!value.p) {
        if (e)
            entry_free(s, e);
        return;
    }
    holder = holder_ref(holder_or_nobody(s, holder));
    if (e) {
        entry_count(s, e, false);
        holder_unref(e->holder);
        slice_disown(&e->value);
    } else {
        e = MEM_NEW(struct entry);
        e->key = slice_own(key);
        TAILQ_INSERT_TAIL(&all->list, e, link);
        map_put(&all->by_key, e->key, e);
    }
    e->value = slice_own(value);
    e->holder = holder;
    e->seq = seq;
    entry_count(s, e, true);
}

/* Sets store.key, and returns it. */
static struct slice entry_key(struct store *st, enum group_entry_kind kind, struct slice name)
{
    bytes_clear(&st->key);
    bytes_add_be16(&st->key, (uint16_t)kind);
    bytes_add_slice(&st->key, name);
    return bytes_slice(&st->key);
}

uint64_t group_entry_put(struct group_shard *s, enum group_entry_kind kind, struct slice name,
                         struct slice value, struct holder *holder)
{
    struct store *st = s->store;
    struct slice key = entry_key(st, kind, name);
    write_entry(s, value, holder);
    if (kind != GROUP_ENTRY_TRANSACTION)
        entry_set(s, key, value, holder, st->next_seq - 1);
    return st->next_seq - 1;
}

struct holder *entry_holder(struct group_shard *s, enum group_entry_kind kind, struct slice name)
{
    const struct entry *e = map_get(&s->store->entries.by_key, entry_key(s->store, kind, name));
    return e->holder;
}

struct slice entry_value(struct group_shard *s, enum group_entry_kind kind, struct slice name)
{
    const struct entry *e = map_get(&s->store->entries.by_key, entry_key(s->store, kind, name));
    return e ? e->value : SLICE_NULL;
}

bool group_entry_has_room(struct group_shard *s, struct holder *holder, size_t more_bytes)
{
    return (more_bytes == 0 || table_has_room(s, &s->entry_memory, holder, more_bytes)) &&
           write_has_room(s->store,
                          more_bytes < GROUP_RECORD_MAX_BYTES ? more_bytes : GROUP_RECORD_MAX_BYTES,
                          GROUP_PENDING_COMMITS_MAX_BYTES);
}

size_t group_entry_max_bytes(const struct group_shard *s)
{
    size_t batch = s->config.batch_max_bytes;
    return (batch && batch < GROUP_RECORD_MAX_BYTES ? batch : GROUP_RECORD_MAX_BYTES) - 1024;
}

void group_entry_each(const struct group_shard *s, enum group_entry_kind kind,
                      void (*visit)(void *arg, struct slice name, struct slice value), void *arg)
{
    for (const struct entry *e = TAILQ_FIRST(&s->store->entries.list), *next; e; e = next) {
        next = TAILQ_NEXT(e, link); /* the visitor may delete its entry */
        if (be16_get(e->key.p) == kind)
            visit(arg, slice_of(e->key.p + 2, e->key.n - 2), e->value);
    }
}

uint64_t group_shard_stored(const struct group_shard *s)
{
    return s->store->committed_seq;
}

uint64_t group_shard_written(const struct group_shard *s)
{
    return s->store->next_seq - 1;
}

void entry_load(struct group_shard *s, const struct wire_record *r)
{
    const struct group_transactional_ids *ids = &s->config.ids;
    struct holder *holder = record_holder(s, r);
    if (be16_get(r->key.p) != GROUP_ENTRY_TRANSACTION)
        entry_set(s, r->key, r->value, holder, 0);
    else if (ids->load)
        ids->load(ids->arg, slice_from(r->key, 2), r->value, holder_or_nobody(s, holder)->name);
    holder_unref(holder);
}

void group_entry_forget_transactions(struct group_shard *s)
{
    struct entries *all = &s->store->entries;
    for (struct entry *e = TAILQ_FIRST(&all->list), *next; e; e = next) {
        next = TAILQ_NEXT(e, link);
        if (be16_get(e->key.p) == GROUP_ENTRY_OFFSETS)
            entry_free(s, e);
    }
}

void entry_rewrite_next(struct group_shard *s)
{
    struct store *st = s->store;
    const struct entry *e = st->entries.rewrite;
    st->entries.rewrite = TAILQ_NEXT(e, link);
    if (e->seq > st->rewrite_after_seq)
        return;
    bytes_clear(&st->key);
    bytes_add_slice(&st->key, e->key);
    write_entry(s, e->value, e->holder);
}

void entry_free_all(struct group_shard *s)
{
    struct entries *all = &s->store->entries;
    while (!TAILQ_EMPTY(&all->list))
        entry_free(s, TAILQ_FIRST(&all->list));
    map_free(&all->by_key);
}
