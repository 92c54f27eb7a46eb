/* Decides when each request begins, and is the only place that begins one.
 *
 * The broker does not re-enter itself: a handler that responds, or a view that closes a connection,
 * may be in the middle of changing any state. Such code only records that a connection is ready or
 * that a request is due. requests_step acts on those records when broker_step calls it, between
 * two of its stages. */
#include "broker/sessions/requests.h"
#include "broker/catalogue_wait.h"
#include "broker/sessions/quotas.h"

/* ---- When a request may begin ---- */

static void make_due(struct broker *b, struct request_row *row)
{
    ASSERT(row->state == ROW_QUEUED);
    row->state = ROW_DUE;
    STAILQ_INSERT_TAIL(&b->sessions.due, row, due_link);
}

/* A request that a quota holds stays queued until end_pause. */
static void make_due_unless_held(struct broker *b, struct request_row *row)
{
    if (!quotas_hold_request(b, row->conn, row->header.api_key))
        make_due(b, row);
}

static void conn_append(struct conn *c, struct request_row *row)
{
    row->conn = c;
    if (c->last)
        c->last->next = row;
    else
        c->first = row;
    c->last = row;
    c->pending++;
}

/* A request begins when it arrives, unless a quota holds it, or its handler needs all earlier
 * responses to be sent. In the latter case, it asks the request at the head to respond soon. */
void requests_add(struct broker *b, struct conn *c, struct request_row *row)
{
    const struct handler *handler = row->handler;
    struct request_row *head = c->first;
    if (row->is_unsupported) {
        conn_append(c, row);
        make_due(b, row);
    } else if (handler->unanswered && handler->unanswered(c, row)) {
        row->no_answer = true;
        make_due(b, row);
    } else if (handler->when_head && head) {
        conn_append(c, row);
        if (head->state == ROW_ACTIVE && head->handler->hurry)
            row_call(b, head, head->handler->hurry);
    } else {
        conn_append(c, row);
        make_due_unless_held(b, row);
    }
}

/* All requests that waited only for the pause become due together, because a Produce that arrives
 * from now on begins at once, and must not overtake them. */
static void end_pause(struct broker *b, struct conn *c)
{
    broker_effect(b, EFFECT_RESUME)->conn = c->id;
    const struct request_row *head = conn_first_unanswered(c);
    for (struct request_row *row = c->first; row; row = row->next) {
        if (row->state != ROW_QUEUED || (row->handler->when_head && row != head))
            continue;
        row->received_ms = b->now_ms; /* its time limits begin now */
        if (row == c->first || !row->handler->when_head)
            make_due(b, row);
    }
    conn_mark_ready(b, c);
}

void requests_expire(struct broker *b)
{
    struct deadline *due;
    while ((due = deadlines_pop(&b->sessions.deadlines, b->now_ms))) {
        struct request_row *row = OWNER_OF(due, struct request_row, deadline);
        row_call(b, row, row->handler->expire);
    }
    for (struct conn *c; (c = quotas_next_rested(b));)
        end_pause(b, c);
}

/* ---- The step ---- */

static void unmark_ready(struct broker *b, struct conn *c)
{
    if (c->is_ready)
        TAILQ_REMOVE(&b->sessions.ready, c, ready_link);
    c->is_ready = false;
}

/* Sends the connection's responses and frees their rows. The next request is then at the head. */
static void advance(struct broker *b, struct conn *c)
{
    unmark_ready(b, c);
    conn_send_responses(b, c);
    while (c->first && c->first->state == ROW_SENT) {
        struct request_row *row = c->first;
        c->first = row->next;
        c->pending--;
        row->conn = NULL;
        request_row_free(b, row);
    }
    if (!c->first) {
        c->last = NULL;
        conn_close_if_finished(b, c);
    } else if (c->first->state == ROW_QUEUED && !c->closing) {
        make_due_unless_held(b, c->first);
    }
}

/* No request begins on a connection that is closing, so a failed login is its last. */
static void row_begin(struct broker *b, struct request_row *row)
{
    ASSERT(b->sessions.running_handlers == 0);
    ASSERT(!b->sessions.is_switching_view);
    ASSERT(row->state == ROW_DUE);
    if (row->conn && row->conn->closing) {
        row->state = ROW_QUEUED;
        return;
    }
    row->state = ROW_ACTIVE;
    if (row->is_unsupported) {
        row_call(b, row, row->handler->unknown_version);
        return;
    }
    ASSERT(row->no_answer || !row->handler->when_head || row == row->conn->first);
    row_call(b, row, row->handler->begin);
}

bool requests_step(struct broker *b)
{
    struct sessions *s = &b->sessions;
    while (!TAILQ_EMPTY(&s->ready))
        advance(b, TAILQ_FIRST(&s->ready));
    struct request_row *row = STAILQ_FIRST(&s->due);
    if (!row)
        return false;
    STAILQ_REMOVE_HEAD(&s->due, due_link);
    row_begin(b, row);
    return true;
}

bool requests_have_work(const struct broker *b)
{
    return !TAILQ_EMPTY(&b->sessions.ready) || !STAILQ_EMPTY(&b->sessions.due);
}

void requests_conn_gone(struct broker *b, struct conn *c)
{
    struct request_row *row = c->first;
    c->first = c->last = NULL;
    c->pending = 0;
    while (row) {
        struct request_row *next = row->next;
        row->conn = NULL;
        row->next = NULL;
        bool stays = false;
        if (row->state == ROW_ACTIVE) {
            catalogue_row_gone(b, row);
            b->sessions.running_handlers++;
            stays = row->handler->abandon && !row->handler->abandon(b, row);
            b->sessions.running_handlers--;
        }
        if (!stays) /* one that stays keeps its deadline: nobody waits for ever */
            request_row_free(b, row);
        row = next;
    }
    unmark_ready(b, c); /* last, because abandoning one request can answer another */
}
