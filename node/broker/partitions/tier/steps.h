/* The steps of tiered storage. Their state is in state.h. */
#ifndef BROKER_PARTITIONS_TIER_STEPS_H
#define BROKER_PARTITIONS_TIER_STEPS_H

#include "alarm/alarms.h"
#include "broker/partitions/partition.h"
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/read.h"
#include "broker/partitions/tier/state.h"

/* ---- ahead.c: Read-ahead: begins the downloads that a reader will need next, as far as the cache
 * admits them. The reader's distance is noted in those blocks, so there is no state for each
 * reader. */
/* The distance, lowered to the share of one of the reader's partitions. */
uint32_t tier_ahead_limit(uint32_t distance, uint32_t partitions_n);
/* The next `distance` pieces from the offset on, with the footers and pages that lead to them. */
void tier_ahead_pieces(struct broker *b, struct partition *p, int64_t offset, uint32_t distance);
/* The footers of the next n objects in [offset, end), without their pieces. */
void tier_ahead_footers(struct broker *b, struct partition *p, int64_t offset, int64_t end,
                        uint32_t n);

/* ---- align.c: An elected replica must continue the records in the tier, which are all
 * acknowledged ones. */
/* Does the log end below the tiered end, or have other records there? Only an unclean election, a
 * recovery or a disk that was put back can make such a replica the leader. */
bool tier_log_is_misaligned(const struct partition *p);
/* Is the partition held for a refill that has not begun, and may yet replace its last records? */
bool tier_tail_is_provisional(const struct partition *p);
/* Empties the log, which then begins at the tiered end. The partition has no role. */
void tier_log_align(struct broker *b, struct partition *p);

/* ---- attach.c: A catalogue that was recovered, or put back from a snapshot, may have an outdated
 * row for a partition, or none. The records that the row does not know of may exist only in the
 * store. */
/* Sets l->is_detached. */
void tier_attach_look(struct broker *b, struct tier_leader *l);
/* For a detached partition: searches the store for its newest manifest. TIER_FOUND: the change
 * brings the row up to date. TIER_NONE: there is none, and a row is then left to a rebuild. */
enum tier_result tier_attach_search(struct broker *b, struct tier_leader *l,
                                    struct tier_change *change);
/* The newest root that was listed and has not been ruled out; NULL: none. */
const struct tier_entry *tier_attach_candidate(const struct tier_leader *l);
void tier_attach_reset(struct broker *b, struct tier_leader *l);

/* ---- commit.c: Sends the proposals of all partitions to the catalogue, in one request at a time.
 * The view shows the outcome. */
void tier_commit_step(struct broker *b);
int64_t tier_commit_deadline_ms(const struct broker *b);
/* Acts on the partition's row in the current view, if it has changed. */
void tier_commit_observe(struct broker *b, struct tier_leader *l);

/* ---- confirm.c: An object that the manifest omits is the last copy of its records if the store
 * has lost those that replace it. Their footers are therefore read before each attempt to delete
 * it. */
/* Reads the object's footer unless d->object.end is known. Returns whether it is. */
bool tier_confirm_end(struct broker *b, struct tier_deletion *d);
enum tier_deletion_verdict {
    TIER_DELETION_BEGINS, /* one attempt, at once */
    TIER_DELETION_WAITS,  /* for a download */
    TIER_DELETION_DENIED, /* the file may be the last copy of its records */
};
/* For an object of a partition that has a tier_leader on this node. */
enum tier_deletion_verdict tier_confirm_replacements(struct broker *b, struct tier_deletion *d);

/* ---- erase.c: Removes erased records from the store (docs/internals/erasure.md). */
/* Advances the leader's part, and sets in l->erase what is to be committed. Call it before
 * tier_propose. */
void tier_erase_look(struct broker *b, struct tier_leader *l);
/* Forgets the pass and the replacements that wait. */
void tier_erase_reset(struct broker *b, struct tier_leader *l);
/* The sequence up to which this node can confirm ERASURE_TIER. */
int64_t tier_erase_progress(struct broker *b);

