/* Handles records that a consumer sends to one of its group's retry or dead-letter topics, and
 * dead letters that an operator redrives. They are validated against the contract of their
 * original topic, and the batch is rebuilt with the retry headers after each record's own.
 *
 * A retry topic accepts only records that the contract or an earlier version of it accepts
 * (earlier.h), because the group processes them like records of the original topic. The dead-letter
 * topic accepts all records and notes any violation, so that a consumer is never stuck. A letter of
 * another topic (letter_origin.h) is validated against that topic's contract, and put into a batch
 * of its own. */
#include "admit/scratch.h"

#include "admit/earlier.h"
#include "admit/letter_origin.h"
#include "admit/written_back.h"
#include "base/codec.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/random.h"
#include "policy/delivery/failure_headers.h"
#include "policy/masks/personal.h"
#include "wire/error.h"

#include <stdio.h>

enum { COUNT_MAX = 999999999, NUMBER_SIZE = 16, REFUSED_SIZE = 768, FOREIGN_NAME_MAX_BYTES = 160 };
enum { FAILURE_HEADER_KEPT_BYTES = 4096 }; /* of each, if the batch is too large with all of it */

#define NO_REASON "the consumer gave no reason"
/* A letter with this reason has only the retry headers. The text is stored, so it must not change.
 */
#define NO_RECORD                                                                                  \
    "the record was left out, because its topic has no dead-letter topic for the group"

/* A topic whose records the batch has, and the new batch for them. It must not be moved. */
struct parent {
    bool judges;
    struct view_judging judging;
    struct masked_terms masked; /* if the contract masks */
    struct wire_batch_builder kept;
    uint64_t set;        /* see admit_forward */
    struct parent *next; /* owned; the next other topic, in the order of their first letters */
};

