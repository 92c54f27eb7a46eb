/* Three searches that list the store, and queue obsolete files for garbage.c:
 *
 * - A partition's leader *sweeps* its directory for orphans. A file is an orphan if the committed
 *   manifest does not need it, and epochs and versions show that no leader can commit it any more.
 *   The orphans are queued only after the listing has shown every object and the root of the
 *   manifest. If an object is known to be lost, the orphans that begin below its end stay.
 * - The controller *purges* the directories of removed topics.
 * - Every node searches the whole store for *strays*, which no sweep or purge would find. */
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/steps.h"

#include "base/minmax.h"

#include <stdio.h>

/* ---- orphans ---- */

/* Could a later manifest have this file? It may be an upload whose commit is on its way, so no age
 * would make its deletion safe. */
static bool may_be_committed(const struct tier_leader *l, const struct tier_entry *name)
{
    int32_t epoch = l->partition->leader_epoch;
    uint64_t erased = (uint64_t)l->row.erased;
    bool is_object = name->level == TIER_LEVEL_OBJECT;

    /* An object's version is the sequence of erasures that it reflects, and none below the row's is
     * committed. */
    if (is_object && name->version < erased)
        return false;

    /* A file is committed only in the epoch that wrote it (invariant 90). One of a later epoch
     * belongs to a successor that this node does not know yet. */
    if (name->leader_epoch != epoch)
        return name->leader_epoch > epoch;

    /* This leader writes pages and roots only for the row's next version. */
    if (!is_object)
        return name->version > l->row.version;

    /* It appends objects only at the row's end. Below that, an object replaces another only while
     * its version is above the row's `erased`. */
    return name->first >= l->row.end || name->version > erased;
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
    ASSERT(s->orphans_n <= TIER_ORPHANS_MAX && !may_be_committed(s->leader, entry));
    if (entry->level == TIER_LEVEL_OBJECT && entry->first < s->lost_end) {
        s->keeps_orphans = true;
        return;
    }
    if (s->orphans_n == TIER_ORPHANS_MAX) {
        if (!s->is_repeated) {
            s->has_more_orphans = true;
            return;
        }
        orphans_release(all, s);
    }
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
    bool is_known_damage = d && d->first < object->end;
    if (!is_known_damage && l->damages_n < TIER_DAMAGES_MAX)
        return sweep_needs_reindex(b, s);

    /* Any orphan that begins below its end may have the lost records, so all found so far stay. */
    s->keeps_orphans |= s->orphans_n > 0;
    s->orphans.n = s->orphans_n = 0;
    s->lost_end = max_i64(s->lost_end, object->end);
    return TIER_FOUND;
}

/* Follows the manifest up to this name of an object, or to its end if `name` is NULL. Both ascend
 * by offset. TIER_FOUND: every object on the way was listed, or its loss has been noted. */
static enum tier_result follow_manifest(struct broker *b, struct tier_sweep *s,
                                        const struct tier_entry *name)
{
    const struct tier_leader *l = s->leader;
    struct tier_place place;
    struct tier_asker a;
    tier_asker_init(&a, b, l->partition);
    /* Objects that were committed after the listing began need not be in it. */
    int64_t end = min_i64(s->row.end, l->row.end);
    s->seen_end = max_i64(s->seen_end, l->row.start);
    while (s->seen_end < end) {
        struct tier_query query = {
            .offset = s->seen_end, .least_ms = INT64_MIN, .level = TIER_LEVEL_OBJECT};
        enum tier_result result = tier_find(&a.source, &l->row, query, &place);
        ASSERT(result != TIER_NONE); /* an offset that a manifest lacks is TIER_FAILED */
        if (result != TIER_FOUND)
            return result;
        if (name && !place.is_gap && tier_name_eq(&place.entry, name))
            s->seen = *name;
        bool is_seen = place.is_gap || tier_name_eq(&place.entry, &s->seen);
        if (!is_seen && name && place.entry.first >= name->first)
            break; /* the listing may still show it */
        if (!is_seen && object_is_unlisted(b, s, &place.entry) == TIER_FAILED)
            return TIER_FAILED;
        s->seen_end = max_i64(place.entry.end, l->row.start);
    }
    return TIER_FOUND;
}

