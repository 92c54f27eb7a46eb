#include "csv/reader.h"

#include "base/mem.h"

enum { PADDING_ROWS_MAX = 1000 }; /* that are examined to find the padding */

/* The cells that are not empty and lie on one side of a separator. */
struct side_count {
    size_t spaced_n, unspaced_n;
};

struct space_count {
    struct side_count before, after;
};

static bool is_line_end(uint8_t c)
{
    return c == '\n' || c == '\r';
}

static bool take_line_end(struct slice *s)
{
    return slice_take(s, "\r\n") || slice_take(s, "\n") || slice_take(s, "\r");
}

static bool is_separator(uint8_t c)
{
    return c == ',' || c == ';' || c == '\t';
}

/* A spreadsheet that saves the line again may quote it, or fill it with separators. */
static char take_declaration(struct slice *text)
{
    struct slice s = *text;
    bool is_quoted = slice_take(&s, "\"");
    if (s.n < 5 || !slice_eq_nocase(slice_of(s.p, 4), SLICE_LIT("sep=")))
        return 0;
    uint8_t separator = s.p[4];
    s = slice_from(s, 5);
    if (!separator || separator > '~' || separator == '"' || is_line_end(separator) ||
        (is_quoted && !slice_take(&s, "\"")))
        return 0;
    while (s.n > 0 && s.p[0] == separator)
        s = slice_from(s, 1);
    if (s.n > 0 && !take_line_end(&s))
        return 0;
    *text = s;
    return (char)separator;
}

/* Removes the lines that have only spaces from the start. */
static struct slice without_blank_lines(struct slice s)
{
    size_t start = 0;
    for (size_t i = 0; i < s.n && (s.p[i] == ' ' || is_line_end(s.p[i])); i++)
        start = is_line_end(s.p[i]) ? i + 1 : start;
    return slice_from(s, start);
}

/* Finds the separator outside quotes in the first row. Returns false if there are several. */
static bool find_separator(struct slice s, char *out)
{
    bool in_quotes = false, may_open = true;
    s = without_blank_lines(s);
    for (size_t i = 0; i < s.n && (in_quotes || !is_line_end(s.p[i])); i++) {
        uint8_t c = s.p[i];
        if (c == '"' && (in_quotes || may_open)) {
            in_quotes = !in_quotes;
            may_open = true; /* a doubled quote closes and opens */
        } else if (!in_quotes && c != ' ') {
            may_open = is_separator(c);
            if (may_open && *out && *out != (char)c)
                return false;
            if (may_open)
                *out = (char)c;
        }
    }
    return true;
}

int csv_reader_open(struct csv_reader *r, struct slice text, char separator, struct err *err)
{
    *r = (struct csv_reader){.rest = text, .cell = mem_zalloc(CSV_COLUMNS_MAX, sizeof *r->cell)};
    r->separator = take_declaration(&r->rest);
    if (separator)
        r->separator = separator;
    r->is_separator_stated = r->separator != 0;
    if (r->separator || find_separator(r->rest, &r->separator))
        return 0;
    return err_set(err, ERR_INVALID,
                   "the first row has more than one of comma, semicolon and tab; state which "
                   "separates the columns with --separator");
}

void csv_reader_close(struct csv_reader *r)
{
    mem_free(r->cell);
    r->cell = NULL;
}

static bool ends_cell(const struct csv_reader *r, uint8_t c)
{
    return is_line_end(c) || (r->separator && (char)c == r->separator);
}

static struct slice undouble_quotes(struct slice s, struct arena *a)
{
    uint8_t *out = arena_alloc(a, s.n);
    size_t n = 0;
    for (size_t i = 0; i < s.n; i += s.p[i] == '"' ? 2 : 1)
        out[n++] = s.p[i];
    return slice_of(out, n);
}

static void count_side(struct side_count *side, bool is_spaced)
{
    side->spaced_n += is_spaced;
    side->unspaced_n += !is_spaced;
}

