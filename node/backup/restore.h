/* One run of writ restore; shared by the files restore*.c. */
#ifndef BACKUP_RESTORE_H
#define BACKUP_RESTORE_H

#include "backup/load.h"
#include "backup/saved.h"

/* What has become of a topic of the manifest. */
enum restore_topic {
    TOPIC_SKIPPED, /* not selected, or left as it is */
    TOPIC_CREATED, /* by this run; in a dry run it does not exist */
    TOPIC_RELATED, /* the cluster has it: the saved topic itself, or one restored from it */
    TOPIC_FOREIGN, /* the cluster has another topic of this name */
    TOPIC_LOADED,  /* it has the records of the backup */
    TOPIC_FAILED,
};

struct restore {
    struct cli *c;
    bool beside, dry_run;
    bool half_loaded; /* a topic that this run created lacks records that another run can add */
    struct load l;
    struct reach reach;
    struct manifest m;
    struct saved saved;
    struct archive_selection selection;
    enum restore_topic *state; /* of each topic of m */
    size_t documents, topics, groups;
    size_t failures;    /* things that could not be restored; each has been reported */
    size_t unreachable; /* of these, because a node or the backup could not be reached */
    size_t tolerable;   /* of these, such that clients are let in all the same */
};

/* The functions that return an int without an err return an exit code, after a message. */

/* restore_check.c: finds all that can be known before anything is changed, and completes the
 * archive with what the options ask for. */
int restore_check(struct restore *r);

/* restore_catalogue.c */
/* Sends one list of units. The caller frees *a. */
int restore_send_units(struct restore *r, struct slice units, bool dry_run, struct answer *a);
/* Sends all of the archive, and sets the state of each topic. */
int restore_catalogue(struct restore *r);

/* restore_records.c */
/* Reports something that could not be restored. The run continues, and ends with an error. */
void restore_failed(struct restore *r, const char *kind, struct slice name, const struct err *why);
/* The records of the topics that are CREATED, RELATED or FOREIGN, then the offsets of their groups.
 * Fails only if nothing can continue. */
int restore_records(struct restore *r, struct err *err);

#endif
