/* POST /v1/topics/{topic}/queues/{group}/...: take records, and report what became of them. */
#include "events/queue/client.h"

#include "base/codec.h"
#include "events/queue/queue_query.h"
#include "events/read/request.h"
#include "policy/delivery/retry.h"
#include "policy/webhooks/webhook_group.h"

enum { BODY_MAX_BYTES = 256 << 10 };

struct queue_request {
    struct exchange *exchange;
    struct topic_id topic;
    struct take *take;
    bool raw;
    struct outcome_query outcome;
};

static void deny(struct exchange *x, const char *kind, struct slice name)
{
    bool entered = caller_has_entered(&x->caller);
    exchange_problem(x, entered ? 403 : 401, entered ? "access.denied" : "token.required",
                     "%.*s has no permission to read %s %.*s",
                     SLICE_FMT(caller_principal(&x->caller)), kind, SLICE_FMT(name));
}

/* Returns NULL after it has finished the exchange. The brokers check the permissions again. */
static struct queue_request *request_begin(struct exchange *x)
{
    const struct view *v = gateway_view(x->gateway);
    const struct view_topic *t = view_topic_by_name(v, x->param[0]);
    struct slice group = x->param[1];
    struct read_problem problem;
    if (!read_is_allowed(x, NULL, x->param[0], t, &problem)) {
        read_problem_respond(x, &problem);
    } else if (group.n > READ_GROUP_MAX_BYTES || !utf8_valid(group) ||
               slice_find(group, '\0') != NULL) {
        exchange_problem(x, 400, "group.invalid", "a group's name is text of at most %d bytes",
                         READ_GROUP_MAX_BYTES);
    } else {
        struct queue_request *r = arena_zalloc(&x->arena, 1, sizeof *r);
        r->exchange = x;
        r->topic = t->id;
        return r;
    }
    return NULL;
}

static void respond_broker_error(struct exchange *x, int16_t error, const char *why)
{
    if (error == WIRE_E_GROUP_AUTHORIZATION_FAILED)
        deny(x, "as group", x->param[1]);
    else if (error == WIRE_E_TOPIC_AUTHORIZATION_FAILED)
        deny(x, "topic", x->param[0]);
    else if (error == WIRE_E_GROUP_ID_NOT_FOUND)
        exchange_problem(x, 409, "group.active",
                         "%.*s is a consumer group: give the queue another name",
                         SLICE_FMT(x->param[1]));
    else
        exchange_problem(x, 409, "group.rejected", "%s", why);
}

/* ---- Taking ---- */

static void put_item(struct json_writer *w, struct item_ref ref,
                     const struct receipt_holder *holder, bool raw)
{
    struct slice json = raw ? item_json_raw(ref) : item_json(ref);
    char receipt[RECEIPT_SIZE];
    receipt_write(&(struct receipt){*holder, ref.chunk->partition, ref.record->offset}, receipt);
    json_begin_object(w);
    json_member_cstr(w, "receipt", receipt);
    json_member_int(w, "attempt", ref.record->deliveries);
    bytes_add_u8(w->out, ',');
    bytes_add(w->out, json.p + 1, json.n - 2); /* the record's members */
    json_end_object(w);
}

static void respond_records(struct queue_request *r, const struct take_result *result,
                            struct item_decoder *decoder)
{
    struct exchange *x = r->exchange;
    struct bytes body = {0};
    struct json_writer w;
    json_writer_init(&w, &body);
    json_begin_object(&w);
    json_name(&w, "items");
    json_begin_array(&w);
    for (size_t i = 0; i < result->chunks_n; i++) {
        struct chunk *c = result->chunk[i];
        for (size_t k = 0; k < c->n; k++)
            put_item(&w, (struct item_ref){decoder, c, &c->record[k]}, &result->holder, r->raw);
    }
    json_end_array(&w);
    json_member_int(&w, "lock_ms", result->lock_ms);
    json_end_object(&w);
    bytes_add_u8(&body, '\n');
    gateway_count(x->gateway, GATEWAY_QUEUE_TAKEN, (int64_t)result->records_n);
    exchange_add_field(x, "Cache-Control", "no-store");
    exchange_respond(x, 200, "application/json", &body);
}

static void on_taken(void *arg, const struct take_result *result)
{
    struct queue_request *r = arg;
    struct exchange *x = r->exchange;
    struct item_decoder *decoder = gateway_queue_decoder(x->gateway, &r->topic);
    if (result->status != CALL_OK)
        exchange_call_failed(x,
                             &(struct call_result){.status = result->status, .why = result->why});
    else if (result->error != 0)
        respond_broker_error(x, result->error, result->why);
    else if (decoder == NULL)
        exchange_problem(x, 404, "topic.unknown", "the topic has been deleted");
    else
        respond_records(r, result, decoder);
}

