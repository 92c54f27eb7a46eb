/* What must hold when the faults have ended. The final history of a partition is the primary's. */
#include "harness/sites.h"
#include "harness/sites_catalogue.h"

#include "broker/partitions/transactions/stable.h"
#include "catalogue/links/links.h"

#include <inttypes.h>

static const struct partition *final_leader(const struct view_topic *t, int32_t partition)
{
    return site_replica(sites_primary(), t->partition[partition].leader, t, partition);
}

static struct site_entry *final_entry(const struct view_topic *t, int32_t partition)
{
    const struct partition *p = final_leader(t, partition);
    return site_entry_before(p, p->high_watermark);
}

/* ---- Convergence (108 to 110) ---- */

static const char *replica_left_over(const struct partition *p, const struct partition *leader)
{
    if (!p || !leader)
        return "is missing";
    int64_t end = plog_end_offset(leader->log);
    if (plog_end_offset(p->log) != end || p->high_watermark != end)
        return arena_printf(&sites_primary()->arena,
                            "has committed %" PRId64 " of %" PRId64
                            ", and the primary has %" PRId64,
                            p->high_watermark, plog_end_offset(p->log), end);
    if (site_entry_before(p, end) != site_entry_before(leader, end) &&
        plog_start_offset(p->log) < end && plog_start_offset(leader->log) < end)
        return "has another history";
    if (partition_start(p) < partition_start(leader) && !p->topic->view->internal)
        return "has deleted records";
    return partition_stable_offset(p) < end ? "has an open transaction" : NULL;
}

static const char *topic_left_over(struct cluster *c, const struct view_topic *original)
{
    const struct view_topic *t = view_topic_by_id(site_view(c), &original->id);
    if (!t || t->partitions_n != original->partitions_n)
        return "the sites have different partitions";
    for (int32_t i = 0; i < t->partitions_n; i++) {
        for (int32_t k = 0; k < t->partition[i].replicas_n; k++) {
            int32_t node = t->partition[i].replicas[k];
            const char *left =
                replica_left_over(site_replica(c, node, t, i), final_leader(original, i));
            if (left)
                return arena_printf(&c->arena, "%.*s/%d on node %d of site %c %s",
                                    SLICE_FMT(t->name), i, node, 'A' + c->site, left);
        }
    }
    return NULL;
}

static bool is_dead_letter(const struct cluster *c, int32_t tag)
{
    const struct view_topic *t = view_dead_letters(
        site_view(c), slice_str(site_places[PLACE_QUEUE].topic), SLICE_LIT(SITES_QUEUE));
    const struct site_entry *e = t && !t->deleted ? final_entry(t, 0) : NULL;
    while (e && e->tag != tag)
        e = e->parent;
    return e != NULL;
}

static const char *unconsumed(struct cluster *c, enum site_place place)
{
    const struct site_address *at = &site_places[place];
    for (const struct site_entry *e = final_entry(site_topic(c, place), at->partition); e;
         e = e->parent)
        if (e->tag && !e->is_consumed && !e->erasure && !is_dead_letter(c, e->tag))
            return arena_printf(&c->arena, "offset %" PRId64 " of %s/%d is not consumed", e->offset,
                                at->topic, at->partition);
    return NULL;
}

const char *sites_left_over(void)
{
    static const enum site_place consumed[] = {PLACE_FIRST, PLACE_SECOND, PLACE_QUEUE};
    struct cluster *c = sites_primary();
    const struct view *v = site_view(c);
    const struct site_status *own = &v->site.status, *other = &site_view(c->other)->site.status;
    const char *left = NULL;
    if (own->role != SITE_PRIMARY || other->role != SITE_STANDBY || own->term != other->term ||
        other->wants_to_lead || own->term < sites->final_term)
        return arena_printf(
            &c->arena, "the roles are %s in term %" PRId64 " and %s in term %" PRId64,
            site_role_name(own->role), own->term, site_role_name(other->role), other->term);
    for (int i = 0; i < SITE_PLACES + SITES_TRANSACTORS; i++)
        if (!sites->producer[i].is_done)
            return arena_printf(&c->arena, "producer %d makes no progress", i);
    /* The log of groups sorts first, but waits for all others. */
    for (size_t i = SITES * v->topics_all_n; !left && i-- > 0;)
        if (!view_topic_at(v, i / SITES)->is_retained)
            left = topic_left_over(i % SITES ? c->other : c, view_topic_at(v, i / SITES));
    for (size_t i = 0; !left && i < sizeof consumed / sizeof *consumed; i++)
        left = unconsumed(c, consumed[i]);
    if (!left && !(exact_is_in_sync(c) && exact_is_in_sync(c->other)))
        left = "replicas are not in sync";
    return left ? left : sites_catalogue_difference(c->truth, c->other->truth, &c->arena);
}

/* ---- Transactions (108) ---- */

/* A failover may abort what an earlier era has committed. sites_whole.c checks how it does that. */
static const char *wrong_outcome(struct site_transaction *t, const struct site_entry *marker)
{
    int64_t era = sites_era(marker->append->term);
    if (marker->commits && !t->may_commit)
        return "a transaction is committed although its producer has not asked for that";
    if (!marker->commits && t->is_acknowledged && era == t->acknowledged_era)
        return "a transaction is aborted although its commit was acknowledged";
    if (!t->marker)
        t->marker = marker;
    if (t->marker->commits != marker->commits && sites_era(t->marker->append->term) == era)
        return "a transaction is committed in part";
    return NULL;
}

