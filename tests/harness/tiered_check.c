/* Follows the committed manifests in the store, and compares them with the replicas. It uses the
 * format of blocks, but not the broker's search. */
#include "harness/damage.h"
#include "harness/known_faults.h"
#include "harness/tiered.h"

#include "base/minmax.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/tier/steps.h"
#include "harness/first_alarm.h"
#include "tier/piece.h"

#include <inttypes.h>
#include <stdio.h>

struct tiered_partition *tiered_find(const struct cluster *c, const struct plog_id *id)
{
    for (size_t i = 0; c->tiered && i < c->tiered->partitions_n; i++)
        if (memcmp(&c->tiered->partition[i].id, id, sizeof *id) == 0)
            return &c->tiered->partition[i];
    return NULL;
}

const struct view_topic *tiered_topic(const struct cluster *c, const struct tiered_partition *t)
{
    struct topic_id id;
    memcpy(id.bytes, t->id.topic, sizeof id.bytes);
    const struct view *v = catalogue_view(c->truth);
    const struct view_topic *topic = view_topic_by_id(v, &id);
    view_unref(v);
    return topic && !topic->deleted ? topic : NULL;
}

/* ---- the archive ---- */

size_t tiered_seek(const struct tiered_partition *t, int64_t offset)
{
    size_t low = 0, high = t->batches_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (t->batch[middle].end <= offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

int64_t tiered_log_start(const struct cluster *c, const struct plog *log)
{
    const struct tiered_partition *t = tiered_find(c, plog_id(log));
    return t && t->row.version ? t->row.start : plog_start_offset(log);
}

/* Returns false if the visitor has had enough. */
static bool archive_scan(const struct tiered_partition *t, int64_t from, int64_t below,
                         batch_visit *visit, void *arg)
{
    for (size_t i = t ? tiered_seek(t, from) : 0; t && i < t->batches_n; i++) {
        if (t->batch[i].end > below)
            break;
        if (!visit(arg, t->batch[i].first, t->batch[i].bytes))
            return false;
    }
    return true;
}

void tiered_scan_archive(const struct cluster *c, const struct plog_id *id, int64_t from,
                         batch_visit *visit, void *arg)
{
    (void)archive_scan(tiered_find(c, id), from, INT64_MAX, visit, arg);
}

int tiered_scan(const struct cluster *c, const struct sim_node *n, struct plog *log, int64_t from,
                batch_visit *visit, void *arg)
{
    if (!archive_scan(tiered_find(c, plog_id(log)), from, plog_start_offset(log), visit, arg))
        return 0;
    return plog_scan(n->broker->store, log, from, visit, arg, NULL);
}

/* ---- manifests ---- */

struct walk {
    struct cluster *c;
    struct tiered_partition *t;
    int64_t next; /* the manifest has everything from the start up to here */
};

static void archive_piece(struct walk *w, struct slice piece)
{
    struct tiered_partition *t = w->t;
    struct slice bytes;
    struct log_batch b;
    while (tier_batch_take(&piece, &bytes, &b)) {
        size_t at = tiered_seek(t, b.base_offset);
        if (t->filtered && at < t->batches_n && t->batch[at].first == b.base_offset &&
            !tiered_batches_match(w->c, t, t->batch[at].bytes, bytes)) /* 121 */
            cluster_violation(w->c, "%s: the tier's batch at %" PRId64 " has changed", t->label,
                              b.base_offset);
        if (at < t->batches_n)
            continue;
        MEM_ROOM(t->batch, t->batches_n, t->batches_cap, 64);
        t->batch[t->batches_n++] =
            (struct tiered_batch){b.base_offset, b.base_offset + b.last_delta + 1,
                                  arena_copy(&w->c->tiered->arena, bytes), false};
    }
}

/* 135 */
static void check_piece_is_erased(const struct walk *w, const struct tier_entry *e,
                                  struct slice rest)
{
    for (struct wire_batch b; rest.n > 0 && wire_batch_parse(rest, &b, NULL) == 0;
         rest = slice_from(rest, b.bytes.n)) {
        int64_t offset = tiered_first_erased(w->c, w->t, &b, w->t->row.erased);
        if (offset >= max_i64(e->first, w->t->row.start) && offset < e->end)
            cluster_violation(w->c, "%s: the row takes offset %" PRId64 " for erased", w->t->label,
                              offset);
    }
}

/* 89 */
static const struct sim_object *need_file(struct walk *w, const struct tier_entry *e)
{
    struct sim_object *o = NULL;
    char name[TIER_NAME_MAX];
    tier_name(w->t->prefix, e, false, name);
    for (int copy = 0; copy < (e->level == TIER_LEVEL_OBJECT ? 1 : 2); copy++) {
        if (copy)
            memcpy(name + strlen(name), TIER_COPY_SUFFIX, sizeof TIER_COPY_SUFFIX);
        if (!(o = sim_store_find(&w->c->tiered->store.objects, name))) {
            w->t->is_broken = true;
            w->next = max_i64(w->next, e->end);
            if (!w->t->rebuilt_us) /* else an earlier deletion may have taken effect since */
                cluster_violation(w->c, "%s: a file that the manifest needs is missing: %s",
                                  w->t->label, name + strlen(w->t->prefix));
            return NULL;
        }
        o->is_needed = true;
        w->t->is_broken |= o->is_lost && e->level == TIER_LEVEL_OBJECT;
    }
    return o;
}

/* NOLINTNEXTLINE(misc-no-recursion): each level is lower */
static void walk_block(struct walk *w, const struct tier_entry *of)
{
    const struct sim_object *o = need_file(w, of);
    struct tier_block block;
    if (!o || !tier_block_open(slice_of(o->body->data + of->position, of->block_bytes), &block))
        return;
    for (uint32_t i = 0; i < block.entries_n; i++) {
        struct tier_entry e = tier_block_entry(&block, i);
        e.end = min_i64(e.end, of->end);
        if (e.end <= max_i64(e.first, w->t->row.start))
            continue;
        if (tier_entry_is_placeholder(&e) && w->t->rebuilt_us) {
            w->t->is_broken = w->t->had_placeholder = true;
            w->next = e.first <= w->next ? e.end : w->next;
            continue;
        }
        if (e.level != TIER_LEVEL_PIECE) {
            walk_block(w, &e);
            continue;
        }
        w->next = e.first <= w->next ? e.end : w->next;
        if (w->t->rebuilt_us && !o->is_lost && of->version < (uint64_t)w->t->row.erased)
            check_piece_is_erased(w, &e, slice_of(o->body->data + e.position, e.block_bytes));
        if (w->t->batches_n == 0 || of->version > 0 || e.end > w->t->batch[w->t->batches_n - 1].end)
            archive_piece(w, slice_of(o->body->data + e.position, e.block_bytes));
    }
    tiered_check_gaps(w->c, w->t, tier_block_section(&block, TIER_SECTION_GAPS));
}

static void forget_needs(struct cluster *c, const struct tiered_partition *t)
{
    const struct sim_store *s = &c->tiered->store.objects;
    size_t n = strlen(t->prefix), at = sim_store_seek(s, t->prefix);
    for (; at < s->n && strncmp(s->object[at]->name, t->prefix, n) == 0; at++)
        s->object[at]->is_needed = false;
}

static void follow_row(struct cluster *c, struct tiered_partition *t, struct partition_tier row)
{
    struct tier_entry root = tier_entry_of_row(&row);
    struct walk w = {c, t, row.start};
    cluster_trace(c, "%s: row %" PRIu64 " has %" PRId64 " to %" PRId64 " in %" PRId64 " objects",
                  t->label, row.version, row.start, row.end, row.objects);
    if (row.version && row.start < max_i64(t->start, t->told_start)) /* 13 */
        cluster_violation(c, "%s: the row's start goes back from %" PRId64 " to %" PRId64, t->label,
                          max_i64(t->start, t->told_start), row.start);
    if (root.block_bytes && root.version == row.version && root.leader_epoch != t->leader_epoch)
        cluster_violation(c, "%s: a manifest of leader epoch %d is committed in epoch %d", t->label,
                          root.leader_epoch, t->leader_epoch); /* 90 */
    c->tiered->commits++;
    t->row = row;
    t->had_row = true;
    t->start = max_i64(t->start, row.start);
    t->swept = max_i64(t->swept, row.swept);
    t->is_broken = false;
    forget_needs(c, t);
    if (root.block_bytes)
        walk_block(&w, &root);
    if (w.next < row.end) /* 87 */
        cluster_violation(c, "%s: the manifest lacks offset %" PRId64, t->label, w.next);
}

/* Names that resemble those of the partition. */
static void add_neighbours(struct cluster *c, const struct tiered_partition *t,
                           struct slice cluster_id, struct topic_id topic)
{
    struct tier_entry entry = {.level = TIER_LEVEL_OBJECT, .block_bytes = 1};
    char prefix[TIER_PREFIX_MAX], name[TIER_NAME_MAX];
    tier_name("", &entry, false, name);
    bucket_add_foreign(c, t->prefix, "data/README");
    bucket_add_foreign(c, t->prefix, arena_printf(&c->tiered->arena, "%s.saved", name));
    tier_prefix(SLICE_LIT("another-cluster"), &topic, t->id.partition, prefix);
    bucket_add_foreign(c, prefix, name);
    topic.bytes[sizeof topic.bytes - 1] ^= 1;
    tier_prefix(cluster_id, &topic, t->id.partition, prefix);
    bucket_add_foreign(c, prefix, name);
}

static void begin_following(struct cluster *c, const struct view *v, const struct view_topic *topic)
{
    struct tiered *all = c->tiered;
    struct plog_id id = {0};
    memcpy(id.topic, topic->id.bytes, sizeof id.topic);
    for (; id.partition < topic->partitions_n; id.partition++) {
        if (tiered_find(c, &id))
            continue;
        ASSERT(all->partitions_n < TIERED_PARTITIONS_MAX);
        struct tiered_partition *t = &all->partition[all->partitions_n++];
        t->id = id;
        for (int i = 0; i < c->nodes; i++)
            t->replica[i].start = INT64_MAX;
        (void)snprintf(t->label, sizeof t->label, "%.*s/%d", SLICE_FMT(topic->name), id.partition);
        tier_prefix(v->cluster_id, &topic->id, id.partition, t->prefix);
        add_neighbours(c, t, v->cluster_id, topic->id);
    }
}

void tiered_committed(struct cluster *c)
{
    if (!c->tiered || c->other) /* the archive knows only one history */
        return;
    const struct view *v = catalogue_view(c->truth);
    for (size_t i = 0; i < v->topics_n; i++)
        if (view_topic_at(v, i)->tiering.on)
            begin_following(c, v, view_topic_at(v, i));
    view_unref(v);
    for (size_t i = 0; i < c->tiered->partitions_n; i++) {
        struct tiered_partition *t = &c->tiered->partition[i];
        const struct view_topic *topic = tiered_topic(c, t);
        struct partition_tier row = {0};
        t->is_removed = !topic;
        if (topic)
            row = view_tier(topic, t->id.partition);
        if (row.version != t->row.version)
            follow_row(c, t, row);
        tiered_erase_archive(c, t);
        if (topic)
            t->leader_epoch = topic->partition[t->id.partition].leader_epoch;
    }
}

/* ---- replicas ---- */

struct comparison {
    struct cluster *c;
    const struct tiered_partition *t;
    int node;
    int64_t *next, below;
};

/* 87 */
static bool compare_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    const struct comparison *k = arg;
    size_t at = tiered_seek(k->t, base_offset);
    if (base_offset >= k->below || at == k->t->batches_n)
        return false;
    const struct tiered_batch *b = &k->t->batch[at];
    if (b->first <= base_offset && !tiered_batches_match(k->c, k->t, b->bytes, bytes))
        cluster_violation(k->c, "%s: node %d and the tier differ at offset %" PRId64, k->t->label,
                          k->node + 1, base_offset);
    *k->next = b->first <= base_offset ? b->end : b->first;
    return true;
}

static void compare_replica(struct cluster *c, struct sim_node *n, struct tiered_partition *t,
                            const struct partition *p)
{
    struct tiered_replica *r = &t->replica[n->at];
    bool leads = p->role == ROLE_LEADER && p->leader_epoch == t->leader_epoch;
    struct comparison k = {c, t, n->at, &r->compared, t->row.end};
    if (leads && plog_end_offset(p->log) < t->row.end)
        cluster_violation(c, "%s: leader %d ends at %" PRId64 ", below the tiered end %" PRId64,
                          t->label, n->at + 1, plog_end_offset(p->log), t->row.end);
    /* After an unclean election, a follower may have another history for a while. */
    k.below = leads ? k.below : c->result->elections ? 0 : min_i64(k.below, p->high_watermark);
    /* So may one that has missed a recorded change of history, but only from that change on. */
    if (!leads)
        (void)history_locate(view_history(p->topic->view, p->index), k.below,
                             plog_last_epoch(p->log), &k.below);
    r->compared = max_i64(r->compared, max_i64(plog_start_wanted(p->log), t->row.start));
    if (r->compared < k.below && !damage_is_in(c, n, p->log))
        (void)plog_scan(n->broker->store, p->log, r->compared, compare_batch, &k, NULL);
}

/* 91 */
static void check_new_replica(struct cluster *c, const struct sim_node *n,
                              struct tiered_partition *t, const struct plog *log)
{
    struct tiered_replica *r = &t->replica[n->at];
    if (!r->was_seen && plog_end_offset(log) == 0) {
        r->floor = INT64_MAX;
        for (int i = 0; i < c->nodes; i++)
            r->floor = i == n->at ? r->floor : min_i64(r->floor, t->replica[i].start);
    }
    if (r->floor == INT64_MAX || ((const struct partition *)plog_user(log))->lead || c->accidents)
        r->floor = 0;
    if (plog_end_offset(log) > 0 && plog_start_wanted(log) < r->floor) {
        cluster_violation(c, "%s: the new replica on node %d has offsets below %" PRId64, t->label,
                          n->at + 1, r->floor);
    }
    r->start = plog_start_offset(log);
    r->was_seen = true;
}

void tiered_check_replicas(struct cluster *c, struct sim_node *n)
{
    for (size_t i = 0; i < c->tiered->partitions_n; i++) {
        struct tiered_partition *t = &c->tiered->partition[i];
        struct tiered_replica *r = &t->replica[n->at];
        const struct plog *log = t->is_removed ? NULL : store_find(n->broker->store, &t->id);
        if (r->life != n->life)
            *r = (struct tiered_replica){.life = n->life, .start = r->start};
        if (!log || !plog_user(log))
            continue;
        int64_t start = plog_start_wanted(log);
        check_new_replica(c, n, t, log);
        tiered_note_replica(c, t, plog_user(log));
        if (!t->row.version)
            t->deleted = max_i64(t->deleted, start);
        else if (start > max_i64(t->row.end, t->deleted)) /* 88 */
            cluster_violation(c, "%s: node %d starts at %" PRId64 ", above the tiered end %" PRId64,
                              t->label, n->at + 1, start, t->row.end);
        if (t->row.version)
            compare_replica(c, n, t, plog_user(log));
    }
}

/* ---- at the end (93, 94) ---- */

/* The windows of idempotency keys stay on the disk, and one segment may reach beyond the limit. */
static bool exceeds_local_limits(const struct cluster *c, const struct partition *p)
{
    enum { BATCH_MOST_BYTES = 12000 };
    const struct view_topic *topic = p->topic->view;
    int64_t size = (int64_t)plog_size_bytes(p->log);
    if (!topic->tiering.on || !p->lead || (p->keys && txn_once_count(p->keys->ids) > 0))
        return false;
    if (topic->tiering.local_bytes >= 0)
        return size >
               topic->tiering.local_bytes + (int64_t)c->tiered->segment_bytes + BATCH_MOST_BYTES;
    int64_t age_ms = c->now_us / 1000 - plog_max_timestamp_ms(p->log, NULL);
    return size > 0 && age_ms > 0 && !c->options.clock_ms;
}

static bool lags_behind(const struct cluster *c, const struct tiered_partition *t,
                        const struct plog *log)
{
    const struct view_topic *topic = tiered_topic(c, t);
    int32_t leader = topic ? topic->partition[t->id.partition].leader : -1;
    return leader < 1 || plog_start_offset(log) < t->replica[leader - 1].start;
}

static bool node_is_tidy(struct cluster *c, struct sim_node *n, char *why, size_t size)
{
    for (size_t i = 0; i < c->tiered->partitions_n; i++) {
        const struct tiered_partition *t = &c->tiered->partition[i];
        const struct plog *log = store_find(n->broker->store, &t->id);
        if (!log || !plog_user(log) ||
            (!exceeds_local_limits(c, plog_user(log)) && !lags_behind(c, t, log)))
            continue;
        (void)snprintf(why, size, "%s: node %d keeps %" PRIu64 " bytes from offset %" PRId64,
                       t->label, n->at + 1, plog_size_bytes(log), plog_start_offset(log));
        return false;
    }
    return !first_alarm(tier_store_alarm, n->broker, why, size) &&
           !first_alarm(tier_damage_alarm, n->broker, why, size);
}

static bool may_be_committed(const struct tiered_partition *t, struct slice name)
{
    struct tier_entry e;
    return tier_name_parse(name, &e) && e.leader_epoch == t->leader_epoch &&
           (e.level == TIER_LEVEL_OBJECT ? e.first >= t->row.end : e.version > t->row.version);
}

static bool has_changed_history(const struct cluster *c, const struct tiered_partition *t)
{
    const struct view *v = catalogue_view(c->truth);
    struct topic_id id;
    memcpy(id.bytes, t->id.topic, sizeof id.bytes);
    const struct view_topic *topic = view_topic_by_id(v, &id);
    bool has_changed = topic && !topic->deleted && view_history(topic, t->id.partition).n > 0;
    view_unref(v);
    return has_changed;
}

/* After a change of history, a file that returns to a partition without a row could be the only
 * copy. */
static bool needs_operator(const struct cluster *c, const struct tiered_partition *t,
                           const struct sim_object *o)
{
    return !t->is_removed && !t->row.version && o->has_returned && has_changed_history(c, t) &&
           known_fault_is_exempt(FAULT_orphan_in_store);
}

/* The foreign files of unknown topics stay for invariant 94, unless an erasure waits for them. */
static bool operator_removes(const struct cluster *c, const struct view *v,
                             const struct sim_object *o)
{
    for (size_t i = 0; i < c->tiered->partitions_n; i++)
        if (strstr(o->name, c->tiered->partition[i].prefix))
            return needs_operator(c, &c->tiered->partition[i], o);
    return o->is_foreign && view_pending_erasure(v, 0);
}

void tiered_remove_reported(struct cluster *c, const struct sim_node *n)
{
    const struct tier_strays *strays = &n->broker->partitions.tiering->strays;
    const struct sim_store *s = &c->tiered->store.objects;
    char prefix[TIER_PREFIX_MAX];
    if (!c->ending || tier_unaccounted_count(n->broker, NULL) == 0)
        return;
    for (size_t i = 0; i < strays->found.n; i++) {
        const struct tier_directory *d = &strays->found.directory[i];
        tier_prefix(n->broker->view->cluster_id, &d->topic, d->index, prefix);
        for (size_t at = sim_store_seek(s, prefix);
             at < s->n && strstr(s->object[at]->name, prefix); at++)
            s->object[at]->is_lost |= operator_removes(c, n->broker->view, s->object[at]);
    }
}

/* A node that dies may leave its probe, or a marker that was not chosen. A manifest has no records,
 * and is not reported. */
static bool may_remain(const struct cluster *c, const struct sim_object *o)
{
    for (size_t i = 0; i < c->tiered->partitions_n; i++) {
        const struct tiered_partition *t = &c->tiered->partition[i];
        struct slice name = slice_str(o->name);
        if (slice_take(&name, t->prefix))
            return !t->is_removed &&
                   (t->row.version ? may_be_committed(t, name)
                                   : !slice_take(&name, TIER_OBJECTS) && needs_operator(c, t, o));
    }
    return (strstr(o->name, "/store-") || strstr(o->name, "/probe/")) &&
           known_fault_is_exempt(FAULT_orphan_in_store);
}

bool tiered_is_tidy(struct cluster *c, char *why, size_t size)
{
    const struct sim_store *s = &c->tiered->store.objects;
    const struct view *v = catalogue_view(c->truth);
    size_t purges_n = v->tier_purges_n;
    view_unref(v);
    for (int i = 0; i < c->nodes; i++)
        if (!c->node[i].serving || !node_is_tidy(c, &c->node[i], why, size))
            return false;
    for (size_t i = 0; i < c->tiered->partitions_n; i++) {
        const struct tiered_partition *t = &c->tiered->partition[i];
        (void)snprintf(why, size, "%s: the store may still have erased records", t->label);
        if (t->row.version && t->row.swept < t->swept)
            return false;
    }
    for (size_t i = 0; i < s->n; i++) {
        const struct sim_object *o = s->object[i];
        if (o->is_needed || o->is_foreign || o->is_lost || may_remain(c, o))
            continue;
        (void)snprintf(why, size, "an orphan remains: %.150s", o->name);
        return false;
    }
    (void)snprintf(why, size, "the catalogue keeps the ID of a removed topic");
    return purges_n == 0;
}
