#include "protobuf/meaning.h"

#include "base/renames.h"

#include <stdio.h>

enum { LETTERS_MAX = 128 };

struct slice meaning_type_name(const struct proto_field *f)
{
    struct slice name = f->message   ? f->message->name
                        : f->symbols ? f->symbols->name
                                     : slice_str(proto_type_names[f->type]);
    for (size_t i = name.n; i > 0; i--)
        if (name.p[i - 1] == '.')
            return slice_of(name.p + i, name.n - i);
    return name;
}

bool meaning_same_type(const struct proto_field *a, const struct proto_field *b)
{
    return a->type == b->type && a->repeated == b->repeated &&
           slice_eq(meaning_type_name(a), meaning_type_name(b));
}

/* ---- names ---- */

/* The name in lower case and without underscores. A very long name is returned unchanged. */
static struct slice letters(struct slice name, uint8_t out[LETTERS_MAX])
{
    size_t n = 0;
    if (name.n > LETTERS_MAX)
        return name;
    for (size_t i = 0; i < name.n; i++)
        if (name.p[i] != '_')
            out[n++] = name.p[i] | 0x20;
    return slice_of(out, n);
}

static bool ends_with(struct slice s, struct slice end)
{
    return s.n >= end.n && slice_eq(slice_of(s.p + s.n - end.n, end.n), end);
}

static bool same_letters(struct slice a, struct slice b)
{
    uint8_t one[LETTERS_MAX], other[LETTERS_MAX];
    return slice_eq(letters(a, one), letters(b, other));
}

/* b may be NULL. */
static bool resembles(const struct proto_field *a, const struct proto_field *b)
{
    return b && names_resemble(a->name, b->name);
}

bool meaning_is_retired(struct slice name, struct slice of)
{
    static const char *const marks[] = {"old", "legacy", "deprecated", "obsolete", "unused", "v1"};
    uint8_t one[LETTERS_MAX], other[LETTERS_MAX];
    name = letters(name, one);
    of = letters(of, other);
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
        struct slice mark = slice_str(marks[i]);
        if (name.n == of.n + mark.n && ((slice_starts(name, mark) && ends_with(name, of)) ||
                                        (slice_starts(name, of) && ends_with(name, mark))))
            return true;
    }
    return false;
}

static bool declares(const struct proto_message *m, struct slice name)
{
    uint32_t i = proto_find_name(m->by_name, m->by_name_n, name);
    return i != UINT32_MAX && slice_eq(m->field[i].name, name);
}

/* Is r a new name that its number does not explain? */
static bool is_new(struct meaning_pair in, const struct proto_field *r)
{
    return in.reader->n <= MEANING_FIELDS_MAX && in.writer->n <= MEANING_FIELDS_MAX &&
           !declares(in.writer, r->name) && !resembles(r, proto_field_at(in.writer, r->number));
}

/* Could r hold what w did, while the reader has nothing like w under w's name or number? */
static bool is_candidate(struct meaning_pair in, const struct proto_field *r,
                         const struct proto_field *w)
{
    return w->number != r->number && meaning_same_type(r, w) && !declares(in.reader, w->name) &&
           !resembles(w, proto_field_at(in.reader, w->number));
}

/* The evidence is the same name in another spelling, or a similar name if r has also taken the
 * number of a field that has moved or is gone. */
const struct proto_field *meaning_moved(struct meaning_pair in, const struct proto_field *r)
{
    const struct proto_field *displaced = proto_field_at(in.writer, r->number);
    for (uint32_t i = is_new(in, r) ? 0 : in.writer->n; i < in.writer->n; i++) {
        const struct proto_field *w = &in.writer->field[i];
        if (!is_candidate(in, r, w))
            continue;
        const struct proto_field *successor = proto_field_at(in.reader, w->number);
        if (same_letters(r->name, w->name) || slice_eq(r->json, w->json) ||
            (displaced && resembles(r, w) && (!successor || resembles(successor, displaced))))
            return w;
    }
    return NULL;
}

