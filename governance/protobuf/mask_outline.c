/* Outlines a schema, and finds replacements for required fields. */
#include "base/map.h"
#include "protobuf/internal.h"
#include "protobuf/mask.h"
#include "protobuf/record_types.h"
#include "protobuf/wire.h"

/* Field numbers in descriptor.proto and confluent/meta.proto. */
enum { OPTION_DEBUG_REDACT = 16, OPTION_CONFLUENT_META = 1088, META_TAGS = 3 };
enum { OPTION_DEPTH_MAX = 32 }; /* a field with a deeper option is hidden */

struct message_walk {
    struct outliner *o;
    struct map types; /* by the name of the message */
    struct outline *scalar;
    bool has_tags; /* any message of the schema has */
};

static bool options_have_tag(const struct outliner *o, struct slice options, bool of_field)
{
    struct wire_item option, meta;
    for (struct wire w = wire_of(options); wire_next(&w, &option);) {
        if (of_field && option.number == OPTION_DEBUG_REDACT && option.value &&
            outline_wants_tag(o, SLICE_LIT(PROTO_REDACT_TAG)))
            return true;
        if (option.number != OPTION_CONFLUENT_META)
            continue;
        for (struct wire inner = wire_of(option.bytes); wire_next(&inner, &meta);)
            if (meta.number == META_TAGS && outline_wants_tag(o, meta.bytes))
                return true;
    }
    return false;
}

static bool is_redacted_symbol(const struct proto_enum *e, uint64_t number)
{
    const struct proto_symbol *symbol = proto_symbol_at(e, (int32_t)number);
    return symbol && symbol->is_redacted;
}

/* Protobuf also redacts a field if one of its custom options contains an enum value that has
 * debug_redact. `options` is an encoded `m`, which is NULL if the schema does not have it. */
static bool has_redacted_symbol(const struct proto_message *m, struct slice options, int depth)
{
    struct wire_item item;
    bool found = depth > OPTION_DEPTH_MAX;
    for (struct wire w = wire_of(options); m && !found && wire_next(&w, &item);) {
        const struct proto_field *f = proto_field_at(m, item.number);
        if (f && f->message)
            found = has_redacted_symbol(f->message, item.bytes, depth + 1);
        if (!f || !f->symbols)
            continue;
        found = item.kind == WIRE_VARINT && is_redacted_symbol(f->symbols, item.value);
        for (struct wire packed = wire_of(item.bytes); !found && wire_varint(&packed, &item.value);)
            found = is_redacted_symbol(f->symbols, item.value);
    }
    return found;
}

/* Enums have no outline of their own, so their tags count for the field. So do those of single
 * symbols, because hiding only these would tell which one it was. */
static bool field_has_tag(const struct outliner *o, const struct proto_message *m,
                          const struct proto_field *f)
{
    if (f->options.n && outline_wants_tag(o, SLICE_LIT(PROTO_REDACT_TAG)) &&
        has_redacted_symbol(
            proto_find_message(m->schema, SLICE_LIT("google.protobuf.FieldOptions")), f->options,
            0))
        return true;
    const struct proto_field *value =
        f->message && f->message->entry ? proto_field_at(f->message, 2) : f;
    return options_have_tag(o, f->options, true) ||
           (value && value->symbols &&
            (options_have_tag(o, value->symbols->options, false) ||
             options_have_tag(o, value->symbols->symbol_options, false)));
}

static bool message_has_tags(const struct outliner *o, const struct proto_message *m)
{
    for (uint32_t i = 0; i < m->n; i++)
        if (field_has_tag(o, m, &m->field[i]))
            return true;
    return options_have_tag(o, m->options, false);
}

/* The fields of a new type are outlined later. An Any may hold any message of the schema. */
static struct outline *outline_of_message(struct message_walk *w, const struct proto_message *m)
{
    struct outline *t = m ? map_get(&w->types, m->name) : w->scalar;
    if (t)
        return t;
    bool is_opaque = m->known == KNOWN_ANY || m->known == KNOWN_STRUCT || m->known == KNOWN_VALUE ||
                     m->known == KNOWN_LIST;
    t = outline_add(w->o, is_opaque ? OUTLINE_OPAQUE : OUTLINE_RECORD, m);
    t->name = m->name;
    t->is_one_value = m->known != KNOWN_NONE && !is_opaque;
    t->has_numbers = true;
    t->is_tagged = m->known == KNOWN_ANY ? w->has_tags : options_have_tag(w->o, m->options, false);
    map_put(&w->types, m->name, t);
    return t;
}

