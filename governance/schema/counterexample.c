#include "schema/counterexample.h"

#include "avro/generate.h"
#include "protobuf/counterexample.h"
#include "schema/compiled.h"
#include "schema/meaning.h"
#include "json/generate.h"
#include "json/meaning.h"

struct example_search {
    const struct counterexample_query *q;
    int64_t *steps;
    struct generation g;
    struct json_search *json; /* made on first use */
};

/* MessagePack has fewer numbers than JSON, so both verdicts are checked on the encoded record. */
static bool holds_when_encoded(const struct counterexample_query *q, struct slice json)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct bytes payload = {0};
    bool holds = schema_encode(q->writer, json, &payload, NULL) == SCHEMA_VALID &&
                 schema_validate(q->writer, bytes_slice(&payload), scratch, NULL) == SCHEMA_VALID &&
                 schema_validate(q->reader, bytes_slice(&payload), scratch, NULL) == SCHEMA_INVALID;
    bytes_free(&payload);
    schema_scratch_free(scratch);
    return holds;
}

static void search_json(struct example_search *s, const struct schema_conflict *conflict,
                        struct counterexample *out)
{
    if (!s->json)
        s->json =
            json_search_new(schema_compiled(s->q->reader), schema_compiled(s->q->writer), &s->g);
    json_search_run(s->json, conflict, out);
    if (out->json.n > 0 && !holds_when_encoded(s->q, bytes_slice(&out->json))) {
        bytes_free(&out->json);
        *out = (struct counterexample){0};
    }
}

static struct counterexample search_conflict(struct example_search *s,
                                             const struct schema_conflict *conflict)
{
    const struct counterexample_query *q = s->q;
    enum schema_format format = schema_format_of(q->writer);
    struct counterexample found = {0};
    if (format != schema_format_of(q->reader) || format == SCHEMA_BYTES ||
        (conflict && strcmp(conflict->rule, SCHEMA_RULE_EXTENSIBLE) == 0))
        return (struct counterexample){.result = COUNTEREXAMPLE_UNSUPPORTED};
    if (*s->steps <= 0)
        return (struct counterexample){.result = COUNTEREXAMPLE_WORK_LIMIT};
    s->g = generation_of(0, 0);
    /* A search that fails leaves most of the work to later ones, which usually need little. */
    s->g.steps = *s->steps / 4 < s->g.steps ? *s->steps / 4 + 1 : s->g.steps;
    *s->steps -= s->g.steps;
    if (format == SCHEMA_AVRO)
        avro_find_counterexample(schema_compiled(q->reader), schema_compiled(q->writer), conflict,
                                 q->by_position, q->is_unframed, &s->g, &found);
    else if (format == SCHEMA_PROTOBUF)
        proto_find_counterexample(schema_compiled(q->reader), schema_compiled(q->writer), conflict,
                                  &s->g, &found);
    else if (conflict && schema_conflict_is_of_meaning(conflict))
        json_find_misreading(schema_compiled(q->reader), schema_compiled(q->writer), conflict,
                             &s->g, &found);
    else
        search_json(s, conflict, &found);
    *s->steps += s->g.steps - (int64_t)found.json.n; /* which also limits the size of a response */
    return found;
}

void schema_find_counterexamples(const struct counterexample_query *q, int64_t *steps,
                                 struct counterexample *out)
{
    struct example_search s = {.q = q, .steps = steps};
    bool needs_any = true;
    for (size_t i = 0; i < q->conflicts_n; i++) {
        out[i] = search_conflict(&s, &q->conflict[i]);
        needs_any &= out[i].result != COUNTEREXAMPLE_FOUND &&
                     out[i].result != COUNTEREXAMPLE_UNSUPPORTED &&
                     !schema_conflict_is_of_meaning(&q->conflict[i]);
    }
    if (needs_any) {
        struct counterexample any = search_conflict(&s, NULL);
        bool replaces = q->conflicts_n == 0 || any.result == COUNTEREXAMPLE_FOUND;
        if (replaces && q->conflicts_n > 0)
            bytes_free(&out[0].json);
        if (replaces)
            out[0] = any;
        else
            bytes_free(&any.json);
    }
    if (s.json)
        json_search_free(s.json);
}
