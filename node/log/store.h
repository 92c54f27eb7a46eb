/* The partitions of one data folder: one journal with group commit, segments behind it
 * (docs/internals/log.md). Pure core with the one shape: calls change the state and add disk
 * operations; store_done brings completions back. Owned by one thread.
 *
 * Life of a batch: store_append gives it its offset and queues it; store_flush packs everything
 * that waits into one journal group (one write at a time; syncs may overlap) and writes the
 * segments with it; when the group's sync and the segment write have completed, the partition's
 * stable offset moves and the batch may be acknowledged and read. Reads are byte ranges of segment
 * files.
 */
#ifndef LOG_STORE_H
#define LOG_STORE_H

#include "log/disk.h"

struct store;
struct plog; /* one partition's log; owned by the store */

struct store_config {
    uint64_t journal_file_bytes;   /* size of one journal file (recycled), default 32 MiB */
    uint64_t journal_total_bytes;  /* bound on bytes to replay; default 256 MiB */
    uint64_t segment_bytes;        /* default 1 GiB; a topic may say otherwise per plog */
    int64_t segment_ms;            /* roll after this age; default 7 days */
    uint64_t index_interval_bytes; /* default 4096 */
    uint64_t group_max_bytes;      /* largest journal group; default 4 MiB */
    /* So much waiting of one partition is written to its segment alone, and the journal refers to
     * it; more where a sync is dear (store_set_sync_ns). Default 60 KiB; 0: never. */
    uint64_t stored_from_bytes;
    /* While more than this a second is written so, what nobody reads goes past the page cache
     * (disk_op.unread). Default 128 MiB; 0: never. */
    uint64_t bypass_from_bytes;
    /* The limit on memory for batches that have bypassed the page cache and wait for their readers
     * (tail.h). Default 32 MiB. */
    uint64_t tail_bytes;
    /* A range that was written or checked longer ago is checked again before it is served. Default
     * 5 s; 0: once after each start. */
    int64_t recheck_ms;
    /* So many bytes below the log start are worth a hole in their segment. Default 2 MiB. */
    uint64_t hole_least_bytes;
    /* A segment that is missing or too short at open is damage that is to be repaired (repair.h).
     * Default false: the store does not open. */
    bool repairs_missing;
    /* The store does not open if the journal's last group is incomplete, which after a crash cannot
     * be told from damaged. Default false: that group is discarded. */
    bool rejects_torn_group;
    uint64_t seed; /* of salts */
};
struct store_config store_config_default(void);
const struct store_config *store_config_in_force(const struct store *s);

struct plog_id {
    uint8_t topic[16];
    int32_t partition;
};

/* Opens or creates: replays the journal over the segments, writes and syncs again what it replays,
 * truncates torn tails, refuses a damaged middle with a sentence that says what to do. */
int store_open(struct store **out, struct disk *disk, const struct store_config *config,
               int64_t now_ms, struct err *err);
/* The clock of the day, for what is written down with a time and for retention; now_ms of all calls
 * is a clock that only runs, and that of store_open is both. Say it before the calls of a step.
 * doubted: it may be wrong, so nothing goes because of its age. Never said: it is now_ms. */
void store_set_time(struct store *s, int64_t time_ms, bool doubted);
/* The clock that only runs, for the age of checks. Set it before the calls of a step. */
void store_set_steady(struct store *s, int64_t now_ms);
void store_close(struct store *s); /* frees memory; does no I/O (a stop is a crash with manners) */

/* Was a journal found at open, whole? (A damaged one is refused by store_open.) False: the folder
 * was fresh, so a replica that others believe to be here is gone. Replicas count as clean one by
 * one: this, and store_find has it. */
bool store_was_clean(const struct store *s);
/* Of the folder, chosen when its journal was made: another number is another folder. */
uint64_t store_id(const struct store *s);

struct plog *store_find(struct store *s, const struct plog_id *id);
/* Iterates: it = NULL starts; NULL at the end. */
struct plog *store_next(struct store *s, struct plog *it);
/* Creates a replica (journalled, durable with the next group). */
struct plog *store_create(struct store *s, const struct plog_id *id, int64_t now_ms);
/* Removes a replica and its files (journalled). The plog is gone for the caller at once; its files
 * go when the journal's record of it is synced. */
void store_delete(struct store *s, struct plog *p, struct disk_ops *ops);

