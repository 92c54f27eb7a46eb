/* writ backup --verify: every file is read and compared with its digest, and every batch with its
 * own checksum. Needs no node. */
#include "backup/parts.h"

#include "base/codec.h"
#include "wire/batch.h"

struct verify {
    struct place *place;
    struct bytes data;
    struct progress progress;
    uint64_t bytes, total, files, records, damaged;
};

/* The batches of a file are those that its name says. */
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

static void check_file(void *arg, const struct manifest_file *f,
                       const struct manifest_chunk *batches)
{
    struct verify *v = arg;
    struct err err;
    bytes_clear(&v->data);
    int rc = manifest_get(v->place, f, &v->data, &err);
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

int verify_run(struct place *p, const struct cli *c)
{
    struct verify v = {.place = p};
    struct manifest m;
    struct err err;
    char when[TIME_TEXT_SIZE];
    manifest_init(&m);
    int rc = manifest_read(p, MANIFEST_DONE, &m, &err);
    if (rc != 0) {
        manifest_free(&m);
        return rc == ERR_NOT_FOUND
                   ? cli_fail(CLI_REFUSED, "%s holds no finished backup", c->argument[0])
                   : parts_fail(&err);
    }
    progress_start(&v.progress, "reading the backup");
    manifest_each_file(&m, add_size, &v.total);
    manifest_each_file(&m, check_file, &v);
    progress_end(&v.progress);
    time_text(m.finished_ms, when);
    if (v.damaged == 0)
        (void)printf("Whole: %llu files with %llu records of %zu topics, as of %s.\n",
                     (unsigned long long)v.files, (unsigned long long)v.records, m.topics_n, when);
    bytes_free(&v.data);
    manifest_free(&m);
    return v.damaged == 0 ? CLI_DONE
                          : cli_fail(CLI_REFUSED, "%llu of %llu files are damaged or missing",
                                     (unsigned long long)v.damaged, (unsigned long long)v.files);
}
