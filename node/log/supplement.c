/* The checkpoint supplement holds the fields added after format version 2. It follows the
 * replicas, where earlier releases do not read. They can still open the directory but write
 * checkpoints without it, so a missing supplement means that an earlier release wrote last.
 *
 *   header:       "WRCS" (4), replica size (4), segment size (4), 0 (4), store_spared.until_ms (8)
 *   each replica: held start (8), cleaned offset (8), purged offset (8), then its segments
 *   each segment: last append time (8), flags (4), horizon (8), hole (4), offset after hole (8)
 *
 * In a store that has carried out an erasure, each replica also has plog_erased (16) before its
 * segments, and store_wiped (8) follows the last one.
 *
 * Then each replica that has arrival times lists them: its number (4), the number of marks (4), and
 * the marks (arrivals.h).
 *
 * A later release may add fields. The sizes in the header tell a reader how much to skip. */
#include "log/internal.h"

#include "base/codec.h"

enum { HEAD_BYTES = 24, PLOG_BYTES = 24, SEGMENT_BYTES = 32 };
enum { PLOG_ERASED_BYTES = 40, WIPED_BYTES = 8 };
enum { ARRIVALS_HEAD_BYTES = 8 };
enum { SEGMENT_HORIZON_BYTES = 20 };                     /* size before holes were added */
enum { PLOG_LEAST_BYTES = 8, SEGMENT_LEAST_BYTES = 12 }; /* sizes before compaction was added */
enum { FLAG_TIMED = 1, FLAG_BELIED = 2, FLAG_SPARED = 4, FLAG_DAMAGED = 8 };
static const uint32_t magic = 0x57524353; /* WRCS */

/* Recovery writes its checkpoint before log_times_own, when these fields are not yet known. */
static bool is_unknown(const struct store *s)
{
    return s->clean && !s->own;
}

static bool has_erased(const struct store *s)
{
    const struct plog *p = s->first;
    while (p && !p->erased.applied && !p->erased.finished) {
        p = p->next;
    }
    return p || s->wipe.sequence;
}

size_t log_supplement_bytes(const struct store *s)
{
    bool erased = has_erased(s);
    size_t n = erased ? HEAD_BYTES + WIPED_BYTES : HEAD_BYTES;
    if (is_unknown(s)) {
        return 0;
    }
    for (const struct plog *p = s->first; p; p = p->next) {
        n += (erased ? PLOG_ERASED_BYTES : PLOG_BYTES) + (size_t)p->segments_n * SEGMENT_BYTES;
        if (p->arrivals.n > 0) {
            n += ARRIVALS_HEAD_BYTES + (size_t)p->arrivals.n * ARRIVAL_MARK_BYTES;
        }
    }
    return n;
}

static uint8_t *arrivals_put(uint8_t *at, const struct store *s)
{
    for (const struct plog *p = s->first; p; p = p->next) {
        if (p->arrivals.n == 0) {
            continue;
        }
        be32_put(at, p->no);
        be32_put(at + 4, p->arrivals.n);
        at += ARRIVALS_HEAD_BYTES;
        for (uint32_t i = 0; i < p->arrivals.n; i++, at += ARRIVAL_MARK_BYTES) {
            arrival_mark_put(at, p->arrivals.mark[i]);
        }
    }
    return at;
}

static void arrivals_get(struct store *s, struct slice rest)
{
    while (rest.n >= ARRIVALS_HEAD_BYTES) {
        struct plog *p = log_plog_by_no(s, be32_get(rest.p));
        uint64_t n = (uint64_t)be32_get(rest.p + 4) * ARRIVAL_MARK_BYTES;
        rest = slice_from(rest, ARRIVALS_HEAD_BYTES);
        if (!p || n > rest.n) {
            return;
        }
        arrivals_raise_all(&p->arrivals, slice_of(rest.p, n));
        rest = slice_from(rest, n);
    }
}

