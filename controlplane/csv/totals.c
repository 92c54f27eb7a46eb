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
/* The absolute error of a sum that should be 0. */
#define ZERO_TOLERANCE 1e-6

enum {
    MARKS = 2,                /* 1,234 is added both with a decimal point and a decimal comma */
    UNMARKED_ROW_MAX = 10000, /* a later row is compared only if it has a label or an empty cell */
};

struct number {
    double by_mark[MARKS];
};

/* What the rows above the candidate show of a column. */
struct column {
    struct number sum;
    uint64_t filled_n, numbers_n;
};

/* How a candidate differs from the rows above it. */
struct evidence {
    uint64_t rows_n;                     /* above it, without subtotals */
    size_t texts_n, numbers_n;           /* its cells */
    size_t exact_sums_n, rounded_sums_n; /* its numbers that are the sum of their column */
    size_t empty_sums_n;                 /* see is_empty_sum */
    size_t gaps_n;                       /* its empty cells, in columns that have no other */
    bool begins_with_gap;
    bool begins_with_label, has_label; /* a cell that is only "Total" */
    bool begins_with_word, has_word;   /* also as in "Total 2026" */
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

static struct slice without_currency(struct slice cell)
{
    static const char *const signs[] = {"$", "€", "£", "¥", "₹"};
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++) {
        const struct slice sign = slice_str(signs[i]);
        if (slice_starts(cell, sign))
            return ascii_trim(slice_from(cell, sign.n));
        if (cell.n > sign.n && slice_eq(slice_from(cell, cell.n - sign.n), sign))
            return ascii_trim(slice_of(cell.p, cell.n - sign.n));
    }
    return cell;
}

/* The field's type does not matter, because amounts are also kept as strings. A text that only one
 * decimal mark can read has that value for both. */
static bool read_number(struct slice cell, struct bytes *scratch, struct number *out)
{
    static const struct csv_notation notations[MARKS] = {{.decimal_mark = '.'},
                                                         {.decimal_mark = ','}};
    bool is_number = false;
    cell = without_currency(cell);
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

/* The total of numbers that cancel out is 0, and that of a column of texts is their count. */
static bool is_empty_sum(struct number cell, const struct column *column, uint64_t rows_n)
{
    if (column->numbers_n == 0)
        return cell.by_mark[0] == (double)rows_n;
    return cell.by_mark[0] == 0 && fabs(column->sum.by_mark[0]) < ZERO_TOLERANCE;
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

/* Subtotals, rules and notes of a single cell are none. */
static bool is_record(struct scan *s)
{
    if (is_total_label(first_filled_cell(s)))
        return false;
    return has_number(s) ||
           (layout_count_filled(&s->reader) > 1 && !layout_row_is_filler(&s->reader));
}

static void add_row(struct scan *s)
{
    for (size_t i = s->first_column; i < s->columns_n; i++) {
        struct column *column = &s->column[i];
        struct number number;
        column->filled_n += cell_at(s, i).n > 0;
        if (!read_number(cell_at(s, i), &s->scratch, &number))
            continue;
        column->numbers_n++;
        for (size_t k = 0; k < MARKS; k++)
            column->sum.by_mark[k] += number.by_mark[k];
    }
}

static void compare_row(struct scan *s, struct evidence *e)
{
    e->begins_with_label = is_total_label(first_filled_cell(s));
    e->begins_with_word = has_total_word(first_filled_cell(s));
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
            e->empty_sums_n += is_empty_sum(number, &s->column[i], e->rows_n);
        } else {
            e->texts_n++;
            e->has_label |= is_total_label(cell);
            e->has_word |= has_total_word(cell);
        }
    }
}

/* Does it name itself a total, and have a sum? A word within a later cell, as in "Dim sum", does
 * not suffice if the row is otherwise like a record, because small numbers add up by chance. */
