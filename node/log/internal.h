/* The insides of the log room, shared by its files and by nobody else. */
#ifndef LOG_INTERNAL_H
#define LOG_INTERNAL_H

#include "base/check.h"
#include "base/map.h"
#include "log/arrivals.h"
#include "log/batch.h"
#include "log/batch_reader.h"
#include "log/commit.h"
#include "log/damage.h"
#include "log/discarded.h"
#include "log/erased.h"
#include "log/format.h"
#include "log/journal_state.h"
#include "log/limits.h"
#include "log/pace.h"
#include "log/store.h"

/* ---- one segment ---- */

/* The batch at `position` begins at base + offset; what lies before it has timestamps <=
 * max_before. */
struct log_index_entry {
    uint32_t offset;
    uint32_t position;
    int64_t max_before;
};

struct log_index {
    struct log_index_entry *entry; /* owned */
    uint32_t n, cap;
    uint32_t interval; /* bytes between entries at least; doubles when the table is full */
    uint32_t from;     /* it speaks of the bytes [from, covered) */
    uint32_t covered;
    uint32_t saved_n; /* entries that the file has */
};

struct log_interval {
    uint32_t lo, hi;
    int64_t at_ms; /* when its oldest part was written or checked */
};

struct log_segment {
    int64_t base;
    uint32_t generation; /* of the replica when it began: base and generation name its file */
    uint32_t size;
    uint32_t snapshot_size;           /* at the last checkpoint's snapshot of this life */
    uint32_t hole;                    /* the bytes before it may be deallocated (hole.c); 0: none */
    uint32_t punched;                 /* how much of the hole was deallocated since the start */
    uint32_t allocated;               /* bytes reserved, 0: none */
    int64_t hole_offset;              /* base offset of the batch behind the hole */
    int64_t created_ms;               /* of its first batch's append; 0: empty, not known */
    int64_t appended_ms;              /* of its last one's */
    int64_t max_timestamp;            /* -1: empty */
    int64_t max_offset;               /* base offset of the batch that has it */
    int64_t horizon_ms;               /* a tombstone or marker of it may go from then on; 0: none */
    struct log_index *index;          /* owned; NULL: in its file, or to be rebuilt */
    struct log_interval *verified;    /* owned; sorted, not overlapping */
    struct plog_damage *damage;       /* owned; sorted */
    int64_t suspect_from, suspect_to; /* offsets that are to be surveyed; to 0: none */
    uint32_t empty_lo, empty_hi;      /* of the verified bytes, only these hold empty batches */
    int64_t erased, erased_below; /* erase_need.sequence and .below that it is known to satisfy */
    uint64_t began;     /* the snapshot that was next at its first write; UINT64_MAX: none yet */
    uint32_t sparse_hi; /* of the verified bytes, no sparse batch (batch.h) ends behind this */
    uint32_t damage_n;
    uint8_t verified_n;
    bool dirty;    /* written to since the last checkpoint's snapshot */
    bool new_file; /* its folder must be synced before the journal is recycled */
    /* max_timestamp and the index say what the records say. Else what the headers of their batches
     * say, which clients get wrong (times.c): nothing of it goes because of its age. */
    bool timed;
    bool belied; /* a record is younger than the header of its batch says */
    bool spared; /* an earlier release would not have closed it yet: store.spared */
};

/* ---- one partition ---- */

struct log_epoch {
    int32_t epoch;
    int64_t start_offset;
};

struct log_cursor {
    int64_t offset;
    int64_t segment;
    uint32_t position;
};

/* Where readers are likely to continue. */
struct log_places {
    struct log_cursor cursor[LOG_CURSORS];
    struct log_recent *recent; /* owned */
};

/* A segment that a truncation took out of the books; its file goes when the journal has it. */
struct log_gone {
    int64_t base;
    uint32_t generation;
    uint32_t cut; /* the generation that began with the truncation */
};

/* What overdue.c has found out under the present settings. */
struct log_overdue {
    uint32_t generation; /* of the plog */
    uint32_t position;   /* of the last look by size, in the segment with this handle */
    uint64_t segment;
    int64_t offset;              /* retention asks for this log start */
    int64_t first_end, first_ms; /* the record before first_end has this time; 0: none is known */
    int64_t again_ms;
};

