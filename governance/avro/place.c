#include "avro/place.h"

#include "avro/internal.h"
#include "cel/value.h"

struct place_search {
    const struct avro_schema *schema;
    int work;
};

static unsigned place_kind_of(const struct avro_schema *s, const struct avro_type *t)
{
    static const unsigned clocks[] = {[CLOCK_DATE] = PLACE_DATE,
                                      [CLOCK_TIME] = PLACE_TIME,
                                      [CLOCK_LOCAL_TIMESTAMP] = PLACE_LOCAL_TIMESTAMP,
                                      [CLOCK_TIMESTAMP] = PLACE_TIMESTAMP};
    static const unsigned kinds[AVRO_KINDS] = {
        [AVRO_NULL] = PLACE_NULL,    [AVRO_BOOLEAN] = PLACE_BOOLEAN, [AVRO_INT] = PLACE_INTEGER,
        [AVRO_LONG] = PLACE_INTEGER, [AVRO_FLOAT] = PLACE_NUMBER,    [AVRO_DOUBLE] = PLACE_NUMBER,
        [AVRO_BYTES] = PLACE_TEXT,   [AVRO_STRING] = PLACE_TEXT,     [AVRO_FIXED] = PLACE_TEXT,
        [AVRO_ENUM] = PLACE_TEXT,    [AVRO_RECORD] = PLACE_OBJECT,   [AVRO_ARRAY] = PLACE_ARRAY,
        [AVRO_MAP] = PLACE_OBJECT};
    const struct avro_clock *clock = kinds[t->kind] == PLACE_INTEGER ? readable_clock(s, t) : NULL;
    if (clock)
        return clocks[clock->shape];
    bool is_decimal = t->logical == LOGICAL_DECIMAL || readable_is_scaled_decimal(t) ||
                      slice_eq_str(slice_str(logical_name(t)), "big-decimal");
    return is_decimal ? PLACE_DECIMAL : kinds[t->kind];
}

static struct value_place search_place(struct place_search *search, const struct avro_type *t,
                                       struct place_path path)
{
    struct value_place found = {0};
    if (--search->work < 0)
        return found;
    if (t->kind == AVRO_UNION) {
        found = PLACE_OF_NO_BRANCH;
        for (uint32_t i = 0; i < t->n; i++)
            if (path.n == 0 || t->part[i]->kind >= AVRO_RECORD)
                found = place_either(found, search_place(search, t->part[i], path));
        return found;
    }
    if (path.n == 0)
        return (struct value_place){place_kind_of(search->schema, t), false};
    if (t->kind == AVRO_MAP || (t->kind == AVRO_ARRAY && place_step_index(path.step[0]) >= 0)) {
        found = search_place(search, t->part[0], place_path_rest(path));
        found.is_required &= path.n > 1;
    }
    for (uint32_t i = 0; t->kind == AVRO_RECORD && i < t->n; i++) {
        if (!slice_eq(t->field[i].name, path.step[0]))
            continue;
        found = search_place(search, t->part[i], place_path_rest(path));
        if (path.n == 1)
            found.is_required = t->field[i].standard == JSON_NONE;
    }
    return found;
}

struct value_place avro_find_place(const struct avro_schema *s, struct place_path path)
{
    return search_place(&(struct place_search){s, PLACE_WORK_MAX}, s->root, path);
}

/* ---- the types of an expression's result ---- */

static const struct avro_type *own_part_type(const struct avro_type *t, struct slice step)
{
    if (t->kind == AVRO_MAP || (t->kind == AVRO_ARRAY && place_step_index(step) >= 0))
        return t->part[0];
    for (uint32_t i = 0; t->kind == AVRO_RECORD && i < t->n; i++)
        if (slice_eq(t->field[i].name, step))
            return t->part[i];
    return NULL;
}

const struct avro_type *avro_part_type(const struct avro_type *t, struct slice step)
{
    if (!t || t->kind != AVRO_UNION)
        return t ? own_part_type(t, step) : NULL;
    const struct avro_type *found = NULL;
    for (uint32_t i = 0; i < t->n; i++) {
        const struct avro_type *part = own_part_type(t->part[i], step);
        if (part && found)
            return NULL;
        found = part ? part : found;
    }
    return found;
}

const struct avro_type *avro_type_at(const struct avro_schema *s, struct place_path path)
{
    const struct avro_type *t = s->root;
    for (size_t i = 0; i < path.n; i++)
        t = avro_part_type(t, path.step[i]);
    return t;
}

/* 0: expressions do not read the type as a value of this kind. A higher number is preferred. */
static int branch_fit(const struct avro_schema *s, const struct avro_type *t,
                      const struct cel_value *v)
{
    unsigned kind = place_kind_of(s, t);
    bool is_binary = (t->kind == AVRO_BYTES || t->kind == AVRO_FIXED) && t->logical != LOGICAL_UUID;
    switch (v->kind) {
    case CEL_INT:
        return kind == PLACE_INTEGER && (t->kind == AVRO_LONG || v->i == (int32_t)v->i);
    case CEL_DOUBLE:
        return t->kind == AVRO_DOUBLE ? 2 : t->kind == AVRO_FLOAT;
    case CEL_DECIMAL:
        return kind == PLACE_DECIMAL;
    case CEL_STRING:
        return kind == PLACE_TEXT && !is_binary;
    case CEL_BYTES:
        return kind == PLACE_TEXT && is_binary && (t->kind == AVRO_BYTES || t->n == v->s.n);
    case CEL_TIMESTAMP:
        return (kind & (PLACE_DATE | PLACE_LOCAL_TIMESTAMP | PLACE_TIMESTAMP)) != 0;
    case CEL_DURATION:
        return kind == PLACE_TIME;
    case CEL_MESSAGE:
        return t->kind == AVRO_RECORD && slice_eq(t->name, slice_str(v->object.cls->type->name));
    default:
        return 0;
    }
}

struct avro_branch avro_branch_of(const struct avro_schema *s, const struct avro_type *t,
                                  const struct cel_value *v)
{
    const struct avro_type *best = NULL;
    int best_fit = 0, choices = 0;
    for (uint32_t i = 0; t && t->kind == AVRO_UNION && i < t->n; i++) {
        int fit = branch_fit(s, t->part[i], v);
        choices += t->part[i]->kind != AVRO_NULL;
        if (fit > 0 && fit >= best_fit) {
            best = fit > best_fit ? t->part[i] : NULL;
            best_fit = fit;
        }
    }
    return best && choices > 1 ? (struct avro_branch){best, avro_branch_name(best)}
                               : (struct avro_branch){t, SLICE_NULL};
}
