#include "json/run.h"

#include "base/check.h"

/* Children that no keyword of this value, here or in subschemas in place, has evaluated. */
static enum outcome phase_unevaluated(struct run *v, struct frame *f)
{
    const struct rule *r = &v->rules[f->rule];
    bool object = v->nodes[f->node].type == JSON_OBJECT;
    uint32_t rule = object ? (r->object ? r->object->unevaluated : RULE_NONE)
                           : (r->array ? r->array->unevaluated : RULE_NONE);
    if (f->marks == MARKS_NONE || rule == RULE_NONE)
        return PASS;
    if (f->sub == 0) {
        f->sub = 1;
        f->cursor = f->node + 1;
        f->index = 0;
    }
    uint32_t end = v->nodes[f->node].next;
    for (; f->cursor < end; f->index++) {
        uint32_t value = f->cursor + object;
        if (f->waiting || !has_mark(v, f, f->index)) {
            bool never = v->rules[rule].never;
            enum outcome o = never ? FAIL : run_child(v, f, rule, value, f->explain, false);
            if (o == OPENED)
                return o;
            if (o == FAIL && !never)
                f->failed = true;
            if (never)
                broken(v, f,
                       (struct fault){.kind = object ? KIND_UNEVALUATED_PROPERTIES
                                                     : KIND_UNEVALUATED_ITEMS,
                                      .other = f->cursor});
            if (f->failed && !f->explain)
                return FAIL;
            set_mark(v, f, f->index);
        }
        f->cursor = v->nodes[value].next;
    }
    return PASS;
}

static enum outcome run_phase(struct run *v, struct frame *f)
{
    switch ((enum phase)f->phase) {
    case PHASE_OBJECT:
        return phase_object(v, f);
    case PHASE_MEMBERS:
        return phase_members(v, f);
    case PHASE_ARRAY:
        return phase_array(v, f);
    case PHASE_ITEMS:
        return phase_items(v, f);
    case PHASE_CONTAINS:
        return phase_contains(v, f);
    case PHASE_OPS:
        return phase_ops(v, f);
    case PHASE_UNEVALUATED:
        return phase_unevaluated(v, f);
    case PHASE_DONE:
        break;
    }
    return FAIL;
}

static void next_phase(struct frame *f)
{
    f->phase = f->phase == PHASE_MEMBERS ? PHASE_OPS : (uint8_t)(f->phase + 1);
    f->sub = 0;
}

static void pop(struct run *v)
{
    struct json_scratch_run *s = v->s;
    struct frame *f = &s->frames[--s->frames_n];
    v->child_ok = !f->failed;
    if (f->marks == MARKS_NONE)
        return;
    struct frame *parent = f - 1;
    if (v->child_ok && f->in_place && parent->marks != MARKS_NONE) {
        uint32_t n = marks_size(v, f->node);
        for (uint32_t i = 0; i < n; i++)
            s->words[parent->marks + i] |= s->words[f->marks + i];
    }
    s->words_n = f->marks;
}

static bool run_all(struct run *v, uint32_t rule, bool explain)
{
    struct json_scratch_run *s = v->s;
    s->frames_n = 0;
    s->words_n = 0;
    s->faults_n = 0;
    s->unions_n = 0;
    s->alternatives_n = 0;
    enum outcome o = run_enter(v, rule, 0, explain);
    if (o != OPENED)
        return o == PASS;
    run_push(v, rule, 0, explain, false);
    while (s->frames_n > 0 && !v->limit) {
        struct frame *f = &s->frames[s->frames_n - 1];
        o = run_phase(v, f);
        if (o == OPENED)
            continue;
        if (o == FAIL)
            f->failed = true;
        else
            next_phase(f);
        if (o == FAIL || f->phase == PHASE_DONE)
            pop(v);
    }
    return v->child_ok && !v->limit;
}

static void set_budget(struct run *v)
{
    int64_t steps = JSON_STEPS_BASE + (int64_t)v->doc->n * JSON_STEPS_PER_NODE;
    v->steps = steps < JSON_STEPS_MAX ? steps : JSON_STEPS_MAX;
    v->steps += (int64_t)v->doc->text.n * JSON_STEPS_PER_BYTE;
    int64_t visits = JSON_VISITS_BASE + (int64_t)v->doc->n * JSON_VISITS_PER_NODE +
                     (int64_t)v->doc->text.n * JSON_VISITS_PER_BYTE;
    v->visits = visits < JSON_VISITS_MAX ? visits : JSON_VISITS_MAX;
    int64_t metered = (int64_t)v->doc->text.n * JSON_PATTERN_METERED_PER_BYTE;
    v->metered_steps = metered < JSON_PATTERN_METERED_STEPS ? metered : JSON_PATTERN_METERED_STEPS;
    v->counted = NULL;
    v->limit = false;
}

static size_t explain(struct run *v, struct schema_problem *problems, size_t max)
{
    static const struct fault over = {.kind = KIND_LIMIT};
    struct json_scratch_run *s = v->s;
    bool limit = v->limit;
    if (max == 0)
        return 0;
    if (!limit) {
        set_budget(v);
        run_all(v, v->program->root, true);
        fault_sort(v);
    }
    /* Explaining looks at more than judging and may pass the limit where judging did not. */
    if (limit || s->faults_n == 0) {
        fault_text(v, &over, &problems[0]);
        return 1;
    }
    size_t n = s->faults_n < max ? s->faults_n : max;
    for (size_t i = 0; i < n; i++)
        fault_text(v, &s->faults[i], &problems[i]);
    return n;
}

static struct run run_of_tape(const struct json_program *program, struct json_scratch_run *s)
{
    return (struct run){
        .program = program, .rules = program->rules, .s = s, .doc = &s->doc, .nodes = s->doc.node};
}

static bool run_counted(struct run *v, uint32_t rule)
{
    set_budget(v);
    int64_t budget = v->steps, match_budget = v->visits + v->metered_steps;
    bool valid = run_all(v, rule, false);
    v->s->spent = budget - v->steps;
    v->s->matched = match_budget - v->visits - v->metered_steps;
    return valid;
}

bool run_tape_accepts(const struct json_program *program, uint32_t rule, struct json_scratch_run *s)
{
    struct run v = run_of_tape(program, s);
    bool valid = run_counted(&v, rule) && !v.limit;
    scratch_trim(s);
    return valid;
}

enum schema_verdict json_program_run_tape(const struct json_program *program,
                                          struct json_scratch_run *s,
                                          struct schema_problem *problems, size_t max,
                                          size_t *found)
{
    struct run v = run_of_tape(program, s);
    bool valid = run_counted(&v, program->root);
    size_t n = valid ? 0 : explain(&v, problems, max);
    scratch_trim(s);
    if (found)
        *found = n;
    return valid ? SCHEMA_VALID : SCHEMA_INVALID;
}
