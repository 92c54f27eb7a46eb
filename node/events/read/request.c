#include "events/read/request.h"

#include "events/read/parts.h"

#include <stdio.h>

void read_problem_set(struct read_problem *p, int status, const char *code, const char *format, ...)
{
    va_list ap;
    p->status = status;
    p->code = code;
    va_start(ap, format);
    (void)vsnprintf(p->detail, sizeof p->detail, format, ap);
    va_end(ap);
}

void read_problem_interrupted(struct read_problem *p, enum exchange_interrupt why)
{
    if (why == EXCHANGE_REVOKED)
        read_problem_set(p, 401, "token.revoked", "the credential has expired or was revoked");
    else
        read_problem_set(p, 503, "stopping",
                         "the node is shutting down, or has lost contact with the controller");
}

void read_problem_respond(struct exchange *x, const struct read_problem *p)
{
    exchange_problem(x, p->status, p->code, "%s", p->detail);
}

static bool fail(struct read_problem *p, int status, const char *code, const char *detail)
{
    read_problem_set(p, status, code, "%s", detail);
    return false;
}

/* While access control is off, nothing is masked. */
static enum disclosure disclose(const struct exchange *x, const struct view_topic *t,
                                enum disclosure_purpose purpose, struct view_lease lease)
{
    const struct view *v = gateway_view(x->gateway);
    const struct recipient to = {.caller = &x->caller,
                                 .as_uncleared = x->as_uncleared && v->access != NULL};
    return view_disclose(v, &to, t, purpose, lease);
}

bool read_is_masked(const struct exchange *x, const struct view_topic *t)
{
    return disclose(x, t, PURPOSE_COMPARE, VIEW_LEASE_VALID) != DISCLOSURE_REAL;
}

bool read_is_of_reasons(const struct read_query *q, const struct view_topic *t)
{
    const struct filter_term *term = q != NULL && q->group.n == 0 ? q->filter.first : NULL;
    return t != NULL && t->kind == TOPIC_DEAD_LETTERS && term != NULL && term->next == NULL &&
           term->kind == FILTER_FIELD && slice_eq_str(term->name, "/-");
}

bool read_is_allowed(struct exchange *x, const struct read_query *q, struct slice name,
                     const struct view_topic *t, struct read_problem *problem)
{
    const struct view *v = gateway_view(x->gateway);
    bool entered = caller_has_entered(&x->caller);
    enum disclosure disclosed = disclose(x, t, PURPOSE_READ, gateway_lease(x->gateway));
    const struct access_need need = {ACCESS_READ, ACCESS_TOPIC};
    bool is_allowed = gateway_allows(x->gateway, &x->caller, need, name);
    if (!is_allowed)
        read_seen_note(x->gateway, &x->caller, need, name);
    if (!is_allowed)
        read_problem_set(problem, entered ? 403 : 401, entered ? "access.denied" : "token.required",
                         "%s%.*s has no permission to read topic %.*s",
                         x->caller.via == CALLER_NAMED_TOKEN ? "this token of " : "",
                         SLICE_FMT(caller_principal(&x->caller)), SLICE_FMT(name));
    else if (t == NULL || t->deleted)
        read_problem_set(problem, 404, "topic.unknown", "topic %.*s does not exist",
                         SLICE_FMT(name));
    else if (disclosed == DISCLOSURE_DENIED && x->as_uncleared)
        read_problem_set(problem, 403, "ticket.scope",
                         "the records of %.*s cannot be masked, so the ticket needs "
                         "include=personal",
                         SLICE_FMT(name));
    else if (disclosed == DISCLOSURE_DENIED)
        read_problem_set(problem, entered ? 403 : 401, entered ? "access.denied" : "token.required",
                         "the records of %.*s cannot be masked, so %.*s needs a Grant with "
                         "personal: true for %.*s",
                         SLICE_FMT(name), SLICE_FMT(caller_principal(&x->caller)),
                         SLICE_FMT(t->parent.topic));
    else if (v->restore == RESTORE_ALONE || view_topic_is_restoring(v, t))
        read_problem_set(problem, 503, "topic.restoring", "topic %.*s is being restored",
                         SLICE_FMT(name));
    else if (disclosed == DISCLOSURE_UNCONFIRMED)
        read_problem_set(problem, 503, "catalogue.unconfirmed", "%s",
                         view_unconfirmed_reason(v, gateway_lease(x->gateway)));
    else {
        if (!read_is_of_reasons(q, t))
            read_flows_note_use(x->gateway, &x->caller, t, false);
        return true;
    }
    return false;
}

