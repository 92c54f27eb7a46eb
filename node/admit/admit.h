/* What a produced batch must pass. Three stages (docs/internals/validation.md):
 *   1. admit_begin   owner's thread: one well-formed batch, size, codec, CRC
 *   2. admit_judge   pool: decompress, parse, judge each record; pure, any thread
 *   3. the broker's  owner's thread, first in first out per partition: has the view moved, is it a
 *                    duplicate, a replay, is the sequence next (node/broker/partitions/produce.c)
 * An uncompressed batch of a topic without contract skips the pool: admit_walk checks its records
 * at once. Duplicates by producer id and sequence are answered by the broker between 1 and 2,
 * before any signature is checked. */
#ifndef ADMIT_ADMIT_H
#define ADMIT_ADMIT_H

#include "admit/batch_notes.h"
#include "base/buf.h"
#include "catalogue/view.h"
#include "policy/access/caller.h"
#include "policy/judge.h"
#include "policy/partitioner.h"
#include "policy/trace/correlation.h"
#include "wire/batch.h"

enum {
    /* Refused records of one batch that are described. Of the later ones, the valid are counted. */
    ADMIT_REFUSALS_MAX = 100,
    /* Kinds of faults of one batch that are described where nothing is refused for them. */
    ADMIT_SPARED_MAX = 16,
    ADMIT_TRACED_MAX = 20000, /* quarantined or dropped records of a batch that are described */
    ADMIT_RULE_COUNTS_MAX = 256,
    ADMIT_ID_KEYS_MAX = 16,
    /* Decompressed records of one batch. */
    ADMIT_RECORDS_MAX_BYTES = 64 << 20,
    ADMIT_SCRATCH_KEEP_BYTES = 4 << 20, /* of decompressed records, between batches */
    ADMIT_KID_MAX = 512,                /* no longer one fits into a signature */
};

/* One refused record of a batch. */
struct admit_refusal {
    int32_t batch_index;
    struct verdict verdict;
    uint8_t digest[32]; /* SHA-256 of the value; of nothing when it is null */
    char key_id[96];
    char correlation_id[CORRELATION_ID_BYTES];  /* of its correlation-id header; else trace_id */
    char trace_id[CORRELATION_TRACE_BYTES + 1]; /* of its traceparent header */
    uint64_t id_key[ADMIT_ID_KEYS_MAX];         /* correlation_key of its other IDs */
    size_t id_keys_n;
};

/* What the contract's mode lets pass although it breaks the contract: records of one batch with the
 * same code, rule and place. The first of them is described. */
struct admit_spared {
    struct admit_refusal first;
    uint32_t count;
    uint32_t traced; /* of these, the number in admit_job.traced */
};

/* An invalid record that the contract's mode has let pass. */
struct admit_violation {
    int32_t index;
    struct verdict verdict;
    bool of_shadow_rule; /* the record is stored, whatever the mode */
};

/* The records of one batch that have the same verdict from the same rule. */
struct admit_rule_count {
    struct admit_refusal first; /* only its verdict, unless is_shadow */
    uint32_t count;
    bool is_shadow; /* the rule is; otherwise the records also count in admit_job.spared_code */
};

/* By what a record is stored once: a BLAKE2b of 128 bits. */
struct admit_id {
    bool present;
    bool is_key; /* the record's key is the ID's text */
    uint8_t bytes[16];
    int32_t home;    /* the partition of such a key; -1: the ID is no text */
    uint64_t digest; /* of the record (wire/once_checksum.h); 0: none */
};

/* The dead letters of a batch that belong to another topic (letter_origin.h). */
struct admit_forward {
    const struct view_topic *origin; /* in the job's view */
    struct buf *batch;               /* owned */
    uint64_t set;                    /* identifies these letters, also in a resent batch */
};

