#include "log/format.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/crc32c.h"

static const uint32_t file_magic = 0x57524a46;       /* WRJF */
static const uint32_t group_magic = 0x57524a47;      /* WRJG */
static const uint32_t index_magic = 0x57524958;      /* WRIX */
static const uint32_t checkpoint_magic = 0x57524350; /* WRCP */

/* All four headers begin alike: magic, CRC over what follows the CRC, version. */
static void seal_version(uint8_t *p, size_t n, uint32_t magic, uint32_t version)
{
    be32_put(p, magic);
    be32_put(p + 8, version ? version : LOG_FORMAT_VERSION);
    be32_put(p + 4, crc32c(0, p + 8, n - 8));
}

static void seal(uint8_t *p, size_t n, uint32_t magic)
{
    seal_version(p, n, magic, LOG_FORMAT_VERSION);
}

static bool known_version(const uint8_t *p)
{
    uint32_t version = be32_get(p + 8);
    uint32_t newest = be32_get(p) == file_magic ? LOG_FORMAT_CLEANED : LOG_FORMAT_VERSION;
    return version >= LOG_FORMAT_OLDEST && version <= newest;
}

static bool sealed(const uint8_t *p, size_t n, uint32_t magic)
{
    return be32_get(p) == magic && known_version(p) && be32_get(p + 4) == crc32c(0, p + 8, n - 8);
}

void log_file_header_put(uint8_t p[LOG_FILE_HEADER_BYTES], const struct log_file_header *h)
{
    memset(p, 0, LOG_FILE_HEADER_BYTES);
    be64_put(p + 16, h->store_id);
    be64_put(p + 24, h->seq);
    be64_put(p + 32, h->start_lsn);
    be64_put(p + 40, h->salt);
    be64_put(p + 48, h->capacity);
    seal_version(p, LOG_FILE_HEADER_BYTES, file_magic, h->version);
}

bool log_file_header_is_newer(const uint8_t p[LOG_FILE_HEADER_BYTES])
{
    return be32_get(p) == file_magic && be32_get(p + 8) > LOG_FORMAT_CLEANED &&
           be32_get(p + 4) == crc32c(0, p + 8, LOG_FILE_HEADER_BYTES - 8);
}

bool log_file_header_get(const uint8_t p[LOG_FILE_HEADER_BYTES], struct log_file_header *h)
{
    if (!sealed(p, LOG_FILE_HEADER_BYTES, file_magic)) {
        return false;
    }
    h->version = be32_get(p + 8);
    h->store_id = be64_get(p + 16);
    h->seq = be64_get(p + 24);
    h->start_lsn = be64_get(p + 32);
    h->salt = be64_get(p + 40);
    h->capacity = be64_get(p + 48);
    return true;
}

void log_group_header_put(uint8_t *p, const struct log_group_header *h)
{
    be32_put(p + 12, h->records_n);
    be64_put(p + 16, h->salt);
    be64_put(p + 24, h->lsn);
    be64_put(p + 32, h->synced_lsn);
    be32_put(p + 40, h->header_bytes);
    be32_put(p + 44, h->group_bytes);
    be64_put(p + 48, (uint64_t)h->time_ms);
    memset(p + 56, 0, LOG_GROUP_HEADER_BYTES - 56);
    seal(p, h->header_bytes, group_magic);
}

bool log_group_header_get(const uint8_t p[LOG_GROUP_HEADER_BYTES], struct log_group_header *h)
{
    if (be32_get(p) != group_magic || !known_version(p)) {
        return false;
    }
    h->records_n = be32_get(p + 12);
    h->salt = be64_get(p + 16);
    h->lsn = be64_get(p + 24);
    h->synced_lsn = be64_get(p + 32);
    h->header_bytes = be32_get(p + 40);
    h->group_bytes = be32_get(p + 44);
    h->time_ms = (int64_t)be64_get(p + 48);
    return h->header_bytes >= LOG_GROUP_HEADER_BYTES && h->group_bytes >= h->header_bytes;
}

