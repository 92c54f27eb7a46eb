#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/steps.h"

#include "base/codec.h"
#include "base/minmax.h"

#include <stdio.h>

/* What the whole name of a partition's file tells. */
struct file_name {
    struct topic_id topic;
    int32_t index;
    struct partition *partition; /* NULL: this node has no replica */
    struct tier_entry entry;
};

/* `name` follows the cluster's directory. */
static bool file_name_parse(struct broker *b, struct slice name, struct file_name *out)
{
    struct plog_id id = {0};
    size_t n, digits = 2 * sizeof id.topic;
    if (name.n < digits || !hex_get(slice_of(name.p, digits), id.topic, sizeof id.topic, &n))
        return false;
    name = slice_from(name, digits);
    id.partition = slice_take(&name, "/") ? (int32_t)slice_take_int(&name, INT32_MAX) : -1;
    if (id.partition < 0 || !slice_take(&name, "/"))
        return false;
    *out = (struct file_name){.index = id.partition, .partition = tier_partition_by_id(b, &id)};
    memcpy(out->topic.bytes, id.topic, sizeof id.topic);
    return tier_name_parse(name, &out->entry);
}

static bool was_tiered(const struct view_topic *t)
{
    return !t->tiering.on && tier_was_used(t);
}

/* An unknown topic may be one that the catalogue has lost, but a deleted one never returns, because
 * a restore assigns new IDs. After a change of history, the catalogue may have missed that tiering
 * was turned on again. Otherwise, the leader knows that before the first upload of its epoch. */
static bool is_stray(const struct broker *b, const struct view_topic *t, const struct file_name *f)
{
    const struct partition *p = f->partition;
    if (!t || t->deleted)
        return t && b->view->controller == b->config.node_id;
    if (!p || !p->lead || p->tier || !was_tiered(t) || view_history(t, f->index).n > 0 ||
        f->entry.leader_epoch > p->leader_epoch)
        return false;
    int64_t last = max_i64(f->entry.first, f->entry.end - 1); /* a name has no end */
    return f->entry.level != TIER_LEVEL_OBJECT || last < plog_start_offset(p->log) ||
           (last < p->high_watermark && plog_epoch_at(p->log, last) <= f->entry.leader_epoch);
}

/* ---- names that wait for their deletion ---- */

static void garbage_add(struct tier_garbage *g, const char *prefix, struct slice name, int64_t end)
{
    bytes_printf(&g->names, "%s%.*s", prefix, SLICE_FMT(name));
    bytes_add_u8(&g->names, 0);
    bytes_add(&g->names, &end, sizeof end);
    g->n++;
}

static const char *garbage_take(const struct bytes *names, size_t *at, int64_t *end)
{
    const char *name = (const char *)names->p + *at;
    *at += strlen(name) + 1;
    memcpy(end, names->p + *at, sizeof *end);
    *at += sizeof *end;
    return name;
}

static void deletion_cancel(struct broker *b, struct tier_deletion *d)
{
    tier_call_cancel(b, &d->probe.call);
    tier_call_cancel(b, &d->call);
}

bool tier_garbage_add(struct broker *b, const char *prefix, const struct tier_entry *entry)
{
    struct tier_garbage *g = &b->partitions.tiering->garbage;
    char name[TIER_NAME_MAX];
    if (g->n + 2 > TIER_GARBAGE_MAX)
        return false;
    for (int copy = 0; copy < (entry->level == TIER_LEVEL_OBJECT ? 1 : 2); copy++) {
        tier_name("", entry, copy, name);
        garbage_add(g, prefix, slice_str(name), entry->has_excess ? 0 : entry->end);
    }
    return true;
}

/* How long a request that has timed out may take to have its effect. */
static int64_t latest_effect_ms(const struct tiering *all)
{
    return min_i64(TIER_IDLE_MS, max_i64(all->config.sweep_ms, TIER_SETTLE_MS));
}

static bool is_file_of(const struct tier_leader *l, struct slice name, bool includes_roots)
{
    return slice_take(&name, l->prefix) && (includes_roots || !slice_take(&name, TIER_ROOTS));
}