static struct outline *outline_of_field(struct message_walk *w, const struct proto_field *f)
{
    if (!f->repeated)
        return outline_of_message(w, f->message);
    const struct proto_field *value =
        f->message && f->message->entry ? proto_field_at(f->message, 2) : NULL;
    struct outline *t = outline_add(w->o, value ? OUTLINE_MAP : OUTLINE_ARRAY, f);
    t->has_numbers = true;
    if (value)
        t->other = outline_of_message(w, value->message);
    else
        t->item = outline_of_message(w, f->message);
    return t;
}

/* The alias for the number is not UTF-8, so it equals no name. */
static void outline_message(struct message_walk *w, struct outline *t)
{
    enum { NAMES = 3 };
    const struct proto_message *m = t->source;
    t->n = m->n;
    t->member = arena_zalloc(w->o->arena, m->n + 1, sizeof *t->member);
    for (uint32_t i = 0; i < m->n; i++) {
        const struct proto_field *f = &m->field[i];
        struct slice *name = arena_zalloc(w->o->arena, NAMES, sizeof *name);
        name[0] = f->name;
        name[1] = f->json;
        name[2] = slice_str(arena_printf(w->o->arena, "\xff%u", f->number));
        t->member[i] = (struct outline_member){name,
                                               NAMES,
                                               outline_of_field(w, f),
                                               field_has_tag(w->o, m, f),
                                               f->required,
                                               .is_alternative = f->oneof > 0};
    }
}

static void add_root_once(struct message_walk *w, const struct proto_message *m)
{
    struct outline *t = outline_of_message(w, m);
    for (uint32_t i = 0; w->o->lists_types && i < w->o->roots_n; i++)
        if (w->o->root[i] == t)
            return;
    w->o->root[w->o->roots_n++] = t;
}

static void add_roots(struct message_walk *w, const struct proto_message *root, bool held)
{
    const struct proto_schema *s = root->schema;
    for (uint32_t i = 0; i < s->messages_n; i++) {
        const struct proto_message *m = s->message[i];
        if (m != root && !m->imported && !m->entry && m->held == held)
            add_root_once(w, m);
    }
}

bool proto_mask_outline(const void *root, struct outliner *o)
{
    const struct proto_message *typed = o->type.n ? proto_typed(root, o->type) : NULL;
    const struct proto_message *first = typed ? typed : root;
    const struct proto_schema *s = first->schema;
    struct message_walk w = {.o = o, .scalar = outline_add(o, OUTLINE_SCALAR, NULL)};
    bool *allows_unknown = o->context = arena_alloc(o->arena, sizeof *allows_unknown);
    *allows_unknown = s->unknown;
    w.scalar->has_numbers = true;
    for (uint32_t i = 0; i < s->messages_n && !w.has_tags; i++)
        w.has_tags = message_has_tags(o, s->message[i]);
    o->root = arena_zalloc(o->arena, s->messages_n + 1, sizeof(struct outline *));
    o->root[o->roots_n++] = outline_of_message(&w, first);
    bool has_choice = o->is_framed && !typed && !s->named;
    for (size_t i = 0; has_choice && o->lists_types && proto_listed_type(first, i); i++)
        add_root_once(&w, proto_listed_type(first, i));
    if (has_choice)
        add_roots(&w, first, false);
    o->main_roots_n = o->roots_n;
    if (has_choice)
        add_roots(&w, first, true);
    for (struct outline *t = o->first; t; t = t->newer) {
        if (t->kind != OUTLINE_RECORD)
            continue;
        outline_message(&w, t);
        *allows_unknown |= ((const struct proto_message *)t->source)->open_n > 0;
    }
    map_free(&w.types);
    return true;
}

/* ---- replacements ---- */

static bool put_zero_field(const struct proto_field *f, struct bytes *out, int depth, int *steps);

