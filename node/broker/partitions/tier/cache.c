#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/damage.h"

#include "base/minmax.h"
#include "tier/ids.h"

#include <openssl/sha.h>
#include <stdio.h>

static struct tier_pool *pool_of(struct tiering *all, const struct tier_entry *entry)
{
    return entry->level == TIER_LEVEL_PIECE ? &all->pieces : &all->index;
}

static uint64_t limit_of(const struct tiering *all, const struct tier_pool *pool)
{
    uint64_t index = all->config.cache_bytes / 8;
    if (pool == &all->pieces)
        return all->config.cache_bytes - index;
    return index > TIER_INDEX_LEAST_BYTES ? index : TIER_INDEX_LEAST_BYTES;
}

static uint64_t charge_of(const struct tier_entry *entry)
{
    return entry->block_bytes + sizeof(struct tier_cached);
}

static struct tier_cached_key key_of(const struct partition *p, const struct tier_entry *entry)
{
    struct tier_cached_key key = {.partition = *plog_id(p->log)};
    _Static_assert(sizeof key == 16 + 4 + TIER_DIGEST_BYTES, "the key has no padding");
    memcpy(key.digest, entry->digest, sizeof key.digest);
    return key;
}

static struct partition *partition_of(struct broker *b, const struct tier_cached *c)
{
    return tier_partition_by_id(b, &c->key.partition);
}

static struct tier_blocks *list_of(const struct tier_cached *c)
{
    return c->is_done ? &c->pool->done : &c->pool->blocks;
}

static struct tier_cached *block_find(struct tiering *all, const struct partition *p,
                                      const struct tier_entry *entry)
{
    struct tier_cached_key key = key_of(p, entry);
    return map_get(&all->cache, slice_of(&key, sizeof key));
}

static void block_touch(const struct broker *b, struct tier_cached *c)
{
    c->used_ms = b->now_ms;
    TAILQ_REMOVE(list_of(c), c, link);
    TAILQ_INSERT_TAIL(list_of(c), c, link);
}

static void block_free(struct broker *b, struct tier_cached *c)
{
    struct tiering *all = b->partitions.tiering;
    all->downloads_n -= !c->bytes && c->damaged_n == 0;
    tier_call_cancel(b, &c->call);
    map_remove(&all->cache, slice_of(&c->key, sizeof c->key));
    TAILQ_REMOVE(list_of(c), c, link);
    c->pool->bytes -= charge_of(&c->entry);
    c->pool->done_bytes -= c->is_done ? charge_of(&c->entry) : 0;
    all->pieces.bytes -= c->reserved_bytes;
    buf_unref(c->bytes);
    mem_free(c);
}

static struct tier_cached *block_new(struct broker *b, const struct partition *p,
                                     const struct tier_entry *entry)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_pool *pool = pool_of(all, entry);
    struct tier_cached *c = MEM_NEW(struct tier_cached);
    c->key = key_of(p, entry);
    c->entry = *entry;
    c->pool = pool;
    c->used_ms = b->now_ms;
    map_put(&all->cache, slice_of(&c->key, sizeof c->key), c);
    TAILQ_INSERT_TAIL(&pool->blocks, c, link);
    pool->bytes += charge_of(entry);
    return c;
}

/* ---- readers that wait ---- */

static void awaited_tell(struct broker *b, struct partition *p)
{
    tier_cache_forget_partition(p);
    partition_note(b, p, CHANGED_TIER);
    if (p->tier)
        tier_wake(b, p->tier);
}

static void poll_fire(struct broker *b, struct broker_timer *timer)
{
    struct tiering *all = OWNER_OF(timer, struct tiering, poll);
    while (!LIST_EMPTY(&all->awaited))
        awaited_tell(b, LIST_FIRST(&all->awaited));
}

void tier_cache_await(struct broker *b, struct partition *p)
{
    struct tiering *all = b->partitions.tiering;
    if (!p->awaits_tier)
        LIST_INSERT_HEAD(&all->awaited, p, tier_link);
    p->awaits_tier = true;
    all->poll.fire = poll_fire;
    if (!broker_timer_is_set(&all->poll))
        broker_timer_set(b, &all->poll, TIER_POLL_MS);
}

