/* Stage 2: every record of a batch against the contract. One refused record refuses the batch,
 * unless the job drops such records. Each refused record is described. */
#include "admit/scratch.h"
#include "admit/within.h"

#include "admit/written_back.h"
#include "base/check.h"
#include "base/mem.h"
#include "catalogue/config.h"
#include "policy/masks/personal.h"
#include "wire/error.h"
#include "wire/outcome.h"

#include <inttypes.h>
#include <openssl/sha.h>
#include <stdio.h>

static int16_t judge_error_of(int code)
{
    if (code == ERR_LIMIT)
        return WIRE_E_MESSAGE_TOO_LARGE; /* clients answer it by splitting the batch */
    return code == ERR_UNSUPPORTED ? WIRE_E_UNSUPPORTED_COMPRESSION_TYPE : WIRE_E_INVALID_RECORD;
}

/* ---- one refusal ---- */

static void judge_copy_text(char *out, size_t out_size, struct slice s)
{
    size_t n = s.n < out_size - 1 ? s.n : out_size - 1;
    for (size_t i = 0; i < n; i++) {
        uint8_t c = s.p[i];
        out[i] = c >= 0x20 && c < 0x7f ? (char)c : '?';
    }
    out[n] = 0;
}

/* The record's own id of the work that it belongs to: a correlation-id header, else the trace id
 * inside a W3C traceparent ("00-<32 hex>-<16 hex>-<2 hex>"). The key id is the signature's. */
void admit_describe(struct admit_refusal *r, const struct wire_record *record)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    struct slice id = SLICE_NULL, trace = SLICE_NULL;
    struct sign_envelope e;
    SHA256(record->value.p ? record->value.p : (const uint8_t *)"", record->value.n, r->digest);
    wire_header_iter_init(&it, record);
    while (wire_header_next(&it, &h)) {
        if (correlation_is_header(h.key))
            id = h.value;
        else if (slice_eq_nocase(h.key, SLICE_LIT("traceparent")))
            trace = correlation_trace_id(h.value);
        else if (slice_eq_str(h.key, SIGN_HEADER_NAME) && sign_decode(h.value, &e, NULL) == SIGN_OK)
            judge_copy_text(r->key_id, sizeof r->key_id, e.kid);
    }
    correlation_text(id.n ? id : trace, r->correlation_id);
    judge_copy_text(r->trace_id, sizeof r->trace_id, trace);
}

/* Appends a description to a list of n. */
static void list_refusal(struct admit_job *job, struct admit_refusal **list, size_t n,
                         const struct wire_record *record, const struct verdict *verdict)
{
    if ((n & (n - 1)) == 0) /* 0, 1, 2, 4, ...: full */
        *list = mem_realloc(*list, (n ? 2 * n : 1) * sizeof **list);
    admit_describe_refusal(job, &(*list)[n], record, verdict);
}

void admit_refuse(struct admit_job *job, const struct wire_batch *batch,
                  const struct wire_record *record, const struct verdict *verdict)
{
    if (!job->drops_invalid) {
        list_refusal(job, &job->refusal, job->refusals_n++, record, verdict);
        return;
    }
    if (!job->is_dropped)
        job->is_dropped = mem_zalloc((size_t)batch->records_count, sizeof *job->is_dropped);
    job->is_dropped[record->index] = true;
    if (job->dropped_n < ADMIT_TRACED_MAX)
        list_refusal(job, &job->dropped, job->dropped_n, record, verdict);
    job->dropped_n++;
}

/* ---- one record ---- */

/* Reading a clock for each record would slow down the validation of small ones. */
enum { PROGRESS_BYTES = 16 << 10, PROGRESS_RECORD_BYTES = PROGRESS_BYTES / 8 };

static void judge_progress(struct admit_scratch *scratch, size_t size_bytes)
{
    scratch->unreported_bytes += size_bytes;
    if (scratch->unreported_bytes < PROGRESS_BYTES)
        return;
    scratch->unreported_bytes = 0;
    if (scratch->progress)
        scratch->progress(scratch->progress_arg);
}

