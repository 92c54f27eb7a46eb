/* Seeded schemas and values. Both draw on the same few names and constants, so that many values are
 * valid, and many others are nearly so. A backtick stands for a double quote. */
#ifndef TEST_RANDOM_SCHEMAS_H
#define TEST_RANDOM_SCHEMAS_H

#include "base/bytes.h"
#include "base/random.h"

struct maker {
    uint64_t seed;
    struct bytes out;
    uint32_t definitions; /* that a reference may name here */
};

enum { MAKER_DEFINITIONS = 3, MAKER_NAMES = 6 };

static const char *const maker_names[MAKER_NAMES] = {"type", "kind", "meta",
                                                     "a",    "x1",   "a rather long name"};
static const char *const maker_tags[] = {"`a`", "`b`", "`a`", "`b`",  "`c/d`", "`1`",
                                         "1",   "2",   "0",   "true", "null"};
static const char *const maker_scalars[] = {"`\\u0061`",
                                            "`c\\/d`",
                                            "``",
                                            "`ab1`",
                                            "`é`",
                                            "`a b.c`",
                                            "1.0",
                                            "1e0",
                                            "-0",
                                            "-1",
                                            "0.5",
                                            "-0.25",
                                            "2.50",
                                            "0.07",
                                            "0.075",
                                            "25e-2",
                                            "100",
                                            "false",
                                            "1.0000000000000000001",
                                            "99999999999999999",
                                            "-123456789012345678901"};

#define MAKER_PICK(m, list) ((list)[random_below(&(m)->seed, sizeof(list) / sizeof *(list))])

static inline bool one_in(struct maker *m, uint64_t n)
{
    return random_below(&m->seed, n) == 0;
}

static inline void put(struct maker *m, const char *text)
{
    for (; *text != '\0'; text++)
        bytes_add_u8(&m->out, *text == '`' ? '"' : (uint8_t)*text);
}

/* Replaces the comma after the last item, if there is one. */
static inline void put_end(struct maker *m, const char *bracket)
{
    m->out.n -= m->out.p[m->out.n - 1] == ',';
    put(m, bracket);
}

static inline void put_name(struct maker *m, const char *name)
{
    bytes_printf(&m->out, "\"%s\":", name);
}

/* ---- values ---- */

static inline void make_value(struct maker *m, int depth);

static inline void make_object(struct maker *m, int depth)
{
    uint64_t first = random_below(&m->seed, MAKER_NAMES);
    put(m, "{");
    for (uint64_t i = 0; i < MAKER_NAMES; i++) {
        uint64_t name = (first + i) % MAKER_NAMES;
        if (name < 2 ? one_in(m, 5) : !one_in(m, 3))
            continue;
        put(m, one_in(m, 10) ? "\n " : "");
        put_name(m, one_in(m, 40) ? (one_in(m, 4) ? "a" : "typ\\u0065") : maker_names[name]);
        put(m, one_in(m, 10) ? " " : "");
        if (name < 2 && !one_in(m, 6))
            put(m, MAKER_PICK(m, maker_tags));
        else
            make_value(m, depth - 1);
        put(m, one_in(m, 20) ? " ," : ",");
    }
    put_end(m, "}");
}

static inline void make_value(struct maker *m, int depth)
{
    if (depth > 0 && one_in(m, 3)) {
        make_object(m, depth);
    } else if (depth > 0 && one_in(m, 4)) {
        put(m, "[");
        for (uint64_t n = random_below(&m->seed, 4); n > 0; n--) {
            make_value(m, depth - 1);
            put(m, ",");
        }
        put_end(m, "]");
    } else {
        put(m, one_in(m, 2) ? MAKER_PICK(m, maker_tags) : MAKER_PICK(m, maker_scalars));
    }
}

/* ---- schemas ---- */

static inline void make_schema(struct maker *m, int depth);