void tier_cache_forget_partition(struct partition *p)
{
    if (p->awaits_tier)
        LIST_REMOVE(p, tier_link);
    p->awaits_tier = false;
}

/* ---- downloads ---- */

/* Roots and pages have two copies, which are tried in turn. */
static void name_of(const struct broker *b, const struct tier_cached *c, char out[TIER_NAME_MAX])
{
    char prefix[TIER_PREFIX_MAX];
    struct topic_id topic;
    memcpy(topic.bytes, c->key.partition.topic, sizeof topic.bytes);
    tier_prefix(b->view->cluster_id, &topic, c->key.partition.partition, prefix);
    tier_name(prefix, &c->object, c->object.level != TIER_LEVEL_OBJECT && c->call.failures % 2,
              out);
}

bool tier_cache_is_replaced(struct broker *b, struct partition *p, const struct tier_entry *entry)
{
    struct tier_asker a;
    if (!p || !p->tier || entry->level == TIER_LEVEL_ROOT ||
        (entry->level == TIER_LEVEL_OBJECT && !view_erased(p->topic->view, p->index)))
        return false;
    tier_asker_init(&a, b, p);
    return tier_needs(&a.source, &p->tier->row, entry) == TIER_NONE;
}

static void download_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    struct tier_cached *c = OWNER_OF(call, struct tier_cached, call);
    /* It may never succeed, and so must not keep the downloads of intact blocks waiting. */
    if ((op->status == TIER_MISSING || op->status == TIER_DAMAGED) && c->damaged_n++ == 0)
        b->partitions.tiering->downloads_n--;
    c->missing_n = op->status == TIER_MISSING ? c->missing_n + 1 : 0;
    if (c->damaged_n >= TIER_DAMAGE_FAILURES &&
        !tier_cache_is_replaced(b, partition_of(b, c), &c->object))
        tier_damage_note(b, partition_of(b, c), &c->entry, &c->object, op, c->missing_n >= 2);
    name_of(b, c, call->request->name);
}

/* Keeps the piece, or the bucket of IDs, that has arrived with this footer. If that is damaged, its
 * own download will report it. */
static void extra_take(struct broker *b, struct partition *p, const struct tier_cached *footer,
                       const struct tier_op *op)
{
    struct tier_block block;
    struct tier_entry entry;
    uint8_t digest[TIER_DIGEST_BYTES];
    bool is_piece = op->position == 0;
    if (!tier_block_open(buf_bytes(footer->bytes), &block) || block.entries_n == 0)
        return;
    if (is_piece)
        entry = tier_entry_cut(tier_block_entry(&block, 0), footer->entry.end);
    else if (!tier_ids_bucket(&block, 0, &entry))
        return;
    if (entry.position < op->position ||
        (uint64_t)entry.position + entry.block_bytes > footer->entry.position ||
        block_find(b->partitions.tiering, p, &entry))
        return;
    const uint8_t *bytes = op->body->data + (entry.position - op->position);
    SHA256(bytes, entry.block_bytes, digest);
    if (memcmp(digest, entry.digest, sizeof digest) != 0)
        return;
    struct tier_cached *c = block_new(b, p, &entry);
    c->object = footer->object;
    c->bytes = buf_from(bytes, entry.block_bytes);
    c->kept_until_ms = is_piece ? b->now_ms + TIER_UNREAD_KEPT_MS : 0;
    c->was_awaited = footer->was_awaited;
    tier_damage_heal(b, p, &entry);
}