/* A batch on its way through the pool. Owned by whoever holds it; carries all it needs. */
struct admit_job {
    uint64_t id;
    const struct view *view; /* owned reference: judged under this one */
    const struct view_topic *topic;
    struct slice principal; /* borrowed from the connection's row: copied into the job */
    char principal_text[CALLER_PRINCIPAL_MAX + 1];
    struct caller *writer; /* owned; only if dead letters may belong to other topics */
    char client_text[64];  /* its id; for the quarantine, as are: */
    int32_t partition;
    size_t away_max_bytes;
    bool quarantine_is_full; /* see admit_mode */
    bool tells_offsets;      /* quarantined records get QUARANTINE_OFFSET_HEADER, counted from: */
    bool base_is_final;      /* it was the batch's turn when it was noted */
    int64_t base_offset;
    bool redrives;          /* the records come back from the quarantine */
    bool moves;             /* with that: retries or dead letters only change their place */
    bool corrects;          /* they have been corrected, by the sender */
    bool lists_spared;      /* in `spared_index` */
    bool lists_violations;  /* in `violation` */
    bool principal_granted; /* found by admit_judge */
    struct buf *buf;        /* owned reference */
    struct slice batch;
    int64_t now_ms;
    uint64_t conn_id;    /* who sent it */
    uint64_t turn_owner; /* equal for the jobs of one holder, which take turns with others' */
    uint64_t took_ns;    /* of processor time, noted by whoever calls admit_judge */
    /* One for each record: it is stored already, and admit_judge is to leave it out and judge the
     * others, which are then the job's buf and batch. Owned; NULL: none. */
    bool *stored;
    /* One for each record: 0, or the code for which the replay memory refuses it
     * (signature.replayed or .expired) or `once` does, so that it counts as invalid. Owned; NULL:
     * none. */
    uint8_t *seen;
    /* One for each record: its id is stored already, and `kept` is to have no record in its place.
     * Owned; NULL: none. */
    bool *repeats;
    int32_t *place; /* of what was left: where it stood in the batch as it came. Owned; NULL: all */
    struct bytes missing;     /* sorted digests of objects that the topic does not have */
    struct key_layout layout; /* by which records count as misplaced; zero: none does */
    struct layout_history earlier_layouts;
    bool rejects_misplaced;
    bool is_copy; /* another cluster has accepted it, and it may have expired since */
    /* A record that would fail the batch is left out of `kept` instead, because the producer would
     * not send the others again. The batch fails only if no record remains. */
    bool drops_invalid;

    /* Results of admit_judge. */
    struct bytes objects; /* sorted digests of the stored objects that the records name */
    int16_t error;        /* Kafka error for the whole batch: 10, 29, 76, 87, ...; 0: accepted */
    int64_t max_timestamp_ms; /* of the records, whatever the header says; -1: none has a time */
    char message[256];        /* one sentence when the batch as a whole is refused; else "" */
    struct admit_refusal *refusal; /* owned */
    size_t refusals_n;
    /* With drops_invalid. All owned, and NULL if no record was dropped. */
    bool *is_dropped; /* one for each record */
    size_t dropped_n;
    struct admit_refusal *dropped; /* describes the first admit_dropped_listed() of them */
    uint32_t valid_n;              /* records that satisfy the contract */
    struct admit_spared
        *spared; /* owned; in mode shadow. Kinds beyond the first are only counted */
    size_t spared_n;
    int32_t *spared_index; /* owned; of every record that was spared, ascending */
    size_t spared_indexes_n, spared_indexes_cap;
    struct admit_refusal *traced; /* owned; the quarantined records that have an ID */
    size_t traced_n;
    struct record_ids *ids; /* owned; only during admit_judge, from the first invalid record on */
    uint32_t spared_code[VERDICT_CODE_COUNT]; /* records, by what they break */
    uint32_t spared_twice;                    /* so many of them stand under two codes */
    struct admit_violation *violation;        /* owned; in order, up to the limit of outcomes */
    size_t violations_n;
    struct admit_rule_count *by_rule; /* owned; violations of rules that reject no batch */
    size_t by_rule_n;
    bool spared_by_clock; /* a rule that reads the node's time is among the causes in spared_code */
    /* Mode quarantine, when records break the contract: those, and the batch without them. Owned; a
     * batch each. away_set: which ones they are, never 0. */
    struct buf *away, *kept;
    uint64_t away_set;
    struct admit_forward *forward; /* owned; one for each origin. `kept` lacks these letters. */
    size_t forwards_n;
    struct judge_signature *signature; /* one per record, when the topic is governed; owned */
    size_t signatures_n;
    struct admit_id *id_of; /* as many, when the contract has `once`; owned */
    size_t signed_n;        /* records whose signature was found good */
    bool has_valid_headers; /* one of the valid records has headers */
    /* One for each record: it is to be stored, but its key belongs in another partition. Owned;
     * NULL: none does. */
    bool *misplaced;
    size_t misplaced_n; /* its length */
};

struct admit_job *admit_job_new(void);
void admit_job_free(struct admit_job *job);
/* Forgets the results, for another judgement under another view. */
void admit_job_again(struct admit_job *job);

/* Where the client has this record of the job's batch. */
static inline int32_t admit_place(const struct admit_job *job, int32_t index)
{
    return job->place ? job->place[index] : index;
}

static inline size_t admit_dropped_listed(const struct admit_job *job)
{
    return job->dropped_n < ADMIT_TRACED_MAX ? job->dropped_n : ADMIT_TRACED_MAX;
}

