/* Compares two schemas: can one read what was written under the other, and does an unchanged
 * value remain valid? Fields are matched by number. Messages may be recursive, so each pair of
 * messages is queued only once. */
#include "protobuf/meaning.h"

#include "base/map.h"
#include "base/mem.h"

#include <stdarg.h>
#include <stdio.h>

struct pair {
    const struct proto_message *reader, *writer;
};

struct comparison {
    bool as_it_stands; /* check that values stay valid under the reader */
    bool is_lossless;  /* check that the reader gets each value of its fields unchanged */
    bool registry;     /* use the rules for subjects without a contract */
    bool doubts;       /* report only what may be a conflict */
    bool renames;      /* with `doubts`: only fields that seem to be renamed and renumbered */
    struct map seen;   /* pairs of messages, and of enums */
    struct pair *pair;
    uint32_t n, cap, next;
    int64_t steps; /* remaining */
    struct schema_conflicts *found;
    bool fits;
    /* For proto_reuses_number: the reader's fields and symbols whose numbers its predecessor has.
     */
    struct map *inherited;
    bool is_predecessor; /* the writer is, so this comparison fills the map */
};

/* The location of a conflict. The field may be missing on one side. */
struct place {
    const struct pair *in;
    const struct proto_field *reader, *writer;
};

static void conflict(struct comparison *c, const struct place *at, const char *rule,
                     const char *remedy, const char *fmt, ...)
    __attribute__((format(printf, 5, 6)));

static void conflict(struct comparison *c, const struct place *at, const char *rule,
                     const char *remedy, const char *fmt, ...)
{
    bool is_reuse = strcmp(rule, SCHEMA_RULE_REUSED) == 0;
    if (is_reuse ? c->renames
                 : c->inherited || (c->doubts && strcmp(rule, SCHEMA_RULE_RENAMED) != 0))
        return;
    c->fits = false;
    if (!c->found || c->found->n++ >= c->found->cap)
        return;
    struct schema_conflict *to = &c->found->item[c->found->n - 1];
    *to = (struct schema_conflict){.forward = c->found->forward};
    (void)snprintf(to->rule, sizeof to->rule, "%s", rule);
    (void)snprintf(to->remedy, sizeof to->remedy, "%s", remedy);
    meaning_put_place(at->in->reader, at->reader, to->path, sizeof to->path, to->text,
                      sizeof to->text);
    meaning_put_place(at->in->writer, at->writer, to->other_path, sizeof to->other_path,
                      to->other_text, sizeof to->other_text);
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(to->message, sizeof to->message, fmt, ap);
    va_end(ap);
}

/* Selects the fix for the newer schema, which is usually the reader. */
static const char *remedy(const struct comparison *c, const char *reader, const char *writer)
{
    return c->found && c->found->forward ? writer : reader;
}

static void add_pair(struct comparison *c, const struct proto_message *reader,
                     const struct proto_message *writer)
{
    const struct proto_message *key[2] = {reader, writer};
    if (map_put(&c->seen, slice_of(key, sizeof key), c) != NULL)
        return;
    MEM_ROOM(c->pair, c->n, c->cap, 32);
    c->pair[c->n++] = (struct pair){reader, writer};
}

/* ---- types ---- */

/* Types of the same kind have the same wire encoding and can be read as each other, with numbers
 * truncated to the reader's type. `below` and `above` are the bits available for negative and
 * positive values, and show whether truncation can occur. */
static const struct {
    char kind;
    uint8_t below, above;
} types[PROTO_TYPES] = {
    [PROTO_DOUBLE] = {'d', 0, 0},     [PROTO_FLOAT] = {'f', 0, 0},
    [PROTO_INT64] = {'v', 63, 63},    [PROTO_UINT64] = {'v', 0, 64},
    [PROTO_INT32] = {'v', 31, 31},    [PROTO_FIXED64] = {'8', 0, 64},
    [PROTO_FIXED32] = {'4', 0, 32},   [PROTO_BOOL] = {'v', 0, 1},
    [PROTO_STRING] = {'s', 0, 0},     [PROTO_GROUP] = {'g', 0, 0},
    [PROTO_MESSAGE] = {'m', 0, 0},    [PROTO_BYTES] = {'s', 0, 1},
    [PROTO_UINT32] = {'v', 0, 32},    [PROTO_ENUM] = {'v', 31, 31},
    [PROTO_SFIXED32] = {'4', 31, 31}, [PROTO_SFIXED64] = {'8', 63, 63},
    [PROTO_SINT32] = {'z', 31, 31},   [PROTO_SINT64] = {'z', 63, 63},
};

