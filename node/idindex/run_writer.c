#include "idindex/run_writer.h"

#include "base/check.h"
#include "base/crc32c.h"
#include "base/mem.h"

#include <errno.h>

void id_run_writer_init(struct id_run_writer *w, const char *dir,
                        const struct id_run_header *header, uint32_t entries_max)
{
    ASSERT(entries_max <= ID_RUN_ENTRIES_MAX && header->from < header->to);
    *w = (struct id_run_writer){.entries_max = entries_max};
    w->run.header = (struct id_run_header){.number = header->number,
                                           .from = header->from,
                                           .to = header->to,
                                           .epoch = header->epoch,
                                           .earlier_s = header->earlier_s,
                                           .home_layout = header->home_layout,
                                           .blocks_n = id_bloom_blocks_for(entries_max)};
    id_run_path(dir, header->number, w->path);
    id_bloom_init(&w->run.filter, w->run.header.blocks_n);
    w->run.fences = mem_alloc(((size_t)entries_max / ID_PAGE_ENTRIES + 1) * ID_HASH_BYTES);
}

void id_run_writer_free(struct id_run_writer *w)
{
    id_run_release(&w->run);
    bytes_free(&w->pages);
}

static int write_pages(struct id_run_writer *w, struct disk *disk)
{
    uint64_t position = id_run_page_position(w->written_pages);
    size_t size_bytes = w->pages.n;
    for (size_t at = 0; at < size_bytes; at += ID_PAGE_BYTES)
        id_page_seal(w->pages.p + at, w->run.header.number, w->written_pages++);
    int status = size_bytes > 0 ? disk->write(disk, w->path, position, w->pages.p, size_bytes) : 0;
    bytes_clear(&w->pages);
    return status;
}

static int begin_page(struct id_run_writer *w, struct disk *disk, const uint8_t *hash)
{
    int status = w->pages.n == (size_t)ID_IO_PAGES * ID_PAGE_BYTES ? write_pages(w, disk) : 0;
    memcpy(w->run.fences + (size_t)id_run_pages(&w->run.header) * ID_HASH_BYTES, hash,
           ID_HASH_BYTES);
    bytes_reserve(&w->pages, ID_PAGE_BYTES);
    memset(w->pages.p + w->pages.n, 0, ID_PAGE_BYTES);
    w->pages.n += ID_PAGE_BYTES;
    return status;
}

int id_run_writer_add(struct id_run_writer *w, struct disk *disk, const struct id_entry *e)
{
    struct id_run_header *h = &w->run.header;
    int order = h->entries_n > 0 ? memcmp(e->hash, w->last_hash, ID_HASH_BYTES) : 1;
    if (order <= 0)
        return order < 0 ? -EBADMSG : 0; /* only a damaged input is out of order */
    ASSERT(h->entries_n < w->entries_max);
    size_t place = h->entries_n % ID_PAGE_ENTRIES;
    int status = place == 0 ? begin_page(w, disk, e->hash) : 0;
    id_entry_put(e, w->pages.p + w->pages.n - ID_PAGE_BYTES + place * ID_ENTRY_BYTES);
    id_bloom_add(&w->run.filter, e->hash);
    memcpy(w->last_hash, e->hash, ID_HASH_BYTES);
    if (h->entries_n == 0 || e->stored_s < h->oldest_s)
        h->oldest_s = e->stored_s;
    if (e->stored_s > h->newest_s)
        h->newest_s = e->stored_s;
    h->entries_n++;
    return status;
}

int id_run_writer_finish(struct id_run_writer *w, struct disk *disk, const char *dir)
{
    struct id_run *run = &w->run;
    uint8_t header[ID_RUN_HEADER_BYTES];
    uint32_t pages_n = id_run_pages(&run->header);
    uint64_t position = id_run_page_position(pages_n);
    size_t filter_bytes = id_bloom_size_bytes(&run->filter);
    size_t fences_bytes = (size_t)pages_n * ID_HASH_BYTES;
    run->header.summary_crc =
        crc32c(crc32c(0, run->filter.bits, filter_bytes), run->fences, fences_bytes);
    id_run_put_header(&run->header, header);

    int status = write_pages(w, disk);
    if (!status)
        status = disk->write(disk, w->path, position, run->filter.bits, filter_bytes);
    if (!status && fences_bytes > 0)
        status = disk->write(disk, w->path, position + filter_bytes, run->fences, fences_bytes);
    if (!status)
        status = disk->sync(disk, w->path);
    if (!status)
        status = disk->write(disk, w->path, 0, header, sizeof header);
    if (!status)
        status = disk->sync(disk, w->path);
    return status ? status : disk->sync_dir(disk, dir);
}
