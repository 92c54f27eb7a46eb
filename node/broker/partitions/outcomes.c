#include "broker/partitions/outcomes.h"

#include "log/clean.h"

#include <stdio.h>

bool outcomes_are_wanted(const struct produce_part *part)
{
    const struct append *a = part->append;
    return a->lists_outcomes && !part_is_redrive(part) && part->batch.records_count > 0 &&
           part->batch.records_count <= WIRE_OUTCOME_RECORDS_MAX;
}

/* Returns NULL if the list is not wanted, or already has as many entries as there are records. */
static struct wire_produce_outcome *outcome_add(struct produce_part *part, int32_t index,
                                                enum wire_outcome_kind kind)
{
    if (!outcomes_are_wanted(part) || part->outcomes_n == part->batch.records_count)
        return NULL;
    if (!part->outcome)
        part->outcome = arena_alloc(part->append->arena,
                                    (size_t)part->batch.records_count * sizeof *part->outcome);
    struct wire_produce_outcome *o = &part->outcome[part->outcomes_n++];
    *o = wire_produce_outcome_default;
    o->index = index;
    o->kind = (int8_t)kind;
    return o;
}

/* `o` may be NULL. */
static void outcome_describe(struct produce_part *part, struct wire_produce_outcome *o,
                             const struct verdict *v)
{
    struct arena *a = part->append->arena;
    if (!o)
        return;
    o->code = slice_str(verdict_code_name(v->code));
    o->rule = arena_copy(a, slice_str(v->rule));
    o->path = arena_copy(a, slice_str(v->path));
    o->detail = arena_copy(a, slice_str(v->detail[0] ? v->detail : verdict_cause(v->code)));
}

void outcomes_list_refusals(struct produce_part *part, enum wire_outcome_kind kind,
                            const struct admit_refusal *refusal, size_t n)
{
    for (size_t i = 0; i < n; i++)
        outcome_describe(part, outcome_add(part, refusal[i].batch_index, kind),
                         &refusal[i].verdict);
}

bool outcomes_go_in_message(const struct produce_part *part)
{
    return part->hides_reuse && !outcomes_are_wanted(part) && part->batch.records_count == 1;
}

static void report_quarantined(struct produce_part *part, const struct verdict *v)
{
    const struct view_topic *t = part->partition->topic->view;
    char text[2 * sizeof *v]; /* its texts, with room for the topic's name */
    if (outcomes_go_in_message(part))
        part->error_message = arena_printf(part->append->arena, "quarantined: %s",
                                           verdict_text(v, t->name, t->version, text, sizeof text));
}

void outcomes_list_violations(struct produce_part *part)
{
    const struct admit_job *job = part->job;
    if (!job || job->error)
        return;
    for (size_t i = 0; i < job->violations_n; i++) {
        enum wire_outcome_kind kind =
            admit_is_quarantined(job, i) ? WIRE_OUTCOME_QUARANTINED : WIRE_OUTCOME_SHADOW;
        outcome_describe(part, outcome_add(part, job->violation[i].index, kind),
                         &job->violation[i].verdict);
        if (kind == WIRE_OUTCOME_QUARANTINED)
            report_quarantined(part, &job->violation[i].verdict);
    }
    outcomes_list_refusals(part, WIRE_OUTCOME_SHADOW, job->refusal, job->refusals_n);
}

static void list_retried(struct produce_part *part, int32_t index, bool is_stored)
{
    const struct admit_job *job = part->job;
    const struct verdict *v = NULL;
    for (size_t i = 0; job && !job->error && i < job->violations_n; i++)
        if (job->violation[i].index == index &&
            (is_stored ? !admit_is_quarantined(job, i) : !job->violation[i].of_shadow_rule))
            v = &job->violation[i].verdict;
    if (is_stored && !v)
        return;
    struct wire_produce_outcome *o =
        outcome_add(part, index, is_stored ? WIRE_OUTCOME_SHADOW : WIRE_OUTCOME_QUARANTINED);
    if (v)
        outcome_describe(part, o, v);
    else if (job && job->objects.n > 0) /* a retry claims no objects */
        outcome_describe(part, o, &(struct verdict){.code = VERDICT_OBJECT_MISSING});
}

