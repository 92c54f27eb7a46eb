#include "csv/sheet.h"

#include "base/ascii_space.h"
#include "base/field_path.h"
#include "base/json.h"
#include "base/map.h"
#include "csv/layout.h"
#include "csv/totals.h"

#include <inttypes.h>

#define NO_COLUMN SIZE_MAX

enum {
    QUOTED_MAX_BYTES = 40,
    LETTERS = 26,
    HEADING_ROWS_MAX = 20, /* above the titles */
    INDEX_COLUMNS_MAX = 4,
};

/* The columns as a tree. A field has either a column or parts. */
struct sheet_field {
    struct slice name;
    struct value_place place;
    size_t column; /* for a field with parts, that of the first */
    bool is_array;
    unsigned item_kinds;              /* of a column that holds whole lists */
    struct sheet_field *parts, *next; /* items are in the order of their numbers */
    struct sheet_findings *findings;  /* of a column, if there is no schema */
};

/* What the cells of a field show. The columns of a field in all items of a list share them. */
struct sheet_findings {
    unsigned kinds;
    struct slice example; /* a cell that is not empty, if there is one */
};

struct title_path {
    struct slice step[PLACE_DEPTH_MAX];
    size_t n;
};

/* ---- Problems ---- */

static void put_excerpt(struct slice text, struct bytes *out)
{
    size_t n = text.n < QUOTED_MAX_BYTES ? text.n : QUOTED_MAX_BYTES;
    while (n > 0 && n < text.n && (text.p[n] & 0xc0) == 0x80)
        n--;
    for (size_t i = 0; i < n; i++)
        bytes_add_u8(out, text.p[i] < ' ' || text.p[i] == 0x7f ? ' ' : text.p[i]);
    bytes_add_str(out, n < text.n ? "..." : "");
}

static void put_column(const struct sheet *s, size_t column, struct bytes *out)
{
    uint8_t letter[16];
    size_t at = sizeof letter;
    for (size_t rest = column + 1; rest > 0; rest = (rest - 1) / LETTERS)
        letter[--at] = (uint8_t)('A' + (rest - 1) % LETTERS);
    bytes_add_str(out, "column ");
    bytes_add(out, letter + at, sizeof letter - at);
    if (column < s->columns_n && s->title[column].n > 0) {
        bytes_add_str(out, " (");
        put_excerpt(s->title[column], out);
        bytes_add_u8(out, ')');
    }
}

static void add_problem(struct sheet *s, size_t column, const char *why)
{
    if (s->problems_n++ >= SHEET_PROBLEMS_MAX)
        return;
    bytes_printf(&s->problems, "row %" PRIu64 "%s", s->reader.row ? s->reader.row : 1,
                 column == NO_COLUMN ? "" : ", ");
    if (column != NO_COLUMN)
        put_column(s, column, &s->problems);
    bytes_printf(&s->problems, ": %s\n", why);
}

static struct sheet_field *find_part(const struct sheet_field *parent, struct slice name)
{
    struct sheet_field *f = parent->parts;
    while (f && !slice_eq(f->name, name))
        f = f->next;
    return f;
}

static size_t find_column(const struct sheet *s, struct slice pointer)
{
    const struct sheet_field *f = s->root;
    struct arena a = {0};
    while (f && f->parts && pointer.n > 0) {
        struct slice step = field_path_step(pointer);
        f = find_part(f, field_path_unescape(slice_from(step, 1), arena_alloc(&a, step.n)));
        pointer = slice_from(pointer, step.n);
    }
    arena_free(&a);
    return f && !f->parts ? f->column : NO_COLUMN;
}

bool sheet_name_column(const struct sheet *s, struct slice pointer, struct bytes *out)
{
    size_t column = find_column(s, pointer);
    if (column != NO_COLUMN)
        put_column(s, column, out);
    return column != NO_COLUMN;
}

void sheet_reject(struct sheet *s, const char *pointer, const char *why)
{
    size_t column = find_column(s, slice_str(pointer));
    if (column == NO_COLUMN && pointer[0])
        why = arena_printf(&s->row_arena, "%s: %s", pointer, why);
    add_problem(s, column, why);
}

/* ---- The first row ---- */

static bool add_step(struct title_path *path, struct slice step)
{
    if (!step.p || path->n == PLACE_DEPTH_MAX)
        return false;
    path->step[path->n++] = step;
    return true;
}

