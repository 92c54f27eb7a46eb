/* Imports a channel's messages, which define a record's value, key and headers. A topic has only
 * one type, so several messages become one schema that accepts each of them. */
#include "asyncapi/import.h"
#include "asyncapi/settings.h"
#include "base/json_value.h"
#include "schema/bundle.h"

enum { EXAMPLES_MAX = 16 };

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

/* The format and schema of a topic's values. */
struct values {
    const char *format;  /* value.format; NULL: Writ cannot validate it */
    struct slice schema; /* empty: none, or given in x-writ */
    bool own;            /* the channel was exported by Writ */
};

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

/* Looks up a NULL-terminated path of names as if the traits were merged into the message:
 * objects member by member, lists as a whole (RFC 7386). */
static uint32_t member_at(struct taking *t, const struct taking_message *m, const char *const *path)
{
    uint32_t node = JSON_NONE;
    for (size_t i = 0; i < m->n && node == JSON_NONE; i++) {
        node = m->layer[i];
        for (size_t k = 0; path[k]; k++)
            node = json_get(t->doc, taking_follow(t, node), path[k]);
    }
    return node;
}
#define MEMBER(t, m, ...) member_at(t, m, (const char *const[]){__VA_ARGS__, NULL})

/* Returns a string's value, or a number's text as written. */
static struct slice word_of(struct taking *t, uint32_t node)
{
    if (json_type(t->doc, node) == JSON_NUMBER)
        return json_raw(t->doc, node);
    return json_string_or_null(t->doc, node, &t->out->arena);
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
    out->node = t->options.legacy && taking_text(t, node, "schemaFormat").n
                    ? json_get(t->doc, node, "schema")
                    : taking_wrapped(t, node);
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
    struct slice type = word_of(t, MEMBER(t, message, "contentType"));
    out->format = word_of(t, MEMBER(t, message, "schemaFormat")); /* AsyncAPI 2 */
    find_behind(t, json_get(t->doc, message->node, "payload"), own, out);
    if (!type.n)
        type = taking_text(t, 0, "defaultContentType");
    if (out->node == JSON_NONE)
        return "bytes";
    if (t->options.legacy && taking_has(out->format, "openapi"))
        return NULL;
    if (taking_has(out->format, "avro") || (!out->format.n && avro_defines_type(t->doc, out->node)))
        return "avro";
    if (taking_has(out->format, "protobuf"))
        return "protobuf";
    return taking_is_json_format(out->format) ? format_of_type(type) : NULL;
}

static struct slice protobuf_of(struct taking *t, uint32_t node)
{
    node = taking_unwrap(t, node, NULL);
    if (json_type(t->doc, node) == JSON_STRING)
        return json_string(t->doc, node, &t->out->arena);
    if (node != JSON_NONE)
        taking_note(t, node, true, "a Protobuf schema must be a string or a .proto file");
    return SLICE_LIT("");
}

static struct slice schema_text(struct taking *t, const char *format,
                                const struct taking_schema *schema, size_t n, bool own)
{
    if (strcmp(format, "avro") == 0)
        return taking_avro(t, schema, n);
    if (strcmp(format, "protobuf") != 0)
        return taking_json(t, schema, n, own);
    struct slice text = protobuf_of(t, schema[0].node);
    for (size_t i = 1; i < n; i++)
        if (!slice_eq(protobuf_of(t, schema[i].node), text))
            taking_note(t, schema[i].node, true,
                        "the messages have different Protobuf schemas, but a topic has only one; "
                        "use one message with a oneof");
    return text;
}

static bool is_format(const char *a, const char *b)
{
    return a == b || (a && b && strcmp(a, b) == 0);
}

static struct values take_value(struct taking *t, struct settings *s, uint32_t channel,
                                const struct taking_message *message, size_t n)
{
    struct taking_schema schema[TAKING_MESSAGES_MAX];
    struct values v = {.format = "bytes", .own = settings_have(s, "value.format")};
    uint32_t without = JSON_NONE;
    size_t found = 0;
    for (size_t i = 0; i < n; i++) {
        const char *format = find_schema(t, &message[i], v.own, &schema[found]);
        if (is_format(format, "bytes")) {
            without = message[i].node;
        } else if (found++ > 0 && !is_format(format, v.format)) {
            taking_note(t, channel, true,
                        "the messages have different formats, but a topic has only one");
            return (struct values){0};
        } else {
            v.format = format;
        }
    }
    if (!v.format)
        taking_note(t, message[0].node, false,
                    "its payload is not imported: values of this type cannot be validated, so any "
                    "bytes are accepted");
    else if (!v.own && found == 0)
        taking_note(t, n ? message[0].node : channel, false,
                    "there is no payload here, so any bytes are accepted");
    else if (found > 0 && without != JSON_NONE)
        taking_note(
            t, without, false,
            "this message has no payload; values must match one of the channel's other messages");
    settings_put_text(s, "value.format", slice_str(v.format ? v.format : "bytes"));
    if (found == 0)
        v.format = NULL;
    if (v.format && !settings_have(s, "value.schema")) {
        v.schema = schema_text(t, v.format, schema, found, v.own);
        settings_put_text(s, "value.schema", v.schema);
    }
    return v;
}

/* Returns NULL if there is no schema to validate examples with, or if it does not compile, which
 * the plan will report. */
static struct schema *compile(const struct values *v, struct slice type)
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

