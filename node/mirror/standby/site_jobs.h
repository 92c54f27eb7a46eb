/* The jobs that keep the roles of two sites (docs/internals/standby.md). */
#ifndef MIRROR_SITE_JOBS_H
#define MIRROR_SITE_JOBS_H

#include "mirror/job.h"

/* On every node: keeps run->partner current, pins its cluster ID, and tells the local broker its
 * term. After each response it wakes *steps, unless that is NULL. */
struct job *site_poll_new(struct link_run *run, struct job *const *steps);
/* On every node of a standby: keeps the lease of catalogue/standby/site_lease.h. */
struct job *site_lease_new(struct link_run *run);
/* On the supervising node: carries out switchovers and failovers. */
struct job *site_steps_new(struct link_run *run);
/* Likewise: records the addresses that the sites share. */
struct job *site_compare_new(struct link_run *run);
/* On the supervising node of a site that needs it: advances the checkpoint, and decides which
 * transactions survive a failover. */
struct job *site_checkpoint_new(struct link_run *run);
bool site_needs_checkpoint(const struct view *v);
/* On the supervising node of a primary: learns of the erasures at the other site. */
struct job *site_erasures_new(struct link_run *run);
/* Likewise: reports a standby that has stopped copying. */
struct job *site_progress_new(struct link_run *run);
/* On the supervising node of a deposed site: imports the primary's erasures. */
struct job *site_deposed_erasures_new(struct link_run *run);

/* On the supervising node of either site: merges the other site's list of backups. */
struct job *site_backups_new(struct link_run *run);

/* Returns true, with the reason, if this site must not form a pair with the one that responded. */
bool site_pairing_problem(const struct view *v, struct slice cluster_id,
                          const struct wire_site_response *other, struct mirror_problem *out);

#endif
