/* Exports a topic's contract as a channel. */
#include "asyncapi/internal.h"

#include "base/codec.h"
#include "base/json.h"
#include "base/json_read.h"
#include "base/json_value.h"
#include "base/json_write.h"
#include "catalogue/view_defaults.h"
#include "policy/rules/rule_json.h"
#include "policy/stated.h"

struct channel {
    const struct view *view;
    const struct view_topic *topic;
    const struct document *document;
    const struct contract *contract;
    const struct asyncapi_services *services;
    struct json_writer *w;
    struct arena arena;
    struct asyncapi_listed listed;
    const struct asyncapi_message *message; /* the one that is being written */
    bool schema_exact;                      /* the schema can be recovered from the payload */
    bool examples_exact;
};

static const char *schema_format(const struct contract *k)
{
    struct slice text = k->value.schema_text;
    switch (k->value.format) {
    case SCHEMA_AVRO:
        return "application/vnd.apache.avro+json;version=1.9.0";
    case SCHEMA_PROTOBUF:
        return memmem(text.p, text.n, "\"proto3\"", 8) || memmem(text.p, text.n, "'proto3'", 8)
                   ? "application/vnd.google.protobuf;version=3"
                   : "application/vnd.google.protobuf;version=2";
    case SCHEMA_JSON:
    case SCHEMA_MSGPACK:
        return memmem(text.p, text.n, "json-schema.org/draft-07/", 25)
                   ? "application/schema+json;version=draft-07"
                   : "application/schema+json;version=2020-12";
    case SCHEMA_BYTES:
        break;
    }
    return NULL;
}

static const char *content_type(enum schema_format f)
{
    static const char *const types[] = {
        [SCHEMA_BYTES] = "application/octet-stream",   [SCHEMA_JSON] = "application/json",
        [SCHEMA_AVRO] = "application/vnd.apache.avro", [SCHEMA_PROTOBUF] = "application/x-protobuf",
        [SCHEMA_MSGPACK] = "application/vnd.msgpack",
    };
    return types[f];
}

static bool has_several(const struct channel *c)
{
    return c->listed.n > 1;
}

/* Several JSON messages share definitions, so their payloads refer into the whole schema. */
static void put_shared_schema(struct channel *c)
{
    const struct contract *k = c->contract;
    struct bytes text = {0};
    if (!has_several(c) || k->value.format == SCHEMA_AVRO || c->message->file.n)
        return;
    json_name(c->w, SHARED_SCHEMA);
    if (k->value.format == SCHEMA_PROTOBUF) {
        json_put_string(c->w, k->value.schema_text);
        return;
    }
    const char *place = asyncapi_schema_place(k, &c->listed, &c->arena);
    (void)asyncapi_embed(k->value.schema_text, slice_str(place), &text);
    json_put_raw(c->w, bytes_slice(&text));
    bytes_free(&text);
}

static void put_part_of_schema(struct channel *c)
{
    const struct contract *k = c->contract;
    struct slice place = c->message->place;
    c->schema_exact = false;
    if (k->value.format == SCHEMA_AVRO) {
        asyncapi_put_avro_record(c->w, k->value.schema_text, place);
        return;
    }
    if (c->message->file.n) {
        json_put_string(c->w, c->message->file);
        return;
    }
    if (!slice_take(&place, "#"))
        place = SLICE_LIT("");
    json_begin_object(c->w);
    json_member_cstr(c->w, "$ref",
                     arena_printf(&c->arena, "#/channels/%.*s/" SHARED_SCHEMA "%.*s",
                                  SLICE_FMT(k->name), SLICE_FMT(place)));
    json_end_object(c->w);
}

