/* The store of --tier goes back in time. The model knows which records that may lose, and an
 * operator skips those that are reported and are in no copy (134). Only the workload's own topics
 * lose records, because the other workloads expect all of theirs. */
#include "harness/damage.h"
#include "harness/known_faults.h"
#include "harness/tiered.h"

#include "base/minmax.h"
#include "broker/partitions/tier/skip.h"
#include "tier/piece.h"

#include <inttypes.h>
#include <limits.h>

enum {
    REWIND_MOST_US = 4000000,    /* how far the store goes back */
    MISREPORT_MOST_US = 8000000, /* until a leader has searched again */
};

static bool may_lose_records(const struct tiered_partition *t)
{
    struct slice label = slice_str(t->label);
    return slice_starts(label, SLICE_LIT(TIERED_KEPT "/")) ||
           slice_starts(label, SLICE_LIT(TIERED_GONE "/"));
}

/* A disk that is nearly full drops what was read back earlier, if the store does not respond. */
static bool disks_may_lose_records(const struct cluster *c)
{
    return c->damage || c->accidents || c->losses || c->tiered->short_node >= 0;
}

/* False: the file is not an object of the partition. */
static bool object_entry(const struct tiered_partition *t, const struct sim_object *o,
                         struct tier_entry *out)
{
    struct slice name = slice_str(o->name);
    if (o->is_foreign || !slice_take(&name, t->prefix) || !tier_name_parse(name, out) ||
        out->level != TIER_LEVEL_OBJECT)
        return false;
    size_t position = o->body->n - out->block_bytes;
    return tier_describe(out, slice_from(buf_bytes(o->body), position), (uint32_t)position, 0, 0);
}

static struct sim_object *file_at(const struct sim_store *s, const struct tiered_partition *t,
                                  size_t at)
{
    return at < s->n && slice_starts(slice_str(s->object[at]->name), slice_str(t->prefix))
               ? s->object[at]
               : NULL;
}

/* ---- going back ---- */

/* Has a node sent the deletion, or begun to read the replacements for this attempt? */
static bool is_being_deleted(const struct cluster *c, const char *name)
{
    for (const struct sim_node *n = c->node; n < c->node + c->nodes; n++)
        for (int i = 0; n->up && n->broker && i < TIER_DELETES_MAX; i++) {
            const struct tier_deletion *d = &n->broker->partitions.tiering->garbage.deletion[i];
            if (d->call.request && strcmp(d->call.request->name, name) == 0 &&
                (d->call.id || d->probe.call.id || d->confirmed_end > 0))
                return true;
        }
    return bucket_is_deleting(c, name);
}

/* Does the snapshot have the object that an erasure has replaced by this one? If that is being
 * deleted, the store would lose a replacement that it has just confirmed, which is its own loss. */
static bool has_predecessor(const struct cluster *c, const struct sim_store *snapshot,
                            const struct tiered_partition *t, const struct tier_entry *object)
{
    const struct sim_object *o;
    struct tier_entry e;
    for (size_t at = sim_store_seek(snapshot, t->prefix); (o = file_at(snapshot, t, at)); at++)
        if (o->is_needed && object_entry(t, o, &e) && e.version < object->version &&
            e.first <= object->first && e.end >= object->end && !is_being_deleted(c, o->name))
            return true;
    return false;
}

static void partition_rewind(struct cluster *c, struct tiered_partition *t)
{
    struct sim_store *s = &c->tiered->store.objects, *snapshot = &c->tiered->snapshot;
    int64_t released = disks_may_lose_records(c) ? INT64_MAX : t->released;
    const struct sim_object *o;
    struct tier_entry e;
    for (size_t at = sim_store_seek(s, t->prefix); (o = file_at(s, t, at)); at++) {
        if (o->is_lost || sim_store_find(snapshot, o->name) || !object_entry(t, o, &e) ||
            e.first >= released)
            continue;
        if (may_lose_records(t)) {
            MEM_ROOM(t->doomed, t->doomed_n, t->doomed_cap, 16);
            t->doomed[t->doomed_n++] = (struct tier_gap){e.first, min_i64(e.end, released)};
        } else if (!o->is_needed || c->result->elections || !has_predecessor(c, snapshot, t, &e)) {
            (void)sim_store_put(snapshot, o->name, o->body); /* the replica had got this one */
        }
    }
    sim_store_go_back(s, snapshot, t->prefix);
    t->is_broken = true;
    t->rebuilt_us = c->now_us;
}

static void store_rewind(struct cluster *c)
{
    struct tiered *all = c->tiered;
    cluster_trace(c, "the store goes back by %" PRId64 " ms",
                  (c->now_us - all->snapshot_us) / 1000);
    all->rewinds++;
    for (struct tiered_partition *t = all->partition; t < all->partition + all->partitions_n; t++)
        if (!t->is_removed && t->row.version)
            partition_rewind(c, t);
}

