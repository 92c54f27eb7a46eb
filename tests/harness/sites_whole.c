/* 108: a failover keeps each transaction whole or not at all, with its offset, and takes back
 * nothing that readers at the standby could see, unless it reports that risk. */
#include "harness/sites.h"

#include "base/codec.h"
#include "broker/partitions/transactions/stable.h"
#include "catalogue/standby/checkpoint.h"

#include <inttypes.h>

enum { LISTED_BYTES = 32, LISTED_MARKER_AT = 16, LISTED_STABLE_AT = 24 };

void sites_note_revocations(struct site_entry *e, const struct wire_batch *b)
{
    struct txn_marker m;
    if (txn_marker_read(b, &m) && txn_aborted_first_revoked(m.index) < INT64_MAX)
        e->revocations = arena_copy(&sites->arena, m.index);
}

void sites_apply_revocations(const struct site_entry *e)
{
    for (size_t at = 0; at < e->revocations.n; at += LISTED_BYTES) {
        const uint8_t *item = e->revocations.p + at;
        struct site_entry *marker = e->parent;
        while (marker && marker->offset > (int64_t)be64_get(item + LISTED_MARKER_AT))
            marker = marker->parent;
        if (marker && (int64_t)be64_get(item + LISTED_STABLE_AT) < 0)
            marker->is_revoked = true;
    }
}

void sites_note_compacted(const struct site_log *log, int64_t from, int64_t end)
{
    for (int64_t offset = from; offset < min_i64(end, (int64_t)log->n); offset++)
        for (const struct site_entry *e = log->at[offset]; e; e = e->sibling)
            sites->record[e->tag].arrived_compacted = true;
}

void sites_check_shown(struct cluster *c, const struct view *v, const struct partition *p)
{
    int64_t *shown = &site_log_of(p->topic->view, p->index)->shown_end[c->site];
    const struct site_checkpoint *committed = view_checkpoint(site_view(c));
    if (committed->state < CHECKPOINT_HOLDING)
        *shown = 0;
    else if (p->lead && site_copies(&v->site) && view_checkpoint(v)->state == CHECKPOINT_HOLDING &&
             committed->state == CHECKPOINT_HOLDING &&
             v->site.version == site_view(c)->site.version)
        *shown = min_i64(max_i64(*shown, partition_stable_offset(p)), plog_end_offset(p->log));
    if (!p->lead || !p->checkpoint.is_pending || !p->outcomes || !committed->is_exact)
        return;
    const struct txn_aborted *a = txn_outcomes_aborted(p->outcomes);
    for (const struct txn_revocation *r = a->revocation; r && r < a->revocation + a->revocations_n;
         r++)
        if (plog_epoch_at(p->log, r->listed_offset) == p->leader_epoch && r->first_offset < *shown)
            site_violation(c, p, r->first_offset, "a failover leaves out what readers have seen");
}

void sites_note_resumed(const struct site_producer *p, int32_t shown_tag, int64_t era)
{
    struct site_transaction *shown = sites->record[shown_tag].transaction;
    if (shown)
        shown->resumed_era = era + 1;
    for (int32_t tag = shown_tag + 1; tag <= sites->tags_n; tag++) {
        struct site_transaction *t = sites->record[tag].transaction;
        if (t && t != shown && t->producer == p)
            t->repeated_era = era + 1;
    }
}

/* A failover that reports that it is not exact may have split what was written before. */
static bool risk_was_reported(const struct site_record *r)
{
    for (int64_t term = r->entries->append->term + 1; term <= sites->newest_term; term++)
        if (sites->term[term].primary && sites_era(term) == term && !sites->term[term].is_exact)
            return true;
    return false;
}

static bool is_deleted(const struct site_record *r)
{
    const struct view_topic *t = site_topic(sites_primary(), r->place);
    return r->entries->offset < site_log_of(t, site_places[r->place].partition)->start;
}

static const char *split_of(const struct site_record *r)
{
    const struct site_transaction *t = r->transaction;
    int64_t era = sites_era(sites->newest_term) + 1;
    if (r->is_visible && t->repeated_era == era)
        return "its transaction is visible without its offset";
    if (!r->is_visible && t->resumed_era == era)
        return "its transaction has left its offset, but not this record";
    return !r->is_visible && t->is_visible ? "its transaction is visible without this record"
                                           : NULL;
}

void sites_check_whole(struct cluster *c)
{
    const struct site_record *end = sites->record + sites->tags_n + 1;
    for (const struct site_record *r = sites->record; r < end; r++)
        if (r->transaction && r->is_visible && !is_deleted(r))
            r->transaction->is_visible = true;
    for (const struct site_record *r = sites->record; r < end; r++)
        if (r->transaction && r->is_acknowledged && split_of(r) && !is_deleted(r) &&
            !risk_was_reported(r))
            cluster_violation(c, "offset %" PRId64 " of %s/%d, from term %" PRId64 ": %s",
                              r->entries->offset, site_places[r->place].topic,
                              site_places[r->place].partition, r->entries->append->term,
                              split_of(r));
}
