/* Records the outcome of a batch in the response and, for a rejection, also in the ledger. */
#include "broker/partitions/once/once_ask.h"
#include "broker/partitions/outcomes.h"
#include "broker/partitions/produce.h"
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/rejected.h"
#include "broker/partitions/sequence.h"
#include "broker/partitions/start.h"
#include "broker/trace_note.h"

#include "base/log.h"
#include "catalogue/masks/view_redact.h"
#include "wire/client_ids.h"

#include <stdio.h>

enum { NAMED_RECORDS_MAX = 20000 }; /* in the response to one batch */
enum { VERDICT_TEXT_BYTES = 768 };

/* Does this outcome permanently reject part of the transaction? A batch that is only too large
 * does not, because clients split it. */
static bool dooms(const struct produce_part *part)
{
    return part->error == WIRE_E_INVALID_RECORD || part->error == WIRE_E_POLICY_VIOLATION ||
           (part->error && part->record_errors_n > 0);
}

void produce_answer(struct broker *b, struct produce_part *part, int16_t error)
{
    struct partition *p = part->partition;
    ASSERT(p && part->state != PART_ANSWERED); /* each part releases its append once */
    once_ask_leave(b, part);
    part->error = error;
    part->state = PART_ANSWERED;
    part->start_offset = p->lead ? start_for_clients(p) : -1;
    part->partition = NULL;
    admit_job_free(part->job);
    part->job = NULL;
    if (error)
        part->base_offset = part->append_time_ms = -1;
    if (error >= 0 && error < METRIC_ERRORS && !part->is_split)
        b->metrics.produce_error[error]++;
    if (dooms(part) || error == WIRE_E_MESSAGE_TOO_LARGE || error == WIRE_E_INVALID_TIMESTAMP)
        sequence_rejected_in_transaction(b, p, &part->batch);
    if (part->has_dropped && error != WIRE_E_INVALID_RECORD)
        part->record_errors_n = 0; /* the producer is to send the whole batch again */
    if (error && !part->has_dropped) {
        rejected_note(b, p, part);
        part->awaits_split = rejected_awaits_split(p, part);
        sequence_charge(p, &part->batch, part->append); /* that may have made an entry */
    }
    if (part->gate.question)
        gate_leave(b, &part->gate);
    if (part->gate.id.p && !part->gate.joins && dooms(part))
        gate_doom(b, p, part);
    span_end(b, part);
    append_release(b, part->append);
}

void append_fail(struct broker *b, struct produce_part *part, int16_t error, const char *message)
{
    part->error = error;
    part->error_message = message;
    part->state = PART_ANSWERED;
    if (error >= 0 && error < METRIC_ERRORS)
        b->metrics.produce_error[error]++;
    append_release(b, part->append);
}

void produce_log_limit(const struct produce_part *part, const char *limit, const char *why)
{
    log_limit("broker", limit, why, LOG_S("topic", part->partition->topic->name),
              LOG_I("partition", part->partition->index), LOG_S("client", part->append->client_id));
}

void produce_refuse(struct broker *b, struct produce_part *part, int16_t error, const char *message)
{
    /* Most clients show only the error code, and these have no entry in the ledger. */
    if (error == WIRE_E_MESSAGE_TOO_LARGE)
        produce_log_limit(part, "size of a batch", message);
    else if (message && strstr(message, WIRE_TOO_MANY_HEADERS))
        produce_log_limit(part, "headers of a record", message);
    if (message && message[0])
        part->error_message = arena_strdup(part->append->arena, slice_str(message));
    unstored_batch(b, part, error);
    produce_answer(b, part, error);
}

static struct rejection part_rejection(struct broker *b, const struct produce_part *part,
                                       const struct view_topic *t, int32_t partition)
{
    struct arena *a = &b->fx->arena;
    return (struct rejection){
        .time_ms = b->time_ms,
        .topic = arena_copy(a, t->name),
        .topic_created_ms = t->created_ms,
        .partition = partition,
        .batch_index = -1,
        .principal = arena_copy(a, part->append->principal),
        .client_id = arena_copy(a, part->append->client_id),
        .contract_version = t->version,
        .count = 1,
    };
}

