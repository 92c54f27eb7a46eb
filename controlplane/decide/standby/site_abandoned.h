/* A resync replaces a site's changes of history before its logs are truncated. A local row keeps
 * the replaced changes, because a failover in between must know where such a log branched off.
 * It has "first epoch:last epoch:offset," for each, the newest first. */
#ifndef DECIDE_SITE_ABANDONED_H
#define DECIDE_SITE_ABANDONED_H

#include "decide/plan.h"

/* An import replaces a row of the table `config` with `now`. */
void abandoned_note(struct plan *p, const struct row *now);
/* Lowers the end of a log to where it has left the copied history. */
int64_t abandoned_limit(struct plan *p, const struct view_topic *t, int32_t partition, int64_t end,
                        int32_t last_epoch);
void abandoned_delete(struct plan *p, const struct view_topic *t, int32_t partition);

#endif
