/* The steps of a survey: verify batches in order and, after a damaged one, search for the next
 * intact one. Does not access the store. */
#include "log/survey.h"

#include "base/codec.h"
#include "base/mem.h"

#include <errno.h>

enum { AT_LENGTH = 8, AT_LAST_DELTA = 23, UNREADABLE_BYTE = 0xa5 };

/* ---- reading despite errors ---- */

static bool is_about_the_process(int64_t status)
{
    return status == -EMFILE || status == -ENFILE || status == -ENOMEM || status == -EACCES ||
           status == -EPERM || status == -EAGAIN || status == -EROFS;
}

static int64_t lenient_read(struct disk *disk, const char *path, uint64_t offset, void *p, size_t n)
{
    struct lenient_disk *d = (struct lenient_disk *)disk;
    size_t done = 0, most = n;
    while (done < n) {
        size_t want = most < n ? LOG_ALIGN - (size_t)((offset + done) % LOG_ALIGN) : n;
        want = want < n - done ? want : n - done;
        int64_t got = d->real->read(d->real, path, offset + done, (uint8_t *)p + done, want);
        if (is_about_the_process(got)) {
            d->status = d->status ? d->status : (int)got;
            return got;
        }
        if (got < 0 && got != -ENOENT && most == n) {
            most = 0; /* retry page by page: most may be readable */
            continue;
        }
        got = got < 0 ? 0 : got;
        memset((uint8_t *)p + done + got, UNREADABLE_BYTE, want - (size_t)got);
        done += want;
    }
    return (int64_t)n;
}

void log_lenient_init(struct lenient_disk *d, struct disk *real)
{
    *d = (struct lenient_disk){.disk = {.read = lenient_read}, .real = real};
}

/* ---- the end of a damaged range ---- */

static struct log_reader reader_at(const struct survey *v, struct disk *disk, struct log_place at)
{
    return (struct log_reader){.disk = disk,
                               .path = v->path,
                               .position = at.position,
                               .end = v->limit.position,
                               .offset = at.offset,
                               .epochs = v->epoch,
                               .epochs_n = v->epochs_n};
}

/* Returns the first known batch boundary after `position`. */
static struct log_place anchor_behind(const struct survey *v, uint32_t position)
{
    const struct log_index *x = v->anchors;
    const struct log_index_entry *at = x ? log_index_by_position(x, position) : NULL;
    uint32_t i = at ? (uint32_t)(at - x->entry) + 1 : 0;
    if (!x || i == x->n || x->entry[i].position >= v->limit.position) {
        return v->limit;
    }
    return (struct log_place){x->entry[i].position, v->base + x->entry[i].offset};
}

static bool header_read(const struct survey *v, struct disk *disk, uint32_t position,
                        uint8_t h[LOG_BATCH_HEADER_BYTES])
{
    return disk->read(disk, v->path, position, h, LOG_BATCH_HEADER_BYTES) == LOG_BATCH_HEADER_BYTES;
}

/* Advances *at by the header's length and offset count. Returns false if the result is beyond or
 * inconsistent with the anchor. */
static bool claimed_end(const uint8_t *h, struct log_place anchor, struct log_place *at)
{
    uint64_t size = (uint64_t)be32_get(h + AT_LENGTH) + LOG_BATCH_PREFIX_BYTES;
    int64_t offsets = (int64_t)be32_get(h + AT_LAST_DELTA) + 1;
    if (size < LOG_BATCH_HEADER_BYTES || size > anchor.position - at->position ||
        offsets > anchor.offset - at->offset) {
        return false;
    }
    at->position += (uint32_t)size;
    at->offset += offsets;
    return (at->position == anchor.position) == (at->offset == anchor.offset);
}

/* Do headers with contiguous offsets lead from `at` to the anchor, or for at least `links`
 * links? */
static bool chain_holds(const struct survey *v, struct disk *disk, struct log_place at,
                        struct log_place anchor, uint32_t links)
{
    uint8_t h[LOG_BATCH_HEADER_BYTES];
    for (; at.position < anchor.position; links--) {
        if (!header_read(v, disk, at.position, h) || (int64_t)be64_get(h) != at.offset) {
            return false;
        }
        if (!links) {
            return true;
        }
        if (!claimed_end(h, anchor, &at)) {
            return false;
        }
    }
    return true;
}

/* Does the damaged batch end at `at`, although only its length or its offset count agrees? True
 * if its length leads there, or if its CRC matches the bytes up to there. */
