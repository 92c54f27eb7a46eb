/* The coordinator's lifecycle, timeouts and reporting. */
#include "txn/internal.h"

#include "base/minmax.h"

#define ID_OF(node, field) ((struct txn_id *)((char *)(node)-offsetof(struct txn_id, field)))

struct txn_coordinator *txn_coordinator_new(const struct txn_coordinator_config *config)
{
    struct txn_coordinator *c = MEM_NEW(struct txn_coordinator);
    c->config = *config;
    map_init(&c->ids, config->seed);
    map_init(&c->tenants, config->seed);
    c->expiry.earliest_ms = INT64_MAX;
    return c;
}

static void doubters_wake(struct txn_coordinator *c)
{
    for (size_t i = 0; i < c->doubters_n; i++)
        txn_out_wake(c->config.out, c->doubter[i]);
    c->doubters_n = 0;
}

void txn_coordinator_free(struct txn_coordinator *c)
{
    struct map_iter it = {0};
    if (!c)
        return;
    while (map_next(&c->ids, &it))
        id_free(c, it.value);
    doubters_wake(c);
    tenants_free(c);
    id_table_free(&c->table);
    bytes_free(&c->expiry.after);
    bytes_free(&c->repeated);
    map_free(&c->ids);
    deadlines_free(&c->timers);
    deadlines_free(&c->storing);
    bytes_free(&c->value);
    arena_free(&c->arena);
    mem_free(c);
}

void txn_coordinator_stored(struct txn_coordinator *c, uint64_t number, struct txn_time now)
{
    struct deadline *d;
    c->now = now;
    c->stored = number;
    if (c->confirming && c->confirming <= number) {
        c->confirming = 0;
        c->confirmed_until_ms = now.now_ms + TXN_CONFIRMED_MS;
        doubters_wake(c);
    }
    while ((d = deadlines_pop(&c->storing, (int64_t)number))) {
        struct txn_id *t = ID_OF(d, storing);
        if (!id_is_stored(c, t))
            deadlines_add(&c->storing, d, (int64_t)t->needed);
        else if (t->ending && t->mark_at_ms == INT64_MAX)
            ending_mark(c, t);
        else
            id_wake(c, t);
    }
}

static void time_out(struct txn_coordinator *c, struct txn_id *t)
{
    if (t->unsure) { /* do not fence a producer that is merely idle */
        ending_begin(c, t, ENDING_PROBE_FENCE, t->result);
        return;
    }
    c->stats.timeouts++;
    ending_force(c, t);
}

/* A probe's record keeps all its partitions until the probe finishes, because a coordinator that
 * takes over needs a report from each of them. */
static void tidy(struct txn_coordinator *c, struct txn_id *t)
{
    t->tidy_at_ms = INT64_MAX;
    if (t->ending > ENDING_DECIDED)
        return;
    for (size_t i = 0; i < t->places_n; i++)
        t->place[i].listed = t->place[i].added;
    id_write(c, t, false);
}

static void id_tick(struct txn_coordinator *c, struct txn_id *t)
{
    int64_t now_ms = c->now.now_ms;
    if (t->ending && t->open && !t->unsure && !t->cut && t->timeout_at_ms <= now_ms) {
        c->stats.timeouts++;
        ending_cut(c, t);
    }
    if (t->ending && t->mark_at_ms <= now_ms)
        ending_mark(c, t);
    if (!t->ending && t->open && t->timeout_at_ms <= now_ms)
        time_out(c, t);
    if (t->tidy_at_ms <= now_ms)
        tidy(c, t);
    bool is_due = !t->ending && !t->open && t->finish_at_ms <= now_ms;
    if (is_due && t->tidy_at_ms == INT64_MAX && id_is_stored(c, t)) {
        id_finish(c, t);
        return;
    }
    if (is_due)
        t->finish_at_ms = now_ms + TXN_TIDY_MS;
    id_schedule(c, t);
}

void txn_coordinator_tick(struct txn_coordinator *c, struct txn_time now)
{
    struct deadline *d;
    c->now = now;
    for (size_t n = 0; n < TXN_TICK_IDS && (d = deadlines_pop(&c->timers, now.now_ms)); n++)
        id_tick(c, ID_OF(d, timer));
    expiry_tick(c);
}

int64_t txn_coordinator_deadline_ms(const struct txn_coordinator *c)
{
    return min_i64(deadlines_next_ms(&c->timers), expiry_deadline_ms(c));
}

uint64_t txn_coordinator_live_bytes(const struct txn_coordinator *c)
{
    return (uint64_t)c->live_bytes;
}

