/* Checks whether a reader's schema can read data written with another, either with the writer's
 * schema available (the specification's schema resolution) or from the bytes alone. Types may be
 * recursive, so each pair of types is examined only once. */
#include "avro/branches.h"
#include "avro/internal.h"
#include "avro/reader.h"

#include "base/map.h"
#include "base/mem.h"

#include <stdarg.h>
#include <stdio.h>

enum rules {
    RULES_APACHE,    /* as Apache's compatibility checker and other registries decide */
    RULES_MEANING,   /* and every value keeps its meaning */
    RULES_LOSSLESS,  /* and nothing is dropped or rounded; names of types do not matter */
    RULES_UNCHANGED, /* the reader does not know the writer's schema */
};

struct resolver {
    const struct avro_schema *reader, *writer;
    enum rules rules;
    bool ignores_moves; /* of branches with the same shape */
    struct map seen;    /* pairs of types; one in progress counts as readable */
    struct map names;   /* from a wide type and a name in it to its position + 1 */
    struct bytes key;
    bool indexes_names;
    uint32_t depth;
    int64_t steps;                  /* remaining work budget */
    struct schema_conflicts *found; /* NULL: do not collect reasons */
};

static const char *const readable = "", *const unreadable = "x", *const told = "t";

static bool reads(struct resolver *v, const struct avro_type *r, const struct avro_type *w);

/* For each rule, the remedy if the reader is the newer schema, and if the writer is. */
static const char *const remedies[][3] = {
    {"aliases", "remove the alias, or use names that no earlier field had",
     "do not use a name that is an alias of another field"},
    {"default", "give the field a default", "keep the field"},
    {"fields", "keep the fields in their order, or let each value name its schema",
     "keep the fields in their order, or let each value name its schema"},
    {"logicalType", "keep the logical type with its scale and precision, or add a new field",
     "keep the logical type with its scale and precision, or add a new field"},
    {"name", "keep the name, or give the old one as an alias",
     "keep the name, or add a new type only when all readers know it"},
    {"size", "keep the size", "keep the size"},
    {"symbols", "keep the symbol", "leave the new symbol out until all readers know it"},
    {"type", "keep the type, or use one that holds all its values", "keep the type"},
    {"union", "keep the branch", "leave the new branch out until all readers know it"},
};

static void place(const struct avro_schema *s, const struct avro_type *t, char path[256],
                  char text[160])
{
    struct schema_problem at;
    struct bytes out = {0};
    const struct json_doc *doc = &s->documents[t->document];
    bool is_name = json_type(doc, t->node) == JSON_STRING;
    avro_place(s, t, &out);
    avro_problem(&at, &out, "");
    memcpy(path, at.path, sizeof at.path);
    bytes_clear(&out);
    if (is_name)
        bytes_printf(&out, "\"%.*s\"", SLICE_FMT(json_raw(doc, t->node)));
    else
        json_squeeze(json_raw(doc, t->node), &out);
    snprintf(text, 160, "%.156s%s", bytes_cstr(&out), out.n > 156 ? "..." : "");
    bytes_free(&out);
}

static bool fail(struct resolver *v, const struct avro_type *r, const struct avro_type *w,
                 const char *rule, const char *fmt, ...)
    __attribute__((cold, format(printf, 5, 6)));

static bool fail(struct resolver *v, const struct avro_type *r, const struct avro_type *w,
                 const char *rule, const char *fmt, ...)
{
    va_list ap;
    if (v->found == NULL || v->steps < 0 || v->found->n++ >= v->found->cap)
        return false;
    struct schema_conflict *c = &v->found->item[v->found->n - 1];
    *c = (struct schema_conflict){.forward = v->found->forward};
    place(v->reader, r, c->path, c->text);
    place(v->writer, w, c->other_path, c->other_text);
    snprintf(c->rule, sizeof c->rule, "%s", rule);
    for (size_t i = 0; i < sizeof remedies / sizeof *remedies; i++)
        if (strcmp(remedies[i][0], rule) == 0)
            snprintf(c->remedy, sizeof c->remedy, "%s", remedies[i][1 + c->forward]);
    va_start(ap, fmt);
    vsnprintf(c->message, sizeof c->message, fmt, ap);
    va_end(ap);
    return false;
}

