/* Messages of a channel: what a record's value, key and headers are. A topic has one type; several
 * messages become a schema that takes each of them. */
#include "asyncapi/settings.h"
#include "asyncapi/taking.h"

enum { EXAMPLES_MAX = 16 };

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))
#define DRAFT_7  "http://json-schema.org/draft-07/schema#"

struct kind {
    const char *format; /* value.format */
    const char *dialect;
};

static bool has(struct slice text, const char *word)
{
    return text.n && memmem(text.p, text.n, word, strlen(word)) != NULL;
}

/* Later traits count more than earlier ones; the message itself counts most in AsyncAPI 3, and
 * least in 2. */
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

/* What stands at a path of names that ends with NULL, as if the traits were merged into the
 * message: objects member by member, lists as a whole (RFC 7386). */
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

/* A text, or a number as it is written. */
static struct slice word_of(struct taking *t, uint32_t node)
{
    if (json_type(t->doc, node) == JSON_NUMBER)
        return json_raw(t->doc, node);
    return json_type(t->doc, node) == JSON_STRING ? json_string(t->doc, node, &t->out->arena)
                                                  : SLICE_NULL;
}

/* The format of values without a schema, or under a JSON Schema. */
static const char *format_of_type(struct slice type)
{
    if (!type.n || has(type, "json"))
        return "json";
    return has(type, "msgpack") ? "msgpack" : NULL;
}

/* Where the schema stands, and what it is. format NULL: of no kind that Writ judges. */
static uint32_t find_schema(struct taking *t, const struct taking_message *message,
                            struct kind *kind)
{
    struct slice type = word_of(t, MEMBER(t, message, "contentType"));
    struct slice format = word_of(t, MEMBER(t, message, "schemaFormat")); /* AsyncAPI 2 */
    uint32_t payload = taking_follow(t, json_get(t->doc, message->node, "payload"));
    uint32_t inner = json_get(t->doc, payload, "schema");
    if (!type.n)
        type = taking_text(t, 0, "defaultContentType");
    if (inner != JSON_NONE && taking_text(t, payload, "schemaFormat").n) {
        format = taking_text(t, payload, "schemaFormat");
        payload = inner;
    }
    *kind = (struct kind){.dialect = has(format, "2020-12") ? NULL : DRAFT_7};
    if (payload == JSON_NONE)
        kind->format = "bytes";
    else if (has(format, "avro"))
        kind->format = "avro";
    else if (has(format, "protobuf"))
        kind->format = "protobuf";
    else if (!format.n || has(format, "application/schema") || has(format, "aai.asyncapi"))
        kind->format = format_of_type(type);
    return payload;
}

/* False: the values have no schema. */
static bool take_value(struct taking *t, struct settings *s, uint32_t channel,
                       const struct taking_message *message, size_t n)
{
    uint32_t schema[TAKING_MESSAGES_MAX];
    struct kind kind = {.format = "bytes"}, other;
    bool own = settings_have(s, "value.format");
    for (size_t i = 0; i < n; i++) {
        schema[i] = find_schema(t, &message[i], i ? &other : &kind);
        if (i && (!kind.format || !other.format || strcmp(kind.format, other.format) != 0 ||
                  strcmp(kind.format, "protobuf") == 0)) {
            taking_note(t, channel, true,
                        "the messages have different formats, but a topic has only one");
            return false;
        }
    }
    if (!kind.format)
        taking_note(t, message[0].node, false,
                    "its payload is not imported: values of this type cannot be validated, so any "
                    "bytes are accepted");
    else if (!own && strcmp(kind.format, "bytes") == 0)
        taking_note(t, n ? message[0].node : channel, false,
                    "there is no payload here, so any bytes are accepted");
    const char *format = kind.format ? kind.format : "bytes";
    settings_put_text(s, "value.format", slice_str(format));
    if (strcmp(format, "bytes") == 0)
        return false;
    if (strcmp(format, "protobuf") == 0)
        settings_put_node(s, "value.schema", t->doc, taking_foreign(t, schema[0]));
    else if (!settings_have(s, "value.schema"))
        settings_put_text(s, "value.schema",
                          strcmp(format, "avro") == 0
                              ? taking_avro(t, schema, n)
                              : taking_schema(t, schema, n, own ? NULL : kind.dialect));
    return true;
}