static bool parse_query(struct read_request *r, struct exchange *x, struct read_problem *problem)
{
    struct err err = {0};
    int rc = 0;
    for (size_t i = 0; i < x->query_n && rc == 0; i++)
        rc = read_query_add(&r->query, x->query[i].name, x->query[i].value,
                            gateway_time_ms(x->gateway), &x->arena, &err);
    if (rc == 0)
        rc = read_query_check(&r->query, &err);
    return rc == 0 || fail(problem, 400, "query.invalid", err.msg);
}

static bool add_topic(struct read_request *r, struct exchange *x, struct slice name,
                      struct read_problem *problem)
{
    const struct view_topic *t = view_topic_by_name(gateway_view(x->gateway), name);
    for (size_t i = 0; i < r->topics_n; i++)
        if (slice_eq(r->name[i], name))
            return true;
    if (r->topics_n == READ_TOPICS_MAX) {
        read_problem_set(problem, 400, "limit.topics", "a request reads at most %d topics",
                         READ_TOPICS_MAX);
        return false;
    }
    if (r->ticket != NULL &&
        (t == NULL || memcmp(t->id.bytes, r->ticket->topic_id, sizeof t->id.bytes) != 0))
        return fail(problem, 403, "ticket.scope", "the ticket is for another topic");
    if (!read_is_allowed(x, &r->query, name, t, problem))
        return false;
    read_seen_note(x->gateway, &x->caller, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, name);
    exchange_audit_read(x, name);
    r->id[r->topics_n] = t->id;
    r->name[r->topics_n++] = name;
    return true;
}

static bool add_topics(struct read_request *r, struct exchange *x, struct read_problem *problem)
{
    bool ok = add_topic(r, x, x->param[0], problem);
    for (struct slice rest = r->query.topics; ok && rest.n > 0;) {
        const uint8_t *comma = slice_find(rest, ',');
        size_t n = comma != NULL ? (size_t)(comma - rest.p) : rest.n;
        ok = add_topic(r, x, slice_of(rest.p, n), problem);
        rest = comma != NULL ? slice_of(comma + 1, rest.n - n - 1) : SLICE_NULL;
    }
    return ok;
}

static bool check_scope(const struct read_request *r, struct exchange *x,
                        struct read_problem *problem)
{
    const struct read_query *q = &r->query;
    if (r->ticket != NULL && q->group.n > 0)
        return fail(problem, 403, "ticket.scope", "a ticket gives no access to consumer groups");
    if (r->ticket != NULL && ((q->raw && r->ticket->filter.has_fields) ||
                              !filter_is_within(&q->filter, &r->ticket->filter)))
        return fail(problem, 403, "ticket.scope", "the ticket does not cover these fields");
    const char *lacks = r->ticket != NULL ? ticket_lacks(r->ticket, &q->filter) : NULL;
    if (lacks != NULL) {
        read_problem_set(problem, 403, "ticket.scope", "this filter needs a ticket with include=%s",
                         lacks);
        return false;
    }
    if (q->group.n > 0 && !site_originates(&gateway_view(x->gateway)->site))
        return fail(problem, 503, "site.standby",
                    "groups are served only by the primary site; read there, or without a group");
    if (q->group.n == 0 ||
        gateway_allows(x->gateway, &x->caller, (struct access_need){ACCESS_READ, ACCESS_GROUP},
                       q->group))
        return true;
    read_seen_note(x->gateway, &x->caller, (struct access_need){ACCESS_READ, ACCESS_GROUP},
                   q->group);
    read_problem_set(problem, 403, "access.denied", "%.*s has no permission to read as group %.*s",
                     SLICE_FMT(caller_principal(&x->caller)), SLICE_FMT(q->group));
    return false;
}