/* The mode by which the job's contract is applied. */
static inline enum contract_mode admit_mode(const struct admit_job *job)
{
    return job->quarantine_is_full ? MODE_ENFORCE : job->topic->contract->mode;
}

/* Does the record of job->violation[i] go to the quarantine? */
static inline bool admit_is_quarantined(const struct admit_job *job, size_t i)
{
    return job->away != NULL && !job->violation[i].of_shadow_rule;
}

struct admit_scratch; /* one per pool thread */
struct admit_scratch *admit_scratch_new(void);
/* See judge_scratch_share. */
void admit_scratch_share(struct admit_scratch *s, struct sign_roots *roots);
void admit_scratch_free(struct admit_scratch *s);

/* Stage 1: `records` is what a Produce request carries for one partition. *out borrows from it.
 * produce_version decides about zstd (KIP-110: from 7 on). Returns 0 or Kafka's error, with a
 * sentence in why (ERR_* codes in it are not used). `note` may be NULL, here and below. */
int16_t admit_begin(struct slice records, const struct batch_note *note, int16_t produce_version,
                    int64_t max_bytes, struct wire_batch *out, struct err *why);
/* The records of an uncompressed batch: their structure (87) and their times (32). 0: good, and the
 * batch's largest time is that of its records: some clients send another, and who seeks by time or
 * keeps records for a time asks the header. */
int16_t admit_walk(struct wire_batch *batch, const struct batch_note *note,
                   const struct view_topic *topic, int64_t now_ms, struct err *why);
/* Is a record's time too far ahead (message.timestamp.after.max.ms)? Retention by time would keep
 * its segment, and all behind it, until then. */
bool admit_is_ahead(const struct view_topic *topic, int64_t timestamp_ms, int64_t now_ms);

void admit_judge(struct admit_job *job, struct admit_scratch *scratch);

/* Fills digest, key id and correlation id of a refusal from the record. */
void admit_describe(struct admit_refusal *r, const struct wire_record *record);

/* What is said of a record that the replay memory refuses. */
void admit_seen_verdict(enum verdict_code code, struct verdict *out);
/* The record breaks the contract, and is not refused for it. */
void admit_spare(struct admit_job *job, const struct wire_record *record,
                 const struct verdict *verdict);

/* Visits the records of a stored batch that carry a readable signature header, to rebuild the
 * replay memory after a start. Foreign signatures are left out, whatever the contract says now. */
typedef void (*admit_signature_seen)(void *arg, int32_t offset_delta,
                                     const struct judge_signature *signature);
int admit_signatures(struct slice topic, struct slice batch, struct admit_scratch *scratch,
                     admit_signature_seen seen, void *arg, struct err *err);
/* Reads the record's idempotency header (wire/outcome.h), and adds its attachments to the checksum.
 */
void admit_idempotency_id(const struct wire_record *record, struct admit_id *out);
/* Like admit_signatures, for the ids of a contract with `once`, including those of records that
 * compaction has removed, or for idempotency headers if `c` is NULL. */
typedef void (*admit_id_seen)(void *arg, int32_t offset_delta, const struct admit_id *id);
int admit_ids(const struct wire_batch *batch, const struct contract *c,
              struct admit_scratch *scratch, admit_id_seen seen, void *arg, struct err *err);
/* Identifies how a contract with `once` computes IDs. It is stored, so it must never change. */
uint64_t admit_id_rule(const struct contract *c);
/* For compaction (log/clean.h): writes the hash and digest of the record's ID under the contract
 * `ctx`, as in wire/removed_ids.h. Returns false if it has none. */
bool admit_id_encode(const void *ctx, const struct wire_record *record, uint8_t *out);
/* The same for the stored objects that records name. *size_bytes is the decompressed size. */
typedef void (*admit_object_seen)(void *arg, int32_t offset_delta, const uint8_t *sha256);
int admit_objects(const struct wire_batch *batch, struct admit_scratch *scratch,
                  admit_object_seen seen, void *arg, size_t *size_bytes, struct err *err);
/* A walk over the records of one batch, for comparing a retry with what is stored. `slot` (0 or 1)
 * says which of the scratch's two buffers holds the decompressed records. Going forward costs one
 * pass in all. False: the batch cannot be read, or has no such record. */
struct admit_cursor {
    struct admit_scratch *scratch;
    int slot;
    struct wire_batch batch;
    struct slice records;
    struct wire_record_iter it;
    struct wire_record record; /* the current one */
};
bool admit_cursor_open(struct admit_cursor *c, struct admit_scratch *scratch, int slot,
                       struct slice batch);
bool admit_cursor_at(struct admit_cursor *c, int32_t delta); /* by offset */
/* Key, value and headers equal, byte for byte. */
bool admit_records_equal(const struct wire_record *a, const struct wire_record *b);

#endif