struct plog {
    struct store *store;
    struct plog *prev, *next; /* in the store's list */
    void *user;
    struct plog_id id;
    uint32_t no; /* names it in the journal; never used twice */
    struct plog_settings settings;
    int64_t start;        /* durable */
    int64_t start_wanted; /* what has been asked for */
    int64_t start_packed; /* what the group under way holds */
    struct log_overdue overdue;
    struct arrivals arrivals;
    int64_t aged[LOG_AGES_N]; /* end offsets at least so many LOG_AGE_STEP_MS ago */
    int64_t hole_start;       /* the log start for which a hole was last considered */
    uint64_t hole_serial;     /* of the entry with a hole that is not synced yet; 0: none */
    bool hole_packed;
    bool watermark_waits; /* `watermark` waits for the next group */
    /* RESET: wanted and packed run ahead of `start` and `stable` until the journal has it. */
    bool reset_wanted, reset_packed;
    uint32_t touched_at;    /* its place in commits.touched, while a group is packed */
    uint64_t touched_lsn;   /* the end of the last group with one of its records */
    uint64_t strict_lsn;    /* ... and with one whose sync cannot be deferred */
    int64_t durable_offset; /* synced in the journal; valid until touched_lsn is synced */
    struct log_mark end, synced, written, stable; /* `synced` includes deferred batches */
    uint32_t generation; /* rises with each truncation, so that no file name comes twice */
    uint32_t generation_packed, generation_durable;
    uint32_t rewinds;       /* see struct plog_segments */
    uint32_t holds;         /* rows, entries and the group under way that point here */
    int32_t unsynced_epoch; /* plog_epoch_is_unsynced; 0: none */
    struct log_gone *gone;  /* owned; in order of cut */
    uint32_t gone_n, gone_cap;
    /* Owned: segments that compaction took, until the journal has it; so many are in its group. */
    struct log_gone *replaced;
    uint32_t replaced_n, replaced_cap, replaced_packed;
    uint32_t repairs;        /* segments that a repair has written anew */
    int64_t cleaned, purged; /* clean.h */
    int64_t clean_goal;      /* rounds follow each other until it is cleaned up to here */
    int64_t clean_forced;    /* ... and up to here also in a segment that is too young */
    struct plog_erased erased;
    int64_t watermark;           /* -1: never set */
    int64_t watermark_saved;     /* what journal or checkpoint have */
    int64_t held, held_saved;    /* plog_held_start; 0: none is known */
    struct log_segment *segment; /* owned; the last one is the active one */
    uint32_t segments_n, segments_cap;
    struct log_epoch *epoch; /* owned */
    uint32_t epochs_n, epochs_cap;
    struct buf *note;
    int64_t note_offset;
    struct log_places *places; /* owned; NULL until it is read from */
    struct log_gaps *gaps;     /* owned; NULL: no gap is known (gaps.c) */
    uint8_t cursor_next, readers_n;
    bool large;       /* in the store's list */
    bool was_read;    /* since its last run began, by a reader that is not in `reader` */
    bool damaged;     /* false: no segment has damage or a suspicion */
    bool cuts_synced; /* leftovers.c has synced its files since the start */
    bool dir_made;    /* its folder exists or its making is under way */
    bool dir_found;   /* at the start, after the replay */
    bool dirty;       /* a segment is */
    bool deleted;     /* gone for the caller */
    bool delete_packed;
    bool files_removed;
    bool defers_expiry;
    struct log_row *row_first, *row_last; /* segment writes under way, in order */
    struct log_row *row_pack;             /* of the group being packed */
    /* A run under way (large.c): entries from this serial on wait for it, up to the other they are
     * its own. 0: none. */
    uint64_t run_from, run_to;
    uint64_t waiting_weight; /* of batches that wait and are in no run: log_batch_weight */
    int64_t ahead_offset;    /* where the range begins that was last verified ahead */
    int64_t cold_until_ms;   /* until then reads are not expected to find the page cache filled */
    int64_t reader_until_ms; /* until then, runs use the page cache because of was_read */
    int64_t tail_until_ms;   /* until then, the next run is expected to go to the tail too */
    struct log_tail *tail;   /* owned; NULL: empty */
    struct log_tail_reader *reader; /* owned */
};

/* ---- work under way ---- */

