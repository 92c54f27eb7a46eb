/* Working memory of one thread; only files of this room include it. */
#ifndef ADMIT_SCRATCH_H
#define ADMIT_SCRATCH_H

#include "admit/admit.h"
#include "events/record_ids.h"
#include "policy/delivery/quarantine.h"

struct admit_scratch {
    struct judge_scratch *judge;
    struct wire_codec_scratch *codec;
    struct bytes
        records[2]; /* decompressed; two, to compare a record of one batch with another's */
    struct sign_header *header; /* owned; room for headers_cap */
    size_t headers_cap;
    struct schema_scratch *masking; /* NULL until a batch is masked */
    void (*progress)(void *arg);    /* NULL: none */
    void *progress_arg;
    size_t unreported_bytes; /* since it was called */
};

/* Makes the job's batch anew without the records that job->stored names. */
int admit_leave_out(struct admit_job *job, struct admit_scratch *scratch, struct err *err);

/* Decodes the record's signature. False if it has none, or a foreign one. */
bool admit_own_signature(struct slice topic, const struct wire_record *record,
                         struct sign_envelope *e);
void admit_id_of(const struct contract *c, const struct wire_record *record, struct admit_id *out);

void admit_record_objects(const struct wire_record *record, admit_object_seen seen, void *arg);
/* Fills job->objects. */
void admit_list_objects(struct admit_job *job, const struct wire_batch *batch,
                        struct slice records);

/* Notes the shadow rules that the record, which has just been accepted, violates. */
void admit_note_shadowed(struct admit_job *job, const struct wire_record *record,
                         const struct judge_scratch *judge);

/* Fills all of *r: as admit_describe does, and with the verdict and the other IDs. */
void admit_describe_refusal(struct admit_job *job, struct admit_refusal *r,
                            const struct wire_record *record, const struct verdict *verdict);
/* The whole batch is refused. */
void admit_fail(struct admit_job *job, int16_t error, const char *message);
/* Describes a record for which its batch is refused, or drops it (admit_job.drops_invalid). */
void admit_refuse(struct admit_job *job, const struct wire_batch *batch,
                  const struct wire_record *record, const struct verdict *verdict);
/* The job's topic is one of a retry ladder (retry.c): makes its `kept` and `away`, or its error.
 */
void admit_ladder(struct admit_job *job, const struct wire_batch *batch, struct slice records,
                  struct admit_scratch *scratch);

/* A record that was in the quarantine. False: it was not. */
struct admit_returned {
    struct wire_record record;      /* as it was sent first */
    struct wire_record quarantined; /* with the headers of the quarantine */
    bool stays;                     /* it had QUARANTINE_KEEP_HEADER */
    struct slice said[QUARANTINE_HEADERS];
    int64_t came_ms;
};
/* r->record as it lies there becomes what it was. */
bool admit_returned(struct admit_returned *r, struct err *err);

/* Does every record have the headers of a correction by the job's principal? */
bool admit_names_corrector(const struct admit_job *job, const struct wire_batch *batch,
                           struct slice records);

/* reused_verdict.c */
void admit_reused_verdict(const struct contract *c, struct verdict *out);
/* Adds the record's ID to that verdict, for the quarantine. */
void admit_mark_reused(const struct contract *c, const struct wire_record *record,
                       struct verdict *v);
/* Was this redriven record quarantined for its ID, and has no correction replaced that ID? */
bool admit_stays_reused(const struct admit_job *job, const struct admit_returned *was);

/* A batch of which records go to the quarantine (split.c). */
struct admit_split {
    struct admit_job *job;
    const struct wire_batch *batch;
    struct wire_batch_builder away;
    bool *gone; /* by index */
    /* Says which records these are. The quarantine knows a batch that is sent again by it, in place
     * of the sequence: under another contract, others of the same batch may be refused. */
    uint64_t set;
    bool too_large;
};
void admit_split_begin(struct admit_split *s, struct admit_job *job,
                       const struct wire_batch *batch);
/* returned: NULL, or it was there before. */
void admit_split_off(struct admit_split *s, const struct wire_record *record,
                     const struct verdict *verdict, const struct admit_returned *returned);
/* Returns a redriven record to the quarantine as it was there. */
void admit_split_return(struct admit_split *s, const struct wire_record *record);
/* Appends the batch for the quarantine to *out, and sets s->too_large if it cannot be sent. */
int admit_split_finish_away(struct admit_split *s, struct bytes *out, struct err *err);
/* Makes the job's `kept` and `away`, or its error; records NULL: only frees. */
void admit_split_end(struct admit_split *s, struct slice records);
/* Makes the job's `kept` for a batch that has dropped records, and needed no split otherwise. */
void admit_keep_undropped(struct admit_job *job, const struct wire_batch *batch,
                          struct slice records);

#endif
