/* Applies a validator to a value. A function returns false once it has recorded a violation. */
#include "base/field_path.h"
#include "protovalidate/options.h"
#include "protovalidate/validator.h"

#include "base/codec.h"
#include "cel/times.h"

#include <inttypes.h>
#include <stdio.h>

/* A place in the value: a field's name, an index or a key. NULL is the root. */
struct place {
    const struct place *parent;
    struct cel_value name;
};

struct checker {
    struct cel_run *run;
    struct cel_value variables[PV_VARIABLES];
    bool skip_now;
    unsigned depth;
    enum protovalidate_result result;
    struct protovalidate_violation *out;
};

/* Appends the characters that fit, and replaces control characters. */
static void append_text(char text[CEL_MESSAGE_SIZE], struct slice s, bool in_pointer)
{
    size_t n = strlen(text);
    while (s.n > 0 && n + 4 < CEL_MESSAGE_SIZE) {
        size_t length = s.p[0] < 0x80 ? 1 : utf8_sequence(s.p, slice_end(s));
        struct slice part = slice_of(s.p, length);
        if (length == 0 || s.p[0] < ' ')
            part = SLICE_LIT("?");
        else if (in_pointer && field_path_escape(s.p[0]).p)
            part = field_path_escape(s.p[0]);
        memcpy(text + n, part.p, part.n);
        n += part.n;
        s = slice_from(s, length ? length : 1);
    }
    text[n] = '\0';
}

static void append_place(char path[CEL_MESSAGE_SIZE], const struct place *at)
{
    char text[24] = "";
    if (!at)
        return;
    append_place(path, at->parent);
    if (at->name.kind == CEL_INT)
        snprintf(text, sizeof text, "%" PRId64, at->name.i);
    else if (at->name.kind == CEL_UINT)
        snprintf(text, sizeof text, "%" PRIu64, at->name.u);
    else if (at->name.kind == CEL_BOOL)
        snprintf(text, sizeof text, "%s", at->name.b ? "true" : "false");
    append_text(path, SLICE_LIT("/"), false);
    append_text(path, at->name.kind == CEL_STRING ? at->name.s : slice_str(text), true);
}

/* What a cursor gives after the budget is exhausted means nothing, so the limit takes precedence.
 */
static bool violate(struct checker *c, enum protovalidate_result result, const struct place *at,
                    const char *id, const char *message)
{
    bool exhausted = c->run->steps < 0;
    c->result = exhausted ? PROTOVALIDATE_LIMIT : result;
    *c->out = (struct protovalidate_violation){.id = id};
    append_place(c->out->path, at);
    append_text(c->out->message,
                slice_str(exhausted ? "exceeds the record's budget for rules" : message), false);
    return false;
}

static bool charge_step(struct checker *c, const struct place *at)
{
    return cel_charge(c->run, 1) || violate(c, PROTOVALIDATE_LIMIT, at, "message", "");
}

static bool violate_type(struct checker *c, const struct place *at, const char *id,
                         const struct cel_value *v)
{
    char text[CEL_MESSAGE_SIZE];
    return violate(c, PROTOVALIDATE_ERROR, at, id,
                   v->kind == CEL_ERROR ? cel_error_text(&v->error, text)
                                        : "has an unexpected type");
}

static bool check_rule(struct checker *c, const struct pv_rule *rule, const struct place *at)
{
    struct cel_value r;
    (void)cel_eval(rule->program, c->variables, c->run, &r);
    if (r.kind == CEL_BOOL ? r.b : r.kind == CEL_STRING && r.s.n == 0)
        return true;
    if (r.kind == CEL_BOOL) {
        violate(c, PROTOVALIDATE_FAILED, at, rule->id, rule->message);
    } else if (r.kind == CEL_STRING) {
        violate(c, PROTOVALIDATE_FAILED, at, rule->id, rule->custom ? rule->message : "");
        append_text(rule->custom ? c->out->computed : c->out->message, r.s, false);
    } else {
        violate_type(c, at, rule->id, &r);
    }
    c->out->reads_now = rule->reads_now;
    return false;
}

