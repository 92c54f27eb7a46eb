/* One run of writ backup; shared by the files save*.c. */
#ifndef BACKUP_SAVE_H
#define BACKUP_SAVE_H

#include "commands/backup/cut.h"
#include "commands/backup/erasing.h"
#include "commands/backup/histories.h"
#include "commands/backup/kept.h"

struct save {
    struct cli *c;
    const struct map *only;  /* the topics of a resync, instead of those of --topic; or NULL */
    struct surplus *surplus; /* if only that is saved; or NULL */
    struct location *location;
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
    struct map present;   /* the set of all topic names in the cluster */
    struct map restoring; /* those that a restore was filling before or after the cut */
    struct arena arena;   /* owns bound and topic */
    struct arena notes;   /* lasts for the whole run */
    struct progress progress;
    uint64_t done, total; /* in offsets, some of which have no record */
    uint64_t saved;       /* records */
    uint64_t bytes;       /* written */
    int64_t unfinished_ms;
    int64_t previous_began_ms; /* of the run before this one; 0: there was none */
    int64_t cluster_ms; /* the cluster's time; 0: it is unknown, or the node doubts its clock */
    /* The history that is being saved, or NULL, and a copy of its earlier list of files. */
    struct manifest_partition *current, before;
    /* When save_copying_has_stopped last asked, and since when the link has failed; 0: never. */
    int64_t link_asked_ms, link_failing_ms;
    const char *resynced_until; /* of the site when the run began; NULL without a standby */
    bool transaction_hung;      /* a wait timed out; do not wait for other transactions */
    bool waited_for_repair;     /* in vain; do not wait at other damaged ranges */
    bool storage_failed;        /* in the last save_read, the leader could not read the records */
    bool is_restoring;          /* a restore is open */
    bool audit_incomplete;      /* cuts may be unknown */
    bool manifest_was_corrected;
    bool has_damage; /* the backup has damage that this run cannot repair */
    struct histories histories;
    struct save_ahead *ahead; /* save_ahead.c; NULL outside save_records */
    struct save_tip *tip;     /* save_tips.c: for each element of `bound`; or NULL */
    struct erasing erasing;
    int64_t
        erasure_sequence; /* the run's first list of erasures has all steps up to it; 0: unknown */
    bool only_erases;     /* --erasures: the run saves nothing, so the backup keeps its time */
    size_t refused;       /* entries of m.missing not caused by unavailable nodes */
};

struct save_topic {
    const char *name, *id;
    int32_t replicas;
    struct bound *bound;
    size_t partitions_n;
};