struct retry_listing {
    struct produce_part *part;
    struct admit_scratch *scratch;
    bool is_done;
};

/* A quarantined record leaves its offset empty. */
static bool list_stored_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct retry_listing *l = arg;
    struct admit_cursor stored;
    struct wire_record r;
    (void)base_offset;
    l->is_done = admit_cursor_open(&stored, l->scratch, 0, bytes);
    if (!l->is_done)
        return false;
    bool has_next = wire_record_next(&stored.it, &r, NULL) == 1;
    for (int32_t i = 0; i < l->part->batch.records_count; i++) {
        bool is_stored = has_next && r.offset_delta == i;
        list_retried(l->part, i, is_stored);
        if (is_stored)
            has_next = wire_record_next(&stored.it, &r, NULL) == 1;
    }
    return false;
}

bool outcomes_list_stored(struct broker *b, struct produce_part *part, int64_t base_offset)
{
    const struct partition *p = part->partition;
    struct retry_listing l = {.part = part, .scratch = broker_scratch(b)};
    if (outcomes_are_wanted(part) && view_quarantine(b->view, p->topic->view) &&
        base_offset >= plog_start_offset(p->log) && base_offset >= plog_cleaned_offset(p->log))
        return plog_scan(b->store, p->log, base_offset, list_stored_batch, &l, NULL) == 0 &&
               l.is_done;
    outcomes_list_violations(part);
    return true;
}

void outcomes_list_copy(struct produce_part *part, int32_t index, enum wire_outcome_kind kind,
                        int64_t offset)
{
    struct wire_produce_outcome *o = outcome_add(part, index, kind);
    const struct admit_job *job = part->job;
    if (o)
        o->offset = offset;
    /* The first outcome of a repeated record had this verdict, too. */
    for (size_t i = 0; kind == WIRE_OUTCOME_REPEATED && job && i < job->violations_n; i++)
        if (job->violation[i].index == index && (offset < 0) == admit_is_quarantined(job, i))
            outcome_describe(part, o, &job->violation[i].verdict);
}

bool outcomes_are_durable(struct produce_part *part)
{
    for (int32_t i = 0; i < part->outcomes_n; i++) {
        if (part->outcome[i].offset >= part->partition->high_watermark) {
            part->outcomes_n = 0;
            return false;
        }
    }
    return true;
}

static void verdict_of_outcome(const struct wire_produce_outcome *o, struct verdict *v)
{
    v->code = VERDICT_PAYLOAD_INVALID;
    if (slice_eq_str(o->code, verdict_code_name(VERDICT_PAYLOAD_MALFORMED)))
        v->code = VERDICT_PAYLOAD_MALFORMED;
    else if (slice_eq_str(o->code, verdict_code_name(VERDICT_KEY_INVALID)))
        v->code = VERDICT_KEY_INVALID;
    (void)snprintf(v->rule, sizeof v->rule, "%.*s", SLICE_FMT(o->rule));
    (void)snprintf(v->path, sizeof v->path, "%.*s", SLICE_FMT(o->path));
    (void)snprintf(v->detail, sizeof v->detail, "%.*s", SLICE_FMT(o->detail));
}

size_t outcomes_unconverted(const struct produce_part *part, struct admit_refusal **out)
{
    const struct append *a = part->append;
    size_t most = (size_t)a->unconverted_n, n = 0;
    struct wire_record_iter it;
    struct wire_record record;
    if (a->unconverted_n <= 0 || !outcomes_are_wanted(part) ||
        wire_batch_codec(&part->batch) != WIRE_CODEC_NONE)
        return 0;
    if (most > (size_t)part->batch.records_count)
        most = (size_t)part->batch.records_count;
    *out = arena_zalloc(part->append->arena, most, sizeof **out);
    wire_record_iter_init(&it, part->batch.records, &part->batch, true);
    for (; n < most && wire_record_next(&it, &record, NULL) == 1; n++) {
        struct admit_refusal *r = &(*out)[n];
        r->batch_index = record.index;
        verdict_of_outcome(&a->unconverted[n], &r->verdict);
        admit_describe(r, &record);
    }
    return n;
}
