#include "cli/cells.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "cli/table.h"
#include "cli/terminal.h"

enum { GAP = 2 };

void cells_add(struct cells *c, const cJSON *items)
{
    bool is_terminal = terminal_columns() > 0;
    struct bytes text = {0};
    const cJSON *item;
    cJSON_ArrayForEach(item, items)
    {
        size_t first = c->n;
        bytes_clear(&text);
        for (size_t k = 0; k < c->columns_n; k++) {
            size_t before = text.n;
            (is_terminal ? table_cell : output_cell)(item, c->column[k].path, &text);
            MEM_ROOM(c->cell, c->n, c->cap, 64);
            c->cell[c->n++].n = text.n - before;
        }
        const uint8_t *at = arena_copy(&c->arena, bytes_slice(&text)).p;
        for (size_t i = first; i < c->n; at += c->cell[i++].n)
            c->cell[i].p = at;
    }
    bytes_free(&text);
}

static size_t width_of(struct slice cell)
{
    return utf8_valid(cell) ? utf8_length(cell) : cell.n;
}

static void print_row(const struct slice *cell, const size_t *width, size_t n, struct bytes *line)
{
    bytes_clear(line);
    for (size_t k = 0; k < n; k++) {
        size_t pad = k + 1 < n ? width[k] - width_of(cell[k]) + GAP : 0;
        bytes_add_slice(line, cell[k]);
        bytes_reserve(line, pad + 1);
        memset(line->p + line->n, ' ', pad);
        line->n += pad;
    }
    bytes_add_u8(line, '\n');
    (void)fwrite(line->p, 1, line->n, stdout);
}

static void print_for_pipe(struct cells *c)
{
    size_t *width = arena_zalloc(&c->arena, c->columns_n, sizeof *width);
    struct slice *title = arena_zalloc(&c->arena, c->columns_n, sizeof *title);
    struct bytes line = {0};
    for (size_t k = 0; k < c->columns_n; k++) {
        title[k] = slice_str(c->column[k].title);
        width[k] = title[k].n;
        for (size_t i = k; i < c->n; i += c->columns_n)
            width[k] = max_u64(width[k], width_of(c->cell[i]));
    }
    print_row(title, width, c->columns_n, &line);
    for (size_t i = 0; i < c->n; i += c->columns_n)
        print_row(&c->cell[i], width, c->columns_n, &line);
    bytes_free(&line);
}

void cells_print(struct cells *c)
{
    if (terminal_columns() > 0)
        table_print(stdout, c->cell, c->n / c->columns_n, c->column, c->columns_n,
                    terminal_columns());
    else
        print_for_pipe(c);
    cells_free(c);
}

void cells_free(struct cells *c)
{
    mem_free(c->cell);
    arena_free(&c->arena);
    *c = (struct cells){.column = c->column, .columns_n = c->columns_n};
}

void output_table(const cJSON *items, const struct column *columns, size_t n)
{
    struct cells c = {.column = columns, .columns_n = n};
    cells_add(&c, items);
    cells_print(&c);
}
