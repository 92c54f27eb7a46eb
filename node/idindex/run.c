#include "idindex/run.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "base/minmax.h"

#include <errno.h>
#include <stdio.h>

static const char magic[] = "WRITIDS1", suffix[] = ".ids";

enum { MAGIC_BYTES = sizeof magic - 1, CRC_BYTES = 4, NUMBER_DIGITS = 16 };

void id_run_release(struct id_run *run)
{
    id_bloom_free(&run->filter);
    mem_free(run->fences);
    run->fences = NULL;
}

uint32_t id_run_pages(const struct id_run_header *h)
{
    return (h->entries_n + ID_PAGE_ENTRIES - 1) / ID_PAGE_ENTRIES;
}

static size_t fences_bytes(const struct id_run_header *h)
{
    return (size_t)id_run_pages(h) * ID_HASH_BYTES;
}

size_t id_run_memory_bytes(const struct id_run *run)
{
    return run->fences ? id_bloom_size_bytes(&run->filter) + fences_bytes(&run->header) : 0;
}

uint64_t id_run_page_position(uint32_t page)
{
    return ((uint64_t)page + 1) * ID_PAGE_BYTES;
}

uint64_t id_run_file_bytes(const struct id_run_header *h)
{
    return id_run_page_position(id_run_pages(h)) + (uint64_t)h->blocks_n * ID_BLOOM_BLOCK_BYTES +
           fences_bytes(h);
}

/* ---- names ---- */

void id_run_path(const char *dir, uint64_t number, char out[DISK_PATH_MAX])
{
    int n = snprintf(out, DISK_PATH_MAX, "%s/%016llx%s", dir, (unsigned long long)number, suffix);
    ASSERT(n < DISK_PATH_MAX);
}

bool id_run_parse_name(const char *name, uint64_t *number)
{
    uint8_t bytes[sizeof *number];
    size_t n = 0;
    if (strlen(name) != NUMBER_DIGITS + strlen(suffix) ||
        strcmp(name + NUMBER_DIGITS, suffix) != 0 ||
        !hex_get(slice_of(name, NUMBER_DIGITS), bytes, sizeof bytes, &n))
        return false;
    *number = be64_get(bytes);
    return true;
}

/* ---- the header and the summary ---- */

static int read_exactly(struct disk *disk, const char *path, uint64_t position, void *out, size_t n)
{
    int64_t got = n > 0 ? disk->read(disk, path, position, out, n) : 0;
    if (got < 0)
        return (int)got;
    return (size_t)got == n ? 0 : -EBADMSG;
}

void id_run_put_header(const struct id_run_header *h, uint8_t out[ID_RUN_HEADER_BYTES])
{
    memcpy(out, magic, MAGIC_BYTES);
    be64_put(out + 8, h->number);
    be64_put(out + 16, (uint64_t)h->from);
    be64_put(out + 24, (uint64_t)h->to);
    be32_put(out + 32, (uint32_t)h->epoch);
    be32_put(out + 36, h->entries_n);
    be32_put(out + 40, h->blocks_n);
    be32_put(out + 44, h->earlier_s);
    be32_put(out + 48, h->oldest_s);
    be32_put(out + 52, h->newest_s);
    be64_put(out + 56, h->home_layout);
    be32_put(out + 64, h->summary_crc);
    be32_put(out + 68, crc32c(0, out, ID_RUN_HEADER_BYTES - CRC_BYTES));
}

int id_run_read_header(struct disk *disk, const char *dir, uint64_t number,
                       struct id_run_header *out)
{
    char path[DISK_PATH_MAX];
    uint8_t in[ID_RUN_HEADER_BYTES];
    id_run_path(dir, number, path);
    int status = read_exactly(disk, path, 0, in, sizeof in);
    if (status)
        return status;
    if (memcmp(in, magic, MAGIC_BYTES) != 0 ||
        be32_get(in + 68) != crc32c(0, in, sizeof in - CRC_BYTES))
        return -EBADMSG;
    *out = (struct id_run_header){.number = be64_get(in + 8),
                                  .from = (int64_t)be64_get(in + 16),
                                  .to = (int64_t)be64_get(in + 24),
                                  .epoch = (int32_t)be32_get(in + 32),
                                  .entries_n = be32_get(in + 36),
                                  .blocks_n = be32_get(in + 40),
                                  .earlier_s = be32_get(in + 44),
                                  .oldest_s = be32_get(in + 48),
                                  .newest_s = be32_get(in + 52),
                                  .home_layout = be64_get(in + 56),
                                  .summary_crc = be32_get(in + 64)};
    if (out->number != number || out->from < 0 || out->to <= out->from ||
        out->entries_n > ID_RUN_ENTRIES_MAX || !id_bloom_blocks_are_valid(out->blocks_n))
        return -EBADMSG;
    int64_t size_bytes = disk->size(disk, path);
    if (size_bytes < 0)
        return (int)size_bytes;
    return (uint64_t)size_bytes == id_run_file_bytes(out) ? 0 : -EBADMSG;
}