void tier_garbage_spare(struct broker *b, struct tier_leader *l, bool spares_roots)
{
    struct tier_garbage *g = &b->partitions.tiering->garbage;
    struct bytes queued = g->names;
    size_t at = g->at, n = g->n;
    g->names = (struct bytes){0};
    g->at = g->n = 0;
    for (; n > 0; n--) {
        int64_t end;
        struct slice name = slice_str(garbage_take(&queued, &at, &end));
        if (!is_file_of(l, name, spares_roots))
            garbage_add(g, "", name, end);
    }
    bytes_free(&queued);
    for (struct tier_deletion *d = g->deletion; d < g->deletion + TIER_DELETES_MAX; d++) {
        const struct tier_call *call = &d->call;
        if (!call->request || !is_file_of(l, slice_str(call->request->name), spares_roots))
            continue;
        if (call->id && is_file_of(l, slice_str(call->request->name), false))
            l->deleted_ms = b->now_ms;
        deletion_cancel(b, d);
    }
    l->is_swept = false;
    l->erase.listed = 0;
    l->sweep_ms = min_i64(l->sweep_ms, b->now_ms);
}

/* A deletion cannot be withdrawn. Readers wait for the manifest, so it waits only for the usual
 * delay. A still later deletion causes another rebuild, which finds all other copies in place. */
int64_t tier_garbage_reclaim(struct broker *b, struct tier_leader *l, int64_t end)
{
    tier_garbage_spare(b, l, false);
    int64_t last_ms = max_i64(l->deleted_ms, l->inherited_ms);
    if (last_ms == 0)
        return 0;
    l->at_risk_until_ms = last_ms + latest_effect_ms(b->partitions.tiering);
    l->at_risk_end = max_i64(l->at_risk_end, end);
    return last_ms + TIER_SETTLE_MS;
}

static void deletion_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    struct tier_leader *l = TAILQ_FIRST(&b->partitions.tiering->leaders);
    (void)call;
    for (; l && op->status != TIER_DENIED; l = TAILQ_NEXT(l, link))
        if (is_file_of(l, slice_str(op->name), false))
            l->deleted_ms = b->now_ms;
}

static void deleted(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    (void)call;
    (void)op;
    b->partitions.tiering->is_due = true;
}

/* For a file without a tier_leader. An object of a live topic is examined again with its end. */
static enum tier_result stray_confirm(struct broker *b, struct tier_deletion *d)
{
    struct slice name = slice_from(slice_str(d->call.request->name), b->view->cluster_id.n + 1);
    struct file_name f;
    if (!file_name_parse(b, name, &f) || f.entry.level != TIER_LEVEL_OBJECT)
        return TIER_FOUND;
    const struct view_topic *t = view_topic_by_id(b->view, &f.topic);
    if (!t || t->deleted)
        return TIER_FOUND;
    f.entry.end = d->object.end;
    if (!is_stray(b, t, &f))
        return TIER_NONE;
    return tier_confirm_end(b, d) ? TIER_FOUND : TIER_WAIT;
}

/* An object that must stay is left to a later sweep. */
static bool deletion_is_ready(struct broker *b, struct tier_call *call)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_deletion *d = OWNER_OF(call, struct tier_deletion, call);
    struct tier_leader *l = d->leader;
    enum tier_result result = l ? tier_confirm_replacements(b, d) : stray_confirm(b, d);
    if (result != TIER_NONE)
        return result == TIER_FOUND;
    deletion_cancel(b, d);
    all->is_due = true;
    if (!l)
        return false;
    l->is_swept = false;
    l->erase.listed = 0;
    l->sweep_ms = min_i64(l->sweep_ms, b->now_ms + TIER_REINDEX_PAUSE_MOST_MS);
    all->sweep.keeps_orphans |= all->sweep.leader == l;
    return false;
}

static void deletion_begin(struct broker *b, struct tier_garbage *g, struct tier_deletion *d)
{
    struct file_name file;
    int64_t end;
    const char *name = garbage_take(&g->names, &g->at, &end);
    g->n--;
    *d = (struct tier_deletion){
        .call = {.done = deleted, .failed = deletion_failed, .is_ready = deletion_is_ready}};
    if (file_name_parse(b, slice_from(slice_str(name), b->view->cluster_id.n + 1), &file) &&
        file.partition && file.entry.level == TIER_LEVEL_OBJECT) {
        d->leader = file.partition->tier;
        d->object = file.entry;
        d->object.end = end;
    }
    tier_call_begin(b, &d->call, tier_op_new(TIER_OP_DELETE, name));
}