static void check_history(struct cluster *c, const struct partition *p, struct site_entry **history)
{
    struct map markers;
    map_init(&markers, 0);
    for (struct site_entry *e = site_entry_before(p, p->high_watermark); e; e = e->parent) {
        struct site_record *r = &sites->record[e->tag];
        struct slice producer = slice_of(&e->producer_id, sizeof e->producer_id);
        history[e->offset] = e;
        r->is_kept = true;
        sites_apply_revocations(e);
        if (e->is_marker)
            map_put(&markers, producer, e);
        if (!r->transaction || e->offset < partition_start(p))
            continue;
        const struct site_entry *marker = map_get(&markers, producer);
        const char *wrong = marker ? wrong_outcome(r->transaction, marker) : NULL;
        e->is_aborted = !marker || !marker->commits || marker->is_revoked;
        r->is_visible |= !e->is_aborted;
        if (e->is_aborted && e->is_served_as_committed) /* 171 */
            wrong = "a site serves an aborted record as committed";
        if (!e->is_aborted && e->is_served_as_aborted)
            wrong = "a site serves a committed record as aborted";
        if (wrong)
            site_violation(c, p, e->offset, wrong);
    }
    map_free(&markers);
}

/* ---- The records of each replica (102) ---- */

struct final_scan {
    struct cluster *cluster;
    const struct partition *partition;
    struct site_entry **history;
    int64_t next;
    bool has_value[SITES_KEYS];
};

static void check_absent(struct final_scan *s, int64_t end)
{
    for (; s->next < end; s->next++) {
        const struct site_entry *e = s->history[s->next];
        const struct site_record *r = &sites->record[e->tag];
        if (e->tag == 0 || e->is_superseded || site_entry_is_erased(e) ||
            (r->place == PLACE_COMPACTED && e->is_aborted))
            continue;
        if (!r->is_tombstone || s->has_value[r->key])
            site_violation(s->cluster, s->partition, s->next,
                           r->is_tombstone ? "a deleted key has a value" : "a record is missing");
    }
}

static bool check_present(void *arg, int64_t offset, struct slice bytes)
{
    struct final_scan *s = arg;
    struct wire_batch b;
    struct wire_record_iter it;
    struct wire_record record;
    if (wire_batch_parse(bytes, &b, NULL))
        return false;
    wire_record_iter_init(&it, b.records, &b, false);
    while (wire_record_next(&it, &record, NULL) == 1) {
        const struct site_entry *e = s->history[offset + record.offset_delta];
        const struct site_record *r = &sites->record[e->tag];
        if (e->offset < s->next)
            continue;
        check_absent(s, e->offset);
        s->next++;
        if (e->append->epoch != b.partition_leader_epoch)
            site_violation(s->cluster, s->partition, e->offset, "the primary has another record");
        if (site_entry_is_erased(e)) /* 172 */
            site_violation(s->cluster, s->partition, e->offset, "an erased record is in the log");
        /* Compaction clears the flag of a committed batch, and readers then ignore the list. */
        if (r->transaction && b.attributes & WIRE_BATCH_TRANSACTIONAL &&
            partition_is_aborted(s->partition, e->producer_id, e->offset) != e->is_aborted)
            site_violation(s->cluster, s->partition, e->offset,
                           "readers are told another outcome than the transaction's marker");
        if (e->tag && !e->is_aborted)
            s->has_value[r->key] = !r->is_tombstone;
    }
    return true;
}

static void check_partition(const struct view_topic *t, int32_t partition)
{
    const struct partition *leader = final_leader(t, partition);
    struct site_entry **history =
        mem_zalloc((size_t)leader->high_watermark + 1, sizeof(struct site_entry *));
    check_history(sites_primary(), leader, history);
    for (int i = 0; i < SITES * CLUSTER_NODES_MAX; i++) {
        struct cluster *c = sites->site[i % SITES].cluster;
        const struct partition *p = site_replica(c, i / SITES + 1, t, partition);
        if (!p)
            continue;
        struct final_scan s = {c, p, history, .next = plog_start_offset(p->log)};
        c->stepping = i / SITES;
        (void)plog_scan(c->node[c->stepping].broker->store, p->log, s.next, check_present, &s,
                        NULL);
        check_absent(&s, leader->high_watermark);
    }
    mem_free(history);
}

/* Deleted and erased records need not be kept. */
static bool is_owed(const struct site_record *r)
{
    const struct view_topic *trimmed = site_topic(sites_primary(), PLACE_TRIMMED);
    return r->is_acknowledged && r->place != PLACE_RECREATED && !r->entries->erasure &&
           (r->place != PLACE_TRIMMED || r->entries->offset >= site_log_of(trimmed, 0)->start);
}

void sites_check_end(struct cluster *c)
{
    const struct view *v = site_view(sites_primary());
    for (size_t i = 0; i < v->topics_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++)
            if (view_topic_at(v, i)->kind == TOPIC_PLAIN)
                check_partition(view_topic_at(v, i), k);
    sites_check_whole(c);
    for (const struct site_record *r = sites->record; r <= sites->record + sites->tags_n; r++)
        if (!r->is_kept && is_owed(r)) /* 107 */
            cluster_violation(c,
                              "offset %" PRId64 " of %s/%d was acknowledged in term %" PRId64
                              ", and is neither in the log nor in a saved surplus",
                              r->entries->offset, site_places[r->place].topic,
                              site_places[r->place].partition, r->entries->append->term);
}
