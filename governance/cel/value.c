/* Errors, scratch memory, the default operations of a class, and lists and maps over arrays. */
#include "cel/cel.h"

#include <stdio.h>

const char *cel_error_text(const struct cel_error *e, char text[CEL_MESSAGE_SIZE])
{
    enum { NAME_BYTES_MAX = 100 };
    size_t n = e->name.n < NAME_BYTES_MAX ? e->name.n : NAME_BYTES_MAX;
    while (n > 0 && n < e->name.n && (e->name.p[n] & 0xc0) == 0x80)
        n--;
    if (n > 0)
        snprintf(text, CEL_MESSAGE_SIZE, "%s \"%.*s\"", e->why, (int)n, (const char *)e->name.p);
    else
        snprintf(text, CEL_MESSAGE_SIZE, "%s", e->why);
    return text;
}

void *cel_alloc(struct cel_run *run, size_t size_bytes)
{
    enum { OVERHEAD_BYTES = 16 }; /* covers the arena's alignment */
    void *p = NULL;
    if (run->memory_bytes >= OVERHEAD_BYTES && size_bytes <= run->memory_bytes - OVERHEAD_BYTES &&
        cel_charge_bytes(run, size_bytes))
        p = arena_try_alloc(run->scratch, size_bytes);
    if (p)
        run->memory_bytes -= size_bytes + OVERHEAD_BYTES;
    else
        run->steps = -1;
    return p;
}

bool cel_find(struct cel_run *run, const struct cel_value *self, const struct cel_value *key,
              struct cel_value *out)
{
    const struct cel_class *cls = self->object.cls;
    if (cls->find)
        return cls->find(run, self, key, out);
    struct cel_iterator it = {0};
    struct cel_value stored, *wanted = self->kind == CEL_LIST ? NULL : &stored;
    for (int64_t i = 0; cls->next && cel_charge(run, 1) && cls->next(run, self, &it, wanted, out);
         i++) {
        struct cel_value same = wanted ? cel_equal(run, wanted, key) : cel_bool(i == key->i);
        if (same.kind == CEL_BOOL && same.b)
            return true;
    }
    return false;
}

bool cel_has(struct cel_run *run, const struct cel_value *self, const struct cel_field *f)
{
    const struct cel_class *cls = self->object.cls;
    struct cel_value v;
    return cls->has ? cls->has(run, self, f) : cls->field(run, self, f, &v) && v.kind != CEL_NULL;
}

static size_t array_size(struct cel_run *run, const struct cel_value *self)
{
    (void)run;
    return self->object.n;
}

static bool array_next(struct cel_run *run, const struct cel_value *self, struct cel_iterator *it,
                       struct cel_value *key, struct cel_value *out)
{
    (void)run;
    if (it->at[0] >= self->object.n)
        return false;
    bool map = self->kind == CEL_MAP;
    const struct cel_value *item = (const struct cel_value *)self->object.p + (it->at[0]++ << map);
    if (key)
        *key = item[0];
    if (out)
        *out = item[map];
    return true;
}

static bool array_find(struct cel_run *run, const struct cel_value *self,
                       const struct cel_value *key, struct cel_value *out)
{
    return array_next(run, self, &(struct cel_iterator){.at = {key->u}}, NULL, out);
}

struct cel_value cel_list(const struct cel_value *items, size_t n)
{
    static const struct cel_class cls = {
        .size = array_size, .next = array_next, .find = array_find};
    return (struct cel_value){.kind = CEL_LIST, .object = {&cls, items, n}};
}

struct cel_value cel_map(const struct cel_value *items, size_t n)
{
    static const struct cel_class cls = {.size = array_size, .next = array_next};
    return (struct cel_value){.kind = CEL_MAP, .object = {&cls, items, n}};
}
