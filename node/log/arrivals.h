/* When the records of a partition arrived, as far as their timestamps do not tell
 * (docs/internals/log.md, "Arrival times").
 *
 * Retention deletes only a prefix of the log, so a record that must stay keeps all later ones. The
 * table is therefore a step function that never falls: a mark says that the records from its offset
 * on count as having arrived no earlier than its time. It refers only to offsets, and so stays
 * valid wherever the records are copied, compacted or tiered. */
#ifndef LOG_ARRIVALS_H
#define LOG_ARRIVALS_H

#include "base/bytes.h"
#include "base/slice.h"

enum { ARRIVAL_MARK_BYTES = 16 }; /* encoded: offset (8), time (8) */

struct arrival_mark {
    int64_t offset, time_ms;
};

/* Zero: empty. Offsets and times both rise strictly. */
struct arrivals {
    struct arrival_mark *mark; /* owned */
    uint32_t n, cap;
};

void arrivals_free(struct arrivals *a);
/* The time of the last mark at or below the offset; -1: there is none. */
int64_t arrivals_time_at(const struct arrivals *a, int64_t offset);
/* The first offset whose time is at least time_ms; INT64_MAX: there is none. */
int64_t arrivals_first_since(const struct arrivals *a, int64_t time_ms);

/* Raises the times from the mark's offset on to at least its own. Returns false if that changes
 * nothing, or if the mark has a negative number. */
bool arrivals_raise(struct arrivals *a, struct arrival_mark mark);
/* The same for each encoded mark. Any bytes are safe. */
void arrivals_raise_all(struct arrivals *a, struct slice encoded);
void arrivals_cap(struct arrivals *a, int64_t time_ms); /* lowers later times to this one */
void arrivals_cut(struct arrivals *a, int64_t offset);  /* drops the marks from this offset on */
/* Is a time so far ahead that a wrong clock has made it? Its records have arrived by now_ms. */
bool arrivals_are_ahead(const struct arrivals *a, int64_t now_ms);
/* Joins marks where that delays no record by more than a small part of its age at now_ms. */
void arrivals_thin(struct arrivals *a, int64_t now_ms);

/* Appends the marks that a copy of the offsets [first, end) needs, if it has those below. */
void arrivals_encode(const struct arrivals *a, int64_t first, int64_t end, struct bytes *out);
void arrival_mark_put(uint8_t out[ARRIVAL_MARK_BYTES], struct arrival_mark mark);
/* Removes the next mark from *encoded. False: there is none. */
bool arrival_mark_take(struct slice *encoded, struct arrival_mark *out);

#endif
