/* Readers of the binary form find a field by its number, and those of the JSON form by its name, so
 * a field must keep both. The names of the messages that hold it do not matter. */
#include "protobuf/field_change.h"

#include "base/field_path.h"
#include "base/map.h"
#include "protobuf/meaning.h"
#include "protobuf/record_types.h"
#include "protobuf/wire.h"

enum { PROTO_FIELD_STEPS = 2 * 1000 * 1000 }; /* for all fields together */

struct proto_fields {
    struct map open; /* pairs of messages that are being compared, or were found to be kept */
    struct field_change *out;
    int64_t steps;
    uint32_t depth;
    bool ends_constraints;
};

static bool message_is_kept(struct proto_fields *c, const struct proto_message *was,
                            const struct proto_message *now, struct slice pointer);

static bool may_enter(struct proto_fields *c, const struct proto_message *m)
{
    c->steps = c->depth == FIELD_CHANGE_DEPTH_MAX ? -1 : c->steps - 1 - m->n / 8;
    return c->steps >= 0;
}

static bool is_map_field(const struct proto_field *f)
{
    return f->message && f->message->entry;
}

/* What remains of the pointer in the field's value; SLICE_NULL: it does not select the field. */
static struct slice pointer_in_field(const struct proto_message *m, const struct proto_field *f,
                                     struct slice pointer)
{
    struct slice step = field_path_step(pointer), name = slice_from(step, step.n > 0);
    struct slice rest = slice_from(pointer, step.n);
    bool selects = m->entry ? f->number == 2 || rest.n == 0 /* the step is a key of the map */
                            : pointer.n == 0 || slice_eq_str(name, "*") ||
                                  slice_eq(name, f->name) || slice_eq(name, f->json);
    if (!selects)
        return SLICE_NULL;
    return f->repeated && !is_map_field(f) ? field_path_in_array(rest) : rest;
}

/* The schema does not describe the inside of these, so any pointer may match there. */
static bool is_opaque(const struct proto_message *m)
{
    return m->known == KNOWN_ANY || m->known == KNOWN_STRUCT || m->known == KNOWN_VALUE ||
           m->known == KNOWN_LIST;
}

static bool message_has_path(struct proto_fields *c, const struct proto_message *m,
                             struct slice pointer)
{
    bool has = false;
    if (pointer.n == 0 || !m || is_opaque(m) || !may_enter(c, m))
        return pointer.n == 0 || (m && is_opaque(m));
    c->depth++;
    for (uint32_t i = 0; i < m->n && !has; i++) {
        struct slice rest = pointer_in_field(m, &m->field[i], pointer);
        has = rest.p && message_has_path(c, m->field[i].message, rest);
    }
    c->depth--;
    return has;
}

static bool has_alternatives(const struct proto_message *m, const struct proto_field *f)
{
    for (uint32_t i = 0; f->oneof && i < m->n; i++)
        if (m->field[i].oneof == f->oneof && &m->field[i] != f)
            return true;
    return false;
}

static bool enum_is_kept(struct proto_fields *c, struct meaning_pair in,
                         const struct proto_field *was, const struct proto_field *now)
{
    const struct proto_enum *before = was->symbols, *after = now->symbols;
    c->steps -= after->n / 8;
    for (uint32_t i = 0; i < after->n; i++) {
        const struct proto_symbol *s = &after->symbol[i];
        const struct proto_symbol *known = proto_symbol_at(before, s->number);
        if (!known || !slice_eq(known->name, proto_symbol_at(after, s->number)->name))
            return field_change_fail(c->out, was->name, "may now be %.*s = %d", SLICE_FMT(s->name),
                                     s->number);
    }
    return in.reader->schema->unknown || !in.writer->schema->unknown ||
           field_change_fail(c->out, was->name, "may now have values that its enum does not list");
}

/* Each Protovalidate option of the older field must be among `options`. */
static bool constraints_stay(const struct proto_field *was, struct slice options)
{
    enum { PROTOVALIDATE_OPTION = 1159 };
    struct wire_item old, other;
    for (struct wire w = wire_of(was->options); wire_next(&w, &old);) {
        bool stays = old.number != PROTOVALIDATE_OPTION || old.kind != WIRE_SIZED;
        for (struct wire k = wire_of(options); !stays && wire_next(&k, &other);)
            stays = other.number == old.number && other.kind == WIRE_SIZED &&
                    slice_eq(other.bytes, old.bytes);
        if (!stays)
            return false;
    }
    return true;
}

