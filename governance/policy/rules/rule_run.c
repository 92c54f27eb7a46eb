#include "policy/rules/rule_run.h"

#include "base/ascii.h"
#include "base/codec.h"
#include "cel/times.h"
#include "policy/frameworks.h"
#include "policy/rules/internal.h"
#include "protovalidate/protovalidate.h"
#include "schema/cursor.h"

enum { RULE_QUOTED_MAX = 120 }; /* of an expression that stands in for a message */

void rule_run_begin(struct rule_run *r, struct rule_programs *programs, const struct rule_input *in,
                    struct arena *scratch)
{
    r->programs = programs;
    r->in = in;
    r->cel = cel_run_for(in->rec->size_bytes, scratch, NULL);
    r->version = r->temporary_version = NULL;
    r->binary_keys = BINARY_KEYS_UNKNOWN;
    memset(r->ready, 0, sizeof r->ready);
    memset(r->temporary, 0, sizeof r->temporary);
}

void rule_run_end(struct rule_run *r)
{
    for (int dialect = 0; dialect < RULE_DIALECTS; dialect++)
        for (int is_key = 0; is_key < 2; is_key++)
            if (r->temporary[dialect][is_key])
                schema_cursor_free(r->temporary[dialect][is_key]);
    rule_programs_free(r->temporary_version);
}

/* ---- variables ---- */

void rule_plain_key(const struct contract *c, struct slice key, struct cel_value *out)
{
    struct slice bare;
    if (c->key.window != KEY_WINDOW_NONE && frameworks_strip_window(c->key.window, key, &bare))
        key = bare;
    out->kind =
        c->key.format != KEY_BYTES && (is_ascii(key) || utf8_valid(key)) ? CEL_STRING : CEL_BYTES;
    out->s = key;
}

static void payload_value(struct rule_run *r, enum rule_dialect dialect, bool is_key,
                          struct cel_value *out)
{
    const struct rule_payload *p = &r->in->payload[is_key];
    if (!(is_key ? r->in->rec->key : r->in->rec->value).p) {
        *out = cel_null();
    } else if (r->programs->schema[is_key]) {
        struct frame frame = p->frame;
        const struct schema_cursor *cursor = rule_types_cursor(
            &r->programs->part[dialect][is_key], p->schema, &r->temporary[dialect][is_key]);
        schema_cursor_open(cursor, p->is_framed ? frame_index(&frame) : NULL, &frame.payload,
                           &r->cel, out);
    } else if (is_key) {
        rule_plain_key(r->programs->contract, r->in->rec->key, out);
    } else {
        *out = cel_bytes(r->in->rec->value);
    }
}

static int64_t arrival_ms(const struct rule_run *r)
{
    return judge_came_ms(r->in->ctx);
}

static bool time_is_arrival(const struct rule_run *r)
{
    return r->programs->contract->timestamp.source == TIMESTAMP_APPEND && arrival_ms(r) != 0;
}

struct cel_value rule_time_value(int64_t time_ms)
{
    return time_ms < 0 ? cel_error("the record has no timestamp")
                       : cel_timestamp_of_units(time_ms, 1000);
}

static void load_variable(struct rule_run *r, enum rule_dialect dialect, int variable)
{
    struct cel_value *out = &r->variable[dialect][variable];
    if (variable == RULE_HEADERS)
        *out = rule_headers_value(r->in->rec);
    else if (variable == RULE_TIME)
        *out = rule_time_value(time_is_arrival(r) ? arrival_ms(r) : r->in->rec->timestamp_ms);
    else if (variable == RULE_NOW)
        *out = rule_time_value(arrival_ms(r));
    else if (variable == RULE_WRITER)
        *out = rule_writer_value(&r->cel, r->in->ctx, r->in->signer);
    else
        payload_value(r, dialect, variable == RULE_KEY, out);
}

/* ---- verdicts ---- */

/* Appends whole characters, as one line. */
static void append_text(char *out, size_t size, struct slice text)
{
    size_t at = strlen(out);
    for (size_t i = 0, n; i < text.n; i += n) {
        n = text.p[i] < 0x80 ? 1 : utf8_sequence(text.p + i, text.p + text.n);
        if (n == 0 || at + n >= size)
            break;
        if (text.p[i] > ' ') {
            memcpy(out + at, text.p + i, n);
            at += n;
        } else if (at == 0 || out[at - 1] != ' ') {
            out[at++] = ' ';
        }
    }
    out[at] = '\0';
}

static struct slice without_final_space(struct slice text)
{
    while (text.n > 0 && text.p[text.n - 1] <= ' ')
        text.n--;
    return text;
}

static void add_detail(struct verdict *v, const char *before, struct slice text)
{
    append_text(v->detail, sizeof v->detail, slice_str(before));
    append_text(v->detail, sizeof v->detail, without_final_space(text));
}

