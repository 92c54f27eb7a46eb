/* CloudEvents 1.0 in the binary, structured and batch modes of the HTTP binding. Every event is
 * stored in the binary mode of the Kafka binding, so that the contract's schema applies to its
 * data. */
#include "events/send/parse.h"

#include "base/codec.h"
#include "base/text_encoding.h"

#define STRUCTURED_TYPE "application/cloudevents+json"
#define BATCH_TYPE      "application/cloudevents-batch+json"
#define INVALID         "cloudevent.invalid"

enum { PREFIX_BYTES = 3, NAME_MAX_BYTES = 64 };

static bool is_attribute_field(const struct wire_record_header *field)
{
    return slice_starts(field->key, SLICE_LIT("ce-"));
}

bool send_is_cloudevent(const struct send_parser *p)
{
    for (size_t i = 0; i < p->in->fields_n; i++)
        if (is_attribute_field(&p->in->field[i]))
            return true;
    return slice_starts(p->in->media_type, SLICE_LIT("application/cloudevents"));
}

static bool is_attribute_name(struct slice name)
{
    for (size_t i = 0; i < name.n; i++)
        if ((name.p[i] < 'a' || name.p[i] > 'z') && (name.p[i] < '0' || name.p[i] > '9'))
            return false;
    return name.n > 0 && name.n <= NAME_MAX_BYTES;
}

static void add_attribute(struct send_parser *p, struct send_record *r, struct slice name,
                          struct slice value)
{
    if (!is_attribute_name(name)) {
        name.n = name.n < NAME_MAX_BYTES ? name.n : NAME_MAX_BYTES;
        send_fail(p, r, INVALID, name,
                  "the name of an attribute must be 1 to %d lower-case letters and digits",
                  NAME_MAX_BYTES);
        return;
    }
    struct slice header = slice_eq_str(name, "datacontenttype")
                              ? SLICE_LIT("content-type")
                              : slice_str(arena_printf(p->arena, "ce_%.*s", SLICE_FMT(name)));
    if (send_find_header(r, header))
        send_fail(p, r, INVALID, name, "the attribute is given twice");
    else if (!utf8_valid(value))
        send_fail(p, r, INVALID, name,
                  "the attribute is not UTF-8 text; in an HTTP field, percent-encode its UTF-8 "
                  "bytes, as in Z%%C3%%BCrich, or send the event in the structured mode");
    else
        send_add_header(p, r, header, value);
}

static struct slice header_value(const struct send_record *r, const char *name)
{
    const struct wire_record_header *h = send_find_header(r, slice_str(name));
    return h ? h->value : SLICE_NULL;
}

static void finish_event(struct send_parser *p, struct send_record *r)
{
    static const char *const required[] = {"ce_specversion", "ce_id", "ce_source", "ce_type"};
    struct slice version = header_value(r, "ce_specversion"), time = header_value(r, "ce_time");
    struct slice key = header_value(r, "ce_partitionkey");
    int64_t ms;
    for (size_t i = 0; i < sizeof required / sizeof *required; i++)
        if (header_value(r, required[i]).n == 0)
            send_fail(p, r, INVALID, slice_str(required[i] + PREFIX_BYTES),
                      "a CloudEvent must have the attribute %s", required[i] + PREFIX_BYTES);
    if (!slice_eq_str(version, "1.0"))
        send_fail(p, r, INVALID, SLICE_LIT("specversion"),
                  "only version 1.0 of CloudEvents is supported");
    if (time.p && !time_parse(time, &ms))
        send_fail(p, r, INVALID, SLICE_LIT("time"), "must be a time such as 2026-01-31T09:30:00Z");
    if (key.p && !r->key.bytes.p)
        r->key = (struct send_data){.bytes = key, .form = FORM_TEXT};
}

/* The binding requires receivers to undo HTTP's quoting, and then percent-encoding once. */
static struct slice field_text(struct send_parser *p, struct slice value)
{
    if (value.n >= 2 && value.p[0] == '"' && value.p[value.n - 1] == '"') {
        uint8_t *text = arena_alloc(p->arena, value.n);
        size_t n = 0;
        for (size_t i = 1; i + 1 < value.n; i++) {
            i += value.p[i] == '\\' && i + 2 < value.n;
            text[n++] = value.p[i];
        }
        value = slice_of(text, n);
    }
    return percent_decode(value, false, p->arena);
}

static bool has_value_schema(const struct send_parser *p)
{
    const struct contract *c = p->in->topic->contract;
    return c && c->value.format != SCHEMA_BYTES;
}

