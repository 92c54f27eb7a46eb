/* Any bytes as the file of a run, and as a batch with the IDs of removed records. The input changes
 * a valid file, whose checksums are then corrected or not, so that the code behind them is reached.
 */
#include "base/check.h"
#include "base/codec.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "idindex/lookup.h"
#include "wire/removed_ids.h"

#include <errno.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { NUMBER = 1, ENTRIES_N = 2 * ID_PAGE_ENTRIES + 5, FILE_MAX_BYTES = 5 * ID_PAGE_BYTES };

/* It has one file, under any name. */
struct one_file {
    struct disk disk; /* must be first */
    uint8_t bytes[FILE_MAX_BYTES];
    size_t n;
    bool ignores_writes;
};

static int64_t file_size(struct disk *d, const char *path)
{
    (void)path;
    return (int64_t)((struct one_file *)d)->n;
}

static int64_t file_read(struct disk *d, const char *path, uint64_t offset, void *p, size_t n)
{
    const struct one_file *f = (struct one_file *)d;
    (void)path;
    n = offset < f->n ? min_u64(n, f->n - offset) : 0;
    if (n > 0)
        memcpy(p, f->bytes + offset, n);
    return (int64_t)n;
}

static int file_write(struct disk *d, const char *path, uint64_t offset, const void *p, size_t n)
{
    struct one_file *f = (struct one_file *)d;
    (void)path;
    if (f->ignores_writes)
        return 0;
    ASSERT(offset + n <= sizeof f->bytes);
    memcpy(f->bytes + offset, p, n);
    f->n = max_u64(f->n, offset + n);
    return 0;
}

static int succeed(struct disk *d, const char *path)
{
    (void)d;
    (void)path;
    return 0;
}

static int list(struct disk *d, const char *path, void (*entry)(void *arg, const char *name),
                void *arg)
{
    (void)d;
    (void)path;
    entry(arg, "0000000000000001.ids");
    return 0;
}

static int32_t no_epoch(const void *arg, int64_t offset)
{
    (void)arg;
    (void)offset;
    return -1;
}

static struct id_entry entry_of(uint32_t i)
{
    struct id_entry e = {.offset = i, .stored_s = 1};
    be32_put(e.hash, i * (UINT32_MAX / ENTRIES_N));
    be32_put(e.hash + 4, i * 0x9e3779b9U);
    return e;
}

static struct id_run_header write_run(struct one_file *f)
{
    struct id_run_writer w;
    id_run_writer_init(&w, "d", &(struct id_run_header){.number = NUMBER, .to = ENTRIES_N},
                       ENTRIES_N);
    for (uint32_t i = 0; i < ENTRIES_N; i++) {
        struct id_entry e = entry_of(i);
        ASSERT(id_run_writer_add(&w, &f->disk, &e) == 0);
    }
    ASSERT(id_run_writer_finish(&w, &f->disk, "d") == 0);
    f->ignores_writes = true;
    struct id_run_header header = w.run.header;
    id_run_writer_free(&w);
    return header;
}

static void correct_checksums(struct one_file *f, const struct id_run_header *h)
{
    uint64_t summary = id_run_page_position(id_run_pages(h));
    for (uint32_t page = 0; page < id_run_pages(h); page++)
        id_page_seal(f->bytes + id_run_page_position(page), NUMBER, page);
    be32_put(f->bytes + ID_RUN_HEADER_BYTES - 8, crc32c(0, f->bytes + summary, f->n - summary));
    be32_put(f->bytes + ID_RUN_HEADER_BYTES - 4, crc32c(0, f->bytes, ID_RUN_HEADER_BYTES - 4));
}

/* If the checksums were left alone, an index that still covers an ID must find it. */
static void use_index(struct id_index *x, struct disk *disk, bool is_trusted)
{
    struct bytes listed = {0};
    for (uint32_t i = 0; i < ENTRIES_N; i += 13) {
        struct id_entry wanted = entry_of(i), got;
        enum id_lookup found = id_index_find(x, disk, wanted.hash, &got);
        if (found == ID_PENDING) {
            struct id_job *job = id_index_take_lookup(x);
            id_job_run(job, disk);
            id_index_apply_lookup(x, job);
            id_job_free(job);
            found = id_index_find(x, disk, wanted.hash, &got);
        }
        ASSERT(!is_trusted || x->to <= 0 || (found == ID_FOUND && got.offset == i));
    }
    for (struct id_cursor cursor = {0}; cursor.offset < x->to;)
        (void)id_index_list(x, disk, &cursor, ID_HASH_BYTES, &listed);
    bytes_free(&listed);
    if (x->runs_n == 0)
        return;
    struct id_job *merge = id_job_new(ID_JOB_MERGE, "d");
    id_job_add_run(merge, &x->run[0].header);
    id_job_add_run(merge, &x->run[0].header);
    id_run_writer_init(&merge->writer, "d", &x->run[0].header, 2 * x->run[0].header.entries_n);
    id_job_run(merge, disk);
    ASSERT(merge->status == 0 || (!is_trusted && merge->status == -EBADMSG));
    id_job_free(merge);
}

static void try_run(struct slice in)
{
    struct one_file *f = MEM_NEW(struct one_file);
    struct id_totals totals = {0};
    struct id_log log = {.end = INT64_MAX, .epoch_at = no_epoch};
    f->disk = (struct disk){.size = file_size,
                            .read = file_read,
                            .write = file_write,
                            .sync = succeed,
                            .sync_dir = succeed,
                            .remove = succeed,
                            .list = list};
    struct id_run_header header = write_run(f);
    bool corrects = in.n % 2;
    /* A CRC is certain to find only a few changed bytes. */
    for (size_t at = 0; at + 3 <= in.n && (corrects || at == 0); at += 3)
        f->bytes[be16_get(in.p + at) % f->n] ^= in.p[at + 2];
    if (corrects)
        correct_checksums(f, &header);
    struct id_index *x = id_index_new("d", true, &totals, 1);
    for (struct id_job *job; (job = id_index_next_job(x)); id_job_free(job)) {
        id_job_run(job, &f->disk);
        ASSERT(!id_index_apply(x, job, &log));
    }
    use_index(x, &f->disk, !corrects);
    id_index_free(x);
    ASSERT(totals.entries == 0 && totals.memory_bytes == 0);
    mem_free(f);
}

static void try_removed_ids(struct slice in)
{
    struct wire_batch batch = {.attributes = WIRE_CODEC_GZIP, .records = in};
    struct bytes ids = {0}, again = {0}, out = {0};
    uint8_t empty[WIRE_BATCH_HEADER_BYTES];
    if (wire_removed_ids_get(&batch, &ids)) {
        ASSERT(ids.n ==
               WIRE_REMOVED_RULE_BYTES + wire_removed_ids_count(&batch) * WIRE_REMOVED_ID_BYTES);
        wire_batch_put_empty(empty, 0, 0, 0);
        bytes_add(&out, empty, sizeof empty);
        wire_removed_ids_attach(&out, 0, bytes_slice(&ids));
        ASSERT(wire_batch_parse(bytes_slice(&out), &batch, NULL) == 0);
        ASSERT(wire_batch_check(&batch, NULL) == 0 && wire_removed_ids_get(&batch, &again));
        ASSERT(slice_eq(bytes_slice(&ids), bytes_slice(&again)));
    }
    bytes_free(&ids);
    bytes_free(&again);
    bytes_free(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    try_run(slice_of(data, size));
    try_removed_ids(slice_of(data, size));
    return 0;
}