static struct rejection record_rejection(struct broker *b, const struct produce_part *part,
                                         const struct admit_refusal *r)
{
    struct arena *a = &b->fx->arena;
    struct rejection j =
        part_rejection(b, part, part->partition->topic->view, part->partition->index);
    const struct view_topic *masked = view_mask_origin(b->view, part->partition->topic->view);
    struct verdict verdict = r->verdict;
    view_redact_verdict(masked, &verdict);
    j.batch_index = r->batch_index;
    j.code = verdict.code;
    j.path = arena_copy(a, slice_str(verdict.path));
    j.rule = arena_copy(a, slice_str(verdict.rule));
    j.detail = arena_copy(a, verdict_public_detail(&verdict));
    j.key_id = arena_copy(a, slice_str(r->key_id));
    if (!view_hides_correlation(masked)) {
        j.correlation_id = arena_copy(a, slice_str(r->correlation_id));
        j.trace_id = arena_copy(a, slice_str(r->trace_id));
    }
    j.id_keys = arena_copy(a, slice_of(r->id_key, r->id_keys_n * sizeof *r->id_key));
    if (!masked) /* the digest would confirm a guess of the value */
        memcpy(j.digest, r->digest, sizeof j.digest);
    return j;
}

static void part_reject_record(struct broker *b, const struct produce_part *part,
                               const struct admit_refusal *r, uint32_t neighbours)
{
    struct rejection j = record_rejection(b, part, r);
    j.neighbours = neighbours;
    produce_flow_rejected(b, part, j.key_id, 1);
    part->partition->topic->counters.verdict[r->verdict.code]++;
    (void)rule_counts_add(part->partition->topic, &r->verdict, REJECTION_REFUSED, 1, b->now_ms);
    broker_effect(b, EFFECT_REJECTION)->rejection = j;
}

static bool spared_may_be_told(struct broker *b, struct topic_row *t)
{
    if (b->now_ms - t->spared_from_ms >= 60000 || t->spared_told == 0) {
        t->spared_from_ms = b->now_ms;
        t->spared_told = 0;
    }
    return t->spared_told++ < BROKER_SPARED_A_MINUTE;
}

static void spared_tell(struct broker *b, const struct produce_part *part, struct rejection j,
                        uint32_t count)
{
    struct topic_row *t = part->partition->topic;
    bool away = part->job && part->job->away;
    if (away) {
        t->counters.quarantined[j.code] += count;
        produce_flow_rejected(b, part, j.key_id, count);
    } else {
        t->counters.shadow[j.code] += count;
    }
    bool is_traced = away && count == 1 && (j.correlation_id.n || j.id_keys.n);
    if (!is_traced && !spared_may_be_told(b, t))
        return;
    j.outcome = away ? REJECTION_QUARANTINED : REJECTION_SHADOW;
    j.count = count;
    broker_effect(b, EFFECT_REJECTION)->rejection = j;
}

static void count_rule(struct broker *b, const struct produce_part *part,
                       const struct admit_rule_count *c)
{
    struct topic_row *t = part->partition->topic;
    enum rejection_outcome outcome =
        part->job->away && !c->is_shadow ? REJECTION_QUARANTINED : REJECTION_SHADOW;
    bool may_tell = rule_counts_add(t, &c->first.verdict, outcome, c->count, b->now_ms);
    if (!c->is_shadow) /* it is among job->spared */
        return;
    t->counters.shadow[c->first.verdict.code] += c->count;
    if (!may_tell)
        return;
    struct rejection j = record_rejection(b, part, &c->first);
    j.outcome = outcome;
    j.count = c->count;
    broker_effect(b, EFFECT_REJECTION)->rejection = j;
}

/* Returns how many of the batch's records violated the contract. Also reports them and counts
 * them by verdict. */
