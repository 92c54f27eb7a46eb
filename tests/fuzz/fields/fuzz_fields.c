/* Any text, as a schema of each format, gives a tree within the limits. One that compiles can also
 * be exported, and searched for the places of its fields. */
#include "base/check.h"
#include "fields/tree.h"
#include "generate/schemas/export.h"
#include "schema/proto_splice.h"
#include "json/place.h"

static const struct json_limits any_schema = {.max_depth = 512};

static void check_export(enum schema_format format, struct slice text)
{
    struct exported_schema schema[] = {{.topic = SLICE_LIT("a"), .format = format, .text = text},
                                       {.topic = SLICE_LIT("b"), .format = format, .text = text}};
    struct schema_export e = {0};
    struct json_doc doc = {0};
    arena_init(&e.arena, 0);
    schema_export_make(&e, schema, 2);
    for (size_t i = 0; !e.error && i < e.files_n; i++) {
        ASSERT(export_path_is_safe(slice_str(e.file[i].path)));
        ASSERT(format == SCHEMA_PROTOBUF ||
               json_parse(&doc, e.file[i].text, &any_schema, NULL) == 0);
    }
    json_free(&doc);
    schema_export_free(&e);
}

static void check_places(struct slice text)
{
    static const struct slice step[] = {SLICE_LIT("a"), SLICE_LIT("0"), SLICE_LIT("b")};
    struct json_doc doc = {0};
    ASSERT(json_parse(&doc, text, &any_schema, NULL) == 0);
    struct arena arena = {0};
    struct json_places *places = json_places_index(&doc, NULL, &arena);
    for (size_t n = 1; n <= sizeof step / sizeof *step; n++)
        ASSERT(json_find_place(places, (struct place_path){step, n}).kinds < PLACE_OBJECT << 1);
    json_places_free(places);
    arena_free(&arena);
    json_free(&doc);
}

/* A schema whose definitions are replaced by themselves is still a schema. */
static void check_splice(struct slice text, const struct schema_options *options)
{
    struct bytes spliced = {0};
    struct schema *schema = NULL;
    if (proto_splice_definitions(text, text, &spliced)) {
        ASSERT(schema_compile(SCHEMA_PROTOBUF, bytes_slice(&spliced), NULL, 0, options, &schema,
                              &(struct schema_problem){0}, &(struct err){0}) == 0);
        schema_unref(schema);
    }
    bytes_free(&spliced);
}

static void check_compiled(enum schema_format format, struct slice text)
{
    static const struct schema_options options = {.no_values = true};
    struct schema *schema = NULL;
    if (schema_compile(format, text, NULL, 0, &options, &schema, &(struct schema_problem){0},
                       &(struct err){0}) != 0)
        return;
    schema_unref(schema);
    check_export(format, text);
    if (format == SCHEMA_JSON)
        check_places(text);
    if (format == SCHEMA_PROTOBUF)
        check_splice(text, &options);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const enum schema_format formats[] = {SCHEMA_JSON, SCHEMA_AVRO, SCHEMA_PROTOBUF};
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        struct arena a;
        arena_init(&a, 0);
        struct body_schema_fields tree = fields_make_tree(
            schema_format_name(formats[i]), slice_of(data, size), SLICE_LIT("Order"), &a);
        ASSERT(tree.fields.n <= TREE_FIELDS_MAX);
        BODY_EACH (field, tree.fields)
            ASSERT(field->depth <= TREE_DEPTH_MAX);
        arena_free(&a);
        check_compiled(formats[i], slice_of(data, size));
    }
    return 0;
}
