#include "broker/sessions/quotas.h"

#include "catalogue/access/team_quotas.h"
#include "policy/access/host.h"
#include "wire/queue_take.h"

/* Clients abandon a request after 30 s, so any longer delay is carried over to later pauses. */
enum { PAUSE_MAX_MS = 25000 };
/* In conn.rest_kinds: requests wait for the end of this pause. */
enum { HOLDS_REQUESTS = 1 << QUOTA_KINDS };

static struct quota_rule rule_of(const struct quota *q, char address[HOST_TEXT_BYTES])
{
    return (struct quota_rule){.principal = q->principal,
                               .client_id = q->client_id,
                               .address = host_normalize(q->address, address),
                               .rate = {[QUOTA_PRODUCE] = q->produce,
                                        [QUOTA_FETCH] = q->fetch,
                                        [QUOTA_REQUESTS] = q->requests,
                                        [QUOTA_MUTATIONS] = q->mutations,
                                        [QUOTA_CONNECTIONS] = q->connections}};
}

/* Returns NULL if the connection has no quota. */
static struct quota_payer *payer_of(struct broker *b, struct conn *c)
{
    if (!c || c->node != PEER_CLIENT || c->administers || c->is_link ||
        (c->by_gateway && caller_is_root(&c->caller)))
        return NULL;
    if (quota_is_empty(b->sessions.quotas) && !c->payer.edition)
        return NULL;
    if (quota_is_current(b->sessions.quotas, &c->payer))
        return &c->payer;
    char address[HOST_TEXT_BYTES];
    quota_enter(b->sessions.quotas, &c->payer, conn_principal(c), slice_str(c->client_id),
                host_normalize(access_host(c->peer), address), b->now_ms);
    if (c->holder->team.n)
        quota_enter_team(b->sessions.quotas, &c->payer, c->holder->team, slice_str(c->client_id),
                         b->now_ms);
    return &c->payer;
}

/* The gateway reports by itself what its readers receive of the fetches that they share. */
static bool carries_client_traffic(const struct conn *c)
{
    return c && c->node == PEER_CLIENT && !c->is_link &&
           !(c->by_gateway && c->caller.via == CALLER_SOCKET &&
             strcmp(c->caller.principal, TAKE_WEBHOOK_PRINCIPAL) == 0);
}

static void count_received(struct conn *c, uint64_t size_bytes)
{
    uint64_t again = size_bytes < c->expected_again_bytes ? size_bytes : c->expected_again_bytes;
    c->expected_again_bytes -= again;
    holder_count(c->holder, USAGE_BYTES_IN, (int64_t)(size_bytes - again));
}

void quotas_charge(struct broker *b, struct conn *c, enum quota_kind kind, uint64_t amount)
{
    struct quota_payer *p = payer_of(b, c);
    if (kind == QUOTA_PRODUCE && carries_client_traffic(c))
        count_received(c, amount);
    if (kind == QUOTA_FETCH && carries_client_traffic(c))
        holder_count(c->holder, USAGE_BYTES_OUT, (int64_t)amount);
    if (p)
        quota_charge(p, kind, amount, b->now_ms);
}

void quotas_expect_again(struct conn *c, uint64_t size_bytes)
{
    if (c)
        c->expected_again_bytes += size_bytes;
}

/* Returns the quotas that throttle a request, as bits. As in Kafka, only the request time quota
 * applies to every request. */
static unsigned kinds_of(int16_t api_key)
{
    switch (api_key) {
    case WIRE_PRODUCE:
    case WIRE_APPEND:
        return 1u << QUOTA_REQUESTS | 1u << QUOTA_PRODUCE;
    case WIRE_FETCH:
    case WIRE_SHARE_FETCH:
    case WIRE_QUEUE_TAKE:
        return 1u << QUOTA_REQUESTS | 1u << QUOTA_FETCH;
    case WIRE_CREATE_TOPICS:
    case WIRE_DELETE_TOPICS:
    case WIRE_CREATE_PARTITIONS:
        return 1u << QUOTA_REQUESTS | 1u << QUOTA_MUTATIONS;
    default:
        return 1u << QUOTA_REQUESTS;
    }
}

static int32_t pause_ms(struct broker *b, struct conn *c, unsigned kinds)
{
    const struct quota_payer *p = payer_of(b, c);
    int64_t ms = p ? quota_pause_ms(p, kinds, b->now_ms) : 0;
    return ms < PAUSE_MAX_MS ? (int32_t)ms : PAUSE_MAX_MS;
}

