/* Starts to apply a rule to a value, and pushes a frame if that takes more than one step. */
#include "json/run.h"

#include "base/mem.h"
#include "base/poison.h"

static uint32_t new_marks(struct run *v, uint32_t node)
{
    struct json_scratch_run *s = v->s;
    uint32_t n = marks_size(v, node);
    uint32_t start = s->words_n;
    if (s->words_cap - start < n) {
        s->words_cap = (start + n) * 2;
        s->words = mem_realloc(s->words, s->words_cap * sizeof *s->words);
    }
    POISON_MOVE(s->words, s->words_cap);
    memset(s->words + start, 0, n * sizeof *s->words);
    s->words_n += n;
    run_charge(v, n);
    return start;
}

void run_push(struct run *v, uint32_t rule, uint32_t node, bool explain, bool in_place)
{
    struct json_scratch_run *s = v->s;
    if (s->frames_n == s->frames_cap) {
        if (s->frames_n >= JSON_FRAMES_MAX)
            v->limit = true; /* still push the frame: the caller relies on it */
        s->frames_cap = s->frames_cap ? s->frames_cap * 2 : 64;
        s->frames = mem_realloc(s->frames, s->frames_cap * sizeof *s->frames);
    }
    POISON_MOVE(s->frames, s->frames_cap);
    uint8_t type = v->nodes[node].type;
    bool marks = v->rules[rule].unevaluated ||
                 (in_place && s->frames_n > 0 && s->frames[s->frames_n - 1].marks != MARKS_NONE);
    marks = marks && (type == JSON_ARRAY || type == JSON_OBJECT);
    s->frames[s->frames_n++] = (struct frame){
        .rule = rule,
        .node = node,
        .phase = type == JSON_OBJECT  ? PHASE_OBJECT
                 : type == JSON_ARRAY ? PHASE_ARRAY
                                      : PHASE_OPS,
        .explain = explain,
        .in_place = in_place,
        .marks = marks ? new_marks(v, node) : MARKS_NONE,
    };
}

static bool is_whole(const struct run *v, const struct rule *r, uint32_t i)
{
    if (v->nodes[i].integer)
        return true;
    if (r->draft4_integer)
        return false;
    struct decimal d = decimal_of(json_raw(v->doc, i));
    return decimal_is_integer(&d);
}

enum outcome run_enter(struct run *v, uint32_t rule, uint32_t i, bool explain)
{
    const struct rule *r = &v->rules[rule];
    uint8_t bit = node_type_bit(&v->nodes[i]);
    if (--v->steps < 0)
        v->limit = true;
    if (!(r->types & bit) &&
        !(bit == TYPE_NUMBER && (r->types & TYPE_INTEGER) && is_whole(v, r, i))) {
        if (explain)
            fault_add(v, (struct fault){.node = i, .kind = KIND_TYPE, .number = r->types});
        return FAIL;
    }
    if (r->never) {
        if (explain)
            fault_add(v, (struct fault){.node = i, .kind = KIND_FALSE});
        return FAIL;
    }
    if ((r->leaf & bit) && !leaf_check(v, r, i, explain))
        return FAIL;
    return r->frames & bit ? OPENED : PASS;
}

enum outcome run_child(struct run *v, struct frame *f, uint32_t rule, uint32_t node, bool explain,
                       bool in_place)
{
    if (f->waiting) {
        f->waiting = false;
        return v->child_ok ? PASS : FAIL;
    }
    enum outcome o = run_enter(v, rule, node, explain);
    if (o == OPENED) {
        f->waiting = true;
        run_push(v, rule, node, explain, in_place);
    }
    return o;
}
