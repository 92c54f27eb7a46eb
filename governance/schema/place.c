#include "schema/place.h"

#include "avro/place.h"
#include "protobuf/place.h"
#include "schema/compiled.h"
#include "json/place.h"

void schema_places_open(struct schema_places *p, const struct schema *s, struct slice text)
{
    static const struct json_limits limits = {.max_depth = 256, .allow_duplicates = true};
    enum schema_format format = schema_format_of(s);
    *p = (struct schema_places){.schema = s};
    if ((format == SCHEMA_JSON || format == SCHEMA_MSGPACK) &&
        json_parse(&p->doc, text, &limits, NULL) == 0)
        p->json = json_places_index(&p->doc, schema_compiled(s), &p->arena);
}

struct value_place schema_places_find(const void *places, struct place_path path)
{
    const struct schema_places *p = places;
    if (schema_format_of(p->schema) == SCHEMA_AVRO)
        return avro_find_place(schema_compiled(p->schema), path);
    if (schema_format_of(p->schema) == SCHEMA_PROTOBUF)
        return proto_find_place(schema_compiled(p->schema), path);
    return p->json ? json_find_place(p->json, path) : (struct value_place){0};
}

void schema_places_close(struct schema_places *p)
{
    json_places_free(p->json);
    arena_free(&p->arena);
    json_free(&p->doc);
}