uint8_t *log_supplement_put(uint8_t *at, const struct store *s)
{
    if (is_unknown(s)) {
        return at;
    }
    bool erased = has_erased(s);
    uint32_t plog_n = erased ? PLOG_ERASED_BYTES : PLOG_BYTES;
    be32_put(at, magic);
    be32_put(at + 4, plog_n);
    be32_put(at + 8, SEGMENT_BYTES);
    be32_put(at + 12, 0);
    be64_put(at + 16, (uint64_t)s->spared.until_ms);
    at += HEAD_BYTES;
    for (const struct plog *p = s->first; p; p = p->next) {
        be64_put(at, (uint64_t)p->held);
        be64_put(at + 8, (uint64_t)p->cleaned);
        be64_put(at + 16, (uint64_t)p->purged);
        if (erased) {
            be64_put(at + 24, (uint64_t)p->erased.applied);
            be64_put(at + 32, (uint64_t)p->erased.finished);
        }
        at += plog_n;
        for (uint32_t i = 0; i < p->segments_n; i++, at += SEGMENT_BYTES) {
            const struct log_segment *g = &p->segment[i];
            be64_put(at, (uint64_t)g->appended_ms);
            be32_put(at + 8, (g->timed ? FLAG_TIMED : 0) | (g->belied ? FLAG_BELIED : 0) |
                                 (g->spared ? FLAG_SPARED : 0) |
                                 (g->damage_n || g->suspect_to ? FLAG_DAMAGED : 0));
            be64_put(at + 12, (uint64_t)g->horizon_ms);
            be32_put(at + 20, g->hole);
            be64_put(at + 24, (uint64_t)g->hole_offset);
        }
    }
    if (erased) {
        be64_put(at, (uint64_t)s->wipe.sequence);
        at += WIPED_BYTES;
    }
    return arrivals_put(at, s);
}

static void segment_get(struct store *s, struct plog *p, struct log_segment *g, const uint8_t *at,
                        size_t n)
{
    uint32_t flags = be32_get(at + 8);
    g->horizon_ms = n >= SEGMENT_HORIZON_BYTES ? (int64_t)be64_get(at + 12) : 0;
    /* Reads from the start of a segment must begin after the hole, which contains only zeros. */
    if (n >= SEGMENT_BYTES && be32_get(at + 20) <= g->size) {
        g->hole = be32_get(at + 20);
        g->hole_offset = (int64_t)be64_get(at + 24);
    }
    g->appended_ms = (int64_t)be64_get(at);
    g->belied = flags & FLAG_BELIED;
    g->spared = flags & FLAG_SPARED;
    if (flags & FLAG_DAMAGED) {
        log_suspect(p, g, g->base, log_segment_end(p, g));
    }
    if (!(flags & FLAG_TIMED)) {
        log_segment_untimed(s, g);
    }
}

void log_supplement_get(struct store *s, struct slice rest)
{
    const uint8_t *at = rest.p;
    size_t plog_n = rest.n < HEAD_BYTES || be32_get(at) != magic ? 0 : be32_get(at + 4);
    size_t segment_n = plog_n ? be32_get(at + 8) : 0, n = HEAD_BYTES;
    for (const struct plog *p = s->first; p; p = p->next) {
        n += plog_n + p->segments_n * segment_n;
    }
    if (plog_n < PLOG_LEAST_BYTES || segment_n < SEGMENT_LEAST_BYTES || n > rest.n) {
        return;
    }
    s->own = true;
    s->spared.until_ms = (int64_t)be64_get(at + 16);
    at += HEAD_BYTES;
    for (struct plog *p = s->first; p; p = p->next) {
        p->held = p->held_saved = (int64_t)be64_get(at);
        if (plog_n >= PLOG_BYTES) {
            int64_t cleaned = (int64_t)be64_get(at + 8);
            p->cleaned = cleaned < p->end.offset ? cleaned : p->end.offset;
            p->purged = (int64_t)be64_get(at + 16);
        }
        if (plog_n >= PLOG_ERASED_BYTES) {
            p->erased =
                (struct plog_erased){(int64_t)be64_get(at + 24), (int64_t)be64_get(at + 32)};
        }
        at += plog_n;
        for (uint32_t i = 0; i < p->segments_n; i++, at += segment_n) {
            segment_get(s, p, &p->segment[i], at, segment_n);
        }
    }
    if (plog_n >= PLOG_ERASED_BYTES && n + WIPED_BYTES <= rest.n) {
        s->wipe.sequence = (int64_t)be64_get(at);
        n += WIPED_BYTES;
    }
    arrivals_get(s, slice_from(rest, n));
}