/* Classifies the conflict that `fail` has just reported. */
static void count_addition(struct resolver *v, bool is_addition)
{
    if (is_addition && v->steps >= 0)
        schema_conflicts_count_addition(v->found);
}

/* Is the branch a further record in a union of records, such as a new type of event? */
static bool is_further_record(const struct avro_type *r, const struct avro_type *branch)
{
    for (uint32_t i = 0; branch->kind == AVRO_RECORD && i < r->n; i++)
        if (r->part[i]->kind == AVRO_RECORD)
            return true;
    return false;
}

static struct slice last_part(struct slice name)
{
    size_t n = avro_space_of(name).n;
    return n > 0 ? slice_of(name.p + n + 1, name.n - n - 1) : name;
}

/* An alias without a namespace is relative to the type's namespace. */
static bool is_alias(const struct avro_schema *s, const struct avro_type *t, uint32_t list,
                     struct slice name)
{
    const struct json_doc *doc = &s->documents[t->document];
    if (list == JSON_NONE)
        return false;
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i))
        if (json_string_is(doc, i, name) || json_string_is(doc, i, last_part(name)))
            return true;
    return false;
}

/* Readers do not convert scales or units, so a mismatch would change the value. */
static bool same_meaning(struct resolver *v, const struct avro_type *r, const struct avro_type *w)
{
    const char *now = logical_name(r), *then = logical_name(w);
    const char *was = v->rules == RULES_UNCHANGED ? "was" : "is written as";
    const char *had = v->rules == RULES_UNCHANGED ? "had" : "is written with";
    struct slice a = logical_connect_name(v->reader, r), b = logical_connect_name(v->writer, w);
    if (v->rules == RULES_APACHE || (!now && w->logical == LOGICAL_UUID) ||
        logical_same_time(v->reader, r, v->writer, w))
        return true;
    if (v->rules == RULES_MEANING && !then && r->logical == LOGICAL_UUID && r->kind == w->kind)
        return true; /* the same text or bytes */
    if (r->meaning != w->meaning)
        return fail(v, r, w, "logicalType", "is %s%s, but %s %s%s", now ? "" : "a plain ",
                    now ? now : avro_kind_names[r->kind], was, then ? "" : "a plain ",
                    then ? then : avro_kind_names[w->kind]);
    if (logical_ignored_differ(v->reader, r, v->writer, w))
        return fail(v, r, w, "logicalType", "%s another logical type or scale", had);
    if (r->scale != w->scale)
        return fail(v, r, w, "logicalType", "has the scale %u, but %s %u", r->scale, had, w->scale);
    if (r->precision < w->precision)
        return fail(v, r, w, "logicalType", "has the precision %u, but %s %u", r->precision, had,
                    w->precision);
    return !a.n || !b.n || slice_eq(a, b) ||
           fail(v, r, w, "logicalType", "is %.*s, but %s %.*s", SLICE_FMT(a), was, SLICE_FMT(b));
}

static bool same_name(struct resolver *v, const struct avro_type *r, const struct avro_type *w)
{
    return v->rules == RULES_LOSSLESS || slice_eq(last_part(r->name), last_part(w->name)) ||
           is_alias(v->reader, r, r->aliases, w->name) ||
           fail(v, r, w, "name", "is %.*s, but is written as %.*s", SLICE_FMT(r->name),
                SLICE_FMT(w->name));
}

static struct slice name_at(const struct avro_type *t, uint32_t i)
{
    return t->kind == AVRO_ENUM ? t->symbol[i] : t->field[i].name;
}

static struct slice name_key(struct resolver *v, const struct avro_type *t, struct slice name)
{
    uintptr_t address = (uintptr_t)t;
    bytes_clear(&v->key);
    bytes_add_slice(&v->key, slice_of(&address, sizeof address));
    bytes_add_slice(&v->key, name);
    return bytes_slice(&v->key);
}

/* The position of a record's field or an enum's symbol, or t->n. A wide type is indexed once, so
 * that the work follows the size of the schemas. */
