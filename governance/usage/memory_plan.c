#include "usage/memory_plan.h"

#include "base/minmax.h"

enum {
    MIB = 1 << 20,
    PROGRAM_BYTES = 32 * MIB, /* a node without data or clients */
    STATE_LEAST_BYTES = 16 * MIB,
    BATCH_MOST_BYTES = 64 * MIB,
    BATCH_COPIES = 3, /* the records, their selection, and the batch that is rebuilt from it */
    REPLICA_FETCH_MOST_BYTES = 16 * MIB,
    REPLICA_FETCHES = 4,
    ADMIN_COPIES = 4,    /* a body and its parsed forms */
    GATEWAY_BUDGETS = 4, /* bodies, sends, calls to brokers, and output */
    /* Below a total of 1 GiB, these two exceed what is reserved for them. */
    ADMIN_LEAST_BYTES = 8 * MIB,    /* the largest schema fits */
    GATEWAY_LEAST_BYTES = 10 * MIB, /* the largest body fits */
    TIER_CACHE_LEAST_BYTES = 8 * MIB,
    TIER_UPLOADS_BYTES = 64 * MIB,
    PART_MOST_BYTES = 1024 * MIB, /* no budget without a setting needs more */
};

/* What a kind of work takes of the total, and of the free memory beyond all reserved parts. The
 * parts of the free memory, with the quarter for validation, add up to one. */
struct part {
    int64_t of_total, of_spare; /* divisors */
};
static const struct part admin = {32, 4}, gateway = {16, 4}, cache = {128, 16};
enum { VALIDATION_OF_SPARE = 4, CONNECTIONS_OF_TOTAL = 4 };

static int64_t amount(struct part part, int64_t total, int64_t spare)
{
    return min_i64(total / part.of_total, PART_MOST_BYTES) + spare / part.of_spare;
}

static int64_t unless_given(struct memory_setting s, int64_t bytes)
{
    return s.is_given ? s.bytes : min_i64(s.bytes, bytes);
}

static void divide_spare(const struct memory_settings *s, int64_t spare, struct memory_plan *p)
{
    int64_t total = p->total_bytes, each_cache = amount(cache, total, spare);
    p->validations_n = 1 + spare / VALIDATION_OF_SPARE / (BATCH_COPIES * p->batch_bytes);
    p->admin_bytes = max_i64(amount(admin, total, spare) / ADMIN_COPIES, ADMIN_LEAST_BYTES);
    p->gateway_bytes =
        max_i64(amount(gateway, total, spare) / GATEWAY_BUDGETS, GATEWAY_LEAST_BYTES);
    p->sessions_bytes = p->decoded_bytes = each_cache;
    p->compaction_bytes = unless_given(s->compaction, each_cache);
    p->tier_cache_bytes = unless_given(s->tier_cache, max_i64(each_cache, TIER_CACHE_LEAST_BYTES));
}

/* Settings can be as large as their type. */
static int64_t bounded(int64_t bytes)
{
    return min_i64(bytes, INT64_MAX / 64);
}

static int64_t sum_reserved(const struct memory_plan *p)
{
    int64_t responses = bounded(p->requests_bytes) / 2;
    return bounded(p->requests_bytes) + responses + BATCH_COPIES * p->batch_bytes +
           REPLICA_FETCHES * p->replica_fetch_bytes + amount(admin, p->total_bytes, 0) +
           amount(gateway, p->total_bytes, 0) + p->sessions_bytes + p->decoded_bytes +
           p->compaction_bytes + p->tier_cache_bytes +
           (p->tier_cache_bytes > 0 ? TIER_UPLOADS_BYTES : 0);
}

struct memory_plan memory_divide(const struct memory_settings *s, int64_t total_bytes,
                                 int64_t resident_bytes)
{
    int64_t total = bounded(total_bytes);
    if (total == 0)
        return (struct memory_plan){.requests_bytes = s->requests.bytes,
                                    .batch_bytes = BATCH_MOST_BYTES,
                                    .replica_fetch_bytes = REPLICA_FETCH_MOST_BYTES,
                                    .connections_n = INT64_MAX,
                                    .free_bytes = INT64_MAX,
                                    .validations_n = INT64_MAX,
                                    .admin_bytes = INT64_MAX,
                                    .gateway_bytes = INT64_MAX,
                                    .sessions_bytes = INT64_MAX,
                                    .decoded_bytes = INT64_MAX,
                                    .compaction_bytes = s->compaction.bytes,
                                    .tier_cache_bytes = s->tier_cache.bytes};
    struct memory_plan p = {
        .total_bytes = total,
        .requests_bytes = unless_given(s->requests, max_i64(total / 8, 2 * s->request_max_bytes)),
        .batch_bytes = min_i64(max_i64(total / 16, MIB), BATCH_MOST_BYTES),
        .replica_fetch_bytes = min_i64(max_i64(total / 64, MIB), REPLICA_FETCH_MOST_BYTES),
        .connections_n =
            s->connection_bytes ? total / CONNECTIONS_OF_TOTAL / s->connection_bytes : INT64_MAX,
        .free_bytes = total - resident_bytes};
    divide_spare(s, 0, &p);
    p.reserved_bytes = sum_reserved(&p);
    divide_spare(s, max_i64(p.free_bytes - p.reserved_bytes, 0), &p);
    return p;
}

int64_t memory_least_total(const struct memory_settings *s)
{
    int64_t total = MIB;
    for (;;) { /* ends because the reserved parts grow by less than two thirds of the total */
        int64_t needed =
            memory_divide(s, total, 0).reserved_bytes + PROGRAM_BYTES + STATE_LEAST_BYTES;
        if (needed <= total)
            return total;
        total = (needed + MIB - 1) / MIB * MIB;
    }
}

int64_t memory_default_total(const struct memory_settings *s, int64_t container_bytes)
{
    return container_bytes > 0 ? max_i64(container_bytes / 4 * 3, memory_least_total(s)) : 0;
}

/* Work that is under way is resident and also reserved. So that it cannot displace all state, half
 * of what an idle node leaves is assured for as long as the total is not exceeded. */
int64_t memory_state_ceiling(const struct memory_plan *p, int64_t state_bytes)
{
    int64_t assured = (p->total_bytes - PROGRAM_BYTES - p->reserved_bytes) / 2;
    int64_t possible = state_bytes + p->free_bytes;
    int64_t ceiling = max_i64(possible - p->reserved_bytes, min_i64(assured, possible));
    return max_i64(ceiling, STATE_LEAST_BYTES / 2);
}
