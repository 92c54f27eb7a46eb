/* The request bodies of the produce routes of Confluent's REST Proxy, versions 2 and 3. */
#include "events/send/members.h"

#include "base/text_encoding.h"
#include "catalogue/schemas/subjects.h"

#include <math.h>

enum proxy_type {
    PROXY_BINARY,
    PROXY_JSON,
    PROXY_AVRO,
    PROXY_JSONSCHEMA,
    PROXY_PROTOBUF,
    PROXY_STRING,
    PROXY_TYPES
};

static const struct {
    const char *name, *media_type;
} types[PROXY_TYPES] = {
    [PROXY_BINARY] = {"BINARY", "application/vnd.kafka.binary"},
    [PROXY_JSON] = {"JSON", "application/vnd.kafka.json"},
    [PROXY_AVRO] = {"AVRO", "application/vnd.kafka.avro"},
    [PROXY_JSONSCHEMA] = {"JSONSCHEMA", "application/vnd.kafka.jsonschema"},
    [PROXY_PROTOBUF] = {"PROTOBUF", "application/vnd.kafka.protobuf"},
    [PROXY_STRING] = {"STRING", NULL},
};

/* Null and numbers below 1 name no schema; clients send them for a field that is not set. */
static bool is_schema_id(const struct json_doc *doc, uint32_t node)
{
    int64_t id;
    return json_type(doc, node) == JSON_NULL ||
           (json_int64(doc, node, &id) && id >= INT32_MIN && id <= INT32_MAX);
}

/* The members of each kind of object. The first one holds the data. */
static const char *const v2_body_members[] = {"records",      "key_schema",      "key_schema_id",
                                              "value_schema", "value_schema_id", NULL};
static const char *const v2_members[] = {"value", "key", "partition", "headers", NULL};
static const char *const v3_members[] = {"value",   "key",       "partition_id",
                                         "headers", "timestamp", NULL};
static const char *const v3_data_members[] = {
    "data",      "type",           "subject", "subject_name_strategy",
    "schema_id", "schema_version", "schema",  NULL};

static struct send_data data_of(struct send_parser *p, struct send_record *r, uint32_t object,
                                const char *member, enum proxy_type type, uint32_t id_node)
{
    const struct json_doc *doc = &p->doc;
    uint32_t node = json_get(doc, object, member);
    struct send_data data = {.type = types[type].name};
    int64_t id;
    if (json_type(doc, node) == JSON_NULL)
        return data;
    if (type == PROXY_BINARY) {
        data.bytes = send_member_base64(p, r, object, member);
    } else if (type == PROXY_STRING && json_type(doc, node) == JSON_STRING) {
        data.bytes = json_string(doc, node, p->arena);
    } else if (type == PROXY_STRING) {
        send_fail_member(p, r, member, "a string if the type is STRING");
    } else {
        data.bytes = json_verbatim(doc, node);
        data.form = type == PROXY_JSON ? FORM_JSON : FORM_SCHEMA;
        if (json_int64(doc, id_node, &id) && id > 0 && id <= INT32_MAX)
            data.schema_id = (int32_t)id;
    }
    return data;
}

static void take_headers(struct send_parser *p, struct send_record *r, uint32_t record,
                         const char *name_member)
{
    static const char what[] = "an array of objects with a name and a value";
    const char *const known[] = {"value", name_member, NULL};
    const struct json_doc *doc = &p->doc;
    uint32_t list = json_get(doc, record, "headers");
    if (json_type(doc, list) != JSON_ARRAY) {
        if (json_type(doc, list) != JSON_NULL)
            send_fail_member(p, r, "headers", what);
        return;
    }
    for (uint32_t i = json_first(doc, list); i != JSON_NONE && r->state == SEND_WAITING;
         i = json_sibling(doc, list, i)) {
        uint32_t name = json_get(doc, i, name_member);
        send_fail_if_ambiguous(p, r, i, known);
        send_fail_if_misplaced(p, r, i, known);
        if (json_type(doc, name) == JSON_STRING)
            send_add_header(p, r, json_string(doc, name, p->arena),
                            send_member_base64(p, r, i, "value"));
        else
            send_fail_member(p, r, "headers", what);
    }
}