static uint32_t position_of(struct resolver *v, const struct avro_type *t, struct slice name)
{
    uint32_t i = 0;
    if (t->n <= AVRO_NARROW_FIELDS_MAX || !v->indexes_names) {
        while (i < t->n && !slice_eq(name_at(t, i), name))
            i++;
        return i;
    }
    if (!map_get(&v->names, name_key(v, t, name_at(t, 0))))
        for (i = t->n; i > 0; i--)
            map_put(&v->names, name_key(v, t, name_at(t, i - 1)), (void *)(uintptr_t)i);
    i = (uint32_t)(uintptr_t)map_get(&v->names, name_key(v, t, name));
    return i > 0 ? i - 1 : t->n;
}

/* Finds the writer's field for the reader's i-th field, by name or by alias. */
static uint32_t find_field(struct resolver *v, const struct avro_type *r, uint32_t i,
                           const struct avro_type *w)
{
    if (i < w->n && slice_eq(w->field[i].name, r->field[i].name))
        return i; /* usually at the same position */
    uint32_t named = position_of(v, w, r->field[i].name);
    if (named < w->n || r->field[i].aliases == JSON_NONE) {
        v->steps -= named == w->n && w->n >= 8; /* a field that is found costs its type's step */
        return named;
    }
    v->steps -= w->n / 8;
    for (uint32_t k = 0; k < w->n; k++)
        if (is_alias(v->reader, r, r->field[i].aliases, w->field[k].name))
            return k;
    return w->n;
}

static const struct avro_field *field_named(const struct avro_type *t, struct slice name)
{
    for (uint32_t i = 0; i < t->n; i++)
        if (slice_eq(t->field[i].name, name))
            return &t->field[i];
    return NULL;
}

/* Java applies aliases before it matches names, and other readers match names first. They fill the
 * field with different values if an alias competes with a name. Both schemas having the same
 * competing alias is no change. */
static bool has_clear_aliases(struct resolver *v, const struct avro_type *r, uint32_t i,
                              const struct avro_type *w)
{
    const struct avro_field *f = &r->field[i];
    if (v->rules == RULES_APACHE || f->aliases == JSON_NONE)
        return true;
    const struct avro_field *own = field_named(w, f->name);
    v->steps -= w->n / 64;
    for (uint32_t k = 0; k < w->n; k++) {
        struct slice name = w->field[k].name;
        if (&w->field[k] == own || !is_alias(v->reader, r, f->aliases, name))
            continue;
        bool is_used = field_named(r, name) != NULL;
        if ((own || is_used) && !(own && is_used && is_alias(v->writer, w, own->aliases, name)))
            return fail(
                v, r, w, "aliases",
                "the field %.*s has the alias %.*s, so readers disagree about which value it gets",
                SLICE_FMT(f->name), SLICE_FMT(name));
    }
    return true;
}

enum { NAME_TOLD_MAX = 50 }; /* the name appears twice in a remedy */

/* Was the reader's i-th field renamed? It was if the writer's field at that position has a
 * compatible type and a name that the reader lacks. */
static bool is_renamed(struct resolver *v, const struct avro_type *r, uint32_t i,
                       const struct avro_type *w)
{
    struct schema_conflicts *found = v->found;
    bool gone = true;
    for (uint32_t k = 0; k < r->n && gone; k++)
        gone = !slice_eq(r->field[k].name, w->field[i].name);
    v->found = NULL;
    gone = gone && reads(v, r->part[i], w->part[i]);
    v->found = found;
    return gone;
}

static bool fail_field(struct resolver *v, const struct avro_type *r, uint32_t i,
                       const struct avro_type *w)
{
    const struct schema_conflicts *found = v->found;
    size_t n = found ? found->n : 0;
    (void)fail(v, r, w, "default", "the field %.*s is not written, and has no default",
               SLICE_FMT(r->field[i].name));
    if (found && found->n > n && n < found->cap && !found->forward && i < w->n &&
        w->field[i].name.n <= NAME_TOLD_MAX && is_renamed(v, r, i, w)) {
        struct schema_conflict *c = &found->item[n];
        (void)snprintf(c->remedy, sizeof c->remedy,
                       "give the field a default or, if its name was %.*s, \"aliases\": [\"%.*s\"]",
                       SLICE_FMT(w->field[i].name), SLICE_FMT(w->field[i].name));
    }
    return false;
}