static bool check_rules(struct checker *c, const struct pv_value *rules, const struct cel_value *v,
                        const struct place *at)
{
    c->variables[PV_THIS] = *v;
    for (const struct pv_rule *rule = rules->first; rule; rule = rule->next)
        if (!(rule->reads_now && c->skip_now) && !check_rule(c, rule, at))
            return false;
    if (rules->defined && (v->kind != CEL_INT || !proto_symbol_at(rules->defined, (int32_t)v->i)))
        return violate(c, PROTOVALIDATE_FAILED, at, "enum.defined_only",
                       "must be one of the defined enum values");
    return true;
}

static bool is_zero(struct cel_run *run, const struct pv_value *rules, const struct cel_value *v)
{
    switch (v->kind) {
    case CEL_BOOL:
        return !v->b;
    case CEL_INT:
    case CEL_UINT:
        return v->u == 0;
    case CEL_DOUBLE:
        return rules->is_message ? v->u == 0 : v->d == 0; /* a wrapper of -0.0 is not empty */
    case CEL_STRING:
    case CEL_BYTES:
        return v->s.n == 0;
    case CEL_TIMESTAMP:
    case CEL_DURATION:
        return v->time.seconds == 0 && v->time.nanos == 0;
    case CEL_LIST:
    case CEL_MAP:
        return v->object.cls->size(run, v) == 0;
    case CEL_MESSAGE:
        for (uint32_t i = 0; i < v->object.cls->type->n_fields; i++)
            if (!cel_charge(run, 1) || cel_has(run, v, &v->object.cls->type->fields[i]))
                return false;
        return true;
    default:
        return false;
    }
}

static bool is_default(struct cel_run *run, const struct pv_field *f, const struct cel_value *v)
{
    const struct proto_field *declared = f->field->host;
    if (declared->message || declared->repeated)
        return is_zero(run, &f->rules->whole, v);
    struct cel_value empty = proto_cursor_open(f->owner->type, SLICE_LIT(""), run), unset;
    if (empty.kind != CEL_MESSAGE || !empty.object.cls->field(run, &empty, f->field, &unset))
        return false;
    struct cel_value same = cel_equal(run, v, &unset);
    return same.kind == CEL_BOOL && same.b;
}

static bool check_message(struct checker *c, const struct pv_message *m, const struct cel_value *v,
                          const struct place *at);

static bool check_item(struct checker *c, const struct pv_value *rules,
                       const struct pv_message *held, const struct cel_value *v,
                       const struct place *at)
{
    if (rules->ignore != PV_IGNORE_UNSET && is_zero(c->run, rules, v))
        return true;
    return check_rules(c, rules, v, at) && (!held || check_message(c, held, v, at));
}

static bool check_items(struct checker *c, const struct pv_field *f, const struct cel_value *v,
                        const struct place *parent)
{
    bool is_map = v->kind == CEL_MAP;
    struct place at = {parent, cel_int(-1)};
    struct cel_iterator it = {0};
    struct cel_value item;
    if (!is_map && v->kind != CEL_LIST)
        return violate_type(c, parent, "message", v);
    while (v->object.cls->next(c->run, v, &it, is_map ? &at.name : NULL, &item)) {
        if (!is_map)
            at.name.i++;
        if (!charge_step(c, parent) ||
            (is_map && !check_item(c, &f->rules->key, NULL, &at.name, &at)) ||
            !check_item(c, &f->rules->item, f->held, &item, &at))
            return false;
    }
    return true;
}

static bool check_field(struct checker *c, const struct pv_field *f,
                        const struct cel_value *message, const struct place *parent)
{
    const struct place at = {parent, cel_string(f->field->name)};
    const struct pv_field_rules *rules = f->rules;
    struct cel_value v;
    if ((rules->required || f->skips_unset) && !cel_has(c->run, message, f->field))
        return !rules->required || violate(c, PROTOVALIDATE_FAILED, &at, "required", "is required");
    if (!f->held && !f->has_items && !pv_value_has_rules(&rules->whole))
        return true;
    if (!message->object.cls->field(c->run, message, f->field, &v))
        v = cel_null();
    if (rules->whole.ignore == PV_IGNORE_DEFAULT && is_default(c->run, f, &v))
        return true;
    if (!check_rules(c, &rules->whole, &v, &at))
        return false;
    return f->has_items ? check_items(c, f, &v, &at)
                        : !f->held || check_message(c, f->held, &v, &at);
}

