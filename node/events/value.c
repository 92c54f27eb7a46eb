#include "events/value.h"

#include "base/base64.h"
#include "base/check.h"
#include "base/json_check.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "policy/judge.h"
#include "schema/plain.h"

const struct json_limits values_limits = {.max_depth = 1024, .allow_duplicates = true};

void values_init(struct values *v, values_find_schema *find_schema, void *arg)
{
    *v = (struct values){.key.is_key = true,
                         .find_schema = find_schema,
                         .arg = arg,
                         .scratch = schema_scratch_new()};
}

void values_forget_versions(struct values *v)
{
    versions_free(&v->versions[0]);
    versions_free(&v->versions[1]);
    arena_free(&v->histories);
    v->histories = (struct arena){0};
}

static struct schema *find_period_schema(void *arg, int32_t id)
{
    const struct values *v = arg;
    return view_period_schema(v->view, v->topic, id);
}

void values_use_topic(struct values *v, const struct view *view, const struct view_topic *t)
{
    values_forget_versions(v);
    v->view = view;
    v->topic = t;
    v->value = (struct values_part){0};
    v->key = (struct values_part){.is_key = true};
    if (t == NULL || t->contract == NULL)
        return;
    v->value.framing = t->contract->value.framing;
    v->key.framing = t->contract->key.framing;
    if (!view_topic_schema(t, &v->value.schema))
        v->value.schema = NULL;
    if (!view_topic_key_schema(t, &v->key.schema))
        v->key.schema = NULL;
    for (int is_key = 0; is_key < 2; is_key++)
        v->versions[is_key] =
            (struct versions){.history = view_schema_history(view, t, is_key, &v->histories),
                              .current = is_key ? v->key.schema : v->value.schema,
                              .type = is_key ? SLICE_NULL : t->contract->type,
                              .find = find_period_schema,
                              .arg = v};
}

void values_free(struct values *v)
{
    values_forget_versions(v);
    schema_scratch_free(v->scratch);
    json_free(&v->doc);
    bytes_free(&v->text);
    mem_free(v->header);
}

static enum json_form form_of(struct values *v, struct slice s)
{
    enum json_form form = json_check(s);
    if (form == JSON_FORM_UNKNOWN && json_parse(&v->doc, s, &values_limits, NULL) == 0)
        return JSON_FORM_SPACED;
    return form;
}

/* Appends the text without white space. False: it is not JSON, and nothing is appended. */
static bool print_json(struct values *v, struct slice s, struct bytes *out)
{
    enum json_form form = form_of(v, s);
    if (form == JSON_FORM_COMPACT)
        bytes_add_slice(out, s);
    else if (form == JSON_FORM_SPACED)
        json_squeeze(s, out);
    return form != JSON_FORM_UNKNOWN;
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
    if (s.n > 1 && (s.p[0] == '{' || s.p[0] == '[') && print_json(v, s, &v->text)) {
        *out = bytes_slice(&v->text);
        return SHOWN_JSON;
    }
    *out = s;
    return values_kind(s);
}

/* Decodes with a schema into *out. `index` holds the record's message index, which selects a
 * message of the schema, or is NULL if there is none. */
static bool print_by(struct values *v, const struct schema *schema, struct slice *index,
                     struct slice *s, struct bytes *out)
{
    if (schema == NULL || schema_format_of(schema) == SCHEMA_BYTES)
        return false;
    bytes_clear(out);
    if (schema_format_of(schema) != SCHEMA_JSON &&
        (v->plain || (v->prints_zeros && schema_format_of(schema) == SCHEMA_PROTOBUF)))
        return schema_print_plain(schema, index, s, v->scratch, out);
    if (schema_format_of(schema) != SCHEMA_JSON &&
        (v->readable || (v->readable_avro && schema_format_of(schema) == SCHEMA_AVRO)))
        return schema_print_readable(schema, index, s, v->scratch, out);
    if (schema_format_of(schema) != SCHEMA_JSON)
        return schema_print_indexed(schema, index, s, v->scratch, out);
    return print_json(v, *s, out);
}

static struct slice frame_header_of(const struct values_part *part, const struct sign_record *r)
{
    const struct judge_record record = {.headers = r->headers, .headers_n = r->headers_n};
    return judge_frame_header(&record, part->is_key);
}

/* A faster test of whether print_by would succeed. If it fails, print_by may succeed all the same.
 */
static bool is_decodable(struct values *v, struct rule_payload p)
{
    struct schema_problem problem;
    if (p.schema == NULL || schema_format_of(p.schema) == SCHEMA_BYTES)
        return false;
    if (schema_format_of(p.schema) == SCHEMA_JSON)
        return form_of(v, p.frame.payload) != JSON_FORM_UNKNOWN;
    return schema_validate_indexed(p.schema, SLICE_NULL, p.is_framed ? frame_index(&p.frame) : NULL,
                                   &p.frame.payload, v->scratch, &problem) == SCHEMA_VALID;
}

static bool print_payload(struct values *v, struct rule_payload p)
{
    v->written = p;
    return (v->skips_text && is_decodable(v, p)) ||
           print_by(v, p.schema, p.is_framed ? frame_index(&p.frame) : NULL, &p.frame.payload,
                    &v->text);
}

static bool print_frame(struct values *v, struct frame frame)
{
    return print_payload(v,
                         (struct rule_payload){v->find_schema(v->arg, &frame.name), frame, true});
}

