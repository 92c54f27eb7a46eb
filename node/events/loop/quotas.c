#include "events/loop/quotas.h"

#include "base/mem.h"
#include "catalogue/access/team_quotas.h"
#include "events/client/client.h"
#include "events/loop/shared.h"

void gateway_quotas_init(struct gateway_quotas *q, uint64_t seed)
{
    q->book = quota_book_new(seed);
    map_init(&q->throttled, seed);
    map_init(&q->teams.by_principal, seed);
}

void gateway_quotas_free(struct gateway_quotas *q)
{
    for (struct map_iter it = {0}; map_next(&q->throttled, &it);)
        mem_free(it.value);
    map_free(&q->throttled);
    principal_teams_free(&q->teams);
    quota_book_free(q->book);
}

/* A loop reads its clock once in each iteration, so it may be behind another's. */
static struct gateway_quotas *lock_quotas(struct gateway *g)
{
    struct gateway_quotas *q = &gateway_shared(g)->quotas;
    int64_t now_ms = gateway_now_ms(g);
    gateway_lock(g);
    q->now_ms = now_ms > q->now_ms ? now_ms : q->now_ms;
    return q;
}

static void load_quotas(struct gateway_quotas *q, const struct view *v)
{
    size_t from = 0, n = view_documents_of(v, DOCUMENT_QUOTA, &from), rules_n = 0;
    struct quota_rule *rule = mem_zalloc(n, sizeof *rule);
    for (size_t i = 0; i < n; i++) {
        const struct quota *given = &view_document_at(v, from + i)->document->quota;
        if (given->fetch <= 0)
            continue;
        rule[rules_n] = (struct quota_rule){
            .principal = given->principal, .client_id = given->client_id, .address = SLICE_LIT("")};
        for (int kind = 0; kind < QUOTA_KINDS; kind++)
            rule[rules_n].rate[kind] = kind == QUOTA_FETCH ? given->fetch : -1;
        rules_n++;
    }
    quota_set_rules(q->book, rule, rules_n, q->now_ms);
    q->limits_fetches = rules_n > 0;
    mem_free(rule);
    /* The brokers report the throttling again if it still applies. */
    for (struct map_iter it = {0}; map_next(&q->throttled, &it);)
        *(int64_t *)it.value = 0;
}

void gateway_quotas_view_changed(struct gateway *g)
{
    const struct view *v = gateway_view(g);
    size_t from = 0, n = view_documents_of(v, DOCUMENT_QUOTA, &from);
    uint64_t newest = 0;
    for (size_t i = 0; i < n; i++)
        if (view_document_at(v, from + i)->version > newest)
            newest = view_document_at(v, from + i)->version;
    struct gateway_quotas *q = lock_quotas(g);
    if (v->version >= q->view_version) {
        if (n != q->documents_n || newest != q->newest_document)
            load_quotas(q, v);
        if (q->limits_fetches && principal_teams_follow(&q->teams, v))
            quota_outdate_payers(q->book);
        q->view_version = v->version;
        q->documents_n = n;
        q->newest_document = newest;
    }
    gateway_unlock(g);
}

int64_t gateway_charge_fetch(struct gateway *g, struct quota_payer *payer, const struct caller *c,
                             size_t bytes)
{
    if (!gateway_shared(g)->quotas.limits_fetches || caller_is_root(c))
        return 0;
    struct gateway_quotas *q = lock_quotas(g);
    if (!quota_is_current(q->book, payer)) {
        struct slice client_id = SLICE_LIT(GATEWAY_CLIENT_ID);
        struct slice team = principal_teams_find(&q->teams, caller_principal(c));
        quota_enter(q->book, payer, caller_principal(c), client_id, SLICE_LIT(""), q->now_ms);
        if (team.n)
            quota_enter_team(q->book, payer, team, client_id, q->now_ms);
    }
    quota_charge(payer, QUOTA_FETCH, bytes, q->now_ms);
    int64_t pause_ms = quota_pause_ms(payer, 1U << QUOTA_FETCH, q->now_ms);
    gateway_unlock(g);
    return pause_ms;
}

void gateway_release_payer(struct gateway *g, struct quota_payer *payer)
{
    gateway_lock(g);
    quota_leave(payer);
    gateway_unlock(g);
}

void gateway_note_throttle(struct gateway *g, const struct caller *c, int32_t throttle_ms)
{
    if (throttle_ms <= 0)
        return;
    int64_t *until_ms = MEM_NEW(int64_t);
    struct gateway_quotas *q = lock_quotas(g);
    *until_ms = q->now_ms + throttle_ms;
    mem_free(map_put(&q->throttled, caller_principal(c), until_ms));
    q->has_throttled = true;
    gateway_unlock(g);
}

int64_t gateway_throttled_ms(struct gateway *g, const struct caller *c)
{
    if (!gateway_shared(g)->quotas.has_throttled)
        return 0;
    struct gateway_quotas *q = lock_quotas(g);
    const int64_t *until_ms = map_get(&q->throttled, caller_principal(c));
    int64_t left_ms = until_ms && *until_ms > q->now_ms ? *until_ms - q->now_ms : 0;
    if (until_ms && left_ms == 0)
        mem_free(map_remove(&q->throttled, caller_principal(c)));
    gateway_unlock(g);
    return left_ms;
}
