#include "cli/erasure/erasure.h"

#include "base/codec.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/text_encoding.h"
#include "documents/text.h"
#include "policy/masks/erasure_digest.h"

#define HOW_TO_QUOTE "in double quotes, and double any that it contains"

/* The size of the space or invisible formatting character that the text begins with, or 0. Files
 * that were concatenated can have a byte order mark on any line. */
static size_t space_size(struct slice s)
{
    static const uint16_t spaces[][2] = {
        {0x09, 0x0d},     {0x20, 0x20},     {0x85, 0x85},     {0xa0, 0xa0},     {0x1680, 0x1680},
        {0x2000, 0x200f}, {0x2028, 0x202f}, {0x205f, 0x2069}, {0x3000, 0x3000}, {0xfeff, 0xfeff},
    };
    size_t n = s.n == 0 ? 0 : s.p[0] < 0x80 ? 1 : utf8_sequence(s.p, s.p + s.n);
    if (n == 0 || n > 3)
        return 0;
    uint32_t c = s.p[0] & (n == 1 ? 0x7fU : n == 2 ? 0x1fU : 0x0fU);
    for (size_t i = 1; i < n; i++)
        c = c << 6 | (s.p[i] & 0x3fU);
    for (size_t i = 0; i < sizeof spaces / sizeof *spaces; i++)
        if (c >= spaces[i][0] && c <= spaces[i][1])
            return n;
    return 0;
}

static struct slice trim_spaces(struct slice s)
{
    size_t end = 0;
    for (size_t n; (n = space_size(s)) > 0;)
        s = slice_from(s, n);
    for (size_t at = 0; at < s.n;) {
        size_t n = space_size(slice_from(s, at));
        at += n > 0 ? n : 1;
        end = n > 0 ? end : at;
    }
    return slice_of(s.p, end);
}

/* Moves *s past the closing quote, and writes the text before it to `out`, which may be at s->p.
 * Returns SLICE_NULL if there is no closing quote. */
static struct slice take_quoted(struct slice *s, uint8_t *out)
{
    for (size_t n = 0; s->n > 0; *s = slice_from(*s, 1)) {
        if (slice_take(s, "\"") && (s->n == 0 || s->p[0] != '"'))
            return slice_of(out, n);
        out[n++] = s->p[0];
    }
    return SLICE_NULL;
}

static bool has_only_empty_columns(struct slice rest, struct slice separators)
{
    bool is_in_column = false;
    while (rest.n > 0) {
        bool is_separator = slice_find(separators, (char)rest.p[0]) != NULL;
        size_t n = is_separator ? 1 : space_size(rest);
        if (n == 0 && !(is_in_column && slice_starts(rest, SLICE_LIT("\"\""))))
            return false;
        is_in_column |= is_separator;
        rest = slice_from(rest, n > 0 ? n : 2);
    }
    return true;
}

/* Would a spreadsheet take the text for a number or a formula, unless an apostrophe precedes it? */
static bool needs_apostrophe(struct slice s)
{
    size_t n = 0;
    while (n < s.n && slice_find(SLICE_LIT("0123456789.-"), (char)s.p[n]))
        n++;
    return s.n > 0 && (n == s.n || slice_find(SLICE_LIT("=+-@"), (char)s.p[0]));
}

/* Removes what keeps a spreadsheet from converting a cell: ="007" and '007 both stand for 007. */
static struct slice cell_text(struct slice cell)
{
    struct slice text = cell;
    if (slice_take(&text, "=\"") && text.n > 0 && slice_find(text, '"') == text.p + text.n - 1)
        return trim_spaces(slice_of(text.p, text.n - 1));
    text = cell;
    return slice_take(&text, "'") && needs_apostrophe(text) ? text : cell;
}

/* Reads the first column of a line, which it may overwrite. Returns what is wrong, or NULL.
 * *padded receives a quoted ID with the spaces around it, if it has any. */
