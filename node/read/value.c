#include "read/value.h"

#include "base/codec.h"
#include "base/mem.h"

static const struct json_limits limits = {.max_depth = 1024, .allow_duplicates = true};

/* A contract written by a later release may use features unknown to this one. Values are then
 * shown as if the topic had no contract. */
static void take_contract(struct values *v, struct slice answer)
{
    struct document_errors errors = {0};
    struct json_doc doc = {0};
    struct document *d = NULL;
    if (json_parse(&doc, answer, &limits, NULL) == 0) {
        uint32_t node = json_get(&doc, 0, "document");
        if (json_type(&doc, node) == JSON_OBJECT)
            d = document_parse(&doc, node, &errors);
        if (d != NULL) {
            v->value.framing = d->topic.value.framing;
            v->key.framing = d->topic.key.framing;
            if (document_compile(d, &v->value.schema, &errors) != 0)
                v->value.schema = NULL;
            if (document_compile_key(d, &v->key.schema, &errors) != 0)
                v->key.schema = NULL;
            document_free(d);
        }
        if (errors.n > 0)
            (void)fprintf(stderr,
                          "writ: the contract's schema cannot be compiled by this program, so "
                          "values are shown without it: %s\n",
                          errors.item[0].detail);
    }
    document_errors_free(&errors);
    json_free(&doc);
}

int values_open(struct values *v, const struct cli *c, struct slice topic, bool may_lack)
{
    char *name = mem_strndup((const char *)topic.p, topic.n);
    struct bytes path = {0};
    struct answer a = {0};
    *v = (struct values){.key.is_key = true, .named.c = c, .scratch = schema_scratch_new()};
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, name);
    int rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &a);
    bool lacks = rc == 0 && a.status == 404 && may_lack;
    if (rc == 0 && a.status == 404 && !lacks)
        rc = answer_known(c, "topics", name);
    if (rc == 0 && a.status / 100 != 2 && !lacks)
        rc = answer_tell(&a);
    if (rc == 0 && a.status / 100 == 2)
        take_contract(v, bytes_slice(&a.body));
    answer_free(&a);
    bytes_free(&path);
    mem_free(name);
    return rc;
}

void values_close(struct values *v)
{
    schema_unref(v->value.schema);
    schema_unref(v->key.schema);
    named_free(&v->named);
    schema_scratch_free(v->scratch);
    json_free(&v->doc);
    bytes_free(&v->text);
}

static bool is_json(struct values *v, struct slice s)
{
    return json_parse(&v->doc, s, &limits, NULL) == 0;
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
    if (schema_format_of(schema) != SCHEMA_JSON && v->readable)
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
        return print_by(v, named_find(&v->named, &frame.name).schema, &frame.index, &frame.payload);
    return frame_read(FRAMING_CONFLUENT, part->is_key, header, s, &frame, why, sizeof why) &&
           print_by(v, named_find(&v->named, &frame.name).schema, &frame.payload, &frame.payload);
}

enum shown values_show(struct values *v, const struct values_part *part,
                       const struct sign_record *r, struct slice *out)
{
    struct slice s = part->is_key ? r->key : r->value;
    bytes_clear(&v->text);
    if (s.p == NULL)
        return SHOWN_NULL;
    if ((part->framing != FRAMING_NONE || !print_by(v, part->schema, NULL, &s)) &&
        !print_named(v, part, r, s)) {
        *out = s;
        return part->is_key ? values_kind(s) : show_plain(v, s, out);
    }
    *out = bytes_slice(&v->text);
    return SHOWN_JSON;
}