static void compare_symbols(struct comparison *c, const struct place *at)
{
    const struct proto_enum *reader = at->reader->symbols, *writer = at->writer->symbols;
    if (!writer || !writer->closed) {
        conflict(c, at, "enum", "keep the type",
                 "accepts only the symbols of %.*s, but the writer allows any number",
                 SLICE_FMT(reader->name));
        return;
    }
    c->steps -= writer->n / 8;
    for (uint32_t i = 0; i < writer->n; i++) {
        if (proto_symbol_at(reader, writer->symbol[i].number))
            continue;
        conflict(c, at, "enum", remedy(c, "keep the symbol", "add it when all readers know it"),
                 "lacks %.*s = %d, which the writer allows", SLICE_FMT(writer->symbol[i].name),
                 (int)writer->symbol[i].number);
        schema_conflicts_count_addition(c->found);
    }
}

/* Strips the prefix that the style guide recommends: "ORDER_STATE_" for the enum OrderState. */
static struct slice without_prefix(struct slice symbol, struct slice type)
{
    size_t at = 0;
    for (size_t i = 0; i < type.n; i++) {
        at += at < symbol.n && symbol.p[at] == '_';
        if (type.p[i] != '_' && (at == symbol.n || (symbol.p[at++] | 0x20) != (type.p[i] | 0x20)))
            return symbol;
    }
    return at < symbol.n && symbol.p[at] == '_' ? slice_of(symbol.p + at + 1, symbol.n - at - 1)
                                                : symbol;
}

/* Does the enum keep the symbol's number under a name such as OLD_PAID? */
static bool is_kept_as_retired(const struct proto_enum *in, const struct proto_symbol *s)
{
    const struct proto_symbol *kept = proto_symbol_at(in, s->number);
    return kept && meaning_is_retired(kept->name, s->name);
}

/* Is the number of the reader's field or symbol one that its predecessor lacks? */
static bool is_new_number(struct comparison *c, const void *item, bool is_written)
{
    struct slice key = slice_of(&item, sizeof item);
    if (c->is_predecessor && is_written)
        map_put(c->inherited, key, c->inherited);
    return !c->is_predecessor && !map_get(c->inherited, key);
}

static void tell_reused_symbols(struct comparison *c, const struct place *at)
{
    const struct proto_enum *reader = at->reader->symbols, *writer = at->writer->symbols;
    for (uint32_t i = 0; i < reader->n; i++) {
        const struct proto_symbol *r = &reader->symbol[i], *w = proto_symbol_at(writer, r->number);
        if (is_new_number(c, r, w != NULL) && w && !slice_eq(r->name, w->name))
            conflict(c, at, SCHEMA_RULE_REUSED, "give the symbol a number that was never used",
                     "the symbol %.*s has the number %d of the removed symbol %.*s",
                     SLICE_FMT(r->name), (int)r->number, SLICE_FMT(w->name));
    }
}

/* Reports symbols whose number changed, because stored values would be read as other symbols.
 * Symbols that differ only in their prefix count as the same. */
static void compare_numbers(struct comparison *c, const struct place *at)
{
    const struct proto_enum *reader = at->reader->symbols, *writer = at->writer->symbols;
    const struct proto_enum *key[2] = {reader, writer};
    if (map_put(&c->seen, slice_of(key, sizeof key), c) != NULL)
        return;
    if (c->inherited)
        tell_reused_symbols(c, at);
    struct map new_names = {0}; /* without their prefix */
    c->steps -= (reader->n + writer->n) / 8;
    for (uint32_t i = 0; i < reader->n; i++) {
        struct proto_symbol *r = &reader->symbol[i];
        if (proto_find_name(writer->by_name, writer->n, r->name) == UINT32_MAX)
            map_put(&new_names, without_prefix(r->name, meaning_type_name(at->reader)), r);
    }
    for (uint32_t i = 0; i < writer->n; i++) {
        const struct proto_symbol *w = &writer->symbol[i];
        uint32_t k = proto_find_name(reader->by_name, reader->n, w->name);
        const struct proto_symbol *r =
            k != UINT32_MAX
                ? &reader->symbol[k]
                : map_get(&new_names, without_prefix(w->name, meaning_type_name(at->writer)));
        if (r && r->number != w->number &&
            !(is_kept_as_retired(reader, w) && !proto_symbol_at(writer, r->number)) &&
            !(is_kept_as_retired(writer, r) && !proto_symbol_at(reader, w->number)))
            conflict(c, at, "number", "keep the numbers, and give a new symbol a new one",
                     "the symbol %.*s has the number %d, but is written with %d",
                     SLICE_FMT(r->name), (int)r->number, (int)w->number);
    }
    map_free(&new_names);
}

