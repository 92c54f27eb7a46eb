#include "disk/read_throttle.h"

#define MS 1000000ull

/* Updates the mean sync time. A sample may hold one sync or thousands: larger samples weigh
 * more, but never replace the mean entirely. Outliers are capped, because one very slow sync
 * says little about the rest. */
static void learn(struct read_throttle *p, int kind, struct read_throttle_syncs now)
{
    enum { MEMORY = 256, STRANGE = 4 };
    uint64_t n = now.n - p->seen[kind].n;
    if (!n)
        return;
    double mean = (double)(now.ns - p->seen[kind].ns) / (double)n, old = p->mean_ns[kind];
    p->seen[kind] = now;
    if (old <= 0) {
        p->mean_ns[kind] = mean;
        return;
    }
    mean = mean > STRANGE * old ? STRANGE * old : mean;
    p->mean_ns[kind] += (mean - old) * (double)n / (double)(n + MEMORY);
}

static void count_busy(struct read_throttle *p, uint64_t syncs_n, uint64_t syncs_ns,
                       uint64_t now_ns)
{
    enum { LEAST_MS = 20, MEMORY_MS = 200 };
    uint64_t since_ns = now_ns - p->busy_from_ns;
    if (since_ns < LEAST_MS * MS)
        return;
    double busy = syncs_ns > p->busy_ns ? (double)(syncs_ns - p->busy_ns) / (double)since_ns : 0;
    double weight = (double)since_ns / (double)(since_ns + MEMORY_MS * MS);
    p->busy += ((busy < 1 ? busy : 1) - p->busy) * weight;
    p->rate += ((double)(syncs_n - p->rate_n) * 1e9 / (double)since_ns - p->rate) * weight;
    p->rate_n = syncs_n;
    p->busy_ns = syncs_ns;
    p->busy_from_ns = now_ns;
}

void read_throttle_look(struct read_throttle *p, struct read_throttle_syncs apart,
                        struct read_throttle_syncs beside, uint64_t under_way_ns, uint64_t now_ns)
{
    uint64_t lasts_ns = under_way_ns && under_way_ns < now_ns ? now_ns - under_way_ns : 0;
    if (now_ns - p->synced_ns > THROTTLE_IDLE_MS * MS)
        p->busy = p->rate = 0;
    if (apart.n != p->seen[0].n || beside.n != p->seen[1].n || lasts_ns)
        p->synced_ns = now_ns;
    learn(p, 0, apart);
    learn(p, 1, beside);
    count_busy(p, apart.n + beside.n, apart.ns + beside.ns + lasts_ns, now_ns);
}

bool read_throttle_is_idle(const struct read_throttle *p, uint64_t now_ns)
{
    return p->off || !p->synced_ns || now_ns - p->synced_ns > THROTTLE_IDLE_MS * MS ||
           (p->rate < THROTTLE_IDLE_SYNCS && p->busy * 1000 < THROTTLE_IDLE_BUSY);
}

size_t read_throttle_piece_bytes(const struct read_throttle *p, uint64_t now_ns)
{
    return read_throttle_is_idle(p, now_ns) ? THROTTLE_IDLE_PIECE_BYTES : THROTTLE_PIECE_BYTES;
}

/* A journal that syncs half of the time counts as fully busy, since the rest goes to the work
 * between syncs. */
uint32_t read_throttle_share(const struct read_throttle *p)
{
    double busy = p->busy < 0.5 ? 2 * p->busy : 1;
    double most = THROTTLE_SHARE_MOST - busy * (THROTTLE_SHARE_MOST - THROTTLE_SHARE_BUSY);
    double apart = p->mean_ns[0], beside = p->mean_ns[1];
    double share = most;
    if (apart <= 0 || beside <= 0)
        share = THROTTLE_SHARE_FIRST;
    else if (beside > apart) /* with few syncs, slow ones cost little */
        share = THROTTLE_SLOWER * apart / (beside - apart) / (busy > 0.1 ? busy : 0.1);
    share = share < most ? share : most;
    return share < THROTTLE_SHARE_LEAST ? THROTTLE_SHARE_LEAST : (uint32_t)share;
}

void read_throttle_took(struct read_throttle *p, enum read_throttle_reader who, uint64_t took_ns,
                        uint64_t now_ns)
{
    if (read_throttle_is_idle(p, now_ns))
        return;
    uint32_t share = read_throttle_share(p);
    uint64_t rest_ns = took_ns * (1000 - share) / share;
    if (who == THROTTLE_NODE && rest_ns > took_ns) /* or a follower would never catch up */
        rest_ns = took_ns;
    if (rest_ns > THROTTLE_REST_MOST_MS * MS)
        rest_ns = THROTTLE_REST_MOST_MS * MS;
    p->free_ns[who] = now_ns + rest_ns;
}

uint64_t read_throttle_wait_ns(const struct read_throttle *p, enum read_throttle_reader who,
                               uint64_t since_ns, uint64_t now_ns)
{
    if (read_throttle_is_idle(p, now_ns) || now_ns >= p->free_ns[who] ||
        now_ns - since_ns > THROTTLE_PATIENCE_MS * MS)
        return 0;
    return p->free_ns[who] - now_ns;
}

/* Like a follower, background work must keep up with producers, so it gets half of the time. */
uint64_t read_throttle_background_rest_ns(uint64_t took_ns, uint64_t synced_ns, uint64_t now_ns)
{
    if (took_ns < THROTTLE_TRIFLE_US * 1000ull ||
        synced_ns + THROTTLE_IDLE_MS * MS + took_ns < now_ns)
        return 0;
    return took_ns < THROTTLE_REST_MOST_MS * MS ? took_ns : THROTTLE_REST_MOST_MS * MS;
}