/* A file that cannot be deleted, such as a locked one, must not hold up the others. */
static void garbage_take_turns(struct broker *b, struct tier_garbage *g)
{
    for (struct tier_deletion *d = g->deletion; d < g->deletion + TIER_DELETES_MAX; d++)
        if (!tier_call_is_pending(&d->call) || (d->call.failures == 0 && d->call.id))
            return;
    /* The first one stays, and keeps the alarm up. */
    for (struct tier_deletion *d = g->deletion + 1; d < g->deletion + TIER_DELETES_MAX; d++) {
        if (g->n == 0 || b->now_ms - d->call.begun_ms < TIER_DELETE_TURN_MS)
            continue;
        garbage_add(g, "", slice_str(d->call.request->name), d->object.end);
        deletion_cancel(b, d);
    }
}

static void garbage_step(struct broker *b)
{
    struct tier_garbage *g = &b->partitions.tiering->garbage;
    garbage_take_turns(b, g);
    for (struct tier_deletion *d = g->deletion; d < g->deletion + TIER_DELETES_MAX; d++)
        while (g->n > 0 && !tier_call_is_pending(&d->call))
            deletion_begin(b, g, d);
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
        if (tier_call_is_pending(&all->garbage.deletion[i].call))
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
    bytes_free(&s->orphans);
    *s = (struct tier_sweep){0};
}

/* An outdated row would make needed objects look like orphans. Its root is then missing, or the
 * local start is above its end. */
static enum tier_result row_is_current(struct broker *b, struct tier_leader *l)
{
    struct tier_entry root = tier_entry_of_row(&l->row);
    struct tier_asker a;
    struct tier_cached *c;
    if (l->is_detached || l->needs_reindex)
        return TIER_FAILED;
    tier_asker_init(&a, b, l->partition);
    return root.block_bytes ? tier_cache_get(&a, &root, &root, &c) : TIER_FOUND;
}

static void orphans_release(struct tiering *all, struct tier_sweep *s)
{
    for (size_t at = 0; s->orphans_n > 0; s->orphans_n--) {
        struct slice name = slice_str((const char *)s->orphans.p + at);
        garbage_add(&all->garbage, s->listing.prefix, name, 0);
        all->counters.orphans++;
        at += name.n + 1;
    }
    s->orphans.n = 0;
}

/* An orphan may be the last copy of records whose object is missing, such as the object that an
 * erasure had replaced before the store went back in time. So orphans wait until the listing has
 * shown the needed files. */
static void orphan_add(struct tiering *all, struct tier_sweep *s, const struct tier_entry *entry,
                       struct slice name)
{
    if (entry->level == TIER_LEVEL_OBJECT && entry->first < s->lost_end) {
        s->keeps_orphans = true;
        return;
    }
    if (s->orphans_n == TIER_ORPHANS_MAX && !s->is_repeated) {
        s->has_more_orphans = true;
        return;
    }
    if (s->orphans_n == TIER_ORPHANS_MAX)
        orphans_release(all, s);
    bytes_add_slice(&s->orphans, name);
    bytes_add_u8(&s->orphans, 0);
    s->orphans_n++;
}

static enum tier_result sweep_needs_reindex(struct broker *b, struct tier_sweep *s)
{
    s->leader->needs_reindex = true;
    tier_cache_await(b, s->leader->partition);
    return TIER_FAILED;
}

/* The listing has passed the place of this object without it. A full list of damage could not
 * record the result of a rebuild, so the leader's repeated search has to do. */
static enum tier_result object_is_unlisted(struct broker *b, struct tier_sweep *s,
                                           const struct tier_entry *object)
{
    const struct tier_leader *l = s->leader;
    const struct tier_damage *d = tier_damage_from(l, s->seen_end);
    if (object->version > (uint64_t)s->row.erased && l->row.root.version != s->row.root.version)
        return TIER_FOUND; /* an erasure may have stored it since */
    if ((!d || d->first >= object->end) && l->damages_n < TIER_DAMAGES_MAX)
        return sweep_needs_reindex(b, s);
    s->keeps_orphans |= s->orphans_n > 0;
    s->orphans.n = s->orphans_n = 0;
    s->lost_end = max_i64(s->lost_end, object->end);
    return TIER_FOUND;
}