static void on_interrupt(struct exchange *x, enum exchange_interrupt why)
{
    struct queue_request *r = x->state;
    struct read_problem problem;
    gateway_take_cancel(r->take);
    read_problem_interrupted(&problem, why);
    read_problem_respond(x, &problem);
}

static int64_t start_of(const struct exchange *x, const struct read_query *q)
{
    struct view_group group = view_group_of(gateway_view(x->gateway), x->param[1]);
    switch (q->from) {
    case FROM_LATEST:
        return TAKE_FROM_LATEST;
    case FROM_TIME:
        return q->from_value;
    case FROM_EARLIEST:
        return TAKE_FROM_EARLIEST;
    default: /* without the setting, a leader of release 0.7.0 would start at the end */
        return group.share.text[SHARE_OFFSET_RESET].p ? TAKE_FROM_SETTING : TAKE_FROM_EARLIEST;
    }
}

/* Otherwise the records that the group gives up would stay unfinished for ever. */
static bool has_name_for_dead_letters(const struct exchange *x)
{
    const struct view_topic *t = view_topic_by_name(gateway_view(x->gateway), x->param[0]);
    char room[LADDER_NAME_SIZE];
    return t->contract == NULL || !contract_has_dead_letters(t->contract) ||
           ladder_dead_name(x->param[0], x->param[1], room).p != NULL;
}

/* Returns false after it has finished the exchange. */
static bool may_take(struct exchange *x)
{
    const struct view *v = gateway_view(x->gateway);
    const struct view_topic *t = view_topic_by_name(v, x->param[0]);
    struct access_need need = {ACCESS_READ, ACCESS_GROUP};
    bool has_webhook =
        view_document_by_name(v, DOCUMENT_WEBHOOK, webhook_name_of_group(x->param[1])) != NULL;
    if (t->internal || view_is_object_store(t))
        exchange_problem(x, 403, "topic.internal",
                         "%.*s is an internal topic and cannot be used as a queue",
                         SLICE_FMT(t->name));
    else if (!has_name_for_dead_letters(x))
        exchange_problem(x, 400, "group.invalid",
                         "the name of the group's dead-letter topic would exceed %d bytes: use a "
                         "shorter name for the group, or set queue.dead_letters: drop",
                         LADDER_NAME_SIZE - 1);
    else if (has_webhook && !gateway_allows(x->gateway, &x->caller, need, x->param[1]))
        deny(x, "as group", x->param[1]); /* which does not reveal the webhook */
    else if (has_webhook)
        exchange_problem(x, 409, "group.active",
                         "%.*s is the group of a webhook: give the queue another name",
                         SLICE_FMT(x->param[1]));
    else if (!take_body_is_empty(x->body))
        exchange_problem(x, 400, "body.invalid", "the parameters of a take belong in the query");
    else
        return true;
    return false;
}

static void take(struct exchange *x)
{
    struct queue_request *r = request_begin(x);
    struct take_query q = {0};
    struct err err = {0};
    if (r == NULL || !may_take(x))
        return;
    for (size_t i = 0; i < x->query_n; i++) {
        if (take_query_add(&q, x->query[i].name, x->query[i].value, gateway_time_ms(x->gateway),
                           &err) != 0) {
            exchange_problem(x, 400, "query.invalid", "%s", err.msg);
            return;
        }
    }
    if (q.read.wait_ms > 0 && !exchange_will_wait(x))
        q.read.wait_ms = 0;
    struct take_request request = {.caller = &x->caller,
                                   .topic = r->topic,
                                   .group = x->param[1],
                                   .max_records = q.max ? (int32_t)q.max : 1,
                                   .max_bytes = READ_PAGE_BYTES,
                                   .wait_ms = q.read.wait_ms,
                                   .lock_ms = (int32_t)q.lock_ms,
                                   .start = start_of(x, &q.read),
                                   .ordered = q.ordered};
    exchange_audit_read(x, x->param[0]);
    r->raw = q.read.raw;
    r->take = gateway_take_records(x->gateway, &request, on_taken, r);
    x->state = r;
    x->on_interrupt = on_interrupt;
}

/* ---- Outcomes ---- */

static void put_receipts(struct json_writer *w, const char *name, const struct queue_request *r,
                         const struct acknowledge_result *result, bool expired)
{
    json_name(w, name);
    json_begin_array(w);
    for (size_t i = 0; i < result->n; i++) {
        char text[RECEIPT_SIZE];
        if (result->error[i] == 0 || (result->error[i] == WIRE_E_INVALID_RECORD_STATE) != expired)
            continue;
        receipt_write(&r->outcome.receipt[i], text);
        json_put_cstr(w, text);
    }
    json_end_array(w);
}

