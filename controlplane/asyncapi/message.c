/* Imports a channel's messages, which define a record's value, key and headers. A topic has only
 * one type, so several messages become one schema that accepts each of them. */
#include "asyncapi/import.h"
#include "asyncapi/settings.h"
#include "base/json_value.h"
#include "schema/bundle.h"
#include "schema/pydantic.h"

enum { EXAMPLES_MAX = 16 };

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

/* Later traits override earlier ones. The message itself has the highest precedence in AsyncAPI
 * 3 and the lowest in AsyncAPI 2. */
void taking_message(struct taking *t, uint32_t node, struct taking_message *out)
{
    uint32_t list = json_get(t->doc, node, "traits"), trait[TAKING_TRAITS_MAX];
    bool last = slice_starts(t->version, SLICE_LIT("2."));
    size_t n = 0;
    for (uint32_t i = json_first(t->doc, list); i != JSON_NONE; i = json_sibling(t->doc, list, i)) {
        if (n == TAKING_TRAITS_MAX) {
            taking_note(t, i, true, "a message may have at most %d traits", TAKING_TRAITS_MAX);
            break;
        }
        trait[n++] = taking_follow(t, i);
    }
    *out = (struct taking_message){.node = node};
    if (!last)
        out->layer[out->n++] = node;
    while (n > 0)
        out->layer[out->n++] = trait[--n];
    if (last)
        out->layer[out->n++] = node;
}

/* The format of values without a schema, or under a JSON Schema. */
static const char *format_of_type(struct slice type)
{
    if (!type.n || taking_has(type, "json"))
        return "json";
    return taking_has(type, "msgpack") ? "msgpack" : NULL;
}

/* Finds the schema behind references and {schemaFormat, schema}. One that refers to a component of
 * the document stays a reference. */
static void find_behind(struct taking *t, uint32_t node, bool own, struct taking_schema *out)
{
    node = taking_follow(t, node);
    out->node = taking_wrapped(t, node);
    if (out->node == JSON_NONE) {
        out->node = node;
        return;
    }
    if (taking_text(t, node, "schemaFormat").n)
        out->format = taking_text(t, node, "schemaFormat");
    uint32_t to = taking_target(t, out->node);
    if (!own && (taking_file_of(t, to) != JSON_NONE || taking_wrapped(t, to) != JSON_NONE ||
                 taking_wrapped(t, out->node) != JSON_NONE))
        out->node = taking_unwrap(t, out->node, &out->format);
}

/* Returns value.format for a message's payload, or NULL if Writ cannot validate that format. */
static const char *find_schema(struct taking *t, const struct taking_message *message, bool own,
                               struct taking_schema *out)
{
    struct slice type = taking_word(t, TAKING_MEMBER(t, message, "contentType"));
    out->format = taking_word(t, TAKING_MEMBER(t, message, "schemaFormat")); /* AsyncAPI 2 */
    find_behind(t, json_get(t->doc, message->node, "payload"), own, out);
    if (!type.n)
        type = taking_text(t, 0, "defaultContentType");
    if (out->node == JSON_NONE)
        return "bytes";
    if (taking_has(out->format, "avro") || (!out->format.n && avro_defines_type(t->doc, out->node)))
        return "avro";
    if (taking_has(out->format, "protobuf"))
        return "protobuf";
    return taking_is_json_format(out->format) ? format_of_type(type) : NULL;
}

/* FastStream's documents have the schemas that pydantic writes. */
static struct slice repair_pydantic(struct taking *t, uint32_t node, struct slice text)
{
    struct pydantic_repair repair;
    bool has_dialect = taking_text(t, node, "$schema").n > 0 ||
                       taking_text(t, taking_file_of(t, node), "$schema").n > 0;
    pydantic_repair(text, has_dialect ? PYDANTIC_IF_RECOGNIZED : PYDANTIC_IMPORTED, &repair);
    if (repair.text.n > 0)
        text = arena_copy(&t->out->arena, bytes_slice(&repair.text));
    for (size_t i = 0; i < PYDANTIC_TODOS; i++)
        if (repair.todo[i].n > 0)
            taking_note(t, node, false, "TODO: %s", bytes_cstr(&repair.todo[i]));
    pydantic_repair_free(&repair);
    return text;
}