/* ---- reporting ---- */

static struct txn_fact fact_of(const struct txn_id *t)
{
    static const char *const ended[] = {"Empty", "CompleteCommit", "CompleteAbort"};
    bool commits = t->ending == ENDING_DECIDED && t->result == RESULT_COMMIT;
    return (struct txn_fact){.id = t->name,
                             .state = t->open     ? "Ongoing"
                                      : commits   ? "PrepareCommit"
                                      : t->ending ? "PrepareAbort"
                                                  : ended[t->result],
                             .producer_id = t->producer_id,
                             .epoch = t->epoch,
                             .timeout_ms = t->timeout_ms,
                             .started_ms = t->open || t->ending ? t->started_ms : -1};
}

static struct txn_fact fact_of_finished(const struct txn_coordinator *c, struct slice name,
                                        struct slice packed)
{
    struct finished f = finished_unpack(c, packed);
    struct txn_id t = {.name = name};
    id_set_fields(&t, &f.record);
    return fact_of(&t);
}

void txn_each_active(const struct txn_coordinator *c,
                     void (*visit)(void *arg, const struct txn_fact *f), void *arg)
{
    struct map_iter it = {0};
    while (map_next(&c->ids, &it)) {
        struct txn_fact fact = fact_of(it.value);
        visit(arg, &fact);
    }
}

void txn_each(const struct txn_coordinator *c, void (*visit)(void *arg, const struct txn_fact *f),
              void *arg)
{
    txn_each_active(c, visit, arg);
    for (struct id_cursor at = {0}; id_table_next(&c->table, &at);) {
        if (at.value.n == 0)
            continue;
        struct txn_fact fact = fact_of_finished(c, at.name, at.value);
        visit(arg, &fact);
    }
}

bool txn_describe(const struct txn_coordinator *c, struct slice id, struct arena *a,
                  struct txn_fact *fact, struct txn_partition **partition, size_t *n)
{
    const struct txn_id *t = map_get(&c->ids, id);
    struct slice packed = id_table_get(&c->table, id);
    if (!packed.p)
        return false;
    *fact = t ? fact_of(t) : fact_of_finished(c, id, packed);
    *partition = arena_zalloc(a, t ? t->places_n : 0, sizeof **partition);
    *n = 0;
    for (size_t i = 0; t && i < t->places_n; i++)
        if (t->open ? t->place[i].added : t->place[i].unmarked)
            (*partition)[(*n)++] = t->place[i].at;
    return true;
}

void txn_coordinator_stats(const struct txn_coordinator *c, struct txn_stats *out)
{
    struct map_iter it = {0};
    *out = c->stats;
    out->ids = c->table.n;
    while (map_next(&c->ids, &it)) {
        const struct txn_id *t = it.value;
        out->open += t->open;
        out->ending += t->ending != ENDING_NONE;
    }
}

void txn_coordinator_shorten(struct txn_coordinator *c, int64_t at_ms)
{
    for (struct map_iter it = {0}; map_next(&c->ids, &it);) {
        struct txn_id *t = it.value;
        if (t->open && t->timeout_at_ms > at_ms) {
            t->timeout_at_ms = at_ms;
            id_schedule(c, t);
        }
    }
}

bool txn_coordinator_is_ending(const struct txn_coordinator *c, int64_t at_ms)
{
    for (struct map_iter it = {0}; map_next(&c->ids, &it);) {
        const struct txn_id *t = it.value;
        if (t->ending || (t->open && t->timeout_at_ms <= at_ms))
            return true;
    }
    return false;
}

void txn_coordinator_check_invariants(const struct txn_coordinator *c)
{
    struct map_iter it = {0};
    while (map_next(&c->ids, &it)) {
        const struct txn_id *t = it.value;
        size_t unmarked = 0;
        struct slice packed = id_table_get(&c->table, t->name);
        ASSERT(packed.p && packed.n == 0 && t->record.p);
        for (size_t i = 0; i < t->places_n; i++) {
            const struct place *p = &t->place[i];
            ASSERT(place_find(t, &p->at) == p && (!p->added || (p->listed && t->open)));
            unmarked += p->unmarked;
        }
        ASSERT(unmarked == t->unmarked_n && (t->ending || unmarked == 0));
        ASSERT(t->timer.place && (id_is_stored(c, t) || t->storing.place));
        /* No transaction hangs: a timer is set, or a record is being stored. */
        ASSERT(!t->open || t->timeout_at_ms != INT64_MAX);
        ASSERT(!t->ending || t->mark_at_ms != INT64_MAX || !id_is_stored(c, t));
    }
}
