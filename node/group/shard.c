/* The shard as a whole: its life, its groups, its memory, its time. */
#include "group/added_partitions.h"
#include "group/expire.h"
#include "group/modern.h"
#include "group/pieces.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "base/random.h"

struct group_config group_config_default(void)
{
    return (struct group_config){
        .session_timeout_min_ms = 6000,
        .session_timeout_max_ms = 1800000,
        .initial_rebalance_delay_ms = 3000,
        .members_max = 10000,
        .offsets_retention_ms = 7 * 86400000LL,
        .write_timeout_ms = 5000,
        .memory_max_bytes = 256 << 20,
        .seed = 1,
        .consumer_session_timeout_ms = 45000,
        .consumer_heartbeat_interval_ms = 5000,
    };
}

/* Java's hash of the text's UTF-16 code units; bytes that are not UTF-8 count as U+FFFD each. */
static uint32_t java_hash(struct slice text)
{
    uint32_t hash = 0;
    for (size_t i = 0; i < text.n;) {
        const uint8_t *p = text.p + i;
        size_t n = utf8_sequence(p, text.p + text.n);
        uint32_t c = 0xfffd;
        if (n == 1)
            c = p[0];
        else if (n == 2)
            c = (p[0] & 0x1fu) << 6 | (p[1] & 0x3fu);
        else if (n == 3)
            c = (p[0] & 0x0fu) << 12 | (p[1] & 0x3fu) << 6 | (p[2] & 0x3fu);
        else if (n == 4)
            c = (p[0] & 0x07u) << 18 | (p[1] & 0x3fu) << 12 | (p[2] & 0x3fu) << 6 | (p[3] & 0x3fu);
        if (c > 0xffff) {
            hash = 31 * hash + (0xd800 + ((c - 0x10000) >> 10));
            c = 0xdc00 + (c & 0x3ff);
        }
        hash = 31 * hash + c;
        i += n ? n : 1;
    }
    return hash;
}

int32_t group_shard_of(struct slice group_id, int32_t shards)
{
    ASSERT(shards > 0);
    int64_t hash = (int32_t)java_hash(group_id);
    if (hash == INT32_MIN) /* Kafka's Utils.abs */
        hash = 0;
    return (int32_t)((hash < 0 ? -hash : hash) % shards);
}

/* ---- life ---- */

struct group_shard *group_shard_new(const struct group_config *config, int32_t index,
                                    int64_t now_ms)
{
    struct group_shard *s = MEM_NEW(struct group_shard);
    s->config = *config;
    s->index = index;
    s->now_ms = now_ms;
    s->rng = config->seed;
    map_init(&s->groups, random_next(&s->rng));
    memory_init(s);
    s->store = MEM_NEW(struct store);
    s->store->shard = s;
    map_init(&s->store->aside, s->groups.seed ^ 3);
    s->store->next_seq = 1;
    map_init(&s->store->entries.by_key, s->groups.seed ^ 3);
    TAILQ_INIT(&s->store->entries.list);
    map_init(&s->store->waiting_offsets.by_producer, s->groups.seed ^ 4);
    map_init(&s->store->waiting_offsets.places, s->groups.seed ^ 5);
    added_init(s);
    s->store->rewritten = -1;
    s->store->expiry_ms = INT64_MAX;
    return s;
}

void group_shard_free(struct group_shard *s)
{
    if (s == NULL)
        return;
    write_free(s);
    topics_gone_free(s->store);
    modern_load_free(s->store);
    pieces_load_end(s->store);
    waiting_offsets_free(s->store);
    added_free(s);
    entry_free_all(s);
    while (s->first)
        group_free(s->first);
    map_free(&s->groups);
    deadlines_free(&s->sessions);
    deadlines_free(&s->pendings);
    deadlines_free(&s->rebalances);
    deadlines_free(&s->overdue);
    arena_free(&s->arena);
    arena_free(&s->store->arena);
    bytes_free(&s->store->key);
    bytes_free(&s->store->value);
    bytes_free(&s->store->unpacked);
    memory_free(s);
    mem_free(s->store);
    mem_free(s);
}

