#include "webhook/message.h"

#include "base/base64.h"
#include "policy/foreign_signature.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

enum {
    ID_DIGEST_BYTES = 16,
    KEY_FIELD_MAX_BYTES = 1024,
    ATTRIBUTES_MAX = 64, /* of a CloudEvent that are taken from the record */
};

/* Frees `source`. */
static void set_id(struct webhook_message *m, struct bytes *source)
{
    static const char prefix[] = "msg_";
    uint8_t digest[ID_DIGEST_BYTES];
    crypto_generichash(digest, sizeof digest, source->p, source->n, NULL, 0);
    _Static_assert(sizeof m->id >= sizeof prefix + 2 * sizeof digest, "the ID fits");
    memcpy(m->id, prefix, sizeof prefix);
    hex_put((uint8_t *)m->id + sizeof prefix - 1, slice_of(digest, sizeof digest));
    m->id[sizeof prefix - 1 + 2 * sizeof digest] = '\0';
    bytes_free(source);
}

/* ---- Headers ---- */

static struct slice last_header(const struct wire_record *r, const char *name)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    struct slice found = SLICE_NULL;
    wire_header_iter_init(&it, r);
    while (wire_header_next(&it, &h))
        if (slice_eq_str(h.key, name))
            found = h.value;
    return found;
}

/* A producer chooses the value, so it must not be able to add a line or fail the request. */
static bool forward_header(const struct wire_record *r, const char *name, struct bytes *fields)
{
    struct slice value = last_header(r, name);
    uint8_t lowest = strcmp(name, "tracestate") == 0 ? ' ' : '!';
    for (size_t i = 0; i < value.n; i++)
        if (value.p[i] < lowest || value.p[i] >= 0x7f)
            return false;
    if (value.n == 0 || value.n > SIGN_HEADER_MAX_BYTES)
        return false;
    bytes_printf(fields, "%s: %.*s\r\n", name, SLICE_FMT(value));
    return true;
}

/* ---- Bodies ---- */

static bool counts_as_signed(struct item_ref r)
{
    struct values *v = &r.decoder->values;
    if (last_header(&r.record->wire, SIGN_HEADER_NAME).n == 0)
        return false;
    const struct sign_record record = values_record(v, r.decoder->origin, &r.record->wire);
    return !foreign_signature_is_ignored(v->topic ? v->topic->contract : NULL, &record);
}

static void write_value(struct item_ref r, struct webhook_message *m)
{
    struct values *v = &r.decoder->values;
    const struct wire_record *wire = &r.record->wire;
    struct slice text;
    struct json_writer w;
    enum shown kind = item_value_text(r, &text);
    json_writer_init(&w, &m->body);
    if (kind == SHOWN_NULL) {
        json_put_null(&w);
    } else if (kind == SHOWN_TEXT) {
        json_put_string(&w, text);
    } else if (kind == SHOWN_BINARY) {
        json_put_base64(&w, text);
        bytes_add_str(&m->fields, "writ-value-encoding: base64\r\n");
    } else if (counts_as_signed(r) &&
               (slice_eq(text, wire->value) ||
                ((v->value.schema == NULL || schema_format_of(v->value.schema) == SCHEMA_JSON) &&
                 json_parse(&v->doc, wire->value, &values_limits, NULL) == 0))) {
        /* The producer's signature covers the stored bytes, including white space. */
        bytes_add_slice(&m->body, wire->value);
        forward_header(wire, SIGN_HEADER_NAME, &m->fields);
    } else {
        json_put_raw(&w, text);
    }
}

struct attributes {
    struct json_writer w;
    struct slice name[ATTRIBUTES_MAX];
    size_t n;
};

/* The first value of a name is used. */
static void put_attribute(struct attributes *a, struct slice name, struct slice value)
{
    for (size_t i = 0; i < a->n; i++)
        if (slice_eq(a->name[i], name))
            return;
    if (value.n == 0 || !utf8_valid(value))
        return;
    if (a->n < ATTRIBUTES_MAX)
        a->name[a->n++] = name;
    json_name_slice(&a->w, name);
    json_put_string(&a->w, value);
}

static bool is_attribute_name(struct slice s)
{
    for (size_t i = 0; i < s.n; i++)
        if ((s.p[i] < 'a' || s.p[i] > 'z') && (s.p[i] < '0' || s.p[i] > '9'))
            return false;
    return s.n > 0 && !slice_eq_str(s, "data");
}

/* A record that was sent as a CloudEvent keeps its own attributes. */
static void put_own_attributes(struct attributes *a, const struct wire_record *r)
{
    const struct slice prefix = SLICE_LIT("ce_");
    struct wire_header_iter it;
    struct wire_record_header h;
    wire_header_iter_init(&it, r);
    while (a->n < ATTRIBUTES_MAX && wire_header_next(&it, &h)) {
        if (!slice_starts(h.key, prefix))
            continue;
        struct slice name = slice_of(h.key.p + prefix.n, h.key.n - prefix.n);
        if (is_attribute_name(name))
            put_attribute(a, name, h.value);
    }
}