int id_run_load(struct disk *disk, const char *dir, struct id_run *run)
{
    ASSERT(!run->fences);
    const struct id_run_header *h = &run->header;
    char path[DISK_PATH_MAX];
    id_run_path(dir, h->number, path);
    id_bloom_init(&run->filter, h->blocks_n);
    run->fences = mem_alloc(fences_bytes(h) + 1);
    uint64_t position = id_run_page_position(id_run_pages(h));
    size_t filter_bytes = id_bloom_size_bytes(&run->filter);
    int status = read_exactly(disk, path, position, run->filter.bits, filter_bytes);
    if (!status)
        status = read_exactly(disk, path, position + filter_bytes, run->fences, fences_bytes(h));
    if (!status && h->summary_crc != crc32c(crc32c(0, run->filter.bits, filter_bytes), run->fences,
                                            fences_bytes(h)))
        status = -EBADMSG;
    if (status)
        id_run_release(run);
    return status;
}

/* ---- pages ---- */

/* Returns how many of the n sorted items, which begin with a hash, are at most `hash`. */
static size_t count_up_to(const uint8_t *items, size_t n, size_t item_bytes, const uint8_t *hash)
{
    size_t low = 0;
    while (low < n) {
        size_t middle = low + (n - low) / 2;
        if (memcmp(items + middle * item_bytes, hash, ID_HASH_BYTES) <= 0)
            low = middle + 1;
        else
            n = middle;
    }
    return low;
}

int64_t id_run_find_page(const struct id_run *run, const uint8_t *hash)
{
    ASSERT(run->fences);
    if (!id_bloom_may_contain(&run->filter, hash))
        return -1;
    return (int64_t)count_up_to(run->fences, id_run_pages(&run->header), ID_HASH_BYTES, hash) - 1;
}

/* It includes the page's place, so that a page of another place or file does not pass. */
static uint32_t page_crc(const uint8_t *page, uint64_t number, uint32_t index)
{
    uint8_t place[12];
    be64_put(place, number);
    be32_put(place + 8, index);
    return crc32c(crc32c(0, place, sizeof place), page, ID_PAGE_BYTES - CRC_BYTES);
}

void id_page_seal(uint8_t page[ID_PAGE_BYTES], uint64_t number, uint32_t index)
{
    be32_put(page + ID_PAGE_BYTES - CRC_BYTES, page_crc(page, number, index));
}

int id_run_read_pages(struct disk *disk, const char *dir, uint64_t number, uint32_t first,
                      uint32_t n, bool only_cached, uint8_t *out)
{
    char path[DISK_PATH_MAX];
    uint64_t position = id_run_page_position(first);
    size_t size_bytes = (size_t)n * ID_PAGE_BYTES;
    int status = 0;
    id_run_path(dir, number, path);
    if (!only_cached)
        status = read_exactly(disk, path, position, out, size_bytes);
    else if (!disk->read_cached ||
             disk->read_cached(disk, path, position, out, size_bytes) != (int64_t)size_bytes)
        status = -EAGAIN;
    for (uint32_t i = 0; !status && i < n; i++) {
        const uint8_t *page = out + (size_t)i * ID_PAGE_BYTES;
        if (be32_get(page + ID_PAGE_BYTES - CRC_BYTES) != page_crc(page, number, first + i))
            status = -EBADMSG;
    }
    return status;
}

void id_entry_put(const struct id_entry *e, uint8_t out[ID_ENTRY_BYTES])
{
    memcpy(out, e->hash, ID_HASH_BYTES);
    be32_put(out + 12, e->stored_s);
    be64_put(out + 16, (uint64_t)e->offset);
    be64_put(out + 24, e->digest);
}

void id_entry_get(const uint8_t in[ID_ENTRY_BYTES], struct id_entry *out)
{
    memcpy(out->hash, in, ID_HASH_BYTES);
    out->stored_s = be32_get(in + 12);
    out->offset = (int64_t)be64_get(in + 16);
    out->digest = be64_get(in + 24);
}

bool id_page_find(const uint8_t page[ID_PAGE_BYTES], uint32_t index, uint32_t entries_n,
                  const uint8_t *hash, struct id_entry *out)
{
    ASSERT((uint64_t)index * ID_PAGE_ENTRIES < entries_n);
    size_t n = min_u64(entries_n - index * ID_PAGE_ENTRIES, ID_PAGE_ENTRIES);
    size_t at = count_up_to(page, n, ID_ENTRY_BYTES, hash);
    if (at == 0 || memcmp(page + (at - 1) * ID_ENTRY_BYTES, hash, ID_HASH_BYTES) != 0)
        return false;
    id_entry_get(page + (at - 1) * ID_ENTRY_BYTES, out);
    return true;
}
