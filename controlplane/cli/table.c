#include "cli/table.h"

#include "base/arena.h"
#include "base/codec.h"
#include "cli/display.h"
#include "cli/terminal.h"

enum {
    GAP = 2,
    UNWRAPPED = 24,   /* a column up to this width is never wrapped: times, addresses, most names */
    PARAGRAPH = 32,   /* columns wider even when wrapped move below first */
    BELOW_INDENT = 4, /* of columns that continue below their row */
    LABEL_WIDTH = 15,
};

enum place { IN_ROW, BELOW, HIDDEN };

struct layout {
    struct slice title, *cell;
    size_t width, least;
    enum place place;
};

struct table {
    struct arena arena;
    struct layout *column;
    size_t n, rows, width;
};

static bool ends_with(const char *text, const char *end)
{
    size_t n = strlen(text), k = strlen(end);
    return n >= k && strcmp(text + n - k, end) == 0;
}

void table_cell(const cJSON *item, const char *path, struct bytes *out)
{
    const cJSON *v = output_member(item, path);
    double number = cJSON_IsNumber(v) ? v->valuedouble : -1;
    if (number >= 0 && ends_with(path, "_bytes"))
        display_size(number, out);
    else if (number >= 0 && ends_with(path, "_ms"))
        display_duration(number, out);
    else if (number >= 0 && (ends_with(path, "_s") || ends_with(path, "_seconds")))
        display_duration(number * 1000, out);
    else
        output_cell(item, path, out);
}

/* Removes the unit from a title, because each value is shown with its own. */
static struct slice title_of(struct table *t, const char *title)
{
    if (ends_with(title, "_MS"))
        return slice_of(title, strlen(title) - 3);
    if (ends_with(title, "_SECONDS"))
        return slice_str(arena_printf(&t->arena, "%.*s_TIME", (int)strlen(title) - 8, title));
    return slice_str(title);
}

/* A typical value may take three lines; a single long one must not displace its whole column. */
static void measure(const struct table *t, struct layout *k)
{
    size_t sum = 0;
    k->width = k->title.n;
    for (size_t row = 0; row < t->rows; row++) {
        size_t width = display_width(k->cell[row]);
        k->width = width > k->width ? width : k->width;
        sum += width;
    }
    size_t third = t->rows > 0 ? sum / t->rows / 3 : 0;
    k->least = k->width <= UNWRAPPED ? k->width : third > UNWRAPPED ? third : UNWRAPPED;
}

static void fill(struct table *t, size_t i, const struct slice *cell, const struct column *column)
{
    struct layout *k = &t->column[i];
    k->title = title_of(t, column->title);
    k->cell = arena_zalloc(&t->arena, t->rows, sizeof *k->cell);
    for (size_t row = 0; row < t->rows; row++)
        k->cell[row] = cell[row * t->n + i];
    measure(t, k);
}

/* ---- Layout ---- */

static size_t row_width(const struct table *t, bool least)
{
    size_t sum = 0;
    for (const struct layout *k = t->column; k < t->column + t->n; k++)
        if (k->place == IN_ROW)
            sum += (least ? k->least : k->width) + GAP;
    return sum - GAP;
}

static void drop_milliseconds(struct table *t, struct layout *k)
{
    enum { SECONDS = sizeof "2026-12-21T10:00:00" - 1, FULL = SECONDS + sizeof ".000Z" - 1 };
    int64_t ms;
    for (struct slice *cell = k->cell; cell < k->cell + t->rows; cell++)
        if (cell->n == FULL && cell->p[FULL - 1] == 'Z' && time_parse(*cell, &ms))
            *cell = slice_str(arena_printf(&t->arena, "%.*sZ", SECONDS, (const char *)cell->p));
    measure(t, k);
}

static bool is_blank(const struct table *t, const struct layout *k)
{
    for (size_t row = 0; row < t->rows; row++)
        if (!slice_eq_str(k->cell[row], "-"))
            return false;
    return true;
}

static void move_columns(struct table *t, const struct column *columns)
{
    for (size_t i = t->n - 1; i > 0 && row_width(t, false) > t->width; i--)
        if (is_blank(t, &t->column[i]))
            t->column[i].place = BELOW; /* missing values take no space there */
    /* UPDATED is not worth a second line for every row of a long list. */
    for (size_t i = t->n - 1; i > 0 && t->rows > 1 && row_width(t, false) > t->width; i--)
        if (strcmp(columns[i].title, "UPDATED") == 0)
            t->column[i].place = HIDDEN;
    for (size_t i = t->n - 1; i > 0 && row_width(t, true) > t->width; i--)
        if (t->column[i].place == IN_ROW && t->column[i].least > PARAGRAPH)
            t->column[i].place = BELOW;
    for (size_t i = t->n - 1; i > 0 && row_width(t, true) > t->width; i--)
        if (t->column[i].place == IN_ROW)
            t->column[i].place = BELOW;
}