static void begin_event(struct attributes *a, struct webhook_message *m)
{
    json_writer_init(&a->w, &m->body);
    json_begin_object(&a->w);
    put_attribute(a, SLICE_LIT("specversion"), SLICE_LIT("1.0"));
}

static void put_defaults(struct attributes *a, const struct webhook *w, const char *id,
                         struct slice type, int64_t time_ms)
{
    char source[LADDER_NAME_SIZE + sizeof "/v1/topics/"];
    (void)snprintf(source, sizeof source, "/v1/topics/%.*s", SLICE_FMT(w->topic));
    put_attribute(a, SLICE_LIT("id"), slice_str(id));
    put_attribute(a, SLICE_LIT("source"), slice_str(source));
    put_attribute(a, SLICE_LIT("type"), type);
    put_attribute(a, SLICE_LIT("time"), time_ms >= 0 ? slice_str(TIME_TEXT(time_ms)) : SLICE_NULL);
}

/* Ignores the parameters of the media type. */
static bool media_type_ends(struct slice type, const char *suffix)
{
    size_t end = 0, n = strlen(suffix);
    while (end < type.n && type.p[end] != ';' && type.p[end] != ' ')
        end++;
    return end >= n && slice_eq_nocase(slice_of(type.p + end - n, n), slice_str(suffix));
}

/* In the Kafka binding's structured mode, the value is the whole event. */
static bool is_structured_event(struct item_ref r, struct slice json)
{
    static const char *const required[] = {"specversion", "id", "source", "type"};
    struct json_doc doc = {0};
    bool ok = media_type_ends(last_header(&r.record->wire, "content-type"), "/cloudevents+json") &&
              json_parse(&doc, json, &values_limits, NULL) == 0 &&
              json_type(&doc, 0) == JSON_OBJECT;
    for (size_t i = 0; ok && i < sizeof required / sizeof required[0]; i++)
        ok = json_type(&doc, json_get(&doc, 0, required[i])) == JSON_STRING;
    json_free(&doc);
    return ok;
}

/* Returns the content type. If an event in binary mode declares one, that decides the form of its
 * data, whatever the bytes look like, provided that `keeps_event` is true. */
static struct slice choose_data(const struct wire_record *r, bool keeps_event, enum shown *kind,
                                struct slice *data)
{
    struct slice type = last_header(r, "content-type");
    bool is_event = last_header(r, "ce_specversion").n > 0 || last_header(r, "ce_id").n > 0;
    if (keeps_event && type.n == 0)
        type = last_header(r, "ce_datacontenttype");
    if (!keeps_event || !is_event || type.n == 0)
        return *kind == SHOWN_JSON   ? SLICE_LIT("application/json")
               : *kind == SHOWN_TEXT ? SLICE_LIT("text/plain")
                                     : type;
    bool is_json = media_type_ends(type, "/json") || media_type_ends(type, "+json");
    bool is_text = slice_starts(type, SLICE_LIT("text/")) || media_type_ends(type, "xml");
    if (*kind != SHOWN_NULL && !(is_json && *kind == SHOWN_JSON)) {
        struct json_doc doc = {0};
        *data = r->value;
        if (is_json)
            *kind = json_parse(&doc, *data, &values_limits, NULL) == 0 ? SHOWN_JSON : SHOWN_BINARY;
        else
            *kind = is_text && utf8_valid(*data) ? SHOWN_TEXT : SHOWN_BINARY;
        json_free(&doc);
    }
    return type;
}

static void write_event(const struct webhook *w, const struct view_topic *t, struct item_ref r,
                        struct webhook_message *m)
{
    struct attributes a = {0};
    struct slice value;
    enum shown kind = item_value_text(r, &value);
    struct shown_key key = item_shown_key(r);
    bool keeps_event = !w->decodes_cloudevents;
    if (keeps_event && (kind == SHOWN_JSON || kind == SHOWN_TEXT) &&
        is_structured_event(r, value)) {
        bytes_add_slice(&m->body, value);
        return;
    }
    bytes_reserve(&m->body, value.n);
    begin_event(&a, m);
    put_attribute(&a, SLICE_LIT("datacontenttype"),
                  choose_data(&r.record->wire, keeps_event, &kind, &value));
    put_own_attributes(&a, &r.record->wire);
    put_defaults(&a, w, m->id, t->contract && t->contract->type.n ? t->contract->type : t->name,
                 r.record->time_ms);
    put_attribute(&a, SLICE_LIT("partitionkey"), key.kind == SHOWN_BINARY ? SLICE_NULL : key.text);
    put_attribute(&a, SLICE_LIT("traceparent"), last_header(&r.record->wire, "traceparent"));
    if (last_header(&r.record->wire, "traceparent").n > 0)
        put_attribute(&a, SLICE_LIT("tracestate"), last_header(&r.record->wire, "tracestate"));
    if (item_warning(r, false) != NULL)
        put_attribute(&a, SLICE_LIT("writwarning"), slice_str(item_warning(r, false)));
    if (kind != SHOWN_NULL)
        values_put(&a.w, "data", kind, value);
    json_end_object(&a.w);
}

