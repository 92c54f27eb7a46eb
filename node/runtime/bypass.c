#include "runtime/bypass.h"

#include "base/mem.h"
#include "runtime/limits.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

/* What is still to be written: what the first page had, the operation's parts, then zeros. */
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

/* Writes what lies before `end` in the file, a stage at a time. */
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

/* The descriptor is direct for this time only: a second one for each file would count against the
 * process's limit. */
static int write_direct(struct bypass *b, int fd, struct source *s, uint64_t end)
{
    int flags = fcntl(fd, F_GETFL);
    if (flags < 0 || fcntl(fd, F_SETFL, flags | O_DIRECT) < 0) {
        return -EINVAL;
    }
    int rc = write_to(b, fd, s, end);
    return fcntl(fd, F_SETFL, flags) < 0 ? -EIO : rc;
}

/* One huge page if the kernel has one: the disk then gets a write as one piece of memory. */
static bool make_stage(struct bypass *b)
{
    b->stage = aligned_alloc(BYPASS_STAGE_BYTES, BYPASS_STAGE_BYTES);
    if (b->stage) {
        madvise(b->stage, BYPASS_STAGE_BYTES, MADV_HUGEPAGE);
    }
    return b->stage != NULL;
}

/* What the page at `offset` holds before it: as the last write left it if that ended there, which
 * spares a read from the disk. */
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
        to = end / page * page; /* zeros would make the file longer: the cache takes the rest */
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
    if (rc == -EINVAL) { /* no O_DIRECT here, or it wants larger blocks */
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

void bypass_free(struct bypass *b)
{
    free(b->stage);
}