static void download_done(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_cached *c = OWNER_OF(call, struct tier_cached, call);
    struct partition *p = partition_of(b, c);
    b->partitions.tiering->downloads_n -= c->damaged_n == 0;
    b->partitions.tiering->pieces.bytes -= c->reserved_bytes;
    c->reserved_bytes = 0;
    c->bytes = op->unverified_bytes
                   ? buf_from(op->body->data + op->unverified_bytes, c->entry.block_bytes)
                   : buf_ref(op->body);
    c->used_ms = b->now_ms;
    if (c->entry.level == TIER_LEVEL_PIECE) {
        c->kept_until_ms = b->now_ms + TIER_UNREAD_KEPT_MS;
    } else if (!tier_block_is_valid(buf_bytes(c->bytes), c->entry.level)) {
        tier_op_fail(op, TIER_DAMAGED, "it has a format that this release cannot read");
        tier_damage_note(b, p, &c->entry, &c->object, op, false);
        c->bytes->n = 0; /* it does not open, and is not downloaded again and again */
        return;
    }
    tier_damage_heal(b, p, &c->entry);
    if (p && op->unverified_bytes)
        extra_take(b, p, c, op);
    if (p && p->awaits_tier)
        awaited_tell(b, p);
}

static bool is_evictable(const struct broker *b, const struct tier_cached *c)
{
    bool is_left = c->is_begun && b->now_ms - c->used_ms >= TIER_BEGUN_KEPT_MS;
    return c->bytes && c->used_ms < b->now_ms && (is_left || c->kept_until_ms <= b->now_ms);
}

/* Pieces that were read to their end go first. Returns false if the rest are all in use. */
static bool make_room(struct broker *b, struct tier_pool *pool, uint64_t size_bytes)
{
    uint64_t limit = limit_of(b->partitions.tiering, pool);
    for (int pass = 0; pass < 2; pass++) {
        struct tier_cached *c = TAILQ_FIRST(pass == 0 ? &pool->done : &pool->blocks), *next;
        for (; c && pool->bytes + size_bytes > limit; c = next) {
            next = TAILQ_NEXT(c, link);
            if (is_evictable(b, c))
                block_free(b, c);
        }
    }
    return pool->bytes + size_bytes <= limit || pool->bytes == 0;
}

/* Half of the memory is left for readers that wait. */
static bool fits_ahead(const struct tiering *all, uint64_t size_bytes)
{
    const struct tier_pool *pool = &all->pieces;
    return pool->bytes - pool->done_bytes + size_bytes <= limit_of(all, pool) / 2;
}

/* A quarter of the downloads is left for readers that wait and do not yield. A reader needs several
 * index blocks at once, so those are admitted even without room. */
static bool may_download(const struct tier_asker *a, const struct tier_entry *entry)
{
    struct tiering *all = a->b->partitions.tiering;
    uint32_t left = a->is_ahead || a->yields ? TIER_DOWNLOADS_MAX / 4 : 0;
    if (a->only_looks || all->downloads_n + left >= TIER_DOWNLOADS_MAX ||
        (a->is_ahead && !fits_ahead(all, charge_of(entry))))
        return false;
    return make_room(a->b, pool_of(all, entry), charge_of(entry)) ||
           entry->level != TIER_LEVEL_PIECE || (a->is_urgent && !a->is_ahead);
}

/* Extends the request for a footer towards the object's start. Its batches come first. */
static void extra_include(const struct tier_asker *a, struct tier_cached *c, struct tier_op *op)
{
    struct tiering *all = a->b->partitions.tiering;
    bool is_piece = a->extra == TIER_EXTRA_PIECE;
    if (a->extra == TIER_EXTRA_NONE || c->entry.level != TIER_LEVEL_OBJECT ||
        c->entry.size_bytes < 0 || c->entry.size_bytes > all->config.piece_bytes)
        return;
    int64_t extra_bytes = c->entry.position - (is_piece ? 0 : c->entry.size_bytes);
    uint64_t charge = (uint64_t)extra_bytes + sizeof *c;
    if (extra_bytes <= 0 ||
        extra_bytes + c->entry.block_bytes >
            (is_piece ? TIER_SMALL_OBJECT_BYTES : TIER_SMALL_IDS_BYTES) ||
        (a->is_ahead && !fits_ahead(all, charge)) || !make_room(a->b, &all->pieces, charge))
        return;
    c->reserved_bytes = (uint32_t)charge;
    all->pieces.bytes += charge;
    op->unverified_bytes = (uint32_t)extra_bytes;
    op->size_bytes += op->unverified_bytes;
    op->position -= op->unverified_bytes;
}

