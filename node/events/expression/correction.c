#include "events/expression/correction.h"

#include "base/codec.h"
#include "base/field_path.h"
#include "base/mem.h"
#include "events/expression/decoder.h"
#include "events/expression/rewrite.h"
#include "policy/expression/assignment.h"
#include "schema/plain.h"

_Static_assert((int)ASSIGNMENTS_MAX <= (int)VALUE_EDITS_MAX, "each assignment is one edit");

struct correction {
    struct expression_decoder decoder;
    struct rewrite rewrite;
    struct schema_places places; /* open if the contract has a schema */
    struct arena arena;
    size_t n;
    struct stored_expression *expression[ASSIGNMENTS_MAX];
    struct value_edit edit[ASSIGNMENTS_MAX];
    bool keeps_null[ASSIGNMENTS_MAX]; /* null does not remove the field */
    bool is_known[ASSIGNMENTS_MAX];   /* the edit has the result of a constant expression */
    size_t headers_n;
    struct stored_expression *header_expression[ASSIGNMENTS_MAX];
    struct wire_record_header header[ASSIGNMENTS_MAX];
    struct arena header_values; /* of one record */
    struct json_doc header_doc;
    struct err failure;
};

/* ---- assignments ---- */

static struct place_path path_of(struct slice pointer, struct arena *a)
{
    struct slice *step = arena_zalloc(a, PLACE_DEPTH_MAX, sizeof *step);
    size_t n = 0;
    while (pointer.n > 0) {
        struct field_step next = field_path_read(pointer, FIELD_PATH_AS_FILTER);
        struct slice name = field_step_name(&next, a);
        step[n++] = name.p ? name : SLICE_LIT("");
        pointer = next.rest;
    }
    return (struct place_path){step, n};
}

static bool paths_overlap(struct place_path a, struct place_path b)
{
    for (size_t i = 0; i < a.n && i < b.n; i++) {
        int64_t index = place_step_index(a.step[i]);
        if (!slice_eq(a.step[i], b.step[i]) && (index < 0 || index != place_step_index(b.step[i])))
            return false;
    }
    return true;
}

static const struct schema_places *places_of(const struct correction *c)
{
    return c->rewrite.current.schema ? &c->places : NULL;
}

/* A member that a JSON Schema requires can be null, but not absent. */
static bool is_required_member(const struct correction *c, struct place_path path)
{
    const struct schema *s = c->rewrite.current.schema;
    return s && !schema_is_needed_to_decode(schema_format_of(s)) &&
           schema_places_find(&c->places, path).is_required;
}

/* The console sends an edited value as JSON, which may be longer than an expression, and may have
 * numbers and escapes that CEL lacks. */
static bool is_whole_json(struct correction *c, const struct assignment *a)
{
    struct json_doc *doc = &c->decoder.topic.values->doc;
    return a->pointer.n == 0 && json_parse(doc, a->expression, &values_limits, NULL) == 0 &&
           json_type(doc, 0) >= JSON_ARRAY;
}

static int add_header_assignment(struct correction *c, const struct assignment *a, struct err *err)
{
    for (size_t i = 0; i < c->headers_n; i++)
        if (slice_eq(a->header, c->header[i].key))
            return err_set(err, ERR_INVALID, "another assignment sets this header");
    c->header_expression[c->headers_n] = stored_text_new(&c->decoder.types, a->expression, err);
    if (!c->header_expression[c->headers_n])
        return ERR_INVALID;
    c->header[c->headers_n++].key = a->header;
    return 0;
}

static int add_assignment(struct correction *c, struct slice text, struct err *err)
{
    struct assignment a;
    int rc = assignment_parse(text.n > 0 ? arena_copy(&c->arena, text) : text, &a, err);
    if (rc != 0)
        return rc;
    if (a.header.p)
        return add_header_assignment(c, &a, err);
    struct place_path path = path_of(a.pointer, &c->arena);
    for (size_t i = 0; i < c->n; i++)
        if (paths_overlap(path, c->edit[i].path))
            return err_set(err, ERR_INVALID, "another assignment sets this field, or a part of it");
    c->edit[c->n] = (struct value_edit){.pointer = a.pointer, .path = path, .json = a.expression};
    c->is_known[c->n] = is_whole_json(c, &a);
    if (!c->is_known[c->n]) {
        c->expression[c->n] = stored_assignment_new(&c->decoder.types, path, a.expression, err);
        if (!c->expression[c->n])
            return ERR_INVALID;
    }
    c->keeps_null[c->n++] = is_required_member(c, path);
    return 0;
}

