/* A manifest has one topic of each name, and beside them the *earlier topics*: those whose name
 * another topic has taken. Commands refer to one as NAME@ID. */
#ifndef BACKUP_EARLIER_H
#define BACKUP_EARLIER_H

#include "commands/backup/parts.h"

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

#endif
