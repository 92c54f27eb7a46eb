/* Splits a batch in two in quarantine mode. Invalid records go to the quarantine, with headers
 * that give the reason. Valid records keep their positions, and thus the offsets that the
 * producer expects. A rejected record leaves a gap, as in a compacted Kafka log. */
#include "admit/scratch.h"

#include "base/codec.h"
#include "base/mem.h"
#include "policy/delivery/quarantine.h"
#include "wire/error.h"

#include <inttypes.h>
#include <stdio.h>

/* The minimum number of bytes that the quarantine headers add to a record. */
enum { REASONS_BYTES = 200 };

void admit_split_begin(struct admit_split *s, struct admit_job *job, const struct wire_batch *batch)
{
    *s = (struct admit_split){.job = job, .batch = batch};
    s->gone = mem_zalloc((size_t)batch->records_count, sizeof *s->gone);
    wire_batch_builder_init(&s->away, wire_batch_codec(batch));
    s->away.producer_id = batch->producer_id;
    s->away.attributes |= batch->attributes & WIRE_BATCH_TRANSACTIONAL;
    s->away.producer_epoch = batch->producer_epoch;
    s->away.base_sequence = -1; /* set in admit_split_finish_away */
    s->set = (uint64_t)batch->base_sequence;
    /* Retention in the quarantine uses the arrival time, not the records' own timestamps. */
    s->away.times_given = true;
    s->away.base_timestamp = s->away.max_timestamp = job->now_ms;
}

/* A record that is quarantined again keeps its original topic, time and sender. Its partition is
 * the one to which it was redriven, because its offset refers to that. */
static void keep_said(struct slice value[QUARANTINE_HEADERS], const struct admit_returned *r)
{
    static const enum quarantine_header kept[] = {QUARANTINE_TOPIC, QUARANTINE_TIME,
                                                  QUARANTINE_PRINCIPAL, QUARANTINE_CLIENT};
    for (size_t i = 0; r && i < sizeof kept / sizeof *kept; i++)
        value[kept[i]] = r->said[kept[i]];
}

void admit_split_off(struct admit_split *s, const struct wire_record *record,
                     const struct verdict *v, const struct admit_returned *returned)
{
    const struct admit_job *job = s->job;
    char partition[16], contract[24], offset[24];
    s->gone[record->index] = true;
    s->set = hash_bytes(record->bytes, s->set);
    if (s->too_large ||
        record->headers_count > WIRE_RECORD_HEADERS_MAX - QUARANTINE_HEADERS - job->tells_offsets ||
        s->away.records.n + record->bytes.n + REASONS_BYTES > ADMIT_RECORDS_MAX_BYTES) {
        s->too_large = true;
        return;
    }
    struct verdict marked;
    if (v->code == VERDICT_ONCE_ID_REUSED) {
        marked = *v;
        admit_mark_reused(job->topic->contract, record, &marked);
        v = &marked;
    }
    snprintf(partition, sizeof partition, "%d", job->partition);
    snprintf(contract, sizeof contract, "%" PRIu64, job->topic->version);
    struct slice value[QUARANTINE_HEADERS] = {
        [QUARANTINE_CODE] = slice_str(verdict_code_name(v->code)),
        [QUARANTINE_PATH] = slice_str(v->path),
        [QUARANTINE_RULE] = slice_str(v->rule),
        [QUARANTINE_DETAIL] = verdict_public_detail(v),
        [QUARANTINE_TOPIC] = job->topic->name,
        [QUARANTINE_PARTITION] = slice_str(partition),
        [QUARANTINE_CONTRACT] = slice_str(contract),
        [QUARANTINE_TIME] = slice_str(TIME_TEXT(job->now_ms)),
        [QUARANTINE_PRINCIPAL] = job->principal,
        [QUARANTINE_CLIENT] = slice_str(job->client_text),
    };
    keep_said(value, returned);
    struct wire_record_header header[QUARANTINE_HEADERS + 1];
    for (int i = 0; i < QUARANTINE_HEADERS; i++)
        header[i] = (struct wire_record_header){slice_str(quarantine_header_name[i]), value[i]};
    snprintf(offset, sizeof offset, "%" PRId64, job->base_offset + record->index);
    header[QUARANTINE_HEADERS] =
        (struct wire_record_header){SLICE_LIT(QUARANTINE_OFFSET_HEADER), slice_str(offset)};
    wire_batch_builder_copy(&s->away, s->batch, record, header,
                            (size_t)QUARANTINE_HEADERS + job->tells_offsets);
}