enum log_row_kind {
    ROW_FREE,
    ROW_JOURNAL,      /* the group */
    ROW_JOURNAL_SYNC, /* position: its place in commits.sync */
    ROW_WRITE,        /* segment bytes */
    ROW_MAKE_DIR,     /* before a plog's first write */
    ROW_ALLOCATE,
    ROW_CHECKPOINT_SYNC, /* position: the item; segment: the queue, counted from the first */
    ROW_CHECKPOINT_WRITE,
    ROW_PREPARE,
    ROW_RUN_SYNC, /* of the segment that a run was written to; position: the replica's number */
};

/* One disk operation that is waited for. */
struct log_row {
    uint64_t id;
    enum log_row_kind kind;
    bool done, failed;
    struct plog *plog; /* WRITE, MAKE_DIR, ALLOCATE */
    int64_t segment;
    uint32_t generation;
    uint32_t position;
    uint32_t bytes;
    uint64_t serial;        /* order of issue */
    struct log_mark mark;   /* WRITE: the end of what it writes */
    struct buf_slice *part; /* owned, with references, until it is written */
    uint32_t parts_n, parts_cap;
    struct buf *copy; /* owned: the parts in one piece (plog_read_unwritten); NULL: not made */
    struct log_row *next, *prev; /* the store's list of file rows; next: free list */
    struct log_row *plog_next;
    bool run;    /* WRITE: what a run waits for */
    bool unread; /* of a run: disk_op.unread */
    uint32_t slot;
};

/* What waits for the next group. The fields are those of struct log_record. */
struct log_entry {
    enum log_record_kind kind; /* LOG_NONE: a truncation took it back */
    struct plog *plog;         /* NULL: packed, and about to leave the queue */
    uint64_t serial;           /* order of coming */
    bool in_run;               /* BATCH: its segment's write has been issued */
    bool in_transaction;       /* BATCH, STORED */
    uint32_t size_bytes, crc;  /* STORED, whose bytes are gone */
    struct buf *buf;           /* BATCH, NOTE: owned reference */
    struct slice bytes;
    int64_t value;
    int64_t base_offset;
    int64_t segment;
    uint32_t generation;
    uint32_t position;
    int32_t records_n;
    int32_t epoch;
    int64_t max_timestamp;
    int64_t max_offset;
    uint32_t next_generation;
    int64_t held;
};

struct log_sync_item {
    enum { ITEM_SEGMENT, ITEM_ROLLED, ITEM_DIR, ITEM_TOPICS } kind;
    uint32_t plog_no;
    int64_t segment;
    uint32_t generation;
    uint32_t from, size; /* of the segment: at the snapshot before, at this one */
};

struct log_checkpoint {
    enum {
        CHECKPOINT_NONE,
        CHECKPOINT_WAIT,
        CHECKPOINT_SYNC,
        CHECKPOINT_WRITE,
        CHECKPOINT_DIR
    } step;
    uint64_t seq;               /* of the last one written */
    uint64_t lsn;               /* replay may begin here once it is durable */
    uint64_t rows_below;        /* file rows of a lower serial must be done first */
    uint64_t snapshot;          /* number */
    struct buf *image;          /* encoded */
    struct log_sync_item *item; /* owned */
    size_t items_n, items_cap, items_issued, items_done;
    int64_t again_ms;      /* not to be written before */
    uint64_t busy_queues;  /* a bit for each DISK_CHECKPOINT_SYNC queue */
    uint64_t budget_bytes; /* pace.h */
    bool is_pacing;
    int64_t pacing_since_ms, warn_again_ms;
};

/* The segment whose records are being looked at, and what they have said so far: times.c. */
struct log_timing {
    bool active;
    bool asked; /* for a slice of it */
    uint32_t plog_no;
    int64_t segment;
    uint32_t generation;
    uint32_t size; /* of the segment: another one when it was cut meanwhile */
    uint32_t at;
    int64_t offset; /* of the batch at `at` */
    int64_t max_timestamp, max_offset;
    bool belied;
    struct log_index *index; /* owned */
};

struct log_loaded {
    struct plog *plog;
    int64_t segment;
    uint32_t generation;
};

struct store {
    struct disk *disk;
    struct store_config config;
    bool failed;
    bool space_low;
    bool omits_advice; /* see store_open_with */
    struct map by_id;
    struct plog *first, *last;
    size_t plogs_n;
    uint32_t next_no;
    struct map by_no;