static void begin_verdict(struct verdict *v, enum verdict_code code, const char *id,
                          const char *path)
{
    *v = (struct verdict){.code = code};
    append_text(v->rule, sizeof v->rule, slice_str(id));
    append_text(v->path, sizeof v->path, slice_str(path));
}

/* "NAME: MESSAGE". `why` is NULL if the result was false. */
static bool violated(const struct rule_run *r, const struct rule_program *rule,
                     enum verdict_code code, const char *why, struct verdict *out)
{
    const struct contract_rule *text = rule->entry->rule;
    uint32_t of_clock = 1u << RULE_NOW | (time_is_arrival(r) ? 1u << RULE_TIME : 0);
    begin_verdict(out, code, rule->id, rule->path);
    out->by_clock = (rule->variables & of_clock) != 0;
    add_detail(out, "", text->name);
    if (text->message.n > 0) {
        add_detail(out, ": ", text->message);
    } else if (!why) {
        bool fits = rule->shown.n <= RULE_QUOTED_MAX;
        add_detail(out, ": must satisfy ",
                   fits ? rule->shown : slice_of(rule->shown.p, RULE_QUOTED_MAX));
        add_detail(out, fits ? "" : "...", SLICE_LIT(""));
    }
    if (why)
        add_detail(out, text->message.n > 0 ? "; " : ": ", slice_str(why));
    return false;
}

/* A plan prevents this, but a restore can bring a contract and a Policy together. */
static bool does_not_fit(const struct rule_program *rule, struct verdict *out)
{
    begin_verdict(out, VERDICT_RULE_ERROR, rule->id, "");
    add_detail(out, "", slice_str(rule->id));
    add_detail(out, " does not fit the contract; change one of them: ", slice_str(rule->problem));
    return false;
}

/* ---- evaluation ---- */

static bool meets_options(struct rule_run *r, struct verdict *out)
{
    static const enum verdict_code codes[] = {[PROTOVALIDATE_FAILED] = VERDICT_RULE_FAILED,
                                              [PROTOVALIDATE_ERROR] = VERDICT_RULE_ERROR,
                                              [PROTOVALIDATE_LIMIT] = VERDICT_RULE_LIMIT};
    const struct rule_payload *p = &r->in->payload[RULE_VALUE];
    struct frame frame = p->frame;
    struct protovalidate_violation found;
    struct protovalidate_input in = {
        .writer = p->schema == r->programs->schema[RULE_VALUE] ? NULL : p->schema,
        .index = p->is_framed ? *frame_index(&frame) : SLICE_NULL,
        .now_ms = arrival_ms(r),
        .skip_now = (r->in->unknown & 1u << RULE_NOW) != 0};
    if (p->is_framed)
        (void)schema_skip_index(p->schema, frame_index(&frame));
    in.payload = frame.payload;
    enum protovalidate_result result =
        protovalidate_check(r->programs->options, &in, &r->cel, &found);
    if (result == PROTOVALIDATE_VALID)
        return true;
    begin_verdict(out, codes[result], RULE_OPTIONS_ID "#", found.path);
    append_text(out->rule, sizeof out->rule, slice_str(found.id));
    out->by_clock = found.reads_now;
    add_detail(out, "", slice_str(found.id[0] ? found.id : RULE_OPTIONS_ID));
    if (found.message[0])
        add_detail(out, ": ", slice_str(found.message));
    if (found.computed[0]) {
        out->private_at = (uint8_t)strlen(out->detail);
        add_detail(out, ": ", slice_str(found.computed));
    }
    return false;
}

static bool is_true(enum cel_status status, const struct cel_value *v)
{
    return status == CEL_EVAL_OK && v->kind == CEL_BOOL && v->b;
}

/* A Policy's rule takes a field that the type lacks for absent, without reading the record. But a
 * Protobuf record may name another message, which has the field. Returns the error, or NULL. */
static const struct cel_value *unreadable_part(const struct cel_program *p,
                                               const struct cel_value *variable)
{
    const struct cel_info *info = p ? cel_program_info(p) : NULL;
    for (int part = RULE_VALUE; info && info->lacks_field && part <= RULE_KEY; part++)
        if (info->variables & 1u << part && variable[part].kind == CEL_ERROR)
            return &variable[part];
    return NULL;
}