/* ---- what may be lost ---- */

bool tiered_is_doomed(const struct tiered_partition *t, int64_t offset)
{
    for (size_t i = 0; i < t->doomed_n; i++)
        if (t->doomed[i].first <= offset && offset < t->doomed[i].end)
            return true;
    return false;
}

/* The store cannot be blamed for local records that go after it has returned their object. */
void tiered_note_replica(const struct cluster *c, struct tiered_partition *t,
                         const struct partition *p)
{
    const struct tier_leader *l = p->tier;
    t->released = max_i64(t->released, plog_start_wanted(p->log));
    if (!l)
        return;
    const struct tier_read_back *r = &l->read_back;
    t->released = max_i64(t->released, max_i64(p->start_wish, r->checked_end));
    t->released = max_i64(t->released, r->is_awaited ? r->probe.object.end : 0);
    if (l->is_detached || l->reindex)
        t->rebuilt_us = c->now_us;
}

void tiered_check_gaps(struct cluster *c, struct tiered_partition *t, struct slice gaps)
{
    for (struct tier_gap gap; tier_gap_take(&gaps, &gap);)
        for (size_t at = tiered_seek(t, max_i64(gap.first, t->row.start));
             at < t->batches_n && t->batch[at].first < gap.end; at++) {
            if (!t->batch[at].is_given_up && !tiered_is_doomed(t, t->batch[at].first))
                cluster_violation(c, "%s: a gap hides offset %" PRId64, t->label,
                                  t->batch[at].first);
            t->batch[at].is_given_up = true;
        }
}

/* ---- the operator ---- */

/* An upload from before a change of history may have the same records without anything to prove it.
 * The leader must then point the operator to it. */
static bool is_reported_unproven(const struct cluster *c, const struct tiered_partition *t,
                                 const struct tier_entry *object, int64_t offset,
                                 const struct tier_damage *d)
{
    int64_t kept;
    (void)history_locate(view_history(tiered_topic(c, t), t->id.partition), object->end,
                         object->leader_epoch, &kept);
    return offset >= kept && strstr(d->message, "see the log") &&
           memcmp(object->digest, d->object.digest, sizeof object->digest) != 0 &&
           known_fault_is_exempt(FAULT_stored_records_reported_lost);
}

static bool store_has(const struct cluster *c, const struct tiered_partition *t,
                      const struct tiered_batch *batch, const struct tier_damage *d)
{
    const struct sim_store *s = &c->tiered->store.objects;
    const struct sim_object *o;
    struct tier_entry e;
    struct tier_batches found;
    for (size_t at = sim_store_seek(s, t->prefix); (o = file_at(s, t, at)); at++)
        if (!o->is_lost && object_entry(t, o, &e) && e.first <= batch->first &&
            batch->first < e.end && !is_reported_unproven(c, t, &e, batch->first, d) &&
            tier_piece_range(buf_bytes(o->body), batch->first, INT64_MAX, 1, &found) &&
            tiered_batches_match(c, t, found.bytes, batch->bytes))
            return true;
    return false;
}

static bool has_other_records(const struct cluster *c, const struct tiered_partition *t,
                              const struct sim_object *o, const struct tier_entry *e)
{
    size_t at = tiered_seek(t, e->end - 1);
    struct tier_batches found;
    return at < t->batches_n && t->batch[at].first < e->end &&
           tier_piece_range(buf_bytes(o->body), e->end - 1, INT64_MAX, 1, &found) &&
           !tiered_batches_match(c, t, found.bytes, t->batch[at].bytes);
}

/* An upload of records that were lost with a disk snapshot disputes the current object. The
 * operator moves it away, as the manual says, and the leader must then find the records. */
static void remove_outdated_objects(struct cluster *c, const struct tiered_partition *t,
                                    const struct tier_damage *d)
{
    const struct sim_store *s = &c->tiered->store.objects;
    struct sim_object *o;
    struct tier_entry e;
    if (!c->result->snapshots || !strstr(d->message, "see the log"))
        return;
    for (size_t at = sim_store_seek(s, t->prefix); (o = file_at(s, t, at)); at++) {
        if (o->is_lost || o->is_needed || !object_entry(t, o, &e) || e.first >= d->end ||
            e.end <= d->first || !has_other_records(c, t, o, &e) ||
            !known_fault_is_exempt(FAULT_stored_records_reported_lost))
            continue;
        cluster_trace(c, "the operator moves away %.140s", o->name);
        o->is_lost = true;
    }
}

