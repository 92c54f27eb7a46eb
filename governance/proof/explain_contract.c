/* Which version of the contract applied to a record, and under which schema its value is valid. */
#include "base/mem.h"
#include "policy/judge.h"
#include "proof/reading.h"

#include <stdlib.h>

/* The result of validating the record under one version. */
struct trial {
    struct document *contract; /* owned; NULL: it cannot be read */
    enum { VALUE_EXEMPT, VALUE_VALID, VALUE_INVALID, VALUE_NO_SCHEMA } value;
    uint32_t registered; /* the schema that was used; JSON_NONE: the contract's own */
    bool lacks_named;    /* the record names a schema that is not in the file */
    bool retired;        /* the contract does not accept the schema that the record names */
    struct schema_problem problem;
    struct schema *own, *other; /* references, or NULL: the contract's, and a registered one */
};

static void trial_free(struct trial *t)
{
    schema_unref(t->own);
    schema_unref(t->other);
    document_free(t->contract);
}

static struct proof_contract trial_contract(const struct trial *t)
{
    struct schema *used = t->registered != JSON_NONE ? t->other : t->own;
    return (struct proof_contract){t->contract, t->own, t->lacks_named ? NULL : used};
}

/* ---- the value ---- */

static struct schema *compile_registered(struct reading *x, uint32_t node, const struct contract *c)
{
    const struct schema_options options = {.check_formats = c->value.check_formats,
                                           .unknown_fields =
                                               c->value.unknown_fields == UNKNOWN_ACCEPT,
                                           .no_values = true,
                                           .lenient = true};
    uint32_t list = json_get(&x->doc, node, "references");
    struct schema *out = NULL;
    enum schema_format format;
    struct err err;
    size_t n = 0;
    if (json_type(&x->doc, list) != JSON_ARRAY ||
        !schema_format_parse(slice_str(reading_text(x, node, "format")), &format))
        return NULL;
    struct schema_reference *refs =
        arena_zalloc(x->arena, x->doc.node[list].count + 1, sizeof *refs);
    for (uint32_t i = json_first(&x->doc, list); i != JSON_NONE; i = json_sibling(&x->doc, list, i))
        refs[n++] = (struct schema_reference){slice_str(reading_text(x, i, "name")),
                                              slice_str(reading_text(x, i, "text"))};
    struct slice text = slice_str(reading_text(x, node, "text"));
    return schema_compile(format, text, refs, n, &options, &out, NULL, &err) == 0 ? out : NULL;
}

static void validate_value(struct trial *t, const struct schema *schema, struct frame frame)
{
    const struct contract *c = &t->contract->topic;
    t->value = VALUE_NO_SCHEMA;
    if (schema == NULL)
        return;
    struct schema_scratch *scratch = schema_scratch_new();
    enum schema_verdict verdict =
        schema_validate_indexed(schema, t->registered != JSON_NONE ? c->type : SLICE_NULL,
                                c->value.framing == FRAMING_NONE ? NULL : frame_index(&frame),
                                &frame.payload, scratch, &t->problem);
    t->value = verdict == SCHEMA_VALID ? VALUE_VALID : VALUE_INVALID;
    schema_scratch_free(scratch);
}

static void try_header(struct reading *x, uint32_t version, const struct schema *own,
                       struct slice header, struct trial *t)
{
    const struct contract *c = &t->contract->topic;
    uint32_t named = json_get(&x->doc, json_get(&x->doc, x->record, "schemas"),
                              proof_schema_member(c->value.framing));
    struct frame frame = {0};
    t->value = VALUE_INVALID;
    if (!frame_read(c->value.framing, false, header, x->stored.r.value, &frame, t->problem.message,
                    sizeof t->problem.message))
        return;
    int64_t id = named != JSON_NONE ? proof_number(&x->doc, named, "id") : frame.name.id;
    bool is_own = id == proof_number(&x->doc, version, "schema_id");
    if (is_own || named == JSON_NONE) {
        t->lacks_named = !is_own;
        validate_value(t, own, frame);
        return;
    }
    struct schema *schema = compile_registered(x, named, c);
    t->registered = named;
    t->retired =
        schema != NULL && c->value.accept == ACCEPT_LATEST && !schema_interchangeable(schema, own);
    validate_value(t, schema, frame);
    t->other = schema;
}