bool pv_accepts_unset(const struct pv_field *f, struct cel_run *run)
{
    struct protovalidate_violation ignored;
    struct checker c = {.run = run, .out = &ignored};
    for (const struct pv_rule *rule = f->rules->whole.first; rule; rule = rule->next)
        if (rule->reads_now)
            return false;
    struct cel_value empty = proto_cursor_open(f->owner->type, SLICE_LIT(""), run);
    return empty.kind == CEL_MESSAGE && check_field(&c, f, &empty, NULL) && run->steps >= 0;
}

static bool check_oneof(struct checker *c, const struct pv_oneof *o,
                        const struct cel_value *message, const struct place *parent)
{
    const struct place named = {parent, cel_string(o->name)};
    const struct place *at = o->name.n ? &named : parent;
    char text[CEL_MESSAGE_SIZE];
    uint32_t set = 0;
    for (uint32_t i = 0; i < o->n && cel_charge(c->run, 1); i++)
        set += cel_has(c->run, message, &message->object.cls->type->fields[o->index[i]]);
    if (set == 1 || (set == 0 && !o->required))
        return true;
    snprintf(text, sizeof text, set ? "only one of %s can be set" : "one of %s must be set",
             o->names);
    return violate(c, PROTOVALIDATE_FAILED, at, o->name.n ? "required" : "message.oneof", text);
}

static bool check_message(struct checker *c, const struct pv_message *m, const struct cel_value *v,
                          const struct place *at)
{
    if (v->kind != CEL_MESSAGE)
        return violate_type(c, at, "message", v);
    /* Validation has not limited the depth of what the writer's schema declares as bytes. */
    if (c->depth > PROTO_VALUE_DEPTH_MAX)
        return violate(c, PROTOVALIDATE_LIMIT, at, "message", "is nested too deeply");
    bool ok = check_rules(c, &m->whole, v, at);
    for (uint32_t i = 0; ok && i < m->oneofs_n; i++)
        ok = check_oneof(c, &m->oneof[i], v, at);
    c->depth++;
    for (uint32_t i = 0; ok && i < m->fields_n; i++)
        ok = check_field(c, &m->field[i], v, at) && charge_step(c, at);
    c->depth--;
    return ok && charge_step(c, at);
}

/* The contract's message that the record is. NULL: it has been removed, and its rules with it. */
static const struct pv_message *message_of(const struct protovalidate *v,
                                           const struct protovalidate_input *in)
{
    const struct proto_message *writer = in->writer ? pv_root_of(in->writer) : v->root;
    if (v->root->schema->named || in->index.n == 0 || !writer)
        return v->first;
    struct slice index = in->index;
    const struct proto_message *written = proto_indexed(writer, &index, NULL);
    if (!written || written == v->root)
        return v->first;
    const struct pv_message *m = map_get(&v->messages, written->name);
    if (m)
        return m;
    index = in->index;
    const struct proto_message *renamed = proto_indexed(v->root, &index, NULL);
    if (!renamed || proto_find_message(writer->schema, renamed->name))
        return NULL;
    return map_get(&v->messages, renamed->name);
}

enum protovalidate_result protovalidate_check(const struct protovalidate *v,
                                              const struct protovalidate_input *in,
                                              struct cel_run *run,
                                              struct protovalidate_violation *out)
{
    const struct pv_message *m = message_of(v, in);
    if (!m || !m->has_rules)
        return PROTOVALIDATE_VALID;
    struct checker c = {.run = run, .skip_now = in->skip_now, .out = out};
    if (v->reads_now)
        c.variables[PV_NOW] = cel_timestamp_of_units(in->now_ms, 1000);
    struct cel_value value = proto_cursor_open(m->type, in->payload, run);
    (void)check_message(&c, m, &value, NULL);
    return c.result;
}
