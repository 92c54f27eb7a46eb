/* Handles records that a consumer sends to one of its group's retry or dead-letter topics, and
 * dead letters that an operator redrives. They are validated against the contract of their
 * original topic, and the batch is rebuilt with the retry headers after each record's own.
 *
 * A retry topic accepts only valid records, because the group processes them like records of the
 * original topic. The dead-letter topic accepts all records and notes any violation, so that a
 * record that was valid under an older contract or key can still be stored. */
#include "admit/scratch.h"

#include "admit/written_back.h"
#include "base/codec.h"
#include "base/mem.h"
#include "policy/delivery/failure_headers.h"
#include "policy/masks/personal.h"
#include "wire/error.h"

#include <stdio.h>

enum { COUNT_MAX = 999999999, NUMBER_SIZE = 16, REFUSED_SIZE = 768 };
enum { FAILURE_HEADER_KEPT_BYTES = 4096 }; /* of each, if the batch is too large with all of it */

#define NO_REASON "the consumer gave no reason"

struct ladder {
    struct admit_job *job;
    struct admit_scratch *scratch;
    const struct wire_batch *batch;
    struct ladder_name name;
    struct slice next; /* in next_room; SLICE_NULL for the dead-letter topic */
    char next_room[LADDER_NAME_SIZE];
    bool judges;
    bool is_oversized; /* it has arrived larger than the topic's max.message.bytes */
    struct view_judging judging;
    struct masked_terms masked;           /* if the contract masks */
    struct wire_batch_builder kept, away; /* away: see passes_on */
    uint64_t away_set;
    /* The current record. */
    struct wire_record_header *header; /* owned; its headers, plus space for retry headers */
    size_t headers_n, headers_cap;
    struct slice said[LADDER_HEADERS];
    bool is_of_framework; /* the reason is from Spring's or Connect's headers */
    char reason_room[FAILURE_REASON_SIZE], origin_room[LADDER_ORIGIN_MAX_BYTES];
};

/* ---- one record ---- */

static int header_of(struct slice name)
{
    int i = 0;
    while (i < LADDER_HEADERS && !slice_eq_str(name, ladder_header_name[i]))
        i++;
    return i;
}

/* Truncates the text, at a character boundary if it is UTF-8. */
static struct slice cut(struct slice text, size_t most)
{
    size_t n = text.n > most ? most : text.n;
    while (n < text.n && most - n < 3 && (text.p[n] & 0xC0) == 0x80)
        n--;
    return slice_of(text.p, n);
}

/* Takes what the consumer has not said from its framework's headers. is_stale: the reason is that
 * of an earlier failure. The dead-letter topic needs none, because Connect drops what it rejects.
 */
static void complete(struct ladder *l, const struct failure *f, bool is_stale)
{
    struct slice reason = failure_reason(f, l->reason_room);
    l->is_of_framework = reason.p && (is_stale || !l->said[LADDER_REASON].p);
    if (l->is_of_framework)
        l->said[LADDER_REASON] = reason;
    if (!l->said[LADDER_REASON].p && l->name.rung == LADDER_DEAD)
        l->said[LADDER_REASON] = SLICE_LIT(NO_REASON);
    if (!l->said[LADDER_ORIGIN].n)
        l->said[LADDER_ORIGIN] = failure_origin(f, l->origin_room);
}

/* Separates the retry headers from the record's own. A consumer appends its headers to those
 * that it has read, so the last reason and the first origin apply. A reason before the number
 * of attempts was stored by the cluster. A framework's headers do not count for the record's size.
 */
static void take_apart(struct ladder *l, const struct wire_record *in, struct judge_record *out)
{
    struct admit_scratch *s = l->scratch;
    struct wire_header_iter it;
    struct wire_record_header h;
    size_t room = (size_t)in->headers_count + LADDER_HEADERS, size = in->key.n + in->value.n;
    if (room > l->headers_cap)
        l->header = mem_realloc(l->header, (l->headers_cap = room) * sizeof *l->header);
    if (room > s->headers_cap)
        s->header = mem_realloc(s->header, (s->headers_cap = room) * sizeof *s->header);
    memset(l->said, 0, sizeof l->said);
    l->headers_n = 0;
    struct failure failure = {.topic = l->name.topic};
    bool is_stale = false;
    wire_header_iter_init(&it, in);
    while (wire_header_next(&it, &h)) {
        int i = header_of(h.key);
        if (i == LADDER_HEADERS) {
            s->header[l->headers_n] = (struct sign_header){.name = h.key, .value = h.value};
            failure_read_header(&failure, h.key, h.value);
            if (!failure_header_is_known(h.key))
                size += h.key.n + h.value.n;
            else if (l->is_oversized)
                h.value = cut(h.value, FAILURE_HEADER_KEPT_BYTES);
            l->header[l->headers_n++] = h;
        } else if (i != LADDER_ORIGIN || !l->said[i].n) {
            l->said[i] = h.value;
        }
        if (i == LADDER_REASON || i == LADDER_ATTEMPTS)
            is_stale = i == LADDER_ATTEMPTS && l->said[LADDER_REASON].p;
        if (i == LADDER_ATTEMPTS && is_stale)
            failure_forget_exception(&failure);
    }
    complete(l, &failure, is_stale);
    *out = (struct judge_record){.key = in->key,
                                 .value = in->value,
                                 .headers = s->header,
                                 .headers_n = l->headers_n,
                                 .timestamp_ms = l->job->now_ms,
                                 .size_bytes = size};
}

