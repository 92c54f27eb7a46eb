#include "base/check.h"
#include "base/mem.h"
#include "survey/internal.h"

#include <stdlib.h>

struct survey *survey_new(const struct survey_source *source)
{
    struct survey *s = MEM_NEW(struct survey);
    s->source = *source;
    s->source.cluster = survey_keep_text(s, slice_str(source->cluster));
    s->scratch = schema_scratch_new();
    int rc = schema_compile(SCHEMA_JSON, SLICE_LIT("{\"format\":\"email\"}"), NULL, 0,
                            &(struct schema_options){.check_formats = true}, &s->email,
                            &(struct schema_problem){0}, &(struct err){0});
    ASSERT(rc == 0);
    return s;
}

void survey_delete(struct survey *s)
{
    if (s == NULL)
        return;
    schema_unref(s->email);
    schema_scratch_free(s->scratch);
    map_free(&s->schemas);
    mem_free(s->result);
    mem_free((void *)s->unseen);
    arena_free(&s->arena);
    mem_free(s);
}

void survey_add_unseen(struct survey *s, const char *sentence)
{
    MEM_ROOM(s->unseen, s->unseen_n, s->unseen_cap, 4);
    s->unseen[s->unseen_n++] = survey_keep_text(s, slice_str(sentence));
}

static int compare_positions(const void *a, const void *b)
{
    const struct survey_record *r = a, *q = b;
    if (r->partition != q->partition)
        return r->partition < q->partition ? -1 : 1;
    return (r->offset > q->offset) - (r->offset < q->offset);
}

struct age {
    int64_t timestamp_ms;
    double rank; /* how far into its partition's sample, for records of the same millisecond */
    size_t record;
};

static int compare_ages(const void *a, const void *b)
{
    const struct age *r = a, *q = b;
    if (r->timestamp_ms != q->timestamp_ms)
        return r->timestamp_ms < q->timestamp_ms ? -1 : 1;
    if (r->rank < q->rank || r->rank > q->rank)
        return r->rank < q->rank ? -1 : 1;
    return (r->record > q->record) - (r->record < q->record);
}

static void order_by_age(struct analysis *x)
{
    struct age *age = mem_zalloc(x->records_n + 1, sizeof *age);
    for (size_t i = 0, first = 0, end = 0; i < x->records_n; i++) {
        first = i == end ? i : first;
        while (end < x->records_n && x->record[end].partition == x->record[i].partition)
            end++;
        age[i] =
            (struct age){x->record[i].timestamp_ms, (double)(i - first) / (double)(end - first), i};
    }
    qsort(age, x->records_n, sizeof *age, compare_ages);
    for (size_t i = 0; i < x->records_n; i++)
        x->by_age[i] = age[i].record;
    mem_free(age);
}

static struct analysis *analysis_new(struct survey *s, const struct survey_topic *topic)
{
    struct analysis *x = MEM_NEW(struct analysis);
    x->survey = s;
    x->topic = topic;
    x->records_n = topic->records_n;
    x->record = arena_zalloc(&x->arena, x->records_n + 1, sizeof *x->record);
    x->state = arena_zalloc(&x->arena, x->records_n + 1, sizeof *x->state);
    x->by_age = arena_zalloc(&x->arena, x->records_n + 1, sizeof *x->by_age);
    x->reason = arena_zalloc(&x->arena, x->records_n + 1, sizeof *x->reason);
    x->found = arena_zalloc(&x->arena, x->records_n + 1, sizeof *x->found);
    x->payload = arena_zalloc(&x->arena, x->records_n + 1, sizeof *x->payload);
    x->json = arena_zalloc(&x->arena, x->records_n + 1, sizeof *x->json);
    x->has_email = arena_zalloc(&x->arena, x->records_n + 1, sizeof *x->has_email);
    for (size_t i = 0; i < x->records_n; i++)
        x->record[i] = topic->record[i];
    qsort(x->record, x->records_n, sizeof *x->record, compare_positions);
    for (size_t i = 0; i < x->records_n; i++)
        x->payload[i] = x->record[i].value;
    order_by_age(x);
    x->use = metadata_use(x);
    x->is_internal = x->use != USE_NONE;
    return x;
}

static void analysis_free(struct analysis *x)
{
    writers_free(x);
    bytes_free(&x->inferred);
    arena_free(&x->arena);
    mem_free(x);
}

static struct survey_result result_of(struct analysis *x)
{
    struct survey_result r = {.name = survey_keep_text(x->survey, slice_str(x->topic->name)),
                              .format = x->format,
                              .framing = x->framing,
                              .sampled_n = x->records_n,
                              .has_settings = x->topic->has_settings,
                              .has_open_transaction = x->topic->has_open_transaction};
    size_t found_n = 0;
    for (size_t i = 0; i < x->records_n; i++) {
        r.valid_n += x->state[i] == RECORD_VALID;
        r.reason_n[x->reason[i]] += x->state[i] == RECORD_UNCHECKED;
        r.invalid_n += x->state[i] == RECORD_INVALID;
        r.unusual_n += x->state[i] == RECORD_UNUSUAL;
        r.unchecked_n += x->state[i] == RECORD_UNCHECKED;
    }
    if (x->finding[FOUND_TYPES].count == 1)
        x->finding[FOUND_TYPES].count = 0;
    for (enum survey_code code = 0; code < SURVEY_CODES; code++)
        found_n += x->finding[code].count > 0;
    r.finding = found_n ? arena_zalloc(&x->survey->arena, found_n, sizeof *r.finding) : NULL;
    for (enum survey_code code = 0; code < SURVEY_CODES && r.findings_n < found_n; code++) {
        x->finding[code].code = code;
        if (x->finding[code].count == 0)
            continue;
        analysis_locate(x, code);
        r.finding[r.findings_n++] = x->finding[code];
    }
    return r;
}

struct survey_outcome survey_add(struct survey *s, const struct survey_topic *topic)
{
    struct analysis *x = analysis_new(s, topic);
    bool is_unseen = topic->access != SURVEY_READ && topic->records_n == 0;
    if (is_unseen || !framed_examine_values(x))
        plain_examine_values(x);
    framed_examine_keys(x);
    metadata_examine(x);
    struct survey_result r = result_of(x);
    contract_draft(x, &r);
    analysis_free(x);
    MEM_ROOM(s->result, s->results_n, s->results_cap, 16);
    s->result[s->results_n++] = r;
    struct survey_outcome outcome = {r.format, r.sampled_n, r.invalid_n, r.unchecked_n, 0};
    for (size_t i = 0; i < r.findings_n; i++)
        outcome.faults_n += survey_codes[r.finding[i].code].level < SURVEY_LEVEL_UNSEEN;
    return outcome;
}
