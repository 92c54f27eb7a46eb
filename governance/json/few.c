/* If enum, const or the type limits a value to a few possibilities, each is validated directly. */
#include "json/compare.h"

#include "base/mem.h"

bool facts_few(const struct compare *v, const struct facts *f, struct few *out)
{
    *out = (struct few){.words = f->types & (TYPE_NULL | TYPE_BOOLEAN)};
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule *r = rule_at(v, f->is[i]);
        const struct rule_values *values = r->constant ? r->constant : r->values;
        if (values && (!out->program || values->n < out->n)) {
            out->program = v->side[f->is[i].side].program;
            out->values = values;
            out->n = values->n;
        }
    }
    if (!out->program && (f->types & ~(TYPE_NULL | TYPE_BOOLEAN)) == 0)
        out->n = 3;
    return out->program != NULL || out->n > 0;
}

bool text_is_valid(struct compare *v, struct part p, struct schema_problem *problem)
{
    struct json_program part = *v->side[p.side].program;
    part.root = p.rule;
    bool valid = json_program_run(&part, bytes_slice(&v->text), v->scratch, problem,
                                  problem ? 1 : 0, NULL) == SCHEMA_VALID;
    compare_charge(v, 10 + (int64_t)v->text.n / 8 + v->scratch->spent);
    return valid;
}

bool string_is_valid(struct compare *v, struct slice s, struct part p)
{
    struct json_writer w;
    bytes_clear(&v->text);
    json_writer_init(&w, &v->text);
    json_put_string(&w, s);
    return text_is_valid(v, p, NULL) && !v->over;
}

static bool put_text(struct compare *v, const struct few *few, uint32_t i)
{
    static const char *const words[] = {"null", "true", "false"};
    bytes_clear(&v->text);
    if (!few->program) {
        bytes_add_str(&v->text, words[i]);
        return few->words & (i == 0 ? TYPE_NULL : TYPE_BOOLEAN);
    }
    const struct json_doc *doc = &few->program->constants;
    uint32_t node = few->values->list[i].node;
    const char *quote = json_type(doc, node) == JSON_STRING ? "\"" : "";
    bytes_add_str(&v->text, quote);
    bytes_add_slice(&v->text, json_raw(doc, node));
    bytes_add_str(&v->text, quote);
    return true;
}

uint8_t few_type(const struct few *few, uint32_t i)
{
    const struct json_doc *doc = &few->program->constants;
    uint32_t node = few->values->list[i].node;
    struct decimal d = {0};
    if (json_type(doc, node) != JSON_NUMBER)
        return node_type_bit(&doc->node[node]);
    d = decimal_of(json_raw(doc, node));
    return decimal_is_integer(&d) ? TYPE_INTEGER : TYPE_NUMBER;
}

static bool text_has_facts(struct compare *v, const struct facts *f)
{
    for (uint32_t k = 0; k < f->is_n && !v->over; k++)
        if (!text_is_valid(v, f->is[k], NULL))
            return false;
    for (uint32_t k = 0; k < f->isnt_n && !v->over; k++)
        if (text_is_valid(v, f->isnt[k], NULL))
            return false;
    return true;
}

bool few_value(struct compare *v, const struct facts *f, const struct few *few, uint32_t i)
{
    return put_text(v, few, i) && (!few->program || f->types & few_type(few, i)) &&
           text_has_facts(v, f);
}

/* Narrows *limit to the bound. `inward` is 1 for a lower bound, and -1 for an upper one. */
static void narrow_range(const struct bound *b, bool is_exclusive, int inward, int64_t *limit)
{
    if (!b->present || !b->small || b->small_value == INT64_MIN || b->small_value == INT64_MAX)
        return;
    int64_t value = b->small_value + (is_exclusive ? inward : 0);
    if (inward > 0 ? value > *limit : value < *limit)
        *limit = value;
}

bool range_fits(struct compare *v, const struct facts *f, struct part r)
{
    enum { RANGE_MAX = 1024 };
    int64_t low = INT64_MIN, high = INT64_MAX;
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_number *n = rule_at(v, f->is[i])->number;
        if (!n)
            continue;
        narrow_range(&n->minimum, false, 1, &low);
        narrow_range(&n->exclusive_minimum, true, 1, &low);
        narrow_range(&n->maximum, false, -1, &high);
        narrow_range(&n->exclusive_maximum, true, -1, &high);
    }
    if (low == INT64_MIN || high == INT64_MAX ||
        (low < high && (uint64_t)high - (uint64_t)low >= RANGE_MAX))
        return false;
    for (int64_t value = low; value <= high && !v->over; value++) {
        bytes_clear(&v->text);
        bytes_printf(&v->text, "%lld", (long long)value);
        if (text_has_facts(v, f) && !text_is_valid(v, r, NULL))
            return false;
    }
    return !v->over;
}