static bool reads_record(struct resolver *v, const struct avro_type *r, const struct avro_type *w)
{
    bool ok = true;
    bool *read = v->rules == RULES_LOSSLESS ? mem_zalloc(w->n + 1, sizeof *read) : NULL;
    for (uint32_t i = 0; i < r->n && (ok || v->found); i++) {
        uint32_t k = find_field(v, r, i, w);
        if (read)
            read[k] = true;
        ok = has_clear_aliases(v, r, i, w) && ok;
        if (k < w->n)
            ok = reads(v, r->part[i], w->part[k]) && ok;
        else if (r->field[i].standard == JSON_NONE)
            ok = fail_field(v, r, i, w);
    }
    for (uint32_t k = 0; read && k < w->n; k++)
        ok = ok && read[k];
    mem_free(read);
    return ok;
}

static bool reads_enum(struct resolver *v, const struct avro_type *r, const struct avro_type *w)
{
    const struct json_doc *doc = &v->reader->documents[r->document];
    if (v->rules != RULES_LOSSLESS && json_get(doc, r->node, "default") != JSON_NONE)
        return true;
    bool ok = true;
    v->steps -= (int64_t)(r->n < 64 ? r->n : 64) * w->n / 64;
    for (uint32_t i = 0; i < w->n && v->steps >= 0 && (ok || v->found); i++) {
        if (position_of(v, r, w->symbol[i]) < r->n)
            continue;
        ok = fail(v, r, w, "symbols", "lacks the symbol %.*s, and has no default",
                  SLICE_FMT(w->symbol[i]));
        count_addition(v, true);
    }
    return ok && v->steps >= 0;
}

/* Without the writer's schema, fields, symbols and branches are identified only by position. */
static bool stands_record(struct resolver *v, const struct avro_type *r, const struct avro_type *w)
{
    bool ok = true;
    for (uint32_t i = 0; i < r->n && i < w->n && (ok || v->found); i++) {
        const struct avro_field *now = &r->field[i], *then = &w->field[i];
        if (!slice_eq(now->name, then->name) && !is_alias(v->reader, r, now->aliases, then->name))
            return fail(v, r, w, "fields", "the field %.*s is in the former position of %.*s",
                        SLICE_FMT(now->name), SLICE_FMT(then->name));
        if (!slice_eq(now->name, then->name) && field_named(w, now->name))
            ok = has_clear_aliases(v, r, i, w) && ok;
        ok = reads(v, r->part[i], w->part[i]) && ok;
    }
    if (r->n > w->n)
        return fail(v, r, w, "fields", "the field %.*s is new", SLICE_FMT(r->field[w->n].name));
    return r->n == w->n ? ok
                        : fail(v, r, w, "fields", "the field %.*s was removed",
                               SLICE_FMT(w->field[r->n].name));
}

static bool stands_enum(struct resolver *v, const struct avro_type *r, const struct avro_type *w)
{
    for (uint32_t i = 0; i < w->n; i++) {
        if (i < r->n && slice_eq(r->symbol[i], w->symbol[i]))
            continue;
        (void)fail(v, r, w, "symbols", "the symbol %.*s has changed position",
                   SLICE_FMT(w->symbol[i]));
        count_addition(v, i >= r->n);
        return false;
    }
    return true;
}

/* Does the name of the written branch at `position` now belong to another branch? */
static bool branch_has_moved(struct resolver *v, const struct avro_type *r, uint32_t position,
                             const struct avro_type *written)
{
    const struct avro_type *now = r->part[position], *w = written->part[position];
    if (!w->name.n || slice_eq(now->name, w->name))
        return false;
    bool has_alias = is_alias(v->reader, now, now->aliases, w->name);
    bool is_alike = has_alias || slice_eq(last_part(now->name), last_part(w->name));
    bool owns_alias = has_alias && slice_eq(avro_space_of(now->name), avro_space_of(w->name));
    for (uint32_t i = 0; i < r->n && --v->steps >= 0; i++) {
        const struct avro_type *t = r->part[i];
        if (i == position || t->kind != w->kind ||
            (i < written->n && slice_eq(t->name, written->part[i]->name)))
            continue;
        if (slice_eq(t->name, w->name) ||
            (!owns_alias && is_alias(v->reader, t, t->aliases, w->name)) ||
            (!is_alike && slice_eq(last_part(t->name), last_part(w->name))))
            return true;
    }
    return false;
}