/* The last schema header decides, but release 0.6.0 stored records by their first. */
static void try_framed(struct reading *x, uint32_t version, const struct schema *own,
                       struct trial *t)
{
    const struct judge_record r = reading_record(x);
    struct slice last = judge_frame_header(&r, false), first = schema_header_first(&r, false);
    struct trial by_first = *t;
    try_header(x, version, own, last, t);
    if (t->value == VALUE_VALID || t->contract->topic.value.framing != FRAMING_HEADER ||
        slice_eq(first, last))
        return;
    try_header(x, version, own, first, &by_first);
    schema_unref(by_first.value == VALUE_VALID ? t->other : by_first.other);
    if (by_first.value == VALUE_VALID)
        *t = by_first;
}

static void try_unframed(struct reading *x, uint32_t version, const struct schema *own,
                         struct trial *t)
{
    const struct frame frame = {.payload = x->stored.r.value};
    uint32_t older = json_get(&x->doc, json_get(&x->doc, x->record, "schemas"),
                              proof_schema_member(FRAMING_NONE));
    validate_value(t, own, frame);
    if (t->value == VALUE_VALID || t->contract->topic.value.accept == ACCEPT_LATEST ||
        older == JSON_NONE ||
        proof_number(&x->doc, older, "registered_ms") > proof_number(&x->doc, version, "from_ms"))
        return;
    struct schema *schema = compile_registered(x, older, &t->contract->topic);
    struct trial other = {.contract = t->contract, .registered = older};
    validate_value(&other, schema, frame);
    if (other.value == VALUE_VALID)
        *t = other;
    t->other = schema;
}

static void try_version(struct reading *x, uint32_t version, struct trial *t)
{
    uint32_t text = json_get(&x->doc, version, "contract");
    struct document_errors errors = {0};
    struct schema *own = NULL;
    *t = (struct trial){.registered = JSON_NONE};
    if (strcmp(reading_text(x, text, "kind"), "Topic") == 0)
        t->contract = document_parse_stored(&x->doc, text, &errors);
    bool compiles = t->contract != NULL && document_compile(t->contract, &own, &errors) == 0;
    if (t->contract == NULL || t->contract->topic.value.format == SCHEMA_BYTES ||
        x->stored.r.value.p == NULL)
        t->value = VALUE_EXEMPT;
    else if (!compiles)
        t->value = VALUE_NO_SCHEMA;
    else if (t->contract->topic.value.framing == FRAMING_NONE)
        try_unframed(x, version, own, t);
    else
        try_framed(x, version, own, t);
    t->own = own;
    document_errors_free(&errors);
}

static void explain_value(struct reading *x, const struct trial *t)
{
    struct proof_report *r = x->report;
    const struct contract *c = &t->contract->topic;
    bool framed = c->value.framing != FRAMING_NONE;
    const char *schema = "the schema of that contract";
    if (t->registered != JSON_NONE)
        schema =
            arena_printf(x->arena, "%s, version %lld of %s (ID %lld)",
                         framed ? "the schema that it names" : "an earlier schema of the contract",
                         (long long)proof_number(&x->doc, t->registered, "version"),
                         reading_text(x, t->registered, "subject"),
                         (long long)proof_number(&x->doc, t->registered, "id"));
    if (t->value == VALUE_NO_SCHEMA)
        proof_say(&r->unproven, "That the value is valid: this program cannot compile the schema.");
    else if (t->value == VALUE_VALID)
        proof_say(&r->proven, "The value is valid under %s, which is in the file.", schema);
    else if (t->value == VALUE_INVALID)
        proof_say(&r->unproven, "That the value was valid: it does not match %s (%s%s%s).%s",
                  schema, t->problem.path, t->problem.path[0] ? " " : "", t->problem.message,
                  c->value.accept != ACCEPT_LATEST && t->registered == JSON_NONE
                      ? " The contract also accepts other versions of the schema."
                      : "");
    if (t->lacks_named)
        proof_say(&r->unproven, "That the value is valid under the schema that it names: the file "
                                "does not identify that schema.");
    if (t->retired)
        proof_say(&r->unproven,
                  "That the contract accepted that schema: it accepts only its latest.");
}

