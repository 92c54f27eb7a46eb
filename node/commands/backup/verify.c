/* writ backup --verify: compares every file with its digest and every batch with its checksum, and
 * restores the catalogue in memory. Needs no node. */
#include "commands/backup/fallback.h"
#include "commands/backup/kept.h"
#include "commands/backup/saved.h"

#include "base/codec.h"
#include "wire/batch.h"

struct verify {
    struct location *location;
    struct bytes data;
    struct progress progress;
    uint64_t bytes, total, files, records, damaged;
    struct err failure; /* an error of the store, not of a file; stops the run */
};

/* Checks that the batches are intact and cover exactly the chunk's offsets. */
static int check_batches(struct verify *v, const struct manifest_chunk *c, struct err *err)
{
    struct slice left = bytes_slice(&v->data);
    int64_t next = c->first;
    while (left.n > 0) {
        struct wire_batch b;
        int rc = wire_batch_parse(left, &b, err);
        if (rc == 0)
            rc = wire_batch_check(&b, err);
        if (rc == 0 && b.base_offset != next)
            rc = err_set(err, ERR_CORRUPT, "offset %lld follows %lld", (long long)b.base_offset,
                         (long long)next - 1);
        if (rc != 0)
            return err_wrap(err, "%s", c->file.name);
        next = wire_batch_last_offset(&b) + 1;
        v->records += (uint64_t)b.records_count;
        left = slice_of(left.p + b.bytes.n, left.n - b.bytes.n);
    }
    return next == c->end ? 0
                          : err_set(err, ERR_CORRUPT, "%s ends at %lld, not at %lld", c->file.name,
                                    (long long)next, (long long)c->end);
}

static void note_corrected(const char *name)
{
    (void)fprintf(stderr,
                  "Warning: %s has a damaged byte. A restore corrects it, and writ "
                  "backup --repair rewrites the file.\n",
                  name);
}

static void check_file(void *arg, const struct manifest_file *f,
                       const struct manifest_chunk *batches)
{
    struct verify *v = arg;
    struct err err;
    if (v->failure.code != ERR_OK)
        return;
    bytes_clear(&v->data);
    bool was_corrected;
    int rc = manifest_examine(v->location, f, &v->data, &was_corrected, &err);
    if (was_corrected)
        note_corrected(f->name);
    if (rc == ERR_UNAVAILABLE || rc == ERR_DENIED) {
        v->failure = err;
        return;
    }
    if (rc == 0 && batches != NULL)
        rc = check_batches(v, batches, &err);
    v->files++;
    v->bytes += f->size_bytes;
    progress_step(&v->progress, v->bytes, v->total);
    if (rc != 0) {
        v->damaged++;
        (void)cli_fail(CLI_REFUSED, "%s", err.msg);
    }
}

static void add_size(void *total, const struct manifest_file *f, const struct manifest_chunk *chunk)
{
    (void)chunk;
    *(uint64_t *)total += f->size_bytes;
}

/* Whether everything but the records can be restored, and the catalogue has every saved
 * partition. */
static bool restores(struct location *p, const struct manifest *m)
{
    static const struct archive_selection everything;
    struct offsets offsets;
    struct saved s;
    struct err err;
    offsets_init(&offsets);
    int rc = saved_try(&s, p, m, &everything, GOVERNANCE_UNSET, &err);
    if (rc == 0)
        rc = parts_offsets(p, m, &offsets, &err);
    for (size_t i = 0; i < m->topics_n && rc == 0 && s.failures == 0; i++) {
        const struct view_topic *t = view_topic_by_name(s.view, slice_str(m->topic[i].name));
        if (t == NULL || (size_t)t->partitions_n < m->topic[i].partitions_n)
            rc = err_set(&err, ERR_CORRUPT, "the catalogue has no room for the records of %s",
                         m->topic[i].name);
    }
    if (rc == 0 && archive_is_converted(s.archive))
        (void)fprintf(stderr,
                      "This backup has the format of release 0.2.0, which lacks the setting "
                      "governance. writ restore says what it assumes.\n");
    if (rc != 0)
        (void)parts_fail(&err);
    bool whole = rc == 0 && s.failures == 0;
    offsets_free(&offsets);
    saved_close(&s);
    return whole;
}

int verify_run(struct location *p, const struct cli *c)
{
    struct verify v = {.location = p};
    struct manifest m;
    struct err err;
    manifest_init(&m);
    int rc = manifest_read(p, MANIFEST_DONE, &m, &err);
    if (rc != 0) {
        manifest_free(&m);
        return rc == ERR_NOT_FOUND ? cli_fail(CLI_REFUSED, "%s holds no finished backup%s",
                                              c->argument[0], location_absence_note(p))
                                   : parts_fail(&err);
    }
    if (m.was_corrected)
        note_corrected(MANIFEST_DONE);
    progress_start(&v.progress, "reading the backup");
    manifest_each_file(&m, add_size, &v.total);
    parts_expect_all(p, &m);
    manifest_each_file(&m, check_file, &v);
    progress_end(&v.progress);
    int exit = CLI_DONE;
    if (v.failure.code != ERR_OK)
        exit = parts_fail(&v.failure);
    else if (v.damaged > 0)
        exit = cli_fail(CLI_REFUSED,
                        "%llu of %llu files are damaged or missing; writ backup --repair saves "
                        "again what the cluster still has",
                        (unsigned long long)v.damaged, (unsigned long long)v.files);
    else if (!restores(p, &m))
        exit = cli_fail(CLI_REFUSED, "all files are intact, but the trial restore failed");
    else
        (void)printf("Whole: %llu files with %llu records of %zu topics, as of %s.\n",
                     (unsigned long long)v.files, (unsigned long long)v.records, m.topics_n,
                     TIME_TEXT(m.finished_ms));
    saved_tell_missing(&m);
    (void)kept_tell(&m, c, KEPT_LIST_ALL);
    if (v.failure.code == ERR_OK) {
        kept_tell_successors(p, c->argument[0]);
        fallback_tell(p, c->argument[0]);
    }
    bytes_free(&v.data);
    manifest_free(&m);
    return exit;
}
