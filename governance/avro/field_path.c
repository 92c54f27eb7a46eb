#include "avro/field_path.h"

#include "avro/internal.h"
#include "base/field_path.h"

/* *work limits the recursion. */
static bool type_may_match(const struct avro_type *t, struct slice pointer, int *work)
{
    struct slice step = field_path_step(pointer), name = slice_from(step, step.n > 0);
    struct slice rest = slice_from(pointer, step.n);
    if (--*work < 0)
        return true;
    if (t->kind == AVRO_ARRAY)
        return type_may_match(t->part[0], field_path_in_array(pointer), work);
    if (t->kind == AVRO_MAP)
        return !slice_eq_str(name, "*") && type_may_match(t->part[0], rest, work);
    if (t->kind != AVRO_RECORD && t->kind != AVRO_UNION)
        return !pointer.n && t->kind > AVRO_BOOLEAN;
    for (uint32_t i = 0; i < t->n; i++) {
        bool is_union = t->kind == AVRO_UNION;
        bool is_named = slice_eq(name, is_union ? avro_branch_name(t->part[i]) : t->field[i].name);
        /* In JSON, a record with one field looks like a union, whose branch need not be named. */
        if ((is_named && type_may_match(t->part[i], rest, work)) ||
            ((is_union || t->n == 1) && type_may_match(t->part[i], pointer, work)))
            return true;
    }
    return false;
}

bool avro_path_may_match(const struct avro_schema *s, struct slice pointer)
{
    int work = FIELD_PATH_WORK;
    return type_may_match(s->root, pointer, &work);
}

struct slice avro_field_alias(const struct avro_schema *s, struct slice name, size_t i)
{
    const struct json_doc *d = &s->documents[s->documents_n - 1];
    for (uint32_t node = 0; node < d->n; node++) {
        uint32_t list =
            json_type(d, node) == JSON_OBJECT ? json_get(d, node, "aliases") : JSON_NONE;
        if (json_type(d, list) != JSON_ARRAY || !json_string_is(d, json_get(d, node, "name"), name))
            continue;
        for (uint32_t k = json_first(d, list); k != JSON_NONE; k = json_sibling(d, list, k))
            if (i-- == 0)
                return json_raw(d, k);
    }
    return SLICE_NULL;
}
