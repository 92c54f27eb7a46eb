#include "protovalidate/constants.h"

#include "cel/cel.h"
#include "protobuf/cursor.h"
#include "protovalidate/limits.h"

/* The value of such a message is an array of pv_member. */
struct constant_class {
    struct cel_class cls;
    struct cel_value *defaults; /* for each field */
};

size_t pv_members(const struct cel_value *message, const struct pv_member **out)
{
    bool is_message = message && message->kind == CEL_MESSAGE;
    *out = is_message ? message->object.p : NULL;
    return is_message ? message->object.n : 0;
}

const struct cel_value *pv_member(const struct cel_value *message, const char *name,
                                  enum cel_kind kind)
{
    const struct pv_member *member;
    for (size_t i = pv_members(message, &member); i-- > 0;)
        if (member[i].value.kind == kind && slice_eq_str(member[i].field->name, name))
            return &member[i].value;
    return NULL;
}

bool pv_flag(const struct cel_value *message, const char *name)
{
    const struct cel_value *v = pv_member(message, name, CEL_BOOL);
    return v && v->b;
}

struct slice pv_text(const struct cel_value *message, const char *name)
{
    const struct cel_value *v = pv_member(message, name, CEL_STRING);
    return v ? v->s : SLICE_LIT("");
}

size_t pv_items(const struct cel_value *message, const char *name, const struct cel_value **out)
{
    const struct cel_value *v = pv_member(message, name, CEL_LIST);
    *out = v ? v->object.p : NULL;
    return v ? v->object.n : 0;
}

static const struct cel_value *constant_find(struct cel_run *run, const struct cel_value *self,
                                             const struct cel_field *f)
{
    const struct pv_member *member;
    for (size_t i = pv_members(self, &member); i-- > 0 && cel_charge(run, 1);)
        if (member[i].field == f)
            return &member[i].value;
    return NULL;
}

static bool constant_has(struct cel_run *run, const struct cel_value *self,
                         const struct cel_field *f)
{
    return constant_find(run, self, f) != NULL;
}

static bool constant_field(struct cel_run *run, const struct cel_value *self,
                           const struct cel_field *f, struct cel_value *out)
{
    const struct constant_class *k = (const struct constant_class *)self->object.cls;
    const struct cel_value *set = constant_find(run, self, f);
    *out = set ? *set : k->defaults[f - k->cls.type->fields];
    return true;
}

static struct cel_value copy_value(struct pv_constants *c, struct cel_value v, unsigned depth);

static struct cel_value copy_field(struct pv_constants *c, const struct cel_value *message,
                                   const struct cel_field *f, unsigned depth)
{
    struct cel_value v;
    if (message->kind != CEL_MESSAGE || !message->object.cls->field(&c->run, message, f, &v))
        return cel_null();
    return copy_value(c, v, depth + 1);
}

static const struct cel_class *class_of(struct pv_constants *c, const struct cel_type *type,
                                        unsigned depth)
{
    uintptr_t key = (uintptr_t)type;
    struct constant_class *k = map_get(&c->classes, slice_of(&key, sizeof key));
    if (k)
        return &k->cls;
    k = arena_zalloc(c->arena, 1, sizeof *k);
    k->cls = (struct cel_class){.type = type, .field = constant_field, .has = constant_has};
    k->defaults = arena_zalloc(c->arena, type->n_fields + 1, sizeof *k->defaults);
    map_put(&c->classes, slice_of(&key, sizeof key), k);
    struct cel_value empty = proto_cursor_open(type, SLICE_LIT(""), &c->run);
    for (uint32_t i = 0; i < type->n_fields; i++)
        k->defaults[i] = copy_field(c, &empty, &type->fields[i], depth);
    return &k->cls;
}

static struct cel_value copy_message(struct pv_constants *c, struct cel_value v, unsigned depth)
{
    const struct cel_type *type = v.object.cls->type;
    size_t size = 0, n = 0;
    for (uint32_t i = 0; i < type->n_fields && cel_charge(&c->run, 1); i++)
        size += cel_has(&c->run, &v, &type->fields[i]);
    struct pv_member *member = arena_zalloc(c->arena, size + 1, sizeof *member);
    for (uint32_t i = 0; i < type->n_fields && n < size; i++)
        if (cel_has(&c->run, &v, &type->fields[i]))
            member[n++] =
                (struct pv_member){&type->fields[i], copy_field(c, &v, &type->fields[i], depth)};
    return (struct cel_value){.kind = CEL_MESSAGE, .object = {class_of(c, type, depth), member, n}};
}

static struct cel_value copy_items(struct pv_constants *c, struct cel_value v, unsigned depth)
{
    bool is_map = v.kind == CEL_MAP;
    size_t size = v.object.cls->size(&c->run, &v) * (is_map ? 2 : 1), n = 0;
    struct cel_value key, item;
    struct cel_iterator it = {0};
    if (!cel_charge(&c->run, size * sizeof item))
        return cel_null();
    struct cel_value *items = arena_zalloc(c->arena, size + 1, sizeof *items);
    while (n < size && v.object.cls->next(&c->run, &v, &it, is_map ? &key : NULL, &item)) {
        if (is_map)
            items[n++] = copy_value(c, key, depth + 1);
        items[n++] = copy_value(c, item, depth + 1);
    }
    return is_map ? cel_map(items, n / 2) : cel_list(items, n);
}

static struct cel_value copy_value(struct pv_constants *c, struct cel_value v, unsigned depth)
{
    if (depth > PV_OPTION_DEPTH_MAX || c->run.steps < 0)
        return cel_error("the option is too large");
    if (v.kind == CEL_MESSAGE)
        return copy_message(c, v, depth);
    if (v.kind == CEL_LIST || v.kind == CEL_MAP)
        return copy_items(c, v, depth);
    if (v.kind == CEL_STRING || v.kind == CEL_BYTES)
        v.s = arena_copy(c->arena, v.s);
    return v;
}

struct cel_value pv_constant_read(struct pv_constants *c, const struct cel_type *message,
                                  struct slice encoded)
{
    arena_reset(c->run.scratch);
    c->run.memory_bytes = CEL_MEMORY_BYTES_MAX;
    return copy_value(c, proto_cursor_open(message, encoded, &c->run), 0);
}