/* ---- garbage.c: The queue of deletions from the store. That file states when a file may go. */
/* What the whole name of a partition's file tells. */
struct tier_file_name {
    struct topic_id topic;
    int32_t index;
    struct partition *partition; /* NULL: this node has no replica */
    struct tier_entry entry;
};

/* `name` follows the cluster's directory. */
bool tier_file_name_parse(struct broker *b, struct slice name, struct tier_file_name *out);
/* May this node delete the file, although no manifest decides on it? `t` may be NULL. */
bool tier_is_stray(const struct broker *b, const struct view_topic *t,
                   const struct tier_file_name *f);
/* How long a request that has timed out may take to have its effect. */
int64_t tier_latest_effect_ms(const struct tiering *all);

/* A resync can bring a removed topic back with its ID, and so with its directory in the store.
 * Nothing may be deleted because of the removal while this is true. */
bool tier_topic_is_live(const struct view *v, const struct topic_id *topic);

/* Queues a listed name, whatever the room. `end` is an object's end offset; 0: unknown. */
void tier_garbage_add_name(struct tier_garbage *g, const char *prefix, struct slice name,
                           int64_t end);
/* The same for a file of a removed topic. The deletion is given up if the topic returns. */
void tier_garbage_add_removed(struct tier_garbage *g, const char *prefix, struct slice name);
bool tier_garbage_has_room(const struct tiering *all); /* for listed names */
/* Queues the deletion of an entry's file and its copy. False: the queue is full. */
bool tier_garbage_add(struct broker *b, const char *prefix, const struct tier_entry *entry);
/* Gives up the deletions of a partition's files, which a rebuild may need. A sweep repeats them. */
void tier_garbage_spare(struct broker *b, struct tier_leader *l, bool spares_roots);
/* For a manifest that is to have files, with offsets below `end`, which the committed one may lack.
 * Returns the time from which it may be proposed, and keeps the other copies for longer. */
int64_t tier_garbage_reclaim(struct broker *b, struct tier_leader *l, int64_t end);
bool tier_garbage_is_gone(const struct tiering *all); /* every deletion has succeeded */
void tier_garbage_step(struct broker *b);
void tier_garbage_cancel(struct broker *b); /* gives up all deletions */

/* ---- join.c: Joins consecutive pieces into one range, so that a response can span many small
 * objects. */
/* The pieces from which one read has taken records. Initialize it to zero. */
struct tier_run {
    struct tier_cached *last;
    int64_t end;       /* of that piece */
    uint32_t distance; /* of the read-ahead that has brought them (ahead.c); 0: none has */
    bool was_held_up;  /* the reader has waited for one, or had room for one that is missing */
};

/* Notes that the reader takes the records of the piece below next_offset. `a` has just found it. */
void tier_run_add(struct tier_run *run, const struct tier_asker *a, struct tier_cached *piece,
                  const struct tier_place *place, int64_t next_offset);
/* Extends the range, which is in run->last, by the following pieces that are in memory and fit
 * whole. The cache owns the copy. */
void tier_run_join(struct broker *b, struct partition *p, const struct tier_reading *reading,
                   struct tier_run *run, struct tier_range *range);

/* ---- marker.c: Whether this node's store is the cluster's, and grants all that is needed. */
void tier_marker_step(struct broker *b);
void tier_marker_name(const struct broker *b, uint64_t id, char out[TIER_NAME_MAX]);
/* An operation on a file that has the text of a marker. */
struct tier_op *tier_marker_request(enum tier_op_kind kind, const char *name);
/* The ID that this node offers to a catalogue that has none; else 0. */
uint64_t tier_marker_offer(const struct broker *b);

/* ---- probe.c: Finds out whether the store has a block intact. It bypasses the cache and keeps
 * nothing. */
/* The probe must be idle, with `done` set. `object` is the entry that has the block's name. The
 * damage of the partition is updated before `done` is called. */
void tier_probe_begin(struct broker *b, struct tier_probe *probe, const struct tier_leader *l,
                      const struct tier_entry *entry, const struct tier_entry *object);