static void put_payload(struct channel *c)
{
    const struct contract *k = c->contract;
    const char *format = schema_format(k);
    c->schema_exact = true;
    if (!format)
        return;
    json_name(c->w, "payload");
    json_begin_object(c->w);
    json_member_cstr(c->w, "schemaFormat", format);
    json_name(c->w, "schema");
    if (has_several(c)) {
        put_part_of_schema(c);
    } else if (k->value.format == SCHEMA_PROTOBUF) {
        json_put_string(c->w, k->value.schema_text);
    } else {
        struct bytes text = {0};
        const char *place = asyncapi_schema_place(k, &c->listed, &c->arena);
        c->schema_exact = asyncapi_embed(k->value.schema_text, slice_str(place), &text);
        json_put_raw(c->w, bytes_slice(&text));
        bytes_free(&text);
    }
    json_end_object(c->w);
}

static void put_constant_headers(struct channel *c)
{
    const struct json_doc *doc = &c->listed.doc;
    uint32_t all = c->message->headers;
    for (uint32_t i = json_first(doc, all); i != JSON_NONE; i = json_sibling(doc, all, i + 1)) {
        json_name_slice(c->w, json_string(doc, i, &c->arena));
        json_begin_object(c->w);
        json_member_cstr(c->w, "type", "string");
        json_member_string(c->w, "const", json_string_or_null(doc, i + 1, &c->arena));
        json_end_object(c->w);
    }
}

static void put_header(struct channel *c, struct slice name, const char *description)
{
    struct json_writer *w = c->w;
    if (json_get_slice(&c->listed.doc, c->message->headers, name) != JSON_NONE)
        return;
    json_name_slice(w, name);
    json_begin_object(w);
    json_member_cstr(w, "type", "string");
    if (description)
        json_member_cstr(w, "description", description);
    json_end_object(w);
}

/* Not in `required`, or import would add them to headers.required. */
static void put_cloudevent_id(struct channel *c, const struct contract *k)
{
    static const char *const names[] = {"ce_source", "ce_id"};
    for (size_t n = 0; n < sizeof names / sizeof *names; n++) {
        size_t i = 0;
        while (i < k->headers_required.n && !slice_eq_str(k->headers_required.item[i], names[n]))
            i++;
        if (i == k->headers_required.n)
            put_header(c, slice_str(names[n]),
                       "Required: an event is stored once for each source and id");
    }
}

static void put_headers(struct channel *c)
{
    const struct contract *k = c->contract;
    struct json_writer *w = c->w;
    bool id = k->once.id == ONCE_HEADER, listed = false;
    bool attached = id && slice_eq_str(k->once.header, ATTACHMENT_HEADER);
    if (!k->headers_required.n && !k->signing.required && !id && k->once.id != ONCE_CLOUDEVENT &&
        !attachments_are_allowed(k) && c->message->headers == JSON_NONE)
        return;
    for (size_t i = 0; i < k->headers_required.n; i++) {
        listed |= slice_eq(k->headers_required.item[i], k->once.header);
        attached |= slice_eq_str(k->headers_required.item[i], ATTACHMENT_HEADER);
    }
    json_name(w, "headers");
    json_begin_object(w);
    json_member_cstr(w, "type", "object");
    json_name(w, "required");
    json_begin_array(w);
    for (size_t i = 0; i < k->headers_required.n; i++)
        json_put_string(w, k->headers_required.item[i]);
    if (k->signing.required)
        json_put_cstr(w, ASYNCAPI_SIGNATURE);
    json_end_array(w);
    json_name(w, "properties");
    json_begin_object(w);
    put_constant_headers(c);
    for (size_t i = 0; i < k->headers_required.n; i++)
        put_header(c, k->headers_required.item[i], NULL);
    if (id && !listed) /* not in `required`, or import would add it to headers.required */
        put_header(c, k->once.header,
                   "The record's id (required): a record is stored once, however often it is sent");
    if (k->once.id == ONCE_CLOUDEVENT)
        put_cloudevent_id(c, k);
    if (attachments_are_allowed(k) && !attached)
        put_header(c, SLICE_LIT(ATTACHMENT_HEADER),
                   "The record's attachments, separated by commas: sha256:DIGEST for an object at "
                   "/v1/topics/{topic}/objects/{digest}, or URL#sha256=DIGEST");
    if (k->signing.required)
        put_header(c, SLICE_LIT(ASYNCAPI_SIGNATURE),
                   "The record's signature: a detached JWS with an Ed25519 key");
    json_end_object(w);
    json_end_object(w);
}

