/* Names, namespaces and schema locations of types. */
#include "avro/internal.h"

#include <stdio.h>

const char *const avro_kind_names[AVRO_KINDS] = {
    [AVRO_NULL] = "null",   [AVRO_BOOLEAN] = "boolean", [AVRO_INT] = "int",
    [AVRO_LONG] = "long",   [AVRO_FLOAT] = "float",     [AVRO_DOUBLE] = "double",
    [AVRO_BYTES] = "bytes", [AVRO_STRING] = "string",   [AVRO_FIXED] = "fixed",
    [AVRO_ENUM] = "enum",   [AVRO_RECORD] = "record",   [AVRO_ARRAY] = "array",
    [AVRO_MAP] = "map",     [AVRO_UNION] = "union",
};

bool avro_is_name(struct slice s)
{
    for (size_t i = 0; i < s.n; i++) {
        uint8_t c = s.p[i];
        bool letter = (uint8_t)((c | 0x20) - 'a') < 26 || c == '_';
        if (!letter && (i == 0 || (uint8_t)(c - '0') > 9))
            return false;
    }
    return s.n > 0;
}

bool avro_is_fullname(struct slice s)
{
    size_t from = 0;
    for (size_t i = 0; i <= s.n; i++) {
        if (i < s.n && s.p[i] != '.')
            continue;
        if (!avro_is_name(slice_of(s.p + from, i - from)))
            return false;
        from = i + 1;
    }
    return true;
}

struct slice avro_space_of(struct slice fullname)
{
    size_t n = fullname.n;
    while (n > 0 && fullname.p[n - 1] != '.')
        n--;
    return slice_of(fullname.p, n > 0 ? n - 1 : 0);
}

struct slice avro_fullname(struct slice name, struct slice space, struct arena *a)
{
    if (space.n == 0 || slice_find(name, '.') != NULL)
        return name;
    uint8_t *p = arena_alloc(a, space.n + 1 + name.n);
    memcpy(p, space.p, space.n);
    p[space.n] = '.';
    memcpy(p + space.n + 1, name.p, name.n);
    return slice_of(p, space.n + 1 + name.n);
}

struct slice avro_branch_name(const struct avro_type *t)
{
    return t->name.n > 0 ? t->name : slice_str(avro_kind_names[t->kind]);
}

void avro_place(const struct avro_schema *s, const struct avro_type *t, struct bytes *out)
{
    if (t->document + 1 < s->documents_n) {
        bytes_add_slice(out, s->names[t->document]);
        bytes_add_u8(out, '#');
    }
    size_t before = out->n;
    json_pointer(&s->documents[t->document], t->node, out);
    if (out->n == before)
        bytes_add_u8(out, '/');
}

void avro_problem(struct schema_problem *out, struct bytes *path, const char *rule)
{
    *out = (struct schema_problem){0};
    snprintf(out->path, sizeof out->path, "%s", bytes_cstr(path));
    snprintf(out->rule, sizeof out->rule, "%s", rule);
}