/* Its name without the package. */
static struct slice local_name(const struct proto_message *m)
{
    return slice_of(m->name.p + m->local, m->name.n - m->local);
}

/* A message may be renamed under a contract, but a Timestamp is not a Duration. */
static bool is_other_message(const struct comparison *c, const struct place *at)
{
    const struct proto_message *r = at->reader->message, *w = at->writer->message;
    if (!c->registry)
        return r->known != KNOWN_NONE && w->known != KNOWN_NONE && r->known != w->known;
    if (r->entry || w->entry)
        return r->entry != w->entry;
    if (r->imported || w->imported)
        return !slice_eq(meaning_type_name(at->reader), meaning_type_name(at->writer));
    return !slice_eq(local_name(r), local_name(w));
}

static void compare_types(struct comparison *c, const struct place *at)
{
    const struct proto_field *r = at->reader, *w = at->writer;
    char other[160];
    (void)snprintf(other, sizeof other,
                   "give the new field a number of its own, and add: reserved %u", w->number);
    if (types[r->type].kind != types[w->type].kind || (r->message && is_other_message(c, at))) {
        conflict(c, at, "type", other, "is %.*s, but is written as %.*s",
                 SLICE_FMT(meaning_type_name(r)), SLICE_FMT(meaning_type_name(w)));
        return;
    }
    if (r->message) {
        add_pair(c, r->message, w->message);
        return;
    }
    if (r->symbols && w->symbols && !c->registry)
        compare_numbers(c, at);
    if (r->symbols && r->symbols->closed)
        compare_symbols(c, at);
    else if (c->is_lossless && (types[r->type].below < types[w->type].below ||
                                types[r->type].above < types[w->type].above))
        conflict(c, at, "type", other, "is %s, which cannot hold all values of %s",
                 proto_type_names[r->type], proto_type_names[w->type]);
}

/* ---- fields ---- */

static void compare_field(struct comparison *c, const struct place *at)
{
    const struct proto_field *r = at->reader, *w = at->writer;
    compare_types(c, at);
    if (!c->registry && types[r->type].kind == types[w->type].kind && !meaning_same_default(r, w))
        conflict(c, at, "default", "keep the default, or add a new field",
                 "is read as %.*s when it is absent, but is omitted to mean %.*s",
                 SLICE_FMT(meaning_default(r)), SLICE_FMT(meaning_default(w)));
    if (r->required && !w->required)
        conflict(c, at, "required", remedy(c, "make it optional", "keep it required"),
                 "is required, but may have been omitted while it was optional");
    if (!r->repeated && w->repeated && (c->is_lossless || w->packs))
        conflict(c, at, "repeated", remedy(c, "keep it repeated", "keep it a single value"),
                 "is a single value, but is written as repeated");
}

static const struct proto_field *by_name(const struct proto_message *m, const struct proto_field *f)
{
    uint32_t i = proto_find_name(m->by_name, m->by_name_n, f->name);
    return i == UINT32_MAX ? NULL : &m->field[i];
}

/* The writer's field of the same name, if that has another number. A field may be replaced by one
 * of a new number while the old one stays under another name, if the type changes or the other name
 * marks it as retired. */