static bool stands_union(struct resolver *v, const struct avro_type *r, const struct avro_type *w)
{
    if (r->kind != w->kind)
        return fail(v, r, w, "union", "is %s, but was %s", avro_kind_names[r->kind],
                    avro_kind_names[w->kind]);
    bool ok = true;
    for (uint32_t i = 0; i < w->n && (ok || v->found); i++) {
        if (i >= r->n) {
            (void)fail(v, r, w, "union", "the branch %.*s was removed",
                       SLICE_FMT(avro_branch_name(w->part[i])));
            count_addition(v, is_further_record(r, w->part[i]));
            return false;
        }
        if (!reads(v, r->part[i], w->part[i]))
            ok = false;
        else if (!v->ignores_moves && branch_has_moved(v, r, i, w))
            return fail(v, r, w, "union", "the branch %.*s has changed position",
                        SLICE_FMT(avro_branch_name(w->part[i])));
    }
    return ok;
}

static bool stands_kind(struct resolver *v, const struct avro_type *r, const struct avro_type *w)
{
    bool grows = (w->kind == AVRO_INT && r->kind == AVRO_LONG) ||
                 (w->kind == AVRO_STRING && r->kind == AVRO_BYTES);
    if (r->kind != w->kind && !grows)
        return fail(v, r, w, "type", "is %s, but was %s", avro_kind_names[r->kind],
                    avro_kind_names[w->kind]);
    if (!same_meaning(v, r, w))
        return false;
    switch ((enum avro_kind)r->kind) {
    case AVRO_FIXED:
        return r->n == w->n || fail(v, r, w, "size", "has %u bytes, but had %u", r->n, w->n);
    case AVRO_ENUM:
        return stands_enum(v, r, w);
    case AVRO_RECORD:
        return stands_record(v, r, w);
    case AVRO_ARRAY:
    case AVRO_MAP:
        return reads(v, r->part[0], w->part[0]);
    default:
        return true;
    }
}

/* Numbers may be widened, and string and bytes have the same encoding. */
static bool promotes(enum avro_kind from, enum avro_kind to)
{
    if (from >= AVRO_INT && from <= AVRO_FLOAT)
        return to > from && to <= AVRO_DOUBLE;
    return (from == AVRO_STRING && to == AVRO_BYTES) || (from == AVRO_BYTES && to == AVRO_STRING);
}

static bool promotes_exactly(enum avro_kind from, enum avro_kind to)
{
    return (from == AVRO_INT && to == AVRO_LONG) || (from == AVRO_STRING && to == AVRO_BYTES) ||
           ((from == AVRO_INT || from == AVRO_FLOAT) && to == AVRO_DOUBLE);
}

static bool reads_kind(struct resolver *v, const struct avro_type *r, const struct avro_type *w)
{
    enum avro_kind from = (enum avro_kind)w->kind, to = (enum avro_kind)r->kind;
    if (from != to &&
        !(v->rules == RULES_LOSSLESS ? promotes_exactly(from, to) : promotes(from, to)))
        return fail(v, r, w, "type", "is %s, but is written as %s", avro_kind_names[to],
                    avro_kind_names[from]);
    if ((r->name.n > 0 && !same_name(v, r, w)) || !same_meaning(v, r, w))
        return false;
    switch ((enum avro_kind)r->kind) {
    case AVRO_FIXED:
        return r->n == w->n ||
               fail(v, r, w, "size", "has %u bytes, but is written with %u", r->n, w->n);
    case AVRO_ENUM:
        return reads_enum(v, r, w);
    case AVRO_RECORD:
        return reads_record(v, r, w);
    case AVRO_ARRAY:
    case AVRO_MAP:
        return reads(v, r->part[0], w->part[0]);
    default:
        return true;
    }
}

/* Counts the union's branches that could match a named type when none has its full name. */
static uint32_t similar_branches(const struct resolver *v, const struct avro_type *of,
                                 const struct avro_type *w, const struct avro_type **last)
{
    uint32_t n = 0;
    for (uint32_t i = 0; of->kind == AVRO_UNION && i < of->n; i++) {
        const struct avro_type *t = of->part[i];
        if (t->kind == w->kind &&
            (v->rules == RULES_LOSSLESS || slice_eq(last_part(t->name), last_part(w->name)))) {
            *last = t;
            n++;
        }
    }
    return n;
}

