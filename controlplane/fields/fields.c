#include "fields/tree.h"

#include "schema/bundle.h"

static const struct fields_format {
    const char *name;
    enum { READ_JSON, READ_AVRO, READ_PROTOBUF } reader;
    void (*table)(struct fields *f);
    void (*tree)(struct field_tree *t);
} fields_formats[] = {
    {"json", READ_JSON, fields_of_json, tree_of_json},
    {"msgpack", READ_JSON, fields_of_json, tree_of_json},
    {"avro", READ_AVRO, fields_of_avro, tree_of_avro},
    {"protobuf", READ_PROTOBUF, fields_of_protobuf, tree_of_protobuf},
};

/* Gives an Avro schema full names, so that a reference needs no context. */
static bool spell_out_names(struct fields *f)
{
    struct bytes spelled = {0};
    size_t max_bytes = f->has_budget ? FIELDS_MEMORY_MAX_BYTES / 2 : SIZE_MAX;
    if (!avro_spell_out_within(f->schema, max_bytes, &spelled))
        return false;
    f->schema = arena_copy(&f->arena, bytes_slice(&spelled));
    bytes_free(&spelled);
    return true;
}

static bool read_schema(struct fields *f, const struct fields_format *format, struct slice type)
{
    static const struct json_limits limits = {.max_depth = 1024};
    const struct schema_options options = {.type = type, .bounded = f->has_budget};
    if (format->reader == READ_PROTOBUF)
        return proto_compile(f->schema, NULL, 0, &options, &f->message, NULL, NULL) == 0;
    if (format->reader == READ_AVRO && !spell_out_names(f))
        return false;
    f->targets.doc = &f->doc;
    return json_parse(&f->doc, f->schema, &limits, NULL) == 0;
}

/* Returns NULL if the schema cannot be read. */
static const struct fields_format *open_schema(struct fields *f, const char *format,
                                               struct slice type)
{
    arena_init(&f->arena, 0);
    for (size_t i = 0; i < sizeof fields_formats / sizeof fields_formats[0]; i++)
        if (strcmp(fields_formats[i].name, format) == 0 && read_schema(f, &fields_formats[i], type))
            return &fields_formats[i];
    return NULL;
}

static void close_schema(struct fields *f)
{
    json_targets_free(&f->targets);
    json_free(&f->doc);
    if (f->message != NULL)
        proto_free(f->message);
}

bool fields_make_table(const char *format, struct slice schema, struct slice type,
                       struct fields_table *out)
{
    struct fields f = {.schema = schema, .row = out->row};
    const struct fields_format *opened = open_schema(&f, format, type);
    if (opened != NULL)
        opened->table(&f);
    close_schema(&f);
    out->n = f.n;
    out->partial = f.partial;
    out->arena = f.arena;
    return f.n > 0;
}

struct body_schema_fields fields_make_tree(const char *format, struct slice schema,
                                           struct slice type, struct arena *a)
{
    struct fields f = {.schema = schema, .has_budget = true};
    struct field_tree t = {.f = &f, .result = {.is_present = true}, .result_arena = a};
    const struct fields_format *opened = open_schema(&f, format, type);
    if (opened != NULL)
        opened->tree(&t);
    t.result.truncated = opened == NULL || f.partial;
    close_schema(&f);
    arena_free(&f.arena);
    return t.result;
}
