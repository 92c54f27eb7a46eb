#include "events/value.h"

#include "base/codec.h"
#include "base/mem.h"
#include "schema/plain.h"

#include <stdio.h>

const struct json_limits values_limits = {.max_depth = 1024, .allow_duplicates = true};

void values_init(struct values *v, values_find_schema *find_schema, void *arg)
{
    *v = (struct values){.key.is_key = true,
                         .find_schema = find_schema,
                         .arg = arg,
                         .scratch = schema_scratch_new()};
}

void values_free(struct values *v)
{
    schema_scratch_free(v->scratch);
    json_free(&v->doc);
    bytes_free(&v->text);
    mem_free(v->header);
}

static bool is_json(struct values *v, struct slice s)
{
    return json_parse(&v->doc, s, &values_limits, NULL) == 0;
}

enum shown values_kind(struct slice s)
{
    if (s.p == NULL)
        return SHOWN_NULL;
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] < 0x20 && s.p[i] != '\n' && s.p[i] != '\r' && s.p[i] != '\t')
            return SHOWN_BINARY;
    return utf8_valid(s) ? SHOWN_TEXT : SHOWN_BINARY;
}

/* Without a schema, only a complete object or array is shown as JSON. Text such as 12 or true
 * stays text, so that the type does not vary between a topic's values. */
static enum shown show_plain(struct values *v, struct slice s, struct slice *out)
{
    if (s.n > 1 && (s.p[0] == '{' || s.p[0] == '[') && is_json(v, s)) {
        json_squeeze(s, &v->text);
        *out = bytes_slice(&v->text);
        return SHOWN_JSON;
    }
    *out = s;
    return values_kind(s);
}

/* Decodes with a schema into v->text. `index` holds the record's message index, which selects a
 * message of the schema, or is NULL if there is none. */
static bool print_by(struct values *v, const struct schema *schema, struct slice *index,
                     struct slice *s)
{
    if (schema == NULL || schema_format_of(schema) == SCHEMA_BYTES)
        return false;
    bytes_clear(&v->text);
    if (schema_format_of(schema) != SCHEMA_JSON && v->plain)
        return schema_print_plain(schema, index, s, v->scratch, &v->text);
    if (schema_format_of(schema) != SCHEMA_JSON &&
        (v->readable || (v->readable_avro && schema_format_of(schema) == SCHEMA_AVRO)))
        return schema_print_readable(schema, index, s, v->scratch, &v->text);
    if (schema_format_of(schema) != SCHEMA_JSON)
        return index != NULL ? schema_print_indexed(schema, index, s, v->scratch, &v->text)
                             : schema_print(schema, *s, v->scratch, &v->text);
    if (!is_json(v, *s))
        return false;
    json_squeeze(*s, &v->text);
    return true;
}

/* Decodes with the schema that the record names, regardless of the contract, because the record
 * may predate the contract. */
static bool print_named(struct values *v, const struct values_part *part,
                        const struct sign_record *r, struct slice s)
{
    const char *name = part->is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER;
    struct slice header = SLICE_NULL;
    struct frame frame;
    char why[256];
    for (size_t i = 0; i < r->headers_n; i++)
        if (slice_eq_str(r->headers[i].name, name))
            header = r->headers[i].value;
    if (frame_read(FRAMING_HEADER, part->is_key, header, s, &frame, why, sizeof why))
        return print_by(v, v->find_schema(v->arg, &frame.name), &frame.index, &frame.payload);
    return frame_read(FRAMING_CONFLUENT, part->is_key, header, s, &frame, why, sizeof why) &&
           print_by(v, v->find_schema(v->arg, &frame.name), &frame.payload, &frame.payload);
}

/* A record without a frame does not name its schema, so the contract's are tried, newest first. */
static bool print_unframed(struct values *v, const struct values_part *part, struct slice s)
{
    const struct schema *schema = part->schema;
    for (size_t i = 0; schema != NULL; i++) {
        struct slice payload = s;
        if (print_by(v, schema, NULL, &payload))
            return true;
        schema = v->older_schema ? v->older_schema(v->arg, part->is_key, i) : NULL;
    }
    return false;
}

enum shown values_show(struct values *v, const struct values_part *part,
                       const struct sign_record *r, struct slice *out)
{
    struct slice s = part->is_key ? r->key : r->value;
    bytes_clear(&v->text);
    if (s.p == NULL)
        return SHOWN_NULL;
    if ((part->framing != FRAMING_NONE || !print_unframed(v, part, s)) &&
        !print_named(v, part, r, s)) {
        bytes_clear(&v->text);
        *out = s;
        return part->is_key ? values_kind(s) : show_plain(v, s, out);
    }
    *out = bytes_slice(&v->text);
    return SHOWN_JSON;
}

void values_put(struct json_writer *w, const char *name, enum shown kind, struct slice s)
{
    char other[32];
    struct bytes text = {0};
    if (kind != SHOWN_BINARY) {
        json_name(w, name);
        if (kind == SHOWN_NULL)
            json_put_null(w);
        else if (kind == SHOWN_JSON)
            json_put_raw(w, s);
        else
            json_put_string(w, s);
        return;
    }
    (void)snprintf(other, sizeof other, "%s_base64", name);
    json_name(w, other);
    base64_add(&text, s);
    json_put_string(w, bytes_slice(&text));
    bytes_free(&text);
}

void values_put_headers(struct json_writer *w, const struct sign_record *r)
{
    json_name(w, "headers");
    json_begin_array(w);
    for (size_t i = 0; i < r->headers_n; i++) {
        struct slice value = r->headers[i].value;
        json_begin_object(w);
        json_name(w, "name");
        json_put_string(w, r->headers[i].name);
        values_put(w, "value", values_kind(value), value);
        json_end_object(w);
    }
    json_end_array(w);
}

struct sign_record values_record(struct values *v, struct slice topic, const struct wire_record *r)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    size_t n = 0;
    wire_header_iter_init(&it, r);
    while (wire_header_next(&it, &h)) {
        MEM_ROOM(v->header, n, v->headers_cap, 16);
        v->header[n++] = (struct sign_header){h.key, h.value};
    }
    return (struct sign_record){topic, r->key, r->value, v->header, n};
}
