#include "api/violations.h"

#include "base/json_write.h"
#include "base/mem.h"
#include "catalogue/schemas/incompatibilities.h"
#include "policy/errors.h"
#include "policy/plan_code.h"
#include "schema/counterexample.h"
#include "schema/from_json.h"
#include "schema/meaning.h"

/* What is known about one violation. */
struct evidence {
    const struct incompatibility *of; /* NULL: the violation has another cause */
    bool has_conflict;
    bool is_undecided;  /* the violation's own text may say that the comparison is inconclusive */
    bool is_forward;    /* the older version is the reader */
    bool is_of_meaning; /* both versions accept the record, and their consumers disagree */
    bool has_advice;
    bool retires_previous;
    struct counterexample example;
};

static void search_direction(const struct incompatibility *c, bool is_forward, size_t first,
                             size_t n, int64_t *steps, struct counterexample *out)
{
    struct counterexample_query q = {.reader = is_forward ? c->older : c->newer,
                                     .writer = is_forward ? c->newer : c->older,
                                     .conflict = c->conflict + first,
                                     .conflicts_n = n,
                                     .by_position = c->by_position,
                                     .is_unframed = c->is_unframed};
    schema_find_counterexamples(&q, steps, out);
}

/* Searches for any record that violates the level. */
static void search_unguided(const struct incompatibility *c, int64_t *steps, struct evidence *e)
{
    *e = (struct evidence){.of = c, .is_undecided = c->conflicts_n == 0};
    for (int forward = 0; forward < 2 && e->example.result != COUNTEREXAMPLE_FOUND; forward++) {
        if (!(forward ? schema_level_is_forward : schema_level_is_backward)(c->level))
            continue;
        e->is_forward = forward;
        search_direction(c, e->is_forward, 0, 0, steps, &e->example);
        if (e->example.result != COUNTEREXAMPLE_FOUND)
            bytes_free(&e->example.json);
    }
}

/* The comparison also reports these rules of JSON Schema where it merely lacks a proof. */
static bool may_be_undecided(const struct schema_conflict *c)
{
    return strcmp(c->rule, "false") == 0 || strcmp(c->rule, "pattern") == 0;
}

/* The backward conflicts precede the forward ones. */
static void search_conflicts(const struct incompatibility *c, int64_t *steps, struct evidence *e)
{
    struct counterexample *example = mem_zalloc(c->conflicts_n, sizeof *example);
    size_t backward_n = 0;
    while (backward_n < c->conflicts_n && !c->conflict[backward_n].forward)
        backward_n++;
    if (backward_n > 0)
        search_direction(c, false, 0, backward_n, steps, example);
    if (backward_n < c->conflicts_n)
        search_direction(c, true, backward_n, c->conflicts_n - backward_n, steps,
                         example + backward_n);
    for (size_t i = 0; i < c->conflicts_n; i++)
        e[i] = (struct evidence){.of = c,
                                 .has_conflict = true,
                                 .is_undecided = may_be_undecided(&c->conflict[i]),
                                 .is_of_meaning = schema_conflict_is_of_meaning(&c->conflict[i]),
                                 .is_forward = i >= backward_n,
                                 .example = example[i]};
    mem_free(example);
}

/* If no listed conflict has a record, one of the others may. `e` has an element for them. */
static void search_unlisted(const struct incompatibility *c, int64_t *steps, struct evidence *e)
{
    for (size_t i = 0; i < c->conflicts_n; i++)
        if (e[i].example.result == COUNTEREXAMPLE_FOUND)
            return;
    struct evidence *others = &e[c->conflicts_n];
    search_unguided(c, steps, others);
    others->of = others->example.result == COUNTEREXAMPLE_FOUND ? c : NULL;
}

/* Would BACKWARD allow the change? This is said once, after its last violation. */
static bool is_safe_for_new_consumers(const struct incompatibility *c)
{
    bool is_by_position = c->is_unframed && schema_format_of(c->newer) == SCHEMA_AVRO;
    return c->conflicts_n > 0 && c->conflict[0].forward &&
           schema_keeps_meaning(c->newer, c->previous, NULL) &&
           !(c->next && c->next->newer == c->newer) && schema_reads(c->newer, c->previous, NULL) &&
           (!is_by_position || schema_takes(c->newer, c->previous, NULL));
}

