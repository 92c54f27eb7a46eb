/* The surplus of a site: the records that its primary does not have. A run of save.c that has a
 * `surplus` saves only these. See docs/internals/standby.md. */
#ifndef BACKUP_SURPLUS_H
#define BACKUP_SURPLUS_H

#include "bodies/bodies.h"
#include "catalogue/standby/site_histories.h"
#include "commands/backup/save.h"

struct surplus {
    const struct body_link_histories *sites;
    struct arena *arena; /* borrowed; for the results */
    bool is_deposed;
    const char *source;        /* for the manifest: names the state of both sites */
    struct recopied *recopied; /* borrowed; the run chooses these logs */
    bool saves_recopied;       /* instead, it saves the chosen ones whole, and no other surplus */
    /* Results: */
    struct body_saved_partition_array partitions; /* those with a surplus */
    size_t deleted_n; /* topics in their grace period that may have a surplus, which is not saved */
    int64_t records, uncommitted;

    struct surplus_log *log; /* for each of the run's bounds */
    size_t logs_n;
    struct surplus_objects *objects; /* NULL if no topic stores attachments */
};

/* surplus.c */
/* Raises the start of each bound to that of its surplus, and counts the records. */
int surplus_find(struct save *s, struct err *err);
/* Is the batch aborted, or does the primary have it? */
bool surplus_omits(const struct save *s, const struct bound *b, const struct wire_batch *batch);
/* Marks the transactions that were never committed, which a restore then leaves out. */
void surplus_withhold(struct save *s);
void surplus_free(struct surplus *u);

/* These return an exit code. */
int surplus_save(struct cli *c, const char *where, struct surplus *u); /* save.c */
int resync_site(struct cli *c, const char *where);                     /* resync_site.c */

#endif