static const struct proto_field *renumbered(struct comparison *c, const struct place *at)
{
    const struct proto_field *r = at->reader, *w = by_name(at->in->writer, r);
    if (!w || !slice_eq(w->name, r->name)) {
        c->steps -= at->in->writer->n <= MEANING_FIELDS_MAX ? at->in->writer->n / 32 : 0;
        return meaning_moved((struct meaning_pair){at->in->reader, at->in->writer}, r);
    }
    if (w->number == r->number)
        return NULL;
    const struct proto_field *successor = proto_field_at(at->in->reader, w->number);
    bool reader_has_both = successor != NULL;
    if (reader_has_both != (at->writer != NULL) &&
        meaning_is_retired((successor ? successor : at->writer)->name, r->name))
        return NULL;
    if (meaning_same_type(r, w) || reader_has_both == (at->writer != NULL))
        return w;
    /* A field that changes its type and takes another field's number still counts as renumbered. */
    bool moved = at->writer && types[r->type].kind == types[w->type].kind &&
                 !meaning_same_type(r, at->writer);
    return moved ? w : NULL;
}

static void tell_number(struct comparison *c, const struct place *at,
                        const struct proto_field *other)
{
    conflict(c, &(struct place){at->in, at->reader, other}, "number", "keep the number",
             "has the number %u, but is written with %u", at->reader->number, other->number);
}

static void tell_doubts(struct comparison *c, const struct place *at)
{
    const struct proto_message *old = at->in->writer;
    const struct proto_field *r = at->reader, *w = meaning_may_have_moved(
                                                  (struct meaning_pair){at->in->reader, old}, r);
    if (!at->writer && proto_in_ranges(old->reserved, old->reserved_n, r->number))
        conflict(
            c, at, SCHEMA_RULE_REUSED, "give the field a number that was never used",
            "has the number %u, which was reserved, so it may read the values of a removed field",
            r->number);
    else if (w)
        conflict(c, &(struct place){at->in, r, w}, SCHEMA_RULE_RENAMED,
                 "a renamed field must keep its number",
                 "has the number %u, so it does not read the values of the former field %.*s = %u",
                 r->number, SLICE_FMT(w->name), w->number);
}

static void tell_reused_field(struct comparison *c, const struct place *at)
{
    const struct proto_field *r = at->reader, *w = at->writer;
    if (!is_new_number(c, r, w != NULL))
        return;
    if (!w)
        tell_doubts(c, at);
    else if (!slice_eq(r->name, w->name) || types[r->type].kind != types[w->type].kind)
        conflict(c, at, SCHEMA_RULE_REUSED, "give the field a number that was never used",
                 "has the number %u, so it would read the values of the removed field %.*s",
                 r->number, SLICE_FMT(w->name));
}

static void only_reader(struct comparison *c, const struct place *at)
{
    const struct proto_field *other = by_name(at->in->writer, at->reader);
    if (at->reader->required)
        conflict(c, at, "required", remedy(c, "make it optional", "keep the field"),
                 "is required, but is not written");
    else if (other && !proto_field_at(at->in->reader, other->number))
        tell_number(c, at, other);
}

static bool has_oneof(const struct proto_message *m, struct slice name)
{
    for (uint32_t i = 0; i < m->oneofs_n; i++)
        if (slice_eq(m->oneof[i], name))
            return true;
    return false;
}

/* Confluent's registry forbids removing a field from a oneof that still exists, and removing a
 * required field. */
static void compare_removal(struct comparison *c, const struct place *at)
{
    const struct proto_field *r = at->reader, *w = at->writer;
    const char *fix = remedy(c, "keep the field, as deprecated", "add it when all readers know it");
    if (!r && w->required)
        conflict(c, at, "required", fix, "lacks the required field %.*s", SLICE_FMT(w->name));
    if (!w->oneof)
        return;
    struct slice oneof = at->in->writer->oneof[w->oneof - 1];
    c->steps -= at->in->reader->oneofs_n / 64;
    if (has_oneof(at->in->reader, oneof) &&
        !(r && r->oneof && slice_eq(at->in->reader->oneof[r->oneof - 1], oneof)))
        conflict(c, at, "oneof", fix, "the oneof %.*s lacks the field %.*s", SLICE_FMT(oneof),
                 SLICE_FMT(w->name));
}

/* Readers skip unknown fields, but validation rejects them unless the contract allows them.
 * It always rejects reserved ones. */