static bool ends_at(const struct survey *v, struct disk *disk, struct log_place bad,
                    struct log_place at)
{
    uint8_t h[LOG_BATCH_HEADER_BYTES];
    uint32_t size = at.position - bad.position;
    if (!header_read(v, disk, bad.position, h)) {
        return false;
    }
    if (be32_get(h + AT_LENGTH) == size - LOG_BATCH_PREFIX_BYTES) {
        return true;
    }
    if ((int64_t)be32_get(h + AT_LAST_DELTA) + 1 != at.offset - bad.offset) {
        return false;
    }
    uint8_t *bytes = mem_alloc(size);
    bool intact = disk->read(disk, v->path, bad.position, bytes, size) == size;
    be32_put(bytes + AT_LENGTH, size - LOG_BATCH_PREFIX_BYTES);
    intact = intact && log_batch_intact(slice_of(bytes, size));
    mem_free(bytes);
    return intact;
}

/* A record may contain bytes that look like batches, so a candidate counts only if its chain
 * ends at the anchor. Without an index the anchor may be far away, and a few links must suffice. */
static struct log_place search(const struct survey *v, struct disk *disk, struct log_place bad,
                               struct log_place anchor)
{
    uint32_t links = anchor.position == v->limit.position ? LOG_SURVEY_LINKS : UINT32_MAX;
    uint8_t *chunk = mem_alloc(LOG_SCAN_BYTES + LOG_BATCH_HEADER_BYTES);
    struct log_place found = anchor;
    uint32_t at = bad.position + LOG_BATCH_HEADER_BYTES;
    for (; at + LOG_BATCH_HEADER_BYTES <= found.position; at += LOG_SCAN_BYTES) {
        uint32_t n = anchor.position - at - LOG_BATCH_HEADER_BYTES + 1;
        n = n < LOG_SCAN_BYTES ? n : LOG_SCAN_BYTES;
        if (disk->read(disk, v->path, at, chunk, n + LOG_BATCH_HEADER_BYTES - 1) < 0) {
            break;
        }
        for (uint32_t i = 0; i < n && at + i < found.position; i++) {
            if (chunk[i + LOG_BATCH_MAGIC_AT] != 2) {
                continue;
            }
            struct log_place candidate = {at + i, (int64_t)be64_get(chunk + i)};
            if (candidate.offset > bad.offset && candidate.offset < anchor.offset &&
                (chain_holds(v, disk, candidate, anchor, links) ||
                 (chain_holds(v, disk, candidate, anchor, 1) &&
                  ends_at(v, disk, bad, candidate)))) {
                found = candidate;
            }
        }
    }
    mem_free(chunk);
    return found;
}

/* Returns the start of the next batch, intact or not, after a damaged one. */
static struct log_place place_behind(const struct survey *v, struct disk *disk,
                                     struct log_place bad)
{
    struct log_place anchor = anchor_behind(v, bad.position), end = bad;
    uint8_t h[LOG_BATCH_HEADER_BYTES];
    if (header_read(v, disk, bad.position, h) && claimed_end(h, anchor, &end) &&
        chain_holds(v, disk, end, anchor, 0)) {
        return end;
    }
    return search(v, disk, bad, anchor);
}

static void found_add(struct survey *v, struct log_place from, struct log_place to)
{
    struct plog_damage *last = v->found_n ? &v->found[v->found_n - 1] : NULL;
    if (!last || (last->end != from.position && v->found_n < LOG_DAMAGE_MAX)) {
        MEM_ROOM(v->found, v->found_n, v->found_cap, 4);
        last = &v->found[v->found_n++];
        *last = (struct plog_damage){.first = from.offset, .position = from.position};
    }
    last->next = to.offset;
    last->end = to.position;
}

/* ---- a step ---- */

/* Reads intact batches up to a position. False: the one at v->at is damaged. */
static bool read_intact(struct survey *v, struct disk *disk, uint64_t to)
{
    struct log_reader r = reader_at(v, disk, v->at);
    struct slice batch;
    bool intact = true;
    while (intact && !v->finished && r.position < to) {
        intact = log_reader_next(&r, &batch, NULL) == 1 && r.offset <= v->limit.offset &&
                 (r.position == v->limit.position) == (r.offset == v->limit.offset);
        if (intact) {
            v->finished = v->at.offset >= v->until || r.position == v->limit.position;
            v->at = (struct log_place){(uint32_t)r.position, r.offset};
        }
    }
    mem_free(r.bytes);
    return intact;
}

void survey_step(struct survey *v, struct disk *disk)
{
    struct lenient_disk lenient;
    uint64_t to = v->at.position + v->step_bytes;
    log_lenient_init(&lenient, disk);
    while (!v->finished && v->at.position < to && !lenient.status) {
        if (read_intact(v, &lenient.disk, to) || lenient.status) {
            break;
        }
        if (!v->locates) {
            v->stopped = true;
            break;
        }
        struct log_place behind = place_behind(v, &lenient.disk, v->at);
        found_add(v, v->at, behind);
        v->at = behind;
        v->finished = behind.position == v->limit.position;
    }
    v->status = lenient.status;
}
