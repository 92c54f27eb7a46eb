/* The notation for lists of fields. Include this only in a source file that defines values. */
#ifndef CATALOGUE_CODER_FIELDS_H
#define CATALOGUE_CODER_FIELDS_H

#include "base/mem.h"
#include "catalogue/coder.h"

/* clang-format off */
/* PART defines the fields of a type that other lists contain. VALUE also defines pack_NAME and
 * unpack_NAME. Expressions can use the value `v` and, in a list, the item before it. */
#define PART(name, type, ...) \
    static void fields_of_##name(struct coder *c, __typeof__(type) *v, const __typeof__(type) *previous) \
    { (void)previous; __VA_ARGS__ }
#define VALUE(name, type, ...) \
    PART(name, type, __VA_ARGS__) \
    void pack_##name(struct bytes *out, const __typeof__(type) *v, enum view_level level) \
    { \
        struct coder c = {.out = out, .level = level, .value_at = out->n}; \
        do fields_of_##name(&c, (void *)v, NULL); while (coder_next(&c)); \
    } \
    bool unpack_##name(struct unpack *u, struct arena *a, __typeof__(type) *v) \
    { \
        struct coder c = {.in = *u, .arena = a, .level = VIEW_LEVEL_LAST}; \
        do fields_of_##name(&c, v, NULL); while (coder_next(&c)); \
        *u = c.in; \
        return !u->failed; \
    }

/* Fields that are written only from a cluster level on. Where they are absent, they stay zero. */
#define SINCE(level, ...) { \
    const unsigned outside_##level = c->field_level; \
    c->field_level = outside_##level > VIEW_LEVEL_##level ? outside_##level : VIEW_LEVEL_##level; \
    c->levels_seen |= 1U << c->field_level; \
    __VA_ARGS__ \
    c->field_level = outside_##level; }
#define IF(condition, ...) if (condition) { __VA_ARGS__ }
#define ON_READ(...)       IF(coder_reads(c), __VA_ARGS__;)
#define CHECK(condition)   ON_READ(c->in.failed = !(condition))
#define SET(m, x)          { __typeof__(v->m) got = (__typeof__(v->m))(x); ON_READ(v->m = got) }
#define PREVIOUS(m)        (previous ? previous->m : 0)
/* The end of a value, which is read if so many bytes are left. */
#define OPTIONAL(condition, bytes, ...) IF(code_optional(c, condition, bytes), __VA_ARGS__)

/* Varints. Decoding fails if the number does not fit the member, which has 32 or 64 bits. */
#define DELTA(m, base) SET(m, code_int(c, v->m, base, sizeof v->m))
#define INT(m)         DELTA(m, 0)
#define UINT(m)        SET(m, code_uint(c, v->m, UINT64_MAX >> (64 - 8 * sizeof v->m)))
#define BELOW(m, end)  SET(m, code_uint(c, v->m, (end) - 1))
#define BOOL(m)        BELOW(m, 2)
#define COUNT(m, most) SET(m, code_count(c, (size_t)v->m, most))
#define CONSTANT(n)    c->in.failed |= code_uint(c, n, n) != (n);
/* Big-endian numbers, and numbers in text. */
#define FIXED(m, bytes)             SET(m, code_fixed(c, (uint64_t)v->m, bytes))
#define DECIMAL(m, most, separator) SET(m, code_decimal(c, (uint64_t)v->m, most, separator))
/* With a length: a slice, a slice that is never null, a struct bytes, a C string and an array. */
#define SLICE(m)  SET(m, code_slice(c, v->m))
#define TEXT(m)   SET(m, code_slice(c, v->m.n ? v->m : SLICE_LIT("")))
#define BUFFER(m) { struct slice got = code_slice(c, bytes_slice(&v->m)); ON_READ(bytes_add_slice(&v->m, got)) }
#define STRING(m) code_string(c, v->m, sizeof v->m);
#define ARRAY(m)  (void)code_buffer(c, &v->m, sizeof v->m, sizeof v->m, sizeof v->m);
/* Without a length: an array, and a slice whose length is an earlier field. */
#define RAW(m)  { struct slice got = code_data(c, slice_of(&v->m, sizeof v->m)); ON_READ(memcpy(&v->m, got.p, got.n)) }
#define DATA(m) SET(m, code_data(c, v->m))
/* Parts. A LIST is decoded into the arena, a HEAP_LIST onto the heap, and ITEMS in place. */
#define STRUCT(m, part)   fields_of_##part(c, &v->m, NULL);
#define EACH(n, ...)      for (size_t i = 0; i < (size_t)(n) && !c->in.failed; i++) { __VA_ARGS__ }
#define ITEM(m, part)     fields_of_##part(c, (void *)&v->m[i], i ? &v->m[i - 1] : NULL);
#define ITEMS(m, n, part) EACH(v->n, ITEM(m, part))
#define ALLOCATE(m, n)    ON_READ(v->m = arena_zalloc(c->arena, (size_t)(n) + 1, sizeof *v->m))
#define LIST(m, n, part, most) COUNT(n, most) ALLOCATE(m, v->n) ITEMS(m, n, part)
#define HEAP_LIST(m, n, cap, part) { \
    const size_t total = code_count(c, v->n, SIZE_MAX); \
    EACH(total, ON_READ(MEM_ROOM(v->m, v->n, v->cap, 4); memset(&v->m[v->n++], 0, sizeof *v->m)) ITEM(m, part)) }
/* clang-format on */

#endif