static void only_writer(struct comparison *c, const struct place *at)
{
    const struct proto_message *m = at->in->reader;
    uint32_t number = at->writer->number;
    if (c->as_it_stands && !m->schema->unknown && !proto_in_ranges(m->open, m->open_n, number))
        conflict(c, at, "unknown", "keep the field, as deprecated, until nobody writes it",
                 "the field %.*s was removed, but may still be written",
                 SLICE_FMT(at->writer->name));
    else if (c->as_it_stands && proto_in_ranges(m->reserved, m->reserved_n, number))
        conflict(c, at, "reserved", "reserve the number when nobody writes it",
                 "%.*s may still be written, but its number %u is reserved",
                 SLICE_FMT(at->writer->name), number);
}

/* Returns the first number of the range that m neither declares nor reserves; 0: none. */
static int64_t first_unknown(struct comparison *c, const struct proto_message *m,
                             struct proto_range range)
{
    for (int64_t number = range.from; number <= range.to && c->steps >= 0; number++) {
        uint32_t i = 0;
        while (i < m->reserved_n && !proto_in_ranges(&m->reserved[i], 1, number))
            i++;
        c->steps -= 1 + i / 64;
        if (i < m->reserved_n)
            number = m->reserved[i].to;
        else if (!proto_field_at(m, (uint32_t)number))
            return number;
    }
    return 0;
}

/* Producers may still write a field that an earlier version removed without reserving it. No value
 * of the writer's own fields is affected, so only a caller that lists conflicts is told. */
static void compare_reserved(struct comparison *c, const struct pair *in)
{
    if (!c->as_it_stands || !c->found || !in->writer->schema->unknown)
        return;
    for (uint32_t i = 0; i < in->reader->reserved_n; i++) {
        int64_t number = first_unknown(c, in->writer, in->reader->reserved[i]);
        if (number > 0)
            conflict(c, &(struct place){.in = in}, "reserved",
                     "reserve the number when nobody writes it",
                     "the number %u is now reserved, but may still be written as an unknown field",
                     (uint32_t)number);
    }
}

/* A reader keeps only one member of a oneof, so the writer must not be able to set two of them. */
static void compare_oneofs(struct comparison *c, const struct pair *in)
{
    const struct proto_message *r = in->reader;
    const struct proto_field **first = mem_zalloc(r->oneofs_n + 1, sizeof(void *));
    for (uint32_t i = 0; i < r->n; i++) {
        const struct proto_field *f = &r->field[i], *w = proto_field_at(in->writer, f->number);
        if (f->oneof == 0 || !w)
            continue;
        if (!first[f->oneof])
            first[f->oneof] = w;
        else if (w->oneof == 0 || w->oneof != first[f->oneof]->oneof)
            conflict(c, &(struct place){in, f, w}, "oneof",
                     remedy(c, "keep the field where it is, and give the oneof a new one",
                            "keep the field in the oneof"),
                     "is in the oneof %.*s, but may be written together with %.*s",
                     SLICE_FMT(r->oneof[f->oneof - 1]), SLICE_FMT(first[f->oneof]->name));
    }
    mem_free(first);
}

static void compare_messages(struct comparison *c, struct pair in)
{
    const struct proto_message *r = in.reader, *w = in.writer;
    uint32_t i = 0, k = 0;
    c->steps -= 1 + (r->n + w->n) / 4;
    while (i < r->n || k < w->n) {
        struct place at = {&in, i < r->n ? &r->field[i] : NULL, k < w->n ? &w->field[k] : NULL};
        if (at.reader && at.writer && at.reader->number != at.writer->number) {
            if (at.reader->number < at.writer->number)
                at.writer = NULL;
            else
                at.reader = NULL;
        }
        i += at.reader != NULL;
        k += at.writer != NULL;
        const struct proto_field *moved = at.reader && !c->registry ? renumbered(c, &at) : NULL;
        if (c->doubts && at.reader && !moved)
            tell_doubts(c, &at);
        if (c->inherited && at.reader)
            tell_reused_field(c, &at);
        if (c->registry && at.writer)
            compare_removal(c, &at);
        if (moved)
            tell_number(c, &at, moved);
        else if (at.reader && at.writer)
            compare_field(c, &at);
        else if (at.reader)
            only_reader(c, &at);
        else
            only_writer(c, &at);
    }
    if (r->oneofs_n > 0)
        compare_oneofs(c, &in);
    compare_reserved(c, &in);
}

