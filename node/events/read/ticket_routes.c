/* POST /v1/topics/{topic}/tickets mints a ticket, and the routes that read records redeem it. */
#include "base/codec.h"
#include "catalogue/access/ticket_key.h"
#include "catalogue/access/tokens.h"
#include "catalogue/masks/view_mask.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/webhooks/webhooks.h"
#include "events/read/expression_filter.h"
#include "events/read/subscription.h"

enum { BODY_MAX_BYTES = 16 << 10 };

static bool reject(struct exchange *x, const char *code, const char *why)
{
    exchange_problem(x, 401, code, "%s", why);
    return false;
}

/* The holder acts with the minter's address too, so that rules for hosts decide as they would for
 * the minter. */
bool subscription_redeem_ticket(struct exchange *x, struct slice text)
{
    const struct slice prefix = SLICE_LIT(GATEWAY_TICKET_PREFIX);
    const struct view *v = gateway_view(x->gateway);
    struct ticket *t = arena_alloc(&x->arena, sizeof *t);
    struct caller minter;
    if (!slice_starts(text, prefix) || view_ticket_key(v) == NULL ||
        !ticket_open(slice_of(text.p + prefix.n, text.n - prefix.n), view_ticket_key(v), &x->arena,
                     t, &minter))
        return reject(x, "ticket.invalid",
                      "the ticket was not issued by this cluster, or is damaged");
    int64_t minter_ms = view_caller_expires_ms(v, &minter);
    int64_t expires_ms = minter_ms != 0 && minter_ms < t->expires_ms ? minter_ms : t->expires_ms;
    if (expires_ms <= gateway_time_ms(x->gateway))
        return reject(x, "ticket.expired", "the ticket has expired");
    if (view_caller_revoked(v, &minter) != NULL)
        return reject(x, "ticket.revoked", "the credential that minted the ticket was revoked");
    x->caller = minter;
    x->expires_ms = expires_ms;
    x->as_uncleared = t->withholds & TICKET_PERSONAL;
    x->state = t;
    return true;
}

static bool term_is_masked(struct exchange *x, const struct filter_term *t,
                           const struct contract *k, const struct view_mask *mask)
{
    struct webhook same = {0};
    struct slice condition = t->name;
    if (t->kind == FILTER_EXPRESSION)
        return expression_filter_is_masked(t->value, mask);
    if (t->kind == FILTER_WHERE)
        return view_mask_hides_from_filter(mask, t->name);
    if (t->kind == FILTER_HEADER && t->value.p != NULL)
        condition = slice_str(arena_printf(&x->arena, "%.*s=", SLICE_FMT(t->name)));
    if (t->kind == FILTER_HEADER)
        same.filter.headers = (struct name_list){&condition, 1};
    else if (t->kind == FILTER_KEY || t->kind == FILTER_KEY_BYTES)
        same.filter.keys = (struct name_list){&condition, 1};
    return webhook_filter_is_masked(&same, k, mask);
}

/* Such a ticket would find no records, although its minter does. */
static bool filter_needs_clearance(struct exchange *x, const struct view_topic *topic,
                                   const struct ticket_request *request)
{
    const struct view *v = gateway_view(x->gateway);
    const struct view_topic *origin = view_mask_origin(v, topic);
    bool needs = false;
    if (origin == NULL || v->access == NULL || (request->includes & TICKET_PERSONAL) ||
        read_is_masked(x, topic))
        return false;
    struct view_mask *mask = view_mask_open(v, origin);
    for (const struct filter_term *t = request->filter.first; t != NULL && !needs; t = t->next)
        needs = term_is_masked(x, t, origin->contract, mask);
    view_mask_close(mask);
    return needs;
}

static void respond_ticket(struct exchange *x, const struct view_topic *topic,
                           const struct ticket_request *request)
{
    struct ticket t = {.expires_ms = gateway_time_ms(x->gateway) +
                                     (request->ttl_ms ? request->ttl_ms : TICKET_TTL_DEFAULT_MS)};
    struct bytes text = {0}, body = {0};
    struct json_writer w;
    uint8_t nonce[TICKET_NONCE_BYTES];
    if (x->expires_ms != 0 && x->expires_ms < t.expires_ms)
        t.expires_ms = x->expires_ms;
    t.withholds = TICKET_PARTS & ~request->includes;
    exchange_audit_read(x, topic->name);
    memcpy(t.topic_id, topic->id.bytes, sizeof t.topic_id);
    gateway_random(x->gateway, nonce, sizeof nonce);
    bytes_add_str(&text, GATEWAY_TICKET_PREFIX);
    ticket_seal(&t, bytes_slice(&request->terms), &x->caller,
                view_ticket_key(gateway_view(x->gateway)), nonce, &text);
    json_writer_init(&w, &body);
    json_begin_object(&w);
    json_member_text(&w, "ticket", bytes_slice(&text));
    json_member_time(&w, "expires", t.expires_ms);
    json_member_cstr(&w, "path",
                     arena_printf(&x->arena, "/v1/topics/%.*s/records?ticket=%s",
                                  SLICE_FMT(topic->name), bytes_cstr(&text)));
    json_end_object(&w);
    bytes_add_u8(&body, '\n');
    bytes_free(&text);
    exchange_add_field(x, "Cache-Control", "no-store");
    exchange_respond(x, 201, "application/json", &body);
}

static void mint(struct exchange *x)
{
    struct ticket_request request = {0};
    struct err err = {0};
    /* Its ticket would be accepted on listeners that require a login. */
    if (!caller_has_entered(&x->caller)) {
        (void)reject(x, "token.required", "minting a ticket requires a login");
        return;
    }
    const struct view_topic *topic = exchange_topic(x, x->param[0], ACCESS_READ);
    if (topic == NULL)
        return;
    int rc = x->body.n > 0 ? ticket_request_parse(&request, x->body, &x->arena, &err) : 0;
    for (size_t i = 0; i < x->query_n && rc == 0; i++)
        rc = ticket_request_add(&request, x->query[i].name, x->query[i].value, &x->arena, &err);
    if (rc == 0)
        rc = expression_filter_check(&request.filter, gateway_view(x->gateway), topic, &err);
    if (rc != 0)
        exchange_problem(x, 400, "body.invalid", "%s", err.msg);
    else if (filter_needs_clearance(x, topic, &request))
        exchange_problem(x, 400, "body.invalid",
                         "the filter tests masked data, so the ticket needs include=personal");
    else if (view_ticket_key(gateway_view(x->gateway)) == NULL)
        exchange_problem(x, 503, "unavailable", "the cluster has no key for tickets yet");
    else
        respond_ticket(x, topic, &request);
    bytes_free(&request.terms);
}

const struct gateway_route gateway_read_tickets_routes[] = {
    {&event_routes[ROUTE_TICKET], .handle = mint, .max_body_bytes = BODY_MAX_BYTES},
    {0},
};