static bool split_pointer(struct slice title, struct arena *a, struct title_path *out)
{
    while (title.n > 0) {
        struct slice step = field_path_step(title);
        if (!add_step(out, field_path_unescape(slice_from(step, 1), arena_alloc(a, step.n))))
            return false;
        title = slice_from(title, step.n);
    }
    return true;
}

static bool split_title(struct slice title, struct arena *a, struct title_path *out)
{
    if (title.p[0] == '/')
        return split_pointer(title, a, out);
    do {
        size_t n = 0;
        while (n < title.n && title.p[n] != '.' && title.p[n] != '[')
            n++;
        if (n == 0 || ascii_trim(slice_of(title.p, n)).n != n ||
            !add_step(out, slice_of(title.p, n)))
            return false;
        title = slice_from(title, n);
        while (slice_take(&title, "[")) {
            struct slice index = title;
            bool is_number = slice_take_int(&title, INT32_MAX) >= 0;
            index.n -= title.n;
            if (!is_number || !slice_take(&title, "]") || !add_step(out, index))
                return false;
        }
    } while (slice_take(&title, "."));
    return title.n == 0;
}

static struct value_place find_place(const struct sheet *s, const struct title_path *path, size_t n)
{
    if (s->schema.find)
        return s->schema.find(s->schema.arg, (struct place_path){path->step, n});
    if (n == path->n)
        return (struct value_place){PLACE_TEXT, false};
    bool has_items = n > 0 && place_step_index(path->step[n]) >= 0;
    return (struct value_place){has_items ? PLACE_ARRAY : PLACE_OBJECT, false};
}

/* A field whose own name has a dot takes precedence over a nested one. */
static struct title_path read_title(struct sheet *s, struct slice title, bool may_nest)
{
    struct title_path whole = {.step = {title}, .n = 1}, nested = {0};
    if (!may_nest || (s->schema.find && find_place(s, &whole, 1).kinds))
        return whole;
    return split_title(title, &s->arena, &nested) ? nested : whole;
}

static struct sheet_field *add_part(struct sheet *s, struct sheet_field *parent, struct slice name)
{
    struct sheet_field *f = arena_zalloc(&s->arena, 1, sizeof *f), **at = &parent->parts;
    while (*at && (!parent->is_array || place_step_index((*at)->name) < place_step_index(name)))
        at = &(*at)->next;
    *f = (struct sheet_field){.name = name, .next = *at};
    return *at = f;
}

/* Finds the field that differs from the title only in case and in how its words are joined. */
static bool find_respelled(struct sheet *s, struct slice title, struct title_path *out)
{
    struct slice spelling[LAYOUT_SPELLINGS], found = SLICE_NULL;
    layout_respell(title, &s->arena, spelling);
    for (size_t i = 0; i < LAYOUT_SPELLINGS; i++) {
        if (spelling[i].n == 0 || slice_eq(spelling[i], found))
            continue;
        struct title_path path = read_title(s, spelling[i], true);
        if (!find_place(s, &path, path.n).kinds)
            continue;
        if (found.n > 0)
            return false;
        found = spelling[i];
        *out = path;
    }
    return found.n > 0;
}

/* Returns NULL, or why the column cannot be used. */
static const char *add_column(struct sheet *s, size_t column, bool may_nest)
{
    struct title_path path = read_title(s, s->title[column], may_nest);
    struct sheet_field *f = s->root;
    if (!find_place(s, &path, path.n).kinds && !find_respelled(s, s->title[column], &path))
        return layout_title_is_unnamed(s->title[column])
                   ? NULL
                   : "the contract's schema has no such field; rename or remove the column";
    for (size_t i = 0; i < path.n; i++) {
        struct sheet_field *part = find_part(f, path.step[i]);
        bool is_item =
            i > 0 && (f->place.kinds & PLACE_ARRAY) && place_step_index(path.step[i]) >= 0;
        if ((f->parts && f->is_array != is_item) || (part && (!part->parts || i + 1 == path.n)))
            return "another column has the same field, or a part of it";
        f->is_array = is_item;
        if (!part) {
            part = add_part(s, f, path.step[i]);
            part->column = column;
            part->place = find_place(s, &path, i + 1);
        }
        f = part;
    }
    s->leaf[column] = f;
    if ((f->place.kinds & PLACE_ARRAY) && add_step(&path, SLICE_LIT("0")))
        f->item_kinds = find_place(s, &path, path.n).kinds;
    return NULL;
}

