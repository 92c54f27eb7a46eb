#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/steps.h"

#include "base/minmax.h"

#include <stdio.h>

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
        tier_garbage_add_name(&all->garbage, s->listing.prefix, name, 0);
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
                   l->inherited_ms ? l->inherited_ms + tier_latest_effect_ms(b->partitions.tiering)
                                   : 0);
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
    for (int i = 0; tier_garbage_has_room(b->partitions.tiering); i++) {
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
        purge->is_final = waited_ms >= tier_latest_effect_ms(all) &&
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
    while (purge->listing.prefix[0] && tier_garbage_has_room(all) &&
           (result = tier_listing_peek(b, &purge->listing, &name)) == TIER_FOUND) {
        if (is_tier_file(name)) {
            tier_garbage_add_name(&all->garbage, purge->listing.prefix, name, 0);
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
    struct tier_file_name f;
    tier_listing_pass(listing);
    all->strays.has_marker |= slice_starts(name, SLICE_LIT("store-"));
    if (!tier_file_name_parse(b, name, &f))
        return;
    const struct view_topic *t = view_topic_by_id(b->view, &f.topic);
    tier_prefix(b->view->cluster_id, &f.topic, f.index, prefix);
    bool is_object = f.entry.level == TIER_LEVEL_OBJECT;
    if (is_object && strcmp(prefix, all->strays.with_objects) != 0) {
        (void)snprintf(all->strays.with_objects, TIER_PREFIX_MAX, "%s", prefix);
        tier_unaccounted_note(b, (struct tier_directory){f.topic, f.index});
    }
    /* Objects are listed first, and a live topic's manifest stays as long as they do. */
    if (t && tier_is_stray(b, t, &f) &&
        (is_object || t->deleted || strcmp(prefix, all->strays.with_objects) != 0)) {
        tier_garbage_add_name(&all->garbage, listing->prefix, name, 0);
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
        s->next_ms = b->now_ms + tier_latest_effect_ms(all);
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
    while (s->listing.prefix[0] && tier_garbage_has_room(all) &&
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
    tier_garbage_cancel(b);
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
    tier_garbage_step(b);
}

void tier_sweep_free(struct broker *b)
{
    deletions_end(b);
    purge_forget(&b->partitions.tiering->purge);
}
