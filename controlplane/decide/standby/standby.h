/* Decisions about a pair of sites. */
#ifndef DECIDE_STANDBY_STANDBY_H
#define DECIDE_STANDBY_STANDBY_H

#include "base/minmax.h"
#include "catalogue/history/partition_history.h"
#include "catalogue/links/links.h"
#include "decide/plan.h"

/* ---- decide_checkpoint.c: Changes of a standby's checkpoint (catalogue/standby/checkpoint.h). */
/* Discards a checkpoint that does not describe the logs any more once the site has this status. */
void checkpoint_follow_role(struct plan *p, const struct site_status *next);

/* ---- The leader epoch in which a new partition begins. Internal to the module. */
/* The primary of an earlier term may have added a partition with the same number. A resync tells
 * the two apart by the failover's epoch in partition 0 (standby_is_saved_unrelated_log), which can
 * be several jumps ahead of the term. `t` is NULL for a new topic. */
static inline int32_t site_first_epoch(const struct view *v, const struct view_topic *t)
{
    int64_t term = v->site.status.term;
    struct partition_history h = t ? view_history(t, 0) : (struct partition_history){0};
    /* Any cause counts, because a change replaces a pending failover below level SIXTH. */
    int64_t changed = h.n > 0 ? h.change[h.n - 1].leader_epoch : 0;
    int64_t jumps = changed / SITE_EPOCH_JUMP;
    if (term == 0 || jumps <= term)
        return (int32_t)min_i64(term * SITE_EPOCH_JUMP, INT32_MAX / 2);
    /* A site of release 0.4.0 would use the first epochs of this jump again in a later term. */
    return (int32_t)max_i64(changed, jumps * SITE_EPOCH_JUMP + SITE_EPOCH_JUMP / 2);
}

/* ---- own_addresses.c: Decisions about the addresses of this site
 * (catalogue/standby/site_addresses.h). */
void decide_site_addresses(struct plan *p); /* SITE_ADDRESSES */

/* Each site has its own Link to the other, so the documents of one site contain a Link that would
 * point the other at itself. Returns true if `d` is such a Link, which is then not applied. */
bool plan_skips_link(struct plan *p, int index, const struct document *d);
/* Does this stored document survive a prune, because a skipped Link stands in its place? */
bool plan_keeps_site_link(const struct plan *p, const struct view_document *d);

/* ---- site_abandoned.c: A resync replaces a site's changes of history before its logs are
 * truncated. A local row keeps the replaced changes, because reads and failovers depend on where
 * such a log branched off. It has "first epoch:last epoch:offset," for each, the newest first. */
/* An import replaces a row of the table `config` with `now`. */
void abandoned_note(struct plan *p, const struct row *now);
void abandoned_delete(struct plan *p, const struct view_topic *t, int32_t partition);

#endif