struct ladder {
    struct admit_job *job;
    struct admit_scratch *scratch;
    const struct wire_batch *batch;
    struct ladder_name name;
    struct slice next; /* in next_room; SLICE_NULL for the dead-letter topic */
    char next_room[LADDER_NAME_SIZE];
    bool is_oversized; /* it has arrived larger than the topic's max.message.bytes */
    struct letter_router router;
    struct parent own, *last;       /* the first and the last of the list */
    struct map others;              /* topic name -> struct parent */
    struct wire_batch_builder away; /* see passes_on */
    uint64_t away_set;
    size_t built_bytes; /* of the records of all new batches */
    /* The current record. */
    struct slice home;                 /* the topic whose record it is */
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

/* A later redrive goes by the stored origin, so that must agree with where the letter is stored. */
static bool fits_home(const struct ladder *l, struct slice origin)
{
    return !l->router.writer || !letter_origin_is_elsewhere(l->job->view, l->home, origin);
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
    if (!l->said[LADDER_ORIGIN].n || !fits_home(l, l->said[LADDER_ORIGIN]))
        l->said[LADDER_ORIGIN] = l->home;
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
    struct failure failure = {.topic = l->home};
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
        } else if (i != LADDER_ORIGIN || (!l->said[i].n && fits_home(l, h.value))) {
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

/* A dead letter that moves to another group stays as it is. */
static bool is_moved_letter(const struct ladder *l)
{
    return l->job->moves && l->name.rung == LADDER_DEAD;
}

/* Adds the current record to a new batch of p's. verdict is why it stays a dead letter, or why the
 * contract rejects it, or NULL. */
static void add(struct ladder *l, const struct parent *p, struct wire_batch_builder *to,
                const struct wire_record *record, const struct verdict *verdict)
{
    const struct admit_job *job = l->job;
    const struct view_topic *of = p->judging.topic;
    char attempts_text[NUMBER_SIZE], redrives_text[NUMBER_SIZE], refused[REFUSED_SIZE];
    bool is_delivered = p == &l->own && !verdict;
    int attempts = count_of(l->said[LADDER_ATTEMPTS]) + !job->redrives;
    int redrives =
        count_of(l->said[LADDER_REDRIVES]) + (job->redrives && !job->moves && is_delivered);
    if (verdict) {
        struct verdict shown = *verdict;
        shown.detail[verdict_public_detail(verdict).n] = '\0';
        verdict_text(&shown, of->name, of->version, refused, sizeof refused);
    }
    struct slice value[LADDER_HEADERS] = {
        [LADDER_REASON] = cut(l->said[LADDER_REASON], LADDER_REASON_MAX_BYTES),
        [LADDER_ORIGIN] = cut(l->said[LADDER_ORIGIN], LADDER_ORIGIN_MAX_BYTES),
        [LADDER_ATTEMPTS] =
            count_text(attempts > l->name.rung ? attempts : l->name.rung, attempts_text),
        [LADDER_BY] = job->redrives && !job->moves ? l->said[LADDER_BY] : job->principal,
        [LADDER_NEXT] = is_delivered ? l->next : SLICE_NULL,
        [LADDER_REDRIVES] = count_text(redrives, redrives_text),
        [LADDER_REFUSED] = verdict              ? slice_str(refused)
                           : is_moved_letter(l) ? l->said[LADDER_REFUSED]
                                                : SLICE_NULL,
    };
    size_t n = l->headers_n, before_bytes = to->records.n;
    for (int i = 0; i < LADDER_HEADERS; i++)
        if (value[i].p)
            l->header[n++] =
                (struct wire_record_header){slice_str(ladder_header_name[i]), value[i]};
    wire_batch_builder_add(to, job->now_ms, record->key, record->value, l->header, n);
    l->built_bytes += to->records.n - before_bytes;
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

static bool is_valid(struct ladder *l, const struct parent *p, const struct wire_record *record,
                     const struct judge_record *rec, struct verdict *out)
{
    struct judge_signature unused; /* a copy, so there is no replay check */
    const struct view_topic *of = p->judging.topic;
    bool is_masked = contract_masks(of->contract) && admit_is_masked_by(of, record);
    const struct judge_context *ctx = is_masked ? &p->masked.ctx : &p->judging.ctx;
    return !p->judges ||
           judge_record(ctx, rec, l->scratch->judge, out, &unused) == VERDICT_ACCEPTED ||
           (!l->job->corrects &&
            admit_earlier_accepts(&p->judging, rec, is_masked, l->scratch->judge));
}

/* Sends the current record to the dead-letter topic instead of this retry topic. */
static void pass_on(struct ladder *l, const struct wire_record *record,
                    const struct verdict *verdict)
{
    admit_spare(l->job, record, verdict);
    add(l, &l->own, &l->away, record, verdict);
    l->away_set = hash_bytes(record->bytes, l->away_set);
}

static void take_own(struct ladder *l, const struct wire_record *record,
                     const struct judge_record *rec)
{
    struct verdict verdict;
    if (is_valid(l, &l->own, record, rec, &verdict))
        add(l, &l->own, &l->own.kept, record, NULL);
    else if (l->name.rung == LADDER_DEAD && !l->job->corrects) /* as in the dry run of a queue */
        add(l, &l->own, &l->own.kept, record, &verdict);
    else if (passes_on(l))
        pass_on(l, record, &verdict);
    else
        admit_refuse(l->job, l->batch, record, &verdict);
}

/* ---- the dead letters of other topics ---- */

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

/* Fails the job if the topic has no contract. */
static bool begin_parent(struct ladder *l, struct parent *p, const struct view_topic *of)
{
    struct admit_job *job = l->job;
    if (!of || !view_judging_begin(&p->judging, job->view, of, job->principal, job->now_ms)) {
        admit_fail(job, WIRE_E_INVALID_RECORD,
                   "there is no contract to validate the records against");
        return false;
    }
    /* If the topic stores invalid records, its consumers receive them and may retry them. */
    p->judges = job->corrects || (of->governed && of->contract->mode != MODE_SHADOW);
    p->judging.ctx.handed_back = true;
    p->judging.ctx.principal_granted = true; /* access control decides who may retry */
    if (contract_masks(of->contract))
        admit_masked_terms(&p->judging.ctx, &p->masked);
    p->set = random_mix((uint64_t)l->batch->base_sequence);
    if (!l->job->redrives) /* tells letters apart that a producer without an ID sends later */
        p->set = random_mix(p->set + (uint64_t)l->batch->base_timestamp);
    begin_batch(l, &p->kept);
    return true;
}

/* Returns NULL if the job has failed. */
static struct parent *other_parent(struct ladder *l, const struct view_topic *of)
{
    struct parent *p = map_get(&l->others, of->name);
    if (p)
        return p;
    p = MEM_NEW(struct parent);
    l->last->next = p;
    l->last = p;
    if (!begin_parent(l, p, of))
        return NULL;
    map_put(&l->others, of->name, p);
    return p;
}

/* Why a redrive does not deliver a letter of another topic. */
static struct verdict foreign_verdict(const struct ladder *l, const char *outcome)
{
    struct verdict verdict = {.code = VERDICT_TYPE_MISMATCH};
    (void)snprintf(verdict.rule, sizeof verdict.rule, "retry");
    (void)snprintf(verdict.detail, sizeof verdict.detail, "a dead letter of %.*s, %s",
                   SLICE_FMT(cut(l->home, FOREIGN_NAME_MAX_BYTES)), outcome);
    return verdict;
}

/* A redrive meets such letters if an earlier release has stored them. It moves them too, and
 * reports them as not delivered. */
static void take_forwarded(struct ladder *l, const struct view_topic *origin,
                           const struct wire_record *record, const struct judge_record *rec)
{
    struct verdict verdict;
    struct parent *p = other_parent(l, origin);
    if (!p)
        return;
    bool valid = is_valid(l, p, record, rec, &verdict);
    add(l, p, &p->kept, record, valid ? NULL : &verdict);
    p->set = hash_bytes(record->bytes, p->set);
    if (l->job->redrives) {
        verdict = foreign_verdict(l, "which moves to that topic's dead letters; redrive these too");
        admit_spare(l->job, record, &verdict);
    } else {
        wire_batch_builder_skip(&l->own.kept); /* the others keep their offsets */
    }
}

/* This topic's readers must not see the record, and a rejection would lose the fact that it has
 * failed. The letter therefore keeps only the record's position. Error headers may quote it. */
static void take_without_record(struct ladder *l)
{
    l->headers_n = 0;
    l->said[LADDER_REASON] = SLICE_LIT(NO_RECORD);
    add(l, &l->own, &l->own.kept, &(struct wire_record){0}, NULL);
}

static void take_record(struct ladder *l, const struct wire_record *record)
{
    struct judge_record rec;
    struct verdict verdict;
    const struct letter_origin origin = letter_route(&l->router, record);
    l->home = origin.topic ? view_topic_name(origin.topic) : l->name.topic;
    take_apart(l, record, &rec);
    if (!is_handed_back(l, &verdict)) {
        admit_refuse(l->job, l->batch, record, &verdict);
    } else if (is_moved_letter(l)) {
        add(l, &l->own, &l->own.kept, record, NULL);
    } else if (l->job->redrives && slice_eq_str(l->said[LADDER_REASON], NO_RECORD)) {
        verdict = foreign_verdict(l, "which has only the record's position");
        pass_on(l, record, &verdict); /* it would arrive as a tombstone */
    } else if (origin.route == LETTER_IS_OWN) {
        take_own(l, record, &rec);
    } else if (origin.route == LETTER_IS_FORWARDED) {
        take_forwarded(l, origin.topic, record, &rec);
    } else if (l->job->redrives) {
        verdict = foreign_verdict(l, "which has no dead-letter topic that you may write to");
        pass_on(l, record, &verdict);
    } else {
        take_without_record(l);
    }
}

/* ---- the batch ---- */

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
    if (!begin_parent(l, &l->own, of))
        return false;
    /* A redrive sends a stored batch, which the added headers may have taken past the limit. */
    l->is_oversized = !job->redrives && (int64_t)l->batch->bytes.n > job->topic->max_message_bytes;
    l->router = (struct letter_router){
        .view = job->view, .to = &l->name, .writer = job->writer, .is_redrive = job->redrives};
    l->last = &l->own;
    map_init(&l->others, job->id);
    l->next = next_of(l, of->contract);
    l->away_set = (uint64_t)l->batch->base_sequence;
    begin_batch(l, &l->away);
    return true;
}

static void end(struct ladder *l)
{
    wire_batch_builder_free(&l->own.kept);
    for (struct parent *p = l->own.next, *next; p; p = next) {
        next = p->next;
        wire_batch_builder_free(&p->kept);
        mem_free(p);
    }
    map_free(&l->others);
    wire_batch_builder_free(&l->away);
    mem_free(l->header);
}

static void fail_large(struct ladder *l)
{
    /* Lets the client split the batch if it can. A single record is rejected permanently. */
    admit_fail(l->job,
               l->batch->records_count > 1 ? WIRE_E_MESSAGE_TOO_LARGE : WIRE_E_INVALID_RECORD,
               "the records are too large with the headers that a retry adds");
}

/* This topic's max.message.bytes does not apply to the letters of others, whose records may be
 * larger. */
static struct buf *finish_batch(struct ladder *l, struct wire_batch_builder *bb, bool is_own)
{
    struct bytes out = {0};
    bool fits = !wire_batch_builder_finish(bb, &out, NULL) && out.n <= l->job->away_max_bytes;
    bool stays_oversized =
        is_own && l->is_oversized && (int64_t)out.n > l->job->topic->max_message_bytes;
    struct buf *buf = fits && !stays_oversized ? buf_from(out.p, out.n) : NULL;
    if (stays_oversized)
        admit_fail(l->job, WIRE_E_MESSAGE_TOO_LARGE,
                   "the batch is larger than the topic's max.message.bytes");
    else if (!fits)
        fail_large(l);
    bytes_free(&out);
    return buf;
}

static void finish_forwarded(struct ladder *l)
{
    struct admit_job *job = l->job;
    size_t cap = 0;
    for (struct parent *p = l->own.next; p && !job->error; p = p->next) {
        MEM_ROOM(job->forward, job->forwards_n, cap, 4);
        job->forward[job->forwards_n++] =
            (struct admit_forward){p->judging.topic, finish_batch(l, &p->kept, false), p->set};
    }
}

/* The batch uses as many sequence numbers as it arrived with. Those of records that stay dead
 * letters come last, so that a delayed batch begins at its first record. */
static void finish(struct ladder *l)
{
    struct admit_job *job = l->job;
    while (l->own.kept.offsets < l->batch->records_count)
        wire_batch_builder_skip(&l->own.kept);
    job->max_timestamp_ms = job->now_ms;
    job->kept = finish_batch(l, &l->own.kept, true);
    finish_forwarded(l);
    if (l->away.records_count == 0)
        return;
    if (l->away.producer_id >= 0) /* identifies a resent batch, as in a quarantine */
        l->away.base_sequence = (int32_t)(l->away_set & INT32_MAX);
    job->away = finish_batch(l, &l->away, true);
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
        if (l.built_bytes > ADMIT_RECORDS_MAX_BYTES)
            fail_large(&l);
    }
    if (more < 0)
        admit_fail(job, WIRE_E_INVALID_RECORD, err.msg);
    else if (job->refusals_n)
        job->error = WIRE_E_INVALID_RECORD;
    else if (!job->error)
        finish(&l);
    end(&l);
}
