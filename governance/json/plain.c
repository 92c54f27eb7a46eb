#include "json/plain.h"

#include "json/internal.h"

const struct rule plain_anything = {.types = TYPE_ANY, .free = TYPE_ANY};
const struct rule_object plain_nothing = {
    .additional = RULE_NONE, .names = RULE_NONE, .unevaluated = RULE_NONE, .max = UINT32_MAX};
const struct property plain_nobody = {.room = UINT32_MAX};

/* ---- detecting plain schemas ---- */

static bool is_plain_object(const struct rule_object *o)
{
    return o->patterns_n == 0 && o->dependents_n == 0 && o->names == RULE_NONE &&
           o->unevaluated == RULE_NONE && o->properties_n <= PLAIN_PROPERTIES_MAX;
}

static bool is_plain_array(const struct rule_array *a)
{
    return a->prefix_n == 0 && a->contains == RULE_NONE && a->unevaluated == RULE_NONE &&
           !a->unique;
}

static bool is_plain(const struct rule *r)
{
    return r->ops_n == 0 && !r->unevaluated && (!r->object || is_plain_object(r->object)) &&
           (!r->array || is_plain_array(r->array)) &&
           (!r->values || r->values->types == TYPE_STRING) &&
           (!r->constant || r->constant->types == TYPE_STRING);
}

/* ---- precomputed data for the single-pass readers ---- */

/* `more` is 1 for an exclusive minimum and -1 for an exclusive maximum. Returns false if the
 * bound cannot be represented as described in plain.h. */
static bool take_bound(const struct bound *b, int more, int64_t *twice)
{
    if (!b->present)
        return true;
    if (!b->small || b->small_value >= PLAIN_TWICE_MAX / 2 ||
        b->small_value <= -PLAIN_TWICE_MAX / 2)
        return false;
    *twice = 2 * b->small_value + more;
    return true;
}

static void set_range(struct rule *r)
{
    const struct rule_number *n = r->number;
    int64_t low = INT64_MIN, low_too = INT64_MIN, high = INT64_MAX, high_too = INT64_MAX;
    if (n == NULL || r->values || r->constant || n->has_divisor)
        return;
    r->in_range =
        take_bound(&n->minimum, 0, &low) && take_bound(&n->exclusive_minimum, 1, &low_too) &&
        take_bound(&n->maximum, 0, &high) && take_bound(&n->exclusive_maximum, -1, &high_too);
    r->low = low > low_too ? low : low_too;
    r->high = high < high_too ? high : high_too;
}

static void set_free(struct rule *r)
{
    r->free = r->never ? 0 : r->types & (uint8_t)~r->leaf;
    if ((r->free & TYPE_NUMBER) != 0)
        r->free |= TYPE_INTEGER;
    if ((r->leaf & TYPE_NUMBER) != 0)
        r->free &= (uint8_t)~TYPE_INTEGER;
}

static void set_members(const struct json_program *p, struct rule_object *o)
{
    for (uint32_t i = 0; i < o->properties_n; i++) {
        struct property *is = &o->properties[i];
        uint32_t rule = is->rule != RULE_NONE ? is->rule : o->additional;
        is->is = rule != RULE_NONE ? &p->rules[rule] : &plain_anything;
    }
}

void program_find_plain(struct json_program *p)
{
    for (uint32_t i = 0; i < p->rules_n; i++)
        if (!is_plain(&p->rules[i]))
            return;
    p->plain = true;
    for (uint32_t i = 0; i < p->rules_n; i++) {
        set_free(&p->rules[i]);
        set_range(&p->rules[i]);
        if (p->rules[i].object) /* const only for the code that runs the program */
            set_members(p, (struct rule_object *)(uintptr_t)p->rules[i].object);
    }
}

/* ---- validation ---- */

const struct rule *plain_begin(struct plain *q, const struct json_program *program,
                               struct json_scratch_run *scratch)
{
    if (!program->plain)
        return NULL;
    q->rules = program->rules;
    q->scratch = scratch;
    q->hashes_n = 0;
    q->top = &q->level[0];
    *q->top = (struct plain_level){.of = &plain_nothing, .next = &plain_nobody};
    return &program->rules[program->root];
}

bool plain_is_one_of(const struct rule_values *v, struct slice text)
{
    if (v->slots > 0)
        return values_have_text(v, text);
    for (uint32_t i = 0; i < v->n; i++)
        if (text_eq(v->list[i].text, text))
            return true;
    return false;
}

bool plain_text_fits(const struct plain *q, const struct rule *r, struct slice text)
{
    const struct rule_string *s = r->string;
    if ((r->values && !plain_is_one_of(r->values, text)) ||
        (r->constant && !plain_is_one_of(r->constant, text)))
        return false;
    return s == NULL || (string_length_kind(s, text) == KIND_COUNT &&
                         (s->pattern == NULL || pattern_found_soon(q->scratch, s->pattern, text)) &&
                         (s->format == NULL || s->format(text)));
}

bool plain_number_fits(const struct rule *r, struct slice text, bool integer)
{
    enum kind kind;
    return r->number != NULL && r->values == NULL && r->constant == NULL &&
           number_in_bounds(r->number, text, integer, &kind);
}

static const struct property *find_property(const struct rule_object *o, struct slice name,
                                            uint32_t hash)
{
    for (uint32_t slot = hash & o->mask; o->table[slot] != 0; slot = (slot + 1) & o->mask) {
        const struct property *is = &o->properties[o->table[slot] - 1];
        if (is->hash == hash && text_eq(is->name, name))
            return is;
    }
    return NULL;
}

/* Handles a member that the schema does not name. Gives up on equal hashes, which may be a
 * duplicate name. */
static const struct rule *other_member(struct plain *q, uint32_t hash)
{
    struct plain_level *l = q->top;
    uint64_t bit = UINT64_C(1) << hash % 64;
    if (q->hashes_n == PLAIN_HASHES_MAX || q->hashes_n - l->others == PLAIN_OTHERS_MAX)
        return NULL;
    for (uint32_t i = l->others; (l->others_seen & bit) != 0 && i < q->hashes_n; i++)
        if (q->hash[i] == hash)
            return NULL;
    l->others_seen |= bit;
    q->hash[q->hashes_n++] = hash;
    return plain_rule(q, l->of->additional);
}

const struct rule *plain_member(struct plain *q, struct slice name)
{
    const struct rule_object *o = q->top->of;
    uint32_t hash = json_name_hash(name);
    const struct property *is = o->properties_n > 0 ? find_property(o, name, hash) : NULL;
    return is ? plain_property(q, is) : other_member(q, hash);
}