/* Decodes with the schema that the record names, regardless of the contract, because the record
 * may predate the contract. */
static bool print_named(struct values *v, const struct values_part *part,
                        const struct sign_record *r, struct slice s)
{
    struct slice header = frame_header_of(part, r);
    struct frame frame;
    enum framing chosen = frame_choose(part->framing, header, s, &frame);
    if (chosen != FRAMING_NONE && print_frame(v, frame))
        return true;
    enum framing other = chosen == FRAMING_CONFLUENT ? FRAMING_HEADER : FRAMING_CONFLUENT;
    return frame_choose(other, header, s, &frame) == other && print_frame(v, frame);
}

bool values_print_by(struct values *v, const struct schema *schema, struct slice s)
{
    return print_by(v, schema, NULL, &s, &v->text);
}

static bool print_version(void *arg, const struct schema *schema, struct bytes *out)
{
    struct unframed copy = *(const struct unframed *)arg;
    return print_by(copy.values, schema, NULL, &copy.bytes, out);
}

static bool print_unframed(struct values *v, const struct values_part *part, struct slice s)
{
    struct versions *versions = &v->versions[part->is_key];
    if (part->schema == NULL || versions->history.n == 0)
        return print_payload(v, (struct rule_payload){part->schema, {.payload = s}, false});
    struct unframed record = {v, s};
    versions_read(versions, &v->place, print_version, &record, &v->text, &v->reading);
    v->written = (struct rule_payload){(struct schema *)v->reading.writer, {.payload = s}, false};
    return v->reading.outcome != READING_FAILED;
}

/* The contract may have had another framing when the record was written. */
static bool print_part(struct values *v, const struct values_part *part,
                       const struct sign_record *r, struct slice s)
{
    int32_t id;
    if (part->framing == FRAMING_NONE && print_unframed(v, part, s))
        return true;
    v->reading.outcome = READING_CERTAIN;
    if (print_named(v, part, r, s))
        return true;
    return part->framing != FRAMING_NONE && part->schema != NULL &&
           schema_is_needed_to_decode(schema_format_of(part->schema)) &&
           !frame_has_prefix(s, &id) && frame_header_of(part, r).p == NULL &&
           print_unframed(v, part, s);
}

enum shown values_show(struct values *v, const struct values_part *part,
                       const struct sign_record *r, struct slice *out)
{
    struct slice s = part->is_key ? r->key : r->value;
    bytes_clear(&v->text);
    v->reading.outcome = READING_CERTAIN;
    v->reading.also_n = 0;
    if (s.p == NULL)
        return SHOWN_NULL;
    *out = s;
    if (!print_part(v, part, r, s)) {
        if (part->schema != NULL && schema_format_of(part->schema) > SCHEMA_JSON)
            v->reading.outcome = READING_FAILED;
        bytes_clear(&v->text);
        return part->is_key ? values_kind(s) : show_plain(v, s, out);
    }
    if (v->reading.outcome == READING_UNDECIDED)
        return SHOWN_BINARY;
    *out = bytes_slice(&v->text);
    return SHOWN_JSON;
}

bool values_find_writer(struct values *v, const struct values_part *part,
                        const struct sign_record *r)
{
    struct slice s = part->is_key ? r->key : r->value;
    v->reading.outcome = READING_CERTAIN;
    v->skips_text = true;
    bool is_found = print_part(v, part, r, s);
    if (!is_found && part->schema != NULL && schema_format_of(part->schema) == SCHEMA_JSON)
        is_found = print_payload(v, (struct rule_payload){part->schema, {.payload = s}, false});
    v->skips_text = false;
    return is_found && v->reading.outcome != READING_UNDECIDED;
}

const char *values_warning(const struct values *v, struct arena *a)
{
    const struct reading *r = &v->reading;
    if (r->outcome == READING_LIKELY)
        return arena_printf(a,
                            "ambiguous: decoded with schema version %d, but version %d may have "
                            "written it and reads it differently",
                            r->version, r->rival);
    if (r->outcome == READING_UNDECIDED)
        return arena_printf(a,
                            "cannot be decoded: schema versions %d and %d read it differently, and "
                            "either may have written it",
                            r->rival, r->version);
    return r->outcome == READING_FAILED ? "cannot be decoded: it fits no available schema version"
                                        : NULL;
}

void values_put_warnings(struct json_writer *w, const char *of_key, const char *of_value)
{
    if (of_key != NULL)
        json_member_cstr(w, "key_warning", of_key);
    if (of_value != NULL)
        json_member_cstr(w, "value_warning", of_value);
}

void values_put(struct json_writer *w, const char *name, enum shown kind, struct slice s)
{
    static const char suffix[] = "_base64";
    char other[32];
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
    size_t n = strlen(name);
    ASSERT(n + sizeof suffix <= sizeof other);
    memcpy(other, name, n + 1);
    memcpy(other + n, suffix, sizeof suffix);
    json_name(w, other);
    json_put_base64(w, s);
}

void values_put_headers(struct json_writer *w, const struct sign_record *r)
{
    json_name(w, "headers");
    json_begin_array(w);
    for (size_t i = 0; i < r->headers_n; i++) {
        struct slice value = r->headers[i].value;
        json_begin_object(w);
        json_member_string(w, "name", r->headers[i].name);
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