/* Returns PROXY_TYPES for an unknown media type. Version 1 has the same request body. */
static enum proxy_type v2_type(struct slice media_type)
{
    enum { SUFFIX_BYTES = sizeof ".v2+json" - 1 };
    if (media_type.n < SUFFIX_BYTES)
        return PROXY_TYPES;
    struct slice stem = slice_of(media_type.p, media_type.n - SUFFIX_BYTES);
    struct slice suffix = slice_of(stem.p + stem.n, SUFFIX_BYTES);
    if (!slice_eq_str(suffix, ".v2+json") && !slice_eq_str(suffix, ".v1+json"))
        return PROXY_TYPES;
    for (enum proxy_type type = PROXY_BINARY; type < PROXY_STRING; type++)
        if (slice_eq_str(stem, types[type].media_type))
            return type;
    return slice_eq_str(stem, "application/vnd.kafka") ? PROXY_BINARY : PROXY_TYPES;
}

bool send_may_name_schema(const struct send_input *in)
{
    return in->dialect == SEND_PROXY_V3 ||
           (in->dialect == SEND_PROXY_V2 && v2_type(in->media_type) > PROXY_JSON);
}

static void v2_record(struct send_parser *p, struct send_record *r, uint32_t object)
{
    const struct json_doc *doc = &p->doc;
    enum proxy_type type = v2_type(p->in->media_type);
    r->key = data_of(p, r, object, "key", type, json_get(doc, 0, "key_schema_id"));
    r->value = data_of(p, r, object, "value", type, json_get(doc, 0, "value_schema_id"));
    r->key.schema_text = p->schema_text[1];
    r->value.schema_text = p->schema_text[0];
    take_headers(p, r, object, "key"); /* as Strimzi's bridge accepts them */
    if (p->defaults.partition < 0)
        send_member_partition(p, r, object, "partition");
}

bool send_parse_proxy_v2(struct send_parser *p)
{
    enum { BODY_MEMBERS_MAX = 16 }; /* each record looks some of them up */
    if (v2_type(p->in->media_type) == PROXY_TYPES)
        return send_reject(
            p->request, 415, "media-type.unsupported",
            "Content-Type must be application/vnd.kafka.FORMAT.v2+json, where FORMAT "
            "is json, binary, avro, jsonschema or protobuf");
    if (!send_parse_body(p))
        return false;
    if (json_type(&p->doc, 0) != JSON_OBJECT || p->doc.node[0].count > BODY_MEMBERS_MAX)
        return send_reject(p->request, 422, "body.invalid",
                           "the body must be an object with \"records\"");
    if (send_is_ambiguous(&p->doc, 0, v2_body_members))
        return send_reject(p->request, 422, "body.invalid", "the body has the same member twice");
    if (!is_schema_id(&p->doc, json_get(&p->doc, 0, "key_schema_id")) ||
        !is_schema_id(&p->doc, json_get(&p->doc, 0, "value_schema_id")))
        return send_reject(p->request, 422, "body.invalid",
                           "\"key_schema_id\" and \"value_schema_id\" must be 32-bit integers");
    p->schema_text[0] = json_string(&p->doc, json_get(&p->doc, 0, "value_schema"), p->arena);
    p->schema_text[1] = json_string(&p->doc, json_get(&p->doc, 0, "key_schema"), p->arena);
    uint32_t list = json_get(&p->doc, 0, "records");
    for (uint32_t i = json_first(&p->doc, list); i != JSON_NONE;
         i = json_sibling(&p->doc, list, i)) {
        const char *why = send_misplaced_data(p, i, v2_members);
        if (why)
            return send_reject(p->request, 422, "body.invalid", "%s", why);
    }
    return send_read_records(p, list, v2_record);
}

static struct send_data v3_data(struct send_parser *p, struct send_record *r, uint32_t record,
                                const char *member)
{
    const struct json_doc *doc = &p->doc;
    uint32_t object = json_get(doc, record, member);
    if (json_type(doc, object) != JSON_OBJECT) {
        if (json_type(doc, object) != JSON_NULL)
            send_fail_member(p, r, member, "an object with type and data");
        return (struct send_data){0};
    }
    send_fail_if_ambiguous(p, r, object, v3_data_members);
    send_fail_if_misplaced(p, r, object, v3_data_members);
    uint32_t name = json_get(doc, object, "type"), id = json_get(doc, object, "schema_id");
    if (!is_schema_id(doc, id)) {
        send_fail_member(p, r, "schema_id", "a 32-bit integer");
        return (struct send_data){0};
    }
    if (json_type(doc, name) == JSON_NULL) { /* the contract or the schema determines the type */
        struct send_data data = data_of(p, r, object, "data", PROXY_AVRO, id);
        data.type = NULL;
        return data;
    }
    for (enum proxy_type type = PROXY_BINARY; type < PROXY_TYPES; type++)
        if (slice_eq_nocase(json_raw(doc, name), slice_str(types[type].name)))
            return data_of(p, r, object, "data", type, id);
    send_fail_member(p, r, "type", "BINARY, JSON, STRING, AVRO, JSONSCHEMA or PROTOBUF");
    return (struct send_data){0};
}