static void judge_read(const struct wire_batch *batch, const struct wire_record *in,
                       struct admit_scratch *scratch, struct judge_record *out)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    size_t n = 0, size = in->key.n + in->value.n;
    if ((size_t)in->headers_count > scratch->headers_cap) { /* WIRE_RECORD_HEADERS_MAX at most */
        scratch->headers_cap = 2 * (size_t)in->headers_count;
        scratch->header =
            mem_realloc(scratch->header, scratch->headers_cap * sizeof *scratch->header);
    }
    wire_header_iter_init(&it, in);
    while (wire_header_next(&it, &h)) {
        scratch->header[n++] = (struct sign_header){.name = h.key, .value = h.value};
        size += h.key.n + h.value.n;
    }
    *out = (struct judge_record){
        .key = in->key,
        .value = in->value,
        .headers = scratch->header,
        .headers_n = n,
        .timestamp_ms = wire_record_timestamp(batch, in),
        .size_bytes = size,
    };
}

static void judge_time(struct admit_job *job, int64_t time_ms)
{
    if (time_ms > job->max_timestamp_ms)
        job->max_timestamp_ms = time_ms;
}

/* For every topic, with a contract or without. */
static bool judge_is_ahead(const struct admit_job *job, const struct wire_batch *batch,
                           const struct wire_record *record, struct verdict *out)
{
    int64_t time_ms = wire_record_timestamp(batch, record);
    if (!admit_is_ahead(job->topic, time_ms, job->now_ms))
        return false;
    *out = (struct verdict){.code = VERDICT_TIMESTAMP_FUTURE};
    snprintf(out->rule, sizeof out->rule, "message.timestamp.after.max.ms");
    snprintf(out->detail, sizeof out->detail,
             "the record's time %" PRId64 " is %" PRId64 " ms ahead of this node's, %" PRId64
             " are allowed; times are in milliseconds",
             time_ms, time_ms - job->now_ms, job->topic->timestamp_after_max_ms);
    return true;
}

/* As clients behave (docs/internals/validation.md). */
static int16_t judge_batch_error(const struct admit_job *job, int32_t records_n)
{
    size_t too_large = 0, not_granted = 0, ahead = 0;
    for (size_t i = 0; i < job->refusals_n; i++) {
        ahead += job->refusal[i].verdict.code == VERDICT_TIMESTAMP_FUTURE ||
                 job->refusal[i].verdict.code == VERDICT_TIMESTAMP_PAST;
        too_large += job->refusal[i].verdict.code == VERDICT_RECORD_TOO_LARGE;
        not_granted += job->refusal[i].verdict.code == VERDICT_WRITE_NOT_GRANTED;
    }
    /* Of several records 10 tells neither which nor why: Java splits the batch by a size of its
     * own, may get the same one again, and sends it until the time of all of them is over. Without
     * a contract, the limit is Kafka's, which answers 87. */
    if (too_large && records_n == 1 && job->topic->contract)
        return WIRE_E_MESSAGE_TOO_LARGE;
    /* 29 poisons the topic in librdkafka, so it is never said for one bad record among others. */
    if (not_granted == job->refusals_n &&
        (job->refusals_n == (size_t)records_n || job->refusals_n == ADMIT_REFUSALS_MAX))
        return WIRE_E_TOPIC_AUTHORIZATION_FAILED;
    return ahead ? WIRE_E_INVALID_TIMESTAMP : WIRE_E_INVALID_RECORD;
}

/* A record that was quarantined is judged as it came first: by its time then, and by who sent it.
 */
static void judge_as_it_came(const struct admit_job *job, const struct admit_returned *was,
                             struct judge_context *ctx)
{
    struct slice principal = was->said[QUARANTINE_PRINCIPAL], signature;
    ctx->came_ms = was->came_ms;
    if (job->corrects) { /* it is the sender's record, and a new signature gives it a new time */
        if (wire_record_header_find(&was->record, SIGN_HEADER_NAME, &signature))
            ctx->came_ms = 0;
        return;
    }
    if (!slice_eq(principal, ctx->principal))
        ctx->principal_granted = view_principal_may_write(job->view, principal, ctx->topic);
    ctx->principal = principal;
}

