/* The state of one group on one partition (docs/internals/group.md). Pure core.
 *
 * No record from the *front* on has been looked at. Below it, the queue lists only the unfinished
 * records, in spans, so its work and memory depend on neither the number of records that are
 * acquired together nor the distance between the oldest record and the front.
 *
 * The caller reads the log at queue_next, reports what it finds there (queue_admit, queue_skip),
 * and acquires it. It confirms an acknowledgement when queue_saved has reached the queue_changes of
 * that moment. All ranges include their last offset. */
#ifndef QUEUE_QUEUE_H
#define QUEUE_QUEUE_H

#include "queue/format.h"

enum { QUEUE_DELAYS_MAX = 9 };

struct queue;

struct queue_time {
    int64_t now_ms;  /* monotonic */
    int64_t wall_ms; /* for what is stored */
};

struct queue_policy {
    int32_t attempts;
    int32_t delays_n; /* the last delay repeats */
    int64_t delay_ms[QUEUE_DELAYS_MAX];
    bool dead_letters; /* otherwise a record that is given up is finished */
    /* If the lock of a last attempt expires, only a record that was held alone is given up. */
    bool needs_attempt_alone;
};

/* How a record's last attempt ended. These numbers are stored. A record that is given up has
 * QUEUE_UNTRIED if that happened because it was about to leave the log (queue_evict). */
enum queue_cause { QUEUE_UNTRIED, QUEUE_RELEASED, QUEUE_EXPIRED, QUEUE_REJECTED };

struct queue_stats {
    int64_t start, front;
    int64_t unfinished; /* the sum of the next five */
    int64_t ready, held, waiting, behind, given_up;
    uint64_t memory_bytes;
};

/* What has happened to records. The queue only adds to them. */
struct queue_counters {
    uint64_t deliveries, accepted, released, expired, dead_letters, dropped;
};

/* ---- life and storage: save.c ---- */

/* `state` is validated and whole. Offsets from `log_end` on no longer exist. `counters` is
 * borrowed, and may be shared with other queues. */
struct queue *queue_open(const struct queue_state *state, int64_t log_end, struct queue_time time,
                         struct queue_counters *counters);
void queue_free(struct queue *q); /* NULL is allowed */
const struct queue_head *queue_head(const struct queue *q);

/* Sets the head's workers_until_ms, unless that would differ by less than the precision. */
void queue_note_worker(struct queue *q, int64_t until_ms, int64_t precision_ms);
uint64_t queue_changes(const struct queue *q); /* counts the changes that must be saved */
uint64_t queue_saved(const struct queue *q);
/* Appends the next save to *out: the name, the head and about max_bytes of pages. The caller sends
 * it until the store has it, and then calls queue_save_done. If nothing has changed, the save
 * repeats the last sequence number, and only tests whether the token is still valid. */
void queue_save_begin(struct queue *q, const struct queue_name *name, struct queue_time time,
                      size_t max_bytes, struct bytes *out);
void queue_save_done(struct queue *q, int64_t now_ms);

/* ---- acquiring and acknowledging: records.c ---- */

int64_t queue_front(const struct queue *q);
/* The lowest offset that may be acquired; else the front; INT64_MAX if the queue is also full. */
int64_t queue_next(const struct queue *q);
/* These records exist. They begin at the front, which moves behind them. A record with a key other
 * than 0 comes alone, and waits for the earlier records of that key. */
void queue_admit(struct queue *q, int64_t first, int64_t last, uint64_t key);
/* These offsets have no record to deliver, or no longer have one. The front moves behind them if it
 * is among them. Returns the number of unfinished records that are forgotten. Held ones stay. */
int64_t queue_skip(struct queue *q, int64_t first, int64_t last);
uint64_t queue_key(struct slice key); /* never 0, unless the key is null */

struct queue_request {
    uint64_t holder;
    int64_t until_ms;  /* of the locks */
    int64_t remaining; /* records that may still be acquired; 0 if no more should follow */
    int64_t records_n;
    void (*acquired)(void *arg, struct queue_acquired range);
    void *arg;
    bool is_member; /* the holder is a member of a share group */
    bool is_closed; /* result: a record goes alone, so nothing may be added from any queue */
};
/* Would the next record go alone, and be given up if its lock expired once more? */
bool queue_next_is_suspect(const struct queue *q, const struct queue_policy *policy);
/* Acquires what is ready in the range, and updates `remaining` and `records_n`. */
void queue_acquire(struct queue *q, const struct queue_policy *policy,
                   struct queue_request *request, int64_t first, int64_t last);