struct plog_settings {
    int64_t retention_ms, retention_bytes; /* -1: unlimited */
    uint64_t segment_bytes;                /* 0: the store's */
    int64_t segment_ms;                    /* 0: the store's */
    uint64_t batch_bytes;                  /* its largest batch; 0: 1 MiB */
    /* A batch outside transactions is stable once it is written to the journal and its segment. It
     * survives the end of the process, and is synced after LOG_DEFERRED_SYNC_MS. */
    bool defers_sync;
    bool counts_arrival; /* see arrival.h */
};
void plog_set_settings(struct plog *p, const struct plog_settings *settings);
const struct plog_id *plog_id(const struct plog *p);
void plog_set_user(struct plog *p, void *user); /* the broker's row for it */
void *plog_user(const struct plog *p);

/* One record batch v2 (magic 2) that admission accepted; its CRC-32C has been checked, because the
 * journal relies on it instead of adding its own over the same bytes. The bytes are taken as they
 * are but for baseOffset and partitionLeaderEpoch, which are patched in place: the buffer must not
 * be shared with a reader yet. */
struct store_batch {
    struct buf *buf;    /* a new reference is taken */
    struct slice bytes; /* within buf; one whole batch */
    int32_t records_n;  /* offsets it takes */
    int64_t max_timestamp_ms;
    /* For producer state after a restart; producer_id -1: none. */
    int64_t producer_id;
    int16_t producer_epoch;
    int32_t base_sequence;
    bool is_copy; /* it has arrived elsewhere first: plog_add_arrivals */
};
/* Returns the base offset. Asserts that the journal has room: ask store_room first; and that
 * leader_epoch >= plog_last_epoch. */
int64_t store_append(struct store *s, struct plog *p, const struct store_batch *b,
                     int32_t leader_epoch, int64_t now_ms);
/* A follower's append: `bytes` (within buf, of which a new reference is taken; it may be shared,
 * nothing is patched) is one whole batch exactly as the leader stored it. The caller has checked
 * its CRC-32C and that its records are what its header says; the rest comes from the network and is
 * refused here with ERR_INVALID: not one batch of magic 2, a base offset other than plog_end_offset
 * (but see below), a negative epoch or one below plog_last_epoch. ERR_UNAVAILABLE: store_room is
 * too small; come again when the disk has worked. Durable and stable as after store_append.
 *
 * An empty log may take as its first batch one that only contains its end offset (a log start
 * within a batch, after DeleteRecords or plog_reset): the records below the start stay hidden. */
int store_append_replica(struct store *s, struct plog *p, struct buf *buf, struct slice bytes,
                         int64_t now_ms, struct err *err);
/* Bytes that may be appended now; more when the disk has done what is under way. */
uint64_t store_room(const struct store *s);
uint64_t store_room_max(const struct store *s); /* a batch larger than this never fits */
/* No room, and waiting for the disk does not help: failed, or full. Answer a retriable error. */
bool store_is_full(const struct store *s);
bool store_lacks_space(const struct store *s); /* unlike store_is_full, not after other failures */

/* Packs what waits into operations. Call after each step, and at store_sync_deadline_ms. */
void store_flush(struct store *s, int64_t now_ms, struct disk_ops *ops);
int64_t store_sync_deadline_ms(const struct store *s);
/* Is the disk known to sync in a fraction of a millisecond? Its syncs then do not overlap. */
bool store_syncs_quickly(const struct store *s);
/* For an orderly stop: from now on no sync is deferred, and checkpoints do not yield. */
void store_sync_soon(struct store *s);
bool store_has_deferred(const struct store *s); /* may anything stable be unsynced? */
/* A completion. status 0 or -errno. After a failed journal write or sync the store is dead:
 * store_failed; the process must end (design 6.7). ENOSPC on segments stops appends (store_room 0)
 * until space returns. Calls back once per plog whose written, stable or start offset moved (so
 * also when stable did not: a leader wakes waiting followers); the callback may read, but not
 * change the store. */
typedef void (*store_moved)(void *arg, struct plog *p);
void store_done(struct store *s, uint64_t op_id, int status, int64_t now_ms, struct disk_ops *ops,
                store_moved moved, void *arg);
/* Calls back for each log that has batches in a group that was packed since the last call. Their
 * writes have begun, and plog_read_unwritten may have them. */
