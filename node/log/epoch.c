/* The leader epochs of a partition's log, and where each begins. */
#include "log/internal.h"

#include "base/mem.h"

void log_epochs_cut(struct plog *p, int64_t offset)
{
    while (p->epochs_n && p->epoch[p->epochs_n - 1].start_offset >= offset) {
        p->epochs_n--;
    }
}

void log_epoch_add(struct plog *p, int32_t epoch, int64_t offset)
{
    const struct log_epoch *last = p->epochs_n ? &p->epoch[p->epochs_n - 1] : NULL;
    /* The first batch of an empty log may have the last epoch but lie below its start offset. */
    if (last && (last->epoch > epoch || (last->epoch == epoch && last->start_offset <= offset))) {
        return;
    }
    log_epochs_cut(p, offset); /* drop epochs that have no records */
    if (p->epochs_n == LOG_EPOCHS_MAX) {
        memmove(p->epoch, p->epoch + 1, (--p->epochs_n) * sizeof *p->epoch);
    }
    MEM_ROOM(p->epoch, p->epochs_n, p->epochs_cap, 1);
    p->epoch[p->epochs_n++] = (struct log_epoch){.epoch = epoch, .start_offset = offset};
}

struct log_epoch *log_epochs_copy(const struct plog *p)
{
    struct log_epoch *copy = mem_alloc((p->epochs_n + 1) * sizeof *copy);
    return p->epochs_n ? memcpy(copy, p->epoch, p->epochs_n * sizeof *copy) : copy;
}

/* How many epochs begin at or below the offset. */
static uint32_t epochs_begun(const struct log_epoch *epoch, uint32_t n, int64_t offset)
{
    uint32_t lo = 0, hi = n;
    while (lo < hi) {
        uint32_t mid = lo + (hi - lo) / 2;
        if (epoch[mid].start_offset <= offset) {
            lo = mid + 1;
        } else {
            hi = mid;
        }
    }
    return lo;
}

int32_t log_epoch_in(const struct log_epoch *epoch, uint32_t n, int64_t offset)
{
    uint32_t begun = epochs_begun(epoch, n, offset);
    return begun ? epoch[begun - 1].epoch : -1;
}

int32_t log_epoch_find(const struct plog *p, int64_t offset, int64_t *until)
{
    uint32_t lo = epochs_begun(p->epoch, p->epochs_n, offset);
    *until = lo < p->epochs_n ? p->epoch[lo].start_offset : INT64_MAX;
    return lo ? p->epoch[lo - 1].epoch : -1;
}

int32_t plog_epoch_at(const struct plog *p, int64_t offset)
{
    int64_t until;
    return log_epoch_find(p, offset, &until);
}

int32_t plog_last_epoch(const struct plog *p)
{
    return p->epochs_n ? p->epoch[p->epochs_n - 1].epoch : -1;
}

void plog_epoch_end(const struct plog *p, int32_t epoch, int32_t *found_epoch, int64_t *end_offset)
{
    uint32_t lo = 0, hi = p->epochs_n;
    while (lo < hi) {
        uint32_t mid = lo + (hi - lo) / 2;
        if (p->epoch[mid].epoch <= epoch) {
            lo = mid + 1;
        } else {
            hi = mid;
        }
    }
    *found_epoch = lo ? p->epoch[lo - 1].epoch : -1;
    *end_offset = lo < p->epochs_n ? p->epoch[lo].start_offset : p->end.offset;
}