static void take_examples(struct taking *t, struct settings *s,
                          const struct taking_message *message, size_t n)
{
    static const char *const known[] = {"name", "summary", "payload"};
    struct bytes text = {0};
    struct json_writer w;
    size_t found = 0;
    json_writer_init(&w, &text);
    json_begin_array(&w);
    for (size_t k = 0; k < n; k++) {
        uint32_t list = MEMBER(t, &message[k], "examples");
        for (uint32_t i = json_first(t->doc, list); i != JSON_NONE;
             i = json_sibling(t->doc, list, i)) {
            uint32_t payload = json_get(t->doc, i, "payload");
            taking_note_others(t, i, known, COUNT(known));
            if (payload == JSON_NONE)
                continue;
            if (found++ == EXAMPLES_MAX)
                taking_note(t, i, false, "only %d of the examples are imported", EXAMPLES_MAX);
            if (found > EXAMPLES_MAX)
                continue;
            struct slice raw = json_raw(t->doc, payload);
            if (json_type(t->doc, payload) == JSON_STRING)
                raw = slice_of(raw.p - 1, raw.n + 2);
            json_put_string(&w, raw);
        }
    }
    json_end_array(&w);
    if (found)
        settings_put(s, "value.examples", bytes_slice(&text));
    bytes_free(&text);
}

/* Does a header's schema ask for more than a text? */
static bool is_plain(struct taking *t, uint32_t schema)
{
    static const char *const known[] = {"type", "description", "title"};
    for (uint32_t i = json_first(t->doc, schema); i != JSON_NONE;) {
        struct slice name = json_string(t->doc, i, &t->out->arena);
        bool found = false;
        for (size_t k = 0; k < COUNT(known); k++)
            found |= slice_eq_str(name, known[k]);
        if (!found)
            return false;
        i = json_sibling(t->doc, schema, json_sibling(t->doc, schema, i));
    }
    return true;
}

static bool is_required(struct taking *t, const struct taking_message *message, struct slice name)
{
    uint32_t list = MEMBER(t, message, "headers", "required");
    for (uint32_t i = json_first(t->doc, list); i != JSON_NONE; i = json_sibling(t->doc, list, i))
        if (json_type(t->doc, i) == JSON_STRING && json_string_is(t->doc, i, name))
            return true;
    return false;
}

/* Names the headers of which one of the message's layers says more than can be taken over. */
static void note_headers(struct taking *t, const struct taking_message *message, uint32_t layer)
{
    uint32_t headers = taking_follow(t, json_get(t->doc, layer, "headers"));
    uint32_t all = json_get(t->doc, headers, "properties");
    if (json_type(t->doc, all) != JSON_OBJECT)
        return;
    for (uint32_t i = json_first(t->doc, all); i != JSON_NONE;) {
        uint32_t value = json_sibling(t->doc, all, i);
        if (!is_required(t, message, json_string(t->doc, i, &t->out->arena)) ||
            !is_plain(t, taking_follow(t, value)))
            taking_note(t, i, false,
                        "only whether a header is required is imported, not its schema");
        i = json_sibling(t->doc, all, value);
    }
}

/* The headers that all messages require. */
static void take_headers(struct taking *t, struct settings *s, const struct taking_message *message,
                         size_t n)
{
    uint32_t list = MEMBER(t, message, "headers", "required");
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_array(&w);
    for (uint32_t i = json_first(t->doc, list); i != JSON_NONE; i = json_sibling(t->doc, list, i)) {
        struct slice name = json_string(t->doc, i, &t->out->arena);
        bool required = true;
        for (size_t k = 1; k < n && required; k++)
            required = is_required(t, &message[k], name);
        if (slice_eq_str(name, ASYNCAPI_SIGNATURE))
            settings_put_bool(s, "signing.required", required);
        else if (required)
            json_put_string(&w, name);
    }
    json_end_array(&w);
    if (text.n > 2)
        settings_put(s, "headers.required", bytes_slice(&text));
    bytes_free(&text);
    for (size_t i = 0; i < message->n; i++)
        note_headers(t, message, message->layer[i]);
}