/* A message with only its required fields, except `skipped`. */
static bool put_zero_message(const struct proto_message *m, const struct proto_field *skipped,
                             struct bytes *out, int depth, int *steps)
{
    for (uint32_t i = 0; i < m->n; i++)
        if (m->field[i].required && &m->field[i] != skipped &&
            !put_zero_field(&m->field[i], out, depth + 1, steps))
            return false;
    return true;
}

static bool put_zero_field(const struct proto_field *f, struct bytes *out, int depth, int *steps)
{
    static const uint8_t zeros[sizeof(uint64_t)];
    struct bytes body = {0};
    bool is_possible = depth <= MASK_DEEP_ZERO_DEPTH_MAX && --*steps >= 0 &&
                       (!f->message || put_zero_message(f->message, NULL, &body, depth, steps));
    bytes_add_varint(out, (uint64_t)f->number << 3 | f->wire);
    if (f->wire == WIRE_SIZED)
        bytes_add_varint(out, body.n);
    bytes_add_slice(out, bytes_slice(&body));
    if (f->wire == WIRE_BEGIN)
        bytes_add_varint(out, (uint64_t)f->number << 3 | WIRE_END);
    else if (f->symbols && !proto_symbol_at(f->symbols, 0))
        bytes_add_varint(out, (uint64_t)(int64_t)f->symbols->symbol[0].number);
    else if (f->wire != WIRE_SIZED)
        bytes_add(out, zeros, f->wire == WIRE_64 ? 8 : f->wire == WIRE_32 ? 4 : 1);
    bytes_free(&body);
    return is_possible;
}

/* Appends the field of `m` with this JSON as its value or, without a field, the whole message. */
static bool put_json(const struct proto_message *m, const struct proto_field *f, struct slice json,
                     struct bytes *out)
{
    struct bytes text = {0}, whole = {0};
    struct proto_scratch *scratch = proto_scratch_new();
    struct json_writer w;
    int steps = MASK_DEEP_ZERO_STEPS;
    json_writer_init(&w, &text);
    if (f) {
        json_begin_object(&w);
        json_name_slice(&w, f->name);
        json_put_raw(&w, json);
        json_end_object(&w);
    }
    bool is_valid = !f || put_zero_message(m, f, &whole, 0, &steps);
    size_t start = whole.n;
    struct conversion c = {.json = f ? bytes_slice(&text) : json, .out = &whole};
    is_valid = is_valid && proto_from_json(m, &c) == SCHEMA_VALID &&
               proto_judge(m, bytes_slice(&whole), scratch, NULL, 0, NULL) == SCHEMA_VALID;
    if (is_valid)
        bytes_add_slice(out, slice_from(bytes_slice(&whole), start));
    proto_scratch_free(scratch);
    bytes_free(&whole);
    bytes_free(&text);
    return is_valid;
}

/* A descriptor has the default of bytes in C's escapes, which are not converted. */
static bool put_declared_default(const struct proto_message *m, const struct proto_field *f,
                                 struct bytes *out)
{
    if (!f->standard.n || f->type == PROTO_BYTES)
        return false;
    struct bytes json = {0};
    struct json_writer w;
    json_writer_init(&w, &json);
    (f->type == PROTO_BOOL ? json_put_raw : json_put_string)(&w, f->standard);
    bool is_valid = put_json(m, f, bytes_slice(&json), out);
    bytes_free(&json);
    return is_valid;
}

/* Items and entries of maps can only be removed. */
enum mask_replacement proto_mask_replace(const void *context, const struct mask_target *target,
                                         struct bytes *out)
{
    int steps = MASK_DEEP_ZERO_STEPS;
    (void)context;
    if ((target->parent && !target->member) ||
        (target->given.p && target->ordinal >= PROTO_MASK_GIVEN_MAX))
        return MASK_IMPOSSIBLE;
    const struct proto_message *m = (target->parent ? target->parent : target->type)->source;
    const struct proto_field *f =
        target->parent ? &m->field[target->member - target->parent->member] : NULL;
    if (target->given.p)
        return put_json(m, f, target->given, out) ? MASK_GIVEN : MASK_IMPOSSIBLE;
    if (f && put_declared_default(m, f, out))
        return MASK_DEFAULT;
    return (f ? put_zero_field(f, out, 0, &steps) : put_zero_message(m, NULL, out, 0, &steps))
               ? MASK_ZERO
               : MASK_IMPOSSIBLE;
}