/* The branch that a reader uses for `w`, which is `written` or one of its branches. Java takes the
 * one with the same full name, even if another could read the value. NULL: there is none, or the
 * choice is ambiguous. */
static const struct avro_type *chosen_branch(struct resolver *v, const struct avro_type *r,
                                             const struct avro_type *written,
                                             const struct avro_type *w)
{
    const struct avro_type *found = NULL, *other;
    v->steps -= (r->n + written->n) / 64;
    for (uint32_t i = 0; i < r->n; i++)
        if (r->part[i]->kind == w->kind && slice_eq(r->part[i]->name, w->name))
            return r->part[i];
    for (uint32_t i = 0; i < r->n; i++) {
        const struct avro_type *t = r->part[i];
        if (w->name.n ? t->kind == w->kind && is_alias(v->reader, t, t->aliases, w->name)
                      : promotes((enum avro_kind)w->kind, (enum avro_kind)t->kind))
            return t;
    }
    return similar_branches(v, r, w, &found) == 1 && similar_branches(v, written, w, &other) <= 1
               ? found
               : NULL;
}

uint32_t resolve_field(const struct avro_schema *reader, const struct avro_type *r, uint32_t i,
                       const struct avro_type *w)
{
    return find_field(&(struct resolver){.reader = reader}, r, i, w);
}

const struct avro_type *resolve_type(const struct avro_schema *reader, const struct avro_type *r,
                                     const struct avro_type *written, const struct avro_type *w)
{
    if (r->kind == AVRO_UNION) {
        struct resolver v = {.reader = reader, .rules = RULES_MEANING};
        const struct avro_type *branch = chosen_branch(&v, r, written, w);
        v.rules = RULES_LOSSLESS;
        r = branch ? branch : chosen_branch(&v, r, written, w);
    }
    if (r && r->kind == w->kind)
        return r->kind != AVRO_FIXED || r->n == w->n ? r : NULL;
    return r && promotes((enum avro_kind)w->kind, (enum avro_kind)r->kind) ? r : NULL;
}

static bool reads_chosen(struct resolver *v, const struct avro_type *r, const struct avro_type *w)
{
    bool ok = true, several = w->kind == AVRO_UNION;
    for (uint32_t i = 0; i < (several ? w->n : 1) && (ok || v->found) && v->steps >= 0; i++) {
        const struct avro_type *one = several ? w->part[i] : w;
        const struct avro_type *branch = chosen_branch(v, r, w, one);
        if (branch)
            ok = reads(v, branch, one) && ok;
        else
            ok = fail(v, r, one, "union", "has no branch that reads %.*s",
                      SLICE_FMT(avro_branch_name(one)));
        count_addition(v, !branch && is_further_record(r, one));
    }
    return ok;
}

/* Every branch that was written must be readable; one branch that reads it is enough. */
static bool reads_union(struct resolver *v, const struct avro_type *r, const struct avro_type *w)
{
    bool ok = w->kind == AVRO_UNION;
    if (ok) {
        for (uint32_t i = 0; i < w->n && (ok || v->found); i++)
            ok = reads(v, r, w->part[i]) && ok;
        return ok;
    }
    struct schema_conflicts *found = v->found;
    const struct avro_type *meant = NULL;
    v->found = NULL;
    for (uint32_t i = 0; i < r->n && !ok; i++) {
        ok = reads(v, r->part[i], w);
        if (r->part[i]->kind == w->kind && slice_eq(r->part[i]->name, w->name))
            meant = r->part[i];
    }
    v->found = found;
    if (!ok && found && meant)
        return reads(v, meant, w); /* to record the reason */
    return ok ||
           fail(v, r, w, "union", "has no branch that reads %.*s", SLICE_FMT(avro_branch_name(w)));
}