    struct log_entry *entry; /* owned ring */
    size_t entries_head, entries_n, entries_cap;
    uint64_t entry_serial;
    size_t held_n;          /* entries that wait for a run */
    uint64_t pending_bytes; /* appended, not yet in its segment */
    uint64_t pending_max_bytes;

    struct log_row **row; /* owned table of owned rows */
    size_t rows_n, rows_cap;
    struct log_row *row_free;
    struct log_row *file_first, *file_last; /* WRITE, MAKE_DIR, ALLOCATE in order of issue */
    uint64_t row_serial;
    size_t rows_failed;
    int64_t retry_ms;

    struct plog **large; /* owned: with enough waiting for a run, perhaps */
    size_t large_n, large_cap;
    uint64_t sync_ns;       /* what a sync takes on this disk; 0: not known yet */
    size_t runs_n;          /* under way */
    uint64_t flood_bytes;   /* of runs, beyond config.bypass_from_bytes a second, */
    int64_t flood_ms;       /* at this time */
    bool runs_pause;        /* a snapshot waits for their end */
    bool names_wanted;      /* a run could not be: no checkpoint covers its segment's name */
    uint64_t snapshot;      /* number of the next one, from 1 */
    uint64_t snapshot_kept; /* of the newest one that is durable */

    struct map tails;        /* by path */
    struct map tail_buffers; /* the number of pieces of tails in each buffer */

    struct log_commits commits;
    struct log_journal journal;
    struct log_wipe wipe;
    struct discarded_files discarded;
    struct log_checkpoint checkpoint;
    struct log_loaded loaded[LOG_INDEXES_LOADED_MAX];
    uint32_t loaded_next;
    uint32_t cleaned_generation; /* the last that was given to a round; 0: none since the start */
    bool topics_dirty;           /* a plog's folder was made since the last checkpoint */
    bool clean;                  /* a journal was found at open */
    bool own;                    /* this release has written to the folder last: log_times_own */
    bool inherited;              /* ... as no checkpoint says yet: the next one is due */
    bool suspicion;              /* store_take_suspicion */
    bool untimed;                /* there may be segments that are not timed */
    struct log_timing timing;
    uint32_t timed_no; /* the replica that had its turn last */
    int64_t times_again_ms;
    uint32_t hole_looks_left, overdue_looks_left; /* in this tick */
    int64_t aged_ms;
    struct store_spared spared;
    uint64_t spared_said; /* replicas, in the log */
    int64_t spared_say_ms;
    int64_t last_append_ms, last_tick_ms, watermarks_ms;
    int64_t time_ms; /* the clock of the day; 0: the calls' now_ms */
    bool time_doubted;
    int64_t steady_ms; /* store_set_steady */
    struct {
        struct plog *log; /* NULL: none */
        int64_t offset;
        uint64_t max_bytes;
    } ahead;                /* the read that store_verify_ahead expects next */
    uint64_t invalidations; /* how often a log was cut, rewritten, suspected or freed */
    struct store_stats stats;
};

static inline int64_t log_time_ms(const struct store *s, int64_t now_ms)
{
    return s->time_ms ? s->time_ms : now_ms;
}

/* From here on in layers, from the bottom up: a file calls those that stand before its section.
 * What the topmost ones do (read, store, flush, done, retain, recover) is declared in log/store.h.
 */

/* ---- path.c: names of files, and what is said of a failure ---- */
void log_path_dir(const struct plog_id *id, char out[DISK_PATH_MAX]);
void log_path_segment(const struct plog_id *id, int64_t base, uint32_t generation,
                      const char *suffix, char out[DISK_PATH_MAX]);
void log_path_journal(int slot, char out[DISK_PATH_MAX]);
void log_path_checkpoint(uint64_t seq, char out[DISK_PATH_MAX]);
/* "<20 digits>[-[c]<generation>].log" or ".index" */
bool log_path_parse_segment(const char *name, int64_t *base, uint32_t *generation);
/* "<32 hex>-<partition>" */
bool log_path_parse_dir(const char *name, struct plog_id *out);
int log_disk_error(struct err *err, const char *what, const char *path, int64_t status);
/* The end of a message about damage that keeps the store from opening. */
#define LOG_ADVICE "do not delete or replace any file"
static inline const char *log_advice(const struct store *s)
{
    return s->omits_advice ? "" : ": " LOG_ADVICE;
}
/* Names in a folder, NUL-terminated one after the other. An absent folder has none. */
int log_list(struct disk *d, const char *path, struct bytes *out, struct err *err);

