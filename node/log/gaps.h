/* Gaps: offsets that have no record. The log stores them as empty batches, or at the end of a batch
 * that has records, so that its offsets stay contiguous (docs/internals/broker-fetch.md). These
 * functions find the parts of a range that a consumer needs. */
#ifndef LOG_GAPS_H
#define LOG_GAPS_H

#include "log/store.h"

/* Whole batches of a range. A piece begins and ends with a batch that has records, and has no two
 * empty batches in a row. */
struct plog_piece {
    uint32_t position, size_bytes;
};

struct plog_sieve {
    int64_t offset;     /* that the range was read for */
    int64_t limit;      /* below which it was read */
    uint64_t max_bytes; /* of all pieces, unless the first batch alone has more */
    uint32_t max_pieces;
};

struct plog_sifted {
    struct plog_piece *piece; /* the caller's, with room for max_pieces */
    uint32_t pieces_n;        /* 0: the range has no record at or behind the offset */
    uint64_t size_bytes;
    int64_t gap_first, gap_next; /* the gap between the last piece and the range's end, if any */
};

/* False: the range, which must be verified, can be served whole. Reads nothing. */
bool plog_range_may_have_gaps(const struct plog *p, const struct plog_range *r);
/* Finds the pieces of a verified range from its batch headers. A first batch whose records all lie
 * before the offset is left out, unless it is the last one below the limit: some clients can pass
 * the rest of that batch only if they receive it. Errors as in plog_read. */
int plog_range_sift(struct store *s, struct plog *p, const struct plog_range *r,
                    const struct plog_sieve *sieve, struct plog_sifted *out, struct err *err);
/* The end of a gap around the offset that was sifted recently; else the offset itself. */
int64_t plog_gap_end(const struct plog *p, int64_t offset);

#endif
