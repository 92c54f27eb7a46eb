/* Chooses among the backups of one location: the first one, and its successors. */
#include "commands/restore/restore.h"

#include "base/codec.h"
#include "base/shell_word.h"
#include "commands/backup/kept.h"
#include "commands/restore/steps.h"

static struct slice without_slashes(struct slice path)
{
    while (path.n > 0 && path.p[path.n - 1] == '/')
        path.n--;
    return path;
}

bool restore_names_first(struct cli *c, struct arena *a)
{
    struct slice path = without_slashes(slice_str(c->argument[0]));
    struct slice end = slice_str(arena_printf(a, "/" KEPT_SUCCESSOR, 0));
    if (path.n <= end.n || !slice_eq(slice_from(path, path.n - end.n), end))
        return false;
    c->argument[0] = arena_strdup(a, slice_of(path.p, path.n - end.n));
    return true;
}

void restore_add_word(struct bytes *out, const char *word)
{
    bytes_add_u8(out, ' ');
    shell_add_word(out, slice_str(word));
}

void restore_add_options(struct bytes *out, const struct cli *c,
                         bool (*is_wanted)(const struct cli_option *option))
{
    for (size_t i = 0; i < c->given_n; i++) {
        if (is_wanted != NULL && !is_wanted(c->given[i].option))
            continue;
        bytes_printf(out, " --%s", c->given[i].option->name);
        if (c->given[i].option->value != NULL)
            restore_add_word(out, c->given[i].value);
    }
}

static void add_command(struct bytes *out, const struct cli *c, int number, struct manifest *m)
{
    bytes_printf(out, "  As of %s%s:\n    writ restore", TIME_TEXT(m->finished_ms),
                 number == 0 ? ", with the records that a later cluster may have lost" : "");
    restore_add_word(out,
                     arena_printf(&m->arena, "%.*s/" KEPT_SUCCESSOR,
                                  SLICE_FMT(without_slashes(slice_str(c->argument[0]))), number));
    restore_add_options(out, c, NULL);
    bytes_add_u8(out, '\n');
}

int restore_check_successors(struct restore *r)
{
    struct bytes commands = {0};
    int rc = 0, found = 0, exit = 0;
    add_command(&commands, r->c, 0, &r->m);
    while (rc == 0 && found < KEPT_SUCCESSORS_MAX) {
        struct manifest m;
        struct err ignored;
        manifest_init(&m);
        const char *directory = arena_printf(&m.arena, KEPT_SUCCESSOR "/", found + 1);
        rc = manifest_read(r->l.location, arena_printf(&m.arena, "%s" MANIFEST_DONE, directory), &m,
                           &ignored);
        if (rc == 0)
            add_command(&commands, r->c, ++found, &m);
        manifest_free(&m);
    }
    if (found > 0) {
        exit = cli_fail(CLI_REFUSED,
                        "%s has %d backups, because its cluster was recovered, restored or "
                        "replaced. Nothing was changed; name one of them",
                        r->c->argument[0], found + 1);
        (void)fputs(bytes_cstr(&commands), stderr);
    }
    bytes_free(&commands);
    return exit;
}