static void take_examples(struct taking *t, struct settings *s, const struct values *v,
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
        uint32_t list = MEMBER(t, &message[k], "examples");
        for (uint32_t i = json_first(t->doc, list); i != JSON_NONE;
             i = json_sibling(t->doc, list, i)) {
            uint32_t example = follow_if_possible(t, i);
            uint32_t payload = follow_if_possible(t, json_get(t->doc, example, "payload"));
            taking_note_others(t, example, known, COUNT(known));
            if (payload == JSON_NONE)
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

/* Returns value.framing according to the message's binding, or NULL if Writ does not support it. */
static const char *framing_of(struct taking *t, const struct taking_message *message)
{
    struct slice place = word_of(t, MEMBER(t, message, "bindings", "kafka", "schemaIdLocation"));
    struct slice how =
        word_of(t, MEMBER(t, message, "bindings", "kafka", "schemaIdPayloadEncoding"));
    if (!place.n && !how.n)
        return "none";
    if (how.n && !slice_eq_str(how, "confluent") && !slice_eq_str(how, "4")) /* ID length */
        return NULL;
    if (slice_eq_str(place, "header"))
        return "header";
    return !place.n || slice_eq_str(place, "payload") ? "confluent" : NULL;
}

/* judged: the values have a schema that a framing could identify. Returns the framing that was
 * set, or NULL. */
static const char *take_framing(struct taking *t, struct settings *s,
                                const struct taking_message *message, size_t n, bool judged)
{
    const char *framing = framing_of(t, message), *why = NULL;
    uint32_t strategy = MEMBER(t, message, "bindings", "kafka", "schemaLookupStrategy");
    if (settings_have(s, "value.framing"))
        return NULL;
    for (size_t i = 0; i < n && !why; i++) {
        const char *other = framing_of(t, &message[i]);
        if (!framing || !other)
            why = "only the framings of Confluent's serializers are supported";
        else if (strcmp(framing, other) != 0)
            why = "the messages differ in this, but a topic has one framing";
    }
    if (!why && strcmp(framing, "none") == 0)
        return NULL;
    if (why || !judged) {
        taking_note(t, message->node, false, "the location of the schema id is not imported: %s",
                    why ? why : "the values have no schema");
        return NULL;
    }
    settings_put_text(s, "value.framing", slice_str(framing));
    if (strategy != JSON_NONE && !slice_starts(word_of(t, strategy), SLICE_LIT("TopicName")) &&
        !slice_starts(word_of(t, strategy), SLICE_LIT("TopicId")))
        taking_note(t, strategy, false,
                    "schemaLookupStrategy is not imported: the subject is named after the topic");
    return framing;
}

struct key {
    uint32_t node;      /* JSON_NONE: the message defines no key */
    const char *format; /* key.format; NULL: any bytes */
    struct slice schema;
};

/* The binding has no schemaFormat of its own: the key of an Avro message may be Avro. */
static bool is_avro_key(struct taking *t, uint32_t key, const struct values *v)
{
    static const char *const types[] = {"int", "long", "float", "double", "bytes"};
    bool found = json_type(t->doc, key) == JSON_STRING || json_type(t->doc, key) == JSON_ARRAY ||
                 json_get(t->doc, key, "logicalType") != JSON_NONE;
    for (size_t i = 0; i < COUNT(types); i++)
        found |= slice_eq_str(taking_text(t, key, "type"), types[i]);
    return avro_defines_type(t->doc, key) || (found && is_format(v->format, "avro"));
}

static struct key key_of(struct taking *t, const struct taking_message *message,
                         const struct values *v)
{
    struct taking_schema schema = {0};
    schema.node = taking_unwrap(t, MEMBER(t, message, "bindings", "kafka", "key"), &schema.format);
    struct key key = {.node = schema.node};
    struct slice type = taking_text(t, key.node, "type");
    if (key.node == JSON_NONE)
        return key;
    if (taking_has(schema.format, "avro") ||
        (!schema.format.n && !t->options.legacy && is_avro_key(t, key.node, v)))
        key.format = "avro";
    else if (taking_has(schema.format, "protobuf"))
        key.format = "protobuf";
    else if (slice_eq_str(type, "object"))
        key.format = "json";
    if (key.format)
        key.schema = schema_text(t, key.format, &schema, 1, false);
    else if (slice_eq_str(type, "string"))
        key.format = "string";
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
                     size_t n, const struct values *v, const char *framing)
{
    struct key key = {.node = JSON_NONE};
    n = t->options.legacy ? 1 : n;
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
    static const char *const known[] = {"name",     "title",        "summary",     "description",
                                        "payload",  "schemaFormat", "contentType", "headers",
                                        "examples", "bindings",     "messageId",   "traits"};
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < message[i].n; k++)
            taking_note_others(t, message[i].layer[k], known, COUNT(known));
    struct values v = take_value(t, s, channel, message, n);
    if (!n)
        return;
    struct slice name = n == 1 ? word_of(t, MEMBER(t, message, "name")) : SLICE_NULL;
    if (name.n)
        settings_put_text(s, "type", name);
    take_examples(t, s, &v, name, message, n);
    taking_headers(t, s, message, n);
    const char *framing = take_framing(t, s, message, n, v.format != NULL);
    for (size_t i = 0; i < n; i++)
        note_bindings(t, &message[i]);
    take_key(t, s, message, n, &v, framing);
}