static uint64_t spared_count(struct broker *b, const struct produce_part *part)
{
    const struct admit_job *job = part->job;
    struct topic_counters *c = &part->partition->topic->counters;
    uint64_t n = 0, told[VERDICT_CODE_COUNT] = {0};
    for (size_t i = 0; i < job->by_rule_n; i++)
        count_rule(b, part, &job->by_rule[i]);
    for (size_t i = 0; i < job->refusals_n; i++) /* replayed signatures */
        spared_tell(b, part, record_rejection(b, part, &job->refusal[i]), 1);
    for (size_t i = 0; i < job->spared_n; i++) {
        uint32_t count = job->spared[i].count - job->spared[i].traced;
        told[job->spared[i].first.verdict.code] += count;
        if (count)
            spared_tell(b, part, record_rejection(b, part, &job->spared[i].first), count);
    }
    for (size_t i = 0; i < job->traced_n; i++) {
        told[job->traced[i].verdict.code]++;
        spared_tell(b, part, record_rejection(b, part, &job->traced[i]), 1);
    }
    for (int i = 0; i < VERDICT_CODE_COUNT; i++) { /* violations not listed in job->spared */
        (job->away ? c->quarantined : c->shadow)[i] += job->spared_code[i] - told[i];
        n += job->spared_code[i];
    }
    return n + job->refusals_n - job->spared_twice;
}

void produce_count_records(struct broker *b, const struct produce_part *part, int32_t n)
{
    struct topic_row *t = part->partition->topic;
    uint64_t spared = part->job ? spared_count(b, part) : 0;
    uint64_t accepted = (uint64_t)n - (part->job && part->job->away ? 0 : spared);
    t->counters.verdict[VERDICT_ACCEPTED] += accepted;
}

/* Adds one record error per kind of violation. Its batch_index holds the number of records. */
void produce_tell_returned(struct produce_part *part)
{
    struct arena *a = part->append->arena;
    const struct admit_job *job = part->job;
    uint32_t more[VERDICT_CODE_COUNT];
    memcpy(more, job->spared_code, sizeof more);
    part->record_errors_n = part->repeats = 0;
    for (size_t i = 0; job->repeats && i < job->signatures_n; i++)
        part->repeats += job->repeats[i];
    part->record_error =
        arena_alloc(a, (job->spared_n + VERDICT_CODE_COUNT) * sizeof *part->record_error);
    for (size_t i = 0; i < job->spared_n + VERDICT_CODE_COUNT; i++) {
        struct record_error *o = &part->record_error[part->record_errors_n];
        const struct admit_spared *s = i < job->spared_n ? &job->spared[i] : NULL;
        enum verdict_code code = s ? s->first.verdict.code : (enum verdict_code)(i - job->spared_n);
        uint32_t n = s ? s->count : more[code];
        more[code] -= n;
        if (n == 0)
            continue;
        o->batch_index = (int32_t)n;
        o->message = slice_str(s ? arena_printf(a, "%s%s%s: %.*s", verdict_code_name(code),
                                                s->first.verdict.path[0] ? " at " : "",
                                                s->first.verdict.path,
                                                SLICE_FMT(verdict_public_detail(&s->first.verdict)))
                                 : verdict_code_name(code));
        part->record_errors_n++;
    }
}

