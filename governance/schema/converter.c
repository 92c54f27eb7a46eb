#include "schema/converter.h"

#include "base/codec.h"
#include "base/mem.h"
#include "schema/branches.h"
#include "schema/canonical_key.h"
#include "schema/from_json.h"

#include <stdio.h>

struct converter_older {
    struct converter_version version[CONVERTER_OLDER_MAX];
    struct {
        bool known, same;
    } meaning[CONVERTER_OLDER_MAX]; /* of its payloads under the current schema */
    size_t n;
    struct schema_scratch *scratch;
};

void converter_free(struct converter *c)
{
    if (c->older)
        schema_scratch_free(c->older->scratch);
    mem_free(c->older);
    bytes_free(&c->header);
    bytes_free(&c->out);
    bytes_free(&c->quoted);
    bytes_free(&c->respelled);
    json_free(&c->doc);
}

static size_t older_count(struct converter *c)
{
    if (!c->older) {
        c->older = MEM_NEW(struct converter_older);
        c->older->n = c->list_older && c->current.schema ? c->list_older(c, c->older->version) : 0;
        c->older->scratch = c->older->n > 0 ? schema_scratch_new() : NULL;
    }
    return c->older->n;
}

static struct slice type_for(const struct converter *c, const struct converter_version *v)
{
    return v == &c->current ? SLICE_NULL : c->type;
}

static enum schema_verdict convert_by(struct converter *c, const struct converter_version *v,
                                      const struct conversion *job)
{
    struct bytes *frame = c->framing == FRAMING_HEADER      ? &c->header
                          : c->framing == FRAMING_CONFLUENT ? &c->out
                                                            : NULL;
    enum schema_verdict verdict = SCHEMA_VALID;
    bytes_clear(&c->header);
    bytes_clear(&c->out);
    c->schema_id = frame ? v->name.id : 0;
    c->schema = v->schema;
    c->data = job->json;
    if (frame)
        frame_write(c->framing, &v->name, frame);
    if (v->schema)
        verdict = schema_from_json(v->schema, type_for(c, v), frame, job);
    else if (frame == &c->out)
        bytes_add_slice(&c->out, job->json);
    else
        return SCHEMA_VALID;
    c->data = c->out.n > 0 ? bytes_slice(&c->out) : SLICE_LIT(""); /* empty is not null */
    return verdict;
}

static bool result_is_valid(const struct converter *c, const struct converter_version *v)
{
    bool prefixed = c->framing == FRAMING_CONFLUENT;
    struct slice payload = slice_from(c->data, prefixed ? FRAME_PREFIX_BYTES : 0);
    return schema_validate_indexed(v->schema, type_for(c, v), prefixed ? &payload : NULL, &payload,
                                   c->older->scratch, NULL) == SCHEMA_VALID;
}

/* Without a frame, readers try the newest schema first, and may see another value in the bytes. */
static bool would_be_misread(struct converter *c, size_t i)
{
    struct converter_older *o = c->older;
    if (c->framing != FRAMING_NONE)
        return false;
    if (!o->meaning[i].known)
        o->meaning[i].same = schema_takes_shape(c->current.schema, o->version[i].schema, c->type);
    o->meaning[i].known = true;
    if (o->meaning[i].same)
        return !schema_keeps_branches(c->current.schema, o->version[i].schema, c->data);
    bool misread = result_is_valid(c, &c->current);
    for (size_t k = 0; k < i && !misread; k++)
        misread = result_is_valid(c, &o->version[k]);
    return misread;
}

static bool convert_by_older(struct converter *c, struct conversion job)
{
    job.problem = NULL;
    for (size_t i = 0; i < older_count(c); i++) {
        const struct converter_version *v = &c->older->version[i];
        if (convert_by(c, v, &job) == SCHEMA_VALID && result_is_valid(c, v) &&
            !would_be_misread(c, i))
            return true;
    }
    return false;
}

/* This comes last, so that it never changes the branch of a union or the version that a value gets.
 * Only Avro has more than one reading. */
static bool convert_leniently(struct converter *c, struct conversion job)
{
    job.problem = NULL;
    job.lenient = true;
    return c->current.schema && schema_format_of(c->current.schema) == SCHEMA_AVRO &&
           convert_by(c, &c->current, &job) == SCHEMA_VALID;
}

/* With a JSON Schema any JSON converts, so only validation tells which ID the frame needs. */
static bool needs_other_id(struct converter *c)
{
    return (c->format == SCHEMA_JSON || c->format == SCHEMA_MSGPACK) &&
           c->framing != FRAMING_NONE && c->accepts_older && older_count(c) > 0 &&
           !result_is_valid(c, &c->current);
}

static bool respell(struct converter *c, struct slice *json, struct schema_problem *problem)
{
    static const struct json_limits unique = {.max_depth = CONVERTER_DEPTH_MAX};
    if (json_parse(&c->doc, *json, &unique, NULL) != 0) {
        *problem = (struct schema_problem){.rule = "malformed"};
        (void)snprintf(problem->message, sizeof problem->message, "is not JSON: %s at byte %u",
                       c->doc.error, c->doc.error_offset);
        return false;
    }
    bytes_clear(&c->respelled);
    canonical_key_write(&c->doc, &c->respelled);
    *json = bytes_slice(&c->respelled);
    return true;
}

