/* Compiles the messages that a value can contain, and removes the paths that lead to no rule. */
#include "protovalidate/compiler.h"

#include "base/mem.h"
#include "protobuf/record_types.h"

static struct pv_message *enqueue(struct pv_compiler *c, const struct proto_message *declared)
{
    struct pv_message *m = map_get(&c->v->messages, declared->name);
    if (m)
        return m;
    m = arena_zalloc(&c->v->arena, 1, sizeof *m);
    m->type = proto_message_type(c->types, declared);
    map_put(&c->v->messages, declared->name, m);
    *(c->last ? &c->last->next : &c->v->first) = m;
    c->last = m;
    return m;
}

static void add_field(struct pv_compiler *c, struct pv_message *m, const struct cel_field *field)
{
    static const struct pv_field_rules none;
    const struct proto_field *declared = field->host;
    const struct proto_message *held = declared->message;
    struct pv_field *f = &m->field[m->fields_n++];
    *f = (struct pv_field){.field = field, .rules = &none, .owner = m};
    if (pv_is_extension(declared)) /* Protovalidate does not visit them */
        return;
    c->member = declared->name;
    f->rules = pv_compile_field(c, field);
    f->skips_unset = declared->presence || f->rules->whole.ignore != PV_IGNORE_UNSET;
    if (held && held->entry)
        held = held->field[1].message;
    if (!held || held->known != KNOWN_NONE || f->rules->whole.ignore == PV_IGNORE_ALWAYS ||
        f->rules->item.ignore == PV_IGNORE_ALWAYS)
        return;
    f->held = enqueue(c, held);
    f->next_holder = f->held->holders;
    f->held->holders = f;
}

/* The rule (buf.validate.message).oneof. */
static void add_listed_oneof(struct pv_compiler *c, struct pv_message *m,
                             const struct cel_value *rule)
{
    static const struct pv_known known[] = {{"fields", CEL_LIST}, {"required", CEL_BOOL}, {0}};
    const struct proto_message *declared = m->type->host;
    const struct cel_value *item;
    size_t n = pv_items(rule, "fields", &item);
    struct pv_oneof *o = &m->oneof[m->oneofs_n++];
    struct bytes names = {0};
    struct map seen = {0};
    pv_expect_known(c, rule, known);
    if (n == 0)
        pv_report(c, PV_INVALID, "a oneof rule has no fields");
    o->required = pv_flag(rule, "required");
    o->index = arena_zalloc(&c->v->arena, n + 1, sizeof *o->index);
    for (size_t i = 0; i < n; i++) {
        struct slice name = item[i].kind == CEL_STRING ? item[i].s : SLICE_LIT("");
        const struct proto_field *f = pv_field_named(declared, name);
        if (!f || map_put(&seen, name, o)) {
            pv_report(c, PV_INVALID, "a oneof rule names \"%.*s\"%s", SLICE_FMT(name),
                      f ? " twice" : ", which is not a field");
            continue;
        }
        uint32_t index = (uint32_t)(f - declared->field);
        o->index[o->n++] = index;
        m->field[index].skips_unset |= !m->field[index].rules->sets_ignore;
        bytes_printf(&names, "%s%.*s", i ? ", " : "", SLICE_FMT(name));
    }
    o->names = arena_strdup(&c->v->arena, bytes_slice(&names));
    bytes_free(&names);
    map_free(&seen);
}

static void add_declared_oneof(struct pv_compiler *c, struct pv_message *m, uint32_t which)
{
    static const struct pv_known known[] = {{"required", CEL_BOOL}, {0}};
    const struct proto_message *declared = m->type->host;
    c->member = declared->oneof[which];
    const struct cel_value *option = pv_read_option(c, PV_ON_ONEOF, declared->oneof_options[which]);
    pv_expect_known(c, option, known);
    if (!pv_flag(option, "required"))
        return;
    struct pv_oneof *o = &m->oneof[m->oneofs_n++];
    size_t n = 0;
    for (uint32_t i = 0; i < declared->n; i++)
        n += declared->field[i].oneof == which + 1;
    *o = (struct pv_oneof){.name = c->member, .names = "its fields", .required = true};
    o->index = arena_zalloc(&c->v->arena, n + 1, sizeof *o->index);
    for (uint32_t i = 0; i < declared->n; i++)
        if (declared->field[i].oneof == which + 1)
            o->index[o->n++] = i;
}

