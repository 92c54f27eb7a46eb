#include "broker/partitions/tier/sweep.h"
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"

#include "base/minmax.h"

/* ---- names that wait for their deletion ---- */

static void garbage_add(struct tier_garbage *g, const char *prefix, struct slice name)
{
    bytes_printf(&g->names, "%s%.*s", prefix, SLICE_FMT(name));
    bytes_add_u8(&g->names, 0);
    g->n++;
}

bool tier_garbage_add(struct broker *b, const char *prefix, const struct tier_entry *entry)
{
    struct tier_garbage *g = &b->partitions.tiering->garbage;
    char name[TIER_NAME_MAX];
    if (g->n + 2 > TIER_GARBAGE_MAX)
        return false;
    for (int copy = 0; copy < (entry->level == TIER_LEVEL_OBJECT ? 1 : 2); copy++) {
        tier_name("", entry, copy, name);
        garbage_add(g, prefix, slice_str(name));
    }
    return true;
}

static void deleted(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    (void)call;
    (void)op;
    b->partitions.tiering->is_due = true;
}

/* A file that cannot be deleted, such as a locked one, must not hold up the others. */
static void garbage_take_turns(struct broker *b, struct tier_garbage *g)
{
    for (struct tier_call *call = g->call; call < g->call + TIER_DELETES_MAX; call++)
        if (!tier_call_is_pending(call) || call->failures == 0)
            return;
    /* The first one stays, and keeps the alarm up. */
    for (struct tier_call *call = g->call + 1; call < g->call + TIER_DELETES_MAX; call++) {
        if (g->n == 0 || b->now_ms - call->begun_ms < TIER_DELETE_TURN_MS)
            continue;
        garbage_add(g, "", slice_str(call->request->name));
        tier_call_cancel(b, call);
    }
}

static void garbage_step(struct broker *b)
{
    struct tier_garbage *g = &b->partitions.tiering->garbage;
    garbage_take_turns(b, g);
    for (struct tier_call *call = g->call; call < g->call + TIER_DELETES_MAX && g->n > 0; call++) {
        if (tier_call_is_pending(call))
            continue;
        const char *name = (const char *)g->names.p + g->at;
        call->done = deleted;
        tier_call_begin(b, call, tier_op_new(TIER_OP_DELETE, name));
        g->at += strlen(name) + 1;
        g->n--;
    }
    if (g->n == 0) {
        bytes_free(&g->names);
        g->at = 0;
    } else if (g->at > g->names.n / 2) {
        memmove(g->names.p, g->names.p + g->at, g->names.n -= g->at);
        g->at = 0;
    }
}

/* Half of the queue is left for commits, which cannot wait. */
static bool garbage_has_room(const struct tiering *all)
{
    return all->garbage.n < TIER_GARBAGE_MAX / 2;
}

bool tier_garbage_is_gone(const struct tiering *all)
{
    for (int i = 0; i < TIER_DELETES_MAX; i++)
        if (tier_call_is_pending(&all->garbage.call[i]))
            return false;
    return all->garbage.n == 0;
}

/* ---- orphans ---- */

/* Only this leader can commit a file of its epoch, and it appends only at the row's end and in the
 * row's next version. No leader of an earlier epoch can commit anything. An object replaces another
 * only while its version is above the row's `erased`, and none below that is committed. */
static bool may_be_committed(const struct tier_leader *l, const struct tier_entry *name)
{
    int32_t epoch = l->partition->leader_epoch;
    uint64_t erased = (uint64_t)l->row.erased;
    if (name->level == TIER_LEVEL_OBJECT && name->version < erased)
        return false;
    bool is_passed = name->level == TIER_LEVEL_OBJECT
                         ? name->first < l->row.end && name->version == erased
                         : name->version <= l->row.version;
    return name->leader_epoch > epoch || (name->leader_epoch == epoch && !is_passed);
}

enum tier_result tier_sweep_keeps(struct broker *b, struct tier_leader *l,
                                  const struct tier_entry *name)
{
    struct tier_asker a;
    if (may_be_committed(l, name))
        return TIER_FOUND;
    tier_asker_init(&a, b, l->partition);
    return tier_needs(&a.source, &l->row, name);
}

void tier_sweep_cancel(struct broker *b, const struct tier_leader *l)
{
    struct tier_sweep *s = &b->partitions.tiering->sweep;
    if (s->leader != l)
        return;
    tier_listing_end(b, &s->listing);
    s->leader = NULL;
}

/* An outdated row would make needed objects look like orphans. Its root is then missing, or the
 * local start is above its end. */
static enum tier_result row_is_current(struct broker *b, struct tier_leader *l)
{
    struct tier_entry root = tier_entry_of_row(&l->row);
    struct tier_asker a;
    struct tier_cached *c;
    if (l->is_detached)
        return TIER_FAILED;
    tier_asker_init(&a, b, l->partition);
    return root.block_bytes ? tier_cache_get(&a, &root, &root, &c) : TIER_FOUND;
}

/* Returns TIER_NONE when all names have been examined. */
static enum tier_result sweep_names(struct broker *b, struct tier_sweep *s)
{
    struct tiering *all = b->partitions.tiering;
    for (int i = 0; garbage_has_room(all); i++) {
        struct tier_entry entry;
        struct slice name;
        if (i == TIER_SWEEP_STEP) {
            tier_cache_await(b, s->leader->partition);
            break;
        }
        enum tier_result result = tier_listing_peek(b, &s->listing, &name);
        if (result == TIER_FOUND)
            result = row_is_current(b, s->leader);
        if (result != TIER_FOUND)
            return result;
        if (tier_name_parse(name, &entry)) {
            result = tier_sweep_keeps(b, s->leader, &entry);
            s->has_undecided |= may_be_committed(s->leader, &entry);
        }
        if (result == TIER_WAIT || result == TIER_FAILED)
            return result;
        if (result == TIER_NONE)
            garbage_add(&all->garbage, s->listing.prefix, name);
        all->counters.orphans += result == TIER_NONE;
        tier_listing_pass(&s->listing);
    }
    return TIER_WAIT;
}