/* ---- index.c: the sparse index as a table ---- */
void log_index_free(struct log_index *x);
struct log_index *log_index_new(const struct store *s, uint32_t from);
/* The batch at `position`, with the largest time of what lies before it. */
void log_index_add(struct log_index *x, struct log_index_entry e);
/* Every second entry goes: look-ups stay short scans and memory stays bounded. */
void log_index_thin(struct log_index *x);
/* A batch was appended at the segment's end; called before its size and times are updated. */
void log_index_note(const struct store *s, struct log_segment *g, int64_t base_offset,
                    uint32_t size_bytes);
/* The segment ends at `position` now. */
void log_index_cut(struct log_segment *g, uint32_t position);
/* What a file of the first `covered` bytes holds; the index must speak of them all. */
struct buf *log_index_encode(const struct plog *p, const struct log_segment *g, uint32_t covered);
/* The last entry with offset <= rel, or position <= pos, or max_before < ms. NULL: none. */
const struct log_index_entry *log_index_by_offset(const struct log_index *x, uint32_t rel);
const struct log_index_entry *log_index_by_position(const struct log_index *x, uint32_t position);
const struct log_index_entry *log_index_by_time(const struct log_index *x, int64_t ms);

/* ---- segment.c: segments of a plog, indexes in memory ---- */
static inline struct log_segment *log_active(const struct plog *p)
{
    return &p->segment[p->segments_n - 1];
}
struct log_segment *log_segment_add(struct plog *p, int64_t base); /* of the plog's generation */
/* The empty log's first batch may begin below its end: the segment with it, in a new generation. */
void log_segment_rebase(struct plog *p, int64_t base, uint32_t generation);
void log_segment_free(struct log_segment *g);
/* The segment with this base and generation, or NULL. */
struct log_segment *log_segment_find(const struct plog *p, int64_t base, uint32_t generation);
uint64_t log_segment_handle(const struct plog *p, const struct log_segment *g);
/* May one more segment begin, hard limits of the format apart? */
bool log_segment_may_add(const struct plog *p);
/* Index of the segment that holds offset (the last with base <= offset). */
uint32_t log_segment_at(const struct plog *p, int64_t offset);
void log_segment_untimed(struct store *s, struct log_segment *g); /* times.c will look at it */
/* One that a truncation or compaction took. */
const struct log_gone *log_gone_find(const struct plog *p, int64_t base, uint32_t generation);
/* Bytes of a segment below a mark. */
uint32_t log_readable(const struct plog *p, const struct log_segment *g, const struct log_mark *m);
void log_cursors_drop(struct plog *p);
/* Remembers that a rolled segment's index is in memory, and drops the one remembered longest. */
void log_index_loaded(struct store *s, struct plog *p, const struct log_segment *g);
/* Takes `x`, which speaks of the whole segment, in place of what was known. */
void log_index_put(struct store *s, struct plog *p, struct log_segment *g, struct log_index *x);
/* Drops the loaded index of a segment that is not active; -1: of all. */
void log_index_forget(struct store *s, struct plog *p, int64_t segment);

/* ---- verified.c: what may be served without another check ---- */
void log_empty_note(struct log_segment *g, uint32_t lo, uint32_t hi);
void log_sparse_note(struct log_segment *g, uint32_t hi);
void log_verified_add(const struct store *s, struct log_segment *g, uint32_t lo, uint32_t hi);
/* *checked_ms: the time of the oldest check within the range. */
bool log_verified_has(const struct store *s, const struct log_segment *g, uint32_t lo, uint32_t hi,
                      int64_t *checked_ms);
bool log_check_is_recent(const struct store *s, int64_t checked_ms);

/* ---- epoch.c ---- */
/* The epoch of the batch at an offset by a table of n epochs; -1: the table begins later. */
int32_t log_epoch_in(const struct log_epoch *epoch, uint32_t n, int64_t offset);
struct log_epoch *log_epochs_copy(const struct plog *p); /* for work on another thread */
void log_epoch_add(struct plog *p, int32_t epoch, int64_t offset);
void log_epochs_cut(struct plog *p, int64_t offset); /* those that begin at it or later go */
/* The epoch at an offset (-1: none) and where the next one begins (INT64_MAX: nowhere). */
int32_t log_epoch_find(const struct plog *p, int64_t offset, int64_t *until);

