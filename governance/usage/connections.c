#include "usage/connections.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "usage/share.h"

enum {
    ARRIVALS_LEAST = 32,    /* places that admitted connections leave free, */
    ARRIVALS_PART = 32,     /* or this part of all places if that is more, */
    ARRIVALS_MOST_PART = 8, /* but at most this part */
    CANDIDATES_MAX = 32,    /* connections of a holder among which one is chosen for closing */
};

struct connections {
    struct account *account;
    int64_t limit;
    int64_t capacity; /* for connections in all states, as of the last arrival */
    struct share *admitted, *arrived;
    TAILQ_HEAD(, connection) list[CONNECTION_STATES];
    int64_t n[CONNECTION_STATES];
};

int64_t connections_ceiling(int64_t limit)
{
    return share_ceiling(limit) + ARRIVALS_LEAST;
}

struct connections *connections_new(struct account *a, const char *name, int64_t limit)
{
    struct connections *t = MEM_NEW(struct connections);
    t->account = a;
    t->limit = limit;
    t->capacity = connections_ceiling(limit);
    t->admitted = share_new(a, name, limit);
    t->arrived = share_new(a, name, INT64_MAX);
    for (int i = 0; i < CONNECTION_STATES; i++)
        TAILQ_INIT(&t->list[i]);
    return t;
}

static int64_t count_unadmitted(const struct connections *t)
{
    return t->n[CONNECTION_ARRIVED] + t->n[CONNECTION_LEAVING];
}

void connections_free(struct connections *t)
{
    ASSERT(t->n[CONNECTION_ADMITTED] + count_unadmitted(t) == 0);
    share_free(t->admitted);
    share_free(t->arrived);
    mem_free(t);
}

void connections_set_limit(struct connections *t, int64_t limit)
{
    t->limit = limit;
}

static void count(struct connections *t, const struct connection *c, int64_t delta)
{
    t->n[c->state] += delta;
    if (c->state == CONNECTION_ARRIVED)
        share_add(t->arrived, c->holder, delta);
    if (c->state == CONNECTION_ADMITTED) {
        share_add(t->admitted, c->holder, delta);
        holder_count(c->holder, USAGE_CONNECTIONS, delta);
    }
}

void connections_remove(struct connections *t, struct connection *c)
{
    if (c->state == CONNECTION_ABSENT)
        return;
    TAILQ_REMOVE(&t->list[c->state], c, link);
    count(t, c, -1);
    holder_unref(c->holder);
    c->holder = NULL;
    c->state = CONNECTION_ABSENT;
}

/* Takes the reference to h. */
static void set_state(struct connections *t, struct connection *c, enum connection_state state,
                      struct holder *h)
{
    connections_remove(t, c);
    c->state = state;
    c->holder = h;
    TAILQ_INSERT_TAIL(&t->list[state], c, link);
    count(t, c, 1);
}

void connections_dismiss(struct connections *t, struct connection *c)
{
    set_state(t, c, CONNECTION_LEAVING, NULL);
}

/* An arrival that has only just connected is idle too, so among arrivals only the time counts. */
static bool closes_before(const struct connection *a, const struct connection *b)
{
    if (a->state == CONNECTION_ADMITTED && a->is_busy != b->is_busy)
        return !a->is_busy;
    return a->active_ms < b->active_ms;
}

/* The list rotates, so that the next search examines other connections. */
static struct connection *find_least_active(struct connections *t, enum connection_state state,
                                            const struct holder *h)
{
    struct connection *best = NULL;
    for (int64_t i = 0, candidates = 0; i < t->n[state] && candidates < CANDIDATES_MAX; i++) {
        struct connection *c = TAILQ_FIRST(&t->list[state]);
        TAILQ_REMOVE(&t->list[state], c, link);
        TAILQ_INSERT_TAIL(&t->list[state], c, link);
        candidates += c->holder == h;
        if (c->holder == h && (!best || closes_before(c, best)))
            best = c;
    }
    return best;
}

