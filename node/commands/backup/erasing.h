/* Collects lists of erasures, and applies them to the files of a backup. A backup run and a restore
 * both use it. */
#ifndef BACKUP_ERASING_H
#define BACKUP_ERASING_H

#include "catalogue/erasure/erasure_list.h"
#include "commands/backup/erased.h"
#include "commands/backup/parts.h"

#define ERASING_FILE "erasures.json" /* in a location: the list that its last run knew */
enum { ERASING_MAX_BYTES = 1 << 30 };

/* Start with zeroes. */
struct erasing {
    struct erasure_list *list;
    const struct view_erasure **chosen;
    bool *is_completed;
    struct bytes *some_digests;
    size_t choices_n; /* of those three arrays */
    struct erased erased;
    int64_t saved_ms; /* see erased_source */
    int64_t
        previous_run_ms; /* when the run before this one ended, or else began; 0: there was none */
    struct bytes scratch;
};

void erasing_free(struct erasing *e);
size_t erasing_known(const struct erasing *e);

/* These add to the list, and return an exit code. */
int erasing_add_cluster(struct erasing *e, const struct cli *c);
int erasing_add_options(struct erasing *e, const struct cli *c); /* the files of --erasures */
int erasing_add_location(struct erasing *e, struct location *p);
int erasing_add_stored(struct erasing *e, struct location *p, const char *name); /* may be absent */
int erasing_store_list(const struct erasing *e, struct location *p, struct err *err);

/* For a backup that is finished, before erasing_select. */
void erasing_note_saved(struct erasing *e, const struct manifest *m);
/* Chooses the erasures that the manifest does not list as erased, or all of them. Returns their
 * number. Until the next choice the list must not change, and the caller sets e->erased.view. */
size_t erasing_choose(struct erasing *e, const struct manifest *m, bool all);
/* Likewise for the summaries among them that are done. */
size_t erasing_choose_summaries(struct erasing *e, const struct manifest *m);
size_t erasing_count_chosen(const struct erasing *e); /* with each member of a summary */
/* Adds the chosen ones that are done to the manifest. The others can still get more ranges. */
void erasing_note_done(const struct erasing *e, struct manifest *m);
/* Whether the manifest lists every known erasure as erased. */
bool erasing_is_completed(struct erasing *e, const struct manifest *m);

/* Selects one history of a partition, and reads its files if their keys are needed. *erases: its
 * batches must go through erasing_filter. */
int erasing_select(struct erasing *e, struct location *location, const struct manifest_topic *t,
                   int32_t partition, const struct manifest_partition *p, bool *erases,
                   struct err *err);
/* Adds steps to `out` for the saved records that a chosen erasure concerns but has not searched,
 * such as those of a topic that was deleted before it. A cluster that has them then searches them.
 */
void erasing_list_unsearched(struct erasing *e, const struct manifest_topic *t,
                             struct erasure_list *out);
/* Removes the erased records from *batches. */
int erasing_filter(struct erasing *e, struct bytes *batches, bool matches_subjects,
                   struct err *err);
/* Prints the number of records after these words, unless there were none. */
void erasing_tell(const struct erasing *e, const char *outcome);

#endif
