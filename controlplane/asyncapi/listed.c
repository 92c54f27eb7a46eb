/* Reads the messages that a contract's schema lists, for the export. */
#include "asyncapi/import.h"

#include "base/json_value.h"
#include "base/mem.h"
#include "schema/files.h"

enum { MESSAGE_KEY_BYTES_MAX = 200 };

/* The key of a message may have only letters, digits and ".-_", and must be unique. */
static struct slice message_key(const struct asyncapi_listed *l, struct slice name, struct arena *a)
{
    name.n = name.n > MESSAGE_KEY_BYTES_MAX ? MESSAGE_KEY_BYTES_MAX : name.n;
    char *key = arena_strdup(a, name);
    for (size_t i = 0; i < name.n; i++) {
        uint8_t c = name.p[i];
        if (!((c | 0x20) >= 'a' && (c | 0x20) <= 'z') && !(c >= '0' && c <= '9') && c != '.' &&
            c != '-')
            key[i] = '_';
    }
    for (size_t i = 0; i < l->n;) {
        bool is_taken = slice_eq_str(l->message[i].key, key);
        key = is_taken ? arena_printf(a, "%s_", key) : key;
        i = is_taken ? 0 : i + 1;
    }
    return slice_str(key);
}

/* Returns the file that protobuf.c has embedded for the type, unless it needs other files. */
static struct slice own_file(const struct schema_file *file, size_t n, struct slice type)
{
    for (size_t i = 1; i < n; i++) {
        struct schema_imports imports = {.rest = file[i].text};
        struct slice name = file[i].name;
        if (!slice_starts(name, type) || !slice_eq_str(slice_from(name, type.n), ".proto"))
            continue;
        while (schema_import_next(&imports, &name))
            if (!schema_file_is_known(name))
                return SLICE_NULL;
        return file[i].text;
    }
    return SLICE_NULL;
}

/* Other tools cannot read a schema that embeds files. */
static void find_own_files(struct slice schema, struct arena *a, struct asyncapi_listed *l)
{
    size_t n = schema_files(schema, NULL, 0);
    struct schema_file *file = arena_zalloc(a, n + 1, sizeof *file);
    (void)schema_files(schema, file, n);
    for (size_t i = 0; i < l->n; i++)
        if (!own_file(file, n, l->message[i].place).n)
            return;
    for (size_t i = 0; i < l->n; i++)
        l->message[i].file = own_file(file, n, l->message[i].place);
}

void asyncapi_list_messages(const struct contract *k, struct arena *a, struct asyncapi_listed *out)
{
    struct slice list = schema_messages_find(k->value.format, k->value.schema_text);
    const struct json_doc *doc = &out->doc;
    out->doc = (struct json_doc){0};
    out->n = 0;
    uint32_t root = list.n && json_parse(&out->doc, list, NULL, NULL) == 0 ? 0 : JSON_NONE;
    for (uint32_t i = json_first_item(doc, root); i != JSON_NONE && out->n < SCHEMA_MESSAGES_MAX;
         i = json_sibling(doc, root, i)) {
        uint32_t headers = json_get(doc, i, "headers");
        struct asyncapi_message m = {.name = json_get_text(doc, i, "name", a),
                                     .place = json_get_text(doc, i, "schema", a),
                                     .headers = json_type(doc, headers) == JSON_OBJECT ? headers
                                                                                       : JSON_NONE};
        if (!m.name.n)
            continue;
        m.key = message_key(out, m.name, a);
        out->message[out->n++] = m;
    }
    if (out->n > 1 && k->value.format == SCHEMA_PROTOBUF)
        find_own_files(k->value.schema_text, a, out);
    if (out->n == 0)
        out->message[out->n++] = (struct asyncapi_message){.key = k->name, .headers = JSON_NONE};
}

const char *asyncapi_schema_place(const struct contract *k, const struct asyncapi_listed *listed,
                                  struct arena *a)
{
    return listed->n > 1 ? arena_printf(a, "/channels/%.*s/" SHARED_SCHEMA, SLICE_FMT(k->name))
                         : arena_printf(a, "/channels/%.*s/messages/%.*s/payload/schema",
                                        SLICE_FMT(k->name), SLICE_FMT(listed->message[0].key));
}

/* The import already knows how to complete a type with definitions from around it. */
void asyncapi_put_avro_record(struct json_writer *w, struct slice schema, struct slice name)
{
    static const struct json_limits limits = {.max_depth = ASYNCAPI_DEPTH_MAX};
    struct json_doc doc = {0};
    struct asyncapi_reading reading = {0};
    struct taking t = {.doc = &doc,
                       .index = {.doc = &doc, .arena = &reading.arena},
                       .out = &reading,
                       .files = JSON_NONE};
    struct slice record = SLICE_NULL;
    arena_init(&reading.arena, 0);
    if (name.n && json_parse(&doc, schema, &limits, NULL) == 0)
        record = taking_avro_named(&t, name);
    json_put_raw(w, record.n ? record : schema);
    json_free(&doc);
    map_free(&t.noted);
    mem_free(reading.note);
    arena_free(&reading.arena);
}
