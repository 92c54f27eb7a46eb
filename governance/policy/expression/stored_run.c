/* Evaluates a compiled expression for one stored record. */
#include "policy/expression/internal.h"

#include "base/codec.h"
#include "schema/cursor.h"
#include "schema/result_json.h"

struct stored_run {
    struct stored_expression *expression;
    struct stored_record *record;
    struct cel_run cel;
    int64_t steps; /* at the start */
    struct schema_cursor *temporary[2];
    struct cel_value variable[STORED_VARIABLES];
    struct cel_value result;
};

static struct cel_value open_payload(struct stored_run *r, bool is_key, struct rule_payload p)
{
    struct cel_value value;
    const struct schema_cursor *cursor =
        rule_types_cursor(&r->expression->view[is_key].types, p.schema, &r->temporary[is_key]);
    schema_cursor_open(cursor, p.is_framed ? frame_index(&p.frame) : NULL, &p.frame.payload,
                       &r->cel, &value);
    return value;
}

/* What cannot be decoded is an error only if the result depends on it. */
static struct cel_value part_value(struct stored_run *r, bool is_key)
{
    const struct stored_expression *e = r->expression;
    const struct stored_part *part = &r->record->part[is_key];
    struct slice data = is_key ? r->record->plain.key : r->record->plain.value;
    struct cel_value value = cel_bytes(data);
    if (!data.p)
        return cel_null();
    if (e->view[is_key].kind == VIEW_BY_SCHEMA && !part->payload.schema)
        return cel_error(is_key ? "the key cannot be decoded" : "the value cannot be decoded");
    if (e->view[is_key].kind == VIEW_BY_SCHEMA)
        return open_payload(r, is_key, part->payload);
    if (e->view[is_key].kind == VIEW_AS_SHOWN && part->json.p)
        return open_payload(r, is_key,
                            (struct rule_payload){e->any_json, {.payload = part->json}, false});
    if (e->view[is_key].kind == VIEW_AS_SHOWN)
        return part->is_text ? cel_string(data) : value;
    if (is_key)
        rule_plain_key(&e->keys, data, &value);
    return value;
}

static struct cel_value variable_value(struct stored_run *r, enum stored_variable variable)
{
    const struct stored_record *record = r->record;
    struct cel_value headers;
    switch (variable) {
    case STORED_HEADERS:
        headers = rule_headers_value(&record->plain);
        headers.aux = RULE_ALL_HEADERS;
        return headers;
    case STORED_TIME:
        return rule_time_value(record->plain.timestamp_ms);
    case STORED_PARTITION:
        return cel_int(record->partition);
    case STORED_OFFSET:
        return cel_int(record->offset);
    case STORED_REASON:
        if (record->reason.n == 0)
            return cel_string(SLICE_LIT(""));
        return utf8_valid(record->reason) ? cel_string(record->reason)
                                          : cel_error("the reason is not UTF-8 text");
    default:
        return part_value(r, variable == STORED_KEY);
    }
}

static void begin_run(struct stored_run *r, struct stored_expression *e, struct stored_record *rec)
{
    arena_reset(&e->scratch);
    r->expression = e;
    r->record = rec;
    r->cel = cel_run_for(rec->plain.size_bytes, &e->scratch, NULL);
    r->cel.steps -= rec->steps_used;
    r->cel.expects_invalid = true;
    r->steps = r->cel.steps;
    r->temporary[STORED_VALUE] = r->temporary[STORED_KEY] = NULL;
    for (uint32_t rest = cel_program_info(e->program)->variables; rest; rest &= rest - 1) {
        enum stored_variable variable = (enum stored_variable)__builtin_ctz(rest);
        r->variable[variable] = variable_value(r, variable);
    }
    (void)cel_eval(e->program, r->variable, &r->cel, &r->result);
}

static int end_run(struct stored_run *r, struct err *err)
{
    char text[CEL_MESSAGE_SIZE];
    r->record->steps_used += r->steps - (r->cel.steps > 0 ? r->cel.steps : 0);
    schema_cursor_free(r->temporary[STORED_VALUE]);
    schema_cursor_free(r->temporary[STORED_KEY]);
    return r->result.kind == CEL_ERROR
               ? err_set(err, ERR_INVALID, "%s", cel_error_text(&r->result.error, text))
               : 0;
}

/* Rules skip a tombstone, too: that it has no fields is not a fault. */
static bool fails_on_tombstone(const struct stored_run *r)
{
    uint32_t variables = cel_program_info(r->expression->program)->variables;
    return r->result.kind == CEL_ERROR && r->cel.steps >= 0 && variables & 1U << STORED_VALUE &&
           !r->record->plain.value.p;
}

int stored_condition_test(struct stored_expression *e, struct stored_record *r, bool *is_true,
                          struct err *err)
{
    struct stored_run run;
    begin_run(&run, e, r);
    if (fails_on_tombstone(&run))
        run.result = cel_bool(false);
    if (run.result.kind != CEL_BOOL && run.result.kind != CEL_ERROR)
        run.result = cel_error("the result is not a bool");
    *is_true = run.result.kind == CEL_BOOL && run.result.b;
    return end_run(&run, err);
}

int stored_assignment_evaluate(struct stored_expression *e, struct stored_record *r,
                               const struct schema_places *places, struct value_edit *edit,
                               struct err *err)
{
    struct stored_run run;
    begin_run(&run, e, r);
    bytes_clear(&e->json);
    edit->binary = SLICE_NULL;
    if (run.result.kind == CEL_BYTES)
        edit->binary = run.result.s.p ? run.result.s : SLICE_LIT("");
    if (run.result.kind != CEL_ERROR)
        run.result = schema_result_json(places, edit->path, &run.result, &run.cel, &e->json);
    edit->json = bytes_slice(&e->json);
    return end_run(&run, err);
}

bool stored_payload_print(struct rule_payload payload, struct bytes *out)
{
    struct schema_types *types = schema_types_new(payload.schema, false);
    struct schema_cursor *cursor = schema_cursor_new(types, payload.schema);
    struct arena scratch = {0};
    struct cel_run run = cel_run_for(payload.frame.payload.n, &scratch, NULL);
    struct cel_value value;
    size_t before = out->n;
    schema_cursor_open(cursor, payload.is_framed ? frame_index(&payload.frame) : NULL,
                       &payload.frame.payload, &run, &value);
    bool ok = schema_result_json(NULL, (struct place_path){0}, &value, &run, out).kind != CEL_ERROR;
    out->n = ok ? out->n : before;
    arena_free(&scratch);
    schema_cursor_free(cursor);
    schema_types_free(types);
    return ok;
}
