/* What a run of the backup job must keep, save and remove, and what a restored cluster must serve.
 */
#include "harness/backups.h"

#include "base/minmax.h"
#include "broker/partitions/transactions/stable.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/restore/backup_locations.h"
#include "cli/internal.h"
#include "commands/backup/backup.h"
#include "harness/sim_admin.h"
#include "log/clean.h"

#include <stdio.h>

enum { PATIENT_RETRIES = 300, STRANGER_RETRIES = 3, DAY_MS = 86400000, MINUTE_MS = 60000 };

/* ---- What the clusters have removed on purpose ---- */

static bool may_expire(const struct cluster *c, const struct view_topic *t)
{
    return t->retention_bytes >= 0 || c->options.clock_ms > 0 ||
           (t->retention_ms >= 0 && t->retention_ms < DAY_MS);
}

static void note_start(const struct cluster *c, const struct view_topic *t,
                       const struct partition *p)
{
    struct known_topic *known = known_topic(t->name);
    int64_t cut = p->index < t->cuts_n ? t->cut[p->index].offset : 0;
    ASSERT(p->index < BACKUPS_PARTITIONS_MAX);
    known->is_compacted |= t->cleanup != CLEANUP_DELETE;
    known->purged_below[p->index] =
        max_i64(known->purged_below[p->index], plog_purged_offset(p->log));
    if (partition_start(p) > cut || may_expire(c, t))
        known->deleted_below[p->index] =
            max_i64(known->deleted_below[p->index], partition_start(p));
}

void backups_note_starts(struct cluster *c)
{
    for (const struct sim_node *n = c->node; n < c->node + c->nodes; n++) {
        const struct view *v = n->serving ? n->broker->view : NULL;
        for (size_t i = 0; v && i < v->topics_n; i++) {
            const struct view_topic *t = view_topic_at(v, i);
            for (int32_t k = 0; k < t->partitions_n; k++) {
                const struct partition *p =
                    t->partition[k].leader == n->at + 1 ? backups_replica(n, t, k) : NULL;
                if (p)
                    note_start(c, t, p);
            }
        }
    }
}

static void note_ranges(const struct cluster *c, uint64_t version, const struct view_topic *t,
                        int32_t index)
{
    const struct partition_erasures *e = view_erased(t, index);
    for (size_t i = 0; e && i < e->range_n; i++) {
        const struct erased_range *r = &e->range[i];
        if (r->sequence <= backups->erasure_sequence[c->site])
            continue;
        int64_t *purged = &known_topic(t->name)->purged_below[index];
        *purged = max_i64(*purged, r->last);
        MEM_ROOM(backups->erased, backups->erased_n, backups->erased_cap, 64);
        backups->erased[backups->erased_n++] = (struct erased_note){.topic = known_topic(t->name),
                                                                    .partition = index,
                                                                    .first = r->first,
                                                                    .last = r->last,
                                                                    .min_ms = r->min_timestamp,
                                                                    .max_ms = r->max_timestamp,
                                                                    .epoch = r->leader_epoch,
                                                                    .sequence = r->sequence,
                                                                    .site = c->site,
                                                                    .version = version};
    }
}

void backups_note_erasures(struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    int64_t *noted = &backups->erasure_sequence[c->site];
    for (size_t i = 0; view_erasure_sequence(v) > *noted && i < v->topics_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++)
            note_ranges(c, v->version, view_topic_at(v, i), k);
    *noted = view_erasure_sequence(v);
    view_unref(v);
}

static bool note_covers(const struct erased_note *e, const struct copied_record *r)
{
    return e->topic == r->topic && e->partition == r->partition && r->offset >= e->first &&
           r->offset <= e->last && r->time_ms >= e->min_ms && r->time_ms <= e->max_ms;
}

bool backups_may_be_erased(const struct copied_record *r)
{
    for (size_t i = 0; i < backups->erased_n; i++)
        if (note_covers(&backups->erased[i], r))
            return true;
    return false;
}

bool backups_is_erased(const struct copied_record *r, int site, uint64_t version)
{
    for (size_t i = 0; i < backups->erased_n; i++) {
        const struct erased_note *e = &backups->erased[i];
        if (note_covers(e, r) && e->epoch == r->epoch && e->site == site && e->version <= version)
            return true;
    }
    return false;
}

/* ---- A run ---- */

/* What every node that serves knew when the run began. A backup must be possible without a
 * majority, so a node that is cut off responds from the state that it has. */
struct run_start {
    uint64_t version;
    int64_t time_us;
    bool is_primary;
    struct partition_mark {
        struct topic_id id;
        int32_t epoch;
        int64_t stable;
    } mark[BACKUPS_TOPICS_MAX][BACKUPS_PARTITIONS_MAX];
};

static bool is_of_history(const struct cluster *c)
{
    return c == backups->first || c == backups->first->other;
}