/* Follows the manifest up to this name of an object, or to its end if `name` is NULL. Both ascend
 * by offset. */
static enum tier_result follow_manifest(struct broker *b, struct tier_sweep *s,
                                        const struct tier_entry *name)
{
    const struct tier_leader *l = s->leader;
    struct tier_place place;
    struct tier_asker a;
    tier_asker_init(&a, b, l->partition);
    while ((s->seen_end = max_i64(s->seen_end, l->row.start)) < min_i64(s->row.end, l->row.end)) {
        struct tier_query query = {
            .offset = s->seen_end, .least_ms = INT64_MIN, .level = TIER_LEVEL_OBJECT};
        enum tier_result result = tier_find(&a.source, &l->row, query, &place);
        if (result != TIER_FOUND)
            return result;
        if (name && !place.is_gap && tier_name_eq(&place.entry, name))
            s->seen = *name;
        bool is_seen = place.is_gap || tier_name_eq(&place.entry, &s->seen);
        if (!is_seen && name && place.entry.first >= name->first)
            break;
        if (!is_seen && object_is_unlisted(b, s, &place.entry) == TIER_FAILED)
            return TIER_FAILED;
        s->seen_end = place.entry.end;
    }
    return TIER_FOUND;
}

static enum tier_result sweep_name(struct broker *b, struct tier_sweep *s, struct slice name)
{
    struct tier_entry entry, root = tier_entry_of_row(&s->row);
    if (!tier_name_parse(name, &entry))
        return TIER_FOUND;
    enum tier_result result =
        follow_manifest(b, s, entry.level == TIER_LEVEL_OBJECT ? &entry : NULL);
    if (result == TIER_FOUND)
        result = tier_sweep_keeps(b, s->leader, &entry);
    s->has_undecided |= may_be_committed(s->leader, &entry);
    s->has_root |= tier_name_eq(&entry, &root);
    if (result == TIER_NONE)
        orphan_add(b->partitions.tiering, s, &entry, name);
    return result == TIER_NONE ? TIER_FOUND : result;
}

static int64_t last_arrival_ms(const struct broker *b, const struct tier_leader *l)
{
    return max_i64(l->written_ms + TIER_SETTLE_MS,
                   l->inherited_ms ? l->inherited_ms + latest_effect_ms(b->partitions.tiering) : 0);
}

static void sweep_list(struct broker *b, struct tier_sweep *s, struct tier_leader *l)
{
    *s = (struct tier_sweep){.leader = l, .row = l->row, .settled = l->erase.settled};
    s->is_early = b->now_ms < last_arrival_ms(b, l) || tier_has_stray_uploads(b);
    tier_listing_begin(b, &s->listing, l->prefix);
}

/* The second listing can delete orphans as it goes, because the first has found what is lost. */
static enum tier_result sweep_repeat(struct broker *b, struct tier_sweep *s)
{
    struct tier_leader *l = s->leader;
    int64_t lost_end = s->lost_end;
    tier_sweep_cancel(b, l);
    sweep_list(b, s, l);
    s->lost_end = lost_end;
    s->is_repeated = true;
    return TIER_WAIT;
}

/* Returns TIER_NONE if the orphans can go. */
static enum tier_result sweep_finish(struct broker *b, struct tier_sweep *s)
{
    const struct tier_root *root = &s->leader->row.root;
    enum tier_result result = follow_manifest(b, s, NULL);
    if (result != TIER_FOUND)
        return result;
    if (root->size_bytes > 0 && root->version == s->row.root.version && !s->has_root)
        return sweep_needs_reindex(b, s);
    if (s->has_more_orphans)
        return sweep_repeat(b, s);
    orphans_release(b->partitions.tiering, s);
    return TIER_NONE;
}

