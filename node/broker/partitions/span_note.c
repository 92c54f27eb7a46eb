#include "broker/partitions/produce_steps.h"

#include "broker/span.h"
#include "catalogue/masks/view_redact.h"
#include "wire/outcome.h"

_Static_assert((int)SPAN_VERDICTS_MAX <= (int)WIRE_OUTCOME_RECORDS_MAX,
               "a job lists no more violations");

/* A search of the bytes is far cheaper than copying a batch in which no record is traced. */
static bool may_be_traced(struct slice records)
{
    struct wire_batch batch;
    if (records.n < WIRE_BATCH_HEADER_BYTES || wire_batch_parse(records, &batch, NULL) != 0)
        return false;
    return wire_batch_codec(&batch) != WIRE_CODEC_NONE ||
           memmem(records.p, records.n, "raceparent", 10) != NULL;
}

void span_begin(struct broker *b, struct produce_part *part, struct slice records)
{
    if (!b->config.spans || part->append->origin != APPEND_CLIENT || !may_be_traced(records))
        return;
    const struct view_topic *t = part->partition->topic->view;
    if (view_hides_traceparent(view_mask_origin(b->view, t))) /* a span repeats it */
        return;
    part->span = arena_alloc(part->append->arena, sizeof *part->span);
    *part->span = (struct batch_span){.batch = records,
                                      .topic = arena_copy(part->append->arena, t->name),
                                      .partition = part->partition->index,
                                      .contract_version = t->governed ? t->version : 0,
                                      .base_offset = -1,
                                      .times.arrived_ms = b->now_ms};
}

void span_validated(const struct broker *b, struct produce_part *part)
{
    if (part->span != NULL)
        part->span->times.validated_ms = b->now_ms;
}

static void reserve_verdicts(struct produce_part *part, size_t n)
{
    struct batch_span *s = part->span;
    s->verdicts_cut = n > SPAN_VERDICTS_MAX;
    s->verdicts_n = s->verdicts_cut ? SPAN_VERDICTS_MAX : n;
    s->verdict = arena_zalloc(part->append->arena, s->verdicts_n + 1, sizeof *s->verdict);
}

static struct span_verdict verdict_of(const struct broker *b, struct produce_part *part,
                                      int32_t index, enum span_outcome outcome, struct verdict v)
{
    struct arena *a = part->append->arena;
    view_redact_verdict(view_mask_origin(b->view, part->partition->topic->view), &v);
    return (struct span_verdict){index, outcome, v.code, arena_copy(a, slice_str(v.rule)),
                                 arena_copy(a, slice_str(v.path))};
}

void span_reject_batch(struct produce_part *part, enum verdict_code code)
{
    if (part->span == NULL)
        return;
    reserve_verdicts(part, 1);
    part->span->verdict[0] = (struct span_verdict){.index = -1, .code = code};
}

void span_reject_records(const struct broker *b, struct produce_part *part,
                         const struct admit_refusal *refusal, size_t n)
{
    if (part->span == NULL)
        return;
    reserve_verdicts(part, n);
    for (size_t i = 0; i < part->span->verdicts_n; i++)
        part->span->verdict[i] =
            verdict_of(b, part, refusal[i].batch_index, SPAN_REJECTED, refusal[i].verdict);
}

void span_stored(const struct broker *b, struct produce_part *part)
{
    struct batch_span *s = part->span;
    const struct admit_job *job = part->job;
    if (s == NULL)
        return;
    s->times.appended_ms = b->now_ms;
    s->base_offset = part->base_offset;
    if (job == NULL)
        return;
    if (job->place != NULL || job->repeats != NULL || job->away != NULL || job->dropped_n > 0)
        s->base_offset = -1;
    if (job->dropped_n > 0) {
        span_reject_records(b, part, job->dropped, admit_dropped_listed(job));
        return;
    }
    reserve_verdicts(part, job->violations_n);
    for (size_t i = 0; i < s->verdicts_n; i++)
        s->verdict[i] = verdict_of(b, part, job->violation[i].index,
                                   admit_is_quarantined(job, i) ? SPAN_QUARANTINED : SPAN_SHADOW,
                                   job->violation[i].verdict);
}

void span_end(struct broker *b, struct produce_part *part)
{
    if (part->span == NULL)
        return;
    struct batch_span *s = arena_alloc(&b->fx->arena, sizeof *s);
    struct arena *a = &b->fx->arena;
    *s = *part->span;
    part->span = NULL;
    s->batch = arena_copy(a, s->batch);
    s->topic = arena_copy(a, s->topic);
    s->principal = arena_copy(a, part->append->principal);
    s->client_id = arena_copy(a, part->append->client_id);
    s->error = part->error;
    if (part->has_dropped && part->error == WIRE_E_INVALID_RECORD) /* the others are stored */
        s->error = 0;
    s->time_ms = b->time_ms;
    s->times.answered_ms = b->now_ms;
    const struct span_verdict *from = s->verdict;
    s->verdict = arena_zalloc(a, s->verdicts_n + 1, sizeof *s->verdict);
    for (size_t i = 0; i < s->verdicts_n; i++) {
        s->verdict[i] = from[i];
        s->verdict[i].rule = arena_copy(a, from[i].rule);
        s->verdict[i].path = arena_copy(a, from[i].path);
    }
    broker_effect(b, EFFECT_SPAN)->span = s;
}