/* ---- the version ---- */

static bool is_enforced(const struct contract *c)
{
    return c->mode != MODE_SHADOW && c->mode != MODE_OFF;
}

static bool find_no_key(void *arg, struct slice kid, struct judge_key *out)
{
    (void)arg, (void)kid, (void)out;
    return false;
}

/* Applies the rules that need no schema, key or time of arrival. */
static bool meets_other_rules(struct reading *x, const struct contract *c)
{
    const struct judge_context ctx = {.topic = x->subject.topic,
                                      .contract = c,
                                      .now_ms = x->subject.time_ms,
                                      .handed_back = true,
                                      .principal_granted = true,
                                      .find_key = find_no_key};
    const struct judge_record r = reading_record(x);
    struct judge_step *step = mem_zalloc(JUDGE_STEPS_MAX, sizeof *step);
    struct judge_scratch *scratch = judge_scratch_new();
    bool meets = true;
    for (size_t i = judge_explain(&ctx, &r, scratch, step); i-- > 0;)
        meets &=
            step[i].outcome != JUDGE_FAIL || step[i].verdict.code == VERDICT_SIGNATURE_KEY_UNKNOWN;
    judge_scratch_free(scratch);
    mem_free(step);
    return meets;
}

/* False only if the file shows that this version rejects the record. */
static bool could_admit(struct reading *x, uint32_t version)
{
    struct trial t;
    try_version(x, version, &t);
    const struct proof_contract tried = trial_contract(&t);
    bool could = t.contract == NULL || !is_enforced(&t.contract->topic) ||
                 ((t.value != VALUE_INVALID || t.lacks_named) && !t.retired &&
                  meets_other_rules(x, &t.contract->topic) && proof_meets_rules(x, &tried));
    trial_free(&t);
    return could;
}

static uint32_t next_version(struct reading *x, uint32_t previous)
{
    uint32_t list = json_get(&x->doc, x->evidence, "contracts");
    return previous == JSON_NONE ? json_first(&x->doc, list)
                                 : json_sibling(&x->doc, list, previous);
}

static long long number_of(struct reading *x, uint32_t version)
{
    return proof_number(&x->doc, version, "version");
}

/* Does the version's period overlap this one? */
static bool overlaps(struct reading *x, uint32_t version, int64_t first_ms, int64_t last_ms)
{
    int64_t until_ms = proof_number(&x->doc, version, "until_ms");
    return proof_number(&x->doc, version, "from_ms") <= last_ms &&
           (until_ms < 0 || until_ms > first_ms);
}

/* The version's signing window, or -1 if it cannot be read or is not within that of time_ms. */
static int64_t window_near(struct reading *x, uint32_t version, int64_t time_ms, bool *enforced)
{
    uint32_t text = json_get(&x->doc, version, "contract");
    struct document_errors errors = {0};
    struct document *d = strcmp(reading_text(x, text, "kind"), "Topic") == 0
                             ? document_parse_stored(&x->doc, text, &errors)
                             : NULL;
    int64_t window_ms = d != NULL ? d->topic.signing.window_ms : -1;
    *enforced = d != NULL && is_enforced(&d->topic);
    document_free(d);
    document_errors_free(&errors);
    return window_ms >= 0 && overlaps(x, version, time_ms - window_ms, time_ms + window_ms)
               ? window_ms
               : -1;
}

int64_t proof_enforced_window_ms(struct reading *x)
{
    int64_t widest_ms = 0;
    for (uint32_t i = JSON_NONE; (i = next_version(x, i)) != JSON_NONE;) {
        bool enforced;
        int64_t window_ms = window_near(x, i, x->subject.time_ms, &enforced);
        if (window_ms >= 0 && !enforced)
            return 0;
        widest_ms = window_ms > widest_ms ? window_ms : widest_ms;
    }
    return widest_ms;
}

