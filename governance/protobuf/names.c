/* Looking things up in the tables. */
#include "protobuf/internal.h"

#include <stdlib.h>

const char *const proto_type_names[PROTO_TYPES] = {
    [PROTO_DOUBLE] = "double",     [PROTO_FLOAT] = "float",     [PROTO_INT64] = "int64",
    [PROTO_UINT64] = "uint64",     [PROTO_INT32] = "int32",     [PROTO_FIXED64] = "fixed64",
    [PROTO_FIXED32] = "fixed32",   [PROTO_BOOL] = "bool",       [PROTO_STRING] = "string",
    [PROTO_GROUP] = "group",       [PROTO_MESSAGE] = "message", [PROTO_BYTES] = "bytes",
    [PROTO_UINT32] = "uint32",     [PROTO_ENUM] = "enum",       [PROTO_SFIXED32] = "sfixed32",
    [PROTO_SFIXED64] = "sfixed64", [PROTO_SINT32] = "sint32",   [PROTO_SINT64] = "sint64",
};

const struct proto_field *proto_field_far(const struct proto_message *m, uint32_t number)
{
    uint32_t from = 0, to = m->n;
    while (from < to) {
        uint32_t middle = from + (to - from) / 2;
        if (m->field[middle].number == number)
            return &m->field[middle];
        if (m->field[middle].number < number)
            from = middle + 1;
        else
            to = middle;
    }
    return NULL;
}

uint32_t proto_find_name(const struct proto_name *list, uint32_t n, struct slice name)
{
    uint32_t from = 0, to = n;
    while (from < to) {
        uint32_t middle = from + (to - from) / 2;
        int order = slice_cmp(list[middle].name, name);
        if (order == 0)
            return list[middle].index;
        if (order < 0)
            from = middle + 1;
        else
            to = middle;
    }
    return UINT32_MAX;
}

const struct proto_symbol *proto_symbol_at(const struct proto_enum *e, int32_t number)
{
    uint32_t from = 0, to = e->n;
    if (e->dense) {
        uint32_t i = (uint32_t)number - (uint32_t)e->symbol[0].number;
        return i < e->n ? &e->symbol[i] : NULL;
    }
    while (from < to) { /* finds the first of equal numbers */
        uint32_t middle = from + (to - from) / 2;
        if (e->symbol[middle].number < number)
            from = middle + 1;
        else
            to = middle;
    }
    return from < e->n && e->symbol[from].number == number ? &e->symbol[from] : NULL;
}

const struct proto_message *proto_find_message(const struct proto_schema *s, struct slice name)
{
    uint32_t from = 0, to = s->messages_n;
    while (from < to) {
        uint32_t middle = from + (to - from) / 2;
        int order = slice_cmp(s->message[middle]->name, name);
        if (order == 0)
            return s->message[middle];
        if (order < 0)
            from = middle + 1;
        else
            to = middle;
    }
    return NULL;
}

bool proto_in_ranges(const struct proto_range *range, uint32_t n, int64_t number)
{
    for (uint32_t i = 0; i < n; i++)
        if (number >= range[i].from && number <= range[i].to)
            return true;
    return false;
}

void proto_place(const struct proto_message *m, const struct proto_field *f, struct bytes *out)
{
    bytes_add_u8(out, '/');
    for (size_t i = m->local; i < m->name.n; i++)
        bytes_add_u8(out, !m->imported && m->name.p[i] == '.' ? '/' : m->name.p[i]);
    if (f)
        bytes_printf(out, "/%.*s", SLICE_FMT(f->name));
}