bool log_group_header_intact(const uint8_t *p, const struct log_group_header *h)
{
    return sealed(p, h->header_bytes, group_magic);
}

static void truncate_put(uint8_t *p, const struct log_record *r)
{
    be64_put(p + 8, (uint64_t)r->base_offset);
    be64_put(p + 16, (uint64_t)r->segment);
    be32_put(p + 24, r->position);
    be32_put(p + 28, r->generation);
    be32_put(p + 32, r->next_generation);
    be64_put(p + 36, (uint64_t)r->max_timestamp);
    be64_put(p + 44, (uint64_t)r->max_offset);
    be32_put(p + 52, 0);
}

static void truncate_get(const uint8_t *p, struct log_record *r)
{
    r->base_offset = (int64_t)be64_get(p + 8);
    r->segment = (int64_t)be64_get(p + 16);
    r->position = be32_get(p + 24);
    r->generation = be32_get(p + 28);
    r->next_generation = be32_get(p + 32);
    r->max_timestamp = (int64_t)be64_get(p + 36);
    r->max_offset = (int64_t)be64_get(p + 44);
}

static bool has_held(const struct log_record *r)
{
    return r->kind == LOG_WATERMARK || r->kind == LOG_START;
}

size_t log_record_put(uint8_t *p, const struct log_record *r)
{
    p[0] = (uint8_t)r->kind;
    memset(p + 1, 0, 3);
    be32_put(p + 4, r->plog_no);
    if (r->kind == LOG_BATCH || r->kind == LOG_STORED) {
        be64_put(p + 8, (uint64_t)r->base_offset);
        be64_put(p + 16, (uint64_t)r->segment);
        be32_put(p + 24, r->position);
        be32_put(p + 28, r->size_bytes);
        be32_put(p + 32, r->crc);
        be32_put(p + 36, (uint32_t)r->records_n);
        be32_put(p + 40, (uint32_t)r->epoch);
        be64_put(p + 44, (uint64_t)r->max_timestamp);
        be32_put(p + 52, r->generation);
        return LOG_RECORD_BATCH_BYTES;
    }
    if (r->kind == LOG_TRUNCATE) {
        truncate_put(p, r);
        return LOG_RECORD_BATCH_BYTES;
    }
    be64_put(p + 8, (uint64_t)r->value);
    be32_put(p + 16, (uint32_t)r->inline_bytes.n);
    be32_put(p + 20, r->kind == LOG_EPOCH ? (uint32_t)r->epoch : r->generation);
    be64_put(p + 24, has_held(r) ? (uint64_t)r->held : 0);
    if (r->inline_bytes.n) {
        memcpy(p + LOG_RECORD_SMALL_BYTES, r->inline_bytes.p, r->inline_bytes.n);
    }
    return LOG_RECORD_SMALL_BYTES + r->inline_bytes.n;
}

size_t log_record_get(struct slice s, struct log_record *r)
{
    *r = (struct log_record){0};
    if (s.n < LOG_RECORD_SMALL_BYTES || s.p[0] < LOG_CREATE || s.p[0] > LOG_CLEANED) {
        return 0;
    }
    r->kind = (enum log_record_kind)s.p[0];
    r->plog_no = be32_get(s.p + 4);
    if (r->kind == LOG_BATCH || r->kind == LOG_STORED || r->kind == LOG_TRUNCATE) {
        if (s.n < LOG_RECORD_BATCH_BYTES) {
            return 0;
        }
        if (r->kind == LOG_TRUNCATE) {
            truncate_get(s.p, r);
            return LOG_RECORD_BATCH_BYTES;
        }
        r->base_offset = (int64_t)be64_get(s.p + 8);
        r->segment = (int64_t)be64_get(s.p + 16);
        r->position = be32_get(s.p + 24);
        r->size_bytes = be32_get(s.p + 28);
        r->crc = be32_get(s.p + 32);
        r->records_n = (int32_t)be32_get(s.p + 36);
        r->epoch = (int32_t)be32_get(s.p + 40);
        r->max_timestamp = (int64_t)be64_get(s.p + 44);
        r->generation = be32_get(s.p + 52);
        return LOG_RECORD_BATCH_BYTES;
    }
    r->value = (int64_t)be64_get(s.p + 8);
    size_t n = be32_get(s.p + 16);
    if (n > s.n - LOG_RECORD_SMALL_BYTES) {
        return 0;
    }
    r->generation = be32_get(s.p + 20);
    r->epoch = (int32_t)r->generation;
    r->held = has_held(r) ? (int64_t)be64_get(s.p + 24) : 0;
    r->inline_bytes = slice_of(s.p + LOG_RECORD_SMALL_BYTES, n);
    return LOG_RECORD_SMALL_BYTES + n;
}

