#include "harness/sites_catalogue.h"

#include "catalogue/standby/copied.h"

struct row_search {
    struct catalogue *other;
    struct arena *arena;
    const char *missing;
};

static bool find_row(void *arg, struct row *r)
{
    struct row_search *s = arg;
    struct row found = *r;
    struct slice name = SLICE_LIT(""); /* the first text */
    for (unsigned i = r->table->cells_n; i-- > 0;)
        if (r->table->column[i].type == 't')
            name = r->cell[i].b;
    struct slice rest = name;
    /* Each site stores a sequence or a version of its own in these. */
    bool has_local_parts = slice_take(&rest, "erasure") || slice_eq_str(name, "access");
    if (rows_get(&s->other->rows, &found, s->arena) &&
        (has_local_parts || rows_are_equal(r, &found)))
        return true;
    s->missing = arena_printf(s->arena, "the catalogues differ in the row %.*s of %s",
                              SLICE_FMT(name), r->table->name);
    return false;
}

static const char *missing_row(struct catalogue *from, struct catalogue *in, struct arena *arena)
{
    struct row_search s = {in, arena, NULL};
    struct bytes position = {0};
    (void)copied_scan(from, &position, find_row, &s);
    bytes_free(&position);
    return s.missing;
}

const char *sites_catalogue_difference(struct catalogue *a, struct catalogue *b,
                                       struct arena *arena)
{
    const char *missing = missing_row(a, b, arena);
    return missing ? missing : missing_row(b, a, arena);
}