/* ---- messages ---- */

/* Finds the message of `s` that has the same name as `m` within its package. */
static const struct proto_message *namesake(const struct proto_schema *s,
                                            const struct proto_message *m)
{
    struct bytes name = {0};
    bytes_printf(&name, "%.*s%s%.*s", SLICE_FMT(s->package), s->package.n ? "." : "",
                 SLICE_FMT(local_name(m)));
    const struct proto_message *found = proto_find_message(s, bytes_slice(&name));
    bytes_free(&name);
    return found;
}

static void tell_missing(struct comparison *c, const struct proto_message *w)
{
    conflict(c, &(struct place){.in = &(struct pair){NULL, w}}, "message",
             remedy(c, "keep the message", "add it when all readers know it"),
             "the message %.*s does not exist", SLICE_FMT(w->name));
    schema_conflicts_count_addition(c->found);
}

/* Is m used by a field of another message? Recursive uses, by messages that m itself contains,
 * do not count. */
static bool is_part(const struct proto_message *m)
{
    if (!m->held)
        return false;
    const struct proto_schema *s = m->schema;
    const struct proto_message **own = mem_zalloc(s->messages_n + 1, sizeof(void *));
    struct map seen = {0};
    bool part = false;
    size_t n = 0;
    own[n++] = m;
    map_put(&seen, m->name, own);
    for (size_t i = 0; i < n; i++)
        for (uint32_t k = 0; k < own[i]->n; k++) {
            const struct proto_message *inner = own[i]->field[k].message;
            if (inner && map_put(&seen, inner->name, own) == NULL)
                own[n++] = inner;
        }
    for (uint32_t i = 0; i < s->messages_n && !part; i++) {
        const struct proto_message *other = s->message[i];
        for (uint32_t k = 0; k < other->n && !part; k++)
            part = other->field[k].message == m && !map_get(&seen, other->name);
    }
    map_free(&seen);
    mem_free(own);
    return part;
}

/* Does a field that held the writer's first message now hold the reader's? */
static bool is_held_alike(const struct proto_schema *reader, const struct proto_schema *writer)
{
    for (uint32_t i = 0; i < writer->messages_n; i++) {
        const struct proto_message *w = writer->message[i], *r = namesake(reader, w);
        for (uint32_t k = 0; r && k < w->n; k++) {
            const struct proto_field *f = proto_field_at(r, w->field[k].number);
            if (w->field[k].message == writer->root && f && f->message == reader->root)
                return true;
        }
    }
    return false;
}

/* Was the first message renamed, rather than moved or removed? */
static bool is_renamed(const struct proto_schema *reader, const struct proto_schema *writer)
{
    return !namesake(reader, writer->root) && !namesake(writer, reader->root) &&
           (writer->top_n == 1 || (!is_part(writer->root) && !is_part(reader->root)) ||
            is_held_alike(reader, writer));
}

/* Is there a message such as OldAddress beside m, which is called Address? */
static bool has_retired_twin(struct comparison *c, const struct proto_message *m)
{
    const struct proto_schema *s = m->schema;
    if (s->top_n > MEANING_FIELDS_MAX)
        return false;
    c->steps -= s->top_n / 32;
    for (uint32_t i = 0; i < s->top_n; i++)
        if (meaning_is_retired(local_name(s->top[i]), local_name(m)))
            return true;
    return false;
}

/* If no contract type selects a message, a value may be any of them, so messages are paired by
 * name. A message that is only used inside others may be removed together with the fields that
 * used it, or pass its name on to a new message; the fields then show which messages correspond. */
static void add_declared(struct comparison *c, const struct proto_schema *reader,
                         struct proto_message *const *list, uint32_t n, bool top)
{
    for (uint32_t i = 0; i < n; i++) {
        const struct proto_message *w = list[i], *r = namesake(reader, w);
        if (w->entry || (c->as_it_stands && w->held))
            continue;
        if (r && !c->registry && w->held && r->held && w != w->schema->root &&
            has_retired_twin(c, r) != has_retired_twin(c, w))
            continue;
        if (r) {
            add_pair(c, r, w);
            if (!c->as_it_stands)
                add_declared(c, reader, w->inner, w->inner_n, false);
        } else if (!c->registry && w == w->schema->root && is_renamed(reader, w->schema)) {
            continue;
        } else if (c->registry || (top && !(w == w->schema->root ? is_part(w) : w->held))) {
            tell_missing(c, w);
        }
    }
}

