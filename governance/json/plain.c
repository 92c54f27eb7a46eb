/* The checks that the single-pass readers of all formats share. */
#include "json/plain.h"

#include "base/minmax.h"
#include "json/run.h"

enum { PLAIN_STEPS_PER_NODE = JSON_STEPS_PER_NODE / 4 };

static const uint8_t no_name[2 + PLAIN_NAME_PADDING];
static const struct plain_property no_property = {.name = {no_name + 2, UINT32_MAX},
                                                  .json_bytes = UINT32_MAX};
static const struct plain_object any_object = {
    .properties = &no_property, .words_n = 1, .max = UINT32_MAX, .other = &plain_anything};

const struct plain_rule plain_anything = {.types = TYPE_ANY,
                                          .free = TYPE_ANY,
                                          .full = RULE_NONE,
                                          .object = &any_object,
                                          .items = &plain_anything,
                                          .max_items = UINT32_MAX};
const struct plain_rule plain_undecided = {.full = RULE_NONE};

const struct plain_rule *plain_begin(struct plain *q, const struct json_program *program,
                                     struct json_scratch_run *scratch, size_t payload_bytes)
{
    if (program->plain_of == NULL || payload_bytes == 0 || payload_bytes > INT32_MAX)
        return NULL;
    q->program = program;
    q->scratch = scratch;
    q->depth = q->words_n = q->hashes_n = 0;
    q->search_bytes = PLAIN_PASSES_MAX * (int64_t)payload_bytes;
    q->spent = q->matched = q->nodes = 0;
    q->has_failed = false;
    return program->plain_of[program->root];
}

bool plain_text_fits(const struct plain *q, const struct plain_rule *r, struct slice text)
{
    for (const struct plain_text *t = &r->text; t != NULL; t = t->next) {
        const struct rule_string *s = t->string;
        if (t->values != NULL && !values_have_text(t->values, text))
            return false;
        if (s != NULL && (string_length_kind(s, text) != KIND_COUNT ||
                          (s->pattern && !pattern_found_soon(q->scratch, s->pattern, text)) ||
                          (s->format && !s->format(text))))
            return false;
    }
    return (r->types & TYPE_STRING) != 0;
}

bool plain_number_fits(const struct plain_rule *r, struct slice text, bool integer)
{
    enum kind kind;
    return r->range.exact != NULL && number_in_bounds(r->range.exact, text, integer, &kind);
}

const struct plain_rule *plain_other_member(struct plain *q, const struct plain_object *o,
                                            struct slice name, uint32_t hash)
{
    const struct plain_rule *matched = NULL;
    if (q->hashes_n == PLAIN_HASHES_MAX || (o->names && !plain_text_fits(q, o->names, name)))
        return NULL;
    q->hash[q->hashes_n++] = hash;
    for (uint32_t i = 0; i < o->patterns_n; i++) {
        enum dfa_result result = dfa_search(o->patterns[i].dfa, name);
        if (result == DFA_NO)
            continue;
        if (result == DFA_UNKNOWN || matched != NULL)
            return NULL;
        matched = o->patterns[i].is;
    }
    return matched != NULL ? matched : o->other;
}

bool plain_hashes_differ(const struct plain *q, uint32_t first)
{
    uint16_t table[2 * PLAIN_HASHES_MAX]; /* indexes from 1 */
    uint32_t mask = 31;
    while (mask < 2 * (q->hashes_n - first) - 1)
        mask = 2 * mask + 1;
    memset(table, 0, (mask + 1) * sizeof *table);
    for (uint32_t i = first; i < q->hashes_n; i++) {
        uint32_t slot = q->hash[i];
        for (; table[slot & mask] != 0; slot++)
            if (q->hash[table[slot & mask] - 1] == q->hash[i] ||
                slot - q->hash[i] == NAME_PROBES_MAX)
                return false;
        table[slot & mask] = (uint16_t)(i + 1);
    }
    return true;
}

/* The budget is lower than that of the whole payload, so that a payload with many costly parts
 * still reaches the full validator's limit, and takes little longer to do so. */
bool plain_run_tape(struct plain *q, uint32_t rule)
{
    struct json_scratch_run *s = q->scratch;
    q->nodes += s->doc.n;
    q->has_failed = q->has_failed || rule == RULE_NONE || !run_tape_accepts(q->program, rule, s);
    if (q->has_failed)
        return false;
    q->spent += s->spent;
    q->matched += s->matched;
    int64_t steps = min_i64(JSON_STEPS_BASE + q->nodes * PLAIN_STEPS_PER_NODE, JSON_STEPS_MAX);
    q->has_failed = q->spent > steps || q->matched > JSON_VISITS_BASE;
    return !q->has_failed;
}
