#include "broker/partitions/produce_steps.h"

#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/outcomes.h"
#include "broker/trace_note.h"
#include "catalogue/masks/view_redact.h"
#include "catalogue/replies/relations.h"

#include <stdio.h>

static void tell(struct broker *b, const struct produce_part *part, struct trace_note note)
{
    if (part->append->origin != APPEND_CLIENT || !part->batch.bytes.n)
        return;
    note.topic = part->partition->topic->view;
    note.partition = part->partition->index;
    note.principal = part->append->principal;
    note.client_id = part->append->client_id;
    note.batch = part->batch.bytes;
    note.buf = part->append->buf;
    note.is_json = part->append->unconverted_n > 0;
    broker_trace_note(b, note);
}

static struct noted_record *new_records(struct broker *b, size_t n)
{
    return arena_alloc(&b->fx->arena, (n + 1) * sizeof(struct noted_record));
}

static bool is_permanent(int16_t error)
{
    return error == WIRE_E_INVALID_RECORD || error == WIRE_E_POLICY_VIOLATION ||
           error == WIRE_E_MESSAGE_TOO_LARGE || error == WIRE_E_INVALID_TIMESTAMP ||
           error == WIRE_E_TOPIC_AUTHORIZATION_FAILED || error == WIRE_E_INVALID_TXN_STATE ||
           error == WIRE_E_INVALID_PRODUCER_EPOCH || error == WIRE_E_UNKNOWN_SERVER_ERROR ||
           error == WIRE_E_UNSUPPORTED_COMPRESSION_TYPE;
}

/* The message of a verdict about a whole batch begins with its code. */
static const struct noted_verdict *batch_verdict(struct broker *b, const char *message)
{
    struct noted_verdict *v = arena_zalloc(&b->fx->arena, 1, sizeof *v);
    struct slice detail = slice_str(message);
    v->index = -1;
    for (enum verdict_code c = 0; c < VERDICT_CODE_COUNT && !v->code[0]; c++) {
        struct slice rest = detail;
        if (slice_take(&rest, verdict_code_name(c)) && slice_take(&rest, ": ")) {
            (void)snprintf(v->code, sizeof v->code, "%s", verdict_code_name(c));
            detail = rest;
        }
    }
    (void)snprintf(v->detail, sizeof v->detail, "%.*s", SLICE_FMT(detail));
    return v;
}

static const struct noted_verdict *record_verdicts(struct broker *b, const struct view_topic *t,
                                                   const struct admit_refusal *refusal, size_t n)
{
    struct noted_verdict *out = arena_zalloc(&b->fx->arena, n, sizeof *out);
    for (size_t i = 0; i < n; i++) {
        struct verdict v = refusal[i].verdict;
        view_redact_verdict(view_mask_origin(b->view, t), &v);
        out[i].index = refusal[i].batch_index;
        (void)snprintf(out[i].code, sizeof out[i].code, "%s", verdict_code_name(v.code));
        (void)snprintf(out[i].path, sizeof out[i].path, "%s", v.path);
        (void)snprintf(out[i].detail, sizeof out[i].detail, "%.*s",
                       SLICE_FMT(verdict_public_detail(&v)));
    }
    return out;
}

void unstored_batch(struct broker *b, const struct produce_part *part, int16_t error)
{
    if (!is_permanent(error) || part->outcomes_n > 0)
        return;
    const char *why = part->error_message ? part->error_message : wire_error_name(error);
    bool has_replies = view_topic_has_replies(b->view, part->partition->topic->view);
    tell(b, part,
         (struct trace_note){.kind = NOTE_REJECTED,
                             .detail = slice_str(why),
                             .verdict = has_replies ? batch_verdict(b, why) : NULL,
                             .verdicts_n = has_replies});
}

void unstored_records(struct broker *b, const struct produce_part *part,
                      const struct admit_refusal *refusal, size_t n, bool entered)
{
    /* The other records have not failed if they are stored, or are sent again. */
    bool fail_alone = part->has_dropped || outcomes_are_wanted(part);
    bool is_told = entered && part->append->unconverted_n <= 0 &&
                   (fail_alone || n == (size_t)part->batch.records_count) && part->job &&
                   (part->job->error || part->has_dropped); /* only validation gives all IDs */
    struct noted_record *record = new_records(b, n);
    for (size_t i = 0; i < n; i++) {
        record[i] = (struct noted_record){refusal[i].batch_index, -1};
        is_told &= refusal[i].id_keys_n < ADMIT_ID_KEYS_MAX;
    }
    const struct view_topic *t = part->partition->topic->view;
    bool has_replies = view_topic_has_replies(b->view, t);
    if (is_told && !has_replies)
        return;
    bool is_masked = view_mask_origin(b->view, t) != NULL;
    const char *why =
        arena_printf(&b->fx->arena, NOTE_NEIGHBOUR_PREFIX " %d%s%.*s", refusal[0].batch_index,
                     is_masked ? "" : ": ",
                     SLICE_FMT(is_masked ? SLICE_LIT("") : part->record_error[0].message));
    tell(b, part,
         (struct trace_note){.kind = NOTE_REJECTED,
                             .detail = slice_str(why),
                             .record = record,
                             .records_n = fail_alone ? n : 0,
                             .entries_n = entered ? (uint32_t)n : 0,
                             .verdict = has_replies ? record_verdicts(b, t, refusal, n) : NULL,
                             .verdicts_n = has_replies ? n : 0,
                             .is_only_for_replies = is_told});
}

static void tell_duplicates(struct broker *b, const struct produce_part *part,
                            const struct noted_record *record, size_t n)
{
    if (n > 0)
        tell(b, part,
             (struct trace_note){
                 .kind = NOTE_DUPLICATES,
                 .detail = SLICE_LIT("not stored, because an earlier record has the same ID"),
                 .record = record,
                 .records_n = n});
}

void unstored_repeats(struct broker *b, const struct produce_part *part, bool all)
{
    const struct admit_job *job = part->job;
    if (!part->partition->once || !job || !job->id_of || !(all || job->repeats || job->place))
        return;
    struct noted_record *record = new_records(b, (size_t)part->batch.records_count);
    size_t n = 0;
    for (int32_t index = 0, i = 0; index < part->batch.records_count; index++) {
        if ((size_t)i == job->signatures_n || admit_place(job, i) != index) {
            record[n++] = (struct noted_record){index, -1}; /* the job no longer has it */
            continue;
        }
        if (all || (job->repeats && job->repeats[i]))
            record[n++] = (struct noted_record){
                index, once_memory_find(b, part->partition, job->id_of[i].bytes)};
        i++;
    }
    tell_duplicates(b, part, record, n);
}

void unstored_copies(struct broker *b, const struct produce_part *part)
{
    struct noted_record *record = new_records(b, (size_t)part->outcomes_n);
    size_t n = 0;
    for (int32_t i = 0; i < part->outcomes_n; i++)
        if (part->outcome[i].kind == WIRE_OUTCOME_DUPLICATE ||
            part->outcome[i].kind == WIRE_OUTCOME_REPEATED)
            record[n++] = (struct noted_record){part->outcome[i].index, part->outcome[i].offset};
    tell_duplicates(b, part, record, n);
}
