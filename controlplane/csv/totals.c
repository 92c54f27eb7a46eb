#include "csv/totals.h"

#include "base/ascii_space.h"
#include "base/check.h"
#include "base/mem.h"
#include "csv/cell.h"
#include "csv/layout.h"

#include <math.h>
#include <stdlib.h>

/* Relative differences between a sum and its cell: that of floating point, and that of a sheet
 * which saves rounded numbers but adds the exact ones. */
#define EXACT_TOLERANCE   1e-12
#define ROUNDED_TOLERANCE 2e-3

enum { MARKS = 2 }; /* 1,234 is added both with a decimal point and with a decimal comma */

struct number {
    double by_mark[MARKS];
};

/* What the rows above the last one show of a column. */
struct column {
    struct number sum;
    uint64_t filled_n;
};

/* How the last row differs from those above it. */
struct evidence {
    uint64_t rows_n;                        /* above it, without subtotals */
    size_t texts_n, numbers_n;              /* its cells */
    size_t exact_sums_n, rounded_sums_n;    /* its numbers that are the sum of their column */
    size_t gaps_n;                          /* its empty cells, in columns that have no other */
    bool begins_with_gap, begins_with_word; /* such a cell; a cell that is only "Total" */
    bool has_word;                          /* also as in "Total 2026" */
};

/* ---- Cells ---- */