static const char *read_line(uint8_t *line, size_t size, struct slice separators, struct slice *id,
                             struct slice *padded)
{
    struct slice rest = trim_spaces(slice_of(line, size));
    bool is_quoted = slice_take(&rest, "\"") || slice_take(&rest, "=\"");
    size_t n = 0;
    if (is_quoted) {
        *id = take_quoted(&rest, line);
        if (!id->p)
            return "the closing quote is missing; an ID cannot have several lines";
    } else {
        while (n < rest.n && !slice_find(separators, (char)rest.p[n]))
            n++;
        *id = slice_of(rest.p, n);
        rest = slice_from(rest, n);
    }
    *padded = is_quoted && trim_spaces(*id).n < id->n ? *id : SLICE_NULL;
    *id = cell_text(trim_spaces(*id));
    if (!has_only_empty_columns(rest, separators))
        return "the line seems to have several columns: save only the column of IDs. If an ID "
               "contains a comma, a semicolon, a tab or a quote, put it " HOW_TO_QUOTE;
    if (!is_quoted && slice_starts(*id, SLICE_LIT("'")))
        return "the line begins with an apostrophe: remove it, or if it is part of the ID, put the "
               "ID " HOW_TO_QUOTE;
    return NULL;
}

/* The line "sep=;" names the only separator. */
static bool read_separator(struct slice line, struct slice *separators)
{
    (void)slice_take(&line, "\"");
    if (line.n < strlen("sep=;") || !slice_eq_nocase(slice_of(line.p, 4), SLICE_LIT("sep=")))
        return false;
    struct slice named = slice_of(line.p + 4, 1), rest = slice_from(line, 5);
    (void)slice_take(&rest, "\"");
    if (!slice_find(SLICE_LIT(",;\t|:"), (char)named.p[0]) || !has_only_empty_columns(rest, named))
        return false;
    *separators = named;
    return true;
}

static void add_new_id(struct subjects_file *f, struct map *seen, struct slice id)
{
    if (id.n == 0 || map_put(seen, id, f))
        return;
    MEM_ROOM(f->id, f->n, f->cap, 64);
    f->id[f->n++] = id;
}

static int add_ids(struct subjects_file *f, const char *name, struct map *seen, struct err *err)
{
    struct slice text = bytes_slice(&f->text), separators = SLICE_LIT(",;\t"), id, padded;
    for (size_t from = 0, at = 0; from < text.n; from = ++at) {
        while (at < text.n && text.p[at] != '\n' && text.p[at] != '\r')
            at++;
        if (from == 0 && read_separator(slice_of(text.p, at), &separators))
            continue;
        const char *why = read_line(f->text.p + from, at - from, separators, &id, &padded);
        if (why)
            return err_set(err, ERR_INVALID, "%s:%zu: %s", name, text_line(text, from), why);
        if (id.n > ERASURE_SUBJECT_MAX_BYTES || padded.n > ERASURE_SUBJECT_MAX_BYTES)
            return err_set(err, ERR_INVALID,
                           "%s:%zu: an ID has at most %d bytes; put one on each line", name,
                           text_line(text, from), ERASURE_SUBJECT_MAX_BYTES);
        add_new_id(f, seen, id);
        if (id.n > 0) /* the spaces may be an accident, or the padding of a CHAR column */
            add_new_id(f, seen, padded);
    }
    return 0;
}

int subjects_file_parse(struct subjects_file *f, const char *name, struct err *err)
{
    struct map seen;
    map_init(&seen, 0);
    int rc = text_decode(name, &f->text, err);
    if (rc == 0)
        rc = add_ids(f, name, &seen, err);
    map_free(&seen);
    if (rc == 0 && f->n == 0)
        return err_set(err, ERR_INVALID, "%s has no ID", name);
    if (rc == 0 && f->n > ERASURE_PEOPLE_MAX)
        return err_set(err, ERR_LIMIT,
                       "%s has %zu different IDs, and one erasure can have %d: split the file",
                       name, f->n, ERASURE_PEOPLE_MAX);
    return rc;
}

void subjects_file_free(struct subjects_file *f)
{
    bytes_free(&f->text);
    mem_free(f->id);
    *f = (struct subjects_file){0};
}