/* The log does not store the contract's version or the time of arrival. The broker has only checked
 * that the record arrived within the signing window. */
static void explain_neighbours(struct reading *x, int64_t window_ms)
{
    uint32_t list = json_get(&x->doc, x->evidence, "contracts");
    int64_t time_ms = x->subject.time_ms;
    for (uint32_t i = json_first(&x->doc, list); i != JSON_NONE; i = json_sibling(&x->doc, list, i))
        if (i != x->contract && i != x->ruled_out &&
            overlaps(x, i, time_ms - window_ms, time_ms + window_ms))
            proof_say(
                &x->report->unproven,
                "That it was not validated under version %lld instead, which applied from %s, "
                "close "
                "enough in time for the signing window. That version is also in the file.",
                (long long)proof_number(&x->doc, i, "version"),
                reading_time(x, proof_number(&x->doc, i, "from_ms")));
}

/* A batch shows that it was redriven, but not when. A redrive submits the whole quarantine, so this
 * selects the first whose contract accepts the record. Returns the time of that redrive. */
static int64_t select_by_redrive(struct reading *x)
{
    for (uint32_t i = JSON_NONE; (i = next_version(x, i)) != JSON_NONE;) {
        if (proof_number(&x->doc, i, "redriven_ms") < 0 || !could_admit(x, i))
            continue;
        if (x->contract == JSON_NONE)
            x->contract = i;
        else
            proof_say(&x->report->unproven,
                      "That it was not admitted by a later redrive, under version %lld. That "
                      "version is also in the file.",
                      number_of(x, i));
    }
    return proof_number(&x->doc, x->contract, "redriven_ms");
}

/* A restore keeps neither the mark of a redriven batch nor the audit entry. If the selected version
 * rejects the record, this selects the first later one that accepts it. Returns its time. */
static int64_t select_after_restore(struct reading *x, int64_t time_ms)
{
    uint32_t i = next_version(x, x->contract);
    if (json_type(&x->doc, json_get(&x->doc, i, "restored")) != JSON_TRUE ||
        strcmp(reading_text(x, json_get(&x->doc, x->contract, "contract"), "mode"), "quarantine") !=
            0 ||
        could_admit(x, x->contract))
        return time_ms;
    while (i != JSON_NONE && !could_admit(x, i))
        i = next_version(x, i);
    if (i == JSON_NONE)
        return time_ms;
    proof_say(&x->report->unproven,
              "Which version admitted it: a backup does not record redrives. Version %lld, of the "
              "record's own time, rejects it, and version %lld is the next that accepts it.",
              number_of(x, x->contract), number_of(x, i));
    x->contract = i;
    return proof_number(&x->doc, i, "from_ms");
}

/* The record is in the topic, so some version admitted it. If the one of the writer's time rejects
 * it, this selects the nearest that accepts it. Returns a time at which that was in force. */
static int64_t select_within_window(struct reading *x, int64_t time_ms)
{
    uint32_t nearest = JSON_NONE;
    int64_t nearest_ms = time_ms;
    if (could_admit(x, x->contract))
        return time_ms;
    for (uint32_t i = JSON_NONE; (i = next_version(x, i)) != JSON_NONE;) {
        bool enforced;
        if (i == x->contract || window_near(x, i, time_ms, &enforced) < 0 || !could_admit(x, i))
            continue;
        int64_t from_ms = proof_number(&x->doc, i, "from_ms");
        int64_t at_ms = from_ms > time_ms ? from_ms : proof_number(&x->doc, i, "until_ms") - 1;
        if (nearest == JSON_NONE || llabs(at_ms - time_ms) < llabs(nearest_ms - time_ms)) {
            nearest = i;
            nearest_ms = at_ms;
        }
    }
    if (nearest == JSON_NONE)
        return time_ms;
    proof_say(&x->report->unproven,
              "When it arrived: version %lld, in force at the writer's time, rejects it, and "
              "version %lld is the nearest within the signing window that accepts it.",
              number_of(x, x->contract), number_of(x, nearest));
    x->ruled_out = x->contract;
    x->contract = nearest;
    return nearest_ms;
}