static void add_unnamed(struct comparison *c, const struct proto_message *reader,
                        const struct proto_message *writer)
{
    const struct proto_schema *r = reader->schema, *w = writer->schema;
    const struct place roots = {.in = &(struct pair){reader, writer}};
    bool same_root = slice_eq(local_name(reader), local_name(writer));
    if (c->registry && !slice_eq(r->package, w->package))
        conflict(c, &roots, "package", "keep the package",
                 "is in the package \"%.*s\", but is written in \"%.*s\"", SLICE_FMT(r->package),
                 SLICE_FMT(w->package));
    if (same_root || (!c->registry && is_renamed(r, w)))
        add_pair(c, reader, writer);
    else if (c->as_it_stands)
        conflict(c, &roots, SCHEMA_RULE_ROOT, "keep the first message, or set the contract's type",
                 "values are validated as %.*s, the first message, but are written as %.*s",
                 SLICE_FMT(reader->name), SLICE_FMT(writer->name));
    add_declared(c, r, w->top, w->top_n, true);
}

/* If m's schema has no contract type, returns its message that corresponds to the other schema's
 * type. */
static const struct proto_message *counterpart(const struct proto_message *m,
                                               const struct proto_message *other)
{
    const struct proto_message *found = m->schema->named ? NULL : proto_typed(m, other->name);
    return found ? found : m;
}

static bool compare(struct comparison c, const struct proto_message *reader,
                    const struct proto_message *writer)
{
    c.steps = PROTO_COMPARE_STEPS;
    c.fits = true;
    if (reader->schema->named || writer->schema->named)
        add_pair(&c, c.as_it_stands ? reader : counterpart(reader, writer),
                 counterpart(writer, reader));
    else
        add_unnamed(&c, reader, writer);
    while (c.next < c.n && c.steps >= 0 && (c.fits || c.found))
        compare_messages(&c, c.pair[c.next++]);
    if (c.steps < 0) {
        c.fits = false;
        if (c.found)
            c.found->unknown = true;
    }
    map_free(&c.seen);
    mem_free(c.pair);
    return c.fits;
}

bool proto_reads(const struct proto_message *reader, const struct proto_message *writer,
                 struct schema_conflicts *found)
{
    return compare((struct comparison){.found = found}, reader, writer);
}

bool proto_registry_reads(const struct proto_message *reader, const struct proto_message *writer,
                          struct schema_conflicts *found)
{
    return compare((struct comparison){.registry = true, .found = found}, reader, writer);
}

bool proto_keeps_numbers(const struct proto_message *newer, const struct proto_message *older,
                         struct schema_conflicts *found)
{
    return compare((struct comparison){.doubts = true, .found = found}, newer, older);
}

bool proto_keeps_meaning(const struct proto_message *reader, const struct proto_message *writer,
                         struct schema_conflicts *found)
{
    return compare((struct comparison){.doubts = true, .renames = true, .found = found}, reader,
                   writer);
}

bool proto_reuses_number(const struct proto_message *now, const struct proto_message *was,
                         const struct proto_message *older, struct schema_conflict *first)
{
    struct map inherited = {0};
    struct schema_conflicts found = {.item = first, .cap = 1};
    if (compare((struct comparison){.inherited = &inherited, .is_predecessor = true}, now, was))
        (void)compare((struct comparison){.inherited = &inherited, .found = &found}, now, older);
    map_free(&inherited);
    return found.n > 0;
}

bool proto_takes(const struct proto_message *newer, const struct proto_message *older,
                 struct schema_conflicts *found)
{
    return compare((struct comparison){.as_it_stands = true, .is_lossless = true, .found = found},
                   newer, older);
}

bool proto_keeps_values(const struct proto_message *reader, const struct proto_message *writer,
                        struct schema_conflicts *found)
{
    return compare((struct comparison){.is_lossless = true, .found = found}, reader, writer);
}