bool converter_is_container(struct slice json)
{
    while (json.n > 0 && json.p[0] <= ' ')
        json = slice_from(json, 1);
    return json.n > 0 && (json.p[0] == '{' || json.p[0] == '[');
}

/* A string stands for the exact text of a JSON key, if the schema takes that text and not the
 * string. Replaces *json by the text then. */
static bool take_spelled_key(struct converter *c, struct slice *json)
{
    const struct schema *schema = c->current.schema ? c->current.schema : c->text_schema;
    if (!c->is_key || c->format != SCHEMA_JSON || !schema || converter_is_container(*json) ||
        json_parse(&c->doc, *json, NULL, NULL) != 0 || json_type(&c->doc, 0) != JSON_STRING)
        return false;
    struct arena arena = {0};
    struct slice text = json_string(&c->doc, 0, &arena);
    bool is_spelled = converter_is_container(text);
    if (is_spelled) {
        struct schema_scratch *scratch = schema_scratch_new();
        is_spelled = schema_validate(schema, *json, scratch, NULL) != SCHEMA_VALID &&
                     schema_validate(schema, text, scratch, NULL) == SCHEMA_VALID;
        schema_scratch_free(scratch);
    }
    if (is_spelled) {
        bytes_clear(&c->respelled);
        bytes_add_slice(&c->respelled, text);
        *json = bytes_slice(&c->respelled);
    }
    arena_free(&arena);
    return is_spelled;
}

/* A key that Writ has printed is respelled in every topic, because the script that returns it has
 * chosen its white space. Writ adds the bytes to a key that has another spelling. */
static bool has_one_spelling(const struct converter *c, enum dialect dialect)
{
    if (c->format == SCHEMA_JSON && c->is_key && dialect == DIALECT_PRINTED)
        return true;
    return c->canonical && c->format <= SCHEMA_JSON;
}

enum schema_verdict converter_json(struct converter *c, struct slice json, enum dialect dialect,
                                   struct schema_problem *problem)
{
    if (!take_spelled_key(c, &json) && has_one_spelling(c, dialect) && !respell(c, &json, problem))
        return SCHEMA_MALFORMED;
    const struct conversion job = {.json = json,
                                   .dialect = dialect,
                                   .out = &c->out,
                                   .problem = problem,
                                   .doc = &c->doc,
                                   .is_generated = c->is_generated};
    enum schema_verdict verdict = convert_by(c, &c->current, &job);
    if (verdict == SCHEMA_MALFORMED || (verdict == SCHEMA_VALID && !needs_other_id(c)))
        return verdict;
    if (convert_by_older(c, job) || convert_leniently(c, job))
        return SCHEMA_VALID;
    return verdict == SCHEMA_VALID ? convert_by(c, &c->current, &job) : verdict;
}

static void quote_text(struct converter *c, struct slice text)
{
    struct json_writer w;
    bytes_clear(&c->quoted);
    json_writer_init(&w, &c->quoted);
    json_put_string(&w, text);
}

/* With a JSON Schema any JSON converts, so only validation tells that 42 must be a string. */
static bool is_valid_only_as_string(struct converter *c, struct slice text, enum json_type type)
{
    const struct schema *schema = c->schema ? c->schema : c->text_schema;
    if (c->format != SCHEMA_JSON || !schema || type == JSON_STRING || type >= JSON_ARRAY)
        return false;
    struct schema_scratch *scratch = schema_scratch_new();
    quote_text(c, text);
    bool is_string =
        schema_validate(schema, text, scratch, NULL) != SCHEMA_VALID &&
        schema_validate(schema, bytes_slice(&c->quoted), scratch, NULL) == SCHEMA_VALID;
    schema_scratch_free(scratch);
    return is_string;
}

enum schema_verdict converter_text(struct converter *c, struct slice text,
                                   struct schema_problem *problem)
{
    static const struct json_limits any = {.max_depth = CONVERTER_DEPTH_MAX,
                                           .allow_duplicates = true};
    struct schema_problem unused;
    bool is_json = json_parse(&c->doc, text, &any, NULL) == 0;
    enum json_type type =
        is_json ? json_type(&c->doc, 0) : JSON_NULL; /* converting reuses c->doc */
    enum schema_verdict first =
        is_json ? converter_json(c, text, DIALECT_NATIVE, problem) : SCHEMA_MALFORMED;
    if (first == SCHEMA_VALID && !is_valid_only_as_string(c, text, type))
        return first;
    if (!utf8_valid(text)) { /* quoting would replace bytes */
        *problem = (struct schema_problem){.rule = "malformed", .message = "is not UTF-8"};
        return SCHEMA_MALFORMED;
    }
    quote_text(c, text);
    enum schema_verdict second =
        converter_json(c, bytes_slice(&c->quoted), DIALECT_NATIVE, is_json ? &unused : problem);
    return is_json && second != SCHEMA_VALID ? first : second;
}
