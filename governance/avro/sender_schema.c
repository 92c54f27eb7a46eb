/* Avro's JSON for a decimal or a time means something only with its schema. This file finds the
 * values to which the schema of their sender and the schema that stores them give different
 * meanings. Other differences between the two are left to the encoder. */
#include "avro/internal.h"

#include <stdio.h>

enum { MEANING_MAX_BYTES = 80 };

struct sender_walk {
    const struct avro_schema *stored, *sent;
    struct json_doc doc;
    struct arena arena;
    struct schema_problem *problem;
    int64_t steps;
};

static bool is_decimal(const struct avro_type *t)
{
    return t->logical == LOGICAL_DECIMAL || slice_eq_str(slice_str(logical_name(t)), "big-decimal");
}

/* A count without a unit, and bytes without a logical type, say nothing that could be misread. */
static bool counts_differ(const struct sender_walk *w, const struct avro_type *stored,
                          const struct avro_type *sent)
{
    const struct avro_clock *a = readable_clock(w->stored, stored);
    const struct avro_clock *b = readable_clock(w->sent, sent);
    bool both_timestamps =
        a && b && a->shape >= CLOCK_LOCAL_TIMESTAMP && b->shape >= CLOCK_LOCAL_TIMESTAMP;
    return a && b && (a->digits != b->digits || (a->shape != b->shape && !both_timestamps));
}

static bool bytes_differ(const struct avro_type *stored, const struct avro_type *sent)
{
    if (is_decimal(stored) && is_decimal(sent))
        return stored->meaning != sent->meaning || stored->scale != sent->scale;
    return (is_decimal(stored) && sent->kind == AVRO_STRING) ||
           (is_decimal(sent) && stored->kind == AVRO_STRING);
}

static bool is_number_to_both(const struct avro_type *stored, const struct avro_type *sent,
                              struct slice text)
{
    return readable_is_only_number(stored, text) &&
           (sent->kind == AVRO_STRING || readable_is_only_number(sent, text));
}

static void describe(const struct avro_schema *s, const struct avro_type *t,
                     char out[MEANING_MAX_BYTES])
{
    const struct avro_clock *clock = readable_clock(s, t);
    const char *name = t->meaning ? logical_name(t) : avro_kind_names[t->kind];
    if (t->logical == LOGICAL_DECIMAL)
        (void)snprintf(out, MEANING_MAX_BYTES, "decimal with scale %u", t->scale);
    else
        (void)snprintf(out, MEANING_MAX_BYTES, "%s", clock ? clock->name : name);
}

static bool fail(struct sender_walk *w, uint32_t node, const char *rule, const char *message)
{
    struct bytes path = {0};
    json_pointer(&w->doc, node, &path);
    avro_problem(w->problem, &path, rule);
    (void)snprintf(w->problem->message, sizeof w->problem->message, "%s", message);
    bytes_free(&path);
    return false;
}

/* A number for a decimal, and a time that is written out, mean the same under every schema. */
static bool scalar_agrees(struct sender_walk *w, const struct avro_type *stored,
                          const struct avro_type *sent, uint32_t node)
{
    char ours[MEANING_MAX_BYTES], theirs[MEANING_MAX_BYTES];
    struct slice text = json_raw(&w->doc, node);
    bool is_bytes =
        json_type(&w->doc, node) == JSON_STRING && !is_number_to_both(stored, sent, text);
    bool is_count = !slice_find(text, ':') && !slice_find(slice_from(text, text.n > 0), '-');
    is_count = is_count && !slice_eq_str(text, "0"); /* zero is the same in every unit */
    if (!(is_bytes && bytes_differ(stored, sent)) && !(is_count && counts_differ(w, stored, sent)))
        return true;
    describe(w->stored, stored, ours);
    describe(w->sent, sent, theirs);
    return fail(w, node, "logicalType",
                arena_printf(&w->arena,
                             "is %s in the request's schema, but %s in the contract's; send it as "
                             "the contract defines it",
                             theirs, ours));
}

static const struct avro_type *named_branch(struct sender_walk *w, const struct avro_type *t,
                                            uint32_t node)
{
    if (t->kind != AVRO_UNION || json_type(&w->doc, node) != JSON_OBJECT ||
        w->doc.node[node].count != 1)
        return NULL;
    w->steps -= t->n;
    for (uint32_t i = 0; i < t->n; i++)
        if (json_string_is(&w->doc, node + 1, avro_branch_name(t->part[i])))
            return t->part[i];
    return NULL;
}

