/* Verifies a range on another thread, while the log may change. A check can only add to the
 * verified ranges: damage is found and reported by plog_verify. */
#ifndef LOG_RANGE_CHECK_H
#define LOG_RANGE_CHECK_H

#include "log/store.h"

struct range_check;

/* Unless the reader thread has just loaded the range, the check uses only the page cache, and the
 * result is NULL if the range is not expected there. */
struct range_check *range_check_begin(struct plog *p, const struct plog_range *r, bool is_loaded);
/* A check of what follows the verified range `r`, if its reader is catching up; otherwise NULL. */
struct range_check *range_check_ahead(struct plog *p, const struct plog_range *r, bool was_checked);
void range_check_run(struct range_check *c, struct disk *disk); /* on any thread */
/* Marks the range as verified if it was intact and is unchanged. Returns whether it should be
 * loaded and checked again. */
bool range_check_end(struct store *s, const struct range_check *c);
void range_check_free(struct range_check *c);

/* Sets and returns r->verified, as of now. */
bool plog_range_refresh(struct plog *p, struct plog_range *r);

#endif