static void take_schema(struct correction *c, const struct frame_name *current)
{
    const struct expression_topic *t = &c->decoder.topic;
    struct schema *schema = t->values->value.schema;
    c->rewrite.contract = t->contract;
    c->rewrite.scratch = t->values->scratch;
    if (!t->contract || !schema || schema_format_of(schema) == SCHEMA_BYTES)
        return;
    c->rewrite.current = (struct rewrite_target){schema, t->contract->value.framing, {0}};
    if (c->rewrite.current.framing != FRAMING_NONE)
        c->rewrite.current.name = *current;
    schema_places_open(&c->places, schema, t->contract->value.schema_text);
}

struct correction *correction_new(const struct expression_topic *t,
                                  const struct frame_name *current, const struct slice *assignment,
                                  size_t n, struct err *err)
{
    if (n == 0 || n > ASSIGNMENTS_MAX) {
        (void)err_set(err, ERR_INVALID, "a correction has 1 to %d assignments", ASSIGNMENTS_MAX);
        return NULL;
    }
    struct correction *c = MEM_NEW(struct correction);
    expression_decoder_init(&c->decoder, t);
    take_schema(c, current);
    for (size_t i = 0; i < n; i++) {
        enum { QUOTED_MAX_BYTES = 100 };
        if (add_assignment(c, assignment[i], err) == 0)
            continue;
        if (err && assignment[i].n <= QUOTED_MAX_BYTES)
            (void)err_wrap(err, "%.*s", SLICE_FMT(assignment[i]));
        else if (err)
            (void)err_wrap(err, "assignment %zu", i + 1);
        correction_free(c);
        return NULL;
    }
    return c;
}

void correction_free(struct correction *c)
{
    if (!c)
        return;
    for (size_t i = 0; i < c->n; i++)
        stored_expression_free(c->expression[i]);
    for (size_t i = 0; i < c->headers_n; i++)
        stored_expression_free(c->header_expression[i]);
    arena_free(&c->header_values);
    json_free(&c->header_doc);
    schema_places_close(&c->places);
    rewrite_free(&c->rewrite);
    expression_decoder_free(&c->decoder);
    arena_free(&c->arena);
    mem_free(c);
}

/* ---- one record ---- */

static int evaluate_assignment(struct correction *c, size_t i)
{
    struct value_edit *edit = &c->edit[i];
    if (c->is_known[i])
        return 0;
    expression_decoder_prepare(&c->decoder, c->expression[i]);
    if (stored_assignment_evaluate(c->expression[i], &c->decoder.record, places_of(c), edit,
                                   &c->failure) != 0)
        return err_wrap(&c->failure, "%.*s",
                        SLICE_FMT(edit->pointer.n > 0 ? edit->pointer : SLICE_LIT("value")));
    edit->removes = !c->keeps_null[i] && slice_eq_str(edit->json, "null");
    c->is_known[i] = stored_expression_is_constant(c->expression[i]);
    return 0;
}

static int evaluate_header(struct correction *c, size_t i)
{
    struct wire_record_header *h = &c->header[i];
    struct value_edit edit = {.pointer = h->key, .path = {&h->key, 1}};
    expression_decoder_prepare(&c->decoder, c->header_expression[i]);
    int rc = stored_assignment_evaluate(c->header_expression[i], &c->decoder.record, NULL, &edit,
                                        &c->failure);
    if (rc == 0 && (json_parse(&c->header_doc, edit.json, &values_limits, NULL) != 0 ||
                    json_type(&c->header_doc, 0) != JSON_STRING))
        rc = err_set(&c->failure, ERR_INVALID, "the value of a header must be a string");
    if (rc != 0)
        return err_wrap(&c->failure, "header:%.*s", SLICE_FMT(h->key));
    h->value = arena_copy(&c->header_values, json_string(&c->header_doc, 0, &c->header_values));
    return 0;
}