/* value.framing as the message's binding has it; NULL: a way that Writ does not know. */
static const char *framing_of(struct taking *t, const struct taking_message *message)
{
    struct slice place = word_of(t, MEMBER(t, message, "bindings", "kafka", "schemaIdLocation"));
    struct slice how =
        word_of(t, MEMBER(t, message, "bindings", "kafka", "schemaIdPayloadEncoding"));
    if (!place.n && !how.n)
        return "none";
    if (how.n && !slice_eq_str(how, "confluent") && !slice_eq_str(how, "4")) /* bytes of the id */
        return NULL;
    if (slice_eq_str(place, "header"))
        return "header";
    return !place.n || slice_eq_str(place, "payload") ? "confluent" : NULL;
}

/* judged: the values have a schema that they could name. */
static void take_framing(struct taking *t, struct settings *s, const struct taking_message *message,
                         size_t n, bool judged)
{
    const char *framing = framing_of(t, message), *why = NULL;
    uint32_t strategy = MEMBER(t, message, "bindings", "kafka", "schemaLookupStrategy");
    if (settings_have(s, "value.framing"))
        return;
    for (size_t i = 0; i < n && !why; i++) {
        const char *other = framing_of(t, &message[i]);
        if (!framing || !other)
            why = "only the framings of Confluent's serializers are supported";
        else if (strcmp(framing, other) != 0)
            why = "the messages differ in this, but a topic has one framing";
    }
    if (!why && strcmp(framing, "none") == 0)
        return;
    if (why || !judged) {
        taking_note(t, message->node, false, "the location of the schema id is not imported: %s",
                    why ? why : "the values have no schema");
        return;
    }
    settings_put_text(s, "value.framing", slice_str(framing));
    if (strategy != JSON_NONE && !slice_starts(word_of(t, strategy), SLICE_LIT("TopicName")) &&
        !slice_starts(word_of(t, strategy), SLICE_LIT("TopicId")))
        taking_note(t, strategy, false,
                    "schemaLookupStrategy is not imported: the subject is named after the topic");
}

static void take_key(struct taking *t, struct settings *s, const struct taking_message *message)
{
    static const char *const known[] = {"key", "bindingVersion", "schemaIdLocation",
                                        "schemaIdPayloadEncoding", "schemaLookupStrategy"};
    uint32_t key = taking_follow(t, MEMBER(t, message, "bindings", "kafka", "key"));
    for (size_t i = 0; i < message->n; i++) {
        uint32_t bindings = taking_follow(t, json_get(t->doc, message->layer[i], "bindings"));
        uint32_t kafka = taking_follow(t, json_get(t->doc, bindings, "kafka"));
        taking_note_others(t, kafka, known, COUNT(known));
    }
    if (key == JSON_NONE || settings_have(s, "key.format"))
        return;
    if (slice_eq_str(taking_text(t, key, "type"), "object")) {
        settings_put_text(s, "key.format", SLICE_LIT("json"));
        settings_put_text(s, "key.schema", taking_schema(t, &key, 1, DRAFT_7));
        return;
    }
    if (slice_eq_str(taking_text(t, key, "type"), "string"))
        settings_put_text(s, "key.format", SLICE_LIT("string"));
    if (!is_plain(t, key) || !slice_eq_str(taking_text(t, key, "type"), "string"))
        taking_note(t, key, false, "only the key's string type can be imported");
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
    bool judged = take_value(t, s, channel, message, n);
    if (!n)
        return;
    struct slice name = word_of(t, MEMBER(t, message, "name"));
    if (n == 1 && name.n)
        settings_put_text(s, "type", name);
    take_examples(t, s, message, n);
    take_headers(t, s, message, n);
    take_framing(t, s, message, n, judged);
    take_key(t, s, message);
}