static int64_t room_for_arrivals(const struct connections *t)
{
    int64_t room = t->capacity / ARRIVALS_PART, most = t->capacity / ARRIVALS_MOST_PART;
    room = room > ARRIVALS_LEAST ? room : ARRIVALS_LEAST;
    return room < most ? room : most;
}

static void log_closed(struct connections *t, struct share *s, const char *why,
                       const struct holder *h)
{
    const struct holder *largest = share_largest(s);
    bool lacks_files = share_limit(t->admitted) < t->limit;
    largest = largest ? largest : h;
    log_limit("usage", lacks_files ? "open files" : share_name(s), why,
              LOG_I("most", share_limit(t->admitted)), LOG_S("holder", h->name),
              LOG_S("largest_holder", largest->name), LOG_S("largest_team", largest->team),
              LOG_I("largest_holds", share_held(s, largest)),
              LOG_T("do", lacks_files ? "raise the limit (LimitNOFILE= of the unit, ulimit -n) "
                                        "and restart"
                                      : "have the largest holder close unused connections"));
}

struct connection *connections_arrive(struct connections *t, struct connection *c,
                                      struct slice host, int64_t spare)
{
    int64_t n = t->n[CONNECTION_ADMITTED] + count_unadmitted(t) + 1;
    int64_t ceiling = connections_ceiling(t->limit);
    t->capacity = spare < ceiling - n ? n + spare : ceiling;
    int64_t room = room_for_arrivals(t), possible = t->capacity - room;
    share_set_limit(t->admitted, possible < t->limit ? possible : t->limit);
    /* Half of the room stays free, because a descriptor is taken before the table is asked. */
    struct connection *displaced = NULL;
    if (t->capacity - n < (room + 1) / 2 && count_unadmitted(t) > room / 4) {
        displaced = TAILQ_FIRST(&t->list[CONNECTION_LEAVING]);
        if (!displaced) {
            displaced = find_least_active(t, CONNECTION_ARRIVED, share_largest(t->arrived));
            log_closed(t, t->arrived, "a connection that had not identified itself was closed",
                       displaced->holder);
        }
        connections_remove(t, displaced);
    }
    set_state(t, c, CONNECTION_ARRIVED, account_client(t->account, SLICE_NULL, host));
    return displaced;
}

/* Holders of equal size would displace each other's running clients without end. */
static bool may_displace(struct share *s, const struct holder *h)
{
    const struct holder *largest = share_largest(s);
    return largest && (share_held(s, largest) > share_held(s, h) + 1 ||
                       (largest->team.n && !slice_eq(largest->team, h->team)));
}

struct connection_verdict connections_admit(struct connections *t, struct connection *c,
                                            struct holder *h, int64_t idle_before_ms)
{
    struct connection *displaced = NULL;
    if (c->state == CONNECTION_ADMITTED)
        connections_dismiss(t, c);
    bool lacks_room = t->n[CONNECTION_ADMITTED] >= t->capacity - room_for_arrivals(t);
    if (share_refuses(t->admitted, h, 1) || (lacks_room && !may_displace(t->admitted, h))) {
        if (idle_before_ms > 0)
            displaced = find_least_active(t, CONNECTION_ADMITTED, h);
        if (!displaced || displaced->is_busy || displaced->active_ms >= idle_before_ms) {
            log_closed(t, t->admitted, "a new connection was closed because the node has too many",
                       h);
            return (struct connection_verdict){0};
        }
    } else if (lacks_room) {
        displaced = find_least_active(t, CONNECTION_ADMITTED, share_largest(t->admitted));
    }
    if (displaced) {
        log_closed(t, t->admitted, "a connection was closed to make room for a new one",
                   displaced->holder);
        connections_remove(t, displaced);
    }
    set_state(t, c, CONNECTION_ADMITTED, holder_ref(h));
    return (struct connection_verdict){.is_admitted = true, .displaced = displaced};
}
