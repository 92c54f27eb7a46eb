/* Evaluates the rules that applied to a record: the contract's, and those of Policies. */
#include "base/mem.h"
#include "policy/rules/rule_set.h"
#include "proof/reading.h"

enum { PROOF_POLICIES_MAX = POLICY_TOPIC_NAME_MAX + 1 }; /* one for each prefix */

struct applied_policies {
    struct document *document[PROOF_POLICIES_MAX];
    const struct policy *policy[PROOF_POLICIES_MAX];
    size_t n;
};

static bool rules_find_no_key(void *arg, struct slice kid, struct judge_key *out)
{
    (void)arg, (void)kid, (void)out;
    return false;
}

/* The file does not identify the schema that a key names. */
static void rules_find_schema(void *arg, bool is_key, const struct frame_name *name,
                              struct judge_named *out)
{
    (void)name;
    *out = (struct judge_named){.code = is_key || !arg ? VERDICT_SCHEMA_UNKNOWN : VERDICT_ACCEPTED,
                                .schema = arg};
}

static struct schema *rules_older_schema(void *arg, bool is_key, size_t i)
{
    return is_key || i > 0 ? NULL : arg;
}

/* `steps` has JUDGE_STEPS_MAX items. */
static size_t run_rules(struct reading *x, const struct proof_contract *c, struct rule_set *rules,
                        struct judge_step *steps)
{
    struct document_errors errors = {0};
    struct judge_seen seen = {0};
    struct judge_context ctx = {.topic = x->subject.topic,
                                .contract = &c->document->topic,
                                .schema = c->own,
                                .handed_back = x->stored.place == PROOF_IN_RETRY,
                                .find_key = rules_find_no_key,
                                .find_schema = rules_find_schema,
                                .older_schema = rules_older_schema,
                                .find_schema_arg = c->used,
                                .seen = &seen,
                                .rules = rules,
                                .writer_unknown = true};
    struct judge_scratch *scratch = judge_scratch_new();
    const struct judge_record r = reading_record(x);
    bool ready = (c->own || ctx.contract->value.format == SCHEMA_BYTES) &&
                 document_compile_key(c->document, &ctx.key_schema, &errors) == 0;
    size_t n = ready ? judge_explain(&ctx, &r, scratch, steps) : 0;
    judge_scratch_free(scratch);
    schema_unref(ctx.key_schema);
    document_errors_free(&errors);
    return n;
}

bool proof_meets_rules(struct reading *x, const struct proof_contract *c)
{
    struct rule_set *rules = rule_set_new(&c->document->topic, NULL, 0);
    if (rules == NULL)
        return true;
    struct judge_step *step = mem_zalloc(JUDGE_STEPS_MAX, sizeof *step);
    bool meets = true;
    for (size_t i = run_rules(x, c, rules, step); i-- > 0;)
        meets &= !step[i].is_rule || step[i].is_shadow || step[i].outcome != JUDGE_FAIL;
    mem_free(step);
    rule_set_unref(rules);
    return meets;
}

static void add_policy(struct reading *x, uint32_t node, struct applied_policies *out)
{
    struct document_errors errors = {0};
    struct document *d =
        out->n < PROOF_POLICIES_MAX && strcmp(reading_text(x, node, "kind"), "Policy") == 0
            ? document_parse_stored(&x->doc, node, &errors)
            : NULL;
    document_errors_free(&errors);
    if (d == NULL) {
        proof_say(&x->report->unproven, "Which rules applied: this program cannot read a Policy.");
        return;
    }
    out->document[out->n] = d;
    out->policy[out->n++] = &d->policy;
}

static void select_policies(struct reading *x, int64_t time_ms, int64_t window_ms,
                            struct applied_policies *out)
{
    uint32_t list = json_get(&x->doc, x->evidence, "policies");
    int64_t kept_from_ms = proof_number(&x->doc, x->evidence, "policies_from_ms");
    int64_t last_ms = x->stored.redriven ? INT64_MAX : time_ms + window_ms, changed_ms = -1;
    if (json_type(&x->doc, list) != JSON_ARRAY)
        return;
    for (uint32_t i = json_first(&x->doc, list); i != JSON_NONE;
         i = json_sibling(&x->doc, list, i)) {
        int64_t from_ms = proof_number(&x->doc, i, "from_ms");
        int64_t until_ms = proof_number(&x->doc, i, "until_ms");
        if (from_ms <= time_ms && (until_ms < 0 || until_ms > time_ms))
            add_policy(x, json_get(&x->doc, i, "policy"), out);
        if (from_ms > time_ms - window_ms && from_ms <= last_ms)
            changed_ms = from_ms;
        if (until_ms > time_ms - window_ms && until_ms <= last_ms && until_ms >= 0)
            changed_ms = until_ms;
    }
    if (kept_from_ms > 0 && kept_from_ms > time_ms - window_ms)
        proof_say(&x->report->unproven,
                  "Which rules of Policies applied: the cluster keeps them only from %s on.",
                  reading_time(x, kept_from_ms));
    if (changed_ms >= 0)
        proof_say(&x->report->unproven,
                  "That it was not validated under other rules: a Policy changed at %s, %s. Its "
                  "rules before and after are in the file.",
                  reading_time(x, changed_ms),
                  x->stored.redriven ? "and a later redrive may have admitted the record"
                                     : "close enough in time for the signing window");
}

static void explain_rule(struct reading *x, const struct judge_step *step,
                         const struct rule_set *rules)
{
    const struct rule_entry *e;
    char id[RULE_ID_SIZE];
    const char *rule =
        arena_printf(x->arena, "%srule %s", step->is_shadow ? "shadow " : "", step->rule);
    for (size_t i = rule_set_entries(rules, &e); i-- > 0;)
        if (strcmp(rule_entry_id(&e[i], id), step->rule) == 0)
            rule = arena_printf(x->arena, "%s (%.*s)", rule, SLICE_FMT(e[i].rule->expression));
    if (step->outcome == JUDGE_PASS)
        proof_say(&x->report->proven, "The record meets the %s.", rule);
    else if (step->outcome == JUDGE_FAIL)
        proof_say(&x->report->proven, "The record violates the %s, with the verdict %s: %s.", rule,
                  verdict_code_name(step->verdict.code), step->verdict.detail);
    else
        proof_say(&x->report->unproven, "That the record meets the %s, which was in force: %s.",
                  rule, step->note);
}

void proof_explain_rules(struct reading *x, const struct proof_contract *c, int64_t time_ms,
                         int64_t window_ms)
{
    struct applied_policies applied = {0};
    select_policies(x, time_ms, window_ms, &applied);
    struct rule_set *rules = rule_set_new(&c->document->topic, applied.policy, applied.n);
    struct judge_step *step = rules ? mem_zalloc(JUDGE_STEPS_MAX, sizeof *step) : NULL;
    for (size_t i = 0, n = rules ? run_rules(x, c, rules, step) : 0; i < n; i++)
        if (step[i].is_rule)
            explain_rule(x, &step[i], rules);
    mem_free(step);
    rule_set_unref(rules);
    for (size_t i = 0; i < applied.n; i++)
        document_free(applied.document[i]);
}