static void put_examples(struct channel *c)
{
    const struct name_list *examples = &c->contract->value.examples;
    size_t n = 0;
    c->examples_exact = !has_several(c);     /* an example does not say which message it is */
    for (size_t i = 0; i < examples->n; i++) /* a reader would follow a "$ref" */
        c->examples_exact &= !asyncapi_has_reference(examples->item[i]);
    if (!examples->n || !c->examples_exact)
        return;
    json_name(c->w, "examples");
    json_begin_array(c->w);
    for (; n < examples->n; n++) {
        json_begin_object(c->w);
        json_member_cstr(c->w, "name", arena_printf(&c->arena, "example-%zu", n + 1));
        json_name(c->w, "payload");
        json_put_raw(c->w, examples->item[n]);
        json_end_object(c->w);
    }
    json_end_array(c->w);
}

/* The binding takes JSON Schema, as an object. */
static void put_key(struct channel *c)
{
    const struct contract *k = c->contract;
    struct slice schema = k->key.schema_text;
    if (k->key.format == KEY_STRING || k->key.format == KEY_BYTES) {
        json_name(c->w, "key");
        json_begin_object(c->w);
        json_member_cstr(c->w, "type", "string");
        if (k->key.format == KEY_BYTES)
            json_member_cstr(c->w, "format", "binary");
        json_end_object(c->w);
    } else if ((k->key.format == KEY_JSON || k->key.format == KEY_MSGPACK) &&
               slice_find(schema, '{')) {
        struct bytes text = {0};
        const char *place =
            arena_printf(&c->arena, "/channels/%.*s/messages/%.*s/bindings/kafka/key",
                         SLICE_FMT(k->name), SLICE_FMT(c->message->key));
        (void)asyncapi_embed(schema, slice_str(place), &text); /* x-writ keeps the original */
        json_name(c->w, "key");
        json_put_raw(c->w, bytes_slice(&text));
        bytes_free(&text);
    }
}

static void put_message_binding(struct channel *c)
{
    enum framing framing = c->contract->value.framing;
    json_name(c->w, "bindings");
    json_begin_object(c->w);
    json_name(c->w, "kafka");
    json_begin_object(c->w);
    put_key(c);
    if (framing != FRAMING_NONE) {
        bool payload = framing == FRAMING_CONFLUENT;
        json_member_cstr(c->w, "schemaIdLocation", payload ? "payload" : "header");
        if (payload)
            json_member_cstr(c->w, "schemaIdPayloadEncoding", "confluent");
        json_member_cstr(c->w, "schemaLookupStrategy",
                         has_several(c) && c->contract->value.subjects == SUBJECTS_RECORD
                             ? "TopicRecordNameStrategy"
                             : "TopicNameStrategy");
    }
    json_member_cstr(c->w, "bindingVersion", "0.5.0");
    json_end_object(c->w);
    json_end_object(c->w);
}

static void put_message(struct channel *c)
{
    const struct contract *k = c->contract;
    struct json_writer *w = c->w;
    struct slice name = has_several(c) ? c->message->name : k->type;
    json_name_slice(w, c->message->key);
    json_begin_object(w);
    if (name.n)
        json_member_string(w, "name", name);
    json_member_cstr(w, "contentType", content_type(k->value.format));
    put_payload(c);
    put_headers(c);
    asyncapi_put_correlation_id(w, c->services, k->name);
    put_examples(c);
    put_message_binding(c);
    json_end_object(w);
}

