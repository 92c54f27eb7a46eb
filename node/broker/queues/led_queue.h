/* A queue at the leader of its partition. It exists for one leader epoch and one token. A file
 * calls only those that are declared above it. */
#ifndef BROKER_QUEUES_LED_QUEUE_H
#define BROKER_QUEUES_LED_QUEUE_H

#include "broker/partitions/queue_hooks.h"
#include "broker/queues/acknowledge.h"
#include "broker/queues/copies.h"
#include "broker/queues/take.h"

enum {
    QUEUES_MAX = 50000,              /* on one node */
    QUEUE_WAIT_MS = 10000,           /* for a queue to open, and for a save */
    QUEUE_DOWNLOAD_MS = 1000,        /* for tiered records, in a take that has no wait of its own */
    QUEUE_AGAIN_MS = 100,            /* after a call has failed */
    QUEUE_CHECK_MS = 5000,           /* a queue in use tests its token so often */
    QUEUE_TRUST_MS = 1000,           /* and so often on a node that has no lease */
    QUEUE_IDLE_MS = 600000,          /* an unused queue without unfinished records is closed */
    QUEUE_SAVE_BYTES = 512 << 10,    /* of pages in one save */
    QUEUE_LETTER_BYTES = 256 << 10,  /* of one batch of dead letters, unless it has one record */
    QUEUE_REASONS_MAX = 4096,        /* remembered by one queue for its dead letters */
    QUEUE_PIECES_MAX = 512,          /* of one part of a take */
    QUEUE_STEP_BATCHES = 4096,       /* looked at in one step for one part, or for dead letters */
    QUEUE_STEP_BYTES = 8 << 20,      /* of batches that are decoded in such a step */
    QUEUE_DECODED_BYTES = 128 << 20, /* of decoded batches that the queues of a node keep */
    QUEUE_DECODED_MS = 60000,        /* for which an unused one is kept */
    QUEUE_LOCK_SAVE_MS = 100,        /* a short lock is saved after this; most have ended by then */
    QUEUE_MEMBERS_MS = 10000, /* between two checks of the members that have inherited locks */
    QUEUE_ORDERED_MS = 30000, /* for which ordering outlasts the takes that have asked for it */
};

/* The batch that was decoded last. Small takes come back to it many times. */
struct queue_decoded {
    uint64_t segment, position;
    struct bytes stored, plain;
    struct wire_batch batch;
    struct wire_record *record; /* owned */
    size_t records_n, records_cap;
    bool is_valid;
    int64_t used_ms;
    size_t kept_bytes; /* not 0: it is in the broker's list */
    TAILQ_ENTRY(led_queue) link;
};

/* Why a holder gave up some records. This is not stored. */
struct queue_reason {
    int64_t first, last;
    char *text, *principal; /* owned */
};

/* The batch of dead letters that is being built or sent. */
struct queue_letter_writer {
    struct wire_batch_builder builder;
    struct bytes batch; /* not empty: complete */
    bool is_outdated;   /* those two may have records that were erased since */
    int64_t first, last;
    int32_t sequence; /* of the next batch; 0: there has been none */
    uint64_t change;  /* that gave its records their sequence number */
    struct peer_call call;
    int64_t again_ms;
    int64_t failing_ms;          /* since when it has been failing; 0: it is not */
    bool lacks_room;             /* its team can keep no more, so the queue delivers nothing */
    bool is_urgent;              /* retention or compaction waits for letters, which need no room */
    struct queue_reason *reason; /* owned */
    size_t reasons_n, reasons_cap;
};

struct queue_releases {
    struct queue_release *ring; /* owned */
    size_t n, cap;              /* `n` includes those that were overwritten */
};

/* The search for the first record of a time, which can take several steps. */
struct queue_start_search {
    bool has_begun;
    int64_t time_ms, offset; /* the record is not below this offset */
    int64_t until_ms;        /* for reading the local log; 0: that has not begun */
};

