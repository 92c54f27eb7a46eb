/* A resync empties some logs and copies them again (standby_align.h). Until that has ended, the
 * primary would have the only copy of their records, so they are saved whole. They get a backup of
 * their own, because the records of a surplus are meant to be sent again. */
#ifndef BACKUP_SURPLUS_RECOPIED_H
#define BACKUP_SURPLUS_RECOPIED_H

#include "bodies/bodies.h"
#include "commands/backup/save.h"

#define SURPLUS_RECOPIED "recopied" /* that backup, within the location of the surplus */

struct recopied {
    struct arena arena;
    /* By "ID/PARTITION": */
    struct map primary_starts, primary_ends, primary_emptied_below, primary_unchanged_below;
    struct map emptied_below, held_tier_ends; /* as the local leaders have reported them */
    struct map chosen;
    size_t chosen_n;
};

void recopied_init(struct recopied *r, const struct body_link_histories *sites);
void recopied_free(struct recopied *r);
void recopied_ask_leaders(struct recopied *r, struct save *s);
/* For a log whose history the primary has changed, while the bound still has the log's own start.
 * Chooses it if the resync may empty it, and the primary shares some of its records. */
void recopied_consider(struct recopied *r, const struct save_topic *t, const struct bound *b,
                       int64_t shared_end, bool is_one_failover);
bool recopied_is_chosen(struct recopied *r, const struct save_topic *t, const struct bound *b);

#endif