static inline void make_listed(struct maker *m)
{
    bool is_enum = one_in(m, 3);
    put(m, is_enum ? "`enum`:[" : "`const`:");
    for (uint64_t n = is_enum ? 1 + random_below(&m->seed, one_in(m, 4) ? 12 : 3) : 1; n > 0; n--) {
        if (one_in(m, 30))
            put(m, one_in(m, 2) ? "{}" : "[]");
        else
            put(m, one_in(m, 12) ? MAKER_PICK(m, maker_scalars) : MAKER_PICK(m, maker_tags));
        put(m, ",");
    }
    put_end(m, is_enum ? "]" : "");
}

/* A schema that constrains a discriminator, and with `depth` above 0 perhaps more. */
static inline void make_tagged(struct maker *m, const char *name, bool is_nested, int depth)
{
    put(m, is_nested ? "{`properties`:{`meta`:{`properties`:{" : "{`properties`:{");
    put_name(m, name);
    put(m, "{");
    make_listed(m);
    put(m, is_nested ? "}}}}," : "}},");
    if (one_in(m, 2))
        bytes_printf(&m->out, "\"required\":[\"%s\"],", is_nested ? "meta" : name);
    if (depth > 0 && one_in(m, 2)) {
        put(m, "`allOf`:[");
        make_schema(m, depth - 1);
        put(m, "]");
    }
    put_end(m, "}");
}

/* A schema that requires a member, which other branches may lack. */
static inline void make_marked(struct maker *m, int depth)
{
    bytes_printf(&m->out, "{\"required\":[\"%s\"],", MAKER_PICK(m, maker_names));
    if (one_in(m, 2)) {
        put(m, one_in(m, 4) ? "`not`:" : "`additionalProperties`:");
        make_schema(m, depth - 1);
    }
    put_end(m, "}");
}

static inline void make_branches(struct maker *m, int depth)
{
    const char *name = maker_names[one_in(m, 3)];
    bool is_tagged = !one_in(m, 3), is_nested = one_in(m, 8), is_marked = one_in(m, 2);
    put(m, "[");
    for (uint64_t n = 1 + random_below(&m->seed, 4); n > 0; n--) {
        if (is_tagged && !one_in(m, 10))
            make_tagged(m, name, is_nested, depth);
        else if (is_marked && !one_in(m, 5))
            make_marked(m, depth);
        else
            make_schema(m, depth - 1);
        put(m, ",");
    }
    put_end(m, "]");
}

static inline void make_condition(struct maker *m, int depth)
{
    put(m, "`if`:");
    if (one_in(m, 4))
        make_schema(m, depth - 1);
    else
        make_tagged(m, maker_names[one_in(m, 3)], one_in(m, 8), 0);
    put(m, ",`then`:");
    make_schema(m, depth - 1);
    if (one_in(m, 2))
        return;
    put(m, ",`else`:");
    if (one_in(m, 2)) {
        make_schema(m, depth - 1);
        return;
    }
    put(m, "{");
    make_condition(m, depth);
    put(m, "}");
}

static inline void make_members(struct maker *m, const char *const *names, size_t n, int depth)
{
    put(m, "{");
    for (size_t i = 0; i < n; i++) {
        if (!one_in(m, 3))
            continue;
        put_name(m, names[i]);
        make_schema(m, depth - 1);
        put(m, ",");
    }
    put_end(m, "}");
}

