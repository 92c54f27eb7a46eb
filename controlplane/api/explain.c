/* POST /v1/topics/{name}/explain: runs a record through the contract in force and writes nothing.
 */
#include "api/internal.h"

#include "base/codec.h"
#include "catalogue/schemas/record_subjects.h"
#include "catalogue/schemas/view_converter.h"
#include "schema/plain.h"

#include <stdio.h>

enum { EXPLAIN_HEADERS_MAX = 256 }; /* as many as the send routes accept */

/* One record on its way through the judge. */
struct explaining {
    struct view_judging judging;
    struct judge_record rec;
    struct sign_header *header; /* rec's, with room for those that name schemas */
    struct bytes value, key;
    struct view_converter converter[2]; /* of the value [0] and the key [1] */
};

/* "name" holds JSON or text, "name_base64" bytes. Sets *out; null and absent give a null slice. */
static bool take_bytes(struct api_ctx *x, const struct json_doc *doc, uint32_t object,
                       const char *name, bool raw, struct bytes *buf, struct slice *out)
{
    char base64_name[32];
    snprintf(base64_name, sizeof base64_name, "%s_base64", name);
    uint32_t plain = json_get(doc, object, name), encoded = json_get(doc, object, base64_name);
    *out = SLICE_NULL;
    /* As in an envelope, an empty string does not replace the other member. */
    bool is_unused = json_type(doc, plain) != JSON_NULL && json_type(doc, encoded) == JSON_STRING &&
                     json_raw(doc, encoded).n == 0;
    if (json_type(doc, encoded) != JSON_NULL && !is_unused) {
        if (json_type(doc, encoded) != JSON_STRING ||
            !base64_get(json_string(doc, encoded, x->arena), buf)) {
            api_problem(x, 422, "value.invalid", "%s is not base64", base64_name);
            return false;
        }
        bytes_reserve(buf, 1); /* an empty value is not a null one */
        *out = bytes_slice(buf);
    } else if (plain != JSON_NONE && json_type(doc, plain) != JSON_NULL) {
        if (raw) {
            /* The value's own text, byte for byte: a signature is over these bytes. */
            struct slice text = json_raw(doc, plain);
            if (json_type(doc, plain) == JSON_STRING)
                text = slice_of(text.p - 1, text.n + 2);
            *out = text;
        } else {
            *out = json_type(doc, plain) == JSON_STRING ? json_string(doc, plain, x->arena)
                                                        : json_raw(doc, plain);
        }
    }
    return true;
}

/* The form that the read routes return, which can hold repeated names and bytes. */
static bool take_header_list(struct api_ctx *x, const struct json_doc *doc, uint32_t list,
                             struct explaining *e)
{
    e->rec.headers = e->header =
        arena_zalloc(x->arena, doc->node[list].count + 2, sizeof *e->header);
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        uint32_t name = json_get(doc, i, "name");
        enum json_type type = json_type(doc, json_get(doc, i, "value"));
        if (json_type(doc, i) != JSON_OBJECT ||
            (name != JSON_NONE && json_type(doc, name) != JSON_STRING) ||
            (type != JSON_STRING && type != JSON_NULL)) {
            api_problem(x, 422, "value.invalid",
                        "a header is an object with a name and a value, which are strings");
            return false;
        }
        struct sign_header *h = &e->header[e->rec.headers_n++];
        struct bytes decoded = {0};
        bool ok = take_bytes(x, doc, i, "value", false, &decoded, &h->value);
        if (h->value.p)
            h->value = h->value.n ? arena_copy(x->arena, h->value) : SLICE_LIT("");
        bytes_free(&decoded);
        if (!ok)
            return false;
        h->name = name == JSON_NONE ? SLICE_LIT("") : json_string(doc, name, x->arena);
        e->rec.size_bytes += h->name.n + h->value.n;
    }
    return true;
}