/* A redrive stores such a record without a key, if the contract allows that. */
static bool lacks_key_field(const struct admit_job *job, const struct wire_record *record,
                            struct verdict *out)
{
    struct slice pointer;
    if (record->key.p || job->redrives || job->topic->contract->mode != MODE_QUARANTINE ||
        !wire_record_header_find(record, WIRE_KEY_FIELD_HEADER, &pointer))
        return false;
    *out = (struct verdict){.code = VERDICT_KEY_REQUIRED,
                            .rule = "key_field",
                            .detail = "key_field finds no key in the value"};
    return true;
}

static bool is_misplaced(const struct admit_job *job, const struct wire_record *record)
{
    return job->layout.partitioner != PARTITIONER_UNSET &&
           !(job->repeats && job->repeats[record->index]) &&
           key_is_misplaced(job->layout, &job->earlier_layouts, record->key, job->partition);
}

static bool violates_partitioner(const struct admit_job *job, const struct wire_record *record,
                                 struct verdict *out)
{
    if (!job->rejects_misplaced || !is_misplaced(job, record))
        return false;
    key_misplaced_verdict(job->layout, record->key, job->partition, out);
    return true;
}

static bool judge_accepts(struct admit_job *job, const struct wire_batch *batch,
                          const struct admit_returned *was, const struct judge_context *ctx,
                          struct admit_scratch *scratch, struct verdict *verdict)
{
    const struct wire_record *record = &was->record;
    struct judge_record rec;
    struct judge_signature *signature = &job->signature[record->index];
    judge_read(batch, record, scratch, &rec);
    judge_progress(scratch, PROGRESS_RECORD_BYTES + rec.size_bytes);
    judge_time(job, rec.timestamp_ms);
    if (personal_rejects(ctx->topic, rec.headers, rec.headers_n, verdict))
        return false;
    if ((job->seen && job->seen[record->index] == VERDICT_ONCE_ID_REUSED) ||
        (job->redrives && admit_stays_reused(job, was))) {
        admit_reused_verdict(job->topic->contract, verdict);
        return false;
    }
    if (job->seen && job->seen[record->index]) {
        admit_seen_verdict((enum verdict_code)job->seen[record->index], verdict);
        return false;
    }
    /* The window has passed since, and with it the memory: the signature stays used. */
    if (job->redrives && !job->corrects &&
        slice_eq_str(was->said[QUARANTINE_CODE], verdict_code_name(VERDICT_SIGNATURE_REPLAYED))) {
        admit_seen_verdict(VERDICT_SIGNATURE_REPLAYED, verdict);
        return false;
    }
    if (judge_is_ahead(job, batch, record, verdict) ||
        judge_record(ctx, &rec, scratch->judge, verdict, signature) != VERDICT_ACCEPTED)
        return false;
    if (lacks_key_field(job, record, verdict) || violates_partitioner(job, record, verdict)) {
        signature->present = false;
        return false;
    }
    job->signed_n += signature->present;
    job->valid_n++;
    job->has_valid_headers |= record->headers_count > 0;
    if (ctx->rules)
        admit_note_shadowed(job, record, scratch->judge);
    return true;
}

/* Mode shadow is there to find all that is wrong: a grant that is missing hides nothing else. */
static void judge_as_granted(struct admit_job *job, const struct wire_batch *batch,
                             const struct wire_record *record, const struct judge_context *ctx,
                             struct admit_scratch *scratch)
{
    struct judge_context granted = *ctx;
    struct judge_signature unused;
    struct judge_record rec;
    struct verdict verdict;
    granted.principal_granted = true;
    judge_read(batch, record, scratch, &rec);
    enum verdict_code code = judge_record(&granted, &rec, scratch->judge, &verdict, &unused);
    if (code == VERDICT_ACCEPTED || code == VERDICT_WRITE_NOT_GRANTED)
        return;
    admit_spare(job, record, &verdict);
    job->spared_twice++;
}

