/* Steps of a backup, some of which a restore uses too. */
#ifndef COMMANDS_BACKUP_STEPS_H
#define COMMANDS_BACKUP_STEPS_H

#include "base/json.h"
#include "catalogue/erasure/erasure_list.h"
#include "commands/backup/erasing.h"
#include "commands/backup/manifest.h"
#include "commands/backup/parts.h"
#include "commands/backup/save.h"

/* ---- earlier.c: A manifest has one topic of each name, and beside them the *earlier topics*:
 * those whose name another topic has taken. Commands refer to one as NAME@ID. */
bool earlier_has_records(const struct manifest_topic *t);
/* Whether `text` is the topic's NAME@ID. */
bool earlier_is_named(const struct manifest_topic *t, const char *text);
/* Of a quarantine, object store, retry topic or dead-letter topic: the saved topic whose contract
 * applies to its records. Otherwise NULL. */
struct manifest_topic *earlier_owner(struct manifest *m, const struct manifest_topic *t);

/* Makes `t` an earlier topic, and so its derived topics that are deleted. Their entries in m->topic
 * become empty and forgotten. Pointers to earlier topics become invalid. */
void earlier_add(struct manifest *m, struct manifest_topic *t);
/* The same, and then moves m->earlier[index] into `t`, which has its name. */
void earlier_swap(struct manifest *m, struct manifest_topic *t, size_t index);

/* For writ restore: puts the earlier topics that it is to load in the place of the later ones.
 * Returns an exit code. */
int earlier_select(struct manifest *m, const struct cli *c);

/* ---- erased_keys.c: Which erasures a manifest has completed, so that none of its files has their
 * records. A summary is completed member by member, and the manifest then lists it in place of its
 * members. No I/O. */
/* Free it with map_free. It borrows nothing. */
struct map erased_keys_of(const struct manifest *m);
/* If the erasure is a summary of which only some members are completed, `others` receives the
 * digests of the rest. It may be NULL. */
bool erased_keys_have(const struct map *keys, const struct view_erasure *e, struct bytes *others);
/* Lists the erasures, which are done and have been applied, in the manifest. */
void erased_keys_add(struct manifest *m, const struct view_erasure *const *e, size_t n);

/* ---- save_ahead.c: Reads ahead across partitions. A run saves one partition after the other, but
 * each of its Fetch requests also asks for the next partitions of the same leader. Their responses
 * are kept as they came, so the run examines them as if it had just fetched them. */
void save_ahead_begin(struct save *s);
/* Announces a partition, whose saved records are `p`. Call it in the order of s->bound. */
void save_ahead_add(struct save *s, const struct bound *b, const struct manifest_partition *p);
/* As records_fetch_committed, but a surplus gets all records. `b` is an element of s->bound. The
 * partitions before it will not be asked for again. */
int save_ahead_fetch(struct save *s, const struct bound *b, int64_t offset,
                     const struct wire_fetch_response_partition **got, struct err *err);
/* After save_ahead_fetch has returned records of a new epoch: has their leader confirmed since it
 * sent them that its log still has this batch? False if that is not known. */
bool save_ahead_follows_tip(struct save *s, struct manifest_tip tip);
void save_ahead_end(struct save *s);

/* ---- successors.c: What the backups in one location take from each other: the first one, and its
 * successors. */
/* One of those backups. All pointers are borrowed. */
struct located_backup {
    const struct cli *c;
    const char *where;
    struct location *location;
    struct manifest *m;
};

/* Gives a successor without secrets the newest ones that an earlier backup has of the same cluster,
 * or of its other site. Secrets that cannot be read are ignored. */
int successors_inherit_secrets(const struct located_backup *b, struct err *err);
/* Adds the erasures of the later backups whose clusters descend from the saved one, and raises
 * *known_ms to the time of the newest. Returns an exit code. */
int successors_add_erasures(const struct located_backup *b, struct erasing *e, int64_t *known_ms);

#endif
