/* The byte ranges of a segment that were written or checked recently. Only these are served
 * without another check. */
#include "log/internal.h"

#include "base/mem.h"

/* If store_config.recheck_ms is 0, a verification never expires. */
static int64_t clock_ms(const struct store *s)
{
    return s->config.recheck_ms ? s->steady_ms : 0;
}

bool log_check_is_recent(const struct store *s, int64_t checked_ms)
{
    return clock_ms(s) - checked_ms <= s->config.recheck_ms;
}

/* Adjacent ranges of about the same age are merged and keep the older time. A reader at the end
 * of the log therefore finds few ranges, however many batches were appended. */
static bool may_join(const struct store *s, const struct log_interval *a, struct log_interval b)
{
    int64_t apart_ms = a->at_ms > b.at_ms ? a->at_ms - b.at_ms : b.at_ms - a->at_ms;
    return a->hi == b.lo && apart_ms <= s->config.recheck_ms / LOG_RECHECK_PARTS;
}

static void put(const struct store *s, struct log_interval *v, uint8_t *n, struct log_interval x)
{
    if (x.lo >= x.hi || !log_check_is_recent(s, x.at_ms)) {
        return;
    }
    if (!*n || !may_join(s, &v[*n - 1], x)) {
        v[(*n)++] = x;
        return;
    }
    v[*n - 1].hi = x.hi;
    v[*n - 1].at_ms = x.at_ms < v[*n - 1].at_ms ? x.at_ms : v[*n - 1].at_ms;
}

/* Forgetting a range costs a second check, never a missed one. */
static void drop_oldest(struct log_interval *v, uint8_t *n)
{
    uint8_t oldest = 0;
    for (uint8_t i = 1; i < *n; i++) {
        oldest = v[i].at_ms < v[oldest].at_ms ? i : oldest;
    }
    memmove(&v[oldest], &v[oldest + 1], (size_t)(--*n - oldest) * sizeof *v);
}

void log_sparse_note(struct log_segment *g, uint32_t hi)
{
    g->sparse_hi = g->sparse_hi > hi ? g->sparse_hi : hi;
}

void log_empty_note(struct log_segment *g, uint32_t lo, uint32_t hi)
{
    g->empty_lo = g->empty_hi && g->empty_lo < lo ? g->empty_lo : lo;
    g->empty_hi = g->empty_hi > hi ? g->empty_hi : hi;
}

void log_verified_add(const struct store *s, struct log_segment *g, uint32_t lo, uint32_t hi)
{
    struct log_interval x = {lo, hi, clock_ms(s)}, v[LOG_INTERVALS_MAX + 2];
    uint8_t n = 0;
    if (g->verified_n && may_join(s, &g->verified[g->verified_n - 1], x)) {
        g->verified[g->verified_n - 1].hi = hi; /* the common case: an append */
        return;
    }
    for (uint8_t i = 0; i < g->verified_n; i++) {
        struct log_interval before = g->verified[i];
        before.hi = before.hi < lo ? before.hi : lo;
        put(s, v, &n, before);
    }
    put(s, v, &n, x);
    for (uint8_t i = 0; i < g->verified_n; i++) {
        struct log_interval behind = g->verified[i];
        behind.lo = behind.lo > hi ? behind.lo : hi;
        put(s, v, &n, behind);
    }
    while (n > LOG_INTERVALS_MAX) {
        drop_oldest(v, &n);
    }
    if (n > g->verified_n) {
        g->verified = mem_realloc(g->verified, n * sizeof *v);
    }
    g->verified_n = n;
    if (n) {
        memcpy(g->verified, v, n * sizeof *v);
    }
}

bool log_verified_has(const struct store *s, const struct log_segment *g, uint32_t lo, uint32_t hi,
                      int64_t *checked_ms)
{
    *checked_ms = clock_ms(s);
    for (uint8_t i = 0; i < g->verified_n && lo < hi; i++) {
        const struct log_interval *x = &g->verified[i];
        if (x->lo <= lo && lo < x->hi) {
            lo = x->hi;
            *checked_ms = x->at_ms < *checked_ms ? x->at_ms : *checked_ms;
        }
    }
    return lo >= hi && log_check_is_recent(s, *checked_ms);
}