static void sweep_begin(struct broker *b, struct tier_sweep *s)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_leader *l = TAILQ_FIRST(&all->leaders);
    while (l && (l->sweep_ms > b->now_ms || l->is_detached))
        l = TAILQ_NEXT(l, link);
    if (!l)
        return;
    TAILQ_REMOVE(&all->leaders, l, link); /* the others come first next time */
    TAILQ_INSERT_TAIL(&all->leaders, l, link);
    l->sweep_ms = b->now_ms + all->config.sweep_ms;
    s->leader = l;
    s->version = l->row.version;
    s->settled = l->erase.settled;
    s->has_undecided = false;
    tier_listing_begin(b, &s->listing, l->prefix);
}

static void sweep_step(struct broker *b, bool is_tick)
{
    struct tier_sweep *s = &b->partitions.tiering->sweep;
    if (!s->leader && is_tick)
        sweep_begin(b, s);
    /* Ends at the latest with the next sweep, which waits for its first page. */
    for (enum tier_result result; s->leader && (result = sweep_names(b, s)) != TIER_WAIT;) {
        struct tier_leader *l = s->leader;
        l->is_swept = result == TIER_NONE && l->row.version == s->version && !s->has_undecided;
        if (result == TIER_NONE && s->settled > l->erase.listed && s->settled <= l->erase.settled) {
            l->erase.listed = s->settled;
            tier_wake(b, l);
        }
        if (result == TIER_FAILED)
            l->sweep_ms = min_i64(l->sweep_ms, b->now_ms + TIER_IDLE_MS);
        tier_sweep_cancel(b, l);
        sweep_begin(b, s);
    }
}

/* ---- removed topics ---- */

static struct slice key_of(const struct topic_id *topic)
{
    return slice_of(topic->bytes, sizeof topic->bytes);
}

/* The last pass waits for uploads that were in flight when the topic was removed. */
static void purge_begin(struct broker *b, struct tier_purge *purge)
{
    const struct tiering *all = b->partitions.tiering;
    char prefix[TIER_PREFIX_MAX];
    if (b->view->tier_purges_n == 0 && purge->begun.n > 0) {
        map_free(&purge->begun);
        map_init(&purge->begun, 0);
    }
    for (size_t i = 0; i < b->view->tier_purges_n; i++) {
        const struct view_tier_purge *row = &b->view->tier_purge[i];
        purge->is_final = b->early_ms - row->removed_ms >= all->config.purge_ms;
        /* A further pass would find what is still being deleted. */
        if (map_get(&purge->begun, key_of(&row->topic)) &&
            (!purge->is_final || !tier_garbage_is_gone(all)))
            continue;
        purge->topic = row->topic;
        purge->found_any = false;
        tier_prefix(b->view->cluster_id, &row->topic, -1, prefix);
        tier_listing_begin(b, &purge->listing, prefix);
        return;
    }
}

static bool is_tier_file(struct slice name)
{
    struct tier_entry entry;
    return slice_take_int(&name, INT32_MAX) >= 0 && slice_take(&name, "/") &&
           tier_name_parse(name, &entry);
}

static void purge_step(struct broker *b, bool is_tick)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_purge *purge = &all->purge;
    enum tier_result result = TIER_WAIT;
    struct slice name;
    if (!purge->listing.prefix[0] && is_tick && !purge->is_finished &&
        b->view->controller == b->config.node_id)
        purge_begin(b, purge);
    while (purge->listing.prefix[0] && garbage_has_room(all) &&
           (result = tier_listing_peek(b, &purge->listing, &name)) == TIER_FOUND) {
        if (is_tier_file(name)) {
            garbage_add(&all->garbage, purge->listing.prefix, name);
            purge->found_any = true;
        }
        tier_listing_pass(&purge->listing);
    }
    if (result != TIER_NONE)
        return;
    tier_listing_end(b, &purge->listing);
    map_put(&purge->begun, key_of(&purge->topic), purge);
    purge->is_finished = purge->is_final && !purge->found_any;
    all->has_ready |= purge->is_finished;
}

/* Later sweeps find again what is still to be deleted. */
static void deletions_end(struct broker *b)
{
    struct tiering *all = b->partitions.tiering;
    for (int i = 0; i < TIER_DELETES_MAX; i++)
        tier_call_cancel(b, &all->garbage.call[i]);
    bytes_free(&all->garbage.names);
    all->garbage.at = all->garbage.n = 0;
    tier_sweep_cancel(b, all->sweep.leader);
    tier_listing_end(b, &all->purge.listing);
}

void tier_sweep_step(struct broker *b, bool is_tick)
{
    const struct tier_census *census = &b->partitions.tiering->census;
    if (census->twin[0])
        deletions_end(b);
    if (!tier_is_usable(b) || !census->is_alone)
        return;
    purge_step(b, is_tick);
    sweep_step(b, is_tick);
    garbage_step(b);
}

void tier_sweep_free(struct broker *b)
{
    deletions_end(b);
    map_free(&b->partitions.tiering->purge.begun);
}