/* ---- work.c: what waits, and what is under way ---- */
struct log_entry *log_entry_push(struct store *s, enum log_record_kind kind, struct plog *p);
struct log_entry *log_entry_at(struct store *s, size_t i);
void log_entry_drop(struct store *s, struct log_entry *e); /* the first one */
void log_entry_release(struct store *s, struct log_entry *e);
void log_entries_close(struct store *s, size_t n); /* the released ones of the first n go */
static inline bool log_entry_is_held(const struct log_entry *e)
{
    return e->plog->run_from && e->serial >= e->plog->run_from;
}
/* What a batch counts towards a run. Producers of small ones wait for syncs, not for bandwidth: it
 * takes more of them before a sync of their own pays. */
static inline uint64_t log_batch_weight(const struct store *s, uint64_t bytes)
{
    return bytes < s->config.stored_from_bytes / LOG_SMALL_PART ? bytes / LOG_SMALL_TIMES : bytes;
}
/* Where its runs are written and synced: beside those of others, and not before small batches. */
static inline enum disk_queue log_run_queue(const struct plog *p)
{
    return (enum disk_queue)(DISK_DATA + p->no % DISK_DATA_N);
}
struct log_row *log_row_new(struct store *s, enum log_row_kind kind);
void log_row_free(struct store *s, struct log_row *r);
void log_row_part(struct log_row *r, struct buf *b, struct slice bytes);
void log_file_row_link(struct store *s, struct log_row *r);
void log_row_issue(const struct log_row *r, struct disk_ops *ops);
/* Is the segment that this row writes gone, and the journal has it? */
bool log_row_is_void(const struct log_row *r);
void log_store_fail(struct store *s, const char *what, int status);
extern const uint8_t log_zeros[16384]; /* to fill up with */

/* ---- arrival.c ---- */
/* For a producer's batch that is about to be appended. */
void log_arrival_note(struct store *s, struct plog *p, const struct log_batch *b, int64_t time_ms);
void log_arrivals_tick(struct store *s, struct plog *p, int64_t time_ms, bool thins);
void log_arrivals_replay(struct arrivals *a, struct slice inline_bytes); /* of a WATERMARK record */
int64_t log_arrived_since(const struct plog *p, int64_t time_ms); /* an offset, or INT64_MAX */

/* ---- plog.c: the books of one partition, and where to find it ---- */
struct plog *log_plog_new(struct store *s, const struct plog_id *id, uint32_t no);
void log_plog_link(struct store *s, struct plog *p); /* into list and maps */
/* Out of the list and the map of names. Its number stays known until the deletion is durable,
 * because a checkpoint under way must sync its files as long as a crash may bring it back. */
void log_plog_unlink(struct store *s, struct plog *p);
void log_plog_forget(struct store *s, const struct plog *p); /* its number */
void log_plog_free(struct plog *p);
struct plog *log_plog_by_no(const struct store *s, uint32_t no);
void log_plog_release(struct store *s, struct plog *p); /* frees a deleted one that nothing holds */
/* Takes a batch into the books: index, times, sizes, end. The segment exists. */
void log_plog_account(struct store *s, struct plog *p, struct log_segment *g, int64_t base_offset,
                      int32_t records_n, uint32_t size_bytes, int64_t max_timestamp, int32_t epoch,
                      int64_t time_ms);
/* Forgets the segments wholly below the start offset; calls back with each before. */
void log_plog_trim(struct store *s, struct plog *p,
                   void (*gone)(void *arg, const struct log_segment *g), void *arg);
void log_watermark_push(struct store *s, struct plog *p); /* into the next group, once */
int64_t log_removable(const struct plog *p); /* only what is on all replicas may be deleted */
bool log_plog_settle(struct plog *p);        /* stable = min(synced, written); did it move? */

/* ---- roll.c: when a segment is closed ---- */
void log_roll(struct plog *p);                         /* the next batch begins a segment */
uint64_t log_segment_full_bytes(const struct plog *p); /* as configured */
/* Closed at this size and this age, so that retention finds what it may delete. */
uint64_t log_segment_most_bytes(const struct plog *p);
int64_t log_segment_most_ms(const struct plog *p);
int64_t log_segment_retention_ms(const struct plog *p); /* what retention_ms alone allows */

