/* How much of a log lies above an offset. The position of the offset is looked up once, so that the
 * question can be repeated without I/O while the log grows. */
#ifndef LOG_PLACE_H
#define LOG_PLACE_H

#include "log/store.h"

/* Zero: the beginning of the log. */
struct plog_place {
    int64_t offset;
    uint64_t segment; /* its handle */
    uint32_t position;
    bool is_unknown; /* the offset is somewhere after `position` in its segment */
};

/* Does nothing if the place has this offset already. An offset that cannot be looked up counts as
 * the beginning of its segment. */
void plog_place_find(struct store *s, struct plog *p, int64_t offset, struct plog_place *place);
uint64_t plog_bytes_from(const struct plog *p, const struct plog_place *place);
/* Likewise, but without a segment in which the place is unknown. */
uint64_t plog_least_bytes_from(const struct plog *p, const struct plog_place *place);

/* What one segment holds, including records below the start. */
struct plog_span {
    int64_t first, end;
    uint64_t size_bytes;
    int64_t appended_ms; /* the time of its last append on this node */
    int64_t newest_ms;   /* the largest timestamp; -1: none */
};

/* The i-th segment from the oldest. False: there is none. */
bool plog_span_at(const struct plog *p, uint32_t i, struct plog_span *out);

#endif
