/* Keeps a restore from bringing back records that were erased after the backup was made. */
#include "commands/restore/restore.h"

#include "base/codec.h"
#include "commands/backup/steps.h"

/* Records of any topic can be erased by offset, so the backup need not show a sign of erasures. */
static void warn_without_list(const struct restore *r, int64_t known_ms)
{
    if (cli_value(r->c, "erasures") != NULL ||
        slice_eq_str(r->l.k.metadata->cluster_id, r->m.cluster_id))
        return;
    (void)fprintf(stderr,
                  "Warning: records that the saved cluster erased after %s come back with this "
                  "restore. To leave them out, give --erasures with " ERASING_FILE " of its newest "
                  "backup, or with the output of writ erase export. To remove them afterwards, "
                  "repeat the command with that option and --beside.\n",
                  TIME_TEXT(known_ms));
}

int restore_find_erasures(struct restore *r)
{
    struct erasing *e = &r->l.erasing;
    struct located_backup backup = {r->c, r->c->argument[0], r->l.location, &r->m};
    int64_t known_ms = r->m.began_ms;
    int exit = erasing_add_options(e, r->c);
    if (exit == 0)
        exit = erasing_add_cluster(e, r->c);
    if (exit == 0)
        exit = erasing_add_location(e, r->l.location);
    if (exit == 0 && !r->beside) /* a cluster in use takes other lists only when it is told to */
        exit = successors_add_erasures(&backup, e, &known_ms);
    if (exit != 0)
        return exit;
    warn_without_list(r, known_ms);
    (void)erasing_choose(e, &r->m, false);
    size_t n = erasing_count_chosen(e);
    e->erased.view = r->saved.view;
    erasing_note_saved(e, &r->m);
    if (r->dry_run && n > 0)
        (void)printf("Would leave out the records of %zu %s.\n", n,
                     n == 1 ? "erasure" : "erasures");
    return 0;
}

bool restore_imports_last(const struct restore *r)
{
    bool has_records = r->beside;
    for (size_t i = 0; i < r->m.topics_n; i++)
        has_records |= r->state[i] == TOPIC_RELATED || r->state[i] == TOPIC_FOREIGN;
    return has_records && cli_value(r->c, "erasures") != NULL;
}

static int import_list(struct restore *r, const struct erasure_list *list)
{
    struct erasure_cursor at = {0};
    struct bytes body = {0};
    int exit = 0;
    while (exit == 0 && erasure_list_n(list) > 0 && erasure_list_write_piece(list, &at, &body)) {
        struct answer a = {0};
        exit = restore_post(r, "/v1/erasures/import", &body, &a);
        if (exit == 0 && a.status / 100 != 2)
            exit = answer_tell(&a);
        answer_free(&a);
        bytes_clear(&body);
    }
    bytes_free(&body);
    return exit;
}

int restore_import_erasures(struct restore *r)
{
    struct erasing *e = &r->l.erasing;
    if (erasing_known(e) == 0)
        return 0;
    struct erasure_list *unsearched = erasure_list_new();
    for (size_t i = 0; r->imports_last && i < r->m.topics_n; i++)
        erasing_list_unsearched(e, &r->m.topic[i], unsearched);
    int exit = import_list(r, e->list);
    if (exit == 0)
        exit = import_list(r, unsearched);
    erasure_list_free(unsearched);
    return exit;
}