void store_report_packed(struct store *s, store_moved packed, void *arg);
bool store_failed(const struct store *s);
void store_set_free_bytes(struct store *s, uint64_t free_bytes, uint64_t watermark_bytes);
/* What a small sync has taken of late with the disk to itself; about once a second. 0: not known.
 */
void store_set_sync_ns(struct store *s, uint64_t sync_ns);
/* Producers wait, or will soon, for what DISK_BACKGROUND or a removal does: it must not rest. */
bool store_is_pressed(const struct store *s);

/* Rolling by age, checkpoints, retries: call every second or at store_deadline_ms. */
void store_tick(struct store *s, int64_t now_ms, struct disk_ops *ops, store_moved moved,
                void *arg);
int64_t store_deadline_ms(const struct store *s);
/* The log start that retention asks for, by whole segments: nothing is raised. Whoever decides for
 * all replicas of the partition does that (plog_delete_before), because a start that was told must
 * not go back when another replica leads. At most the high watermark. Ages are judged by
 * store_set_time. */
int64_t plog_retention_offset(const struct plog *p, int64_t now_ms);
/* The same for other limits than the log's own. */
int64_t plog_retention_within(const struct plog *p, int64_t retention_ms, int64_t retention_bytes,
                              int64_t now_ms);
/* As plog_retention_offset, and within the oldest segment where that holds more than the topic's
 * tolerance allows, as it does after a limit was lowered. May read from the disk, a bounded number
 * of times a tick. */
int64_t plog_retention_look(struct store *s, struct plog *p, int64_t now_ms);
/* What waits because an earlier release would have kept it (a folder of one was opened): the offset
 * that retention will ask for when the hour is over, and the bytes up to there. The same as
 * plog_retention_offset: nothing waits. */
int64_t plog_retention_later(const struct plog *p, int64_t now_ms, uint64_t *bytes);
/* The same of all replicas, as the last tick found it; also in the log. */
struct store_spared {
    uint64_t replicas, records, bytes;
    int64_t until_ms; /* time of the day; 0: there was no such hour */
};
void store_spared(const struct store *s, struct store_spared *out);

/* DeleteRecords, retention: raises the log start offset (journalled). ERR_INVALID above the stable
 * offset or the high watermark. An offset once told never goes back, so plog_start_offset moves
 * only when the journal has it: answer when `moved` has been called and plog_start_offset(p) >=
 * offset. */
int plog_delete_before(struct store *s, struct plog *p, int64_t offset, struct err *err);
/* The highest log start that every replica that may lead is known to have, 0: none is. Written
 * lazily like the high watermark: after a restart it is an earlier value. */
void plog_set_held_start(struct plog *p, int64_t offset);
int64_t plog_held_start(const struct plog *p);
/* A follower follows the leader's log start offset (journalled): raises the start to `offset`, or
 * to the stable offset if that is lower: call again with each answer of the leader. Lower ones are
 * ignored. The high watermark is raised to the new start. */
void plog_advance_start(struct store *s, struct plog *p, int64_t offset);

int64_t plog_start_offset(const struct plog *p); /* durable */
int64_t
plog_start_wanted(const struct plog *p);       /* the one on its way to the journal, or the same */
int64_t plog_end_offset(const struct plog *p); /* next to be given */
int64_t plog_stable_offset(const struct plog *p); /* all below is durable and readable */
/* The same, but without the unsynced batches of a log with `defers_sync`. */
int64_t plog_durable_offset(const struct plog *p);
/* All below is in its segment file, synced or not: it may be sent to followers. */
int64_t plog_written_offset(const struct plog *p);
uint64_t plog_size_bytes(const struct plog *p);
/* The largest timestamp and, unless offset is NULL, the first record that has it (may read from the
 * disk). -1: empty. */
int64_t plog_max_timestamp_ms(const struct plog *p, int64_t *offset);

/* A contiguous range of whole batches in one segment file, starting with the batch that holds
 * `offset`. first_batch_bytes is the size of the first batch, so that the caller can return it even
 * when it is larger than max_bytes. verified: the range was written or checked recently. */
