#include "disk/uncached_write.h"

#include "base/mem.h"
#include "disk/limits.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

/* The data left to write: the first page's existing bytes, the operation's parts, then zeros. */
struct source {
    struct slice now;
    const struct buf_slice *part;
    size_t parts_n;
    uint64_t offset;
};

static void take(struct source *s, uint8_t *to, size_t n)
{
    while (n && (s->now.n || s->parts_n)) {
        if (!s->now.n) {
            s->now = s->part++->bytes;
            s->parts_n--;
            continue;
        }
        size_t k = n < s->now.n ? n : s->now.n;
        memcpy(to, s->now.p, k);
        s->now = slice_of(s->now.p + k, s->now.n - k);
        to += k;
        n -= k;
    }
    memset(to, 0, n);
}

/* Writes up to file offset `end`, one staging buffer at a time. */
static int write_to(struct bypass *b, int fd, struct source *s, uint64_t end)
{
    while (s->offset < end) {
        size_t n = end - s->offset < BYPASS_STAGE_BYTES ? end - s->offset : BYPASS_STAGE_BYTES;
        take(s, b->stage, n);
        for (size_t done = 0; done < n;) {
            struct iovec iov = {b->stage + done, n - done};
            ssize_t r = pwritev(fd, &iov, 1, (off_t)(s->offset + done));
            if (r < 0 && errno == EINTR) {
                continue;
            }
            if (r <= 0) {
                return r < 0 ? -errno : -EIO;
            }
            done += (size_t)r;
        }
        s->offset += n;
    }
    return 0;
}

/* Sets O_DIRECT temporarily, because a second descriptor for each file would count against the
 * process's limit. Returns the flags to restore, or -1. */
static int turn_direct(int fd)
{
    int flags = fcntl(fd, F_GETFL);
    return flags < 0 || fcntl(fd, F_SETFL, flags | O_DIRECT) < 0 ? -1 : flags;
}

static int write_direct(struct bypass *b, int fd, struct source *s, uint64_t end)
{
    int flags = turn_direct(fd);
    if (flags < 0) {
        return -EINVAL;
    }
    int rc = write_to(b, fd, s, end);
    return fcntl(fd, F_SETFL, flags) < 0 ? -EIO : rc;
}

/* Uses a huge page if available, so that the disk receives each write as contiguous memory. */
static bool make_stage(struct bypass *b)
{
    b->stage = aligned_alloc(BYPASS_STAGE_BYTES, BYPASS_STAGE_BYTES);
    if (b->stage) {
        madvise(b->stage, BYPASS_STAGE_BYTES, MADV_HUGEPAGE);
    }
    return b->stage != NULL;
}

/* Loads the bytes of the page that precede `offset`. If the last write ended there, they are
 * still in memory, which saves a disk read. */
static bool know_page(struct fdcache_file *file, uint64_t offset)
{
    size_t n = offset % DIRECT_ALIGN_BYTES;
    bool known = !n || file->page_end == offset;
    if (!file->page) {
        file->page = mem_alloc(DIRECT_ALIGN_BYTES);
    }
    file->page_end = 0;
    return known || pread(file->fd, file->page, n, (off_t)(offset - n)) == (ssize_t)n;
}

int bypass_write(struct bypass *b, struct fdcache_file *file, const struct disk_op *op)
{
    uint64_t end = op->offset, page = DIRECT_ALIGN_BYTES;
    for (size_t i = 0; i < op->parts_n; i++) {
        end += op->part[i].bytes.n;
    }
    uint64_t from = op->offset / page * page, to = (end + page - 1) / page * page;
    if (lseek(file->fd, 0, SEEK_END) < (off_t)to) {
        to = end / page * page; /* padding would extend the file: use the cache for the tail */
    }
    if (b->unusable || from >= to || (!b->stage && !make_stage(b)) ||
        !know_page(file, op->offset)) {
        return -ENOTSUP;
    }
    struct source s = {.now = slice_of(file->page, op->offset - from),
                       .part = op->part,
                       .parts_n = op->parts_n,
                       .offset = from};
    int rc = write_direct(b, file->fd, &s, to);
    if (rc == -EINVAL) { /* O_DIRECT is unsupported or needs larger blocks */
        b->unusable = true;
        return -ENOTSUP;
    }
    if (rc) {
        return rc;
    }
    b->bytes += (to < end ? to : end) - op->offset;
    if (to < end) {
        return write_to(b, file->fd, &s, end);
    }
    memcpy(file->page, b->stage + (to - page - from) % BYPASS_STAGE_BYTES, page);
    file->page_end = end;
    return 0;
}

/* Are both ends in the page cache? Uses mincore, because a read would load them. */
static bool is_cached(int fd, uint64_t offset, size_t n)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE), span = offset % page + n;
    unsigned char first = 0, last = 0;
    uint8_t *mapped = mmap(NULL, span, PROT_READ, MAP_SHARED, fd, (off_t)(offset - offset % page));
    if (mapped == MAP_FAILED) {
        return false;
    }
    mincore(mapped, 1, &first);
    mincore(mapped + (span - 1) / page * page, 1, &last);
    munmap(mapped, span);
    return first & last & 1;
}

int64_t bypass_read(struct bypass *b, int fd, uint64_t offset, void *p, size_t n)
{
    size_t page = DIRECT_ALIGN_BYTES, before = offset % page;
    struct iovec iov = {.iov_len = (before + n + page - 1) / page * page};
    if (b->unusable || !n || iov.iov_len > BYPASS_STAGE_BYTES || is_cached(fd, offset, n) ||
        (!b->stage && !make_stage(b))) {
        return -ENOTSUP;
    }
    int flags = turn_direct(fd);
    iov.iov_base = b->stage;
    ssize_t got = flags < 0 ? -1 : preadv(fd, &iov, 1, (off_t)(offset - before));
    b->unusable = flags < 0 || (got < 0 && errno == EINVAL);
    if (flags >= 0 && fcntl(fd, F_SETFL, flags) < 0) {
        return -EIO;
    }
    if (got < (ssize_t)(before + n)) { /* the normal read reports the error */
        return -ENOTSUP;
    }
    memcpy(p, b->stage + before, n);
    return (int64_t)n;
}

void bypass_free(struct bypass *b)
{
    free(b->stage);
}