static int count_of(struct slice text)
{
    int64_t n = slice_to_int(text, COUNT_MAX);
    return n < 0 ? 0 : (int)n;
}

static struct slice count_text(int n, char room[NUMBER_SIZE])
{
    (void)snprintf(room, NUMBER_SIZE, "%d", n < COUNT_MAX ? n : COUNT_MAX);
    return n > 0 ? slice_str(room) : SLICE_NULL;
}

/* verdict is why the contract rejects the record, or NULL if it is valid. */
static void add(struct ladder *l, struct wire_batch_builder *to, const struct wire_record *record,
                const struct verdict *verdict)
{
    const struct admit_job *job = l->job;
    const struct view_topic *of = l->judging.topic;
    char attempts_text[NUMBER_SIZE], redrives_text[NUMBER_SIZE], refused[REFUSED_SIZE];
    int attempts = count_of(l->said[LADDER_ATTEMPTS]) + !job->redrives;
    int redrives = count_of(l->said[LADDER_REDRIVES]) + (job->redrives && !verdict);
    struct slice origin = l->said[LADDER_ORIGIN];
    if (verdict) {
        struct verdict shown = *verdict;
        shown.detail[verdict_public_detail(verdict).n] = '\0';
        verdict_text(&shown, of->name, of->version, refused, sizeof refused);
    }
    struct slice value[LADDER_HEADERS] = {
        [LADDER_REASON] = cut(l->said[LADDER_REASON], LADDER_REASON_MAX_BYTES),
        [LADDER_ORIGIN] = origin.n ? cut(origin, LADDER_ORIGIN_MAX_BYTES) : of->name,
        [LADDER_ATTEMPTS] =
            count_text(attempts > l->name.rung ? attempts : l->name.rung, attempts_text),
        [LADDER_BY] = job->redrives ? l->said[LADDER_BY] : job->principal,
        [LADDER_NEXT] = verdict ? SLICE_NULL : l->next,
        [LADDER_REDRIVES] = count_text(redrives, redrives_text),
        [LADDER_REFUSED] = verdict ? slice_str(refused) : SLICE_NULL,
    };
    size_t n = l->headers_n;
    for (int i = 0; i < LADDER_HEADERS; i++)
        if (value[i].p)
            l->header[n++] =
                (struct wire_record_header){slice_str(ladder_header_name[i]), value[i]};
    wire_batch_builder_add(to, job->now_ms, record->key, record->value, l->header, n);
}

static bool is_handed_back(const struct ladder *l, struct verdict *out)
{
    bool has_room = l->headers_n <= WIRE_RECORD_HEADERS_MAX - LADDER_HEADERS;
    if (has_room && l->said[LADDER_REASON].p)
        return true;
    *out = (struct verdict){.code = has_room ? VERDICT_HEADER_MISSING : VERDICT_RECORD_TOO_LARGE};
    (void)snprintf(out->rule, sizeof out->rule, "retry");
    (void)snprintf(out->path, sizeof out->path, "%s", ladder_header_name[LADDER_REASON]);
    (void)snprintf(out->detail, sizeof out->detail, "%s",
                   has_room ? "a record sent for retry needs this header, which gives the reason"
                            : "the record has too many headers to add the retry headers");
    return false;
}

/* Does an invalid record go to the dead-letter topic, instead of being rejected? A framework would
 * send it again for ever. Only a first retry topic can pass records on (broker/partitions). */
static bool passes_on(const struct ladder *l)
{
    return l->job->redrives || (l->is_of_framework && l->name.rung == 1 &&
                                view_ladder_topic(l->job->view, &l->name, LADDER_DEAD));
}

static void take_record(struct ladder *l, const struct wire_record *record)
{
    struct admit_job *job = l->job;
    struct judge_record rec;
    struct judge_signature unused; /* a copy, so there is no replay check */
    struct verdict verdict;
    take_apart(l, record, &rec);
    const struct view_topic *of = l->judging.topic;
    bool is_masked = contract_masks(of->contract) && admit_is_masked_by(of, record);
    const struct judge_context *ctx = is_masked ? &l->masked.ctx : &l->judging.ctx;
    bool handed_back = is_handed_back(l, &verdict);
    if (handed_back && (!l->judges || judge_record(ctx, &rec, l->scratch->judge, &verdict,
                                                   &unused) == VERDICT_ACCEPTED)) {
        add(l, &l->kept, record, NULL);
    } else if (handed_back && l->name.rung == LADDER_DEAD) {
        add(l, &l->kept, record, &verdict);
    } else if (handed_back && passes_on(l)) {
        admit_spare(job, record, &verdict);
        add(l, &l->away, record, &verdict);
        l->away_set = hash_bytes(record->bytes, l->away_set);
    } else {
        admit_refuse(job, l->batch, record, &verdict);
    }
}

