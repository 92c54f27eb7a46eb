#include "broker/sessions/sessions.h"

enum {
    BACKLOG_EIGHTHS = 5, /* of the budget; with the reserve, large frames of others still fit */
    RESUMED_MAX = 2,     /* for each finished write, because each connection then buffers a frame */
    EXAMINED_MAX = 16,
    SMALL_PART = 4, /* of what the largest holder has */
};

void backlog_set_budget(struct broker *b, int64_t requests_bytes)
{
    share_set_limit(b->sessions.backlog,
                    requests_bytes ? requests_bytes / 8 * BACKLOG_EIGHTHS : INT64_MAX);
}

void backlog_init(struct broker *b)
{
    b->sessions.backlog = share_new(b->account, "memory", INT64_MAX);
    share_set_quiet(b->sessions.backlog);
    backlog_set_budget(b, b->config.request_memory_bytes);
    TAILQ_INIT(&b->sessions.backlogged);
}

/* A connection pauses only after a request, so the largest holder can exceed its share by one for
 * each connection. That may take the reserve, but must not stop a small holder. */
static bool must_wait(struct share *backlog, struct holder *h)
{
    return share_refuses(backlog, h, 1) &&
           share_held(backlog, h) >= share_held(backlog, share_largest(backlog)) / SMALL_PART;
}

static void end_pause(struct broker *b, struct conn *c)
{
    TAILQ_REMOVE(&b->sessions.backlogged, c, backlog_link);
    c->is_backlogged = false;
    if (b->fx) /* else the broker is being freed */
        broker_effect(b, EFFECT_RESUME)->conn = c->id;
}

/* Connections pause only while writes are in progress, whose end will call this again. */
static void resume_some(struct broker *b)
{
    struct sessions *s = &b->sessions;
    int64_t writes_bytes = share_used(s->backlog) - s->writers_n;
    struct conn *c = NULL;
    while (writes_bytes <= share_limit(s->backlog) / 2 && (c = TAILQ_FIRST(&s->backlogged)))
        end_pause(b, c);
    for (int i = 0, resumed = 0;
         i < EXAMINED_MAX && resumed < RESUMED_MAX && (c = TAILQ_FIRST(&s->backlogged)); i++) {
        if (must_wait(s->backlog, c->writer)) {
            TAILQ_REMOVE(&s->backlogged, c, backlog_link);
            TAILQ_INSERT_TAIL(&s->backlogged, c, backlog_link);
        } else {
            end_pause(b, c);
            resumed++;
        }
    }
}

/* A connection that has written holds one byte, so that its holder's entry in the share is not
 * created and freed for each request. */
static void set_writer(struct broker *b, struct conn *c, struct holder *h)
{
    if (c->writer)
        share_add(b->sessions.backlog, c->writer, -1);
    if (h)
        share_add(b->sessions.backlog, h, 1);
    b->sessions.writers_n += (h != NULL) - (c->writer != NULL);
    c->writer = h;
}

void backlog_add(struct broker *b, struct conn *c, struct request_row *row)
{
    struct sessions *s = &b->sessions;
    if (row->header.api_key != WIRE_PRODUCE && row->header.api_key != WIRE_APPEND)
        return;
    if (c->writer != c->holder)
        set_writer(b, c, c->holder);
    row->writer = c->holder;
    row->backlog_bytes = (int64_t)row->frame->n;
    share_add(s->backlog, row->writer, row->backlog_bytes);
    if (c->is_backlogged || !must_wait(s->backlog, c->writer))
        return;
    c->is_backlogged = true;
    TAILQ_INSERT_TAIL(&s->backlogged, c, backlog_link);
}

void backlog_remove(struct broker *b, struct request_row *row)
{
    if (!row->writer)
        return;
    share_add(b->sessions.backlog, row->writer, -row->backlog_bytes);
    row->writer = NULL;
    resume_some(b);
}

void backlog_conn_gone(struct broker *b, struct conn *c)
{
    if (c->is_backlogged)
        TAILQ_REMOVE(&b->sessions.backlogged, c, backlog_link);
    c->is_backlogged = false;
    set_writer(b, c, NULL);
}