/* Examines one listed name. TIER_FOUND: that is done, whether or not it is an orphan. */
static enum tier_result sweep_name(struct broker *b, struct tier_sweep *s, struct slice name)
{
    struct tier_leader *l = s->leader;
    struct tier_entry entry, root = tier_entry_of_row(&s->row);
    if (!tier_name_parse(name, &entry))
        return TIER_FOUND; /* a file that Writ has not written is never deleted */
    enum tier_result followed =
        follow_manifest(b, s, entry.level == TIER_LEVEL_OBJECT ? &entry : NULL);
    bool is_undecided = may_be_committed(l, &entry);
    s->has_undecided |= is_undecided;
    s->has_root |= tier_name_eq(&entry, &root);
    if (followed != TIER_FOUND || is_undecided)
        return followed;

    /* The current row decides, not the one with which the sweep began. */
    struct tier_asker a;
    tier_asker_init(&a, b, l->partition);
    enum tier_result needed = tier_needs(&a.source, &l->row, &entry);
    if (needed != TIER_NONE)
        return needed;
    orphan_add(b->partitions.tiering, s, &entry, name);
    return TIER_FOUND;
}

/* Until this time, an upload of this leader or of the previous one may appear in the store. */
static int64_t last_arrival_ms(const struct broker *b, const struct tier_leader *l)
{
    int64_t inherited_until_ms = 0;
    if (l->inherited_ms)
        inherited_until_ms = l->inherited_ms + tier_latest_effect_ms(b->partitions.tiering);
    return max_i64(l->written_ms + TIER_SETTLE_MS, inherited_until_ms);
}

static void sweep_list(struct broker *b, struct tier_sweep *s, struct tier_leader *l)
{
    *s = (struct tier_sweep){.leader = l, .row = l->row, .settled = l->erase.settled};
    s->is_early = b->now_ms < last_arrival_ms(b, l) || tier_has_stray_uploads(b);
    tier_listing_begin(b, &s->listing, l->prefix);
}

/* The second listing can delete orphans as it goes, because the first has found what is lost. */
static void sweep_repeat(struct broker *b, struct tier_sweep *s)
{
    struct tier_leader *l = s->leader;
    int64_t lost_end = s->lost_end;
    tier_sweep_cancel(b, l);
    sweep_list(b, s, l);
    s->lost_end = lost_end;
    s->is_repeated = true;
}

enum sweep_outcome {
    SWEEP_WAITS,
    SWEEP_FAILED,   /* the manifest cannot be read or relied on; the waiting orphans stay */
    SWEEP_FINISHED, /* all names have been examined, and the orphans are queued */
};

static enum sweep_outcome outcome_of_obstacle(enum tier_result result)
{
    ASSERT(result == TIER_WAIT || result == TIER_FAILED);
    return result == TIER_WAIT ? SWEEP_WAITS : SWEEP_FAILED;
}

/* At the end of the listing. */
static enum sweep_outcome sweep_finish(struct broker *b, struct tier_sweep *s)
{
    const struct tier_root *root = &s->leader->row.root;
    enum tier_result result = follow_manifest(b, s, NULL);
    if (result != TIER_FOUND)
        return outcome_of_obstacle(result);

    /* A root that was in force during the whole listing must be in it. Otherwise the store has lost
     * it or the row is outdated, and the orphans may be what a rebuild needs. */
    if (root->size_bytes > 0 && root->version == s->row.root.version && !s->has_root)
        return outcome_of_obstacle(sweep_needs_reindex(b, s));
    if (s->has_more_orphans) {
        sweep_repeat(b, s);
        return SWEEP_WAITS;
    }
    orphans_release(b->partitions.tiering, s);
    return SWEEP_FINISHED;
}