/* Sets x->contract, and returns a time at which it was in force. */
static int64_t select_version(struct reading *x)
{
    const struct proof_record *s = &x->stored;
    int64_t time_ms = s->arrived_ms >= 0 ? s->arrived_ms : x->subject.time_ms;
    if (s->redriven && s->arrived_ms < 0)
        return select_by_redrive(x);
    for (uint32_t i = JSON_NONE; (i = next_version(x, i)) != JSON_NONE;)
        if (s->rejected_by >= 0 ? number_of(x, i) == s->rejected_by
                                : overlaps(x, i, time_ms, time_ms))
            x->contract = i;
    if (x->contract == JSON_NONE)
        return time_ms;
    if (!overlaps(x, x->contract, time_ms, time_ms)) /* a redrive has rejected it again */
        return proof_number(&x->doc, x->contract, "from_ms");
    if (s->place != PROOF_IN_TOPIC || s->arrived_ms >= 0)
        return time_ms;
    int64_t later_ms = select_after_restore(x, time_ms);
    return later_ms != time_ms ? later_ms : select_within_window(x, time_ms);
}

/* The writer chooses the time, but the evidence says nothing about times after its own. */
static int64_t limit_to_the_past(struct reading *x, int64_t time_ms)
{
    int64_t made_ms = proof_time(&x->doc, x->evidence, "made");
    if (time_ms <= made_ms || made_ms < proof_number(&x->doc, x->contract, "from_ms"))
        return time_ms;
    proof_say(&x->report->unproven, "That its time is correct: %s is after this proof was made.",
              reading_time(x, time_ms));
    return made_ms;
}

void proof_explain_contract(struct reading *x)
{
    struct proof_report *r = x->report;
    bool by_writers_time = x->stored.arrived_ms < 0 && !x->stored.redriven;
    int64_t time_ms = select_version(x);
    struct trial t;
    if (x->contract == JSON_NONE && (x->stored.redriven || x->stored.rejected_by >= 0)) {
        proof_say(&r->unproven,
                  "Which contract applied: the file does not show the version that %s it.",
                  x->stored.redriven ? "admitted" : "rejected");
        return;
    }
    if (x->contract == JSON_NONE) {
        proof_say(
            &r->unproven,
            "Which contract applied: %.*s had none at %s, or the cluster no longer keeps that "
            "version.",
            SLICE_FMT(x->subject.topic), reading_time(x, time_ms));
        if (by_writers_time)
            explain_neighbours(x, PROOF_WINDOW_MAX_MS);
        return;
    }
    uint32_t text = json_get(&x->doc, x->contract, "contract");
    r->contract_version = proof_number(&x->doc, x->contract, "version");
    proof_say(
        &r->proven,
        "At %s, version %lld of the contract of %.*s was in force, in the mode %s. %s applied it "
        "at %s.",
        reading_time(x, limit_to_the_past(x, time_ms)), (long long)r->contract_version,
        SLICE_FMT(x->subject.topic), reading_text(x, text, "mode"),
        reading_text(x, x->contract, "applied_by"),
        reading_time(x, proof_number(&x->doc, x->contract, "from_ms")));
    if (x->stored.redriven && x->stored.arrived_ms < 0)
        proof_say(
            &r->proven,
            "A redrive began at that time, the first under a contract that accepts the record.");
    try_version(x, x->contract, &t);
    if (t.contract == NULL) {
        proof_say(&r->unproven, "That the value is valid: this program cannot read the contract.");
        return;
    }
    const struct contract *c = &t.contract->topic;
    x->key_checked = is_enforced(c) && x->stored.verdict.n == 0; /* validation ends at a verdict */
    if (c->signing.required)
        proof_say(&r->proven, "That contract requires a signature.");
    if (!is_enforced(c))
        proof_say(&r->unproven,
                  "That the broker enforced the contract: its mode lets invalid records pass.");
    explain_value(x, &t);
    const struct proof_contract applied = trial_contract(&t);
    proof_explain_rules(x, &applied, time_ms, by_writers_time ? c->signing.window_ms : 0);
    if (by_writers_time)
        explain_neighbours(x, c->signing.window_ms);
    trial_free(&t);
}