struct led_queue {
    LIST_ENTRY(led_queue) link; /* of the broker */
    struct led_queue *sibling;  /* of the partition */
    struct led_queue *marked_next;
    struct holder *client; /* a reference; it counts in queues.open */
    struct partition *partition;
    struct queue_name name; /* in `text` */
    struct queue *core;     /* owned; NULL while it opens */
    struct queue_settings settings;
    struct queue_policy policy;
    bool ordered;
    uint64_t policy_version;  /* of the view from which those two were computed */
    int64_t ordered_until_ms; /* it stays ordered so long, although its settings are not */
    int64_t keys_read_until;  /* the unfinished records below this offset have their keys */
    bool marked;
    bool notified; /* a waiting take may find something */
    int16_t error; /* not 0: it is closed before the step ends */
    struct broker_timer timer;
    int64_t used_ms;
    int64_t sent_ms, checked_ms; /* of the last call, and of the last that succeeded */
    bool token_unchecked;        /* it delivers nothing until its token has been tested */
    int64_t wake_ms;             /* when takes should look again; 0: when something happens */
    int64_t trimmed;             /* the log start when it was last looked at */
    int64_t erased_sequence;     /* of the partition's erasures, when they were last looked at */
    int64_t erased_again_ms; /* not 0: an erased record was held then; look again at this time */
    int64_t history_offset;  /* of the newest change when it was opened */
    int64_t paused_end, paused_until_ms; /* for compaction, it delivers nothing below this offset */
    int64_t lost_ms;     /* when retention last took an unfinished record; 0: never */
    int64_t ready_ms;    /* since when some record has been ready; 0: none is */
    bool had_webhook;    /* at some time since it was opened */
    bool has_worker;     /* its last consumer was not a webhook */
    bool is_unrequested; /* only its coordinator has asked for it */

    TAILQ_HEAD(take_parts, queue_take_part) takes;
    TAILQ_HEAD(, queue_ack_item) acks;

    /* The request to open or to save, which is repeated until it succeeds. */
    struct bytes payload;
    struct peer_call call;
    int64_t again_ms;
    int64_t locks_ms;   /* when new locks are saved; 0: there are none */
    int64_t members_ms; /* when the coordinator is asked for the members; 0: never */

    bool has_stored_locks, is_fenced;
    LIST_HEAD(, queue_claim) claims; /* owned list */

    struct broker_read read;
    struct plog_range cold; /* that is being read */
    bool is_downloading;    /* its last read found that it must wait for the tier */
    bool seeks_start;       /* where a new queue would begin is still being looked up */
    bool unreadable;        /* that read has failed */
    struct queue_start_search search;
    struct queue_decoded decoded;
    struct queue_letter_writer writer;
    struct queue_releases releases;
    struct queue_copies *copies; /* owned; NULL: it delivers none (copies.h) */
    uint8_t text[];
};

/* A restore that refills the partition raises the offset at which its history begins. Its queues
 * are closed meanwhile, so that they open again from their stored positions. */
static inline void led_queue_check_history(struct led_queue *q)
{
    struct partition_history h = view_history(q->partition->topic->view, q->partition->index);
    int64_t offset = h.n > 0 ? h.change[h.n - 1].offset : 0;
    if (!q->core)
        q->history_offset = offset;
    else if (!q->error && (q->history_offset != offset || h.refilling))
        q->error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
}

static inline void led_queue_mark(struct broker *b, struct led_queue *q)
{
    if (q->marked)
        return;
    q->marked = true;
    q->marked_next = b->queues.marked;
    b->queues.marked = q;
}

static inline void led_queue_notify(struct broker *b, struct led_queue *q)
{
    q->notified = true;
    led_queue_mark(b, q);
}

static inline void led_queue_wake_in(const struct broker *b, struct led_queue *q, int64_t wait_ms)
{
    if (!q->wake_ms || b->now_ms + wait_ms < q->wake_ms)
        q->wake_ms = b->now_ms + wait_ms;
}

/* ---- locks.c: locks across a change of leader ---- */

bool led_queue_inherits_locks(const struct partition *p, struct slice group);
void led_queue_locks_opened(const struct broker *b, struct led_queue *q);
/* Call before records are locked for this long. It schedules their save. */
void led_queue_locking(const struct broker *b, struct led_queue *q, int64_t lock_ms);
/* Flushes new locks, or puts the request for members into the empty payload, if it is time. */
void led_queue_locks_call(const struct broker *b, struct led_queue *q);
void led_queue_keep_members(const struct broker *b, struct led_queue *q, struct slice response);
void led_queue_end_inherited(struct led_queue *q, uint64_t holder);
bool led_queues_have_holder(const struct broker *b, struct slice group, uint64_t holder);