/* Rejects the whole batch, before any record was examined. */
void produce_reject_batch(struct broker *b, struct produce_part *part, enum verdict_code code,
                          int16_t error)
{
    struct rejection j =
        part_rejection(b, part, part->partition->topic->view, part->partition->index);
    j.code = code;
    j.detail = slice_str(verdict_cause(code));
    const char *remedy = verdict_remedy(code);
    if (code == VERDICT_TOPIC_UNGOVERNED) {
        remedy =
            view_adopting(b->view, j.topic)
                ? "A policy gives it one when a serializer registers the schema of its values. "
                  "Otherwise apply its contract or, for dead letters, use TOPIC.dead.GROUP or a "
                  "name in the Producer's \"internal\"."
                : arena_printf(&b->fx->arena, "To fix this: %s.", policy_advice(j.topic));
        j.detail = slice_str(arena_printf(&b->fx->arena, "%s %s", verdict_cause(code), remedy));
    }
    j.count = part->batch.records_count > 0 ? (uint32_t)part->batch.records_count : 1;
    part->partition->topic->counters.verdict[code] += j.count;
    if (code != VERDICT_CATALOGUE_STALE) /* the client sends these again */
        produce_flow_rejected(b, part, SLICE_NULL, j.count);
    broker_effect(b, EFFECT_REJECTION)->rejection = j;
    span_reject_batch(part, code);
    char message[384];
    snprintf(message, sizeof message, "%s: %s %s", verdict_code_name(code), verdict_cause(code),
             remedy);
    produce_refuse(b, part, error, message);
}

static bool has_part(struct slice client_id, const char *part)
{
    return client_id.n && memmem(client_id.p, client_id.n, part, strlen(part));
}

/* Recognizes the producers that lose nothing if a valid record fails as an invalid one: Kafka
 * Connect treats all such errors alike, and Flink's transactional sink fails as a whole. Kafka
 * Streams is not among them, because its exception handlers skip records by the error's type.
 * Flink's client ID is made of its transactional ID, which may begin with a team's name. */
static bool is_framework(struct slice client_id)
{
    return slice_starts(client_id, SLICE_LIT(WIRE_CLIENT_CONNECT_PRODUCER)) ||
           slice_starts(client_id, SLICE_LIT("producer-flink")) ||
           (slice_starts(client_id, SLICE_LIT("producer-")) && has_part(client_id, ".flink"));
}

static bool is_streams(struct slice client_id)
{
    return has_part(client_id, "-StreamThread-");
}

/* For a record that the response does not list, Java's producer reports a fixed text without the
 * verdict. Applications rely on that to send the record again. Frameworks never do, and show only
 * the error of the batch's first record: for them, the other records are listed without a message
 * of their own, so that they get the response's. */
static void name_neighbours(struct produce_part *part, int32_t records_n)
{
    struct arena *a = part->append->arena;
    struct record_error *all = arena_alloc(a, (size_t)records_n * sizeof *all);
    const struct record_error *first = &part->record_error[0];
    for (int32_t i = 0; i < records_n; i++) {
        all[i].batch_index = i;
        all[i].message = SLICE_NULL;
    }
    for (int32_t i = 0; i < part->record_errors_n; i++) {
        if (part->record_error[i].batch_index >= records_n)
            return; /* records that were already stored have been left out of the batch */
        all[part->record_error[i].batch_index] = part->record_error[i];
    }
    part->error_message =
        arena_printf(a, "%s, because another of the %d records in its batch is invalid: %.*s",
                     part->has_dropped ? "stored, but reported as failed" : "not stored", records_n,
                     SLICE_FMT(first->message));
    part->record_error = all;
    part->record_errors_n = records_n;
}

/* Any other program that uses Java's producer may also show only the first record's error, as Spark
 * does, and cannot be told from an application that depends on the errors' types. The producer
 * itself logs the message of a retriable error, so the verdict is sent in one before the batch is
 * rejected. True: that was done. */
static bool warn_first(struct broker *b, struct produce_part *part, const struct verdict *verdict)
{
    const struct view_topic *t = part->partition->topic->view;
    struct slice client_id = part->append->client_id;
    char text[VERDICT_TEXT_BYTES];
    if (is_framework(client_id) || is_streams(client_id) ||
        !rejected_needs_warning(b, part, verdict))
        return false;
    verdict_text(verdict, t->name, t->version, text, sizeof text);
    produce_refuse(b, part, WIRE_E_CORRUPT_MESSAGE,
                   arena_printf(part->append->arena,
                                "all %d records of this batch will be rejected: %s; with mode: "
                                "quarantine, the valid ones are stored",
                                part->batch.records_count, text));
    return true;
}