/* ---- scan.c: what is in a segment's file ---- */
/* Walks over the batch headers in [from, to) of a segment; stops when visit says false. `offset` is
 * the base offset that must stand at `from`, and offsets must be dense from there: base offsets are
 * not under a batch's CRC, so this is what guards them. A known damaged range is visited as one
 * batch. A failure leaves a suspicion, as it does in log_batches_read. */
typedef bool (*log_header_visit)(void *arg, uint32_t position, const struct log_batch *b);
int log_headers_scan(struct store *s, const struct plog *p, const struct log_segment *g,
                     uint32_t from, int64_t offset, uint32_t to, log_header_visit visit, void *arg,
                     struct err *err);
/* Visits the batches of a segment that begin in [from, to), whole and checked; `offset` is the base
 * offset that must stand at `from`. *end: where the one behind them begins. */
typedef void (*log_batch_visit)(void *arg, uint32_t position, struct slice batch);
int log_batches_read(struct store *s, const struct plog *p, const struct log_segment *g,
                     uint32_t from, int64_t offset, uint32_t to, log_batch_visit visit, void *arg,
                     uint32_t *end, struct err *err);

/* ---- index_file.c ---- */
/* The whole index of a segment: from memory, from its file, or rebuilt by a scan of headers. */
int log_index_get(struct store *s, struct plog *p, struct log_segment *g, struct log_index **out,
                  struct err *err);

/* A copy of the entries that memory and the file have, without a scan; there may be gaps. */
struct log_index *log_index_known(struct store *s, const struct plog *p,
                                  const struct log_segment *g);

/* ---- times.c ---- */
/* Before anything is done with what was found at open: if an earlier release has written it, its
 * segments are closed and wait to be timed. */
void log_times_own(struct store *s);
/* Times the segment now if it is small enough for that. */
void log_times_settle(struct store *s, struct plog *p, struct log_segment *g);

/* ---- hole.c, overdue.c: for each replica at each tick ---- */
void log_hole_tick(struct store *s, struct plog *p, int64_t now_ms, struct disk_ops *ops);
/* Finds the batch that contains the log start, which lies in `g`. A failure leaves a suspicion. */
int log_first_live(struct store *s, struct plog *p, struct log_segment *g, struct log_mark *out);
void log_ages_note(struct plog *p, bool step); /* step: LOG_AGE_STEP_MS have passed */

/* ---- truncate.c ---- */
/* A place between two batches, and what the books need to end there. position 0: the offset is
 * where a segment begins or ends, and the fields about it say nothing. */
struct log_cut {
    int64_t offset;
    int64_t segment;
    uint32_t generation;
    uint32_t position;
    int64_t max_timestamp, max_offset; /* of what is left of the segment; -1: nothing */
    uint32_t next_generation;
};
/* Ends the books at the cut. The segments that go are noted in p->gone if keep_gone. */
void log_plog_cut(struct store *s, struct plog *p, const struct log_cut *cut, bool keep_gone);
/* The same for the empty log that begins at offset. */
void log_plog_empty(struct store *s, struct plog *p, int64_t offset, uint32_t generation,
                    bool keep_gone);

/* ---- swap.c ---- */
struct log_swap {
    int64_t cleaned, purged;    /* of the plog from now on */
    struct log_segment segment; /* in place of those from its base to `end`; size 0: none */
    int64_t end;
    bool repaired; /* the segment need not lie below the high watermark */
    bool has_erased;
    struct plog_erased erased; /* of the plog from now on, if has_erased */
};
/* The first of n generations for new files that no file has, nor had since the start. */
uint32_t log_generations_take(struct store *s, uint32_t n);
void log_swap(struct plog *p, const struct log_swap *w);
bool log_swap_replay(struct plog *p, struct slice record); /* false: it does not fit the books */
void log_replaced_remove(struct plog *p, uint32_t n, struct disk_ops *ops); /* the first n */

/* ---- journal.c: the ring ---- */
void log_journal_init(struct store *s, uint64_t seed);
uint64_t log_journal_salt(struct store *s);
/* Where a group of this many bytes may go: the current slot, or a free one that it would begin; -1:
 * it must wait. *last: it is the last free one, which only a group with a snapshot may take. */
