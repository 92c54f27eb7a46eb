/* A run is an immutable file, `<number in hex>.ids`, with all IDs of one range of a partition's
 * offsets, sorted by hash. Numbers are big-endian.
 *
 *   page 0     "WRITIDS1", the fields of struct id_run_header in order, and a CRC32C of both
 *   pages      ID_PAGE_ENTRIES entries each, padded with zeros, and in the last 4 bytes a CRC32C of
 *              the run's number (8), the page's index (4) and the rest of the page
 *   filter     blocks_n blocks (bloom.h)
 *   fences     the first hash of each page
 *
 * An entry has the fields of struct id_entry in order. The header is written after the rest has
 * been synced, so a file with a valid header is complete.
 *
 * Functions that return an int return 0 or a negative errno, which is -EBADMSG for damage. */
#ifndef IDINDEX_RUN_H
#define IDINDEX_RUN_H

#include "idindex/bloom.h"
#include "log/disk.h"

struct id_entry {
    uint8_t hash[ID_HASH_BYTES];
    uint32_t stored_s; /* rounded up */
    int64_t offset;
    uint64_t digest; /* of the record (wire/once_checksum.h) */
};

#define ID_EARLIER_UNKNOWN UINT32_MAX

struct id_run_header {
    uint64_t number;  /* random */
    int64_t from, to; /* it has the IDs of the offsets [from, to) */
    int32_t epoch;    /* the leader epoch at to - 1; -1: not known */
    uint32_t entries_n, blocks_n;
    uint32_t earlier_s;          /* no ID below `from` was stored later; or ID_EARLIER_UNKNOWN */
    uint32_t oldest_s, newest_s; /* of its entries; 0 if it has none */
    uint64_t home_layout;        /* under which all its IDs are at home (once_memory.h); 0: none */
    uint32_t summary_crc;        /* of the filter and the fences */
};

/* What stays in memory. */
struct id_run {
    struct id_run_header header;
    struct id_bloom filter;
    uint8_t *fences; /* owned; NULL until it is loaded */
};

void id_run_release(struct id_run *run); /* frees its filter and fences */
size_t id_run_memory_bytes(const struct id_run *run);
uint32_t id_run_pages(const struct id_run_header *h);
uint64_t id_run_page_position(uint32_t page);
uint64_t id_run_file_bytes(const struct id_run_header *h);

void id_run_path(const char *dir, uint64_t number, char out[DISK_PATH_MAX]);
bool id_run_parse_name(const char *name, uint64_t *number);

enum { ID_RUN_HEADER_BYTES = 72 };
void id_run_put_header(const struct id_run_header *h, uint8_t out[ID_RUN_HEADER_BYTES]);
int id_run_read_header(struct disk *disk, const char *dir, uint64_t number,
                       struct id_run_header *out);
/* Reads the filter and the fences of run->header. After an error, the run has neither. */
int id_run_load(struct disk *disk, const char *dir, struct id_run *run);

/* Returns the only page that can have the hash, or -1 if the run does not have it. */
int64_t id_run_find_page(const struct id_run *run, const uint8_t *hash);
/* Reads and verifies n pages. With `only_cached`, returns -EAGAIN instead of waiting. */
int id_run_read_pages(struct disk *disk, const char *dir, uint64_t number, uint32_t first,
                      uint32_t n, bool only_cached, uint8_t *out);

void id_entry_put(const struct id_entry *e, uint8_t out[ID_ENTRY_BYTES]);
void id_entry_get(const uint8_t in[ID_ENTRY_BYTES], struct id_entry *out);
void id_page_seal(uint8_t page[ID_PAGE_BYTES], uint64_t number, uint32_t index);
/* Searches the verified page with this index in a run of entries_n entries. */
bool id_page_find(const uint8_t page[ID_PAGE_BYTES], uint32_t index, uint32_t entries_n,
                  const uint8_t *hash, struct id_entry *out);

#endif