/* Items may be numbered from 0 or from 1. */
static void check_numbering(struct sheet *s, const struct sheet_field *f)
{
    int64_t last = -1;
    for (const struct sheet_field *part = f->parts; part; part = part->next) {
        int64_t index = place_step_index(part->name);
        if (f->is_array && index != last + 1 && !(last < 0 && index == 1))
            add_problem(s, part->column, "the columns of a list must be numbered without gaps");
        last = index;
        check_numbering(s, part);
    }
}

static void add_columns(struct sheet *s, bool may_nest)
{
    s->problems_n = 0;
    bytes_clear(&s->problems);
    s->root = arena_zalloc(&s->arena, 1, sizeof *s->root);
    s->root->column = NO_COLUMN;
    s->leaf =
        (struct sheet_field **)arena_zalloc(&s->arena, s->columns_n, sizeof(struct sheet_field *));
    for (size_t i = 0; i < s->columns_n; i++) {
        const char *why = s->title[i].n > 0 ? add_column(s, i, may_nest) : NULL;
        if (why)
            add_problem(s, i, why);
    }
    check_numbering(s, s->root);
}

static enum csv_step read_row(struct sheet *s, bool may_be_titles)
{
    const char *why = NULL;
    arena_reset(&s->row_arena);
    enum csv_step step = may_be_titles ? csv_reader_titles(&s->reader, &s->row_arena, &why)
                                       : csv_reader_next(&s->reader, &s->row_arena, &why);
    if (step == CSV_MALFORMED)
        add_problem(s, s->reader.cells_n, why);
    return step;
}

/* Takes the reader's row for the titles. */
static bool take_titles(struct sheet *s)
{
    s->start = s->reader;
    s->columns_n = s->reader.cells_n;
    s->title = arena_zalloc(&s->arena, s->columns_n, sizeof *s->title);
    for (size_t i = 0; i < s->columns_n; i++)
        s->title[i] = arena_copy(&s->arena, ascii_trim(s->reader.cell[i]));
    add_columns(s, true);
    if (s->problems_n > 0 && !s->schema.find)
        add_columns(s, false);
    return s->problems_n == 0;
}

static bool read_first_row(struct sheet *s)
{
    enum csv_step step;
    while ((step = read_row(s, true)) == CSV_ROW && layout_count_filled(&s->reader) == 0)
        continue;
    if (step == CSV_END)
        add_problem(s, NO_COLUMN, "the input is empty; its first row must name the columns");
    return step == CSV_ROW && take_titles(s);
}

/* Looks for a row that names several of the schema's fields and nothing else. Rows above it must be
 * comments or have fewer cells, so that no record is taken for a heading. */
static bool find_titles(struct sheet *s)
{
    size_t widest = 0;
    for (size_t n = 0; n <= HEADING_ROWS_MAX && read_row(s, true) == CSV_ROW; n++) {
        size_t filled = layout_count_filled(&s->reader);
        if (filled > 1 && filled > widest && take_titles(s)) {
            if (widest > 0)
                bytes_printf(&s->notes,
                             "row %" PRIu64
                             " names the columns, so the rows above it are ignored\n",
                             s->reader.row);
            return true;
        }
        filled = slice_starts(s->reader.cell[0], SLICE_LIT("#")) ? 1 : filled;
        widest = filled > widest ? filled : widest;
    }
    return false;
}

/* Tries each separator. If none gives titles, the problems of the first row stay. */
static bool search_titles(struct sheet *s, struct csv_reader top)
{
    struct bytes problems = s->problems;
    uint64_t problems_n = s->problems_n;
    const char stated[] = {top.separator, '\0'};
    bool is_found = false;
    s->problems = (struct bytes){0};
    for (const char *c = top.is_separator_stated ? stated : ",;\t|"; *c && !is_found; c++) {
        s->reader = top;
        s->reader.separator = *c;
        is_found = find_titles(s);
    }
    bytes_free(&s->problems);
    s->problems = problems;
    s->problems_n = is_found ? 0 : problems_n;
    if (is_found)
        bytes_clear(&s->problems);
    return is_found;
}