int log_journal_place(struct store *s, uint64_t bytes, bool *last);
void log_journal_begin_file(struct store *s, int slot);
void log_journal_recycle(struct store *s); /* after a checkpoint */
void log_journal_prepare(struct store *s, int64_t now_ms, struct disk_ops *ops);
void log_journal_prepared(struct store *s, int status, int64_t now_ms, struct disk_ops *ops);
uint64_t log_journal_used(const struct store *s);
uint64_t log_journal_left(const struct store *s); /* in the current file */

/* ---- wipe.c ---- */
void log_wipe_step(struct store *s); /* before each flush */

/* ---- supplement.c: what a checkpoint says beyond version 2 of its form ---- */
size_t log_supplement_bytes(const struct store *s);
uint8_t *log_supplement_put(uint8_t *at, const struct store *s);
/* After all replicas were read, none trimmed yet. */
void log_supplement_get(struct store *s, struct slice rest);

/* ---- checkpoint.c ---- */
struct buf *log_checkpoint_encode(const struct store *s, uint64_t seq, uint64_t replay_lsn);
int log_checkpoint_decode(struct store *s, struct slice file, const struct log_checkpoint_header *h,
                          struct err *err);
bool log_checkpoint_due(const struct store *s, int64_t now_ms);
bool log_checkpoint_wanted(const struct store *s, int64_t now_ms); /* due but for runs under way */
/* Takes the snapshot: everything appended so far is in groups below lsn. */
void log_checkpoint_begin(struct store *s, uint64_t lsn);
void log_checkpoint_step(struct store *s, int64_t now_ms, struct disk_ops *ops);
void log_checkpoint_synced(struct store *s, const struct log_row *r, int status,
                           struct disk_ops *ops);
void log_checkpoint_written(struct store *s, int status, int64_t now_ms, struct disk_ops *ops);

/* ---- flush.c ---- */
/* The write of one batch to its segment: joined with that of the batch before it if that was packed
 * in the same go. Its bytes now are `bytes` in b. */
void log_pack_segment(struct store *s, const struct log_entry *e, struct buf *b,
                      struct slice bytes);
/* Issues the rows behind `before`, NULL: all. They were packed in one go. */
void log_pack_issue(struct store *s, const struct log_row *before, struct disk_ops *ops);

/* ---- large.c: what is written once ---- */
uint64_t log_run_least_bytes(const struct store *s); /* 0: there are no runs */
void log_run_waits(struct store *s, struct plog *p, uint64_t bytes);
void log_runs_begin(struct store *s, int64_t now_ms, struct disk_ops *ops);
/* Its bytes are in the file: now they are synced. */
void log_run_written(struct store *s, const struct log_row *r, struct disk_ops *ops);
void log_run_synced(struct store *s, const struct log_row *r, int status);
/* They cannot be written now: the journal takes them. */
void log_run_failed(struct store *s, struct plog *p);

/* ---- done.c ---- */
void log_trim_files(struct plog *p, struct disk_ops *ops); /* log_plog_trim, and its files go */
/* A segment write of a replica or segment that is gone for good. */
void log_row_drop(struct store *s, struct log_row *r, struct disk_ops *ops, store_moved moved,
                  void *arg);

/* ---- replay.c ---- */
struct log_replay;
struct log_replay *log_replay_new(struct store *s, int64_t now_ms);
void log_replay_free(struct log_replay *r);
/* Is the whole group as it was written, bodies included? */
bool log_replay_intact(const uint8_t *p, const struct log_group_header *h);
/* Applies an intact group. */
int log_replay_group(struct log_replay *r, const uint8_t *p, const struct log_group_header *h,
                     struct err *err);
/* Writes what is gathered, syncs every file and folder that was touched. */
int log_replay_finish(struct log_replay *r, struct err *err);
/* The indexes of rolled segments go to their files; nobody would save them later. Only when a
 * checkpoint is durable: an index must not speak of what the next crash may take back. */
int log_replay_indexes(struct store *s, struct err *err);

/* ---- sweep.c: the files against the books, after a replay ---- */
int log_sweep_sizes(struct store *s, struct err *err); /* is anything missing? */
/* Cuts what is too much. Only when a checkpoint is durable: what this recovery has read may exist
 * in the page cache alone, a truncation too, and then the bytes behind it must still be there. */
int log_sweep_tails(struct store *s, struct err *err);
int log_sweep_strangers(struct store *s, struct err *err);

#endif