/* save_state.c */
/* Opens the location. Call save_end if it succeeds. */
int save_begin(struct save *s, const char *where, bool writes, struct err *err);
void save_end(struct save *s);
/* Reads the manifest to continue from. */
int save_open(struct save *s, struct err *err);
/* Claims the backup for this run. The arguments describe a new backup. */
int save_claim(struct save *s, const char *cluster_id, const char *source, struct err *err);
/* Whether s->before has records that s->current lacks although they are in its range. */
bool save_had_more(const struct save *s);
/* Writes unfinished.json if `now` is set or SAVE_EVERY_MS has passed since the last write. */
int save_unfinished(struct save *s, bool now, struct err *err);
/* Stores the run's manifest as the finished one, and deletes the files that it does not need. */
int save_commit(struct save *s, struct err *err);
/* Records and reports that something is missing from the backup. */
void save_missing(struct save *s, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* If the partition's last file is small, moves it into *data to be rewritten with new records.
 * If that reveals damage, the file stays, and the caller must repair it. */
int save_take_small(struct save *s, struct manifest_partition *p, struct bytes *data,
                    struct manifest_chunk *chunk, bool *damaged, struct err *err);
/* Drops the files that end at or before `start`. */
void save_drop_before(struct save *s, struct manifest_partition *p, int64_t start);
/* Drops the file p->chunk[i] and all later ones. */
void save_drop_from(struct save *s, struct manifest_partition *p, size_t i);

/* save_topics.c */
/* Lists the selected topics from fresh metadata. */
int save_list_topics(struct save *s, struct err *err);
/* Updates the manifest's topics, and writes the catalogue and the offsets of the groups. */
int save_definitions(struct save *s, struct err *err);

/* save_history.c */
/* Whether the cluster's topic, which has another ID, was restored from the saved topic `t`. `as`
 * has one history of each of its partitions, with the files that were cut. */
int save_was_restored(struct save *s, const struct manifest_topic *t,
                      const struct manifest_topic *as, const struct save_topic *now, bool *yes,
                      struct err *err);
/* Compares each partition with its saved records, and begins a new history where they differ. */
int save_check_partitions(struct save *s, struct err *err);

/* save_changes.c */
bool save_site_is(struct save *s, const char *role); /* false for a cluster without a standby */
/* Whether this site is deposed, or a standby whose link has failed in all calls of the last
 * BOUNDS_FAILOVER_MS. Its open transactions cannot end until the link works again. */
bool save_copying_has_stopped(struct save *s);
/* Waits until a resynced site has replaced what it discards. Returns an exit code. */
int save_await_resync(struct save *s);
/* Fails if the site has been resynced since then, which can have emptied a log during the run. */
int save_check_resync(struct save *s, struct err *err);
void save_read_changes(struct save *s);
/* Lowers a position from before a change of history, as the coordinator does when it is asked. */
void save_rewind_offset(struct save *s, struct offset *o);

/* save_location.c. A report that fails is only a warning. */
/* The cluster compares locations as text, so each gets one spelling. */
struct slice save_location_name(const char *where, struct arena *a);
void save_read_erasure_sequence(struct save *s);           /* before save_read_erasures */
void save_report_begun(struct save *s, const char *where); /* after it, before any record */
/* After the commit of a run that has applied its erasures to every file. */
void save_report_erased(struct save *s, const char *where);
void save_report_given_erasures(struct save *s, const char *where); /* likewise, for --erasures */

/* save_forget.c */
enum save_kept {
    KEPT_DELETED, /* the topic if it is deleted, and otherwise all its deleted records */
    KEPT_CUT,     /* the records that writ topic cut has removed */
    KEPT_LOST,    /* its earlier histories */
};
/* Whether this run is to remove that from the backup. */
bool save_forgets(struct save *s, const struct manifest_topic *t, enum save_kept what);
bool save_forgets_fallback(const struct save *s, enum view_level level);
void save_read_clock(struct save *s);
/* Once the manifest has the run's catalogue: removes the deleted topics and the earlier histories
 * that are given up or have expired. Pointers to topics become invalid. */
void save_forget(struct save *s);

/* save_cut.c */
/* Takes note of an entry of the audit log if it concerns cuts. */
void save_note_cut(struct save *s, const struct json_doc *d, uint32_t entry);
/* Whether the log starts before the saved start again, as after writ restore --with-cut or a
 * restore from an older backup. */
bool save_cut_is_undone(const struct manifest_partition *p, const struct bound *b);
/* Moves the saved start to that of the log, unless a cut is undone. */
void save_follow_start(struct save *s, const struct manifest_topic *t, const struct bound *b);
/* Appends the batch without its records before `start`. It keeps its offsets. A batch that has
 * `start` but cannot be decoded is appended as it is. */
void save_trim_batch(const struct wire_batch *b, int64_t start, struct bytes *out);
/* Rewrites the partition's first file if it has records before the saved start. */
int save_trim_first_file(struct save *s, const struct manifest_topic *t, int32_t partition,
                         struct err *err);

/* save_read.c */
/* FETCH_NEXT is for the records to be saved, which may have been read ahead (save_ahead.c). */
enum save_fetch { FETCH_COMMITTED, FETCH_ANY, FETCH_ONE_BATCH, FETCH_NEXT };
struct save_read {
    /* Valid until the next request. It has records, unless an open transaction holds them back. */
    const struct wire_fetch_response_partition *got;
    int64_t damaged_end; /* if `got` is NULL: the offset after the damaged range */
};
/* Fetches from `offset`, with retries. ERR_LIMIT: the offset is not in the log. */
int save_read(struct save *s, const struct bound *b, enum save_fetch how, int64_t offset,
              struct save_read *out, struct err *err);
/* Describes the batch before `end`. out->end is 0 if it is deleted or damaged. */
int save_read_tip(struct save *s, const struct bound *b, int64_t end, struct manifest_tip *out,
                  struct err *err);
/* The same at the end of what is saved. It needs no Fetch if the leader confirms p->tip. If the
 * tier store does not provide that batch, a next one of the same epoch proves that it is unchanged
 * (invariant 4). */
int save_read_saved_tip(struct save *s, const struct bound *b, const struct manifest_partition *p,
                        struct manifest_tip *out, struct err *err);

/* save_records.c */
const char *save_why_unreachable(const struct save *s, const struct bound *b);
/* Waits until the transactions that are open now have ended, so that the cut has them. */
int save_await_transactions(struct save *s, struct err *err);
int save_records(struct save *s, struct err *err);

/* save_damage.c */
/* Handles the result of reading a file of the backup. If the file is damaged, prints a warning,
 * sets *damaged and returns 0. */
int save_tolerate(struct save *s, int rc, bool *damaged, struct err *err);
/* For the damaged files without records that this run does not replace in any case: discards those
 * that it can write again, and reports the others. */
void save_repair_own_files(struct save *s);
/* The same for log->chunk[i]. `site` is NULL for the cluster's own log. */
void save_repair_audit_file(struct save *s, const char *site, struct manifest_partition *log,
                            size_t i);

/* save_verify.c */
/* Reads the files that are due, or all with --repair, and sets their is_damaged. */
int save_verify_files(struct save *s, struct err *err);
/* After all repairs: if damaged files remain, sets s->has_damage and makes the run incomplete. */
void save_note_damage(struct save *s);
/* Sends s->has_damage to the cluster, for writ doctor and the alarm. A failure is only a warning.
 */
void save_report_condition(struct save *s, const char *where);

/* save_erasures.c */
/* Before any record is read. Returns an exit code. */
int save_read_erasures(struct save *s);
/* Before save_definitions: rewrites the files of topics whose ID has changed. */
int save_erase_former_topics(struct save *s, struct err *err);
/* After all are saved: rewrites the files that have erased records. */
int save_apply_erasures(struct save *s, struct err *err);
/* Whether the finished backup at another location may have erased records. */
bool save_may_have_erased_records(struct save *s, const char *where);
/* Afterwards: applies the erasures that have begun or grown during the run. Returns an exit code.
 */
int save_apply_late_erasures(struct save *s);
/* Applies the chosen erasures to a finished backup. *failures counts the files that may still have
 * their records. */
int save_erase_finished(struct save *s, size_t *failures, struct err *err);

/* save_fallback.c */
/* Before s->catalogue is written: creates a fallback if the previous release cannot restore it. */
int save_keep_fallback(struct save *s, struct err *err);
/* Applies the run's erasures and purges to the fallbacks, or removes them. Reports those for which
 * that fails, and returns their number. */
size_t save_update_fallbacks(struct save *s, const char *where);

/* save_audit.c */
/* Whether the cluster was recovered or otherwise rolled back since the last run. */
bool save_was_rolled_back(struct save *s);
bool save_was_resynced(struct save *s);
/* If the backup was last continued at the other site of this primary, and no failover has come
 * since, makes it this cluster's. Otherwise the manifest must not be written. */
bool save_take_from_partner(struct save *s, const char *cluster_id);
/* Whether the cluster has recorded a complete backup. */
bool save_was_ever_complete(struct save *s);
/* Whether the cluster has this entry of its own log, or of that of another site. */
bool save_has_audit_entry(struct save *s, const char *site, int64_t seq);
int save_audit(struct save *s, struct err *err);

#endif