/* Returns NULL, or why the cell is malformed. */
static const char *take_cell(struct csv_reader *r, struct arena *a, struct slice *cell)
{
    struct slice s = r->rest;
    size_t n = 0;
    while (r->padding.after && r->cells_n > 0 && slice_take(&s, " "))
        continue;
    if (!slice_take(&s, "\"")) {
        while (n < s.n && !ends_cell(r, s.p[n]))
            n++;
        *cell = slice_of(s.p, n);
        r->rest = slice_from(s, n);
        while (r->padding.before && cell->n > 0 && cell->p[cell->n - 1] == ' ')
            cell->n--;
        return NULL;
    }
    while (n < s.n && (s.p[n] != '"' || (n + 1 < s.n && s.p[n + 1] == '"')))
        n += s.p[n] == '"' ? 2 : 1;
    if (n == s.n)
        return "begins with a quote that is never closed";
    size_t end = n + 1;
    while (end < s.n && s.p[end] == ' ' && !ends_cell(r, ' '))
        end++;
    if (end < s.n && !ends_cell(r, s.p[end]))
        return "has text after its closing quote; a quote inside a cell must be doubled";
    *cell = slice_of(s.p, n);
    if (slice_find(*cell, '"'))
        *cell = undouble_quotes(*cell, a);
    r->rest = slice_from(s, end);
    return NULL;
}

static const char *take_row(struct csv_reader *r, struct arena *a, bool *is_empty,
                            struct space_count *count)
{
    r->row++;
    r->cells_n = 0;
    while (r->cells_n < CSV_COLUMNS_MAX) {
        const uint8_t *start = r->rest.p;
        const char *why = take_cell(r, a, &r->cell[r->cells_n]);
        if (why)
            return why;
        bool is_filled = r->cell[r->cells_n++].n > 0;
        *is_empty &= !is_filled;
        if (is_filled && r->cells_n > 1)
            count_side(&count->after, start[0] == ' ');
        if (r->rest.n == 0 || take_line_end(&r->rest))
            return NULL;
        if (is_filled)
            count_side(&count->before, r->rest.p[-1] == ' ');
        r->rest = slice_from(r->rest, 1);
    }
    return "exceeds the limit of 4096 columns";
}

static enum csv_step next_row(struct csv_reader *r, struct arena *a, const char **why,
                              struct space_count *count)
{
    while (r->rest.n > 0) {
        bool is_empty = true;
        *why = take_row(r, a, &is_empty, count);
        if (*why) {
            r->rest = SLICE_NULL;
            return CSV_MALFORMED;
        }
        if (!is_empty)
            return CSV_ROW;
    }
    return CSV_END;
}

enum csv_step csv_reader_next(struct csv_reader *r, struct arena *a, const char **why)
{
    return next_row(r, a, why, &(struct space_count){0});
}

/* A title never begins or ends with a space of its own, but a single value may. */
static bool is_padded(struct side_count titles, struct side_count rows)
{
    return (titles.spaced_n > 0 && titles.unspaced_n == 0) ||
           (rows.spaced_n > 1 && rows.unspaced_n == 0);
}

static struct csv_padding find_padding(struct csv_reader r)
{
    struct space_count titles = {0}, rows = {0};
    struct arena a = {0};
    const char *why = NULL;
    if (r.separator == ' ')
        return (struct csv_padding){0};
    r.padding = (struct csv_padding){.before = true, .after = true};
    enum csv_step step = next_row(&r, &a, &why, &titles);
    for (size_t n = 0; step == CSV_ROW && n < PADDING_ROWS_MAX; n++) {
        arena_reset(&a);
        step = next_row(&r, &a, &why, &rows);
    }
    arena_free(&a);
    return (struct csv_padding){.before = is_padded(titles.before, rows.before),
                                .after = is_padded(titles.after, rows.after)};
}

enum csv_step csv_reader_titles(struct csv_reader *r, struct arena *a, const char **why)
{
    r->padding = find_padding(*r);
    return csv_reader_next(r, a, why);
}
