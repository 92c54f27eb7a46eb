#include "broker/sessions/login_guard.h"

#include "base/random.h"

enum salt { ADDRESS = 1, USER, USER_FROM_NEW };

static uint64_t hash_of(uint64_t seed, struct slice s)
{
    uint64_t h = random_mix(seed ^ s.n);
    for (size_t i = 0; i < s.n; i++)
        h = random_mix(h ^ s.p[i]);
    return h | 1; /* 0 marks a free slot */
}

/* The row of an address or a user. A colliding key takes over a row that is below GUARD_FREE. */
static struct guard_row *row_of(struct login_guard *g, uint64_t salt, struct slice s,
                                int64_t now_ms)
{
    uint64_t key = hash_of(g->seed ^ salt, s);
    struct guard_row *r = &g->row[key % GUARD_ROWS];
    int64_t seconds = (now_ms - r->at_ms) / 1000;
    if (seconds > 0) {
        r->open = seconds < r->open ? r->open - (int32_t)seconds : 0;
        r->at_ms += seconds * 1000;
    }
    if (r->key != key && r->open < GUARD_FREE)
        *r = (struct guard_row){.key = key, .at_ms = now_ms};
    return r;
}

static bool may_try(const struct guard_row *r, int64_t now_ms)
{
    return r->open < GUARD_FREE || now_ms >= r->next_ms;
}

static void count(struct guard_row *r, int64_t now_ms)
{
    if (r->open >= GUARD_FREE)
        r->next_ms = now_ms + GUARD_EVERY_MS;
    if (r->open < GUARD_MOST)
        r->open++;
}

static struct guard_known *known_of(struct login_guard *g, struct slice address, struct slice user,
                                    uint64_t *key)
{
    *key = hash_of(hash_of(g->seed, address), user);
    return &g->known[*key % GUARD_ROWS];
}

bool guard_begins(struct login_guard *g, struct slice address, struct slice user, int64_t now_ms,
                  bool *counted)
{
    uint64_t key;
    const struct guard_known *known = known_of(g, address, user, &key);
    *counted = false;
    if (known->key == key && known->failures < GUARD_FREE)
        return true;
    struct guard_row *from = row_of(g, ADDRESS, address, now_ms);
    struct guard_row *who = row_of(g, from->open < GUARD_NEW ? USER_FROM_NEW : USER, user, now_ms);
    if (!may_try(from, now_ms) || (user.n && !may_try(who, now_ms)))
        return false;
    count(from, now_ms);
    if (user.n)
        count(who, now_ms);
    return *counted = true;
}

void guard_ended(struct login_guard *g, struct slice address, struct slice user, int64_t now_ms,
                 bool counted, bool succeeded)
{
    uint64_t key;
    struct guard_known *known = known_of(g, address, user, &key);
    struct guard_row *row[] = {row_of(g, ADDRESS, address, now_ms), row_of(g, USER, user, now_ms),
                               row_of(g, USER_FROM_NEW, user, now_ms)};
    if (succeeded)
        *known = (struct guard_known){.key = key};
    else if (known->key == key && known->failures < GUARD_FREE)
        known->failures++;
    for (int i = 0; i < (user.n ? 3 : 1) && succeeded && counted; i++)
        row[i]->open -= row[i]->open > 0;
}