/* ---- releases.c: why records were released ---- */

void queue_releases_note(struct queue_releases *all, const struct queue_ack_item *item);
const char *queue_releases_find(const struct queue_releases *all, int64_t offset); /* or "" */
void queue_releases_clear(struct queue_releases *all);

/* ---- webhook.c: queues of webhooks ---- */

/* Was its webhook deleted or given another topic? Nobody is expected to process its records. */
bool led_queue_is_abandoned(const struct broker *b, const struct led_queue *q);
void led_queue_follow_webhook(const struct broker *b, struct led_queue *q);

/* ---- open.c: finding and creating queues, and their calls to the coordinator ---- */

struct partition *led_queue_partition(const struct broker *b, const struct topic_id *topic,
                                      int32_t index, int16_t *error);
struct led_queue *led_queue_find(const struct partition *p, struct slice group);
/* Finds the queue or begins to open it, and gives it these settings. NULL: *error says why. */
struct led_queue *led_queue_get(struct broker *b, struct partition *p, struct slice group,
                                const struct queue_settings *settings, int16_t *error);
const struct queue_policy *led_queue_policy(const struct broker *b, struct led_queue *q);
/* Does a record that is given up on request, not for its attempts, become a dead letter? */
bool led_queue_keeps_dead_letters(const struct broker *b, struct led_queue *q);
/* HTTP workers are no members, so the coordinator learns of their requests from the queue's head.
 */
void led_queue_note_worker(const struct broker *b, struct led_queue *q, int32_t session_ms);
void led_queue_call(struct broker *b, struct led_queue *q); /* opens or saves, if it is time */
/* Before the queue of a replaced leader is closed. The save is sent at the end of the step. */
void led_queue_save_last(struct broker *b, struct led_queue *q);
void led_queues_send_last_saves(struct broker *b);

/* ---- removal.c: records that leave the log ---- */

/* Gives up or skips the records that retention is about to remove, and forgets those that it has
 * removed, unless a redrive has copied them. */
void led_queue_trim(struct broker *b, struct led_queue *q);
/* Forgets the offsets of an empty batch, and reports the loss of unfinished records. */
void led_queue_skip_empty_batch(struct broker *b, struct led_queue *q, int64_t first, int64_t last);
/* These two do for one queue what the hooks of the same name do (queue_hooks.h). */
int64_t led_queue_first_unfinished(const struct broker *b, struct led_queue *q,
                                   enum unfinished_kind kind, int64_t from);
enum eviction led_queue_evict(struct broker *b, struct led_queue *q,
                              const struct clean_removals *removals, bool ends_locks);

/* ---- reader.c: the batches of the partition ---- */

enum queue_read {
    QUEUE_READ_FOUND,
    QUEUE_READ_END,   /* nothing is visible there yet */
    QUEUE_READ_LATER, /* the queue is notified when it is worth trying again */
    QUEUE_READ_FAILED,
};

/* Valid for one step. Zero-initialize all but the first two fields. */
struct queue_reader {
    struct led_queue *queue;
    int64_t limit;
    struct plog_range range; /* verified */
    struct buf *tiered;      /* if not NULL, the range is in this borrowed buffer, */
    struct slice aborted;    /* and these are its aborted transactions */
    struct wire_batch batch; /* the header of the current one */
    bool is_copy;            /* that is a redrive's copy (copies.h) */
    uint64_t position, size_bytes;
    uint32_t batches;
    uint64_t decoded_bytes;
    uint64_t chunk_at, chunk_n;
    uint8_t chunk[16384];
};

void queue_reader_init(struct queue_reader *r, struct led_queue *q, int64_t limit);
/* Moves to the batch that covers the offset. */
enum queue_read queue_reader_seek(struct broker *b, struct queue_reader *r, int64_t offset);
/* The last offset from this one on that the current batch stands for: copies may fill its gaps. */
int64_t queue_reader_last(const struct queue_reader *r, int64_t offset);
bool queue_reader_is_aborted(const struct queue_reader *r); /* the current batch */
/* Decodes the current batch. NULL: it cannot be read. */
const struct queue_decoded *queue_reader_decode(struct broker *b, struct queue_reader *r);
/* After that has failed: is the batch as it was written, so that no retry or repair can help? */
bool queue_decoded_is_malformed(const struct queue_decoded *d);
size_t queue_decoded_place(const struct queue_decoded *d, int64_t offset); /* first not below */
void queue_decoded_free(struct broker *b, struct led_queue *q);

