#include "usage/share.h"

#include "base/check.h"
#include "base/mem.h"
#include "usage/internal.h"

enum { RESERVE_PART = 4, RELIEF_PART = 8 };
#define LIMIT_MAX (INT64_MAX / 4) /* sums of limits and reserves cannot overflow */

/* What one holder has in the table. */
struct slot {
    struct holder *holder; /* a reference */
    int64_t held;
    struct party *party;
    LIST_ENTRY(slot) link;
};

/* A team, or a holder without one. */
struct party {
    struct slice key; /* owned */
    int64_t held;
    int64_t drawn;     /* from the reserve */
    uint64_t drawn_in; /* share.overflow; `drawn` is outdated in any other */
    LIST_HEAD(, slot) slots;
};

struct share {
    struct account *account;
    const char *name;
    int64_t limit, used;
    struct share *total;
    int64_t weight;
    struct map slots;        /* by the holder's name */
    struct map teams, alone; /* parties, by the name of the team or of the holder */
    struct slot *recent;     /* saves the lookup for consecutive changes of one holder */
    struct slot *largest;    /* NULL: to be searched */
    uint64_t grouping;       /* the account's, when the parties were formed */
    uint64_t overflow;       /* rises whenever the table returns to its limit */
    bool is_full, is_quiet;
    LIST_ENTRY(share) full;
};

static int64_t reserve_of(int64_t limit)
{
    return (limit + RESERVE_PART - 1) / RESERVE_PART;
}

int64_t share_ceiling(int64_t limit)
{
    return limit < LIMIT_MAX ? limit + 2 * reserve_of(limit) : INT64_MAX;
}

int64_t share_limit_within(int64_t ceiling)
{
    return ceiling / (RESERVE_PART + 2) * RESERVE_PART;
}

/* ---- slots and parties ---- */

static void join_party(struct share *s, struct slot *slot)
{
    const struct holder *h = slot->holder;
    struct map *parties = h->team.n ? &s->teams : &s->alone;
    struct slice key = h->team.n ? h->team : h->name;
    struct party *p = map_get(parties, key);
    if (!p) {
        p = MEM_NEW(struct party);
        p->key = slice_of(mem_strndup((const char *)key.p, key.n), key.n);
        map_put(parties, key, p);
    }
    p->held += slot->held;
    slot->party = p;
    LIST_INSERT_HEAD(&p->slots, slot, link);
}

static void leave_party(struct share *s, struct slot *slot)
{
    struct party *p = slot->party;
    p->held -= slot->held;
    LIST_REMOVE(slot, link);
    if (!LIST_EMPTY(&p->slots))
        return;
    map_remove(map_get(&s->teams, p->key) == p ? &s->teams : &s->alone, p->key);
    mem_free((void *)p->key.p);
    mem_free(p);
}

static void follow_teams(struct share *s)
{
    if (s->grouping == s->account->grouping)
        return;
    s->grouping = s->account->grouping;
    s->largest = NULL;
    for (struct map_iter it = {0}; map_next(&s->slots, &it);) {
        leave_party(s, it.value);
        join_party(s, it.value);
    }
}

static struct slot *find_slot(const struct share *s, const struct holder *h)
{
    return s->recent && s->recent->holder == h ? s->recent : map_get(&s->slots, h->name);
}

static struct slot *open_slot(struct share *s, struct holder *h)
{
    struct slot *slot = find_slot(s, h);
    if (!slot) {
        slot = MEM_NEW(struct slot);
        slot->holder = holder_ref(h);
        map_put(&s->slots, h->name, slot);
        join_party(s, slot);
    }
    return s->recent = slot;
}

static void close_slot(struct share *s, struct slot *slot)
{
    leave_party(s, slot);
    map_remove(&s->slots, slot->holder->name);
    holder_unref(slot->holder);
    mem_free(slot);
    s->recent = NULL;
}

static int64_t drawn_by(const struct share *s, const struct party *p)
{
    return p && p->drawn_in == s->overflow ? p->drawn : 0;
}

/* Names break ties, so that the result does not depend on the order of a map. */
static bool is_larger(const struct slot *a, const struct slot *b)
{
    if (a->party->held != b->party->held)
        return a->party->held > b->party->held;
    if (a->held != b->held)
        return a->held > b->held;
    return slice_cmp(a->holder->name, b->holder->name) < 0;
}

static struct slot *find_largest(struct share *s)
{
    follow_teams(s);
    if (s->largest)
        return s->largest;
    for (struct map_iter it = {0}; map_next(&s->slots, &it);)
        if (!s->largest || is_larger(it.value, s->largest))
            s->largest = it.value;
    return s->largest;
}

/* A change of another party leaves the largest as it is, unless that party has caught up. */
static void note_change(struct share *s, const struct slot *slot, int64_t amount)
{
    if (!s->largest || (slot == s->largest && amount > 0))
        return;
    if (slot->party == s->largest->party || slot->party->held >= s->largest->party->held)
        s->largest = NULL;
}

