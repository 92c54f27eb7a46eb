/* Writes and reads the rows of catalogue/standby/abandoned.h. */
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
