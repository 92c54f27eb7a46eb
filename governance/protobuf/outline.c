#include "protobuf/outline.h"

#include "protobuf/internal.h"

#include <string.h>

struct slice proto_message_name(const struct proto_message *m)
{
    return m->name;
}

static const char *type_name(const struct proto_field *f, struct arena *a)
{
    if (f->message == NULL && f->symbols == NULL)
        return proto_type_names[f->type];
    const char *name = arena_strdup(a, f->message != NULL ? f->message->name : f->symbols->name);
    const char *dot = strrchr(name, '.');
    return dot != NULL ? dot + 1 : name;
}

static const char *symbol_names(const struct proto_enum *e, struct arena *a)
{
    struct bytes text = {0};
    for (uint32_t i = 0; e != NULL && i < e->n; i++)
        bytes_printf(&text, "%s%.*s", i > 0 ? ", " : "", SLICE_FMT(e->symbol[i].name));
    const char *copy = arena_strdup(a, slice_str(bytes_cstr(&text)));
    bytes_free(&text);
    return copy;
}

bool proto_outline(const struct proto_message *m, uint32_t i, struct arena *a,
                   struct proto_outline *out)
{
    if (i >= m->n)
        return false;
    const struct proto_field *f = &m->field[i];
    bool map = f->message != NULL && f->message->entry && f->message->n == 2;
    const struct proto_field *value = map ? &f->message->field[1] : f;
    const char *label = f->repeated ? "repeated " : "";
    *out = (struct proto_outline){
        .name = arena_strdup(a, f->name),
        .type = map ? arena_printf(a, "map<%s, %s>", type_name(&f->message->field[0], a),
                                   type_name(value, a))
                    : arena_printf(a, "%s%s", label, type_name(f, a)),
        .oneof = f->oneof > 0 ? arena_strdup(a, m->oneof[f->oneof - 1]) : "",
        .symbols = symbol_names(value->symbols, a),
        .enum_name = value->symbols != NULL ? value->symbols->name : SLICE_LIT(""),
        .number = f->number,
        .required = f->required,
        .repeated = f->repeated,
        .map = map,
        .message =
            value->message != NULL && value->message->known == KNOWN_NONE ? value->message : NULL,
    };
    return true;
}

uint32_t proto_outline_index(const struct proto_message *m, const char *name)
{
    struct slice wanted = slice_str(name);
    uint32_t i = 0;
    while (i < m->n && !slice_eq(m->field[i].name, wanted))
        i++;
    return i;
}

const struct proto_message *proto_outermost(const struct proto_message *root, size_t *candidates)
{
    const struct proto_schema *schema = root->schema;
    *candidates = 0;
    for (uint32_t i = 0; i < schema->top_n; i++)
        if (!schema->top[i]->held && (*candidates)++ == 0)
            root = schema->top[i];
    return root;
}