static void set_full(struct share *s, bool is_full)
{
    if (is_full == s->is_full || s->is_quiet)
        return;
    s->is_full = is_full;
    if (is_full)
        LIST_INSERT_HEAD(&s->account->full, s, full);
    else
        LIST_REMOVE(s, full);
}

static void note_level(struct share *s)
{
    if (s->used > s->limit)
        set_full(s, true);
    else
        s->overflow++;
    if (s->used < s->limit - s->limit / RELIEF_PART)
        set_full(s, false);
}

/* ---- counting ---- */

struct share *share_new(struct account *a, const char *name, int64_t limit)
{
    struct share *s = MEM_NEW(struct share);
    s->account = a;
    s->name = name;
    s->grouping = a->grouping;
    map_init(&s->slots, a->holders.seed);
    map_init(&s->teams, a->holders.seed);
    map_init(&s->alone, a->holders.seed);
    share_set_limit(s, limit);
    return s;
}

void share_free(struct share *s)
{
    if (!s)
        return;
    for (struct map_iter it = {0}; map_next(&s->slots, &it);) {
        struct slot *slot = it.value;
        if (s->total)
            share_add(s->total, slot->holder, -slot->held * s->weight);
        leave_party(s, slot);
        holder_unref(slot->holder);
        mem_free(slot);
    }
    set_full(s, false);
    map_free(&s->slots);
    map_free(&s->teams);
    map_free(&s->alone);
    mem_free(s);
}

void share_set_limit(struct share *s, int64_t limit)
{
    ASSERT(limit >= 0);
    s->limit = limit < LIMIT_MAX ? limit : LIMIT_MAX;
    note_level(s);
}

void share_set_quiet(struct share *s)
{
    set_full(s, false);
    s->is_quiet = true;
}

void share_nest(struct share *s, struct share *total, int64_t weight)
{
    ASSERT(s->used == 0 && s->account == total->account && weight > 0);
    s->total = total;
    s->weight = weight;
}

static void add_to_one(struct share *s, struct holder *h, int64_t amount)
{
    follow_teams(s);
    struct slot *slot = open_slot(s, h);
    struct party *p = slot->party;
    slot->held += amount;
    p->held += amount;
    s->used += amount;
    ASSERT(slot->held >= 0);
    int64_t excess = s->used - s->limit;
    if (excess > 0) {
        int64_t drawn = drawn_by(s, p) + (amount < excess ? amount : excess);
        p->drawn = drawn > 0 ? drawn : 0;
        p->drawn_in = s->overflow;
    }
    note_change(s, slot, amount);
    note_level(s);
    if (slot->held == 0)
        close_slot(s, slot);
}

void share_add(struct share *s, struct holder *h, int64_t amount)
{
    if (amount == 0)
        return;
    holder_ref(h); /* a slot may have the last reference */
    for (; s; amount *= s->weight, s = s->total)
        add_to_one(s, h, amount);
    holder_unref(h);
}

void share_forget_draws(struct share *s)
{
    for (; s; s = s->total)
        s->overflow++;
}

/* ---- deciding ---- */

static bool admits_entry(struct share *s, const struct holder *h, int64_t amount)
{
    if (s->used + amount <= s->limit)
        return true;
    int64_t left = s->limit + reserve_of(s->limit) - s->used - amount;
    const struct slot *largest = find_largest(s), *own = find_slot(s, h);
    if (left < 0 || !largest || own == largest)
        return false;
    const struct party *p = h->team.n ? map_get(&s->teams, h->team) : own ? own->party : NULL;
    if ((p ? p->held : 0) + amount > largest->party->held && p != largest->party)
        return false; /* it would become the largest */
    return drawn_by(s, p) <= left;
}

struct share *share_refuses(struct share *s, struct holder *h, int64_t amount)
{
    while (s && admits_entry(s, h, amount)) {
        amount *= s->weight;
        s = s->total;
    }
    if (s)
        set_full(s, true);
    return s;
}

struct share *share_refuses_growth(struct share *s, int64_t amount)
{
    while (s && s->used + amount <= share_ceiling(s->limit)) {
        amount *= s->weight;
        s = s->total;
    }
    if (s)
        set_full(s, true);
    return s;
}

/* ---- reporting ---- */

const char *share_name(const struct share *s)
{
    return s->name;
}

int64_t share_limit(const struct share *s)
{
    return s->limit;
}

int64_t share_used(const struct share *s)
{
    return s->used;
}

int64_t share_held(const struct share *s, const struct holder *h)
{
    const struct slot *slot = find_slot(s, h);
    return slot ? slot->held : 0;
}

struct holder *share_largest(struct share *s)
{
    const struct slot *largest = find_largest(s);
    return largest ? largest->holder : NULL;
}

struct share *share_next_full(const struct account *a, const struct share *previous)
{
    return previous ? LIST_NEXT(previous, full) : LIST_FIRST(&a->full);
}
