/* Entries are key-value pairs, unrelated to groups, that share the shard's log, write cycle and
 * rewrites. The latest value of each is kept, so that a rewrite can write it again. */
#include "group/internal.h"

#include "base/codec.h"

#include "base/log.h"

/* The memory estimate includes the row that the entry's owner keeps. */
enum { ENTRY_ROW_BYTES = 512, ENTRY_COPIES = 3 };

struct entry {
    struct slice key, value; /* owned; the key includes its kind */
    uint64_t seq;            /* of its last record; 0: it was read from the log */
    TAILQ_ENTRY(entry) link;
};

static uint64_t entry_memory(size_t bytes)
{
    return ENTRY_ROW_BYTES + ENTRY_COPIES * (uint64_t)bytes;
}

static void entry_count(struct entries *all, const struct entry *e, bool comes)
{
    uint64_t memory = entry_memory(e->key.n + e->value.n),
             live = record_bytes(e->key.n, e->value.n);
    all->memory_bytes += comes ? memory : -memory;
    all->live_bytes += comes ? live : -live;
}

static void entry_free(struct entries *all, struct entry *e)
{
    if (all->rewrite == e)
        all->rewrite = TAILQ_NEXT(e, link);
    TAILQ_REMOVE(&all->list, e, link);
    map_remove(&all->by_key, e->key);
    entry_count(all, e, false);
    slice_disown(&e->key);
    slice_disown(&e->value);
    mem_free(e);
}

static void entry_set(struct entries *all, struct slice key, struct slice value, uint64_t seq)
{
    struct entry *e = map_get(&all->by_key, key);
    if (!value.p) {
        if (e)
            entry_free(all, e);
        return;
    }
    if (e) {
        entry_count(all, e, false);
        slice_disown(&e->value);
    } else {
        e = MEM_NEW(struct entry);
        e->key = slice_own(key);
        TAILQ_INSERT_TAIL(&all->list, e, link);
        map_put(&all->by_key, e->key, e);
    }
    e->value = slice_own(value);
    e->seq = seq;
    entry_count(all, e, true);
}

uint64_t group_entry_put(struct group_shard *s, enum group_entry_kind kind, struct slice name,
                         struct slice value)
{
    struct store *st = s->store;
    bytes_clear(&st->key);
    bytes_add_be16(&st->key, (uint16_t)kind);
    bytes_add_slice(&st->key, name);
    write_plain(s, value);
    entry_set(&st->entries, bytes_slice(&st->key), value, st->next_seq - 1);
    return st->next_seq - 1;
}

bool group_entry_has_room(const struct group_shard *s, size_t more_bytes)
{
    if (more_bytes &&
        s->store->entries.memory_bytes + entry_memory(more_bytes) > s->config.memory_max_bytes) {
        log_limit("group", "group-memory",
                  "a coordinator's memory for transactional IDs and queues is full",
                  LOG_I("most", s->config.memory_max_bytes));
        return false;
    }
    return write_has_room(s->store, more_bytes, GROUP_PENDING_COMMITS_MAX_BYTES);
}

size_t group_entry_max_bytes(const struct group_shard *s)
{
    size_t batch = s->config.batch_max_bytes;
    return (batch && batch < GROUP_RECORD_MAX_BYTES ? batch : GROUP_RECORD_MAX_BYTES) - 1024;
}

void group_entry_each(const struct group_shard *s, enum group_entry_kind kind,
                      void (*visit)(void *arg, struct slice name, struct slice value), void *arg)
{
    for (const struct entry *e = TAILQ_FIRST(&s->store->entries.list); e; e = TAILQ_NEXT(e, link))
        if (be16_get(e->key.p) == kind)
            visit(arg, slice_of(e->key.p + 2, e->key.n - 2), e->value);
}

uint64_t group_shard_stored(const struct group_shard *s)
{
    return s->store->committed_seq;
}

uint64_t group_shard_written(const struct group_shard *s)
{
    return s->store->next_seq - 1;
}

int entry_load(struct group_shard *s, struct slice key, struct slice value, struct err *err)
{
    struct entries *all = &s->store->entries;
    uint64_t most = s->config.memory_max_bytes;
    entry_set(all, key, value, 0);
    if (all->memory_bytes <= most + most / 4)
        return 0;
    return err_set(err, ERR_LIMIT, "the transactions of this partition take more than %llu bytes",
                   (unsigned long long)most);
}

void group_entry_forget_transactions(struct group_shard *s)
{
    struct entries *all = &s->store->entries;
    for (struct entry *e = TAILQ_FIRST(&all->list), *next; e; e = next) {
        next = TAILQ_NEXT(e, link);
        if (be16_get(e->key.p) != GROUP_ENTRY_QUEUE)
            entry_free(all, e);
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
    write_plain(s, e->value);
}

void entry_free_all(struct entries *all)
{
    while (!TAILQ_EMPTY(&all->list))
        entry_free(all, TAILQ_FIRST(&all->list));
    map_free(&all->by_key);
}