static bool is_total_word(struct slice text)
{
    /* Only ASCII is compared without regard to case. */
    static const char *const words[] = {"total",
                                        "totals",
                                        "grand total",
                                        "subtotal",
                                        "sub total",
                                        "sum",
                                        "sums",
                                        "overall",
                                        "average",
                                        "summe",
                                        "summen",
                                        "zwischensumme",
                                        "gesamt",
                                        "gesamtsumme",
                                        "insgesamt",
                                        "gesamtbetrag",
                                        "gesamtergebnis",
                                        "ergebnis",
                                        "somme",
                                        "totaux",
                                        "totale",
                                        "total général",
                                        "total general",
                                        "total geral",
                                        "totali",
                                        "totales",
                                        "suma",
                                        "soma",
                                        "somma",
                                        "totaal",
                                        "som",
                                        "eindtotaal",
                                        "summa",
                                        "totalt",
                                        "i alt",
                                        "yhteensä",
                                        "razem",
                                        "celkem",
                                        "összesen",
                                        "Összesen",
                                        "toplam",
                                        "итого",
                                        "Итого",
                                        "ИТОГО",
                                        "всего",
                                        "Всего",
                                        "合计",
                                        "总计",
                                        "合計",
                                        "総計",
                                        "합계",
                                        "Σ",
                                        "∑"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (slice_eq_nocase(text, slice_str(words[i])))
            return true;
    return false;
}

static bool is_total_label(struct slice cell)
{
    if (cell.n > 0 && cell.p[cell.n - 1] == ':')
        cell.n--;
    return is_total_word(ascii_trim(cell));
}

static bool has_total_word(struct slice cell)
{
    size_t start = 0;
    for (size_t i = 0; i <= cell.n; i++) {
        if (i < cell.n && !slice_find(SLICE_LIT(" :()*"), (char)cell.p[i]))
            continue;
        if (is_total_word(slice_of(cell.p + start, i - start)))
            return true;
        start = i + 1;
    }
    return is_total_label(cell);
}

/* The field's type does not matter, because amounts are also kept as strings. A text that only one
 * decimal mark can read has that value for both. */
static bool read_number(struct slice cell, struct bytes *scratch, struct number *out)
{
    static const struct csv_notation notations[MARKS] = {{.decimal_mark = '.'},
                                                         {.decimal_mark = ','}};
    bool is_number = false;
    for (size_t i = 0; i < MARKS; i++) {
        bytes_clear(scratch);
        if (cell_convert(cell, PLACE_NUMBER, &notations[i], scratch) == CELL_MISMATCH)
            continue;
        out->by_mark[i] = strtod(bytes_cstr(scratch), NULL);
        if (!is_number)
            out->by_mark[MARKS - 1 - i] = out->by_mark[i];
        is_number = true;
    }
    return is_number;
}

/* A column of zeros adds up in every row, and so shows nothing. */
static bool is_sum(struct number cell, struct number sum, double tolerance)
{
    for (size_t i = 0; i < MARKS; i++)
        if (fabs(cell.by_mark[i] - sum.by_mark[i]) < tolerance * fabs(cell.by_mark[i]))
            return true;
    return false;
}

/* ---- Rows ---- */

struct scan {
    struct csv_reader reader;
    size_t first_column, columns_n;
    struct column *column;
    struct arena arena;
    struct bytes scratch;
};

static bool next_row(struct scan *s)
{
    const char *why = NULL;
    arena_reset(&s->arena);
    return csv_reader_next(&s->reader, &s->arena, &why) == CSV_ROW;
}

static struct slice cell_at(const struct scan *s, size_t column)
{
    if (column >= s->reader.cells_n)
        return SLICE_LIT("");
    return ascii_trim(s->reader.cell[column]);
}

static struct slice first_filled_cell(const struct scan *s)
{
    for (size_t i = s->first_column; i < s->columns_n; i++)
        if (cell_at(s, i).n > 0)
            return cell_at(s, i);
    return SLICE_LIT("");
}

/* Notes, rules and repeated titles have none. */
static bool has_number(struct scan *s)
{
    struct number unused;
    for (size_t i = s->first_column; i < s->columns_n; i++)
        if (read_number(cell_at(s, i), &s->scratch, &unused))
            return !layout_row_is_filler(&s->reader);
    return false;
}

static void add_row(struct scan *s)
{
    for (size_t i = s->first_column; i < s->columns_n; i++) {
        struct column *column = &s->column[i];
        struct number number;
        column->filled_n += cell_at(s, i).n > 0;
        if (!read_number(cell_at(s, i), &s->scratch, &number))
            continue;
        for (size_t k = 0; k < MARKS; k++)
            column->sum.by_mark[k] += number.by_mark[k];
    }
}

static void compare_row(struct scan *s, struct evidence *e)
{
    e->begins_with_word = is_total_label(first_filled_cell(s));
    for (size_t i = s->first_column; i < s->columns_n; i++) {
        struct slice cell = cell_at(s, i);
        struct number number;
        if (cell.n == 0) {
            bool is_gap = s->column[i].filled_n == e->rows_n;
            e->begins_with_gap |= is_gap && e->texts_n + e->numbers_n == 0;
            e->gaps_n += is_gap;
        } else if (read_number(cell, &s->scratch, &number)) {
            e->numbers_n++;
            e->exact_sums_n += is_sum(number, s->column[i].sum, EXACT_TOLERANCE);
            e->rounded_sums_n += is_sum(number, s->column[i].sum, ROUNDED_TOLERANCE);
        } else {
            e->texts_n++;
            e->has_word |= has_total_word(cell);
        }
    }
}

/* No single sign suffices: a customer may be called Total, 30 may follow 10 and 20, and a record
 * may lack a field. */
static bool are_totals(const struct evidence *e)
{
    ASSERT(e->numbers_n > 0 && e->exact_sums_n <= e->rounded_sums_n);
    /* A single row is a record. Below one row, any repeated number is a sum. */
    if (e->rows_n == 0)
        return false;
    bool has_several_rows = e->rows_n > 1;

    /* "Total 2026,,150": a label, and a sum. */
    if (e->has_word && e->rounded_sums_n > 0 &&
        (has_several_rows || e->begins_with_word || e->gaps_n > 0))
        return true;
    /* "Total,,140": only a label and numbers, where records have more. It may add filtered rows. */
    if (e->begins_with_word && e->texts_n == 1 && e->gaps_n > 0)
        return true;
    /* ",,150": a sum, and nothing where every record begins. */
    if (e->begins_with_gap && e->exact_sums_n > 0 && (has_several_rows || e->gaps_n > 1))
        return e->texts_n == 0 || (has_several_rows && e->exact_sums_n > 1);
    /* "All,,12,150": every number is a sum, and the label is unknown or missing. The IDs 1, 2 and 3
     * also add up, so this needs three rows. */
    return e->rows_n > 2 && e->gaps_n > 0 && e->exact_sums_n == e->numbers_n &&
           (e->texts_n == 0 || (e->texts_n == 1 && e->exact_sums_n > 1));
}

/* The sums of a large file take time, so they are made only if are_totals could use them. */
static bool has_label_or_empty_cell(const struct scan *s)
{
    for (size_t i = s->first_column; i < s->columns_n; i++)
        if (cell_at(s, i).n == 0 || has_total_word(cell_at(s, i)))
            return true;
    return false;
}

static bool is_row_of_totals(struct scan *s, struct csv_reader start, uint64_t row)
{
    struct evidence e = {0};
    s->reader = start;
    while (next_row(s) && s->reader.row < row) {
        if (has_number(s) && !is_total_label(first_filled_cell(s))) {
            add_row(s);
            e.rows_n++;
        }
    }
    ASSERT(s->reader.row == row);
    compare_row(s, &e);
    return are_totals(&e);
}

uint64_t totals_find_row(struct csv_reader start, size_t first_column, size_t columns_n)
{
    ASSERT(first_column < columns_n);
    struct scan s = {.reader = start, .first_column = first_column, .columns_n = columns_n};
    struct csv_reader before = start, before_last = {0};
    uint64_t row = 0;
    s.column = mem_zalloc(columns_n, sizeof *s.column);
    for (; next_row(&s); before = s.reader) {
        if (has_number(&s)) {
            before_last = before;
            row = s.reader.row;
        }
    }
    s.reader = before_last;
    bool is_found =
        row > 0 && next_row(&s) && has_label_or_empty_cell(&s) && is_row_of_totals(&s, start, row);
    mem_free(s.column);
    arena_free(&s.arena);
    bytes_free(&s.scratch);
    return is_found ? row : 0;
}