static enum sweep_outcome sweep_names(struct broker *b, struct tier_sweep *s)
{
    for (int i = 0; tier_garbage_has_room(b->partitions.tiering); i++) {
        struct slice name;
        if (i == TIER_SWEEP_STEP) {
            tier_cache_await(b, s->leader->partition);
            return SWEEP_WAITS;
        }
        enum tier_result listed = tier_listing_peek(b, &s->listing, &name);
        if (listed == TIER_WAIT)
            return SWEEP_WAITS;
        enum tier_result result = row_is_current(b, s->leader);
        if (result != TIER_FOUND)
            return outcome_of_obstacle(result);
        if (listed == TIER_NONE)
            return sweep_finish(b, s);
        result = sweep_name(b, s, name);
        if (result != TIER_FOUND)
            return outcome_of_obstacle(result);
        tier_listing_pass(&s->listing);
    }
    return SWEEP_WAITS;
}

static bool sweep_is_due(const struct broker *b, const struct tier_leader *l)
{
    /* The orphans may be needed if a late deletion hits the manifest's files, or for a rebuild. */
    if (b->now_ms < l->at_risk_until_ms || l->is_detached || l->needs_reindex || l->reindex)
        return false;
    return b->now_ms >= l->sweep_ms;
}

static void sweep_begin(struct broker *b, struct tier_sweep *s)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_leader *l = TAILQ_FIRST(&all->leaders);
    ASSERT(!s->leader);
    while (l && !sweep_is_due(b, l))
        l = TAILQ_NEXT(l, link);
    if (!l)
        return;
    TAILQ_REMOVE(&all->leaders, l, link); /* the others come first next time */
    TAILQ_INSERT_TAIL(&all->leaders, l, link);
    l->sweep_ms = b->now_ms + all->config.sweep_ms;
    sweep_list(b, s, l);
}

/* Records in the leader what the sweep has shown, and when the next one is needed. */
static void sweep_conclude(struct broker *b, const struct tier_sweep *s, enum sweep_outcome outcome)
{
    struct tier_leader *l = s->leader;
    bool is_complete = outcome == SWEEP_FINISHED && !s->keeps_orphans;
    l->is_swept =
        is_complete && l->row.version == s->row.version && !s->has_undecided && !s->is_early;

    /* Nothing is swept once the row has been removed, so that waits for one more sweep. */
    bool row_will_go = !l->partition->topic->view->tiering.on && l->row.root.size_bytes == 0;
    if (s->is_early && row_will_go) {
        int64_t again_ms = max_i64(last_arrival_ms(b, l), b->now_ms + TIER_TICK_MS);
        l->sweep_ms = min_i64(l->sweep_ms, again_ms);
    }

    /* An erasure counts only a listing that began after its last old object could have arrived, and
     * only if its progress has not been reset since. */
    if (is_complete && s->settled > l->erase.listed && s->settled <= l->erase.settled) {
        l->erase.listed = s->settled;
        tier_wake(b, l);
    }
    if (outcome == SWEEP_FAILED)
        l->sweep_ms = min_i64(l->sweep_ms, b->now_ms + TIER_IDLE_MS);
}

static void sweep_step(struct broker *b, bool is_tick)
{
    struct tier_sweep *s = &b->partitions.tiering->sweep;
    if (!s->leader && is_tick)
        sweep_begin(b, s);
    /* Ends at the latest with the next sweep, which waits for its first page. */
    while (s->leader) {
        enum sweep_outcome outcome = sweep_names(b, s);
        if (outcome == SWEEP_WAITS)
            return;
        sweep_conclude(b, s, outcome);
        tier_sweep_cancel(b, s->leader);
        sweep_begin(b, s);
    }
}

/* ---- removed topics ---- */

static struct slice key_of(const struct topic_id *topic)
{
    return slice_of(topic->bytes, sizeof topic->bytes);
}

struct first_pass {
    int64_t ended_ms;
    int64_t removed_ms; /* of its purge: a topic that has returned can be removed again */
};