static bool take_headers(struct api_ctx *x, const struct json_doc *doc, struct explaining *e)
{
    struct judge_record *rec = &e->rec;
    uint32_t headers = json_get(doc, 0, "headers");
    if (json_type(doc, headers) == JSON_ARRAY && doc->node[headers].count <= EXPLAIN_HEADERS_MAX)
        return take_header_list(x, doc, headers, e);
    struct sign_header *h = arena_zalloc(x->arena, EXPLAIN_HEADERS_MAX + 2, sizeof *h);
    rec->headers = e->header = h;
    if (headers == JSON_NONE)
        return true;
    if (json_type(doc, headers) != JSON_OBJECT || doc->node[headers].count > EXPLAIN_HEADERS_MAX) {
        api_problem(x, 422, "value.invalid",
                    "\"headers\" must be an object or an array of at most %d headers",
                    EXPLAIN_HEADERS_MAX);
        return false;
    }
    for (uint32_t i = json_first(doc, headers); i != JSON_NONE;) {
        uint32_t value = json_sibling(doc, headers, i);
        if (json_type(doc, value) != JSON_STRING && json_type(doc, value) != JSON_NULL) {
            api_problem(x, 422, "value.invalid", "a header's value must be a string or null");
            return false;
        }
        h[rec->headers_n].name = json_string(doc, i, x->arena);
        if (json_type(doc, value) == JSON_STRING)
            h[rec->headers_n].value = json_string(doc, value, x->arena);
        rec->size_bytes += h[rec->headers_n].name.n + h[rec->headers_n].value.n;
        rec->headers_n++;
        i = json_sibling(doc, headers, value);
    }
    return true;
}

static void put_verdict(struct json_writer *w, const struct verdict *v, const struct view_topic *t)
{
    char text[768];
    json_begin_object(w);
    json_name(w, "code");
    json_put_cstr(w, verdict_code_name(v->code));
    json_name(w, "rule");
    json_put_cstr(w, v->rule);
    json_name(w, "path");
    json_put_cstr(w, v->path);
    json_name(w, "detail");
    json_put_cstr(w, v->detail);
    json_name(w, "text");
    json_put_cstr(w, verdict_text(v, t->name, t->version, text, sizeof text));
    json_name(w, "remedy");
    json_put_cstr(w, verdict_remedy(v->code));
    json_end_object(w);
}

/* The value without its frame, and a reference to the schema of its type. */
static bool take_judged_value(struct explaining *e, struct slice *value, struct schema **schema)
{
    struct slice type = SLICE_NULL;
    if (!view_judging_payload(&e->judging, false, &e->rec, value, schema) &&
        !view_judging_listed_value(&e->judging, &e->rec, value, schema, &type))
        return false;
    *schema = schema_select_type(*schema, type);
    return true;
}

/* The judge stops at the value's first fault; who asks why wants to know them all. */
static void put_problems(struct api_ctx *x, struct explaining *e, const struct judge_step *step,
                         struct json_writer *w)
{
    struct schema *schema;
    struct slice value;
    if (step->outcome != JUDGE_FAIL || step->verdict.code != VERDICT_PAYLOAD_INVALID ||
        !take_judged_value(e, &value, &schema))
        return;
    struct schema_problem *problem = arena_zalloc(x->arena, API_PROBLEMS_MAX, sizeof *problem);
    size_t found = 0;
    schema_validate_all(schema, value, x->api->schema_scratch, problem, API_PROBLEMS_MAX, &found);
    schema_unref(schema);
    json_name(w, "problems");
    json_begin_array(w);
    for (size_t i = 0; i < found; i++) {
        json_begin_object(w);
        json_member_cstr(w, "path", problem[i].path);
        json_member_cstr(w, "rule", problem[i].rule);
        json_member_cstr(w, "message", problem[i].message);
        json_end_object(w);
    }
    json_end_array(w);
}

