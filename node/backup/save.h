/* One run of writ backup; shared by the files save*.c. */
#ifndef BACKUP_SAVE_H
#define BACKUP_SAVE_H

#include "backup/cut.h"
#include "backup/parts.h"

struct save {
    struct cli *c;
    struct place *place;
    struct kafka k;
    struct reach reach;
    struct manifest m;
    struct cut cut;
    struct bytes catalogue; /* as JSON */
    struct json_doc doc;    /* the parsed catalogue */
    struct bound *bound;    /* the partitions of the selected topics, topic by topic */
    size_t bounds_n;
    struct save_topic *topic; /* the selected topics, as the cluster has them */
    size_t topics_n;
    struct map present; /* the set of all topic names in the cluster */
    struct arena arena; /* owns bound and topic */
    struct progress progress;
    uint64_t done, total; /* in offsets, some of which have no record */
    uint64_t saved;       /* records */
    uint64_t bytes;       /* written */
    int64_t checkpoint_ms;
    bool transaction_hung; /* a wait timed out; do not wait for other transactions */
    size_t refused;        /* entries of m.missing not caused by unavailable nodes */
};

struct save_topic {
    const char *name, *id;
    int32_t replicas;
    struct bound *bound;
    size_t partitions_n;
};

/* save_state.c */
/* Reads the manifest to continue from, and claims the backup for this run. */
int save_claim(struct save *s, const char *cluster_id, const char *source, struct err *err);
/* Writes unfinished.json if `now` is set or SAVE_EVERY_MS has passed since the last write. */
int save_checkpoint(struct save *s, bool now, struct err *err);
/* Stores the run's manifest as the finished one, and deletes the files that it does not need. */
int save_commit(struct save *s, struct err *err);
/* Records and reports that something is missing from the backup. */
void save_missing(struct save *s, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* If the partition's last file is small, moves it into *data to be rewritten with new records.
 * If it is damaged, it is dropped instead and p->end is lowered. */
int save_take_small(struct save *s, struct manifest_partition *p, struct bytes *data,
                    struct manifest_chunk *chunk, struct err *err);
/* Drops the files that end at or before `start`. */
void save_drop_before(struct save *s, struct manifest_partition *p, int64_t start);
/* Drops the file p->chunk[i] and all later ones. */
void save_drop_from(struct save *s, struct manifest_partition *p, size_t i);

/* save_topics.c */
/* Lists the selected topics from fresh metadata. */
int save_list_topics(struct save *s, struct err *err);
/* Updates the manifest's topics, and writes the catalogue and the offsets of the groups. */
int save_definitions(struct save *s, struct err *err);

/* save_records.c */
const char *save_why_unreachable(const struct save *s, const struct bound *b);
/* Waits until the transactions that are open now have ended, so that the cut has them. */
int save_await_transactions(struct save *s, struct err *err);
int save_records(struct save *s, struct err *err);

/* save_damage.c */
/* Handles the result of reading a file of the backup. If the file is damaged, prints a warning,
 * sets *damaged and returns 0. */
int save_tolerate(struct save *s, int rc, bool *damaged, struct err *err);
/* Reads a file only to see whether it is damaged. */
int save_check_file(struct save *s, const struct manifest_file *f, bool *damaged, struct err *err);
/* Discards the damaged files that hold no records, so that this run writes them again. */
int save_check_own_files(struct save *s, struct err *err);

/* save_audit.c */
/* Fails if the cluster was recovered or otherwise rolled back since the last run, because the
 * saved offsets may then hold different records. */
int save_check_history(struct save *s, struct err *err);
int save_audit(struct save *s, struct err *err);

#endif