void log_index_header_put(uint8_t *p, const struct log_index_header *h)
{
    memset(p, 0, LOG_INDEX_HEADER_BYTES);
    be32_put(p + 12, h->entries_n);
    be64_put(p + 16, (uint64_t)h->base);
    be32_put(p + 24, h->covered);
    be32_put(p + 28, h->interval);
    be32_put(p + 32, h->plog_no);
    be32_put(p + 36, h->timed);
    seal(p, LOG_INDEX_HEADER_BYTES + (size_t)h->entries_n * LOG_INDEX_ENTRY_BYTES, index_magic);
}

bool log_index_header_get(struct slice file, struct log_index_header *h)
{
    if (file.n < LOG_INDEX_HEADER_BYTES) {
        return false;
    }
    h->entries_n = be32_get(file.p + 12);
    if ((file.n - LOG_INDEX_HEADER_BYTES) / LOG_INDEX_ENTRY_BYTES < h->entries_n) {
        return false;
    }
    size_t n = LOG_INDEX_HEADER_BYTES + (size_t)h->entries_n * LOG_INDEX_ENTRY_BYTES;
    if (!sealed(file.p, n, index_magic)) {
        return false;
    }
    h->base = (int64_t)be64_get(file.p + 16);
    h->covered = be32_get(file.p + 24);
    h->interval = be32_get(file.p + 28);
    h->plog_no = be32_get(file.p + 32);
    h->timed = be32_get(file.p + 36) != 0;
    return true;
}

void log_checkpoint_header_put(uint8_t *p, const struct log_checkpoint_header *h)
{
    memset(p, 0, LOG_CHECKPOINT_HEADER_BYTES);
    be32_put(p + 12, h->plogs_n);
    be64_put(p + 16, h->store_id);
    be64_put(p + 24, h->seq);
    be64_put(p + 32, h->replay_lsn);
    be64_put(p + 40, h->synced_lsn);
    be64_put(p + 48, h->total_bytes);
    be32_put(p + 56, h->next_no);
    seal_version(p, h->total_bytes, checkpoint_magic, h->version);
}

void log_checkpoint_set_synced(uint8_t *p, size_t n, uint64_t synced_lsn)
{
    be64_put(p + 40, synced_lsn);
    seal(p, n, checkpoint_magic);
}

bool log_checkpoint_header_get(struct slice file, struct log_checkpoint_header *h)
{
    if (file.n < LOG_CHECKPOINT_HEADER_BYTES) {
        return false;
    }
    h->total_bytes = be64_get(file.p + 48);
    if (h->total_bytes < LOG_CHECKPOINT_HEADER_BYTES || h->total_bytes > file.n ||
        !sealed(file.p, h->total_bytes, checkpoint_magic)) {
        return false;
    }
    h->version = be32_get(file.p + 8);
    h->plogs_n = be32_get(file.p + 12);
    h->store_id = be64_get(file.p + 16);
    h->seq = be64_get(file.p + 24);
    h->replay_lsn = be64_get(file.p + 32);
    h->synced_lsn = be64_get(file.p + 40);
    h->next_no = be32_get(file.p + 56);
    return true;
}