static void compile_message(struct pv_compiler *c, struct pv_message *m)
{
    static const struct pv_known known[] = {{"cel", CEL_LIST},
                                            {"cel_expression", CEL_LIST},
                                            {"oneof", CEL_LIST},
                                            {"disabled", CEL_BOOL},
                                            {0}};
    const struct proto_message *declared = m->type->host;
    c->message = declared->name;
    c->member = SLICE_NULL;
    const struct cel_value *option = pv_read_option(c, PV_ON_MESSAGE, declared->options), *oneof;
    if (pv_flag(option, "disabled"))
        return;
    pv_expect_known(c, option, known);
    pv_add_expressions(c, &(struct pv_scope){.type = m->type, .out = &m->whole}, option);
    size_t listed_n = pv_items(option, "oneof", &oneof);
    m->oneof = arena_zalloc(&c->v->arena, listed_n + declared->oneofs_n + 1, sizeof *m->oneof);
    m->field = arena_zalloc(&c->v->arena, declared->n + 1, sizeof *m->field);
    for (uint32_t i = 0; i < declared->n; i++)
        add_field(c, m, &m->type->fields[i]);
    c->member = SLICE_NULL;
    for (size_t i = 0; i < listed_n; i++)
        add_listed_oneof(c, m, &oneof[i]);
    for (uint32_t i = 0; i < declared->oneofs_n; i++)
        add_declared_oneof(c, m, i);
}

static bool has_item_rules(const struct pv_field_rules *r)
{
    return pv_value_has_rules(&r->key) || pv_value_has_rules(&r->item);
}

static bool has_field_rules(const struct pv_field_rules *r)
{
    return r->required || pv_value_has_rules(&r->whole) || has_item_rules(r);
}

static void mark(struct pv_message *m, struct pv_message **pending)
{
    if (m->has_rules)
        return;
    m->has_rules = true;
    m->next_marked = *pending;
    *pending = m;
}

static void mark_messages_with_rules(struct protovalidate *v)
{
    struct pv_message *pending = NULL;
    for (struct pv_message *m = v->first; m; m = m->next) {
        bool own = m->whole.first || m->oneofs_n > 0;
        for (uint32_t i = 0; i < m->fields_n && !own; i++)
            own = has_field_rules(m->field[i].rules);
        if (own)
            mark(m, &pending);
    }
    while (pending) {
        const struct pv_message *m = pending;
        pending = m->next_marked;
        for (const struct pv_field *f = m->holders; f; f = f->next_holder)
            mark(f->owner, &pending);
    }
}

static void prune_fields(struct pv_message *m)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < m->fields_n; i++) {
        struct pv_field f = m->field[i];
        const struct proto_field *declared = f.field->host;
        if (f.held && !f.held->has_rules)
            f.held = NULL;
        f.has_items = declared->repeated && (f.held || has_item_rules(f.rules));
        if (f.held || has_field_rules(f.rules))
            m->field[kept++] = f;
    }
    m->fields_n = kept;
}

/* An unset field adds no byte to a record, and so nothing to its budget. In a message that may
 * occur many times, its rules are therefore evaluated here, once. */
static void skip_valid_unset_fields(struct protovalidate *v, struct arena *scratch)
{
    struct cel_run run = {PV_UNSET_STEPS_MAX, PV_UNSET_BYTES_MAX, scratch, NULL, false};
    for (struct pv_message *m = v->first; m; m = m->next)
        for (uint32_t i = 0; m->holders && i < m->fields_n; i++)
            m->field[i].skips_unset =
                m->field[i].skips_unset || pv_accepts_unset(&m->field[i], &run);
}

struct protovalidate *protovalidate_compile(const struct schema *schema,
                                            const struct protovalidate_reporter *reporter)
{
    struct protovalidate *v = MEM_NEW(struct protovalidate);
    struct arena scratch;
    arena_init(&v->arena, 0);
    arena_init(&scratch, 0);
    v->root = pv_root_of(schema);
    const struct proto_schema *s = v->root->schema;
    struct pv_compiler c = {
        .v = v,
        .reporter = reporter,
        .types = proto_types_new(v->root, true, &v->arena),
        .options = pv_options_of(s),
        .constants = {.arena = &v->arena,
                      .run = {.steps = PV_OPTION_STEPS_MAX, .scratch = &scratch}}};
    for (struct proto_enum *e = s->enums; e; e = e->next)
        map_put(&c.enums, e->name, e);
    enqueue(&c, v->root);
    for (uint32_t i = 0; i < s->messages_n; i++)
        if (!s->named && pv_is_selectable(s->message[i]))
            enqueue(&c, s->message[i]);
    for (size_t i = 0; s->lists_types && proto_listed_type(v->root, i); i++)
        enqueue(&c, proto_listed_type(v->root, i));
    for (struct pv_message *m = v->first; m; m = m->next)
        compile_message(&c, m);
    mark_messages_with_rules(v);
    for (struct pv_message *m = v->first; m; m = m->next)
        prune_fields(m);
    if (c.problems == 0)
        skip_valid_unset_fields(v, &scratch);
    map_free(&c.constants.classes);
    map_free(&c.read);
    map_free(&c.shared);
    map_free(&c.enums);
    arena_free(&scratch);
    if (c.problems == 0)
        return v;
    protovalidate_free(v);
    return NULL;
}

void protovalidate_free(struct protovalidate *v)
{
    if (!v)
        return;
    for (struct pv_rule *rule = v->rules; rule; rule = rule->older)
        cel_program_free(rule->program);
    map_free(&v->messages);
    arena_free(&v->arena);
    mem_free(v);
}