static bool repeats_titles(const struct sheet *s)
{
    for (size_t i = 0; i < s->columns_n && i < s->reader.cells_n; i++)
        if (!slice_eq(ascii_trim(s->reader.cell[i]), s->title[i]))
            return false;
    return s->reader.cells_n == s->columns_n;
}

/* Is the row no record, unless it can be read as one? */
static bool may_skip_row(const struct sheet *s)
{
    return layout_row_is_filler(&s->reader) || repeats_titles(s);
}

static bool is_plain_integer(struct slice text)
{
    (void)slice_take(&text, "-");
    return slice_to_int(text, INT64_MAX) >= 0;
}

static void share_findings(struct sheet *s, struct sheet_field *f, struct bytes *key,
                           struct map *by_key)
{
    size_t n = key->n;
    for (struct sheet_field *part = f->parts; part; part = part->next) {
        key->n = n;
        bytes_add_u8(key, '/');
        if (!f->is_array)
            json_pointer_escape(part->name, key);
        share_findings(s, part, key, by_key);
    }
    if (f->parts || f == s->root)
        return;
    f->findings = map_get(by_key, bytes_slice(key));
    if (!f->findings) {
        f->findings = arena_zalloc(&s->arena, 1, sizeof *f->findings);
        map_put(by_key, bytes_slice(key), f->findings);
    }
}

static void note_cell(struct sheet *s, struct sheet_findings *found, struct slice cell)
{
    if (found->example.n > 0 && !found->kinds)
        return;
    unsigned own = cell_suggest_kinds(cell);
    if (own == PLACE_NUMBER && is_plain_integer(cell))
        own |= PLACE_INTEGER;
    found->kinds = found->example.n > 0 ? found->kinds & own : own;
    if (found->example.n == 0)
        found->example = arena_copy(&s->arena, cell);
}

/* Takes the columns before the first title for row numbers, if their cells allow that. */
static void find_index_columns(struct sheet *s, const struct layout_numbering *numbering)
{
    while (s->index_columns_n < INDEX_COLUMNS_MAX && s->index_columns_n + 1 < s->columns_n &&
           !s->leaf[s->index_columns_n] && layout_numbers_rows(&numbering[s->index_columns_n])) {
        put_column(s, s->index_columns_n++, &s->notes);
        bytes_add_str(&s->notes, " only numbers the rows, and is ignored\n");
    }
}

static void survey_row(struct sheet *s, struct layout_numbering *numbering)
{
    bool is_data = !may_skip_row(s);
    if (!is_data && s->reader.cells_n != s->columns_n)
        return;
    if (is_data)
        s->width = s->width == SIZE_MAX || s->width == s->reader.cells_n ? s->reader.cells_n : 0;
    for (size_t i = 0; i < s->columns_n && i < s->reader.cells_n; i++) {
        const struct sheet_field *f = s->leaf[i];
        struct slice cell = ascii_trim(s->reader.cell[i]);
        if (is_data && !f && i < INDEX_COLUMNS_MAX)
            layout_numbering_add(&numbering[i], cell);
        if (!f || cell.n == 0)
            continue;
        if (f->findings) {
            note_cell(s, f->findings, cell);
        } else if (is_data && !(f->place.kinds & PLACE_TEXT)) {
            s->null_words |= cell_null_word(cell);
            cell = cell_debit_amount(cell).n > 0 ? cell_debit_amount(cell) : cell;
        }
        if ((f->findings ? f->findings->kinds : f->place.kinds) & PLACE_NUMBERS)
            s->notation.expects_points &= !cell_has_decimal_comma(cell);
    }
}

/* Reads all rows for what single cells cannot show: the decimal mark, and the kinds of columns. */
static void survey(struct sheet *s)
{
    struct bytes key = {0};
    struct map by_key;
    struct layout_numbering numbering[INDEX_COLUMNS_MAX] = {0};
    const char *why = NULL;
    map_init(&by_key, 0);
    if (!s->schema.find)
        share_findings(s, s->root, &key, &by_key);
    map_free(&by_key);
    bytes_free(&key);
    s->width = SIZE_MAX; /* until the first row of data */
    s->notation.expects_points = s->reader.separator == ',';
    while (csv_reader_next(&s->reader, &s->row_arena, &why) == CSV_ROW) {
        survey_row(s, numbering);
        arena_reset(&s->row_arena);
    }
    for (size_t i = 0; i < s->columns_n; i++) {
        const struct sheet_findings *found = s->leaf[i] ? s->leaf[i]->findings : NULL;
        if (found && found->kinds)
            s->leaf[i]->place.kinds = found->kinds & PLACE_INTEGER ? PLACE_INTEGER : found->kinds;
    }
    find_index_columns(s, numbering);
    s->totals_row = totals_find_row(s->start, s->index_columns_n, s->columns_n);
    sheet_rewind(s);
}