static void put_messages(struct channel *c)
{
    json_name(c->w, "messages");
    json_begin_object(c->w);
    for (size_t i = 0; i < c->listed.n; i++) {
        c->message = &c->listed.message[i];
        put_message(c);
    }
    json_end_object(c->w);
    put_shared_schema(c);
}

static void put_tag(struct channel *c, struct slice name, struct slice value, struct slice about)
{
    json_begin_object(c->w);
    json_member_cstr(c->w, "name",
                     arena_printf(&c->arena, "%.*s:%.*s", SLICE_FMT(name), SLICE_FMT(value)));
    if (about.n) {
        json_member_string(c->w, "description", about);
    }
    json_end_object(c->w);
}

/* The owning team and its contact come first, where tools display them. */
static void put_tags(struct channel *c)
{
    const struct contract *k = c->contract;
    const struct view_document *team = view_document_by_name(c->view, DOCUMENT_TEAM, k->team);
    json_name(c->w, "tags");
    json_begin_array(c->w);
    put_tag(c, SLICE_LIT("team"), k->team, team ? team->document->team.contact : SLICE_NULL);
    for (size_t i = 0; i < k->tag_names.n; i++)
        if (!slice_eq_str(k->tag_names.item[i], "team"))
            put_tag(c, k->tag_names.item[i], k->tag_values.item[i], SLICE_NULL);
    json_end_array(c->w);
}

static void put_bindings(struct channel *c)
{
    static const char *const cleanups[][2] = {
        [CLEANUP_DELETE] = {"delete"},
        [CLEANUP_COMPACT] = {"compact"},
        [CLEANUP_COMPACT_DELETE] = {"compact", "delete"},
    };
    const struct contract *k = c->contract;
    struct json_writer *w = c->w;
    json_name(w, "bindings");
    json_begin_object(w);
    json_name(w, "kafka");
    json_begin_object(w);
    json_member_string(w, "topic", k->name);
    json_member_int(w, "partitions", k->partitions);
    if (!contract_leaves_count(&c->document->topic, "replicas"))
        json_member_int(w, "replicas", k->replicas);
    json_name(w, "topicConfiguration");
    json_begin_object(w);
    json_name(w, "cleanup.policy");
    json_begin_array(w);
    for (size_t i = 0; i < 2 && cleanups[k->retention.cleanup][i]; i++)
        json_put_cstr(w, cleanups[k->retention.cleanup][i]);
    json_end_array(w);
    json_member_int(w, "retention.ms", k->retention.time_ms);
    json_member_int(w, "retention.bytes", k->retention.size_bytes);
    json_end_object(w);
    json_member_cstr(w, "bindingVersion", "0.5.0");
    json_end_object(w);
    json_end_object(w);
}

static bool is_elsewhere(struct slice name)
{
    static const char *const names[] = {"kind",       "name",     "description", "headers",
                                        "partitions", "replicas", "retention"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (slice_eq_str(name, names[i]))
            return true;
    return false;
}

/* The Kafka binding has the rest of `retention`, but no place for these. */
static void put_local_retention(struct json_writer *w, const struct json_doc *doc, uint32_t object)
{
    static const char *const names[] = {"local", "local_bytes"};
    if (json_get(doc, object, names[0]) == JSON_NONE &&
        json_get(doc, object, names[1]) == JSON_NONE)
        return;
    json_name(w, "retention");
    json_begin_object(w);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        uint32_t value = json_get(doc, object, names[i]);
        if (value == JSON_NONE)
            continue;
        json_name(w, names[i]);
        json_put_raw(w, json_verbatim(doc, value));
    }
    json_end_object(w);
}