static struct tier_cached *download(const struct tier_asker *a, const struct tier_entry *entry,
                                    const struct tier_entry *object)
{
    struct tier_cached *c = block_new(a->b, a->partition, entry);
    struct tier_op *op = tier_op_new(TIER_OP_GET, "");
    c->object = *object;
    c->call = (struct tier_call){.done = download_done, .failed = download_failed};
    name_of(a->b, c, op->name);
    tier_op_select_block(op, entry);
    extra_include(a, c, op);
    a->b->partitions.tiering->downloads_n++;
    tier_call_begin(a->b, &c->call, op);
    return c;
}

/* A reader that gets no download of its own fails when those that are in its way do. */
static bool is_overdue(const struct broker *b, const struct tier_cached *c)
{
    struct tier_call *call = TAILQ_FIRST(&b->partitions.tiering->calls);
    for (; call && !c; call = TAILQ_NEXT(call, link))
        if (call->done == download_done && OWNER_OF(call, struct tier_cached, call)->damaged_n == 0)
            c = OWNER_OF(call, struct tier_cached, call);
    return c && b->now_ms - c->call.begun_ms >= TIER_READ_ERROR_MS;
}

/* The same content may be stored under another name, while the file that was asked for is gone. */
static bool fails_at_other_name(const struct tier_cached *c, const struct tier_entry *object)
{
    return !c->bytes && c->call.failures > 0 && !tier_name_eq(&c->object, object);
}

enum tier_result tier_cache_get(const struct tier_asker *a, const struct tier_entry *entry,
                                const struct tier_entry *object, struct tier_cached **out)
{
    struct broker *b = a->b;
    struct tiering *all = b->partitions.tiering;
    struct tier_cached *c = *out = block_find(all, a->partition, entry);
    if (c && fails_at_other_name(c, object))
        c->is_misnamed = true; /* not freed here, because its own callback may be the caller */
    if (!c && !all->config.has_store)
        return TIER_FAILED;
    if (!c && may_download(a, entry))
        c = *out = download(a, entry, object);
    if (c) {
        block_touch(b, c);
        c->was_awaited |= !c->bytes && !a->is_ahead;
    }
    if (c && c->bytes)
        return TIER_FOUND;
    if (!a->is_ahead)
        tier_cache_await(b, a->partition);
    return is_overdue(b, c) ? TIER_FAILED : TIER_WAIT;
}

/* The partition's next download that has failed. Begin with NULL. */
static const struct tier_cached *next_failing(const struct broker *b, const struct partition *p,
                                              const struct tier_cached *after)
{
    struct tier_call *call =
        after ? TAILQ_NEXT(&after->call, link) : TAILQ_FIRST(&b->partitions.tiering->calls);
    for (; call; call = TAILQ_NEXT(call, link)) {
        if (call->done != download_done || call->failures == 0)
            continue;
        const struct tier_cached *c = OWNER_OF(call, struct tier_cached, call);
        if (memcmp(&c->key.partition, plog_id(p->log), sizeof c->key.partition) == 0)
            return c;
    }
    return NULL;
}

void tier_cache_cancel(struct broker *b, const struct partition *p, struct tier_gap gap)
{
    for (struct tier_call *call = TAILQ_FIRST(&b->partitions.tiering->calls), *next; call;
         call = next) {
        next = TAILQ_NEXT(call, link);
        struct tier_cached *c =
            call->done == download_done ? OWNER_OF(call, struct tier_cached, call) : NULL;
        if (c && c->object.first < gap.end && gap.first < c->object.end &&
            memcmp(&c->key.partition, plog_id(p->log), sizeof c->key.partition) == 0)
            block_free(b, c);
    }
}

bool tier_cache_is_lost(const struct broker *b, const struct partition *p, int64_t offset)
{
    for (const struct tier_cached *c = NULL; (c = next_failing(b, p, c));)
        if (c->damaged_n >= TIER_DAMAGE_FAILURES && c->entry.first <= offset &&
            offset < c->entry.end)
            return true;
    return false;
}