/* Returns TIER_NONE when all names have been examined. */
static enum tier_result sweep_names(struct broker *b, struct tier_sweep *s)
{
    for (int i = 0; garbage_has_room(b->partitions.tiering); i++) {
        struct slice name;
        if (i == TIER_SWEEP_STEP) {
            tier_cache_await(b, s->leader->partition);
            break;
        }
        enum tier_result listed = tier_listing_peek(b, &s->listing, &name);
        enum tier_result result = listed == TIER_WAIT ? listed : row_is_current(b, s->leader);
        if (result == TIER_FOUND)
            result = listed == TIER_FOUND ? sweep_name(b, s, name) : sweep_finish(b, s);
        if (result != TIER_FOUND)
            return result;
        tier_listing_pass(&s->listing);
    }
    return TIER_WAIT;
}

static void sweep_begin(struct broker *b, struct tier_sweep *s)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_leader *l = TAILQ_FIRST(&all->leaders);
    while (l && (max_i64(l->sweep_ms, l->at_risk_until_ms) > b->now_ms || l->is_detached ||
                 l->needs_reindex || l->reindex))
        l = TAILQ_NEXT(l, link);
    if (!l)
        return;
    TAILQ_REMOVE(&all->leaders, l, link); /* the others come first next time */
    TAILQ_INSERT_TAIL(&all->leaders, l, link);
    l->sweep_ms = b->now_ms + all->config.sweep_ms;
    sweep_list(b, s, l);
}