struct plog_range {
    char path[DISK_PATH_MAX];
    uint64_t segment; /* handle: changes when the file is another one */
    uint64_t position;
    uint64_t size_bytes; /* at least the first batch, unless at the end of the log */
    uint64_t first_batch_bytes;
    int64_t first_offset;  /* base offset of the first batch */
    int64_t next_offset;   /* behind the last batch, where there is one */
    bool may_begin_in_gap; /* the offset is inside a first batch that lacks some records */
    bool verified;
    int64_t checked_ms; /* if verified */
    /* For the check: leader epoch of the batches below epoch_until; beyond it is higher. */
    int32_t epoch;
    int64_t epoch_until;
    uint64_t max_bytes; /* that the reader asked for */
};
/* The lookup may have to read an index or scan batch headers: it does so through the disk given at
 * open (page cache). ERR_INVALID: out of range [start, stable]. size 0 at the end of the log. */
int plog_read(struct store *s, struct plog *p, int64_t offset, uint64_t max_bytes,
              int64_t below_offset /* INT64_MAX: stable */, struct plog_range *out,
              struct err *err);
/* The same up to the written offset, for fetches of replicas. ERR_INVALID: out of range [start,
 * written]. */
int plog_read_written(struct store *s, struct plog *p, int64_t offset, uint64_t max_bytes,
                      struct plog_range *out, struct err *err);
/* For a replica that has everything written: the batches of the write in progress that begins at
 * `offset`. Returns them in a buffer that is borrowed until the store is next changed, and to which
 * the range refers. NULL: there is no such write, or it is large or exceeds max_bytes. */
struct buf *plog_read_unwritten(struct plog *p, int64_t offset, uint64_t max_bytes,
                                struct plog_range *out);
/* Was the range verified when it was looked up, and is that check still recent? */
bool store_range_is_verified(const struct store *s, const struct plog_range *r);
/* Checks the CRC of each batch of a range and marks it verified; ERR_CORRUPT: never serve it. */
int plog_verify(struct store *s, struct plog *p, const struct plog_range *r, struct err *err);
/* The same in two steps, for a thread of its own: the check uses nothing but the disk; the mark is
 * the owner's, after the check has succeeded. */
int plog_range_check(struct disk *disk, const struct plog_range *r, struct err *err);
void plog_range_verified(struct plog *p, const struct plog_range *r);
/* Sets r->verified if the range is in the page cache and intact. Never waits for the device, and
 * leaves the report of damage to plog_verify. */
void plog_verify_cached(struct store *s, struct plog *p, struct plog_range *r);
/* Does the same for the range that follows the last such one. Call it after a response has been
 * sent, so that the check overlaps with the client's work. */
void store_verify_ahead(struct store *s);
/* An offset before which no batch has a time >= ms, by headers alone; -1: none has. */
int plog_find_batch_time(struct store *s, struct plog *p, int64_t ms, int64_t *offset,
                         struct err *err);
/* ListOffsets by time: first offset whose timestamp >= ms, exact; -1 none. */
int plog_find_time(struct store *s, struct plog *p, int64_t ms, int64_t *offset,
                   int64_t *timestamp_ms, struct err *err);
/* The same among the records from an offset on. */
int plog_find_time_from(struct store *s, struct plog *p, int64_t from, int64_t ms, int64_t *offset,
                        int64_t *timestamp_ms, struct err *err);
/* Do the headers of the range's batches state their largest timestamps correctly? */
bool plog_range_is_timed(const struct plog *p, const struct plog_range *r);

/* The time of the record at `offset`, from its batch's header alone: when it was appended, where
 * that is what the topic keeps, else the batch's first timestamp; -1 where it has none. So that of
 * a record in the middle of a batch may be told too early, by no more than the batch's span.
 * ERR_INVALID: not within [start, stable). */
int plog_time_at(struct store *s, struct plog *p, int64_t offset, int64_t *timestamp_ms,
                 struct err *err);

/* Clients get the largest time in a batch's header wrong, and earlier releases took it as it came.
 * What those have stored is looked at once, a slice at a time, or nothing of it goes because of its
 * age. True: this range is to be brought into memory, then store_times_look. False: not now; when,
 * says store_times_deadline_ms. */
bool store_times_next(struct store *s, int64_t now_ms, struct plog_range *out);
void store_times_look(struct store *s, int64_t now_ms, struct disk_ops *ops);
int64_t store_times_deadline_ms(const struct store *s); /* INT64_MAX: all is known, or asked for */

/* Visits the batches of [from, stable) in order with their bytes, for rebuilding producer state and
 * replay memory after a start. Stops when visit returns false. */
int plog_scan(struct store *s, struct plog *p, int64_t from,
              bool (*visit)(void *arg, int64_t base_offset, struct slice batch), void *arg,
              struct err *err);