/* Writes the non-empty members, one or two levels deep. */
static void put_members(struct json_writer *w, const struct json_doc *doc, uint32_t object,
                        bool top)
{
    json_begin_object(w);
    for (uint32_t i = json_first(doc, object); i != JSON_NONE;) {
        uint32_t value = json_sibling(doc, object, i);
        struct slice name = json_raw(doc, i); /* field names have no escapes */
        if (top && slice_eq_str(name, "retention"))
            put_local_retention(w, doc, value);
        bool may_be_empty = !top && slice_eq_str(name, "show"); /* which then hides everything */
        if ((!json_is_empty(doc, value) || may_be_empty) && !(top && is_elsewhere(name))) {
            json_name_slice(w, name);
            if (top && json_type(doc, value) == JSON_OBJECT && !slice_eq_str(name, "tags"))
                put_members(w, doc, value, false);
            else
                json_put_raw(w, json_verbatim(doc, value));
        }
        i = json_sibling(doc, object, value);
    }
    json_end_object(w);
}

/* Writes x-writ: the parts of the contract that appear nowhere else in the channel. */
static void put_rest(struct channel *c)
{
    struct document rest = *c->document; /* shallow copy; never freed */
    struct contract *k = &rest.topic;
    struct bytes text = {0};
    struct json_doc doc = {0};
    bool tags_exact = true;
    for (size_t i = 0; i < k->tag_names.n; i++)
        tags_exact &=
            !slice_find(k->tag_names.item[i], ':') && !slice_eq_str(k->tag_names.item[i], "team");
    if (tags_exact)
        k->tag_names.n = k->tag_values.n = 0;
    if (c->schema_exact)
        k->value.schema_text = SLICE_NULL;
    if (c->examples_exact)
        k->value.examples.n = 0;
    if (!has_several(c))
        k->type = SLICE_NULL;           /* it is the message's name */
    k->defaults = (struct defaults){0}; /* they concern only this cluster */
    if (contract_leaves_count(k, "min_insync_replicas"))
        k->min_insync_replicas = -1; /* unset */
    document_write(&rest, &text);
    json_name(c->w, "x-writ");
    if (!json_parse(&doc, bytes_slice(&text), NULL, NULL))
        put_members(c->w, &doc, 0, true);
    else
        json_put_null(c->w);
    json_free(&doc);
    bytes_free(&text);
}

/* These are not in x-writ, because an import must not copy them into the contract. */
static void put_inherited_rules(struct channel *c)
{
    struct rule_entry rules[POLICY_INHERITED_RULES_MAX];
    size_t n = rules_inherited(c->view->policy, c->view->policies_n, c->topic->name, rules);
    if (n == 0 || n > POLICY_INHERITED_RULES_MAX)
        return;
    json_name(c->w, "x-writ-inherited-rules");
    json_begin_array(c->w);
    rule_entries_write(rules, n, c->w);
    json_end_array(c->w);
}

void asyncapi_put_tags(struct json_writer *w, const struct view *v, const struct contract *k)
{
    struct channel c = {.view = v, .contract = k, .w = w};
    arena_init(&c.arena, 0);
    put_tags(&c);
    arena_free(&c.arena);
}

void asyncapi_put_channel(struct json_writer *w, const struct view *v, const struct view_topic *t,
                          const struct json_doc *deprecations,
                          const struct asyncapi_services *services)
{
    struct channel c = {.view = v, .topic = t, .services = services, .w = w};
    arena_init(&c.arena, 0);
    struct document whole = *view_topic_document(t, &c.arena);
    view_topic_read_stated(c.view, t, &whole.topic);
    c.document = &whole;
    c.contract = &c.document->topic;
    json_begin_object(w);
    json_member_string(w, "address", t->name);
    if (c.contract->description.n) {
        json_member_string(w, "description", c.contract->description);
    }
    asyncapi_list_messages(c.contract, &c.arena, &c.listed);
    put_messages(&c);
    put_tags(&c);
    asyncapi_put_deprecation(w, c.contract, deprecations);
    put_bindings(&c);
    put_rest(&c);
    put_inherited_rules(&c);
    json_end_object(w);
    json_free(&c.listed.doc);
    arena_free(&c.arena);
}