static void sweep_step(struct broker *b, bool is_tick)
{
    struct tier_sweep *s = &b->partitions.tiering->sweep;
    if (!s->leader && is_tick)
        sweep_begin(b, s);
    /* Ends at the latest with the next sweep, which waits for its first page. */
    for (enum tier_result result; s->leader && (result = sweep_names(b, s)) != TIER_WAIT;) {
        struct tier_leader *l = s->leader;
        bool is_complete = result == TIER_NONE && !s->keeps_orphans;
        l->is_swept =
            is_complete && l->row.version == s->row.version && !s->has_undecided && !s->is_early;
        /* Nothing is swept once the row has been removed. */
        if (s->is_early && !l->partition->topic->view->tiering.on && l->row.root.size_bytes == 0)
            l->sweep_ms =
                min_i64(l->sweep_ms, max_i64(last_arrival_ms(b, l), b->now_ms + TIER_TICK_MS));
        if (is_complete && s->settled > l->erase.listed && s->settled <= l->erase.settled) {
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

static void purge_forget(struct tier_purge *purge)
{
    for (struct map_iter it = {0}; map_next(&purge->begun, &it);)
        mem_free(it.value);
    map_free(&purge->begun);
}

/* The last pass waits for uploads that were in flight when the topic was removed. The time of day
 * survives a change of controller, but can be wrong in either direction. */
static void purge_begin(struct broker *b, struct tier_purge *purge)
{
    const struct tiering *all = b->partitions.tiering;
    char prefix[TIER_PREFIX_MAX];
    if (b->view->tier_purges_n == 0 && purge->begun.n > 0) {
        purge_forget(purge);
        map_init(&purge->begun, 0);
    }
    for (size_t i = 0; i < b->view->tier_purges_n; i++) {
        const struct view_tier_purge *row = &b->view->tier_purge[i];
        const int64_t *begun_ms = map_get(&purge->begun, key_of(&row->topic));
        int64_t waited_ms = begun_ms ? b->now_ms - *begun_ms : 0;
        purge->is_final = waited_ms >= latest_effect_ms(all) &&
                          max_i64(waited_ms, b->early_ms - row->removed_ms) >= all->config.purge_ms;
        /* A further pass would find what is still being deleted. */
        if (begun_ms && (!purge->is_final || !tier_garbage_is_gone(all)))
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
            garbage_add(&all->garbage, purge->listing.prefix, name, 0);
            purge->found_any = true;
        }
        tier_listing_pass(&purge->listing);
    }
    if (result != TIER_NONE)
        return;
    tier_listing_end(b, &purge->listing);
    if (!map_get(&purge->begun, key_of(&purge->topic))) {
        int64_t *begun_ms = MEM_NEW(int64_t);
        *begun_ms = b->now_ms;
        map_put(&purge->begun, key_of(&purge->topic), begun_ms);
    }
    purge->is_finished = purge->is_final && !purge->found_any;
    all->has_ready |= purge->is_finished;
}

/* ---- files that return after the last sweep or purge ---- */

/* The next page begins after a directory that is in use, so that costs one request at most. */
static void stray_examine(struct broker *b, struct tier_listing *listing, struct slice name)
{
    struct tiering *all = b->partitions.tiering;
    char prefix[TIER_PREFIX_MAX];
    struct file_name f;
    tier_listing_pass(listing);
    all->strays.has_marker |= slice_starts(name, SLICE_LIT("store-"));
    if (!file_name_parse(b, name, &f))
        return;
    const struct view_topic *t = view_topic_by_id(b->view, &f.topic);
    tier_prefix(b->view->cluster_id, &f.topic, f.index, prefix);
    bool is_object = f.entry.level == TIER_LEVEL_OBJECT;
    if (is_object && strcmp(prefix, all->strays.with_objects) != 0) {
        (void)snprintf(all->strays.with_objects, TIER_PREFIX_MAX, "%s", prefix);
        tier_unaccounted_note(b, (struct tier_directory){f.topic, f.index});
    }
    /* Objects are listed first, and a live topic's manifest stays as long as they do. */
    if (t && is_stray(b, t, &f) &&
        (is_object || t->deleted || strcmp(prefix, all->strays.with_objects) != 0)) {
        garbage_add(&all->garbage, listing->prefix, name, 0);
        all->counters.orphans++;
        return;
    }
    if (slice_starts(slice_str(listing->after), slice_str(prefix)))
        (void)snprintf(listing->after, sizeof listing->after, "%sz", prefix);
}

static void strays_step(struct broker *b)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_strays *s = &all->strays;
    enum tier_result result = TIER_WAIT;
    char prefix[TIER_PREFIX_MAX];
    struct slice name;
    if (!s->next_ms)
        s->next_ms = b->now_ms + latest_effect_ms(all);
    if (!tier_unaccounted_can_decide(b))
        return;
    if (!s->listing.prefix[0] && (b->now_ms >= s->next_ms || s->is_wanted)) {
        s->next_ms = b->now_ms + all->config.sweep_ms;
        (void)snprintf(prefix, sizeof prefix, "%.*s/", SLICE_FMT(b->view->cluster_id));
        s->with_objects[0] = '\0';
        s->is_wanted = s->has_marker = false;
        s->finding.n = s->finding.omitted_n = 0;
        tier_listing_begin(b, &s->listing, prefix);
    }
    while (s->listing.prefix[0] && garbage_has_room(all) &&
           (result = tier_listing_peek(b, &s->listing, &name)) == TIER_FOUND)
        stray_examine(b, &s->listing, name);
    if (result != TIER_NONE)
        return;
    tier_listing_end(b, &s->listing);
    if (s->has_marker)
        tier_unaccounted_publish(b);
    else
        s->next_ms = min_i64(s->next_ms, b->now_ms + TIER_IDLE_MS);
}

/* ---- the step ---- */

/* Later sweeps find again what is still to be deleted. */
static void deletions_end(struct broker *b)
{
    struct tiering *all = b->partitions.tiering;
    for (int i = 0; i < TIER_DELETES_MAX; i++)
        deletion_cancel(b, &all->garbage.deletion[i]);
    bytes_free(&all->garbage.names);
    all->garbage.at = all->garbage.n = 0;
    tier_sweep_cancel(b, all->sweep.leader);
    tier_listing_end(b, &all->purge.listing);
    all->strays.is_wanted |= all->strays.listing.prefix[0] != '\0';
    tier_listing_end(b, &all->strays.listing);
}

void tier_sweep_step(struct broker *b, bool is_tick)
{
    const struct tier_twin_search *twin_search = &b->partitions.tiering->twin_search;
    if (twin_search->twin[0])
        deletions_end(b);
    if (!tier_is_usable(b) || !twin_search->is_alone)
        return;
    purge_step(b, is_tick);
    sweep_step(b, is_tick);
    strays_step(b);
    garbage_step(b);
}

void tier_sweep_free(struct broker *b)
{
    deletions_end(b);
    purge_forget(&b->partitions.tiering->purge);
}