static int correct_value(struct correction *c)
{
    bool is_whole = c->edit[0].path.n == 0;
    int rc = 0;
    if (!c->decoder.whole.value.p && !is_whole)
        return err_set(&c->failure, ERR_INVALID, "the record is a tombstone, and has no fields");
    for (size_t i = 0; i < c->n && rc == 0; i++)
        rc = evaluate_assignment(c, i);
    if (rc != 0)
        return rc;
    expression_decoder_decode(&c->decoder, false, STORED_NEEDS_PAYLOAD);
    if (is_whole)
        return rewrite_whole(&c->rewrite, c->decoder.record.part[0].payload, c->edit, &c->failure);
    return rewrite_fields(&c->rewrite, c->decoder.whole.value, c->decoder.record.part[0].payload,
                          &c->decoder.topic.values->doc, c->edit, c->n, &c->failure);
}

bool correction_make(struct correction *c, const struct expression_record *r, struct corrected *out,
                     const char **why)
{
    expression_decoder_begin(&c->decoder, r);
    arena_reset(&c->header_values);
    int rc = 0;
    for (size_t i = 0; i < c->headers_n && rc == 0; i++)
        rc = evaluate_header(c, i);
    if (rc == 0 && c->n > 0)
        rc = correct_value(c);
    *out = (struct corrected){0};
    *why = rc == 0 ? NULL : c->failure.msg;
    if (rc != 0)
        return false;
    if (c->n > 0) {
        *out = c->rewrite.result;
    } else {
        out->value = r->wire->value;
        (void)wire_record_header_find(r->wire, FRAME_VALUE_HEADER, &out->schema_header);
    }
    out->header = c->header;
    out->headers_n = c->headers_n;
    return true;
}

/* ---- the preview ---- */

static bool print_by_schema(struct values *v, struct rule_payload p, struct bytes *out)
{
    struct frame frame = p.frame;
    if (!p.schema || schema_format_of(p.schema) == SCHEMA_JSON)
        return false;
    return schema_print_plain(p.schema, p.is_framed ? frame_index(&frame) : NULL, &frame.payload,
                              v->scratch, out) ||
           (schema_is_well_formed(p.schema, p.frame, p.is_framed, v->scratch) &&
            stored_payload_print(p, out));
}

/* What cannot be decoded is a string: its text, or else its base64. */
static void print_value(struct values *v, struct rule_payload p, struct slice stored,
                        struct bytes *out)
{
    struct slice data = p.schema ? p.frame.payload : stored;
    struct bytes base64 = {0};
    struct json_writer w;
    if (print_by_schema(v, p, out))
        return;
    json_writer_init(&w, out);
    if (!data.p) {
        json_put_null(&w);
    } else if (json_parse(&v->doc, data, &values_limits, NULL) == 0) {
        json_squeeze(data, out);
    } else if (values_kind(data) == SHOWN_TEXT) {
        json_put_string(&w, data);
    } else {
        base64_add(&base64, data);
        json_put_string(&w, bytes_slice(&base64));
    }
    bytes_free(&base64);
}

void correction_print_original(const struct expression_topic *t, const struct expression_record *r,
                               struct bytes *out)
{
    struct expression_decoder d;
    expression_decoder_init(&d, t);
    expression_decoder_begin(&d, r);
    expression_decoder_decode(&d, false, STORED_NEEDS_PAYLOAD);
    print_value(t->values, d.record.part[0].payload, r->wire->value, out);
    expression_decoder_free(&d);
}

void correction_print_result(struct correction *c, struct bytes *out)
{
    if (c->n == 0) {
        expression_decoder_decode(&c->decoder, false, STORED_NEEDS_PAYLOAD);
        print_value(c->decoder.topic.values, c->decoder.record.part[0].payload,
                    c->decoder.whole.value, out);
        return;
    }
    print_value(c->decoder.topic.values, c->rewrite.payload, c->rewrite.result.value, out);
}