/* A reserved number shows that the field was removed on purpose. */
const struct proto_field *meaning_may_have_moved(struct meaning_pair in,
                                                 const struct proto_field *r)
{
    const struct proto_field *first = NULL;
    for (uint32_t i = is_new(in, r) ? 0 : in.writer->n; i < in.writer->n; i++) {
        const struct proto_field *w = &in.writer->field[i];
        if (!is_candidate(in, r, w))
            continue;
        if (resembles(r, w))
            return w;
        if (!first && !proto_in_ranges(in.reader->reserved, in.reader->reserved_n, w->number))
            first = w;
    }
    return first;
}

/* ---- defaults ---- */

/* Without a declared default, it is the first symbol, whose name has the lowest address. */
static const struct proto_symbol *default_symbol(const struct proto_field *f)
{
    const struct proto_enum *e = f->symbols;
    const struct proto_symbol *first = e->symbol;
    uint32_t named = f->standard.n ? proto_find_name(e->by_name, e->n, f->standard) : UINT32_MAX;
    if (named != UINT32_MAX)
        return &e->symbol[named];
    if (!e->closed && proto_symbol_at(e, 0))
        return proto_symbol_at(e, 0);
    for (uint32_t i = 1; i < e->n; i++)
        if (e->symbol[i].name.p < first->name.p)
            first = &e->symbol[i];
    return first;
}

struct slice meaning_default(const struct proto_field *f)
{
    if (f->symbols)
        return default_symbol(f)->name;
    if (f->standard.n)
        return f->standard;
    return slice_str(f->type == PROTO_STRING || f->type == PROTO_BYTES ? "\"\""
                     : f->type == PROTO_BOOL                           ? "false"
                                                                       : "0");
}

/* A descriptor has numbers in a normal form, so equal defaults have equal texts. */
static struct slice default_value(const struct proto_field *f, char out[16])
{
    if (f->symbols) {
        (void)snprintf(out, 16, "%d", (int)default_symbol(f)->number);
        return slice_str(out);
    }
    if (f->type == PROTO_BOOL)
        return slice_str(slice_eq_str(f->standard, "true") ? "1" : "0");
    return f->type == PROTO_STRING || f->type == PROTO_BYTES ? f->standard : meaning_default(f);
}

bool meaning_same_default(const struct proto_field *r, const struct proto_field *w)
{
    char one[16], other[16];
    if (r->repeated || w->repeated || w->required || r->message)
        return true;
    const struct proto_field *bytes = r->type == PROTO_BYTES ? r : w;
    if (r->type != w->type && r->standard.n && w->standard.n && slice_find(bytes->standard, '\\'))
        return true; /* only the default of bytes is escaped, so the texts cannot be compared */
    return slice_eq(default_value(r, one), default_value(w, other));
}

/* ---- places ---- */

/* "repeated Line lines = 3" */
static void put_field(const struct proto_field *f, char *out, size_t size)
{
    if (f->message && f->message->entry)
        (void)snprintf(out, size, "map<%.*s, %.*s> %.*s = %u",
                       SLICE_FMT(meaning_type_name(proto_field_at(f->message, 1))),
                       SLICE_FMT(meaning_type_name(proto_field_at(f->message, 2))),
                       SLICE_FMT(f->name), f->number);
    else
        (void)snprintf(out, size, "%s%.*s %.*s = %u",
                       f->repeated   ? "repeated "
                       : f->required ? "required "
                                     : "",
                       SLICE_FMT(meaning_type_name(f)), SLICE_FMT(f->name), f->number);
}

void meaning_put_place(const struct proto_message *m, const struct proto_field *f, char *path,
                       size_t path_size, char *text, size_t text_size)
{
    struct bytes place = {0};
    if (m)
        proto_place(m, f, &place);
    (void)snprintf(path, path_size, "%s", bytes_cstr(&place));
    if (f)
        put_field(f, text, text_size);
    bytes_free(&place);
}