/* What becomes of a record that breaks the contract. False: enough of them are described. */
static bool judge_refused(struct admit_job *job, const struct wire_batch *batch,
                          struct admit_split *split, const struct admit_returned *was,
                          const struct verdict *verdict)
{
    bool in_every_mode = verdict->code == VERDICT_RECORD_MASKED && !job->redrives;
    if (split && !in_every_mode) {
        admit_spare(job, &was->record, verdict);
        admit_split_off(split, &was->record, verdict, job->redrives ? was : NULL);
        return true;
    }
    if (job->topic->contract->mode == MODE_SHADOW && !in_every_mode &&
        verdict->code != VERDICT_TIMESTAMP_FUTURE) {
        admit_spare(job, &was->record, verdict);
        return true;
    }
    admit_refuse(job, batch, &was->record, verdict);
    return job->refusals_n < ADMIT_REFUSALS_MAX;
}

/* A record that is to be stored. The signature of a repeat is not, and is not remembered. */
static void judge_id(struct admit_job *job, const struct wire_record *record)
{
    if (job->id_of)
        admit_id_of(job->topic->contract, record, &job->id_of[record->index]);
    if (job->repeats && job->repeats[record->index])
        job->signature[record->index].present = false;
}

static void judge_partition(struct admit_job *job, const struct wire_batch *batch,
                            const struct wire_record *record)
{
    if (!is_misplaced(job, record))
        return;
    if (!job->misplaced) {
        job->misplaced_n = (size_t)batch->records_count;
        job->misplaced = mem_zalloc(job->misplaced_n, sizeof *job->misplaced);
    }
    job->misplaced[record->index] = true;
}

/* The batch is rejected already, but the metrics tell how many valid records are lost with it. */
static void count_remaining(struct admit_job *job, const struct wire_batch *batch,
                            struct wire_record_iter *it, const struct judge_context *ctx,
                            struct admit_scratch *scratch)
{
    struct admit_returned next = {0};
    struct verdict verdict;
    struct err err = {0};
    while (wire_record_next(it, &next.record, &err) == 1)
        (void)judge_accepts(job, batch, &next, ctx, scratch, &verdict);
}

static void judge_records(struct admit_job *job, const struct wire_batch *batch,
                          struct slice records, struct admit_scratch *scratch)
{
    const struct view_topic *t = job->topic;
    struct view_judging judging;
    if (!view_judging_begin(&judging, job->view, t, job->principal, job->now_ms)) {
        admit_fail(job, WIRE_E_UNKNOWN_SERVER_ERROR,
                   "the contract's schema does not compile on this node, so no record can be "
                   "accepted: apply the contract with a schema that writ plan accepts");
        return;
    }
    job->principal_granted = judging.ctx.principal_granted;
    judging.ctx.expires_by_timestamp =
        !job->is_copy && !view_allows(job->view, FEATURE_RETENTION_FROM_ARRIVAL);
    judging.ctx.missing_objects = bytes_slice(&job->missing);
    job->signatures_n = (size_t)batch->records_count;
    job->signature = mem_zalloc(job->signatures_n, sizeof *job->signature);
    if (t->contract->once.id != ONCE_NONE)
        job->id_of = mem_zalloc(job->signatures_n, sizeof *job->id_of);
    struct wire_record_iter it;
    struct admit_split split, *splits = NULL;
    struct admit_returned was;
    struct verdict verdict;
    struct err err = {0};
    int more;
    if (job->redrives || admit_mode(job) == MODE_QUARANTINE)
        splits = &split;
    if (splits || job->repeats)
        admit_split_begin(&split, job, batch);
    wire_record_iter_init(&it, records, batch, true);
    while ((more = wire_record_next(&it, &was.record, &err)) == 1) {
        if (job->redrives && !admit_returned(&was, &err)) {
            more = -1;
            break;
        }
        if (job->redrives && was.stays) {
            admit_split_return(&split, &was.quarantined);
            continue;
        }
        if (job->redrives)
            judge_as_it_came(job, &was, &judging.ctx);
        bool accepted = judge_accepts(job, batch, &was, &judging.ctx, scratch, &verdict);
        if (!accepted && !judge_refused(job, batch, splits, &was, &verdict)) {
            count_remaining(job, batch, &it, &judging.ctx, scratch);
            break;
        }
        if (job->is_dropped && job->is_dropped[was.record.index]) {
            job->signature[was.record.index].present = false;
            continue;
        }
        if (accepted || !splits) {
            judge_id(job, &was.record);
            if (!accepted || !job->rejects_misplaced) /* else judge_accepts has checked the key */
                judge_partition(job, batch, &was.record);
        }
        if (!splits && t->contract->mode == MODE_SHADOW &&
            verdict.code == VERDICT_WRITE_NOT_GRANTED)
            judge_as_granted(job, batch, &was.record, &judging.ctx, scratch);
    }
    if (splits || job->repeats)
        admit_split_end(&split, more < 0 || job->refusals_n ? SLICE_NULL : records);
    if (more < 0)
        admit_fail(job, WIRE_E_INVALID_RECORD, err.msg);
    else if (job->refusals_n)
        job->error = judge_batch_error(job, batch->records_count);
}