/* ---- the batch ---- */

static void begin_batch(const struct ladder *l, struct wire_batch_builder *bb)
{
    wire_batch_builder_init(bb, wire_batch_codec(l->batch));
    bb->attributes = (int16_t)(l->batch->attributes & ~WIRE_BATCH_CODEC_MASK);
    bb->producer_id = l->batch->producer_id;
    bb->producer_epoch = l->batch->producer_epoch;
    bb->base_sequence = l->batch->base_sequence;
    bb->times_given = true;
    bb->base_timestamp = bb->max_timestamp = l->job->now_ms;
}

/* The next retry topic if the group has one, else the dead-letter topic. No consumer would read
 * any other. */
static struct slice next_of(struct ladder *l, const struct contract *k)
{
    int rung = l->name.rung + 1;
    if (l->name.rung == LADDER_DEAD)
        return SLICE_NULL;
    if ((size_t)rung > k->retry.n || !view_ladder_topic(l->job->view, &l->name, rung))
        rung = LADDER_DEAD;
    return ladder_name_of(&l->name, rung, l->next_room);
}

static bool begin(struct ladder *l)
{
    struct admit_job *job = l->job;
    const struct view_topic *of = view_parent(job->view, job->topic);
    l->name = job->topic->parent;
    if (!of || !view_judging_begin(&l->judging, job->view, of, job->principal, job->now_ms)) {
        admit_fail(job, WIRE_E_INVALID_RECORD,
                   "there is no contract to validate the records against");
        return false;
    }
    /* If the topic stores invalid records, its consumers receive them and may retry them. */
    l->judges = of->governed && of->contract->mode != MODE_SHADOW;
    l->is_oversized = (int64_t)l->batch->bytes.n > job->topic->max_message_bytes;
    l->judging.ctx.handed_back = true;
    l->judging.ctx.principal_granted = true; /* access control decides who may retry */
    if (contract_masks(of->contract))
        admit_masked_terms(&l->judging.ctx, &l->masked);
    l->next = next_of(l, of->contract);
    l->away_set = (uint64_t)l->batch->base_sequence;
    begin_batch(l, &l->kept);
    begin_batch(l, &l->away);
    return true;
}

static void fail_large(struct ladder *l)
{
    /* Lets the client split the batch if it can. A single record is rejected permanently. */
    admit_fail(l->job,
               l->batch->records_count > 1 ? WIRE_E_MESSAGE_TOO_LARGE : WIRE_E_INVALID_RECORD,
               "the records are too large with the headers that a retry adds");
}

static struct buf *finish_batch(struct ladder *l, struct wire_batch_builder *bb)
{
    struct bytes out = {0};
    bool fits = !wire_batch_builder_finish(bb, &out, NULL) && out.n <= l->job->away_max_bytes;
    bool stays_oversized = l->is_oversized && (int64_t)out.n > l->job->topic->max_message_bytes;
    struct buf *buf = fits && !stays_oversized ? buf_from(out.p, out.n) : NULL;
    if (stays_oversized)
        admit_fail(l->job, WIRE_E_MESSAGE_TOO_LARGE,
                   "the batch is larger than the topic's max.message.bytes");
    else if (!fits)
        fail_large(l);
    bytes_free(&out);
    return buf;
}

/* The batch uses as many sequence numbers as it arrived with. Those of records that stay dead
 * letters come last, so that a delayed batch begins at its first record. */
static void finish(struct ladder *l)
{
    struct admit_job *job = l->job;
    while (l->kept.offsets < l->batch->records_count)
        wire_batch_builder_skip(&l->kept);
    job->max_timestamp_ms = job->now_ms;
    job->kept = finish_batch(l, &l->kept);
    if (l->away.records_count == 0)
        return;
    if (l->away.producer_id >= 0) /* identifies a resent batch, as in a quarantine */
        l->away.base_sequence = (int32_t)(l->away_set & INT32_MAX);
    job->away = finish_batch(l, &l->away);
    job->away_set = l->away_set | 1;
}

void admit_ladder(struct admit_job *job, const struct wire_batch *batch, struct slice records,
                  struct admit_scratch *scratch)
{
    struct ladder l = {.job = job, .scratch = scratch, .batch = batch};
    struct wire_record_iter it;
    struct wire_record record;
    struct err err = {0};
    int more = 0;
    if (!begin(&l))
        return;
    wire_record_iter_init(&it, records, batch, true);
    while (!job->error && job->refusals_n < ADMIT_REFUSALS_MAX &&
           (more = wire_record_next(&it, &record, &err)) == 1) {
        take_record(&l, &record);
        if (l.kept.records.n + l.away.records.n > ADMIT_RECORDS_MAX_BYTES)
            fail_large(&l);
    }
    if (more < 0)
        admit_fail(job, WIRE_E_INVALID_RECORD, err.msg);
    else if (job->refusals_n)
        job->error = WIRE_E_INVALID_RECORD;
    else if (!job->error)
        finish(&l);
    wire_batch_builder_free(&l.kept);
    wire_batch_builder_free(&l.away);
    mem_free(l.header);
}
