#include "schema/field_change.h"

#include "avro/field_change.h"
#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "protobuf/field_change.h"
#include "schema/compiled.h"
#include "json/field_change.h"

static void compare_distinct_fields(const struct schema *older, const struct schema *newer,
                                    struct field_conditions conditions, struct field_change *field,
                                    size_t n)
{
    ASSERT(schema_format_of(older) == schema_format_of(newer));
    const void *was = schema_compiled(older), *now = schema_compiled(newer);
    switch (schema_format_of(older)) {
    case SCHEMA_JSON:
    case SCHEMA_MSGPACK:
        json_compare_fields(was, now, field, n);
        break;
    case SCHEMA_AVRO:
        avro_compare_fields(was, now, conditions, field, n);
        break;
    case SCHEMA_PROTOBUF:
        proto_compare_fields(was, now, conditions, field, n);
        break;
    case SCHEMA_BYTES:
        break;
    }
}

/* Many readers declare the same fields, so each pointer is compared once. */
void schema_compare_fields_under(const struct schema *older, const struct schema *newer,
                                 struct field_conditions conditions, struct field_change *field,
                                 size_t n)
{
    struct field_change *distinct = mem_zalloc(n + 1, sizeof *distinct);
    struct map by_pointer;
    size_t distinct_n = 0;
    map_init(&by_pointer, 0);
    for (size_t i = 0; i < n; i++) {
        if (map_get(&by_pointer, field[i].pointer))
            continue;
        distinct[distinct_n].pointer = field[i].pointer;
        map_put(&by_pointer, field[i].pointer, &distinct[distinct_n++]);
    }
    if (older != NULL && newer != NULL && n > 0)
        compare_distinct_fields(older, newer, conditions, distinct, distinct_n);
    for (size_t i = 0; i < n; i++)
        field[i] = *(const struct field_change *)map_get(&by_pointer, field[i].pointer);
    map_free(&by_pointer);
    mem_free(distinct);
}

void schema_compare_fields(const struct schema *older, const struct schema *newer,
                           struct field_change *field, size_t n)
{
    schema_compare_fields_under(older, newer, (struct field_conditions){0}, field, n);
}
