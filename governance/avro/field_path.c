#include "avro/field_path.h"

#include "avro/internal.h"
#include "base/field_match.h"

static bool scalar_may_match(const struct avro_type *t, const struct field_match *match)
{
    if (t->kind == AVRO_INT || t->kind == AVRO_LONG)
        return field_match_takes_number(match);
    if (t->kind != AVRO_ENUM)
        return t->kind > AVRO_BOOLEAN;
    for (uint32_t i = 0; i < t->n; i++)
        if (field_match_takes_symbol(match, t->symbol[i]))
            return true;
    return false;
}

/* *work limits the recursion. */
static bool type_may_match(const struct avro_type *t, struct slice pointer,
                           const struct field_match *match, int *work)
{
    struct slice step = field_path_step(pointer), name = slice_from(step, step.n > 0);
    struct slice rest = slice_from(pointer, step.n);
    bool is_wildcard = field_path_read(pointer, match->options).is_wildcard;
    if (--*work < 0 || field_match_is_complete(pointer, match))
        return true;
    if (t->kind == AVRO_ARRAY)
        return field_match_enters_array(pointer, match) &&
               type_may_match(t->part[0], field_path_in_array(pointer), match, work);
    if (t->kind == AVRO_MAP)
        return (is_wildcard || !slice_eq_str(name, "*")) &&
               type_may_match(t->part[0], rest, match, work);
    if (t->kind != AVRO_RECORD && t->kind != AVRO_UNION)
        return !pointer.n && scalar_may_match(t, match);
    for (uint32_t i = 0; i < t->n; i++) {
        bool is_union = t->kind == AVRO_UNION;
        bool is_named = is_union ? slice_eq(name, avro_branch_name(t->part[i]))
                                 : is_wildcard || slice_eq(name, t->field[i].name);
        /* In JSON, a record with one field looks like a union, whose branch need not be named. */
        if ((is_named && type_may_match(t->part[i], rest, match, work)) ||
            ((is_union || t->n == 1) && type_may_match(t->part[i], pointer, match, work)))
            return true;
    }
    return false;
}

bool avro_path_may_match(const struct avro_schema *s, struct slice pointer,
                         const struct field_match *match)
{
    int work = FIELD_PATH_WORK;
    return type_may_match(s->root, pointer, match, &work);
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

bool avro_names_container(const struct avro_schema *s, struct slice name)
{
    struct slice space = avro_space_of(name), last = slice_from(name, space.n + (space.n > 0));
    if (slice_eq_str(name, "map") || slice_eq_str(name, "array"))
        return true;
    for (const struct json_doc *d = s->documents; d < s->documents + s->documents_n; d++) {
        for (uint32_t node = 0; node < d->n; node++) {
            if (json_type(d, node) != JSON_OBJECT || json_get(d, node, "fields") == JSON_NONE)
                continue;
            uint32_t own = json_get(d, node, "name");
            if (json_string_is(d, own, name) || json_string_is(d, own, last))
                return true;
        }
    }
    return false;
}