static inline void make_assertions(struct maker *m)
{
    static const char *const choices[][4] = {
        {"`type`:`object`", "`type`:[`string`,`null`,`object`]", "`type`:[`integer`,`object`]",
         "`type`:[`number`,`boolean`,`array`,`string`]"},
        {"`minimum`:0", "`minimum`:-0.25", "`minimum`:1e-12", "`minimum`:-1e30"},
        {"`exclusiveMaximum`:2.5", "`exclusiveMaximum`:1e17", "`maximum`:1", "`maximum`:0.07"},
        {"`multipleOf`:0.01", "`multipleOf`:0.25", "`multipleOf`:2", "`multipleOf`:1e2"},
        {"`pattern`:`^[a-z]+$`", "`pattern`:`^(\\\\w+[ .]?)*$`", "`pattern`:`a|\\\\d$`",
         "`pattern`:`(?!b)`"},
        {"`minLength`:1", "`maxLength`:1", "`maxLength`:3", "`format`:`hostname`"},
        {"`required`:[`type`]", "`required`:[`a`]", "`required`:[`kind`,`type`]", "`required`:[]"},
        {"`minProperties`:2", "`maxProperties`:3", "`dependentRequired`:{`a`:[`kind`]}",
         "`dependentRequired`:{`type`:[`x1`],`meta`:[]}"},
        {"`minItems`:1", "`maxItems`:2", "`uniqueItems`:true", "`prefixItems`:[{`type`:`string`}]"},
    };
    for (size_t i = 0; i < sizeof choices / sizeof *choices; i++) {
        if (!one_in(m, 10))
            continue;
        put(m, MAKER_PICK(m, choices[i]));
        put(m, ",");
    }
    if (one_in(m, 20)) {
        make_listed(m);
        put(m, ",");
    }
}

/* Begins the keyword once in so many calls. */
static inline bool begins(struct maker *m, uint64_t once_in, const char *keyword)
{
    if (!one_in(m, once_in))
        return false;
    put_end(m, m->out.p[m->out.n - 1] == '{' ? "" : ",");
    put(m, keyword);
    return true;
}

static inline void make_applicators(struct maker *m, int depth)
{
    static const char *const patterns[] = {"^x\\\\d+$", "^(type|kind)$", "a"};
    static const char *const lists[] = {"`allOf`:", "`anyOf`:", "`oneOf`:"};
    static const char *const singles[] = {"`additionalProperties`:", "`unevaluatedProperties`:",
                                          "`items`:", "`not`:", "`propertyNames`:"};
    if (begins(m, 2, "`properties`:"))
        make_members(m, maker_names, MAKER_NAMES, depth);
    if (begins(m, 6, "`patternProperties`:"))
        make_members(m, patterns, sizeof patterns / sizeof *patterns, depth);
    if (begins(m, 20, "`dependentSchemas`:"))
        make_members(m, maker_names, MAKER_NAMES, depth);
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        if (begins(m, i == 0 ? 10 : 5, lists[i]))
            make_branches(m, depth);
    for (size_t i = 0; i < sizeof singles / sizeof *singles; i++)
        if (begins(m, i < 3 ? 6 : 20, singles[i]))
            make_schema(m, depth - 1);
    if (begins(m, 4, ""))
        make_condition(m, depth);
}

static inline void make_schema(struct maker *m, int depth)
{
    if (one_in(m, 12)) {
        put(m, one_in(m, 2) ? "true" : "false");
        return;
    }
    put(m, "{");
    make_assertions(m);
    if (m->definitions > 0 && one_in(m, 8))
        bytes_printf(&m->out, "\"$ref\":\"#/$defs/%d\",",
                     (int)random_below(&m->seed, m->definitions));
    if (depth > 0)
        make_applicators(m, depth);
    put_end(m, "}");
}

/* The results last until the next call. A definition refers only to earlier ones, or to the root
 * for one of its members. */
static inline struct slice random_schema(struct maker *m)
{
    bytes_clear(&m->out);
    put(m, "{`$defs`:{`0`:{`properties`:{`meta`:{`$ref`:`#`}}},");
    for (m->definitions = 1; m->definitions < MAKER_DEFINITIONS; m->definitions++) {
        bytes_printf(&m->out, "\"%u\":", m->definitions);
        make_schema(m, 1);
        put(m, ",");
    }
    put_end(m, "},");
    make_applicators(m, 1 + (int)random_below(&m->seed, 3));
    put_end(m, "}");
    return bytes_slice(&m->out);
}

static inline struct slice random_value(struct maker *m)
{
    bytes_clear(&m->out);
    if (one_in(m, 8))
        make_value(m, 3);
    else
        make_object(m, 3);
    return bytes_slice(&m->out);
}

#endif
