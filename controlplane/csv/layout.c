#include "csv/layout.h"

#include "base/ascii_space.h"
#include "base/minmax.h"

enum { FIRST_ROW_NUMBER_MAX = 999 }; /* numbers that begin higher may be IDs */

/* ---- Rows ---- */

size_t layout_count_filled(const struct csv_reader *r)
{
    size_t n = 0;
    for (size_t i = 0; i < r->cells_n; i++)
        n += ascii_trim(r->cell[i]).n > 0;
    return n;
}

/* PostgreSQL's "\.", the Ctrl-Z of DOS, and the counts of psql and sqlcmd. */
static bool is_closing_line(struct slice line)
{
    if (slice_eq_str(line, "\\.") || slice_eq_str(line, "\x1a"))
        return true;
    if (!slice_take(&line, "(") || slice_take_int(&line, INT64_MAX) < 0 ||
        !slice_take(&line, " row"))
        return false;
    (void)slice_take(&line, "s");
    (void)slice_take(&line, " affected");
    return slice_eq_str(line, ")");
}

bool layout_row_is_filler(const struct csv_reader *r)
{
    struct slice first = ascii_trim(r->cell[0]);
    if (r->cells_n == 1 && (is_closing_line(first) || slice_starts(first, SLICE_LIT("# "))))
        return true;
    bool is_blank = true, has_rule = false;
    for (size_t i = 0; i < r->cells_n; i++) {
        struct slice cell = ascii_trim(r->cell[i]);
        is_blank &= cell.n == 0;
        has_rule |= cell.n > 1;
        while (slice_take(&cell, "-"))
            continue;
        if (cell.n > 0)
            return false;
    }
    return is_blank || has_rule;
}

/* ---- Titles ---- */

bool layout_title_is_unnamed(struct slice title)
{
    return slice_take(&title, "Unnamed: ") && slice_take_int(&title, INT32_MAX) >= 0 &&
           (title.n == 0 || title.p[0] == '.');
}

static bool is_lower_letter(uint8_t c)
{
    return c >= 'a' && c <= 'z';
}

static bool is_upper_letter(uint8_t c)
{
    return c >= 'A' && c <= 'Z';
}

static uint8_t in_case(uint8_t c, bool is_upper)
{
    if (!is_lower_letter(c) && !is_upper_letter(c))
        return c;
    return (uint8_t)(is_upper ? c & ~0x20 : c | 0x20);
}

struct name_style {
    char joint; /* between words, or 0 */
    bool upper_first, upper_initials, upper_rest;
};

static struct slice spell_in_style(struct slice title, struct name_style style, struct arena *a)
{
    uint8_t *out = arena_alloc(a, 2 * title.n + 1), before = '.';
    size_t n = 0;
    for (size_t i = 0; i < title.n; before = title.p[i++]) {
        uint8_t c = title.p[i];
        if (c == ' ' || c == '_' || c == '-')
            continue;
        bool begins_name = n == 0 || before == '.' || before == '/';
        bool begins_word = before == ' ' || before == '_' || before == '-' ||
                           (is_lower_letter(before) && is_upper_letter(c));
        if (begins_word && !begins_name && style.joint)
            out[n++] = (uint8_t)style.joint;
        bool is_upper = begins_word ? style.upper_initials : style.upper_rest;
        out[n++] = in_case(c, begins_name ? style.upper_first : is_upper);
    }
    return slice_of(out, n);
}

void layout_respell(struct slice title, struct arena *a, struct slice out[LAYOUT_SPELLINGS])
{
    static const struct name_style styles[LAYOUT_SPELLINGS] = {{' ', false, false, false},
                                                               {'_', false, false, false},
                                                               {0, false, true, false},
                                                               {0, true, true, false},
                                                               {'_', true, true, true}};
    for (size_t i = 0; i < LAYOUT_SPELLINGS; i++)
        out[i] = spell_in_style(title, styles[i], a);
}

/* ---- Row numbers ---- */

void layout_numbering_add(struct layout_numbering *n, struct slice cell)
{
    int64_t number = slice_to_int(cell, INT64_MAX);
    n->has_other_text |= number < 0 || (cell.n > 1 && cell.p[0] == '0');
    if (n->rows_n++ == 0)
        n->first = n->least = n->most = number;
    else
        n->is_unordered |= number <= n->last;
    n->last = number;
    n->least = min_i64(n->least, number);
    n->most = max_i64(n->most, number);
}

bool layout_numbers_rows(const struct layout_numbering *n)
{
    if (n->rows_n == 0 || n->has_other_text)
        return false;
    return n->is_unordered ? n->least <= 1 && n->most > n->least && n->most < n->least + n->rows_n
                           : n->first <= FIRST_ROW_NUMBER_MAX;
}