/* `in.reader` is the older message. */
static bool field_is_kept(struct proto_fields *c, struct meaning_pair in,
                          const struct proto_field *was, struct slice rest)
{
    const struct proto_field *now = proto_field_at(in.writer, was->number);
    uint32_t named = proto_find_name(in.writer->by_name, in.writer->by_name_n, was->name);
    struct slice name = in.reader->entry ? SLICE_NULL : was->name;
    if ((!now || !slice_eq(now->name, was->name)) && named != UINT32_MAX)
        return field_change_fail(c->out, name, "no longer has the number %u", was->number);
    if (!now)
        return field_change_fail(c->out, name, "is removed");
    if (!slice_eq(now->name, was->name) || !slice_eq(now->json, was->json))
        return field_change_fail(c->out, name, "is renamed to %.*s",
                                 SLICE_FMT(slice_eq(now->name, was->name) ? now->json : now->name));
    if (now->type != was->type || now->repeated != was->repeated ||
        is_map_field(now) != is_map_field(was) ||
        (was->message && now->message->known != was->message->known))
        return field_change_fail(c->out, name, "gets the type %s%.*s",
                                 now->repeated && !is_map_field(now) ? "repeated " : "",
                                 SLICE_FMT(meaning_type_name(now)));
    if ((was->required && !now->required) || (!was->presence && now->presence) ||
        (has_alternatives(in.writer, now) && !has_alternatives(in.reader, was)))
        return field_change_fail(c->out, name, FIELD_CHANGE_OPTIONAL);
    if (!meaning_same_default(was, now))
        return field_change_fail(c->out, name, "gets another default");
    const struct proto_field *old_key = is_map_field(was) ? proto_field_at(was->message, 1) : NULL;
    const struct proto_field *new_key = old_key ? proto_field_at(now->message, 1) : NULL;
    if (new_key && new_key->type != old_key->type)
        return field_change_fail(c->out, name, "gets keys of the type %.*s",
                                 SLICE_FMT(meaning_type_name(new_key)));
    if (c->ends_constraints && !constraints_stay(was, SLICE_LIT("")))
        return field_change_fail(c->out, name,
                                 "has Protovalidate constraints that are no longer enforced");
    if (!constraints_stay(was, now->options))
        return field_change_fail(c->out, name, "has other Protovalidate constraints");
    if (was->symbols)
        return enum_is_kept(c, in, was, now);
    return !was->message || is_opaque(was->message) ||
           message_is_kept(c, was->message, now->message, rest);
}

static bool message_is_kept(struct proto_fields *c, const struct proto_message *was,
                            const struct proto_message *now, struct slice pointer)
{
    const uintptr_t pair[3] = {(uintptr_t)was, (uintptr_t)now, pointer.n};
    struct slice key = slice_of(pair, sizeof pair);
    bool ok = true;
    if (!may_enter(c, was))
        return false;
    if (map_put(&c->open, key, c))
        return true;
    c->depth++;
    for (uint32_t i = 0; i < was->n && ok; i++) {
        const struct proto_field *f = &was->field[i];
        struct slice rest = pointer_in_field(was, f, pointer);
        ok = !rest.p || !message_has_path(c, f->message, rest) ||
             (may_enter(c, now) && field_is_kept(c, (struct meaning_pair){was, now}, f, rest));
    }
    c->depth--;
    if (!ok)
        map_remove(&c->open, key);
    return ok;
}

/* ---- The messages that a value can be ---- */

static const struct proto_message *value_type_at(const struct proto_message *root, size_t i,
                                                 struct slice pointer)
{
    struct slice step = field_path_step(pointer);
    if (proto_has_other_types(root) && !proto_step_names_type(root, slice_from(step, step.n > 0)))
        return proto_listed_type(root, i);
    return i == 0 ? root : NULL;
}

static const struct proto_message *value_type_named(const struct proto_message *root,
                                                    struct slice name, struct slice pointer)
{
    const struct proto_message *m;
    for (size_t i = 0; (m = value_type_at(root, i, pointer)) && !slice_eq(m->name, name);)
        i++;
    return m;
}

/* A further type may lack the field if another one did. A message that is added as the type of a
 * field is taken to be only that, unless the schema has an explicit list of types. */
static bool further_types_keep(struct proto_fields *c, const struct proto_message *older,
                               const struct proto_message *newer, bool may_lack)
{
    struct slice pointer = c->out->pointer;
    const struct proto_message *now;
    for (size_t k = 0; !may_lack && (now = value_type_at(newer, k, pointer)); k++)
        if ((!now->held || proto_is_type_list(newer)) &&
            !value_type_named(older, now->name, pointer) && !message_has_path(c, now, pointer))
            return field_change_fail(c->out, SLICE_NULL, "is absent from the new type %.*s",
                                     SLICE_FMT(now->name));
    return true;
}

static void compare_value_types(struct proto_fields *c, const struct proto_message *older,
                                const struct proto_message *newer)
{
    struct slice pointer = c->out->pointer;
    bool is_single = !value_type_at(older, 1, pointer) && !value_type_at(newer, 1, pointer);
    bool may_lack = false;
    const struct proto_message *was;
    for (size_t i = 0; (was = value_type_at(older, i, pointer)) && c->steps >= 0; i++) {
        bool has = message_has_path(c, was, pointer);
        c->out->exists |= has;
        may_lack |= !has;
        if (!has || (older == newer && !c->ends_constraints))
            continue;
        const struct proto_message *now = is_single ? value_type_at(newer, 0, pointer)
                                                    : value_type_named(newer, was->name, pointer);
        if (now ? !message_is_kept(c, was, now, pointer)
                : !field_change_fail(c->out, SLICE_NULL, "is in %.*s, which " FIELD_CHANGE_REMOVED,
                                     SLICE_FMT(was->name)))
            return;
    }
    if (c->out->exists && !is_single)
        (void)further_types_keep(c, older, newer, may_lack);
}

void proto_compare_fields(const struct proto_message *older, const struct proto_message *newer,
                          struct field_conditions conditions, struct field_change *field, size_t n)
{
    struct proto_fields c = {.steps = PROTO_FIELD_STEPS,
                             .ends_constraints = conditions.ends_constraints};
    for (c.out = field; c.out < field + n; c.out++) {
        map_init(&c.open, 0);
        compare_value_types(&c, older, newer);
        c.out->exists |= c.steps < 0;
        if (c.steps < 0 && (older != newer || c.ends_constraints)) {
            field_change_forget(c.out);
            field_change_fail(c.out, SLICE_NULL, FIELD_CHANGE_TOO_COMPLEX);
        }
        map_free(&c.open);
    }
}