static bool judge_no_key(const struct admit_job *job, const struct wire_record *record,
                         struct verdict *out)
{
    if (job->topic->cleanup == CLEANUP_DELETE || record->key.p)
        return false;
    *out = (struct verdict){.code = VERDICT_KEY_REQUIRED};
    snprintf(out->rule, sizeof out->rule, "cleanup.policy");
    snprintf(out->detail, sizeof out->detail, "a compacted topic requires a key");
    return true;
}

static bool judge_is_masked(const struct admit_job *job, const struct wire_record *record,
                            struct verdict *out)
{
    if (!admit_is_masked_by(job->topic, record))
        return false;
    personal_masked_verdict(out);
    return true;
}

/* As in Kafka, it applies only to compressed batches, and not to copies of stored ones. 0: none. */
static int64_t decompressed_limit_bytes(const struct admit_job *job, const struct wire_batch *batch)
{
    if (job->topic->contract || job->is_copy || wire_batch_codec(batch) == WIRE_CODEC_NONE)
        return 0;
    return config_decompressed_bytes(job->topic);
}

/* Kafka does not count the varint that holds the record's length. */
static bool is_too_large(const struct wire_record *record, int64_t limit_bytes, struct verdict *out)
{
    if (limit_bytes == 0)
        return false;
    size_t length_bytes = 1;
    while (record->bytes.p[length_bytes - 1] & 0x80)
        length_bytes++;
    size_t size_bytes = record->bytes.n - length_bytes;
    if (size_bytes <= (uint64_t)limit_bytes)
        return false;
    *out = (struct verdict){.code = VERDICT_RECORD_TOO_LARGE, .rule = CONFIG_DECOMPRESSED};
    (void)snprintf(out->detail, sizeof out->detail, "is %zu bytes decompressed; at most %" PRId64,
                   size_bytes, limit_bytes);
    return true;
}

/* Without a contract: is the batch whole, has each record of a compacted topic a key, and none a
 * time far ahead or too large a size (Kafka's LogValidator; the others of its batch are refused
 * with it, KIP-467). */
static void judge_structure(struct admit_job *job, const struct wire_batch *batch,
                            struct slice records)
{
    struct wire_record_iter it;
    struct wire_record record;
    struct verdict verdict;
    struct err err = {0};
    int64_t limit_bytes = decompressed_limit_bytes(job, batch);
    int more;
    wire_record_iter_init(&it, records, batch, true);
    while ((more = wire_record_next(&it, &record, &err)) == 1) {
        judge_time(job, wire_record_timestamp(batch, &record));
        if (job->refusals_n < ADMIT_REFUSALS_MAX &&
            (judge_is_masked(job, &record, &verdict) || judge_no_key(job, &record, &verdict) ||
             judge_is_ahead(job, batch, &record, &verdict) ||
             is_too_large(&record, limit_bytes, &verdict)))
            admit_refuse(job, batch, &record, &verdict);
        else
            judge_partition(job, batch, &record);
    }
    if (more < 0)
        admit_fail(job, WIRE_E_INVALID_RECORD, err.msg);
    else if (job->refusals_n)
        job->error = judge_batch_error(job, batch->records_count);
}