static void respond_outcome(struct queue_request *r, const struct acknowledge_result *result,
                            size_t expired, size_t unknown)
{
    struct exchange *x = r->exchange;
    int status = unknown ? 503 : expired ? 409 : 200;
    struct bytes body = {0};
    struct json_writer w;
    json_writer_init(&w, &body);
    if (unknown)
        exchange_begin_problem(&w, status, "unavailable",
                               SLICE_LIT("a broker did not confirm the receipts in `unconfirmed`; "
                                         "send them again"));
    else if (expired)
        exchange_begin_problem(&w, status, "receipt.expired",
                               SLICE_LIT("the records in `expired` are no longer held: their "
                                         "outcome was reported already, their lock has expired, or "
                                         "their partition's leader has failed"));
    else
        json_begin_object(&w);
    json_member_int(&w, "applied", (int64_t)(result->n - expired - unknown));
    if (status != 200) {
        put_receipts(&w, "expired", r, result, true);
        put_receipts(&w, "unconfirmed", r, result, false);
    }
    if (r->outcome.verdict == QUEUE_RENEW && result->n > expired + unknown)
        json_member_int(&w, "lock_ms",
                        r->outcome.duration_ms ? r->outcome.duration_ms : result->lock_ms);
    json_end_object(&w);
    bytes_add_u8(&body, '\n');
    gateway_count(x->gateway, GATEWAY_QUEUE_EXPIRED, (int64_t)expired);
    exchange_respond(x, status, status == 200 ? "application/json" : "application/problem+json",
                     &body);
}

static void on_acknowledged(void *arg, const struct acknowledge_result *result)
{
    struct queue_request *r = arg;
    size_t expired = 0, unknown = 0;
    if (result->revoked) {
        exchange_problem(r->exchange, 401, "token.revoked",
                         "the credential has expired or was revoked");
        return;
    }
    for (size_t i = 0; i < result->n; i++) {
        int16_t error = result->error[i];
        if (error == WIRE_E_INVALID_RECORD_STATE) {
            expired++;
        } else if (call_error_is_temporary(error)) {
            unknown++;
        } else if (error == WIRE_E_INVALID_REQUEST && r->outcome.verdict == QUEUE_RENEW) {
            respond_broker_error(r->exchange, error,
                                 "the group's setting share.renew.acknowledge.enable is false");
            return;
        } else if (error != 0) {
            respond_broker_error(r->exchange, error, wire_error_name(error));
            return;
        }
    }
    respond_outcome(r, result, expired, unknown);
}

static void report(struct exchange *x, enum queue_verdict verdict)
{
    struct queue_request *r = request_begin(x);
    struct err err = {0};
    int rc = 0;
    if (r == NULL)
        return;
    struct outcome_query *q = &r->outcome;
    q->verdict = verdict;
    for (size_t i = 0; i < x->query_n && rc == 0; i++)
        rc = outcome_query_add(q, x->query[i].name, x->query[i].value, &x->arena, &err);
    if (rc != 0 || outcome_query_finish(q, x->body, &x->arena, &err) != 0) {
        exchange_problem(x, 400, rc != 0 || x->body.n == 0 ? "query.invalid" : "body.invalid", "%s",
                         err.msg);
        return;
    }
    if (q->receipts_n == 0) { /* a worker may report on a take that was empty */
        respond_outcome(r, &(struct acknowledge_result){0}, 0, 0);
        return;
    }
    struct acknowledgement *item = arena_zalloc(&x->arena, q->receipts_n, sizeof *item);
    for (size_t i = 0; i < q->receipts_n; i++)
        item[i] = (struct acknowledgement){.receipt = q->receipt[i],
                                           .verdict = verdict,
                                           .delay_ms = q->duration_ms ? q->duration_ms : -1,
                                           .reason = q->reason};
    gateway_acknowledge(x->gateway, &x->caller, &r->topic, x->param[1], item, q->receipts_n,
                        on_acknowledged, r);
}

static void acknowledge(struct exchange *x)
{
    report(x, QUEUE_ACCEPT);
}

static void release(struct exchange *x)
{
    report(x, QUEUE_RELEASE);
}

static void reject(struct exchange *x)
{
    report(x, QUEUE_REJECT);
}

static void renew(struct exchange *x)
{
    report(x, QUEUE_RENEW);
}

const struct gateway_route gateway_queue_routes[] = {
    {&event_routes[ROUTE_TAKE], .handle = take, .max_body_bytes = BODY_MAX_BYTES},
    {&event_routes[ROUTE_ACKNOWLEDGE], .handle = acknowledge, .max_body_bytes = BODY_MAX_BYTES},
    {&event_routes[ROUTE_RELEASE], .handle = release, .max_body_bytes = BODY_MAX_BYTES},
    {&event_routes[ROUTE_REJECT], .handle = reject, .max_body_bytes = BODY_MAX_BYTES},
    {&event_routes[ROUTE_RENEW], .handle = renew, .max_body_bytes = BODY_MAX_BYTES},
    {0},
};