/* A note: opaque bytes kept durably for the plog (producer snapshot), with the offset it is for. */
void plog_set_note(struct store *s, struct plog *p, int64_t offset, struct slice note);
struct slice plog_note(const struct plog *p, int64_t *offset); /* NULL: none */

/* ---- truncation (KIP-101) ---- */

/* Removes all records >= to_offset, whole batches at a time: the batch that holds to_offset goes as
 * a whole, so plog_end_offset is to_offset or a little less afterwards. The epochs that begin at
 * the new end or later go too (also when no record does: to_offset == plog_end_offset), and a note
 * for an offset above it. At or beyond the end otherwise nothing happens. When nothing at or above
 * the log start offset is left the log is empty at its start; a to_offset below the log start is a
 * plog_reset to it.
 *
 * The books change at once; the journal has it with the next group, in order with the appends
 * before and after. Written, stable offset and high watermark become min(old, new end); what is
 * appended afterwards counts when its own group is synced. `moved` is not called. Bytes are never
 * overwritten: new ones go to a new file, so ranges that were given out before keep their bytes (or
 * lose their file), their `segment` handle is not given again, and a check of such a range may fail
 * without anything being damaged: drop what was read across a truncation.
 * ERR_IO, ERR_CORRUPT: the place could not be found on disk; ERR_LIMIT: too many segments. Then
 * nothing has changed. */
int plog_truncate(struct store *s, struct plog *p, int64_t to_offset, struct err *err);
/* Changes whenever a truncation or a reset removes records. The leader epoch need not. */
uint32_t plog_generation(const struct plog *p);
/* Empties the log, which then starts (and ends) at start_offset: a follower whose end is below the
 * leader's log start. Epochs and note go, the high watermark becomes start_offset. Journalled with
 * the next group; until that is synced plog_start_offset, plog_stable_offset and
 * plog_written_offset stay at the old start (or start_offset if that is lower: only here a log
 * start goes back), then `moved` is called. */
void plog_reset(struct store *s, struct plog *p, int64_t start_offset);

/* ---- leader epochs (KIP-101, KIP-279) ---- */

/* Learnt from the batches and from plog_set_epoch; journalled. The epoch of the record at offset
 * (or of the last record, for the end offset); -1: none. */
int32_t plog_epoch_at(const struct plog *p, int64_t offset);
/* The largest known, with or without records; -1: none. */
int32_t plog_last_epoch(const struct plog *p);
/* A new leader notes its epoch with its log end as start, journalled with the next group, so that
 * followers of an epoch in between learn where theirs ended. Not above plog_last_epoch: ignored. */
void plog_set_epoch(struct store *s, struct plog *p, int32_t epoch);
/* Does a log with `defers_sync` wait for the sync of that epoch? `moved` is called after it. */
bool plog_epoch_is_unsynced(const struct plog *p);
/* The largest epoch <= `epoch` that this log has, and its end offset: the start of the next one, or
 * the log end. None (found_epoch -1): the start of the first epoch, the log end without any. */
void plog_epoch_end(const struct plog *p, int32_t epoch, int32_t *found_epoch, int64_t *end_offset);

/* ---- high watermark ---- */

/* Kept in memory and written lazily: with groups that are written anyway, with checkpoints, and
 * once a second by store_tick for what those left out. After a restart it is an earlier value, and
 * never above the recovered end. Values beyond the end or below the log start become these; lower
 * ones than before are ignored: only plog_truncate and plog_reset lower it. Retention and
 * DeleteRecords stay below it once it has been set (in this life or an earlier one). */
void plog_set_high_watermark(struct store *s, struct plog *p, int64_t offset);
int64_t plog_high_watermark(const struct plog *p); /* -1: never set */

struct store_stats {
    uint64_t stored_bytes;      /* of batches that were written to their segments alone */
    uint64_t stored_from_bytes; /* on this disk */
    uint64_t groups, group_bytes, syncs_failed, checkpoints, replayed_bytes;
    uint64_t journal_syncs;
    uint64_t paced_ms; /* for which groups have waited for a checkpoint's progress */
    uint64_t journal_used_bytes, pending_bytes;
    uint64_t tail_bytes; /* of the buffers that tails hold */
};
void store_stats(const struct store *s, struct store_stats *out);
void store_check_invariants(const struct store *s);

#endif