static bool all_know_leader(const struct cluster *c, const struct view_topic *t, int32_t index)
{
    for (const struct sim_node *n = c->node; n < c->node + c->nodes; n++) {
        const struct view_topic *its = n->serving ? view_topic_by_id(n->broker->view, &t->id) : t;
        if (!its || index >= its->partitions_n ||
            its->partition[index].leader_epoch != t->partition[index].leader_epoch)
            return false;
    }
    return true;
}

static void mark_start(struct cluster *c, struct run_start *out)
{
    const struct view *v = catalogue_view(c->truth);
    out->version = v->version;
    out->time_us = c->now_us;
    out->is_primary = v->site.status.role == SITE_PRIMARY;
    for (const struct sim_node *n = c->node; n < c->node + c->nodes; n++)
        if (n->serving && n->broker->view->version < out->version)
            out->version = n->broker->view->version;
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        for (int32_t k = 0; k < t->partitions_n && !t->internal; k++) {
            const struct partition *p = backups_leader(c, t, k);
            if (p && all_know_leader(c, t, k))
                out->mark[known_topic(t->name) - backups->topic][k] =
                    (struct partition_mark){t->id, p->leader_epoch, partition_stable_offset(p)};
        }
    }
    view_unref(v);
}

/* Has compaction, or an erasure of a later record of its key, any reason to remove the record? */
static bool is_obsolete(const struct copied_record *r, const struct record_set *a,
                        const struct record_set *b)
{
    return r->topic->is_compacted &&
           (r->is_tombstone || r->offset < r->topic->purged_below[r->partition] ||
            records_supersede(a, r) || records_supersede(b, r));
}

/* 161: the backup has all that the cluster had committed before the run and still has. A
 * standby learns of a transaction's end after its records, and a run withholds it until then.
 * A run cannot read a deleted topic, and it can be undeleted just before the run ends. */
static void check_saved(struct cluster *c, const struct run_start *start,
                        const struct record_set *held, const struct record_set *saved)
{
    EACH_RECORD(r, held)
    {
        const struct partition_mark *m = &start->mark[r->topic - backups->topic][r->partition];
        bool is_old = (start->is_primary || !r->is_transactional) && r->offset < m->stable &&
                      r->epoch <= m->epoch && r->topic->absent_us <= start->time_us &&
                      !memcmp(&m->id, &backups_topic(c, r->topic->name)->id, sizeof m->id);
        if (r->is_aborted && records_find(saved, r))
            records_violation(c, r, "the backup has the record of an aborted transaction");
        if (is_old && !r->is_aborted && !records_find(saved, r) && !backups_may_be_erased(r) &&
            !is_obsolete(r, held, saved))
            records_violation(c, r, "a run reports success, and has not saved the record");
    }
}

/* 163 */
static void check_erased(struct cluster *c, const struct run_start *start, const char *location)
{
    struct record_set files = {0};
    int site = is_of_history(c) ? c->site : backups->recovered_site;
    uint64_t version = is_of_history(c) ? start->version : backups->recovered_version;
    if (backups->erased_n > 0)
        records_of_files(&process_self()->store->objects, location, &files);
    EACH_RECORD(r, &files)
    {
        if (backups_is_erased(r, site, version))
            records_violation(c, r, "a file of the backup has the erased record after a run");
    }
    records_free(&files);
}

/* The sequence up to which no erasure of the cluster waits for the location. INT64_MAX: the cluster
 * does not know it. 0: another site has recorded it. */
static int64_t unawaited_sequence(const struct cluster *c, const char *location)
{
    const struct view *v = catalogue_view(c->truth);
    int64_t sequence = INT64_MAX;
    size_t n;
    const struct backup_location *all = view_backup_locations(v, &n);
    for (size_t i = 0; i < n; i++)
        if (!all[i].is_given_up && slice_eq_str(all[i].path, location))
            sequence =
                min_i64(sequence, slice_eq(all[i].cluster_id, v->cluster_id) ? all[i].sequence : 0);
    view_unref(v);
    return sequence;
}

/* 166, also after a run that was killed. A report can be lost, and a store that misbehaves can keep
 * or bring back files. */
static void check_awaited(struct cluster *c, const char *location)
{
    const struct backup_store *store = process_self()->store;
    struct record_set files = {0};
    int64_t sequence = unawaited_sequence(c, location);
    if (backups->erased_n > 0 && sequence != INT64_MAX && store->rollbacks == 0)
        records_of_files(&store->objects, location, &files);
    EACH_RECORD(r, &files)
    {
        for (const struct erased_note *e = backups->erased; e < backups->erased + backups->erased_n;
             e++)
            if (e->site == c->site && e->sequence <= sequence && note_covers(e, r))
                records_violation(c, r, "no erasure waits for a backup that has the erased record");
    }
    records_free(&files);
}

/* 160: a record leaves the backups only if the cluster has it, or has removed it on purpose. */
static void check_kept(struct cluster *c, const struct record_set *before,
                       const struct record_set *after, const struct record_set *held)
{
    EACH_RECORD(r, before)
    {
        if (!records_find(after, r) && !records_find(held, r) && !backups_may_be_erased(r) &&
            r->offset >= r->topic->deleted_below[r->partition] && !is_obsolete(r, after, held))
            records_violation(c, r, "a run of the backup job has destroyed the only copy");
    }
}

