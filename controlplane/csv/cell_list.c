/* Lists of plain values as PostgreSQL and Python print them: {a,"b c"} and ['a', 'b c']. */
#include "csv/cell.h"

#include "base/ascii_space.h"

struct list_syntax {
    const char *open, *close, *quotes, *null;
    bool has_bare_text;
};

static bool take_quoted_item(struct slice *s, struct bytes *item)
{
    for (size_t i = 1; i < s->n; i++) {
        if (s->p[i] == s->p[0]) {
            *s = slice_from(*s, i + 1);
            return true;
        }
        if (s->p[i] == '\\' && (++i == s->n || !slice_find(SLICE_LIT("\\\"'"), (char)s->p[i])))
            return false;
        bytes_add_u8(item, s->p[i]);
    }
    return false;
}

static struct slice take_bare_item(struct slice *s)
{
    size_t n = 0;
    while (n < s->n && !slice_find(SLICE_LIT(",{}[]\"\\"), (char)s->p[n]))
        n++;
    struct slice item = ascii_trim(slice_of(s->p, n));
    *s = slice_from(*s, n);
    return item;
}

static enum cell_status put_list_item(struct slice *s, const struct list_syntax *syntax,
                                      unsigned kinds, const struct csv_notation *notation,
                                      struct bytes *out)
{
    *s = ascii_trim(*s);
    if (s->n > 0 && slice_find(slice_str(syntax->quotes), (char)s->p[0])) {
        struct bytes item = {0};
        enum cell_status status = take_quoted_item(s, &item)
                                      ? cell_convert(bytes_slice(&item), kinds, notation, out)
                                      : CELL_MISMATCH;
        bytes_free(&item);
        *s = ascii_trim(*s);
        return status;
    }
    struct slice item = take_bare_item(s);
    if (slice_eq_str(item, syntax->null)) {
        bytes_add_str(out, "null");
        return kinds & PLACE_NULL ? CELL_OK : CELL_MISMATCH;
    }
    kinds &= syntax->has_bare_text ? ~0U : ~(unsigned)PLACE_TEXT;
    return item.n > 0 ? cell_convert(item, kinds, notation, out) : CELL_MISMATCH;
}

enum cell_status cell_convert_list(struct slice text, unsigned item_kinds,
                                   const struct csv_notation *notation, struct bytes *out)
{
    static const struct list_syntax postgresql = {"{", "}", "\"", "NULL", true},
                                    python = {"[", "]", "'\"", "None", false};
    struct csv_notation with_points = *notation;
    enum cell_status status = CELL_OK;
    size_t before = out->n;
    with_points.decimal_mark = '.';
    text = ascii_trim(text);
    const struct list_syntax *syntax = slice_starts(text, SLICE_LIT("{")) ? &postgresql : &python;
    if (!slice_take(&text, syntax->open))
        return CELL_MISMATCH;
    bytes_add_u8(out, '[');
    for (size_t n = 0; status == CELL_OK && !slice_eq_str(text, syntax->close); n++) {
        bytes_add_str(out, n > 0 ? "," : "");
        status = n == 0 || slice_take(&text, ",")
                     ? put_list_item(&text, syntax, item_kinds, &with_points, out)
                     : CELL_MISMATCH;
    }
    bytes_add_u8(out, ']');
    if (status == CELL_MISMATCH)
        out->n = before;
    return status;
}
