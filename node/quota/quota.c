#include "quota/quota.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"

enum { PURSES_SWEPT_FROM = 1024 };

#define US_PER_MS 1000
#define US_PER_S  1000000
/* Debt is capped at one day, so that sums cannot overflow 64 bits. */
#define DEBT_MAX_US (86400ll * US_PER_S)

struct quota_purse {
    struct slice key; /* owned */
    int64_t rate;
    int64_t paid_us;  /* time at which past usage is paid off */
    uint64_t edition; /* version of the rules that set the rate */
    uint32_t refs;
};

struct rate {
    int64_t of[QUOTA_KINDS];
};

struct quota_book {
    struct map rules;  /* names -> struct rate, owned */
    struct map purses; /* kind and names -> struct quota_purse, owned */
    struct bytes key;  /* scratch */
    uint64_t edition;
    int64_t edition_us; /* when the rules were set */
    size_t sweep_from;
};

struct quota_book *quota_book_new(uint64_t seed)
{
    struct quota_book *q = MEM_NEW(struct quota_book);
    map_init(&q->rules, seed);
    map_init(&q->purses, seed);
    q->edition = 1;
    q->sweep_from = PURSES_SWEPT_FROM;
    return q;
}

static void purse_free(struct quota_purse *p)
{
    mem_free((void *)p->key.p);
    mem_free(p);
}

static void rules_clear(struct quota_book *q)
{
    struct map_iter it = {0};
    uint64_t seed = q->rules.seed;
    while (map_next(&q->rules, &it))
        mem_free(it.value);
    map_free(&q->rules);
    map_init(&q->rules, seed);
}

void quota_book_free(struct quota_book *q)
{
    if (!q)
        return;
    struct map_iter it = {0};
    while (map_next(&q->purses, &it)) {
        ASSERT(((struct quota_purse *)it.value)->refs == 0);
        purse_free(it.value);
    }
    map_free(&q->purses);
    rules_clear(q);
    map_free(&q->rules);
    bytes_free(&q->key);
    mem_free(q);
}

/* Names are length-prefixed, so that different sets of names never give the same key. */
static struct slice key_of(struct quota_book *q, int kind, const struct slice *name)
{
    bytes_clear(&q->key);
    bytes_add_u8(&q->key, (uint8_t)kind);
    for (int i = 0; i < 3; i++) {
        bytes_add_be32(&q->key, (uint32_t)name[i].n);
        bytes_add_slice(&q->key, name[i]);
    }
    return bytes_slice(&q->key);
}

void quota_set_rules(struct quota_book *q, const struct quota_rule *rule, size_t n, int64_t now_ms)
{
    rules_clear(q);
    q->edition++;
    q->edition_us = now_ms * US_PER_MS;
    for (size_t i = 0; i < n; i++) {
        struct slice name[3] = {rule[i].principal, rule[i].client_id, rule[i].address};
        struct slice key = key_of(q, 0, name);
        struct rate *rate = map_get(&q->rules, key);
        if (!rate) {
            rate = MEM_NEW(struct rate);
            for (int k = 0; k < QUOTA_KINDS; k++)
                rate->of[k] = -1;
            map_put(&q->rules, key, rate);
        }
        /* If two documents name the same client, the lower limit wins regardless of order. */
        for (int k = 0; k < QUOTA_KINDS; k++)
            if (rule[i].rate[k] > 0 && (rate->of[k] < 0 || rule[i].rate[k] < rate->of[k]))
                rate->of[k] = rule[i].rate[k];
    }
}

bool quota_is_empty(const struct quota_book *q)
{
    return q->rules.n == 0;
}

/* Frees unreferenced buckets that are full. The others are kept, so that a client cannot clear
 * its debt by reconnecting. */