/* Notes the schema that the object gives as text, or as a version of the topic's own subject. */
static void v3_schema(struct send_parser *p, uint32_t object, bool is_key, struct send_data *data)
{
    const struct json_doc *doc = &p->doc;
    const struct contract *c = p->in->topic->contract;
    int64_t version;
    if (!c || (is_key ? c->key.format != KEY_AVRO : c->value.format != SCHEMA_AVRO))
        return;
    data->schema_text = json_string(doc, json_get(doc, object, "schema"), p->arena);
    if (!json_int64(doc, json_get(doc, object, "schema_version"), &version))
        return;
    const struct view_subject *s = view_topic_subject(p->in->view, p->in->topic, is_key);
    uint32_t name = json_get(doc, object, "subject");
    if (!s || (json_type(doc, name) != JSON_NULL && !json_string_is(doc, name, s->name)))
        return;
    for (size_t i = 0; i < s->versions_n; i++)
        if (s->version[i].version == version)
            data->version_id = s->version[i].schema->id;
}

/* To Confluent's proxy, a number counts seconds. An integer counts milliseconds, unless it has ten
 * digits: the years 2001 to 2286, which would be early 1970. */
static void v3_time(struct send_parser *p, struct send_record *r, uint32_t object)
{
    uint32_t node = json_get(&p->doc, object, "timestamp");
    int64_t integer;
    double seconds, seconds_min = json_int64(&p->doc, node, &integer) ? 1e9 : 0;
    if (json_double(&p->doc, node, &seconds) && seconds >= seconds_min && seconds < 1e10)
        /* Rounding to microseconds first removes the error of the binary fraction. */
        r->time_ms = (int64_t)round(seconds * 1e6) / 1000;
    else
        send_member_time(p, r, object, "timestamp");
}

static void v3_record(struct send_parser *p, struct send_record *r, uint32_t object)
{
    send_fail_if_misplaced(p, r, object, v3_members);
    r->key = v3_data(p, r, object, "key");
    r->value = v3_data(p, r, object, "value");
    if (r->key.form == FORM_SCHEMA)
        v3_schema(p, json_get(&p->doc, object, "key"), true, &r->key);
    if (r->value.form == FORM_SCHEMA)
        v3_schema(p, json_get(&p->doc, object, "value"), false, &r->value);
    take_headers(p, r, object, "name");
    send_member_partition(p, r, object, "partition_id");
    v3_time(p, r, object);
}

/* Returns the length of the object with which the text begins, or all of it if there is none. */
static size_t object_bytes(struct slice text)
{
    size_t depth = 0;
    bool in_string = false;
    for (size_t i = 0; text.p[0] == '{' && i < text.n; i++) {
        uint8_t c = text.p[i];
        if (in_string && c == '\\')
            i++;
        else if (c == '"')
            in_string = !in_string;
        else if (!in_string && c == '{')
            depth++;
        else if (!in_string && c == '}' && --depth == 0)
            return i + 1;
    }
    return text.n;
}

bool send_parse_proxy_v3(struct send_parser *p)
{
    (void)text_take_mark(&p->body);
    struct slice rest = p->body;
    if (!send_is_json_type(p->in->media_type))
        return send_reject(p->request, 415, "media-type.unsupported",
                           "Content-Type must be application/json");
    while (rest.n > 0) {
        size_t n = 1;
        if (!slice_find(SLICE_LIT(" \t\r\n"), (char)rest.p[0])) {
            n = object_bytes(rest);
            if (!send_read_text(p, slice_of(rest.p, n), v3_record))
                return false;
        }
        rest = slice_of(rest.p + n, rest.n - n);
    }
    return p->request->records_n > 0 ||
           send_reject(p->request, 422, "body.invalid", "the body has no record");
}