bool sheet_open(struct sheet *s, struct slice text, struct csv_notation notation,
                struct sheet_schema schema)
{
    struct err err = {0};
    *s = (struct sheet){.notation = notation, .schema = schema};
    if (csv_reader_open(&s->reader, text, notation.separator, &err) != 0)
        add_problem(s, NO_COLUMN, err.msg);
    struct csv_reader top = s->reader;
    if ((s->problems_n == 0 && read_first_row(s)) || (schema.find && search_titles(s, top)))
        survey(s);
    return s->problems_n == 0;
}

void sheet_rewind(struct sheet *s)
{
    s->reader = s->start;
}

void sheet_close(struct sheet *s)
{
    csv_reader_close(&s->reader);
    bytes_free(&s->problems);
    bytes_free(&s->notes);
    arena_free(&s->arena);
    arena_free(&s->row_arena);
}

/* ---- Rows ---- */

static bool has_value(const struct sheet *s, const struct sheet_field *f)
{
    if (!f->parts) {
        struct slice cell = s->reader.cell[f->column];
        return (f->place.kinds & PLACE_TEXT ? cell : ascii_trim(cell)).n > 0;
    }
    const struct sheet_field *part = f->parts;
    while (part && !has_value(s, part))
        part = part->next;
    return part != NULL;
}

static void put_cell(struct sheet *s, const struct sheet_field *f, struct json_writer *w)
{
    struct slice cell = s->reader.cell[f->column];
    struct bytes text = {0};
    enum cell_status status = cell_convert(cell, f->place.kinds, &s->notation, &text);
    if (status == CELL_MISMATCH && f->item_kinds)
        status = cell_convert_list(cell, f->item_kinds, &s->notation, &text);
    if (status == CELL_OK || (!s->schema.find && status != CELL_MISMATCH)) {
        json_put_raw(w, bytes_slice(&text));
        if (!s->schema.find && cell_is_shortened(ascii_trim(cell)))
            status = CELL_SHORTENED;
        s->doubts |= 1U << status;
        if (status == CELL_NEEDS_DATES && f->place.kinds == PLACE_TIMESTAMP) {
            struct csv_notation ordered = {.dates = CSV_DATES_DMY};
            s->doubts |= 1U << cell_convert(cell, PLACE_TIMESTAMP, &ordered, &text);
        }
    } else {
        json_put_null(w);
        bytes_clear(&text);
        bytes_add_u8(&text, '"');
        put_excerpt(cell, &text);
        bytes_add_str(&text, "\" ");
        cell_explain(status, f->place.kinds, &s->notation, &text);
        add_problem(s, f->column, bytes_cstr(&text));
    }
    bytes_free(&text);
}

static void put_field(struct sheet *s, const struct sheet_field *f, struct json_writer *w);

static void put_items(struct sheet *s, const struct sheet_field *f, struct json_writer *w)
{
    const struct sheet_field *end = f->parts;
    for (const struct sheet_field *item = f->parts; item; item = item->next)
        if (has_value(s, item))
            end = item->next;
    json_begin_array(w);
    for (const struct sheet_field *item = f->parts; item && item != end; item = item->next) {
        /* Leaving it out would move the later items. Samples only have to show their types. */
        if (has_value(s, item) || (item->place.kinds & PLACE_NULL))
            put_field(s, item, w);
        else if (!s->schema.find)
            json_put_null(w);
        else
            add_problem(s, item->column, "is empty, but a later item of the list is not");
    }
    json_end_array(w);
}

static void put_members(struct sheet *s, const struct sheet_field *f, struct json_writer *w)
{
    json_begin_object(w);
    for (const struct sheet_field *part = f->parts; part; part = part->next) {
        if (part->place.is_required || has_value(s, part)) {
            json_name_slice(w, part->name);
            put_field(s, part, w);
        }
    }
    json_end_object(w);
}