const char *tier_cache_failure(const struct broker *b, const struct partition *p)
{
    const struct tier_cached *c = next_failing(b, p, NULL);
    if (!b->partitions.tiering->config.has_store)
        return "the partition's leader has no tier-store";
    if (c)
        return c->call.request->message;
    return p->tier && p->tier->is_detached ? "the leader is searching for the partition's manifest"
                                           : "it has not responded in time";
}

static enum tier_result source_get(void *arg, const struct tier_entry *entry, struct slice *out)
{
    struct tier_asker *a = arg;
    struct tier_cached *c;
    enum tier_result result = tier_cache_get(a, entry, entry, &c);
    if (entry->level == TIER_LEVEL_OBJECT) {
        a->object = *entry;
        a->footer = c;
    }
    if (result == TIER_FOUND)
        *out = buf_bytes(c->bytes);
    return result;
}

void tier_asker_init(struct tier_asker *a, struct broker *b, struct partition *p)
{
    *a = (struct tier_asker){.source = {source_get, a}, .b = b, .partition = p};
}

struct tier_cached *tier_cache_add(struct broker *b, const struct partition *p,
                                   const struct tier_entry *entry, struct buf *bytes)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_cached *c = block_find(all, p, entry);
    if (c && c->bytes) {
        block_touch(b, c);
        return c;
    }
    if (c)
        block_free(b, c);
    (void)make_room(b, pool_of(all, entry), charge_of(entry));
    c = block_new(b, p, entry);
    c->bytes = buf_ref(bytes);
    tier_cache_release(c);
    return c;
}

void tier_cache_release(struct tier_cached *piece)
{
    piece->kept_until_ms = 0;
    if (piece->is_done)
        return;
    TAILQ_REMOVE(list_of(piece), piece, link);
    piece->is_done = true;
    TAILQ_INSERT_TAIL(list_of(piece), piece, link);
    piece->pool->done_bytes += charge_of(&piece->entry);
}

static void list_expire(struct broker *b, struct tier_blocks *list, bool all)
{
    for (struct tier_cached *c = TAILQ_FIRST(list), *next; c; c = next) {
        bool has_failed = !c->bytes && c->call.failures > 0;
        next = TAILQ_NEXT(c, link);
        if (all || (has_failed && c->is_misnamed) ||
            b->now_ms - c->used_ms >= (c->is_done || has_failed ? TIER_DONE_MS : TIER_IDLE_MS))
            block_free(b, c);
    }
}

static void pool_expire(struct broker *b, struct tier_pool *pool, bool all)
{
    list_expire(b, &pool->blocks, all);
    list_expire(b, &pool->done, all);
}

/* A download of a whole object would bring its piece later. */
static void list_drop_erased(struct broker *b, struct tier_blocks *list)
{
    for (struct tier_cached *c = TAILQ_FIRST(list), *next; c; c = next) {
        next = TAILQ_NEXT(c, link);
        if (c->entry.level != TIER_LEVEL_PIECE && c->reserved_bytes == 0)
            continue;
        const struct partition *p = partition_of(b, c);
        if (!p || view_erased(p->topic->view, p->index))
            block_free(b, c);
    }
}

void tier_cache_drop_erased(struct broker *b)
{
    list_drop_erased(b, &b->partitions.tiering->pieces.blocks);
    list_drop_erased(b, &b->partitions.tiering->pieces.done);
    list_drop_erased(b, &b->partitions.tiering->index.blocks);
}

void tier_cache_tick(struct broker *b)
{
    pool_expire(b, &b->partitions.tiering->pieces, false);
    pool_expire(b, &b->partitions.tiering->index, false);
}

void tier_cache_free(struct broker *b)
{
    pool_expire(b, &b->partitions.tiering->pieces, true);
    pool_expire(b, &b->partitions.tiering->index, true);
    map_free(&b->partitions.tiering->cache);
    while (!LIST_EMPTY(&b->partitions.tiering->awaited))
        tier_cache_forget_partition(LIST_FIRST(&b->partitions.tiering->awaited));
    broker_timer_stop(b, &b->partitions.tiering->poll);
}
