#include "runtime/bypass.h"

#include "runtime/limits.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>

/* The bytes of an operation that are still to be written. */
struct source {
    const struct buf_slice *part;
    size_t taken; /* of that part */
    uint64_t offset;
};

static void take(struct source *s, uint8_t *to, size_t n)
{
    while (n) {
        size_t left = s->part->bytes.n - s->taken, k = n < left ? n : left;
        if (k) {
            memcpy(to, s->part->bytes.p + s->taken, k);
        }
        to += k;
        n -= k;
        s->taken += k;
        if (k == left) {
            s->part++;
            s->taken = 0;
        }
    }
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

int bypass_write(struct bypass *b, int fd, const struct disk_op *op)
{
    uint64_t end = op->offset, page = DIRECT_ALIGN_BYTES;
    for (size_t i = 0; i < op->parts_n; i++) {
        end += op->part[i].bytes.n;
    }
    uint64_t from = (op->offset + page - 1) / page * page, to = end / page * page;
    if (b->unusable || from >= to || (!b->stage && !make_stage(b))) {
        return -ENOTSUP;
    }
    struct source s = {.part = op->part, .offset = op->offset};
    int rc = write_to(b, fd, &s, from);
    rc = rc ? rc : write_direct(b, fd, &s, to);
    if (rc == -EINVAL) { /* no O_DIRECT here, or it wants larger blocks */
        b->unusable = true;
        return -ENOTSUP;
    }
    b->bytes += rc ? 0 : to - from;
    return rc ? rc : write_to(b, fd, &s, end);
}

void bypass_free(struct bypass *b)
{
    free(b->stage);
}