static inline bool tier_probe_is_idle(const struct tier_probe *probe)
{
    return !probe->call.request;
}

/* NULL: this node does not lead the partition. */
struct tier_leader *tier_leader_by_id(struct broker *b, const struct plog_id *id);

/* ---- propose.c: Decides on a partition's next row, and stores its manifest. */
/* Begins a proposal if there is none and one is due. */
void tier_propose(struct broker *b, struct tier_leader *l);
/* Forgets it. One that was sent may still be committed. */
void tier_proposal_end(struct broker *b, struct tier_leader *l);
/* Wakes the next partition that has waited to write its manifest. False: none can go on. */
bool tier_writers_wake(struct broker *b);
void tier_writers_leave(struct broker *b, struct tier_leader *l);

/* ---- read_back.c: Before local records go, the leader downloads the footers of the objects that
 * have them. A store may have lost an object since its upload, and a missing one is then uploaded
 * again. */
/* Continues the reading, and returns the offset below which local records may go. `wanted` is the
 * offset below which they should. */
int64_t tier_read_back(struct broker *b, struct tier_leader *l, int64_t wanted);
/* This leader has committed its uploads of these offsets, which it had read back. */
void tier_read_back_uploaded(struct tier_leader *l, int64_t first, int64_t end);
/* Forgets what has been read. */
void tier_read_back_reset(struct broker *b, struct tier_leader *l);

/* ---- reindex.c: Rebuilds a partition's manifest when the store lacks one of its files, from older
 * roots, a listing and the local log (docs/internals/history.md). While l->needs_reindex is set or
 * l->reindex exists, the leader commits no other manifest and sweeps nothing. */
/* Begins a rebuild if one is due, and continues it. One that changes nothing also ends here. */
void tier_reindex_look(struct broker *b, struct tier_leader *l);
/* Does the partition's history suggest that an empty row is from a cut, and not outdated? */
bool tier_was_emptied_by_standby(const struct broker *b, const struct tier_leader *l);
/* Sets the change that commits the rebuilt manifest; it borrows from *rebuilt and the leader.
 * False: the rebuild is not that far. */
bool tier_reindex_change(const struct broker *b, const struct tier_leader *l,
                         struct tier_rebuilt *rebuilt, struct tier_change *change);
/* That change has been committed. */
void tier_reindex_committed(struct broker *b, struct tier_leader *l);
/* An erasure has begun, whose records the current upload may have. */
void tier_reindex_cancel_upload(struct broker *b, struct tier_leader *l);
void tier_reindex_cancel(struct broker *b, struct tier_leader *l); /* it need not have one */

/* ---- report.c: Metrics, alarms and sizes of tiered storage. */
void tier_metrics(const struct broker *b, struct metric_set *out);
/* Each raises at most one alarm. The first is about the store, and the
 * second about damaged records in it. */
void tier_store_alarm(const struct broker *b, struct alarms *out);
void tier_damage_alarm(const struct broker *b, struct alarms *out);
uint64_t tier_waiting_bytes(const struct partition *p); /* for upload; 0 unless it leads */

/* A site of a pair that has never had an object store keeps all records on its disks. */
bool tiering_is_on(const struct broker *b, const struct view_topic *t);

/* ---- retain.c: Retention of a tiered partition: of all its records, and of those on the disks.
 * That file states when a local copy may go. */
/* Sets l->retention for the next manifest, and raises l->start_wish as far as the row alone shows
 * records to have expired. */
void tier_retain(struct broker *b, struct tier_leader *l);
/* Sets l->wanted_end and l->expired_end from the local limits and the need for space. */
void tier_retain_locally(struct broker *b, struct tier_leader *l);
/* Raises the local start towards that, over records that were read back or are deleted. */
void tier_trim(struct broker *b, struct tier_leader *l);

/* ---- rewrite.c: Stores a copy of one object without its erased records. */
/* Begins or continues the rewrite of this object, and cancels that of any other. Returns true once
 * the copy is stored, with its entry in *out. Until then the leader is woken when it can go on. */
