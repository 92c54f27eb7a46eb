/* Segment size and age limits, and rolling to a new segment. */
#include "log/internal.h"

uint64_t log_segment_full_bytes(const struct plog *p)
{
    return p->settings.segment_bytes ? p->settings.segment_bytes : p->store->config.segment_bytes;
}

/* Retention deletes only whole, closed segments, so the topic's retention limits their size. */
uint64_t log_segment_most_bytes(const struct plog *p)
{
    uint64_t most = log_segment_full_bytes(p), least = p->settings.batch_bytes;
    if (p->settings.retention_bytes >= 0) {
        uint64_t part = (uint64_t)p->settings.retention_bytes / LOG_RETENTION_PARTS;
        least = least ? least : LOG_BATCH_STANDARD_BYTES;
        part = part > least ? part : least;
        most = part < most ? part : most;
    }
    return most;
}

int64_t log_segment_retention_ms(const struct plog *p)
{
    int64_t part = p->settings.retention_ms / LOG_RETENTION_PARTS;
    return part > LOG_RETENTION_SPAN_MS ? part : LOG_RETENTION_SPAN_MS;
}

int64_t log_segment_most_ms(const struct plog *p)
{
    int64_t most =
        p->settings.segment_ms > 0 ? p->settings.segment_ms : p->store->config.segment_ms;
    if (p->settings.retention_ms >= 0) {
        int64_t part = log_segment_retention_ms(p);
        most = part < most ? part : most;
    }
    return most;
}

void log_roll(struct plog *p)
{
    struct log_segment *g = log_active(p);
    ASSERT(g->size);
    g->dirty = p->dirty = true; /* the next checkpoint saves its final index */
    p->store->untimed |= !g->timed;
    log_segment_add(p, p->end.offset);
}