/* A batch of which no record remains fails like any other, so that it leaves nothing in the log. */
static void finish_dropping(struct admit_job *job, const struct wire_batch *batch,
                            struct slice records)
{
    ASSERT(job->drops_invalid && job->refusals_n == 0);
    if (job->dropped_n < (size_t)batch->records_count) {
        if (!job->kept)
            admit_keep_undropped(job, batch, records);
        return;
    }
    job->refusal = job->dropped;
    job->refusals_n = admit_dropped_listed(job);
    job->dropped = NULL;
    job->dropped_n = 0;
    job->error = judge_batch_error(job, batch->records_count);
}

static bool judge_job(struct admit_job *job, struct admit_scratch *scratch, size_t max_bytes)
{
    enum { RESULT_BYTES = sizeof(struct judge_signature) + sizeof(struct admit_id) };
    bool is_limited = max_bytes < ADMIT_RECORDS_MAX_BYTES;
    struct wire_batch batch;
    struct slice records;
    struct err err = {0};
    int code = job->stored ? admit_leave_out(job, scratch, &err) : 0;
    if (!code)
        code = wire_batch_parse(job->batch, &batch, &err);
    if (!code && is_limited && job->topic->governed &&
        batch.records_count > (int64_t)(max_bytes / RESULT_BYTES))
        return false;
    if (!code) {
        bool is_plain = wire_batch_codec(&batch) == WIRE_CODEC_NONE;
        code = wire_batch_records(&batch, is_plain ? ADMIT_RECORDS_MAX_BYTES : max_bytes,
                                  scratch->codec, &scratch->records[0], &records, &err);
        if (code == ERR_LIMIT && is_limited)
            return false;
    }
    if (code) {
        admit_fail(job, judge_error_of(code), err.msg);
        return true;
    }
    judge_progress(scratch, PROGRESS_BYTES);
    if (job->corrects && !admit_names_corrector(job, &batch, records))
        admit_fail(job, WIRE_E_INVALID_RECORD,
                   "a corrected record must name its original and its sender");
    else if (view_is_ladder(job->topic))
        admit_ladder(job, &batch, records, scratch);
    else if (job->redrives && !job->topic->contract)
        admit_fail(job, WIRE_E_INVALID_RECORD,
                   "the topic has no contract to validate them against");
    else if (job->topic->governed || job->redrives)
        judge_records(job, &batch, records, scratch);
    else
        judge_structure(job, &batch, records);
    if (!job->error && job->dropped_n > 0)
        finish_dropping(job, &batch, records);
    if (!job->error && view_attachments_of(job->view, job->topic))
        admit_list_objects(job, &batch, records);
    return true;
}

bool admit_judge_within(struct admit_job *job, struct admit_scratch *scratch, size_t max_bytes)
{
    job->max_timestamp_ms = -1;
    bool is_judged = judge_job(job, scratch, max_bytes);
    record_ids_free(job->ids);
    job->ids = NULL;
    /* One huge batch (or bomb) must not hold its memory for the life of the thread. */
    if (scratch->records[0].cap > ADMIT_SCRATCH_KEEP_BYTES)
        bytes_free(&scratch->records[0]);
    return is_judged;
}

void admit_judge(struct admit_job *job, struct admit_scratch *scratch)
{
    (void)admit_judge_within(job, scratch, ADMIT_RECORDS_MAX_BYTES);
}

void admit_exceeds(struct admit_job *job, size_t max_bytes)
{
    struct err why;
    err_set(&why, ERR_LIMIT,
            "the batch decompresses to more than is allowed, or has too many records: the node's "
            "memory-limit leaves %zu bytes for a batch; send smaller batches",
            max_bytes);
    admit_fail(job, WIRE_E_MESSAGE_TOO_LARGE, why.msg);
}