/* Returns NULL if the record lacks the field. Most members are in order, so the search begins at
 * *at. */
static const struct avro_type *member_type(struct sender_walk *w, const struct avro_type *t,
                                           uint32_t name, uint32_t *at)
{
    if (t->kind != AVRO_RECORD)
        return t->kind == AVRO_MAP ? t->part[0] : NULL;
    struct slice text = json_string(&w->doc, name, &w->arena);
    for (uint32_t i = 0; i < t->n; i++, *at = (*at + 1) % t->n, w->steps -= i % 16 == 0)
        if (slice_eq(t->field[*at].name, text))
            return t->part[*at];
    return NULL;
}

static bool agrees(struct sender_walk *w, const struct avro_type *stored,
                   const struct avro_type *sent, uint32_t node);

/* The branch of `t` that has the name of `branch`, or else `t` itself. */
static const struct avro_type *counterpart(struct sender_walk *w, const struct avro_type *t,
                                           const struct avro_type *branch)
{
    for (uint32_t i = 0; t->kind == AVRO_UNION && i < t->n; i++, w->steps -= i % 16 == 0)
        if (slice_eq(avro_branch_name(t->part[i]), avro_branch_name(branch)))
            return t->part[i];
    return t;
}

/* A value that does not name its branch must agree in every branch that it might take. */
static bool union_agrees(struct sender_walk *w, const struct avro_type *stored,
                         const struct avro_type *sent, uint32_t node)
{
    const struct avro_type *ours = named_branch(w, stored, node);
    const struct avro_type *theirs = named_branch(w, sent, node);
    if (ours || theirs)
        return agrees(w, ours ? ours : stored, theirs ? theirs : sent, node + 2);
    bool ok = true, is_ours = stored->kind == AVRO_UNION;
    const struct avro_type *t = is_ours ? stored : sent, *other = is_ours ? sent : stored;
    uint32_t first = 0, end = t->n;
    for (uint32_t i = 0; i < t->n && json_type(&w->doc, node) == JSON_STRING; i++) {
        if (t->part[i]->kind == AVRO_STRING) { /* a string stays a string */
            first = i;
            end = i + 1;
        }
    }
    for (uint32_t i = first; i < end && ok; i++) {
        const struct avro_type *like = counterpart(w, other, t->part[i]);
        ok = is_ours ? agrees(w, t->part[i], like, node) : agrees(w, like, t->part[i], node);
    }
    return ok;
}

/* The depth of the JSON bounds the recursion. */
static bool agrees(struct sender_walk *w, const struct avro_type *stored,
                   const struct avro_type *sent, uint32_t node)
{
    const struct json_doc *doc = &w->doc;
    enum json_type type = json_type(doc, node);
    uint32_t stored_at = 0, sent_at = 0;
    bool ok = true;
    if (--w->steps < 0)
        return fail(w, node, "limit", "exceeds the work limit");
    if (type < JSON_NUMBER)
        return true;
    if (stored->kind == AVRO_UNION || sent->kind == AVRO_UNION)
        return union_agrees(w, stored, sent, node);
    if (type < JSON_ARRAY)
        return scalar_agrees(w, stored, sent, node);
    if (type == JSON_ARRAY && (stored->kind != AVRO_ARRAY || sent->kind != AVRO_ARRAY))
        return true;
    for (uint32_t i = json_first(doc, node); i != JSON_NONE && ok; i = json_sibling(doc, node, i)) {
        bool is_member = type == JSON_OBJECT;
        const struct avro_type *ours =
            is_member ? member_type(w, stored, i, &stored_at) : stored->part[0];
        const struct avro_type *theirs =
            is_member ? member_type(w, sent, i, &sent_at) : sent->part[0];
        i += is_member;
        ok = !ours || !theirs || agrees(w, ours, theirs, i);
    }
    return ok;
}

bool avro_json_agrees(const struct avro_schema *stored, const struct avro_schema *sent,
                      struct slice json, struct schema_problem *problem)
{
    static const struct json_limits limits = {.max_depth = AVRO_JSON_DEPTH_MAX};
    struct sender_walk w = {.stored = stored,
                            .sent = sent,
                            .problem = problem,
                            .steps =
                                AVRO_STEPS_BASE + AVRO_READABLE_STEPS_PER_BYTE * (int64_t)json.n};
    bool ok =
        json_parse(&w.doc, json, &limits, NULL) != 0 || agrees(&w, stored->root, sent->root, 0);
    json_free(&w.doc);
    arena_free(&w.arena);
    return ok;
}