static struct slice schema_text(struct taking *t, const char *format, struct taking_schema *schema,
                                size_t n, bool own)
{
    if (strcmp(format, "avro") == 0)
        return taking_avro(t, schema, n);
    if (strcmp(format, "protobuf") == 0)
        return taking_protobuf_text(t, schema->node);
    struct slice text = taking_json(t, schema, n, own);
    return own ? text : repair_pydantic(t, schema->node, text);
}

/* Finds the Avro record or the Protobuf message of each payload. has_type: the contract gets a
 * `type`, which the plan checks. */
static void find_types(struct taking *t, struct taking_values *v, bool has_type)
{
    for (size_t i = 0; i < v->n; i++) {
        struct taking_schema *p = &v->payload[i];
        struct slice text = schema_text(t, v->format, p, 1, v->own);
        struct bytes name = {0};
        if (strcmp(v->format, "protobuf") == 0) {
            bool is_guess;
            p->place = taking_protobuf_type(t, text, v->name[i], &is_guess);
            if (is_guess && !has_type)
                taking_note(
                    t, v->message[i]->node, true,
                    "the Protobuf schema has several messages, and none has this one's name. "
                    "Name the one that is sent, as in name: %.200s",
                    arena_strdup(&t->out->arena, taking_after(p->place, '.')));
            v->needs_types |= !slice_eq(text, v->schema);
        } else if (avro_type_name(text, &name)) {
            p->place = arena_copy(&t->out->arena, bytes_slice(&name));
        }
        bytes_free(&name);
    }
}

/* The contract's `type` selects a channel's single Protobuf message. */
static void select_message(struct taking *t, struct settings *s, struct taking_values *v)
{
    struct slice type = settings_word(s, "type");
    type = type.n ? type : taking_word(t, TAKING_MEMBER(t, v->message[0], "name"));
    struct slice selected = taking_protobuf_type(t, v->schema, type, &(bool){false});
    if (!type.n && !slice_eq(selected, v->payload[0].place))
        settings_put_text(s, "type", v->payload[0].place);
    else
        v->payload[0].place = selected;
}

static bool has_annotation(const struct taking_values *v)
{
    enum schema_format format;
    return schema_format_parse(slice_str(v->format), &format) &&
           schema_messages_find(format, v->schema).p != NULL;
}

static void take_schema(struct taking *t, struct settings *s, struct taking_values *v)
{
    v->is_export = settings_have(s, "value.schema");
    if (v->is_export)
        return;
    v->schema = schema_text(t, v->format, v->payload, v->n, v->own);
    v->is_export = v->own && v->n == 1 &&
                   (slice_eq(taking_key(t, v->message[0]->node), v->topic) || has_annotation(v));
    bool has_type = v->n == 1 && (settings_have(s, "type") ||
                                  TAKING_MEMBER(t, v->message[0], "name") != JSON_NONE);
    if (!v->is_export)
        taking_names(t, v);
    if (!v->is_export && taking_is_binary(v))
        find_types(t, v, has_type);
    if (!v->is_export && v->n == 1 && strcmp(v->format, "protobuf") == 0)
        select_message(t, s, v);
    if (v->needs_types)
        v->schema = taking_protobuf_list(t, v);
    settings_put_text(s, "value.schema", v->schema);
}

static void take_identities(struct taking *t, struct settings *s, struct taking_values *v)
{
    enum schema_format format;
    struct bytes text = {0};
    if (!v->format || v->is_export || !schema_format_parse(slice_str(v->format), &format))
        return;
    v->lists_types = settings_is(s, "value.subjects", "record");
    struct slice list = taking_identities(t, v);
    if (list.n && t->options.lists_messages)
        settings_put(s, SCHEMA_MESSAGES, list);
    if (list.n && v->schema.n) {
        schema_messages_set(format, v->schema, list, &text);
        settings_replace_text(s, "value.schema", bytes_slice(&text));
    }
    bytes_free(&text);
}

static bool is_format(const char *a, const char *b)
{
    return a == b || (a && b && strcmp(a, b) == 0);
}