static bool meets_expression(struct rule_run *r, const struct rule_program *rule,
                             struct verdict *out)
{
    enum rule_dialect dialect = rule->entry->rule->dialect;
    struct cel_value *variable = r->variable[dialect], result;
    for (uint32_t missing = rule->variables & ~r->ready[dialect]; missing; missing &= missing - 1)
        load_variable(r, dialect, __builtin_ctz(missing));
    r->ready[dialect] |= rule->variables;
    char why[CEL_MESSAGE_SIZE];
    const struct cel_value *error = unreadable_part(rule->guard, variable);
    error = error ? error : unreadable_part(rule->body, variable);
    if (error && r->cel.steps >= 0)
        return violated(r, rule, VERDICT_RULE_ERROR, cel_error_text(&error->error, why), out);
    enum cel_status status = CEL_EVAL_OK;
    if (rule->guard) { /* an error in a guard counts as false (how-to/write-rules.md) */
        status = cel_eval(rule->guard, variable, &r->cel, &result);
        if (status != CEL_EVAL_LIMIT && !is_true(status, &result))
            return true;
    }
    if (status != CEL_EVAL_LIMIT)
        status = cel_eval(rule->body, variable, &r->cel, &result);
    if (is_true(status, &result))
        return true;
    if (status == CEL_EVAL_LIMIT)
        return violated(r, rule, VERDICT_RULE_LIMIT, cel_error_text(&result.error, why), out);
    if (status == CEL_EVAL_ERROR) {
        (void)violated(r, rule, VERDICT_RULE_ERROR, cel_error_text(&result.error, why), out);
        if (rule->variables & 1u << RULE_KEY && !r->in->rec->key.p)
            add_detail(out, "; ", SLICE_LIT("the record has no key"));
        return false;
    }
    if (result.kind != CEL_BOOL)
        return violated(r, rule, VERDICT_RULE_ERROR, "the result is not a bool", out);
    return violated(r, rule, VERDICT_RULE_FAILED, NULL, out);
}

static bool has_payload(const struct rule_run *r, int part)
{
    return r->programs->schema[part] && !(r->in->unknown & 1u << part) &&
           (part == RULE_KEY ? r->in->rec->key : r->in->rec->value).p;
}

/* A field that the contract has dropped or replaced is still in the records of older versions, and
 * their consumers read it. So a Policy's rule must also hold under the record's own schemas. */
static bool meets_as_written(struct rule_run *r, const struct rule_program *rule,
                             struct verdict *out)
{
    struct rule_programs *p = r->programs;
    struct schema *writer[2] = {p->schema[RULE_VALUE], p->schema[RULE_KEY]};
    for (int part = RULE_VALUE; part <= RULE_KEY; part++)
        if (has_payload(r, part))
            writer[part] = r->in->payload[part].schema;
    if (writer[RULE_VALUE] == p->schema[RULE_VALUE] && writer[RULE_KEY] == p->schema[RULE_KEY])
        return true;
    if (!r->version)
        r->version = rule_programs_of_version(p, writer, &r->temporary_version);
    const struct rule_program *as_written = &r->version->item[rule - p->item];
    if (as_written->is_hidden)
        return violated(r, rule, VERDICT_RULE_ERROR,
                        "the record's version of the schema hides a field that the rule tests",
                        out);
    if (!as_written->body || rule_lacks(r->in, as_written))
        return true;
    struct rule_run run;
    rule_run_begin(&run, r->version, r->in, r->cel.scratch);
    run.cel = r->cel;
    bool meets = meets_expression(&run, as_written, out);
    r->cel = run.cel;
    rule_run_end(&run);
    return meets;
}

static void find_binary_keys(struct rule_run *r)
{
    r->binary_keys = BINARY_KEYS_NONE;
    for (int part = RULE_VALUE; part <= RULE_KEY; part++) {
        if (!has_payload(r, part))
            continue;
        struct rule_payload *p = &r->converted[part];
        *p = r->in->payload[part];
        if (!schema_keys_to_strings(p->schema, &p->frame.payload, r->cel.scratch)) {
            r->binary_keys = BINARY_KEYS_DUPLICATE;
            return;
        }
        if (p->frame.payload.p != r->in->payload[part].frame.payload.p)
            r->binary_keys = BINARY_KEYS_FOUND;
    }
}

/* A rule sees a binary key of MessagePack as base64, but some consumers see the string with the
 * same bytes. So a Policy's rule must also hold for what they read. */
static bool meets_with_string_keys(struct rule_run *r, const struct rule_program *rule,
                                   struct verdict *out)
{
    if (r->binary_keys == BINARY_KEYS_UNKNOWN)
        find_binary_keys(r);
    if (r->binary_keys == BINARY_KEYS_NONE)
        return true;
    if (r->binary_keys == BINARY_KEYS_DUPLICATE)
        return violated(r, rule, VERDICT_RULE_ERROR, "a map has the same key as str and as bin",
                        out);
    struct rule_input in = *r->in;
    struct rule_run run;
    in.payload = r->converted;
    rule_run_begin(&run, r->programs, &in, r->cel.scratch);
    run.cel = r->cel;
    bool meets = meets_expression(&run, rule, out) && meets_as_written(&run, rule, out);
    r->cel = run.cel;
    rule_run_end(&run);
    return meets;
}

bool rule_run_meets(struct rule_run *r, const struct rule_program *rule, struct verdict *out)
{
    if (rule_lacks(r->in, rule))
        return true;
    if (rule->problem)
        return does_not_fit(rule, out);
    if (!rule->entry)
        return meets_options(r, out);
    return meets_expression(r, rule, out) &&
           (!rule->checks_as_written ||
            (meets_as_written(r, rule, out) && meets_with_string_keys(r, rule, out)));
}