static void sweep(struct quota_book *q, int64_t now_us)
{
    struct quota_purse **full = mem_zalloc(q->purses.n + 1, sizeof(struct quota_purse *));
    struct map_iter it = {0};
    size_t n = 0;
    while (map_next(&q->purses, &it)) {
        struct quota_purse *p = it.value;
        if (!p->refs && p->paid_us + QUOTA_BURST_MS * US_PER_MS <= now_us)
            full[n++] = p;
    }
    for (size_t i = 0; i < n; i++) {
        map_remove(&q->purses, full[i]->key);
        purse_free(full[i]);
    }
    mem_free(full);
    q->sweep_from = 2 * q->purses.n < PURSES_SWEPT_FROM ? PURSES_SWEPT_FROM : 2 * q->purses.n;
}

/* If the rate rises, usage from before the rule change is paid off at the new rate, within
 * one burst period at most. A lower rate applies only to later usage. */
static void purse_set_rate(const struct quota_book *q, struct quota_purse *p, int64_t rate)
{
    int64_t full_us = q->edition_us - (int64_t)QUOTA_BURST_MS * US_PER_MS;
    int64_t latest_us = q->edition_us + (int64_t)QUOTA_BURST_MS * US_PER_MS;
    if (p->rate && p->edition != q->edition && rate > p->rate && p->paid_us > full_us) {
        int64_t paid_us =
            full_us + (int64_t)((double)(p->paid_us - full_us) * (double)p->rate / (double)rate);
        p->paid_us = paid_us < latest_us ? paid_us : latest_us;
    }
    p->rate = rate;
    p->edition = q->edition;
}

static struct quota_purse *purse_get(struct quota_book *q, int kind, const struct slice *name,
                                     int64_t rate, int64_t now_ms)
{
    struct slice key = key_of(q, kind, name);
    struct quota_purse *p = map_get(&q->purses, key);
    if (!p) {
        if (q->purses.n >= q->sweep_from) {
            sweep(q, now_ms * US_PER_MS);
            key = key_of(q, kind, name);
        }
        p = MEM_NEW(struct quota_purse);
        uint8_t *copy = mem_alloc(key.n);
        memcpy(copy, key.p, key.n);
        p->key = slice_of(copy, key.n);
        p->paid_us = (now_ms - QUOTA_BURST_MS) * US_PER_MS;
        map_put(&q->purses, p->key, p);
    }
    purse_set_rate(q, p, rate);
    p->refs++;
    return p;
}

/* Kafka's lookup order. A rule matches the client's own name ('='), has the default ('*'), or
 * omits the name (0). */
static const struct {
    char principal, client_id;
} order[] = {{'=', '='}, {'=', '*'}, {'=', 0}, {'*', '='},
             {'*', '*'}, {'*', 0},   {0, '='}, {0, '*'}};

static struct slice asked(char how, struct slice own)
{
    return how == '=' ? own : how == '*' ? SLICE_LIT("*") : SLICE_LIT("");
}

static const struct rate *rule_at(struct quota_book *q, int kind, const struct slice *name)
{
    const struct rate *r = map_get(&q->rules, key_of(q, 0, name));
    return r && r->of[kind] > 0 ? r : NULL;
}

enum { ORDER_ALL = sizeof order / sizeof *order, ORDER_OWN_PRINCIPAL = 3 };

/* Tries the first `steps` of the order. */
static struct quota_purse *find(struct quota_book *q, int kind, const struct slice *own,
                                size_t steps, int64_t now_ms)
{
    for (size_t i = 0; kind != QUOTA_CONNECTIONS && i < steps; i++) {
        char how[2] = {order[i].principal, order[i].client_id};
        struct slice rule[3] = {asked(how[0], own[0]), asked(how[1], own[1]), SLICE_LIT("")};
        const struct rate *r = rule_at(q, kind, rule);
        /* Under "*", each name gets its own bucket. */
        struct slice payer[3] = {how[0] ? own[0] : SLICE_LIT(""), how[1] ? own[1] : SLICE_LIT(""),
                                 SLICE_LIT("")};
        if (r)
            return purse_get(q, kind, payer, r->of[kind], now_ms);
    }
    for (int i = 0; kind == QUOTA_CONNECTIONS && i < 2; i++) {
        struct slice rule[3] = {SLICE_LIT(""), SLICE_LIT(""), i ? SLICE_LIT("*") : own[2]};
        const struct rate *r = rule_at(q, kind, rule);
        struct slice payer[3] = {SLICE_LIT(""), SLICE_LIT(""), own[2]};
        if (r)
            return purse_get(q, kind, payer, r->of[kind], now_ms);
    }
    return NULL;
}

