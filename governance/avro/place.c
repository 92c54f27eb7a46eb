#include "avro/place.h"

#include "avro/internal.h"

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