/* NULL: the range is rightly reported as lost. */
static const char *misreport(struct cluster *c, const struct sim_node *n,
                             const struct tiered_partition *t, const struct partition *p,
                             const struct tier_damage *d)
{
    for (size_t at = tiered_seek(t, d->first); at < t->batches_n && t->batch[at].first < d->end;
         at++) {
        const struct tiered_batch *batch = &t->batch[at];
        if (batch->first >= plog_start_wanted(p->log) && !damage_is_in(c, n, p->log))
            return "the leader's log has some";
        if (store_has(c, t, batch, d))
            return "the store has some";
        if (!tiered_is_doomed(t, batch->first))
            return "some were on the disks, or safe in the store, when it went back";
    }
    return NULL;
}

static void lost_skip(struct cluster *c, struct sim_node *n, struct tiered_partition *t,
                      struct partition *p)
{
    const struct tier_damage *wrong = NULL;
    const char *why = NULL;
    for (size_t i = 0; i < p->tier->damages_n && !why; i++) {
        const struct tier_damage *d = &p->tier->damages[i];
        if (!d->is_lost || d->skip != TIER_SKIP_NO)
            continue;
        why = misreport(c, n, t, p, d);
        wrong = d;
        if (why)
            remove_outdated_objects(c, t, d);
        else
            c->tiered->skips +=
                (unsigned)tier_skip_request(n->broker, p->tier, d->first, d->end - 1);
    }
    t->misreported_us = !why ? 0 : t->misreported_us ? t->misreported_us : c->now_us;
    if (why && c->now_us - t->misreported_us > MISREPORT_MOST_US)
        cluster_violation(c, "%s: offsets %" PRId64 " to %" PRId64 " are reported as lost, but %s",
                          t->label, wrong->first, wrong->end - 1, why);
}

void tiered_skip_lost(struct cluster *c, struct sim_node *n)
{
    for (size_t i = 0; i < c->tiered->partitions_n && c->ending; i++) {
        struct tiered_partition *t = &c->tiered->partition[i];
        const struct plog *log = t->is_removed ? NULL : store_find(n->broker->store, &t->id);
        struct partition *p = log ? plog_user(log) : NULL;
        if (p && p->tier && p->leader_epoch == t->leader_epoch)
            lost_skip(c, n, t, p);
    }
}

void tiered_rewind_tick(struct cluster *c)
{
    struct tiered *all = c->tiered;
    if (!all->goes_back || c->now_us >= c->faults_end_us || c->now_us < all->rewind_us)
        return;
    if (all->snapshot_us && cluster_random(c, 2) == 0)
        store_rewind(c);
    sim_store_snapshot(&all->store.objects, &all->snapshot);
    all->snapshot_us = c->now_us;
    all->rewind_us = c->now_us + cluster_between(c, 100000, REWIND_MOST_US);
}

/* ---- a script ---- */

/* A partition with an object that its leader has uploaded, but not committed; or NULL. */
static struct tiered_partition *with_uncommitted_object(struct cluster *c)
{
    const struct sim_store *s = &c->tiered->store.objects;
    const struct sim_object *o;
    struct tier_entry e;
    for (size_t i = 0; i < c->tiered->partitions_n; i++) {
        struct tiered_partition *t = &c->tiered->partition[i];
        for (size_t at = sim_store_seek(s, t->prefix); (o = file_at(s, t, at)); at++)
            if (may_lose_records(t) && t->row.end > 0 && object_entry(t, o, &e) &&
                e.first >= t->row.end)
                return t;
    }
    return NULL;
}

static bool has_uncommitted_object(struct cluster *c)
{
    return with_uncommitted_object(c) != NULL;
}

static bool has_late_deletion(struct cluster *c)
{
    return c->tiered->store.late > 0;
}

/* A leader dies after an upload. Its successor uploads the records again and asks to delete the
 * first object. Before that takes effect, the store goes back to when it had only that one. */
void script_delay_deletions(struct cluster *c)
{
    struct tiered *all = c->tiered;
    all->goes_back = all->turns_off = false;
    all->retention_ms = all->retention_bytes = -1;
    all->removals = UINT_MAX;
    all->store.fault = STORE_DELETES_LATE;
    all->store.only_node = -1;
    all->store.until_us = INT64_MAX;
    if (!script_await(c, has_uncommitted_object))
        return;
    const struct tiered_partition *t = with_uncommitted_object(c);
    struct sim_node *leader = &c->node[tiered_topic(c, t)->partition[t->id.partition].leader - 1];
    sim_store_snapshot(&all->store.objects, &all->snapshot);
    all->snapshot_us = c->now_us;
    node_kill(c, leader, false);
    script_wait(c, LEASE_MS);
    node_start(c, leader);
    if (script_await(c, has_late_deletion)) {
        store_rewind(c);
        script_wait(c, 5000);
    }
}
