/* One run of writ restore; shared by the files restore*.c. */
#ifndef BACKUP_RESTORE_H
#define BACKUP_RESTORE_H

#include "commands/backup/histories.h"
#include "commands/backup/saved.h"
#include "commands/restore/load.h"

enum { BACKUP_CLOCK_DIFFERS_MS = 3600000 }; /* the most that its host may be ahead of the nodes */

/* The restore state of a topic in the manifest. */
enum restore_topic {
    TOPIC_SKIPPED, /* not selected, or left as it is */
    TOPIC_CREATED, /* by this run; in a dry run it does not exist */
    TOPIC_RELATED, /* exists: the saved topic, or one restored from it */
    TOPIC_FOREIGN, /* the cluster has another topic of this name */
    TOPIC_LOADED,  /* it has the records of the backup */
    TOPIC_FAILED,
};

struct restore {
    struct cli *c;
    const char *given_location; /* the argument, before restore_names_first */
    bool beside, dry_run;
    bool imports_last; /* restore_imports_last */
    bool half_loaded;  /* a topic created by this restore lacks records that a rerun can add */
    bool was_ended;    /* by another command */
    struct load l;
    struct reach reach;
    struct manifest m;
    struct saved saved;
    struct secrets_key secrets_key;
    struct histories histories; /* the cluster's, once they are needed */
    struct archive_selection selection;
    struct map removed;        /* "KIND NAME" -> API path, of the permissions that stay removed */
    enum restore_topic *state; /* of each topic of m */
    bool *held;                /* of each topic of m: the cluster holds partitions for a refill */
    struct bytes held_others;  /* names of such topics that m lacks, separated by commas */
    bool holds_unsaved;        /* one of those is in the saved catalogue */
    bool *added;               /* of each topic of m: a run of this restore has created it */
    size_t documents, topics, groups;
    size_t failures;    /* things that could not be restored; each has been reported */
    size_t unreachable; /* failures because a node or the backup was unreachable */
    size_t left_out;    /* things that the cluster's own state keeps out; each has been reported */
    size_t tolerable;   /* failures that do not keep clients out */
};

/* Functions that return an int but take no err print a message and return an exit code. */

/* restore_check.c: runs all checks that are possible before anything is changed, and applies the
 * options to the archive. */
int restore_check(struct restore *r);

/* restore_location.c */
/* If the argument is LOCATION/successor-0, the location's first backup, replaces it with LOCATION
 * and returns true. The new argument is allocated in `a`. */
bool restore_names_first(struct cli *c, struct arena *a);
/* Fails if the location has successors, and lists the commands that choose one of its backups. */
int restore_check_successors(struct restore *r);
/* For a command that the user can paste, these append a space and a quoted word, or the given
 * options. `is_wanted` NULL: all of them. */
void restore_add_word(struct bytes *out, const char *word);
void restore_add_options(struct bytes *out, const struct cli *c,
                         bool (*is_wanted)(const struct cli_option *option));

/* restore_earlier.c */
/* After the restore has ended, warns of each earlier topic with records whose name a loaded topic
 * has. */
void restore_warn_earlier(struct restore *r);
bool restore_is_connection_option(const struct cli_option *option);

/* restore_histories.c */
/* Whether the histories show that the last offset which the partition and the backup have in common
 * has different records in them. */
bool restore_history_differs(struct restore *r, const struct manifest_partition *p,
                             const struct bound *now);
/* Appends the members of decide/restore/restoring_history.c, with a comma after them. `filled` says
 * which partitions have got the saved records, and may be NULL. */
void restore_put_histories(const struct manifest_topic *t, const bool *filled, struct bytes *unit);

/* restore_schemas.c: after archive_select, adds the subjects that --topic cannot select by name. */
int restore_select_schemas(struct restore *r);

/* restore_removed.c */
/* After restore_check: fills `removed` from the cluster's audit log, and names what is left out. */
int restore_find_removed(struct restore *r);
void restore_omit_removed(struct restore *r, struct bytes *units);

/* restore_revoked.c: after restore_check, fails if a recovered cluster has access that the backup
 * has revoked, and lists the commands that revoke it again. */
int restore_check_revoked(struct restore *r);

/* restore_hold.c */
/* Returns 0, or an exit code after a message. */
int restore_read_hold(const struct cli *c, bool *is_all_held);
/* These restore the selection in memory, from an archive or from the cluster's current catalogue.
 * *out is for view_unref. */
int restore_try_archive(struct archive *a, const struct archive_selection *s,
                        const struct view **out);
int restore_try_current(const struct cli *c, const struct archive_selection *s,
                        const struct view **out);