void admit_split_return(struct admit_split *s, const struct wire_record *record)
{
    s->gone[record->index] = true;
    s->set = hash_bytes(record->bytes, s->set);
    s->too_large |= s->away.records.n + record->bytes.n > ADMIT_RECORDS_MAX_BYTES;
    if (!s->too_large)
        wire_batch_builder_copy(&s->away, s->batch, record, NULL, 0);
}

static bool is_left_out(const struct admit_split *s, int32_t index)
{
    const struct admit_job *job = s->job;
    return s->gone[index] || (job->repeats && job->repeats[index]) ||
           (job->is_dropped && job->is_dropped[index]);
}

/* Builds the batch of the remaining records, each at its original position. */
static int split_keep(struct admit_split *s, struct slice records, struct err *err)
{
    struct wire_batch_builder bb;
    struct wire_record_iter it;
    struct admit_returned was;
    struct bytes out = {0};
    wire_batch_builder_init(&bb, wire_batch_codec(s->batch));
    bb.attributes = (int16_t)(s->batch->attributes & ~WIRE_BATCH_CODEC_MASK);
    bb.producer_id = s->batch->producer_id;
    bb.producer_epoch = s->batch->producer_epoch;
    bb.base_sequence = s->batch->base_sequence;
    bb.base_timestamp = bb.max_timestamp = s->job->now_ms; /* used if the batch is empty */
    wire_record_iter_init(&it, records, s->batch, true);
    while (wire_record_next(&it, &was.record, NULL) == 1) {
        if (is_left_out(s, was.record.index)) {
            wire_batch_builder_skip(&bb);
            continue;
        }
        if (s->job->redrives)
            admit_returned(&was, NULL);
        wire_batch_builder_copy(&bb, s->batch, &was.record, NULL, 0);
    }
    s->job->max_timestamp_ms = bb.max_timestamp;
    int code = wire_batch_builder_finish(&bb, &out, err);
    wire_batch_builder_free(&bb);
    if (!code)
        s->job->kept = buf_from(out.p, out.n);
    bytes_free(&out);
    return code;
}

int admit_split_finish_away(struct admit_split *s, struct bytes *out, struct err *err)
{
    if (s->away.producer_id >= 0)
        s->away.base_sequence = (int32_t)(s->set & INT32_MAX);
    int code = wire_batch_builder_finish(&s->away, out, err);
    s->too_large = !code && out->n > s->job->away_max_bytes;
    return code;
}

void admit_split_end(struct admit_split *s, struct slice records)
{
    struct admit_job *job = s->job;
    struct bytes out = {0};
    struct err err = {0};
    int code = 0;
    if (!records.p || (s->away.records_count == 0 && !s->too_large)) {
        if (records.p && (job->redrives || job->repeats || job->is_dropped))
            code = split_keep(s, records, &err);
        s->too_large = false;
    } else if (!s->too_large) {
        code = admit_split_finish_away(s, &out, &err);
        if (!code && !s->too_large)
            code = split_keep(s, records, &err);
        if (!code && !s->too_large) {
            job->away = buf_from(out.p, out.n);
            job->away_set = s->set | 1;
        }
    }
    if (code || s->too_large) {
        /* Lets the client split the batch if it can. A single record is rejected permanently. */
        job->error = s->batch->records_count > 1 ? WIRE_E_MESSAGE_TOO_LARGE : WIRE_E_INVALID_RECORD;
        snprintf(
            job->message, sizeof job->message,
            "the rejected records are too large for the quarantine once the reasons are added%s%s",
            code ? ": " : "", code ? err.msg : "");
    }
    bytes_free(&out);
    mem_free(s->gone);
    wire_batch_builder_free(&s->away);
}

void admit_keep_undropped(struct admit_job *job, const struct wire_batch *batch,
                          struct slice records)
{
    struct admit_split split;
    admit_split_begin(&split, job, batch);
    admit_split_end(&split, records);
}