/* The value as people read it, where it is not JSON itself. */
static void put_value(struct api_ctx *x, struct explaining *e, struct json_writer *w)
{
    struct schema *schema;
    struct slice value;
    struct bytes text = {0};
    if (!take_judged_value(e, &value, &schema))
        return;
    if (value.n < e->rec.value.n && schema_format_of(schema) == SCHEMA_JSON &&
        schema_validate(schema, value, x->api->schema_scratch, NULL) != SCHEMA_MALFORMED)
        bytes_add_slice(&text, value);
    if (text.n || schema_print_indexed(schema, NULL, &value, x->api->schema_scratch, &text)) {
        json_name(w, "value");
        json_put_raw(w, bytes_slice(&text));
    }
    schema_unref(schema);
    bytes_free(&text);
}

static void answer_steps(struct api_ctx *x, struct explaining *e, const struct judge_step *steps,
                         size_t n)
{
    const struct view_topic *t = e->judging.topic;
    static const char *const outcomes[] = {"pass", "fail", "skip"};
    const struct judge_step *first = NULL;
    for (size_t i = 0; i < n && !first; i++)
        if (steps[i].outcome == JUDGE_FAIL && !steps[i].is_shadow)
            first = &steps[i];
    struct json_writer w;
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_name(&w, "topic");
    json_put_string(&w, t->name);
    json_name(&w, "contract_version");
    json_put_int(&w, (int64_t)t->version);
    put_value(x, e, &w);
    json_name(&w, "accepted");
    json_put_bool(&w, !first);
    json_name(&w, "verdict");
    if (first)
        put_verdict(&w, &first->verdict, t);
    else
        json_put_null(&w);
    json_name(&w, "steps");
    json_begin_array(&w);
    for (size_t i = 0; i < n; i++) {
        json_begin_object(&w);
        json_name(&w, "rule");
        json_put_cstr(&w, steps[i].rule);
        json_name(&w, "outcome");
        json_put_cstr(&w, outcomes[steps[i].outcome]);
        if (steps[i].is_shadow)
            json_member_bool(&w, "shadow", true);
        json_name(&w, "note");
        json_put_cstr(&w, steps[i].note);
        json_name(&w, "verdict");
        if (steps[i].outcome == JUDGE_FAIL)
            put_verdict(&w, &steps[i].verdict, t);
        else
            json_put_null(&w);
        put_problems(x, e, &steps[i], &w);
        json_end_object(&w);
    }
    json_end_array(&w);
    json_end_object(&w);
}

/* Replaces JSON by what the send routes make of it. */
static bool convert_payload(struct api_ctx *x, struct explaining *e, bool is_key,
                            struct slice *payload)
{
    const char *what = is_key ? "key" : "value";
    struct converter *c = &e->converter[is_key].converter;
    struct schema_problem problem = {0};
    if (view_converter_open(&e->converter[is_key], x->view, e->judging.topic, is_key) !=
        VIEW_CONVERTER_READY) {
        api_problem(x, 503, "registry.starting",
                    "the contract's schema has no id yet: try again in a moment");
        return false;
    }
    if (converter_json(c, *payload, DIALECT_NATIVE, &problem) != SCHEMA_VALID) {
        api_problem(x, 422, "value.invalid", "\"%s\" is not a valid %s for the schema: %s%s%s",
                    what, what, problem.path, problem.path[0] ? " " : "", problem.message);
        return false;
    }
    *payload = c->data;
    if (c->framing == FRAMING_HEADER) {
        const char *header = is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER;
        e->header[e->rec.headers_n++] =
            (struct sign_header){slice_str(header), bytes_slice(&c->header)};
        e->rec.size_bytes += strlen(header) + c->header.n;
    }
    return true;
}

/* A value or key: its bytes, or JSON that stands for what a producer makes of it. A key without a
 * schema is its text. */