bool produce_has_valid_records(const struct produce_part *part)
{
    size_t n = part->job->refusals_n;
    if (n >= (size_t)part->batch.records_count)
        return false;
    if (n < ADMIT_REFUSALS_MAX) /* the list is complete */
        return true;
    /* Beyond the list, records are examined only under a contract. */
    return !part->partition->topic->view->governed || part->job->valid_n > 0;
}

/* Kafka's protocol cannot acknowledge a part of a batch. But a client that is told that its batch
 * is too large sends the halves, until each invalid record is rejected alone. The records are
 * counted, traced and entered in the ledger then, and not now. */
bool produce_request_split(struct broker *b, struct produce_part *part)
{
    const struct admit_refusal *refusal = part->job->refusal;
    const struct view_topic *t = part->partition->topic->view;
    char text[VERDICT_TEXT_BYTES];
    if (!produce_has_valid_records(part) || !rejected_needs_split(b, part))
        return false;
    verdict_text(&refusal->verdict, t->name, t->governed ? t->version : 0, text, sizeof text);
    part->error_message = arena_printf(
        part->append->arena,
        "this batch is not too large, but must be split so that only its invalid records fail: %s",
        text);
    part->is_split = true;
    part->span = NULL;
    produce_answer(b, part, WIRE_E_MESSAGE_TOO_LARGE);
    return true;
}

/* Counts the valid ones among the batch's records that are not listed as rejected. */
static void count_neighbours(struct broker *b, const struct produce_part *part,
                             const struct admit_refusal *refusal, size_t n, uint32_t unlisted)
{
    struct topic_row *t = part->partition->topic;
    if (!t->view->governed || unlisted == 0)
        return;
    /* The replay check, which follows a successful validation, stops at the limit. */
    uint32_t valid = 0;
    if (part->job && part->job->error)
        valid = part->job->valid_n;
    else if (n < ADMIT_REFUSALS_MAX)
        valid = unlisted;
    t->counters.neighbours += valid;
    produce_flow_neighbours(b, part, slice_str(refusal->key_id), valid);
}

/* Lists the invalid records in the response. */
static void list_record_errors(struct produce_part *part, const struct admit_refusal *refusal,
                               size_t n)
{
    struct arena *a = part->append->arena;
    const struct view_topic *t = part->partition->topic->view;
    part->record_error = arena_alloc(a, n * sizeof *part->record_error);
    part->record_errors_n = (int32_t)n;
    for (size_t i = 0; i < n; i++) {
        char text[VERDICT_TEXT_BYTES];
        verdict_text(&refusal[i].verdict, t->name, t->governed ? t->version : 0, text, sizeof text);
        part->record_error[i].batch_index = refusal[i].batch_index;
        if (part->job && part->job->quarantine_is_full)
            part->record_error[i].message =
                slice_str(arena_printf(a,
                                       "%s; not quarantined, because the team's quarantines and "
                                       "dead-letter topics are full",
                                       text));
        else
            part->record_error[i].message = arena_copy(a, slice_str(text));
    }
    struct slice first = part->record_error[0].message;
    if (n == 1)
        part->error_message = arena_strdup(a, first);
    else
        part->error_message =
            arena_printf(a, "%zu records refused; the first: %.*s", n, SLICE_FMT(first));
}

/* Reports the invalid records in the response, the ledger, the metrics and the traces. */
static void report_records(struct broker *b, struct produce_part *part,
                           const struct admit_refusal *refusal, size_t n, uint32_t neighbours)
{
    const struct view_topic *t = part->partition->topic->view;
    bool has_ledger = t->governed || view_is_ladder(t); /* else Kafka's own rules were violated */
    list_record_errors(part, refusal, n);
    for (size_t i = 0; has_ledger && i < n; i++)
        part_reject_record(b, part, &refusal[i], i ? 0 : neighbours);
    count_neighbours(b, part, refusal, n, neighbours);
    unstored_records(b, part, refusal, n, has_ledger);
}