static bool reads(struct resolver *v, const struct avro_type *r, const struct avro_type *w)
{
    enum { DEPTH_MAX = 512 };
    const struct avro_type *pair[2] = {r, w};
    struct slice key = slice_of(pair, sizeof(pair));
    if (--v->steps < 0 || v->depth == DEPTH_MAX) {
        v->steps = -1; /* the result is unknown */
        return false;
    }
    const char *known = map_get(&v->seen, key);
    if (known == readable || known == told || (known != NULL && v->found == NULL))
        return known == readable;
    map_put(&v->seen, key, (void *)(uintptr_t)readable);
    v->depth++;
    bool has_union = r->kind == AVRO_UNION || w->kind == AVRO_UNION, ok;
    if (v->rules == RULES_UNCHANGED)
        ok = has_union ? stands_union(v, r, w) : stands_kind(v, r, w);
    else if (v->rules != RULES_APACHE && r->kind == AVRO_UNION)
        ok = reads_chosen(v, r, w);
    else
        ok = has_union ? reads_union(v, r, w) : reads_kind(v, r, w);
    v->depth--;
    if (!ok)
        map_put(&v->seen, key, (void *)(uintptr_t)(v->found ? told : unreadable));
    return ok;
}

static bool resolve(const struct avro_schema *reader, const struct avro_schema *writer,
                    enum rules rules, struct schema_conflicts *found)
{
    struct resolver v = {.reader = reader,
                         .writer = writer,
                         .rules = rules,
                         .indexes_names = true,
                         .steps = AVRO_RESOLVE_STEPS,
                         .found = found};
    bool ok = reads(&v, reader->root, writer->root);
    map_free(&v.seen);
    map_free(&v.names);
    bytes_free(&v.key);
    if (found && v.steps < 0)
        found->unknown = true;
    return ok && v.steps >= 0;
}

bool avro_reads(const struct avro_schema *reader, const struct avro_schema *writer,
                struct schema_conflicts *found)
{
    return resolve(reader, writer, RULES_APACHE, found);
}

bool avro_preserves(const struct avro_schema *reader, const struct avro_schema *writer,
                    struct schema_conflicts *found)
{
    return resolve(reader, writer, RULES_MEANING, found);
}

bool avro_resolves(const struct avro_schema *reader, const struct avro_schema *writer)
{
    return resolve(reader, writer, RULES_LOSSLESS, NULL);
}

bool avro_takes(const struct avro_schema *newer, const struct avro_schema *older,
                struct schema_conflicts *found)
{
    return resolve(newer, older, RULES_UNCHANGED, found);
}

bool avro_takes_shape(const struct avro_schema *newer, const struct avro_schema *older)
{
    struct resolver v = {.reader = newer,
                         .writer = older,
                         .rules = RULES_UNCHANGED,
                         .ignores_moves = true,
                         .steps = AVRO_RESOLVE_STEPS};
    bool ok = reads(&v, newer->root, older->root);
    map_free(&v.seen);
    return ok && v.steps >= 0;
}

/* Validation has limited the value's depth and its number of items. */
static bool keeps_branches(struct resolver *v, const struct avro_type *r, const struct avro_type *w,
                           struct reader *in)
{
    struct slice skipped;
    uint64_t left;
    int64_t n;
    switch ((enum avro_kind)w->kind) {
    case AVRO_UNION:
        return read_int(in, &n) && n >= 0 && n < w->n && !branch_has_moved(v, r, (uint32_t)n, w) &&
               keeps_branches(v, r->part[n], w->part[n], in);
    case AVRO_RECORD:
        for (uint32_t i = 0; i < w->n; i++)
            if (!keeps_branches(v, r->part[i], w->part[i], in))
                return false;
        return true;
    case AVRO_ARRAY:
    case AVRO_MAP:
        while (read_block(in, &left, &n) && left > 0)
            for (; left > 0; left--)
                if ((w->kind == AVRO_MAP && !read_sized(in, &skipped)) ||
                    !keeps_branches(v, r->part[0], w->part[0], in))
                    return false;
        return true;
    case AVRO_STRING:
    case AVRO_BYTES:
        return read_sized(in, &skipped);
    case AVRO_FIXED:
        return read_bytes(in, w->n, &skipped);
    case AVRO_FLOAT:
    case AVRO_DOUBLE:
        return read_bytes(in, w->kind == AVRO_FLOAT ? 4 : 8, &skipped);
    default:
        return w->kind == AVRO_NULL || read_long(in, &n);
    }
}

bool avro_keeps_branches(const struct avro_schema *newer, const struct avro_schema *older,
                         struct slice value)
{
    struct resolver v = {.reader = newer, .writer = older, .steps = AVRO_RESOLVE_STEPS};
    return keeps_branches(&v, newer->root, older->root,
                          &(struct reader){value.p, slice_end(value)});
}
