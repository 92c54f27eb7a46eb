/* The files under ids/: an index file or the history of commits, as the first byte says. Checksums
 * are corrected so that the input gets past them. */
#include "base/check.h"
#include "base/codec.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "trace/commits.h"
#include "trace/run.h"

static struct bytes file;

static int64_t file_size(struct disk *d, const char *path)
{
    (void)d, (void)path;
    return (int64_t)file.n;
}

static int64_t file_read(struct disk *d, const char *path, uint64_t offset, void *p, size_t n)
{
    (void)d, (void)path;
    if (offset >= file.n)
        return 0;
    n = n < file.n - offset ? n : file.n - offset;
    memcpy(p, file.p + offset, n);
    return (int64_t)n;
}

/* Gives a run of one bucket the checksum of its entries. */
static void correct_bucket(const struct run *run)
{
    enum { ENTRIES_AT = RUN_HEADER_BYTES + 8 };
    be32_put(file.p + ENTRIES_AT - 4,
             crc32c(run->crc | 1, file.p + ENTRIES_AT, run_size_bytes(run) - ENTRIES_AT));
}

static void fuzz_run(void)
{
    struct disk disk = {.size = file_size, .read = file_read};
    struct entries e = {0};
    struct bytes scratch = {0};
    struct run run;
    be32_put(file.p, be32_get((const uint8_t *)"WRID"));
    be32_put(file.p + 4, crc32c(0, file.p + 8, RUN_HEADER_BYTES - 8));
    if (!run_read_header(&disk, "", 0, be64_get(file.p + 8), &run))
        return;
    correct_bucket(&run);
    (void)run_find(&disk, "", &run, run.last_crc, &scratch, &e);
    if (run_read_all(&disk, "", &run, &scratch, &e))
        ASSERT(e.n == run.n);
    for (size_t i = 0; i < e.n; i++)
        ASSERT((uint32_t)e.item[i] >= run.from && (uint32_t)e.item[i] < run.to);
    mem_free(e.item);
    bytes_free(&scratch);
}

static void fuzz_commits(void)
{
    struct bytes out = {0};
    struct json_writer w;
    size_t room = 100;
    be32_put(file.p, be32_get((const uint8_t *)"WRCH"));
    be32_put(file.p + 4, crc32c(0, file.p + 8, file.n - 8));
    struct commits *c = commits_decode(bytes_slice(&file), 1);
    if (!c)
        return;
    json_writer_init(&w, &out);
    json_begin_array(&w);
    (void)commits_put(c, SLICE_LIT("t"), 0, 5, &room, &w);
    commits_encode(c, &out);
    commits_sweep(c);
    commits_free(c);
    bytes_free(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size <= RUN_HEADER_BYTES)
        return 0;
    bytes_add(&file, data + 1, size - 1);
    if (data[0] % 2)
        fuzz_commits();
    else
        fuzz_run();
    bytes_free(&file);
    return 0;
}