bool quota_is_current(const struct quota_book *q, const struct quota_payer *p)
{
    return p->edition == q->edition;
}

void quota_enter(struct quota_book *q, struct quota_payer *p, struct slice principal,
                 struct slice client_id, struct slice address, int64_t now_ms)
{
    if (quota_is_current(q, p))
        return;
    struct slice own[3] = {principal, client_id, address};
    struct quota_payer now = {.edition = q->edition};
    for (int k = 0; k < QUOTA_KINDS; k++)
        now.purse[k] = find(q, k, own, ORDER_ALL, now_ms);
    quota_leave(p);
    *p = now;
}

void quota_enter_team(struct quota_book *q, struct quota_payer *p, struct slice team,
                      struct slice client_id, int64_t now_ms)
{
    struct bytes principal = {0};
    bytes_printf(&principal, "team:%.*s", SLICE_FMT(team));
    struct slice own[3] = {bytes_slice(&principal), client_id, SLICE_LIT("")};
    for (int k = 0; k < QUOTA_KINDS; k++)
        if (k != QUOTA_CONNECTIONS && !p->team[k])
            p->team[k] = find(q, k, own, ORDER_OWN_PRINCIPAL, now_ms);
    bytes_free(&principal);
}

void quota_outdate_payers(struct quota_book *q)
{
    q->edition++;
}

void quota_leave(struct quota_payer *p)
{
    for (int k = 0; k < QUOTA_KINDS; k++) {
        if (p->purse[k])
            p->purse[k]->refs--;
        if (p->team[k])
            p->team[k]->refs--;
    }
    *p = (struct quota_payer){0};
}

/* Returns the microseconds needed to earn `amount` at the bucket's rate. */
static int64_t worth_us(const struct quota_purse *p, enum quota_kind kind, uint64_t amount)
{
    double per_s = kind == QUOTA_REQUESTS ? (double)p->rate * US_PER_S / 100 : (double)p->rate;
    double us = (double)amount * US_PER_S / per_s;
    return us < (double)DEBT_MAX_US ? (int64_t)us : DEBT_MAX_US;
}

static void purse_charge(struct quota_purse *p, enum quota_kind kind, uint64_t amount,
                         int64_t now_ms)
{
    if (!p)
        return;
    int64_t now_us = now_ms * US_PER_MS, full_us = now_us - QUOTA_BURST_MS * US_PER_MS;
    p->paid_us = (p->paid_us > full_us ? p->paid_us : full_us) + worth_us(p, kind, amount);
    if (p->paid_us > now_us + DEBT_MAX_US)
        p->paid_us = now_us + DEBT_MAX_US;
}

void quota_charge(struct quota_payer *payer, enum quota_kind kind, uint64_t amount, int64_t now_ms)
{
    purse_charge(payer->purse[kind], kind, amount, now_ms);
    purse_charge(payer->team[kind], kind, amount, now_ms);
}

static int64_t purse_paid_us(const struct quota_purse *p, int64_t earliest_us)
{
    return p && p->paid_us > earliest_us ? p->paid_us : earliest_us;
}

int64_t quota_pause_ms(const struct quota_payer *payer, unsigned kinds, int64_t now_ms)
{
    int64_t until_us = now_ms * US_PER_MS;
    for (int k = 0; k < QUOTA_KINDS; k++)
        if (kinds >> k & 1)
            until_us = purse_paid_us(payer->team[k], purse_paid_us(payer->purse[k], until_us));
    return until_us / US_PER_MS - now_ms;
}

uint64_t quota_most(const struct quota_payer *payer, enum quota_kind kind)
{
    const struct quota_purse *p = payer->purse[kind], *team = payer->team[kind];
    if (!p || (team && team->rate < p->rate))
        p = team;
    const int64_t burst_s = QUOTA_BURST_MS / 1000;
    return p ? (uint64_t)(min_i64(p->rate, INT64_MAX / burst_s) * burst_s) : UINT64_MAX;
}