int32_t quotas_pause_ms(struct broker *b, struct conn *c, int16_t api_key)
{
    return pause_ms(b, c, kinds_of(api_key));
}

uint64_t quotas_fetch_most(struct broker *b, struct conn *c)
{
    const struct quota_payer *p = payer_of(b, c);
    return p ? quota_most(p, QUOTA_FETCH) : UINT64_MAX;
}

static void rest(struct broker *b, struct conn *c, unsigned kinds)
{
    int64_t from_ms = c->rest.place ? c->rest.at_ms : b->now_ms;
    int64_t until_ms = b->now_ms + pause_ms(b, c, kinds);
    c->rest_kinds = (c->rest.place ? c->rest_kinds : 0) | kinds;
    if (until_ms <= from_ms)
        return;
    /* Requests already received when the pause began were served, and they extend it. */
    b->metrics.throttled += !c->rest.place;
    b->metrics.throttled_ms += (uint64_t)(until_ms - from_ms);
    deadlines_remove(&b->sessions.rests, &c->rest);
    deadlines_add(&b->sessions.rests, &c->rest, until_ms);
}

void quotas_rest(struct broker *b, struct conn *c, int16_t api_key)
{
    rest(b, c, kinds_of(api_key));
}

bool quotas_hold_request(struct broker *b, struct conn *c, int16_t api_key)
{
    bool has_paused = c->rest.at_ms != 0;
    unsigned kinds = kinds_of(api_key) & ~(1u << QUOTA_REQUESTS);
    bool may_wait =
        api_key == WIRE_FETCH || api_key == WIRE_PRODUCE || kinds == 1u << QUOTA_MUTATIONS;
    if (may_wait && !has_paused && !c->by_gateway)
        rest(b, c, kinds | HOLDS_REQUESTS);
    return c->rest.place && (c->hung_up || (c->rest_kinds & HOLDS_REQUESTS));
}

void quotas_conn_opened(struct broker *b, struct conn *c)
{
    quotas_charge(b, c, QUOTA_CONNECTIONS, 1);
    rest(b, c, 1u << QUOTA_CONNECTIONS);
}

/* Raising or removing a quota takes effect immediately. */
static void shorten_rests(struct broker *b)
{
    size_t at = 0;
    for (struct conn *c; (c = idmap_next(&b->sessions.conns, &at));) {
        if (!c->rest.place)
            continue;
        int64_t until_ms = b->now_ms + pause_ms(b, c, c->rest_kinds);
        if (until_ms >= c->rest.at_ms)
            continue;
        deadlines_remove(&b->sessions.rests, &c->rest);
        deadlines_add(&b->sessions.rests, &c->rest, until_ms);
    }
}

void quotas_view_moved(struct broker *b)
{
    const struct view *v = b->view;
    size_t from = 0, n = v->documents_n ? view_documents_of(v, DOCUMENT_QUOTA, &from) : 0;
    uint64_t newest = 0;
    for (size_t i = from; i < from + n; i++) {
        const struct view_document *d = view_document_at(v, i);
        newest = d->version > newest ? d->version : newest;
    }
    if (n == b->sessions.quotas_n && newest == b->sessions.quotas_newest)
        return;
    struct quota_rule *rule = mem_zalloc(n + 1, sizeof *rule);
    char *address = mem_zalloc(n + 1, HOST_TEXT_BYTES);
    for (size_t i = 0; i < n; i++) {
        const struct quota *q = &view_document_at(v, from + i)->document->quota;
        rule[i] = rule_of(q, address + i * HOST_TEXT_BYTES);
    }
    quota_set_rules(b->sessions.quotas, rule, n, b->now_ms);
    mem_free(address);
    mem_free(rule);
    b->sessions.quotas_n = n;
    b->sessions.quotas_newest = newest;
    shorten_rests(b);
}

void quotas_teams_moved(struct broker *b)
{
    quota_outdate_payers(b->sessions.quotas);
}

struct conn *quotas_next_rested(struct broker *b)
{
    struct deadline *d = deadlines_pop(&b->sessions.rests, b->now_ms);
    return d ? OWNER_OF(d, struct conn, rest) : NULL;
}

void quotas_conn_gone(struct broker *b, struct conn *c)
{
    deadlines_remove(&b->sessions.rests, &c->rest);
    quota_leave(&c->payer);
}