static void name_stored_neighbours(struct produce_part *part)
{
    if (part->batch.records_count <= NAMED_RECORDS_MAX && part->acks != 0)
        name_neighbours(part, part->batch.records_count);
}

void produce_report_dropped(struct broker *b, struct produce_part *part)
{
    part->has_dropped = true;
    report_records(b, part, part->job->dropped, admit_dropped_listed(part->job), 0);
    name_stored_neighbours(part);
}

void produce_report_dropped_again(struct produce_part *part)
{
    part->has_dropped = true;
    list_record_errors(part, part->job->refusal, part->job->refusals_n);
    name_stored_neighbours(part);
}

/* Rejects the batch and lists each rejected record. */
void produce_refuse_records(struct broker *b, struct produce_part *part, int16_t error,
                            const struct admit_refusal *refusal, size_t n)
{
    struct arena *a = part->append->arena;
    int32_t records_n = part->batch.records_count;
    uint32_t neighbours = (size_t)records_n > n ? (uint32_t)((size_t)records_n - n) : 0;
    if (outcomes_are_wanted(part)) /* its producer sends the other records again */
        neighbours = 0;
    if (neighbours && warn_first(b, part, &refusal->verdict))
        return;
    span_reject_records(b, part, refusal, n);
    outcomes_list_refusals(part, WIRE_OUTCOME_REJECTED, refusal, n);
    report_records(b, part, refusal, n, neighbours);
    struct slice first = part->record_error[0].message;
    if (neighbours && records_n <= NAMED_RECORDS_MAX && is_framework(part->append->client_id))
        name_neighbours(part, records_n);
    if (neighbours && is_streams(part->append->client_id)) {
        /* Without a list, Java gives all records the response's error and message. That error must
         * not be the one that handlers skip. */
        part->error_message = arena_printf(
            a, "none of the %d records in this batch is stored: %.*s", records_n, SLICE_FMT(first));
        part->record_errors_n = 0;
        error = WIRE_E_POLICY_VIOLATION;
    }
    produce_answer(b, part, error);
}

void produce_log_reused(struct broker *b, const struct produce_part *part,
                        const struct admit_refusal *first, uint32_t n, bool are_kept)
{
    if (!spared_may_be_told(b, part->partition->topic))
        return;
    struct rejection j = record_rejection(b, part, first);
    j.outcome = are_kept ? REJECTION_QUARANTINED : REJECTION_REFUSED;
    j.count = n;
    broker_effect(b, EFFECT_REJECTION)->rejection = j;
}

void produce_refuse_reused(struct broker *b, struct produce_part *part,
                           const struct admit_refusal *refusal, size_t n)
{
    part->has_reused = true;
    part->partition->topic->counters.repeats += n;
    span_reject_records(b, part, refusal, n);
    outcomes_list_refusals(part, WIRE_OUTCOME_REJECTED, refusal, n);
    list_record_errors(part, refusal, n);
    produce_answer(b, part, WIRE_E_INVALID_RECORD);
}

void produce_explain_unknown(struct broker *b, struct produce_part *part, struct slice topic,
                             int32_t partition)
{
    const struct view_topic *t = view_topic_by_name(b->view, topic);
    if (!t || !t->deleted || view_name_ungoverned(b->view, topic)) {
        append_fail(b, part, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION, NULL);
        return;
    }
    struct rejection j = part_rejection(b, part, t, partition);
    j.code = VERDICT_TOPIC_DELETED;
    j.detail = slice_str(verdict_cause(j.code));
    broker_effect(b, EFFECT_REJECTION)->rejection = j;
    broker_trace_note(b, (struct trace_note){.kind = NOTE_UNREAD});
    append_fail(b, part, WIRE_E_POLICY_VIOLATION,
                arena_printf(part->append->arena, "%s: topic %.*s was deleted",
                             verdict_code_name(j.code), SLICE_FMT(topic)));
}