static void take_value(struct taking *t, struct settings *s, const struct taking_message *message,
                       size_t n, struct taking_values *v)
{
    uint32_t without = JSON_NONE;
    v->format = "bytes";
    for (size_t i = 0; i < n && !settings_is(s, "value.format", "bytes"); i++) {
        const char *format = find_schema(t, &message[i], v->own, &v->payload[v->n]);
        if (is_format(format, "bytes")) {
            without = message[i].node;
        } else if (v->n > 0 && !is_format(format, v->format)) {
            taking_note(t, v->channel, true,
                        "the messages have different formats, but a topic has only one");
            v->format = NULL;
            return;
        } else {
            v->format = format;
            v->message[v->n++] = &message[i];
        }
    }
    if (!v->format)
        taking_note(t, message[0].node, false,
                    "its payload is not imported: values of this type cannot be validated, so any "
                    "bytes are accepted");
    else if (!v->own && v->n == 0)
        taking_note(t, n ? message[0].node : v->channel, false,
                    "there is no payload here, so any bytes are accepted");
    else if (v->n > 0 && without != JSON_NONE && !settings_have(s, "value.tombstones") &&
             !settings_have(s, "value.schema"))
        taking_note(t, without, true,
                    "this message has no payload, so the schemas of the topic's other messages "
                    "would reject it. Give it one or remove the message; if it is a tombstone, "
                    "state value.tombstones: allow in the channel's x-writ");
    if (is_format(v->format, "json") && !settings_have(s, "value.schema") &&
        !taking_is_exported(v->payload, v->own))
        taking_choose_payloads(t, s, v);
    if (v->n == 0)
        v->format = NULL;
    settings_put_text(s, "value.format", slice_str(v->format ? v->format : "bytes"));
    if (v->format)
        take_schema(t, s, v);
}

/* Returns NULL if there is no schema to validate examples with, or if it does not compile, which
 * the plan will report. */
static struct schema *compile(const struct taking_values *v, struct slice type)
{
    const struct schema_options options = {.type = type};
    enum schema_format format;
    struct schema *schema = NULL;
    if (v->own || !v->schema.n || !schema_format_parse(slice_str(v->format), &format) ||
        schema_compile(format, v->schema, NULL, 0, &options, &schema, NULL, NULL) != 0)
        return NULL;
    return schema;
}

/* A contract's examples must be valid, but those of a document are often out of date. */
static bool is_valid_example(struct taking *t, const struct schema *schema, uint32_t node,
                             struct slice json)
{
    struct schema_problem problem = {0};
    struct schema_scratch *scratch = schema ? schema_scratch_new() : NULL;
    bool valid = !schema || schema_judge_example(schema, json, scratch, &problem) == SCHEMA_VALID;
    if (!valid)
        taking_note(t, node, false,
                    "this example is not imported, because it is not valid: %.150s%s%s",
                    problem.path, problem.path[0] ? " " : "", problem.message);
    schema_scratch_free(scratch);
    return valid;
}

static uint32_t follow_if_possible(struct taking *t, uint32_t node)
{
    uint32_t to = taking_target(t, node);
    return to != JSON_NONE ? to : node;
}

static void take_examples(struct taking *t, struct settings *s, const struct taking_values *v,
                          struct slice type, const struct taking_message *message, size_t n)
{
    static const char *const known[] = {"name", "summary", "payload"};
    struct bytes text = {0};
    struct json_writer w;
    struct schema *schema = NULL;
    size_t found = 0, seen = 0;
    json_writer_init(&w, &text);
    json_begin_array(&w);
    for (size_t k = 0; k < n; k++) {
        uint32_t list = TAKING_MEMBER(t, &message[k], "examples");
        for (uint32_t i = json_first(t->doc, list); i != JSON_NONE;
             i = json_sibling(t->doc, list, i)) {
            uint32_t example = follow_if_possible(t, i);
            uint32_t payload = follow_if_possible(t, json_get(t->doc, example, "payload"));
            taking_note_others(t, example, known, COUNT(known));
            if (payload == JSON_NONE || v->needs_types) /* an example cannot name its type */
                continue;
            struct slice raw = json_verbatim(t->doc, payload);
            if (seen++ == 0)
                schema = compile(v, type);
            if (!is_valid_example(t, schema, i, raw))
                continue;
            if (found++ == EXAMPLES_MAX)
                taking_note(t, i, false, "only %d of the examples are imported", EXAMPLES_MAX);
            if (found <= EXAMPLES_MAX)
                json_put_string(&w, raw);
        }
    }
    json_end_array(&w);
    schema_unref(schema);
    if (found)
        settings_put(s, "value.examples", bytes_slice(&text));
    bytes_free(&text);
}

struct key {
    uint32_t node;      /* JSON_NONE: the message defines no key */
    const char *format; /* key.format; NULL: any bytes */
    struct slice schema;
};