void group_shard_loaded(struct group_shard *s, int64_t now_ms)
{
    ASSERT(!s->loaded);
    s->now_ms = now_ms;
    s->loaded = true;
    pieces_load_end(s->store);
    bytes_free(&s->store->unpacked);
    s->store->expiry_ms = now_ms + expire_interval_ms(s);
    s->store->time_off_ms = group_time_ms(s) - now_ms;
    /* Members take several times as much memory as their records. */
    table_assure(s, &s->group_memory, 16 * s->store->aside_bytes);
    members_loaded(s);
    waiting_offsets_loaded(s);
    table_assure(s, &s->group_memory, s->store->waiting_offsets.reserved_bytes);
    table_assure(s, &s->entry_memory, 0);
    share_forget_draws(s->group_memory.share);
    share_forget_draws(s->entry_memory.share);
    topics_gone_loaded(s);
}

bool group_shard_is_loaded(const struct group_shard *s)
{
    return s->loaded;
}

void group_shard_tick(struct group_shard *s, int64_t now_ms, struct group_out *out)
{
    if (!s->loaded)
        return;
    s->now_ms = now_ms;
    expire_look_at_clock(s);
    cycle_tick(s, out);
    members_tick(s, out);
    added_tick(s);
    expire_tick(s);
    evict_tick(s);
}

int64_t group_shard_deadline_ms(const struct group_shard *s)
{
    if (!s->loaded)
        return INT64_MAX;
    int64_t at = min_i64(write_deadline_ms(s->store), s->store->expiry_ms);
    at = min_i64(at, rewrite_deadline_ms(s));
    at = min_i64(at, added_deadline_ms(s));
    at = min_i64(at, evict_deadline_ms(s));
    return min_i64(at, members_deadline_ms(s));
}

void group_shard_resign(struct group_shard *s, struct group_out *out)
{
    cycle_resign(s, out);
    for (struct group *g = s->first, *next; g; g = next) {
        next = g->next;
        members_resign(g, out);
    }
}

/* ---- facts ---- */

void group_shard_stats(const struct group_shard *s, struct group_stats *out)
{
    const struct store *st = s->store;
    *out = s->stats;
    out->groups = s->groups.n;
    out->members = 0;
    for (const struct group *g = s->first; g; g = g->next)
        out->members += g->members_n;
    out->pending_records = st->waiting_n;
    out->memory_bytes = s->bytes + st->waiting_bytes + (uint64_t)share_used(s->entry_memory.share);
}

uint64_t group_shard_live_bytes(const struct group_shard *s)
{
    return s->stats.live_bytes + s->store->entries.live_bytes;
}

static void check_rows(const struct group *g, size_t *committed, uint64_t *live_bytes)
{
    size_t n = 0, live = 0, shown = 0;
    for (const struct offset_row *row = g->first_row; row; row = row->next) {
        n++;
        live += !row->deleted;
        shown += row->has_committed;
        *live_bytes += row->record_bytes;
        ASSERT(row->group == g && row_find(g, row->topic->name, row->partition) == row);
        ASSERT(row->has_committed || row->pending_n > 0);
        ASSERT(row->deleted == (row->record_bytes == 0));
        ASSERT((row->pending_n > 0) == (row->seq > g->shard->store->committed_seq));
        ASSERT(row->pending_n > 0 || !row->deleted); /* a committed tombstone leaves no row */
    }
    ASSERT(n == g->offsets.n && live == g->live_n && shown == g->committed_n);
    *committed += shown;
    size_t in_topics = 0;
    for (const struct topic_row *t = g->first_topic; t; t = t->next)
        for (const struct offset_row *row = t->first; row; row = row->topic_next) {
            ASSERT(row->topic == t);
            in_topics++;
        }
    ASSERT(in_topics == n);
}

void group_shard_check_invariants(const struct group_shard *s)
{
    size_t groups = 0, committed = 0;
    uint64_t bytes = 0, live_bytes = 0;
    for (const struct group *g = s->first; g; g = g->next) {
        groups++;
        bytes += g->bytes;
        live_bytes += g->record_bytes + (g->modern ? g->modern->record_bytes : 0);
        ASSERT(g->in_log == (g->record.p != NULL) && g->in_log == (g->record_bytes > 0));
        ASSERT(group_find(s, g->id) == g);
        check_rows(g, &committed, &live_bytes);
        members_check_invariants(g);
    }
    ASSERT(groups == s->groups.n && bytes == s->bytes);
    ASSERT(share_used(s->group_memory.share) == (int64_t)bytes);
    ASSERT(committed == s->stats.offsets && live_bytes == s->stats.live_bytes);
    write_check_invariants(s);
}
