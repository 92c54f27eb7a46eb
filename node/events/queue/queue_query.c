#include "events/queue/queue_query.h"

#include "base/check.h"
#include "base/json.h"
#include "base/json_value.h"

enum { SHOWN_MAX_BYTES = 80 };
_Static_assert(RELEASE_DELAY_MAX_MS - QUEUE_DELAY_MAX_MS <= 0, "the queue would shorten a delay");

static int repeated(struct slice name, struct err *err)
{
    return err_set(err, ERR_INVALID, "%.*s is given twice", SLICE_FMT(name));
}

int take_query_add(struct take_query *q, struct slice name, struct slice value, int64_t now_ms,
                   struct err *err)
{
    enum parameter_id id = parameter_find(event_routes[ROUTE_TAKE].parameters, name);
    if (id == PARAM_TAKE_MAX)
        return q->max ? repeated(name, err) : parameter_parse(id, value, &q->max, err);
    if (id == PARAM_TAKE_LOCK)
        return q->lock_ms ? repeated(name, err) : parameter_parse(id, value, &q->lock_ms, err);
    if (id == PARAM_TAKE_ORDERING) {
        int64_t by_key = 0;
        int rc = q->has_ordering ? repeated(name, err) : parameter_parse(id, value, &by_key, err);
        q->has_ordering = true;
        q->ordered = by_key;
        return rc;
    }
    bool is_from = id == PARAM_TAKE_FROM;
    if (!id)
        return err_set(err, ERR_INVALID, "a take has no such parameter");
    if (is_from && q->read.from != FROM_DEFAULT)
        return repeated(name, err);
    int rc = read_query_add(&q->read, name, value, now_ms, NULL, err);
    if (is_from && (rc != 0 || q->read.from == FROM_OFFSET))
        return err_set(err, ERR_INVALID,
                       "from must be earliest, latest, a time (2026-12-21T10:00:00Z), a date, or a "
                       "duration before now (10m)");
    return rc;
}

bool take_body_is_empty(struct slice body)
{
    struct json_doc doc = {0};
    bool is_empty =
        body.n == 0 || (json_parse(&doc, body, NULL, NULL) == 0 &&
                        json_type(&doc, 0) == JSON_OBJECT && json_first(&doc, 0) == JSON_NONE);
    json_free(&doc);
    return is_empty;
}

static int add_receipt(struct outcome_query *q, struct slice text, struct arena *a, struct err *err)
{
    struct receipt r;
    if (!receipt_read(text, &r))
        return err_set(err, ERR_INVALID, "receipt %zu is not one that a take has returned",
                       q->receipts_n + 1);
    for (const struct receipt *o = q->receipt; q->receipts_n && o < q->receipt + q->receipts_n; o++)
        if (o->offset == r.offset && o->partition == r.partition &&
            slice_eq(holder_text(&o->holder), holder_text(&r.holder)))
            return 0;
    if (q->receipts_n == TAKE_RECORDS_MAX)
        return err_set(err, ERR_INVALID, "a request has at most %d receipts", TAKE_RECORDS_MAX);
    if (q->receipt == NULL)
        q->receipt = arena_alloc(a, TAKE_RECORDS_MAX * sizeof *q->receipt);
    q->receipt[q->receipts_n++] = r;
    return 0;
}

int outcome_query_add(struct outcome_query *q, struct slice name, struct slice value,
                      struct arena *a, struct err *err)
{
    static const enum event_route routes[] = {[QUEUE_ACCEPT] = ROUTE_ACKNOWLEDGE,
                                              [QUEUE_RELEASE] = ROUTE_RELEASE,
                                              [QUEUE_REJECT] = ROUTE_REJECT,
                                              [QUEUE_RENEW] = ROUTE_RENEW};
    ASSERT(q->verdict >= QUEUE_ACCEPT && q->verdict <= QUEUE_RENEW);
    enum parameter_id id = parameter_find(event_routes[routes[q->verdict]].parameters, name);
    if (id == PARAM_OUTCOME_RECEIPT)
        return add_receipt(q, value, a, err);
    if (id == PARAM_OUTCOME_LOCK || id == PARAM_OUTCOME_DELAY)
        return q->duration_ms ? repeated(name, err)
                              : parameter_parse(id, value, &q->duration_ms, err);
    if (id == PARAM_OUTCOME_REASON) {
        if (q->reason.p != NULL)
            return repeated(name, err);
        if (value.n > QUEUE_REASON_MAX_BYTES)
            return err_set(err, ERR_INVALID, "reason has at most %d bytes", QUEUE_REASON_MAX_BYTES);
        q->reason = arena_copy(a, value);
        return 0;
    }
    name.n = name.n < SHOWN_MAX_BYTES ? name.n : SHOWN_MAX_BYTES;
    return err_set(err, ERR_INVALID, "\"%.*s\" does not apply to this request", SLICE_FMT(name));
}

static int add_member(struct outcome_query *q, const struct json_doc *doc, struct slice name,
                      uint32_t value, struct arena *a, struct err *err)
{
    bool is_text = json_type(doc, value) == JSON_STRING;
    bool is_duration = slice_eq_str(name, "delay") || slice_eq_str(name, "lock");
    if (json_type(doc, value) == JSON_NULL && (is_duration || slice_eq_str(name, "reason")))
        return 0;
    if (!is_text && is_duration)
        return err_set(err, ERR_INVALID, "%.*s must be a string with a unit, such as \"10s\"",
                       SLICE_FMT(name));
    if (!is_text && slice_eq_str(name, "reason"))
        return err_set(err, ERR_INVALID, "reason must be a string");
    if (!slice_eq_str(name, "receipts"))
        return outcome_query_add(q, name, is_text ? json_string(doc, value, a) : SLICE_NULL, a,
                                 err);
    if (json_type(doc, value) != JSON_ARRAY)
        return err_set(err, ERR_INVALID, "receipts must be an array of strings");
    int rc = 0;
    for (uint32_t i = json_first(doc, value); i != JSON_NONE && rc == 0;
         i = json_sibling(doc, value, i))
        rc = add_receipt(q, json_string_or_null(doc, i, a), a, err);
    return rc;
}

int outcome_query_finish(struct outcome_query *q, struct slice body, struct arena *a,
                         struct err *err)
{
    struct json_doc doc = {0};
    if (body.n == 0)
        return q->receipts_n ? 0
                             : err_set(err, ERR_INVALID,
                                       "name the records with ?receipt=RECEIPT, or with the body "
                                       "{\"receipts\":[RECEIPT,...]}");
    int rc = json_parse(&doc, body, NULL, NULL) == 0 && json_type(&doc, 0) == JSON_OBJECT
                 ? 0
                 : err_set(err, ERR_INVALID, "the body must be {\"receipts\":[RECEIPT,...]}");
    for (uint32_t i = rc ? JSON_NONE : json_first(&doc, 0); i != JSON_NONE && rc == 0;
         i = json_sibling(&doc, 0, i + 1))
        rc = add_member(q, &doc, json_string(&doc, i, a), i + 1, a, err);
    if (rc == 0 && q->receipts_n == 0 && json_get(&doc, 0, "receipts") == JSON_NONE)
        rc = err_set(err, ERR_INVALID, "the request names no receipts");
    json_free(&doc);
    return rc;
}
