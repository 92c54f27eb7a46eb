#include "net/budget.h"

#include "base/check.h"
#include "base/mem.h"

enum {
    LARGE_BYTES = 32 * 1024, /* buffers whose return may make room for another large one */
    RESERVE_SHARE = 8,
};

void budget_init(struct budget *b, uint64_t limit_bytes, void (*wake)(void *arg), void *arg)
{
    atomic_init(&b->used_bytes, 0);
    atomic_init(&b->waiting, false);
    atomic_init(&b->waiting_large, false);
    b->limit_bytes = limit_bytes;
    b->wake = wake;
    b->wake_arg = arg;
}

uint64_t budget_used(const struct budget *b)
{
    return atomic_load(&b->used_bytes);
}

bool budget_has(const struct budget *b, uint64_t size_bytes)
{
    uint64_t used = budget_used(b), limit = b->limit_bytes;
    return used <= limit && size_bytes <= limit - used;
}

static void budget_release(struct buf *buf, void *arg)
{
    struct budget *b = arg;
    uint64_t before = atomic_fetch_sub(&b->used_bytes, buf->cap);
    ASSERT(before >= buf->cap);
    size_t cap = buf->cap;
    mem_free(buf);
    bool wake = atomic_load(&b->waiting) && atomic_exchange(&b->waiting, false);
    if (cap >= LARGE_BYTES && atomic_load(&b->waiting_large))
        wake = atomic_exchange(&b->waiting_large, false) || wake;
    if (wake)
        b->wake(b->wake_arg);
}

static struct buf *counted_buf(struct budget *b, size_t cap)
{
    struct buf *buf = buf_new(cap);
    buf->release = budget_release;
    buf->release_arg = b;
    return buf;
}

struct buf *budget_buf_forced(struct budget *b, size_t cap)
{
    atomic_fetch_add(&b->used_bytes, cap);
    return counted_buf(b, cap);
}

/* Checks and takes in one step, because several threads may want the same bytes. */
static struct buf *take_leaving(struct budget *b, size_t cap, uint64_t free_bytes)
{
    uint64_t used = atomic_load(&b->used_bytes);
    while (used + cap + free_bytes <= b->limit_bytes)
        if (atomic_compare_exchange_weak(&b->used_bytes, &used, used + cap))
            return counted_buf(b, cap);
    return NULL;
}

static struct buf *take_or_wait(struct budget *b, size_t cap, uint64_t free_bytes,
                                atomic_bool *waiting)
{
    struct buf *buf = take_leaving(b, cap, free_bytes);
    if (buf)
        return buf;
    /* Bytes may have come back between the look and the flag: look again, so that the wake-up is
     * never missed. */
    atomic_store(waiting, true);
    return take_leaving(b, cap, free_bytes);
}

struct buf *budget_buf(struct budget *b, size_t cap)
{
    return take_or_wait(b, cap, 0, &b->waiting);
}

static uint64_t left_by_large(const struct budget *b, uint64_t spare_bytes)
{
    uint64_t spare = spare_bytes < b->limit_bytes / 2 ? spare_bytes : b->limit_bytes / 2;
    return spare + b->limit_bytes / RESERVE_SHARE;
}

bool budget_has_large(const struct budget *b, size_t cap, uint64_t spare_bytes)
{
    return budget_has(b, cap + left_by_large(b, spare_bytes));
}

struct buf *budget_buf_sparing(struct budget *b, size_t cap, uint64_t spare_bytes)
{
    return take_leaving(b, cap, left_by_large(b, spare_bytes));
}

struct buf *budget_buf_large(struct budget *b, size_t cap)
{
    return take_or_wait(b, cap, left_by_large(b, 0), &b->waiting_large);
}