/* Bytes that are already encoded or framed stay as they are, whatever type they declare. Short
 * binary values can look like JSON, so without a type only an object with members counts. */
static bool holds_json(struct slice data, struct slice type)
{
    static const struct json_limits data_limits = {
        .max_depth = SEND_DEPTH_MAX, .max_nodes = SEND_JSON_VALUES_MAX, .allow_duplicates = true};
    struct json_doc doc = {0};
    bool holds = (type.p ? send_is_json_type(type) : slice_starts(data, SLICE_LIT("{"))) &&
                 json_parse(&doc, data, &data_limits, NULL) == 0 && (type.p || doc.n > 1);
    json_free(&doc);
    return holds;
}

static bool parse_binary(struct send_parser *p)
{
    struct slice type = send_field(p, "content-type");
    struct send_record *r = send_add_record(p);
    for (size_t i = 0; i < p->in->fields_n; i++) {
        const struct wire_record_header *f = &p->in->field[i];
        if (is_attribute_field(f) && !(type.p && slice_eq_str(f->key, "ce-datacontenttype")))
            add_attribute(p, r, slice_of(f->key.p + PREFIX_BYTES, f->key.n - PREFIX_BYTES),
                          field_text(p, f->value));
    }
    if (type.n > 0)
        add_attribute(p, r, SLICE_LIT("datacontenttype"), type);
    type = header_value(r, "content-type");
    bool converts = has_value_schema(p) && (!type.p || send_is_json_type(type));
    if (converts && p->body.n > 3) /* an empty body would be a tombstone */
        (void)text_take_mark(&p->body);
    if (p->body.n > 0)
        r->value = (struct send_data){.bytes = p->body, .form = converts ? FORM_JSON : FORM_BYTES};
    finish_event(p, r);
    return true;
}

static void take_data(struct send_parser *p, struct send_record *r, uint32_t object)
{
    const struct json_doc *doc = &p->doc;
    uint32_t data = json_get(doc, object, "data");
    struct slice type = header_value(r, "content-type");
    r->value.bytes = send_member_base64(p, r, object, "data_base64");
    if (r->value.bytes.n > 0 && has_value_schema(p) && holds_json(r->value.bytes, type))
        r->value.form = FORM_JSON;
    if (json_type(doc, data) == JSON_NULL)
        return;
    if (r->value.bytes.p)
        send_fail(p, r, INVALID, SLICE_LIT("data"), "an event has data or data_base64, not both");
    if (type.p && !send_is_json_type(type) && json_type(doc, data) == JSON_STRING)
        r->value.bytes = json_string(doc, data, p->arena);
    else
        r->value = (struct send_data){.bytes = json_verbatim(doc, data), .form = FORM_JSON};
    if (!type.p)
        add_attribute(p, r, SLICE_LIT("datacontenttype"), SLICE_LIT("application/json"));
}

static void structured_event(struct send_parser *p, struct send_record *r, uint32_t object)
{
    const struct json_doc *doc = &p->doc;
    for (uint32_t i = json_first(doc, object); i != JSON_NONE && r->state == SEND_WAITING;
         i = json_sibling(doc, object, i)) {
        struct slice name = json_string(doc, i, p->arena);
        i = json_sibling(doc, object, i);
        enum json_type type = json_type(doc, i);
        if (type == JSON_NULL || slice_eq_str(name, "data") || slice_eq_str(name, "data_base64"))
            continue;
        add_attribute(p, r, name,
                      type == JSON_STRING ? json_string(doc, i, p->arena) : json_raw(doc, i));
        if (type == JSON_ARRAY || type == JSON_OBJECT)
            send_fail(p, r, INVALID, name, "an attribute must be a string, a number or a boolean");
    }
    take_data(p, r, object);
    finish_event(p, r);
}

bool send_parse_cloudevents(struct send_parser *p)
{
    struct slice type = p->in->media_type;
    if (slice_eq_str(type, STRUCTURED_TYPE))
        return send_parse_body(p) && send_read_record(p, 0, structured_event);
    if (slice_eq_str(type, BATCH_TYPE))
        return send_parse_body(p) && send_read_records(p, 0, structured_event);
    if (slice_starts(type, SLICE_LIT("application/cloudevents")))
        return send_reject(p->request, 415, "media-type.unsupported",
                           "the supported formats of CloudEvents are " STRUCTURED_TYPE
                           " and " BATCH_TYPE);
    return parse_binary(p);
}
