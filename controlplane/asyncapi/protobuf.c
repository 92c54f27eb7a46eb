/* Extracts Protobuf schemas from an AsyncAPI document. */
#include "asyncapi/import.h"

#include "base/json_value.h"
#include "schema/files.h"
#include "schema/record_types.h"

struct slice taking_protobuf_text(struct taking *t, uint32_t node)
{
    node = taking_unwrap(t, node, NULL);
    if (json_type(t->doc, node) == JSON_STRING)
        return json_string(t->doc, node, &t->out->arena);
    if (node != JSON_NONE)
        taking_note(t, node, true, "a Protobuf schema must be a string or a .proto file");
    return SLICE_LIT("");
}

/* An exported schema says which type each message has. */
static struct slice listed_type(struct taking *t, struct slice text, struct slice name)
{
    struct json_doc doc = {0};
    struct slice list = schema_messages_find(SCHEMA_PROTOBUF, text), type = SLICE_NULL;
    uint32_t root = list.n && json_parse(&doc, list, NULL, NULL) == 0 ? 0 : JSON_NONE;
    for (uint32_t i = json_first_item(&doc, root); i != JSON_NONE; i = json_sibling(&doc, root, i))
        if (json_string_is(&doc, json_get(&doc, i, "name"), name))
            type = json_get_text(&doc, i, "schema", &t->out->arena);
    json_free(&doc);
    return type;
}

struct slice taking_protobuf_type(struct taking *t, struct slice text, struct slice name,
                                  bool *is_guess)
{
    struct schema *schema = NULL;
    struct slice listed = listed_type(t, text, name);
    *is_guess = false;
    if (listed.n)
        return listed;
    if (schema_compile(SCHEMA_PROTOBUF, text, NULL, 0, &(struct schema_options){.type = name},
                       &schema, NULL, NULL) != 0)
        return SLICE_NULL; /* the plan reports it */
    struct slice type = schema_listed_type(schema, 0);
    if (!slice_eq(taking_after(type, '.'), taking_after(name, '.'))) {
        type = schema_value_type(schema, slice_of("", 1));
        *is_guess = schema_value_type(schema, SLICE_LIT("\2\2")).n > 0; /* the index [1] */
    }
    type = arena_copy(&t->out->arena, type);
    schema_unref(schema);
    return type;
}

/* The files of the combined schema. */
struct proto_bundle {
    struct map name_by_text, names;
    struct bytes imports, files;
};

/* Returns the name under which the text is in the bundle. */
static const char *embed_file(struct taking *t, struct proto_bundle *b, struct schema_file file)
{
    while (file.text.n > 0 && file.text.p[file.text.n - 1] == '\n')
        file.text.n--;
    char *name = arena_strdup(&t->out->arena, file.name);
    if (map_get(&b->name_by_text, file.text) != NULL)
        return map_get(&b->name_by_text, file.text);
    map_put(&b->name_by_text, file.text, name);
    bytes_printf(&b->files, "//// file %s\n%.*s\n", name, SLICE_FMT(file.text));
    return name;
}

/* Adds the files that a schema embeds. They come before the messages' own, because one message's
 * file may be imported by another's, and must then have that name. */
static struct slice embed_imported(struct taking *t, struct proto_bundle *b, struct slice text)
{
    size_t n = schema_files(text, NULL, 0);
    struct schema_file *file = arena_zalloc(&t->out->arena, n + 1, sizeof *file);
    (void)schema_files(text, file, n);
    for (size_t i = 1; i < n; i++)
        (void)embed_file(t, b, file[i]);
    return file[0].text;
}

/* Field numbers come from the names, so that inserting a message renumbers no other. */
static unsigned field_number(struct slice type)
{
    enum { FIRST = 20000, COUNT = (1 << 29) - FIRST }; /* above the reserved numbers */
    uint64_t sum = 0;
    for (size_t i = 0; i < type.n; i++)
        sum = (sum * 131 + type.p[i]) % COUNT;
    return FIRST + (unsigned)sum;
}

/* A Python process has one scope for the types of all topics, so the name is the topic's. */
static const char *list_name(struct taking *t, struct slice topic)
{
    char *name = arena_printf(&t->out->arena, "MessagesOf_%.*s", SLICE_FMT(topic));
    for (char *p = name; *p != '\0'; p++)
        if (!((*p | 0x20) >= 'a' && (*p | 0x20) <= 'z') && !(*p >= '0' && *p <= '9'))
            *p = '_';
    return name;
}

struct slice taking_protobuf_list(struct taking *t, const struct taking_values *v)
{
    const struct taking_schema *schema = v->payload;
    size_t n = v->n;
    struct proto_bundle b = {0};
    struct bytes fields = {0}, whole = {0};
    struct slice own[TAKING_MESSAGES_MAX];
    for (size_t i = 0; i < n; i++)
        own[i] = embed_imported(t, &b, taking_protobuf_text(t, schema[i].node));
    for (size_t i = 0; i < n; i++) {
        struct slice type = schema[i].place;
        if (!type.n) {
            taking_note(t, schema[i].node, true, "this Protobuf schema is not valid");
            continue;
        }
        const char *name = arena_printf(&t->out->arena, "%.*s.proto", SLICE_FMT(type));
        name = embed_file(t, &b, (struct schema_file){slice_str(name), own[i]});
        if (map_put(&b.names, slice_str(name), &b) == NULL)
            bytes_printf(&b.imports, "import \"%s\";\n", name);
        if (map_put(&b.names, type, &b) == NULL)
            bytes_printf(&fields, "    .%.*s type_%u = %u;\n", SLICE_FMT(type), field_number(type),
                         field_number(type));
    }
    bytes_printf(&whole, "syntax = \"proto3\";\n%smessage %s {\n  oneof type {\n%s  }\n}\n%s",
                 bytes_cstr(&b.imports), list_name(t, v->topic), bytes_cstr(&fields),
                 bytes_cstr(&b.files));
    struct slice text = arena_copy(&t->out->arena, bytes_slice(&whole));
    map_free(&b.name_by_text);
    map_free(&b.names);
    bytes_free(&b.imports);
    bytes_free(&b.files);
    bytes_free(&fields);
    bytes_free(&whole);
    return text;
}