static const struct first_pass *first_pass_of(const struct tier_purge *purge,
                                              const struct view_tier_purge *row)
{
    const struct first_pass *first = map_get(&purge->begun, key_of(&row->topic));
    return first && first->removed_ms == row->removed_ms ? first : NULL;
}

static void first_pass_note(const struct broker *b, struct tier_purge *purge)
{
    struct first_pass *first = map_get(&purge->begun, key_of(&purge->topic));
    if (first && first->removed_ms == purge->removed_ms)
        return;
    if (!first) {
        first = MEM_NEW(struct first_pass);
        map_put(&purge->begun, key_of(&purge->topic), first);
    }
    *first = (struct first_pass){.ended_ms = b->now_ms, .removed_ms = purge->removed_ms};
}

static void purge_forget(struct tier_purge *purge)
{
    for (struct map_iter it = {0}; map_next(&purge->begun, &it);)
        mem_free(it.value);
    map_free(&purge->begun);
}

/* A removed topic's files are deleted at once, by a first pass. The final pass waits for uploads
 * that were in flight at the removal, and is repeated until it finds nothing. Only then does the
 * catalogue forget the purge. The time of day survives a change of controller, but can be wrong in
 * either direction, so this node also measures a least wait by itself. */
static void purge_begin(struct broker *b, struct tier_purge *purge)
{
    struct tiering *all = b->partitions.tiering;
    char prefix[TIER_PREFIX_MAX];
    if (b->view->tier_purges_n == 0 && purge->begun.n > 0) {
        purge_forget(purge);
        map_init(&purge->begun, 0);
    }
    for (size_t i = 0; i < b->view->tier_purges_n; i++) {
        const struct view_tier_purge *row = &b->view->tier_purge[i];
        if (tier_topic_is_live(b->view, &row->topic)) {
            purge->has_obsolete = true;
            all->has_ready = true;
            continue;
        }
        const struct first_pass *first = first_pass_of(purge, row);
        int64_t waited_ms = first ? b->now_ms - first->ended_ms : 0;
        purge->is_final = waited_ms >= tier_latest_effect_ms(all) &&
                          max_i64(waited_ms, b->early_ms - row->removed_ms) >= all->config.purge_ms;
        /* A further pass would find what is still being deleted. */
        if (first && (!purge->is_final || !tier_garbage_is_gone(all)))
            continue;
        purge->topic = row->topic;
        purge->removed_ms = row->removed_ms;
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
    if (purge->listing.prefix[0] && tier_topic_is_live(b->view, &purge->topic))
        tier_listing_end(b, &purge->listing);
    if (!purge->listing.prefix[0] && is_tick && !purge->is_finished &&
        b->view->controller == b->config.node_id)
        purge_begin(b, purge);
    while (purge->listing.prefix[0] && tier_garbage_has_room(all) &&
           (result = tier_listing_peek(b, &purge->listing, &name)) == TIER_FOUND) {
        if (is_tier_file(name)) {
            tier_garbage_add_removed(&all->garbage, purge->listing.prefix, name);
            purge->found_any = true;
        }
        tier_listing_pass(&purge->listing);
    }
    if (result != TIER_NONE)
        return;
    tier_listing_end(b, &purge->listing);
    first_pass_note(b, purge);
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
    bool is_needed_index =
        t && !t->deleted && !is_object && strcmp(prefix, all->strays.with_objects) == 0;
    if (!is_needed_index && tier_is_stray(b, t, &f)) {
        if (tier_topic_is_live(b->view, &f.topic))
            tier_garbage_add_name(&all->garbage, listing->prefix, name, 0);
        else
            tier_garbage_add_removed(&all->garbage, listing->prefix, name);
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
    /* A twin's objects look like orphans (twin_search.c), so even the queued names are given up. */
    if (twin_search->twin[0] || twin_search->is_excluded)
        deletions_end(b);
    /* Nothing begins until the store is known to be this cluster's, and no other's. */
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
