/* Each node keeps its rejections and flows only on its own disk. The catalogue records when such a
 * disk was last lost, so that an answer can say from when on it is complete. */
#ifndef CATALOGUE_LOST_HISTORY_H
#define CATALOGUE_LOST_HISTORY_H

#include "base/arena.h"
#include "catalogue/features.h"

struct catalogue;
struct row;
struct view;

/* These numbers are stored. */
enum lost_cause { LOST_BY_REPLACEMENT, LOST_BY_REMOVAL, LOST_BY_RECOVERY, LOST_BY_RESTORE };

struct lost_history {
    int64_t time_ms; /* what nodes have observed before it may be missing; 0: nothing was lost */
    int32_t node;    /* that was replaced or removed; otherwise 0 */
    enum lost_cause cause;
};

struct lost_history view_lost_history(const struct view *v);
/* Until when clients may have used another site, whose observations are not copied; or 0. */
int64_t view_other_site_until_ms(const struct view *v, int64_t now_ms);
/* The cause as a clause, such as "node 2 was removed". */
const char *lost_history_text(struct lost_history lost, struct arena *a);

/* The stored form. */
struct row lost_history_row(struct lost_history lost, enum view_level level, struct arena *a);
struct lost_history lost_history_read(struct catalogue *c);

#endif