static bool has_label_and_sum(const struct evidence *e)
{
    if (e->begins_with_label && e->texts_n == 1 && e->empty_sums_n == e->numbers_n)
        return true;
    if (!e->has_word || e->rounded_sums_n == 0)
        return false;
    if (e->begins_with_label || e->gaps_n > 0)
        return true;
    if (e->rows_n == 1) /* any repeated number is a sum */
        return false;
    return e->begins_with_word || (e->has_label && e->texts_n == 1) ||
           e->rounded_sums_n == e->numbers_n;
}

/* No single sign suffices: a customer may be called Total, 30 may follow 10 and 20, and a record
 * may lack a field. */
static bool are_totals(const struct evidence *e)
{
    ASSERT(e->numbers_n > 0 && e->exact_sums_n <= e->rounded_sums_n);
    if (e->rows_n == 0) /* a single row is a record */
        return false;
    bool has_several_rows = e->rows_n > 1;

    /* "Total 2026,,150" */
    if (has_label_and_sum(e))
        return true;
    /* "Total,,140": only a label and numbers, where records have more. It may add filtered rows. */
    if (e->begins_with_label && e->texts_n == 1 && e->gaps_n > 0)
        return true;
    /* ",,150": a sum, and nothing where every record begins. */
    if (e->begins_with_gap && e->exact_sums_n > 0 && (has_several_rows || e->gaps_n > 1))
        return e->texts_n == 0 || (has_several_rows && e->exact_sums_n > 1);
    /* "All,,12,150": every number is a sum, and the label is unknown or missing. The IDs 1, 2 and 3
     * also add up, so this needs further signs. */
    if (!has_several_rows || e->exact_sums_n < e->numbers_n || e->texts_n > 1)
        return false;
    bool has_many_rows = e->rows_n > 2, has_several_sums = e->exact_sums_n > 1;
    if (e->texts_n == 0)
        return has_many_rows && e->gaps_n > 0;
    return has_several_sums && (has_many_rows || e->gaps_n > 0);
}

/* The sums of a large file take time, so they are made only for a row that stands out. */
static bool is_worth_sums(const struct scan *s)
{
    for (size_t i = s->first_column; i < s->columns_n; i++)
        if (cell_at(s, i).n == 0 || has_total_word(cell_at(s, i)))
            return true;
    return s->reader.row <= UNMARKED_ROW_MAX;
}

struct candidate {
    struct csv_reader before; /* its next row is the candidate */
    uint64_t row;             /* 0: there is none */
};

static bool is_row_of_totals(struct scan *s, struct csv_reader start, const struct candidate *c)
{
    struct evidence e = {0};
    s->reader = c->before;
    if (c->row == 0 || !next_row(s) || !is_worth_sums(s))
        return false;
    memset(s->column, 0, s->columns_n * sizeof *s->column);
    s->reader = start;
    while (next_row(s) && s->reader.row < c->row) {
        if (is_record(s)) {
            add_row(s);
            e.rows_n++;
        }
    }
    ASSERT(s->reader.row == c->row);
    compare_row(s, &e);
    return are_totals(&e);
}

uint64_t totals_find_row(struct csv_reader start, size_t first_column, size_t columns_n)
{
    ASSERT(first_column < columns_n);
    struct scan s = {.reader = start, .first_column = first_column, .columns_n = columns_n};
    struct candidate last = {0}, labelled = {0};
    s.column = mem_zalloc(columns_n, sizeof *s.column);
    for (struct csv_reader before = start; next_row(&s); before = s.reader) {
        if (!has_number(&s))
            continue;
        last = (struct candidate){before, s.reader.row};
        if (is_total_label(first_filled_cell(&s)))
            labelled = last;
    }
    uint64_t row = 0;
    if (is_row_of_totals(&s, start, &last))
        row = last.row;
    else if (labelled.row != last.row && is_row_of_totals(&s, start, &labelled))
        row = labelled.row;
    mem_free(s.column);
    arena_free(&s.arena);
    bytes_free(&s.scratch);
    return row;
}