static void put_field(struct sheet *s, const struct sheet_field *f, struct json_writer *w)
{
    bool is_empty = !has_value(s, f);
    if (is_empty && (f->place.kinds & PLACE_NULL)) {
        json_put_null(w);
    } else if (f->parts) {
        (f->is_array ? put_items : put_members)(s, f, w);
    } else if (!is_empty) {
        put_cell(s, f, w);
    } else if (f->place.kinds & (PLACE_TEXT | PLACE_ARRAY)) {
        json_put_raw(w, f->place.kinds & PLACE_TEXT ? SLICE_LIT("\"\"") : SLICE_LIT("[]"));
    } else {
        json_put_null(w);
        add_problem(s, f->column, "is empty, but the contract requires a value");
    }
}

/* Empty cells may be missing after the last title. They may be added only if all rows have them,
 * because a single longer row can also come from a separator that was not quoted. */
static bool fit_row(struct sheet *s)
{
    struct csv_reader *r = &s->reader;
    for (size_t i = r->cells_n; i < s->columns_n; i++) {
        if (s->leaf[i])
            return false;
        r->cell[i] = SLICE_NULL;
    }
    for (size_t i = s->columns_n; i < r->cells_n; i++)
        if (r->cells_n != s->width || ascii_trim(r->cell[i]).n > 0)
            return false;
    return true;
}

static void clear_null_word(struct sheet *s, size_t column)
{
    struct slice cell = ascii_trim(s->reader.cell[column]);
    unsigned word = cell_null_word(cell) & s->null_words;
    if (word == CELL_NULL_ESCAPE || (word && !(s->leaf[column]->place.kinds & PLACE_TEXT)))
        s->reader.cell[column] = SLICE_NULL;
    else if (word)
        add_problem(s, column,
                    arena_printf(&s->row_arena,
                                 "\"%.*s\" is ambiguous: it may be text here, but means a missing "
                                 "value in another column; write missing values as empty cells",
                                 SLICE_FMT(cell)));
}

static void convert_row(struct sheet *s, struct bytes *json)
{
    struct json_writer w;
    if (!fit_row(s)) {
        add_problem(s, NO_COLUMN,
                    arena_printf(&s->row_arena, "has %zu cell%s, but the first row has %zu",
                                 s->reader.cells_n, s->reader.cells_n == 1 ? "" : "s",
                                 s->columns_n));
        return;
    }
    for (size_t i = s->index_columns_n; i < s->columns_n; i++)
        if (s->leaf[i] && s->null_words)
            clear_null_word(s, i);
        else if (!s->leaf[i] && ascii_trim(s->reader.cell[i]).n > 0)
            add_problem(s, i, "has a value, but the first row gives the column no name");
    json_writer_init(&w, json);
    put_members(s, s->root, &w);
}

enum csv_step sheet_next(struct sheet *s, struct bytes *json)
{
    const uint64_t before = s->problems_n;
    const size_t described = s->problems.n;
    enum csv_step step;
    bytes_clear(json);
    while ((step = read_row(s, false)) == CSV_ROW) {
        if (s->reader.row == s->totals_row) {
            add_problem(s, NO_COLUMN,
                        "looks like a row of totals; delete it, or if it is a record, move it "
                        "directly below the titles to send it");
            return CSV_MALFORMED;
        }
        bool may_skip = may_skip_row(s);
        if (may_skip && s->reader.cells_n != s->columns_n)
            continue;
        convert_row(s, json);
        if (s->problems_n == before || !may_skip)
            return s->problems_n == before ? CSV_ROW : CSV_MALFORMED;
        s->problems_n = before;
        s->problems.n = described;
        bytes_clear(json);
    }
    return step;
}

void sheet_full_row(struct sheet *s, struct bytes *json)
{
    struct json_writer w;
    for (size_t i = 0; i < s->columns_n; i++) {
        struct slice example = s->leaf[i] ? s->leaf[i]->findings->example : SLICE_NULL;
        s->reader.cell[i] = example.n > 0 ? example : SLICE_LIT("text");
    }
    json_writer_init(&w, json);
    put_members(s, s->root, &w);
}