/* The binding has no schemaFormat of its own: the key of an Avro message may be Avro. */
static bool is_avro_key(struct taking *t, uint32_t key, const struct taking_values *v)
{
    static const char *const types[] = {"int", "long", "float", "double", "bytes"};
    bool found = json_type(t->doc, key) == JSON_STRING || json_type(t->doc, key) == JSON_ARRAY ||
                 json_get(t->doc, key, "logicalType") != JSON_NONE;
    for (size_t i = 0; i < COUNT(types); i++)
        found |= slice_eq_str(taking_text(t, key, "type"), types[i]);
    return avro_defines_type(t->doc, key) || (found && is_format(v->format, "avro"));
}

static struct key key_of(struct taking *t, const struct taking_message *message,
                         const struct taking_values *v)
{
    struct taking_schema schema = {0};
    schema.node =
        taking_unwrap(t, TAKING_MEMBER(t, message, "bindings", "kafka", "key"), &schema.format);
    struct key key = {.node = schema.node};
    struct slice type = taking_text(t, key.node, "type");
    if (key.node == JSON_NONE)
        return key;
    if (taking_has(schema.format, "avro") || (!schema.format.n && is_avro_key(t, key.node, v)))
        key.format = "avro";
    else if (taking_has(schema.format, "protobuf"))
        key.format = "protobuf";
    else if (slice_eq_str(type, "object"))
        key.format = "json";
    if (key.format)
        key.schema = schema_text(t, key.format, &schema, 1, false);
    else if (slice_eq_str(type, "string"))
        key.format =
            slice_eq_str(taking_text(t, key.node, "format"), "binary") ? "bytes" : "string";
    if (!key.schema.p && (!key.format || !taking_is_plain(t, key.node)))
        taking_note(t, key.node, false, "only the key's string type can be imported");
    return key;
}

static void note_bindings(struct taking *t, const struct taking_message *message)
{
    static const char *const known[] = {"key", "bindingVersion", "schemaIdLocation",
                                        "schemaIdPayloadEncoding", "schemaLookupStrategy"};
    for (size_t i = 0; i < message->n; i++) {
        uint32_t bindings = taking_follow(t, json_get(t->doc, message->layer[i], "bindings"));
        uint32_t kafka = taking_follow(t, json_get(t->doc, bindings, "kafka"));
        taking_note_others(t, kafka, known, COUNT(known));
    }
}

/* `framing` is that of the values. Serializers use the same one for Avro and Protobuf keys. */
static void take_key(struct taking *t, struct settings *s, const struct taking_message *message,
                     size_t n, const struct taking_values *v, const char *framing)
{
    struct key key = {.node = JSON_NONE};
    for (size_t i = 0; i < n && !settings_have(s, "key.format"); i++) {
        struct key other = key_of(t, &message[i], v);
        if (key.node == JSON_NONE) {
            key = other;
        } else if (other.node != JSON_NONE &&
                   (!is_format(key.format, other.format) ||
                    (key.schema.p && !slice_eq(key.schema, other.schema) &&
                     !json_texts_equal(key.schema, other.schema, NULL)))) {
            taking_note(t, other.node, false,
                        "the key is not imported: the messages of the channel have different keys");
            return;
        }
    }
    if (key.format)
        settings_put_text(s, "key.format", slice_str(key.format));
    if (key.schema.p)
        settings_put_text(s, "key.schema", key.schema);
    if (key.schema.p && framing && !is_format(key.format, "json"))
        settings_put_text(s, "key.framing", slice_str(framing));
}

void taking_messages(struct taking *t, struct settings *s, uint32_t channel,
                     const struct taking_message *message, size_t n)
{
    static const char *const known[] = {
        "name",    "title",    "summary",  "description", "payload", "schemaFormat", "contentType",
        "headers", "examples", "bindings", "messageId",   "traits",  "correlationId"};
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < message[i].n; k++)
            taking_note_others(t, message[i].layer[k], known, COUNT(known) - !t->has_replies);
    struct taking_values v = {.channel = channel,
                              .topic = settings_word(s, "name"),
                              .own = settings_have(s, "value.format")};
    take_value(t, s, message, n, &v);
    if (!n)
        return;
    struct slice name = n == 1 ? taking_word(t, TAKING_MEMBER(t, message, "name")) : SLICE_NULL;
    if (name.n)
        settings_put_text(s, "type", name);
    take_examples(t, s, &v, name, message, n);
    taking_headers(t, s, message, n);
    const char *framing = taking_framing(t, s, &v, message, n);
    take_identities(t, s, &v);
    for (size_t i = 0; i < n; i++)
        note_bindings(t, &message[i]);
    take_key(t, s, message, n, &v, framing);
}