static void add_content(struct bytes *source, struct slice part)
{
    bytes_add_be32(source, part.p != NULL ? (uint32_t)part.n : UINT32_MAX);
    bytes_add_slice(source, part);
}

/* Receivers store IDs, so those of existing records must never change. */
static void set_record_id(const struct webhook *w, const struct view_topic *t, struct item_ref r,
                          struct webhook_message *out)
{
    struct bytes source = {0};
    bytes_add(&source, t->origin.bytes, sizeof t->origin.bytes);
    bytes_add_be32(&source, (uint32_t)r.chunk->partition);
    bytes_add_be64(&source, (uint64_t)r.record->offset);
    bytes_add_be64(&source, (uint64_t)r.record->time_ms);
    bytes_add_slice(&source, w->name);
    /* Another record may have had this offset, and even this timestamp. */
    if (r.record->offset >= history_reused_from(view_history(t, r.chunk->partition))) {
        bytes_add_u8(&source, 0); /* ends the name */
        add_content(&source, r.record->wire.key);
        add_content(&source, r.record->wire.value);
        bytes_add_slice(&source, r.record->wire.headers);
    }
    set_id(out, &source);
}

void webhook_message_of(const struct webhook *w, const struct view_topic *t, struct item_ref r,
                        struct webhook_message *out)
{
    struct slice key = r.record->wire.key;
    set_record_id(w, t, r, out);
    if (w->format == WEBHOOK_VALUE)
        write_value(r, out);
    else if (w->format == WEBHOOK_CLOUDEVENT)
        write_event(w, t, r, out);
    else
        bytes_add_slice(&out->body, w->format == WEBHOOK_RAW ? item_json_raw(r) : item_json(r));
    if (w->batch_size > 1) /* a batch has no fields for single records */
        return;
    bytes_printf(&out->fields, "writ-partition: %d\r\nwrit-offset: %" PRId64 "\r\n",
                 r.chunk->partition, r.record->offset);
    if (item_warning(r, false) != NULL)
        bytes_printf(&out->fields, "writ-value-warning: %s\r\n", item_warning(r, false));
    if (forward_header(&r.record->wire, "traceparent", &out->fields))
        forward_header(&r.record->wire, "tracestate", &out->fields);
    if (key.p != NULL && key.n <= KEY_FIELD_MAX_BYTES) {
        bytes_add_str(&out->fields, "writ-key-base64: ");
        base64_add(&out->fields, key);
        bytes_add_str(&out->fields, "\r\n");
    }
}

void webhook_test_message(const struct webhook *w, struct slice random, int64_t time_ms,
                          struct webhook_message *out)
{
    struct attributes a = {0};
    struct bytes source = {0};
    bytes_add_slice(&source, random);
    set_id(out, &source);
    begin_event(&a, out);
    put_defaults(&a, w, out->id, SLICE_LIT("writ.test"), time_ms);
    json_name(&a.w, "data");
    json_begin_object(&a.w);
    json_member_text(&a.w, "webhook", w->name);
    json_end_object(&a.w);
    json_end_object(&a.w);
}

void webhook_message_free(struct webhook_message *m)
{
    bytes_free(&m->body);
    bytes_free(&m->fields);
}

void webhook_message_join(const struct webhook *w, const struct webhook_message *const *part,
                          size_t n, struct webhook_message *out)
{
    struct bytes ids = {0};
    bytes_printf(&out->fields, "Content-Type: application/%s\r\nwrit-topic: %.*s\r\n",
                 w->format != WEBHOOK_CLOUDEVENT ? "json"
                 : w->batch_size == 1            ? "cloudevents+json"
                                                 : "cloudevents-batch+json",
                 SLICE_FMT(w->topic));
    if (w->batch_size == 1) {
        memcpy(out->id, part[0]->id, sizeof out->id);
        bytes_add_slice(&out->body, bytes_slice(&part[0]->body));
        bytes_add_slice(&out->fields, bytes_slice(&part[0]->fields));
        return;
    }
    size_t body_bytes = 1;
    for (size_t i = 0; i < n; i++)
        body_bytes += 1 + part[i]->body.n;
    bytes_reserve(&out->body, body_bytes);
    bytes_reserve(&ids, n * sizeof out->id);
    for (size_t i = 0; i < n; i++) {
        bytes_add_str(&ids, part[i]->id);
        bytes_add_u8(&out->body, i == 0 ? '[' : ',');
        bytes_add_slice(&out->body, bytes_slice(&part[i]->body));
    }
    bytes_add_u8(&out->body, ']');
    set_id(out, &ids);
}