/* restore_losses.c */
/* Before any refill, fails the RELATED topics in which one could split a saved transaction. */
int restore_check_losses(struct restore *r, struct err *err);
/* After the refills: whether no change of history has cost saved records. False if in doubt. */
bool restore_has_undone_losses(struct restore *r);

/* restore_commits.c: after the records, advances the groups whose commits the cluster has lost.
 * `saved` is sorted, and has offsets only within the restored records. */
void restore_lost_commits(struct restore *r, struct offsets *saved);

/* restore_catalogue.c */
/* For an idempotent request, which is repeated while the controller changes. */
int restore_post(struct restore *r, const char *path, const struct bytes *body, struct answer *a);
/* Sends one list of units. The caller frees *a. */
int restore_send_units(struct restore *r, struct slice units, bool dry_run, struct answer *a);
/* Sends all of the archive, and sets the state of each topic. */
int restore_catalogue(struct restore *r);

/* restore_refill.c: while a restore adds records to a partition of a cluster in use, the cluster
 * holds that partition back from clients. The hold outlives the command. */
int refill_find_held(struct restore *r); /* sets `held` and the three members after it */
/* Names the topics that are still held, and returns whether there are any. */
bool refill_tell_held(const struct restore *r);
/* For a dry run: whether topic i would be held after refill_begin. */
bool refill_would_hold(const struct restore *r, size_t i, const struct bound *now, size_t n);
/* Holds the partitions of topic i that are shorter than the saved ones or have no leader, elects
 * leaders for the latter, and reads the bounds again. */
int refill_begin(struct restore *r, size_t i, struct bound *now, size_t n, struct err *err);
/* For a log that has no record in common with the backup: sets *like to LIKE_OTHER if it was
 * written to after the saved records, which must then not follow its own. */
int refill_compare_age(struct restore *r, const struct manifest_topic *t, const struct bound *now,
                       enum likeness *like, struct err *err);
/* After a partition of topic i has been loaded, deletes the records that the cluster had deleted
 * before it lost them. The log must have no other history than the saved one. `before` has its
 * earlier bounds. `may_lose`: the operator has accepted that the replica's own records go too. A
 * dry run only prints what would be deleted. */
int refill_delete_again(struct restore *r, size_t i, const struct bound *before, bool may_lose,
                        struct err *err);
/* Releases all partitions of the topic. filled[k]: partition k has all saved records. `adopts`: the
 * topic had never had records, and takes the place of the saved one. */
int refill_end(struct restore *r, size_t i, const bool *filled, bool adopts, struct err *err);
/* Of the response to a step, which owns it. NULL: there is none. */
const cJSON *refill_first_item(const struct answer *a);

/* restore_tail.c: if a held partition of topic i ends with records that the saved ones had
 * replaced, puts the first saved batch in their place, and updates the end in *now. With
 * `only_finds` or in a dry run, it only lowers that end to the first of them. */
int restore_replace_tail(struct restore *r, size_t i, struct bound *now, bool only_finds,
                         struct err *err);

/* restore_transactions.c: ends the transactions that are open in a refilled partition as they had
 * ended in the backup, and reports those that it cannot end. `before` has its earlier bounds. */
int restore_end_transactions(struct restore *r, const struct manifest_partition *p,
                             const struct bound *before, struct err *err);

/* restore_erasures.c */
/* After restore_check: collects the erasures that the backup's files may still have records of. */
int restore_find_erasures(struct restore *r);
/* After restore_catalogue: whether the cluster may already have records of the given lists. It
 * assumes that an open restore has left them out, so they are then imported after its end. */
bool restore_imports_last(const struct restore *r);
/* Makes all of them known to the cluster. */
int restore_import_erasures(struct restore *r);

/* restore_failure.c */
/* Reports something that could not be restored. The run continues, and ends with an error. */
void restore_failed(struct restore *r, const char *kind, struct slice name, const struct err *why);

/* restore_lost_tier.c */
/* As records_compare, but says that it waits, and does not wait for records that are lost. */
int restore_compare(struct restore *r, const struct manifest_partition *p, const struct bound *now,
                    enum likeness *out, struct err *err);
/* Reports the saved records that the cluster lists as lost in the tier. */
void restore_tell_lost_tier(struct restore *r);

/* restore_skips.c */
/* Lists the gap that --skip-damaged has left among the skips of the topic. */
void restore_note_skip(struct restore *r, const struct bound *at, const struct salvage *s);
/* After restore_records: reports the saved records that the cluster has skipped. */
void restore_tell_skips(struct restore *r);

/* restore_records.c */
/* Restores the records of the CREATED, RELATED and FOREIGN topics, then the offsets of their
 * groups. Fails only if the whole restore must stop. */
int restore_records(struct restore *r, struct err *err);

#endif