/* Sets the start of one topic. `given` is its part of the client's cursor, or NULL. */
static bool start_topic(struct read_request *r, size_t i, const struct view_topic *t,
                        const struct cursor_topic *given, struct cursor *cursor,
                        struct read_problem *problem)
{
    struct cursor_topic *own = cursor_add(cursor, t->name, t->id.bytes);
    const struct read_query *q = &r->query;
    if (q->one_partition && q->partition >= t->partitions_n) {
        read_problem_set(problem, 404, "partition.unknown", "topic %.*s has partitions 0 to %d",
                         SLICE_FMT(t->name), t->partitions_n - 1);
        return false;
    }
    if (given == NULL) {
        cursor_grow(own, t->partitions_n, q->one_partition ? POSITION_START : POSITION_UNKNOWN);
        own->position[q->partition].offset = POSITION_UNKNOWN;
        own->deferred_ms = q->from_value > 0 ? q->from_value : 0;
    } else if (!cursor_has_id(given, t->id.bytes)) {
        r->recreated |= 1U << i;
        cursor_grow(own, t->partitions_n, POSITION_START);
    } else if (given->n <= t->partitions_n) {
        cursor_grow(own, t->partitions_n, q->one_partition ? POSITION_START : 0);
        memcpy(own->position, given->position, (size_t)given->n * sizeof *own->position);
        own->deferred_ms = given->deferred_ms;
    } else {
        return fail(problem, 503, "cursor.ahead",
                    "the cursor has partitions that this node does not know yet");
    }
    return true;
}

static bool start_all(struct read_request *r, const struct view *v, const struct cursor *given,
                      struct cursor *cursor, struct read_problem *problem)
{
    int32_t partitions = 0;
    bool fits = given->n == 0;
    for (size_t i = 0; i < r->topics_n; i++) {
        const struct view_topic *t = view_topic_by_id(v, &r->id[i]);
        const struct cursor_topic *part = cursor_find(given, t->name);
        fits |= part != NULL;
        partitions += t->partitions_n;
        if (!start_topic(r, i, t, part, cursor, problem))
            return false;
    }
    if (partitions > READ_PARTITIONS_MAX) {
        read_problem_set(problem, 400, "limit.partitions",
                         "the topics have %d partitions; a request reads at most %d", partitions,
                         READ_PARTITIONS_MAX);
        return false;
    }
    return fits || fail(problem, 400, "cursor.invalid", "the cursor is for another topic");
}

bool read_request_parse(struct read_request *r, struct exchange *x, bool paged,
                        struct cursor *cursor, struct read_problem *problem)
{
    struct read_query *q = &r->query;
    struct cursor given = {0};
    struct err err = {0};
    if (!parse_query(r, x, problem) || !add_topics(r, x, problem) || !check_scope(r, x, problem))
        return false;
    /* A browser that reconnects repeats the URL with which it began. */
    struct slice text = exchange_field(x, "last-event-id");
    text = text.n > 0 ? text : exchange_query(x, "lastEventId"); /* from an EventSource polyfill */
    text = text.n > 0 ? text : q->cursor;
    if (text.n > 0 && cursor_read(text, &given, &err) != 0)
        return fail(problem, 400, "cursor.invalid", err.msg);
    cursor->stamp = given.stamp;
    cursor->backward =
        q->order == ORDER_NEWEST || (q->order == ORDER_DEFAULT && paged && given.backward);
    if (cursor->backward ? q->from == FROM_DEFAULT || q->from == FROM_EARLIEST
                         : q->from == FROM_DEFAULT && !paged && q->group.n == 0)
        q->from = FROM_LATEST;
    if (q->from == FROM_LATEST)
        q->from_value = gateway_time_ms(x->gateway);
    bool ok = paged || !cursor->backward
                  ? start_all(r, gateway_view(x->gateway), &given, cursor, problem)
                  : fail(problem, 400, "query.invalid", "a stream cannot have order=newest");
    cursor_free(&given);
    return ok;
}