/* Does value.accept stop the producers of the previous version, even if the new one can read it?
 * Without a framing, that happens only to those whose JSON is converted. */
static bool retires_previous(const struct incompatibility *c)
{
    return c->accepts_only_latest && !schema_interchangeable(c->previous, c->newer) &&
           (!c->is_unframed ||
            schema_compare_json(c->newer, c->previous).change != CONVERSION_SAME);
}

/* Returns an element for each violation of the result. */
static struct evidence *collect_evidence(const struct result *r)
{
    struct evidence *all = mem_zalloc(r->violations.n + 1, sizeof *all);
    int64_t steps = COUNTEREXAMPLE_STEPS;
    for (const struct incompatibility *c = r->incompatibilities; c; c = c->next) {
        size_t last = c->first_violation + (c->conflicts_n > 0 ? c->conflicts_n - 1 : 0);
        /* A later step of the decision may have replaced the violations. */
        if (last >= r->violations.n || all[c->first_violation].of || all[last].of ||
            !plan_code_is(r->violations.item[last].code,
                          c->readers_of[0] ? GUARD_EXTENDS_SCHEMA : GUARD_BREAKS_SCHEMA))
            continue;
        (c->conflicts_n > 0 ? search_conflicts : search_unguided)(c, &steps,
                                                                  &all[c->first_violation]);
        if (c->has_more && last + 1 < r->violations.n && !all[last + 1].of)
            search_unlisted(c, &steps, &all[c->first_violation]);
        all[last].has_advice = is_safe_for_new_consumers(c);
        bool retires = retires_previous(c);
        for (size_t i = c->first_violation; i <= last + c->has_more && i < r->violations.n; i++)
            all[i].retires_previous = retires;
    }
    return all;
}

static const char *stopped_by(const struct evidence *e)
{
    return e->is_forward || e->is_of_meaning ? "consumers" : "producers";
}

static bool stops_both(const struct evidence *e)
{
    return e->is_forward && e->retires_previous;
}

static void describe_retirement(const struct evidence *e, struct bytes *out)
{
    if (stops_both(e))
        bytes_add_str(out, "running producers stop because value.accept is latest, and ");
}

static void describe_example(const struct evidence *e, struct bytes *out)
{
    const struct schema_problem *why = &e->example.rejection;
    const char *older = e->of->older_name, *newer = "the new schema";
    bool is_avro = schema_format_of(e->of->newer) == SCHEMA_AVRO;
    const char *outcome = is_avro ? "cannot read it" : "rejects it";
    if (e->is_undecided)
        bytes_add_str(out, "a record proves that ");
    if (e->is_of_meaning)
        bytes_add_str(out, "this changes the meaning of records");
    else if (e->example.is_misread)
        bytes_printf(out, "this changes the meaning of what running %s %s", stopped_by(e),
                     e->is_forward ? "read" : "send");
    else
        bytes_printf(out, "this stops running %s", stopped_by(e));
    bytes_printf(out, ": %s accepts the following record, and %s %s", e->is_forward ? newer : older,
                 e->is_forward ? older : newer, e->example.is_misread ? "misreads it" : outcome);
    if (why->message[0])
        bytes_printf(out, " (%s%s%s)", why->path, why->path[0] ? " " : "", why->message);
}