static bool take_payload(struct api_ctx *x, const struct json_doc *doc, struct explaining *e,
                         bool is_key)
{
    const char *what = is_key ? "key" : "value";
    const struct schema *schema = is_key ? e->judging.ctx.key_schema : e->judging.ctx.schema;
    struct slice *payload = is_key ? &e->rec.key : &e->rec.value;
    struct bytes *buf = is_key ? &e->key : &e->value;
    if (!take_bytes(x, doc, 0, what, schema || !is_key, buf, payload))
        return false;
    enum json_type tombstone = is_key ? JSON_NULL : json_type(doc, json_get(doc, 0, "tombstone"));
    if (tombstone > JSON_TRUE) {
        api_problem(x, 422, "value.invalid", "\"tombstone\" must be true or false");
        return false;
    }
    if (tombstone == JSON_TRUE)
        *payload = SLICE_NULL;
    if (tombstone == JSON_FALSE && !payload->p)
        *payload = SLICE_LIT("null");
    bool is_text = !schema && json_type(doc, json_get(doc, 0, what)) == JSON_STRING;
    return !payload->p || payload->p == buf->p || is_text || convert_payload(x, e, is_key, payload);
}

static bool take_record(struct api_ctx *x, const struct view_topic *t, const struct json_doc *doc,
                        struct explaining *e)
{
    uint32_t who = json_get(doc, 0, "principal"), when = json_get(doc, 0, "timestamp_ms");
    if (json_type(doc, who) != JSON_STRING && json_type(doc, who) != JSON_NULL) {
        api_problem(x, 422, "value.invalid", "\"principal\" must be a string");
        return false;
    }
    if (!view_judging_begin(&e->judging, x->view, t,
                            json_type(doc, who) == JSON_STRING ? json_string(doc, who, x->arena)
                                                               : SLICE_LIT("anonymous"),
                            x->call->now_ms)) {
        api_problem(x, 500, "schema.broken",
                    "the contract's schema does not compile here, and no record is accepted: apply "
                    "it with a schema that writ plan accepts");
        return false;
    }
    e->rec.timestamp_ms = x->call->now_ms;
    if (!take_headers(x, doc, e) || !take_payload(x, doc, e, false) ||
        !take_payload(x, doc, e, true))
        return false;
    if (when != JSON_NONE && !json_int64(doc, when, &e->rec.timestamp_ms)) {
        api_problem(x, 422, "value.invalid", "\"timestamp_ms\" must be an integer");
        return false;
    }
    e->rec.size_bytes += e->rec.key.n + e->rec.value.n;
    return true;
}

static void explain_record(struct api_ctx *x, const struct view_topic *t,
                           const struct json_doc *doc)
{
    struct explaining e = {0};
    if (take_record(x, t, doc, &e)) {
        struct judge_step *steps = arena_alloc(x->arena, (JUDGE_STEPS_MAX + 1) * sizeof *steps);
        size_t n = judge_explain(&e.judging.ctx, &e.rec, x->api->judge_scratch, steps);
        if (!t->governed && t->contract->mode != MODE_OFF)
            steps[n++] = (struct judge_step){
                .rule = "governance",
                .outcome = JUDGE_SKIP,
                .note = "governance is off for this name, so the contract is not enforced"};
        answer_steps(x, &e, steps, n);
    }
    bytes_free(&e.value);
    bytes_free(&e.key);
    converter_free(&e.converter[0].converter);
    converter_free(&e.converter[1].converter);
}

void api_explain(struct api_ctx *x)
{
    static const char *const members[] = {"value",   "value_base64", "key",          "key_base64",
                                          "headers", "principal",    "timestamp_ms", "tombstone"};
    const struct view_topic *t = view_topic_by_name(x->view, x->param[0]);
    if (!t || t->deleted) {
        api_problem(x, 404, "topic.unknown", "there is no such topic");
        return;
    }
    if (t->kind == TOPIC_RETRY) {
        api_problem(x, 422, "topic.ungoverned",
                    "a retry topic validates records against the contract of %.*s: explain the "
                    "record for that topic",
                    SLICE_FMT(t->parent.topic));
        return;
    }
    if (!t->contract) {
        api_problem(x, 422, "topic.ungoverned",
                    "the topic has no contract to validate the record against");
        return;
    }
    struct json_doc doc = {0};
    if (api_body(x, &doc) && api_known_members(x, &doc, 0, members, 8))
        explain_record(x, t, &doc);
    json_free(&doc);
}