/* ---- erased.c: erased records, which are gaps even while the log still has them ---- */

bool led_queue_is_erased(const struct led_queue *q, const struct wire_batch *batch,
                         const struct wire_record *record);
/* An upper bound, which includes the records that a restore has left out. */
int64_t led_queue_count_erased(const struct broker *b, const struct led_queue *q, int64_t first,
                               int64_t last);
bool led_queue_has_new_erasures(const struct led_queue *q);
/* Forgets the unfinished ones, and the copies that the queue has in memory. */
void led_queue_forget_erased(struct broker *b, struct led_queue *q);

/* ---- ordering.c ---- */

/* Gives the unfinished records below the reader's limit their keys. Nothing may be acquired from an
 * ordered queue until this returns QUEUE_READ_END. */
enum queue_read led_queue_read_keys(struct broker *b, struct queue_reader *r);
/* Applies a change of ordering without a take, as far as that is possible without waiting. */
void led_queue_update_keys(struct broker *b, struct led_queue *q);

/* ---- alone.c, acquire.c ---- */

/* What is left of a take's limits. */
struct queue_budget {
    int64_t records, bytes;
    int64_t records_n;
    bool could_acquire; /* to a take of no records */
    bool is_claiming;   /* other nodes are about to respond */
    int64_t pause_ms; /* not 0: the take must not wait longer, because it delays acknowledgements */
};
/* Returns false if the member must get nothing from this queue now. */
bool queue_claim_admits(struct broker *b, struct led_queue *q, const struct queue_take *take,
                        struct queue_budget *budget);
/* The take has acquired only this record. Is it the holder's only one, as far as other nodes go? */
bool queue_claim_covers(struct broker *b, struct led_queue *q, const struct queue_take *take,
                        int64_t offset);
void queue_claims_step(struct broker *b, struct led_queue *q);
void queue_claims_end(struct broker *b, struct led_queue *q);
void queue_claims_free(struct led_queue *q);
/* Fills in the part's result. */
void led_queue_acquire(struct broker *b, struct queue_take_part *part, struct queue_budget *budget);

/* ---- letters.c ---- */

void queue_letters_note(struct led_queue *q, const struct queue_ack_item *item);
/* Returns the record without the headers of an earlier failure, whose place `own` takes. Its other
 * headers are in *kept. */
struct wire_record queue_letters_without_failure(const struct wire_record *record,
                                                 const struct wire_record_header *own, size_t own_n,
                                                 struct bytes *kept);
void queue_letters_step(struct broker *b, struct led_queue *q);
void queue_letters_free(struct led_queue *q);
const struct view_topic *queue_letters_topic(const struct broker *b, struct slice topic,
                                             struct slice group); /* or NULL */
/* Stamps the batch with the time, and sends it. call->done must be set. By the leader epoch of the
 * queue, a call is rejected if it arrives after a later one; -1 turns that off. */
void queue_letters_send(struct broker *b, struct peer_call *call, const struct view_topic *dead,
                        int32_t partition, int32_t epoch, struct bytes *batch);

/* ---- acknowledge.c, take.c: a queue's waiters ---- */

/* Completes the items that are saved or, with an error, all of them. */
void queue_acks_complete(struct broker *b, struct led_queue *q, int16_t error);
/* Makes the item wait until the queue's present state is saved. */
void queue_ack_await(struct queue_ack_item *item, struct led_queue *q);
void queue_ack_start(struct broker *b, struct queue_ack *ack); /* after its items have joined */
/* Starts a take of no records from one part, which opens its queue if the group has one there. */
void queue_take_existing(struct broker *b, struct queue_take *take);
void queue_take_mark(struct broker *b, struct queue_take *take);
void queue_takes_fail(struct broker *b, struct led_queue *q, int16_t error);
void queue_take_serve(struct broker *b, struct queue_take *take);

/* ---- listing.c: the queues that coordinators want open ---- */

void led_queue_reopen(struct broker *b, const struct queue_name *name); /* if it is not open */
bool queues_listing_step(struct broker *b); /* false if there was nothing to do */
void queues_listing_free(struct broker *b);

#endif