static void describe_evidence(const struct evidence *e, struct bytes *out)
{
    const char *writer = e->is_forward ? "the new schema" : e->of->older_name;
    enum counterexample_result result = e->example.result;
    describe_retirement(e, out);
    if (result == COUNTEREXAMPLE_FOUND) {
        describe_example(e, out);
        return;
    }
    if (e->is_of_meaning) {
        bytes_add_str(out, "this changes the meaning of records");
        return;
    }
    if (result == COUNTEREXAMPLE_UNSUPPORTED && e->has_conflict) {
        bytes_printf(out, "this stops running %s", stopped_by(e));
        return;
    }
    bytes_add_str(out, "the change could not be proved safe");
    if (!e->has_conflict)
        bytes_add_str(out, ": the comparison exceeds the work limit");
    else if (result == COUNTEREXAMPLE_UNDECLARED)
        bytes_printf(out,
                     ": it stops running %s if records have a member that %s allows but does not "
                     "declare, as in the following record",
                     stopped_by(e), writer);
    else
        bytes_printf(out,
                     " for running %s: the comparison cannot rule out a conflict here, and the "
                     "search for a record that shows one %s",
                     stopped_by(e),
                     result == COUNTEREXAMPLE_NONE ? "found none" : "exceeds the work limit");
}

static void describe_advice(const struct evidence *e, struct bytes *out)
{
    const struct incompatibility *c = e->of;
    bytes_printf(out, "%sthe change is safe if consumers upgrade first, which ",
                 e->retires_previous ? "with value.accept: compatible, " : "");
    if (c->readers_of[0])
        bytes_printf(out, "you confirm by accepting %s", plan_code_name(GUARD_EXTENDS_SCHEMA));
    else if (schema_level_is_forward(c->policy_level))
        bytes_printf(out, "the level BACKWARD would allow, but a Policy requires %s",
                     schema_level_name(c->policy_level));
    else
        bytes_add_str(out, "value.compatibility: BACKWARD allows");
}

/* An example is a string, so that a client's JSON reader cannot round its numbers. */
static void write_evidence(const struct evidence *e, struct json_writer *w)
{
    struct bytes text = {0};
    bool is_found = e->example.result == COUNTEREXAMPLE_FOUND;
    json_name(w, "incompatibility");
    json_begin_object(w);
    const char *stopped = stops_both(e) ? "both" : stopped_by(e);
    json_member_cstr(w, "stops", is_found || e->has_conflict ? stopped : NULL);
    describe_evidence(e, &text);
    json_member_string(w, "message", bytes_slice(&text));
    json_member_string_if(w, "example", is_found, bytes_slice(&e->example.json));
    if (e->example.result == COUNTEREXAMPLE_UNDECLARED && e->has_conflict)
        json_member_string(w, "undeclared_example", bytes_slice(&e->example.json));
    if (e->of->readers_of[0])
        json_member_cstr(w, "readers_of", e->of->readers_of);
    if (e->has_advice) {
        bytes_clear(&text);
        describe_advice(e, &text);
        json_member_string(w, "advice", bytes_slice(&text));
    }
    json_end_object(w);
    bytes_free(&text);
}

void violations_write(const struct document_errors *errors, size_t skipped, const struct result *r,
                      struct json_writer *w)
{
    struct evidence *evidence = collect_evidence(r);
    json_begin_array(w);
    for (size_t i = 0; i < errors->n; i++) {
        json_begin_object(w);
        document_error_write_members(&errors->item[i], w);
        if (i >= skipped && i - skipped < r->violations.n && evidence[i - skipped].of)
            write_evidence(&evidence[i - skipped], w);
        json_end_object(w);
    }
    json_end_array(w);
    for (size_t i = 0; i < r->violations.n; i++)
        bytes_free(&evidence[i].example.json);
    mem_free(evidence);
}

void violations_write_plan(const struct result *r, struct json_writer *w)
{
    static const struct json_limits limits = {.max_depth = 512};
    struct json_doc doc = {0};
    if (!r->incompatibilities || json_parse(&doc, bytes_slice(&r->body), &limits, NULL) != 0) {
        json_put_raw(w, bytes_slice(&r->body));
        json_free(&doc);
        return;
    }
    json_begin_object(w);
    for (uint32_t i = json_first(&doc, 0); i != JSON_NONE; i = json_sibling(&doc, 0, i + 1)) {
        json_name_slice(w, json_raw(&doc, i));
        if (json_string_is(&doc, i, SLICE_LIT("violations")))
            violations_write(&r->violations, 0, r, w);
        else
            json_put_raw(w, json_verbatim(&doc, i + 1));
    }
    json_end_object(w);
    json_free(&doc);
}