bool tier_rewrite_step(struct broker *b, struct tier_leader *l, const struct tier_stale *stale,
                       struct tier_entry *out);
void tier_rewrite_cancel(struct broker *b, struct tier_leader *l); /* it need not have one */

/* ---- sweep.c: Finds the files that no commit has queued for deletion: orphans, those of removed
 * topics, and those that have returned. */
/* Continues all three. `is_tick` also looks for the next sweep or purge. */
void tier_sweep_step(struct broker *b, bool is_tick);
void tier_sweep_cancel(struct broker *b, const struct tier_leader *l);
void tier_sweep_free(struct broker *b);

/* ---- twin_search.c: A cluster that was started from snapshots of another one's disks has its ID,
 * and would take the other's objects for orphans. Each running node therefore keeps a beacon in the
 * store. A beacon with a node's ID that is not its own, and returns when it is deleted, shows such
 * a twin. So does a beacon of this data directory whose run the directory does not know, also while
 * that twin is stopped. */
/* Updates is_alone, is_excluded and twin of twin_search. */
void tier_twin_search_step(struct broker *b);
void tier_twin_search_free(struct broker *b);

/* ---- unaccounted.c: Objects of a partition that has neither a row nor a purge. They may be the
 * last copy, or have erased records, so those that sweep.c cannot delete are left to an operator.
 * Every node looks for them, so that no change of roles loses a finding. */
bool tier_unaccounted_can_decide(const struct broker *b); /* an outdated view lacks new rows */
void tier_unaccounted_note(struct broker *b,
                           struct tier_directory directory); /* it has an object */
void tier_unaccounted_publish(struct broker *b);             /* the listing is complete */
/* The directories to report. `first` is NULL, or has TIER_PREFIX_MAX bytes for the name of one. */
size_t tier_unaccounted_count(const struct broker *b, char *first);
void tier_unaccounted_alarm(const struct broker *b, struct alarms *out);
/* Must the erasure wait for them? Also requests the node's first listing, if that has to decide. */
bool tier_unaccounted_hold(struct broker *b, const struct view_erasure *e);

/* ---- upload.c: Uploads of a leader's records. A partition may have several under way, which are
 * committed in the order of their offsets. */
/* Where the next commit begins: the row's end, or the local start while there is no row. */
int64_t tier_upload_base(const struct tier_leader *l);
/* Queues the partition if an upload is due, and keeps track of how long that has been so. */
void tier_upload_look(struct broker *b, struct tier_leader *l);
/* Gives the free places to the queued partitions in turn. */
void tier_uploads_start(struct broker *b);
/* The row has changed: forgets the uploads that it includes, or all if they no longer follow it. */
void tier_uploads_settle(struct broker *b, struct tier_leader *l);
void tier_uploads_cancel(struct broker *b, struct tier_leader *l);
/* Cancels the first upload that may have an erased record, and those after it. */
void tier_uploads_cancel_erased(struct broker *b, struct tier_leader *l,
                                const struct partition_erasures *erasures);

/* ---- uses.c: The attachments that tiered records name, for their sweeps (attachments/sweep.h). */
/* Could the partition have records in the store below what it takes for its log start? */
bool tier_start_is_doubted(const struct partition *p);
/* Appends about max_bytes of uses (tier/attachments.h) from an offset that tier_serves, and
 * advances *from past them. TIER_NONE: only the records at *from can tell. */
enum tier_result tier_read_uses(struct broker *b, struct partition *p, int64_t *from,
                                size_t max_bytes, struct bytes *out);

/* ---- verify.c: A requested scrub of the tier: downloads and verifies the footer and the pieces of
 * every object of the partitions that this node leads. */
/* NULL: all topics. Its partitions join a scrub that is under way. */
void tier_verify_request(struct broker *b, const struct topic_id *topic);
void tier_verify_step(struct broker *b);
bool tier_verify_is_running(const struct broker *b);
void tier_verify_free(struct broker *b);

#endif