int backups_run_job(const char *location, const char *options)
{
    struct sim_process *p = process_self();
    struct backup_store *store = p->store;
    struct run_start *start = MEM_NEW(struct run_start);
    struct record_set held = {0}, saved = {0}, all = {0};
    mark_start(p->c, start);
    store->went_back_last = false;
    int exit = process_command(backup_run,
                               arena_printf(&backups->arena, "backup %s%s", location, options));
    backups->runs++;
    backups->complete += exit == CLI_DONE;
    backups->killed += exit == PROCESS_KILLED;
    backups_note_starts(p->c);
    if (is_of_history(p->c))
        backups_note_erasures(p->c);
    records_of_cluster(p->c, &held);
    records_of_backup(store, NULL, &all);
    if (!store->went_back_last)
        check_kept(p->c, &store->kept, &all, &held);
    if (exit == CLI_DONE && !store->went_back_last) {
        records_of_backup(store, location, &saved);
        check_saved(p->c, start, &held, &saved);
        check_erased(p->c, start, location);
    }
    if (is_of_history(p->c))
        check_awaited(p->c, location);
    records_free(&store->kept);
    store->kept = all;
    records_free(&saved);
    records_free(&held);
    mem_free(start);
    return exit;
}

/* ---- A restored cluster ---- */

void backups_read_all(const char *only, struct record_set *out)
{
    struct cluster *c = process_self()->c;
    const struct view *v = catalogue_view(c->truth);
    struct broker_visitor admin = {.caller = sim_admin_caller(), .backs_up = true};
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        bool is_wanted = only ? slice_eq_str(t->name, only) : !t->internal;
        for (int32_t k = 0; is_wanted && k < t->partitions_n && !c->result->violated; k++)
            if (records_read(known_topic(t->name), k, admin, PATIENT_RETRIES, out) != READ_WHOLE)
                cluster_violation(c, "%.*s/%d cannot be read after a restore", SLICE_FMT(t->name),
                                  k);
    }
    view_unref(v);
}

static bool has_expired(struct cluster *c, const struct copied_record *r)
{
    const struct view_topic *t = backups_topic(c, r->topic->name);
    const struct partition *p =
        t && r->partition < t->partitions_n ? backups_leader(c, t, r->partition) : NULL;
    return p && r->offset < partition_start(p) &&
           (t->retention_bytes >= 0 ||
            (t->retention_ms >= 0 && c->now_us / 1000 - r->time_ms + MINUTE_MS > t->retention_ms));
}

/* 162 */
void backups_check_read(struct cluster *c, const struct record_set *expected,
                        const struct record_set *read, const char *what)
{
    EACH_RECORD(r, expected)
    {
        if (!records_find(read, r) && !backups_may_be_erased(r) && !has_expired(c, r) &&
            !is_obsolete(r, expected, read))
            records_violation(c, r, what);
    }
}

/* ---- Hidden values ---- */

static struct broker_visitor stranger(int number)
{
    return (struct broker_visitor){.principal = number > 0 ? SLICE_LIT("stranger") : SLICE_NULL};
}

static bool begins_partition(const struct record_set *s, const struct copied_record *r)
{
    return r == s->record || r[-1].topic != r->topic || r[-1].partition != r->partition;
}

/* A record is hidden if its partition is denied, or if another one is served in its place. */
void backups_find_hidden(struct hidden_records *out)
{
    struct cluster *c = process_self()->c;
    const struct view *v = catalogue_view(c->truth);
    struct record_set real = {0}, seen = {0};
    if (v->access)
        records_of_cluster(c, &real);
    view_unref(v);
    for (int i = 0; i < STRANGERS; i++) {
        enum read_outcome outcome = READ_FAILED;
        EACH_RECORD(r, &real)
        {
            if (begins_partition(&real, r)) {
                records_free(&seen);
                outcome =
                    records_read(r->topic, r->partition, stranger(i), STRANGER_RETRIES, &seen);
            }
            if (!records_find(&seen, r) && (outcome == READ_DENIED || records_at_offset(&seen, r)))
                records_add(&out->from[i], r);
        }
    }
    records_free(&seen);
    records_free(&real);
}

/* 165 */
void backups_check_hidden(const struct hidden_records *hidden, int retries)
{
    struct record_set seen = {0};
    for (int i = 0; i < STRANGERS; i++) {
        EACH_RECORD(r, &hidden->from[i])
        {
            if (begins_partition(&hidden->from[i], r)) {
                records_free(&seen);
                (void)records_read(r->topic, r->partition, stranger(i), retries, &seen);
            }
            if (records_find(&seen, r))
                records_violation(process_self()->c, r,
                                  "a restored cluster shows the record to a reader from whom the "
                                  "saved cluster hid it");
        }
    }
    records_free(&seen);
}