static void fit(struct table *t, const struct column *columns)
{
    if (row_width(t, false) <= t->width)
        return;
    for (size_t i = 0; i < t->n; i++)
        drop_milliseconds(t, &t->column[i]);
    /* The first column names the row, so it stays whole unless it needs over half of the width. */
    struct layout *first = t->column;
    size_t half = t->width / 2 > UNWRAPPED ? t->width / 2 : UNWRAPPED;
    first->least = first->width < half ? first->width : half < t->width ? half : t->width;
    move_columns(t, columns);
    for (size_t width = row_width(t, false); width > t->width; width--) {
        struct layout *widest = first;
        for (struct layout *k = first + 1; k < first + t->n; k++)
            if (k->place == IN_ROW && k->width > k->least &&
                (widest == first || k->width >= widest->width))
                widest = k;
        widest->width--;
    }
}

/* ---- Printing ---- */

/* Prints one slice for each column, on as many lines as the longest needs. Consumes `rest`. */
static void print_cells(FILE *out, const struct table *t, struct slice *rest)
{
    for (bool more = true; more;) {
        size_t pad = 0;
        more = false;
        for (size_t i = 0; i < t->n; i++) {
            const struct layout *k = &t->column[i];
            if (k->place != IN_ROW)
                continue;
            struct slice line = display_line(&rest[i], k->width);
            size_t used = display_width(line);
            if (line.n > 0) {
                (void)fprintf(out, "%*s%.*s", (int)pad, "", SLICE_FMT(line));
                pad = 0;
            }
            pad += (used < k->width ? k->width - used : 0) + GAP;
            more |= rest[i].n > 0;
        }
        (void)fputc('\n', out);
    }
}

static void print_below(FILE *out, const struct table *t, size_t row)
{
    struct bytes text = {0};
    size_t used = 0;
    for (const struct layout *k = t->column; k < t->column + t->n; k++) {
        if (k->place != BELOW || slice_eq_str(k->cell[row], "-"))
            continue;
        size_t width = k->title.n + 2 + display_width(k->cell[row]);
        bool beside = text.n > 0 && BELOW_INDENT + used + GAP + width <= t->width;
        bytes_add_str(&text, beside ? "  " : text.n > 0 ? "\n" : "");
        bytes_printf(&text, "%.*s: %.*s", SLICE_FMT(k->title), SLICE_FMT(k->cell[row]));
        used = width + (beside ? used + GAP : 0);
    }
    if (text.n > 0) {
        (void)fprintf(out, "%*s", BELOW_INDENT, "");
        display_wrap(out, bytes_slice(&text), BELOW_INDENT, t->width);
    }
    bytes_free(&text);
}

void table_print(FILE *out, const struct slice *cell, size_t rows, const struct column *columns,
                 size_t n, size_t width)
{
    struct table t = {.n = n, .rows = rows, .width = width};
    arena_init(&t.arena, 0);
    t.column = arena_zalloc(&t.arena, n, sizeof *t.column);
    struct slice *cells = arena_zalloc(&t.arena, n, sizeof *cells);
    for (size_t i = 0; i < n; i++) {
        fill(&t, i, cell, &columns[i]);
        cells[i] = t.column[i].title;
    }
    fit(&t, columns);
    print_cells(out, &t, cells);
    for (size_t row = 0; row < t.rows; row++) {
        for (size_t i = 0; i < n; i++)
            cells[i] = t.column[i].cell[row];
        print_cells(out, &t, cells);
        print_below(out, &t, row);
    }
    for (size_t i = 0; i < n; i++)
        if (t.column[i].place == HIDDEN)
            display_wrap(out,
                         slice_str(arena_printf(&t.arena, "(Widen the terminal to see %s.)",
                                                columns[i].title)),
                         0, width);
    arena_free(&t.arena);
}

void table_fact(const char *label, const char *text)
{
    size_t width = terminal_columns(), indent = strlen(label) + 2;
    if (*text == '\0')
        return;
    indent = indent > LABEL_WIDTH ? indent : LABEL_WIDTH;
    if (width > 0 && width < indent + UNWRAPPED) {
        indent = GAP;
        (void)printf("%s:\n%*s", label, GAP, "");
    } else {
        (void)printf("%s:%*s", label, (int)(indent - strlen(label) - 1), "");
    }
    display_wrap(stdout, slice_str(text), indent, width > 0 ? width : SIZE_MAX);
}

void table_note(const char *fmt, ...)
{
    struct bytes text = {0};
    size_t width = terminal_columns();
    va_list ap;
    va_start(ap, fmt);
    bytes_vprintf(&text, fmt, ap);
    va_end(ap);
    if (width > 0)
        display_wrap(stdout, slice_str(bytes_cstr(&text)), 0, width);
    else
        (void)puts(bytes_cstr(&text));
    bytes_free(&text);
}