bool queue_holds(const struct queue *q, uint64_t holder, int64_t first, int64_t last);
/* Applies to those of the records that the holder holds. Returns how many are given up. */
int64_t queue_apply_ack(struct queue *q, const struct queue_policy *policy, uint64_t holder,
                        const struct queue_outcome *outcome, int64_t now_ms);

/* Receives records whose lock has expired. It must not change the queue. */
typedef void queue_expired(void *arg, int64_t first, int64_t last, bool is_dropped);
/* `expired` may be NULL. */
void queue_tick(struct queue *q, const struct queue_policy *policy, int64_t now_ms,
                queue_expired *expired, void *arg);
int64_t queue_deadline_ms(const struct queue *q); /* INT64_MAX: none */

/* ---- turning ordering on and off: keys.c ---- */

/* The first unfinished record from this offset on whose key is 0; INT64_MAX: there is none. */
int64_t queue_next_without_key(const struct queue *q, int64_t from);
/* Puts such a record behind those that have this key already. A held record keeps its lock. */
void queue_set_key(struct queue *q, int64_t offset, uint64_t key);
/* Opening a queue and setting keys order the records of a key by offset. This then puts a redriven
 * record that has had no attempt yet behind those of its key that have. */
void queue_defer_redriven(struct queue *q, int64_t now_ms);
/* No unfinished record waits for another any longer. Their own delays remain. */
void queue_clear_keys(struct queue *q, int64_t now_ms);

/* ---- locks: locks.c ---- */

int64_t queue_held_by(const struct queue *q, uint64_t holder);    /* the number of records */
int64_t queue_lock_end_ms(const struct queue *q, int64_t offset); /* of a held record */
/* The holder of this record had no other when it acquired it. */
void queue_set_alone(struct queue *q, int64_t offset);

/* From now on, saves include the locks. */
void queue_store_locks(struct queue *q);
/* Counts the locks that were acquired or renewed since the last save, if any, as a change. */
void queue_flush_locks(struct queue *q);

/* A lock is *inherited* from the stored state until its holder renews it. */
bool queue_has_inherited(const struct queue *q); /* of members; may be true after their end */
/* The number of records in the range on which the holder has such a lock. */
int64_t queue_inherited_by(const struct queue *q, uint64_t holder, int64_t first, int64_t last);
typedef bool queue_lock_filter(const void *arg, uint64_t holder, bool is_member);
/* Ends the inherited locks that `ends` selects, or all if it is NULL. The attempts do not count. */
void queue_end_inherited(struct queue *q, queue_lock_filter *ends, const void *arg);

/* ---- dead letters: records.c ---- */

struct queue_letter {
    int64_t offset;
    int16_t deliveries;
    enum queue_cause cause;
};
/* Records that are given up, all of one page, so that their sequence number is stored atomically.
 */
struct queue_letters {
    int32_t sequence; /* not 0: exactly these may already have been sent with this number */
    size_t n;
    struct queue_letter letter[QUEUE_PAGE_OFFSETS];
};
bool queue_letters(const struct queue *q, struct queue_letters *out);
/* Gives the letters of a range a sequence number, which must be saved before they are sent. */
void queue_letters_set_sequence(struct queue *q, int64_t first, int64_t last, int32_t sequence);
/* The letters of the range that have a sequence number are stored, and thus finished. */
void queue_letters_stored(struct queue *q, int64_t first, int64_t last);
/* Makes a finished record below the front unfinished again, with all its attempts. */
void queue_revive(struct queue *q, int64_t offset, uint64_t key);
bool queue_is_given_up(const struct queue *q, int64_t offset);
uint64_t queue_last_redrive(const struct queue *q);
void queue_set_redrive(struct queue *q, uint64_t redrive);

/* ---- pages.c ---- */

struct queue_stats queue_stats(const struct queue *q);
void queue_check_invariants(const struct queue *q);

#endif
