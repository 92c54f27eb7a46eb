/* Sends this node's log lines to a few peers, where they can be read after it has died. This needs
 * no quorum, and it logs nothing. */
#include "control/internal.h"

#include "base/mem.h"
#include "diagnostics/logstore.h"

#include <stdatomic.h>

enum { LOG_COPIES = 4, LOG_CALL_MS = 5000, LOG_RETRY_MS = 1000 };

struct log_peer {
    int32_t node; /* 0: the slot is free */
    unsigned calls;
    int64_t sent, confirmed, retry_ms;
};

struct log_copies {
    struct log_peer peer[LOG_COPIES];
    atomic_bool is_posted, is_urgent;
    bool is_sender;
    pthread_t thread; /* the control thread */
};

static void on_response(void *arg, enum err_code code, struct slice body)
{
    struct log_peer *p = arg;
    (void)body;
    p->calls--;
    if (code != ERR_OK) {
        p->sent = p->confirmed;
        p->retry_ms = thread_boot_ms() + LOG_RETRY_MS;
    } else if (p->calls == 0) {
        p->confirmed = p->sent;
    }
}

/* Fills the free slots with the connected nodes that follow this one, which spreads the copies. */
static void choose_peers(struct control *c, const struct view *v)
{
    struct log_peer *peer = c->log_copies->peer;
    size_t self = 0;
    while (self < v->nodes_n && v->node[self].id != control_self(c))
        self++;
    for (size_t k = 0; k < LOG_COPIES; k++)
        if (peer[k].node != 0 && peer[k].calls == 0 && !link_connected(c->link, peer[k].node))
            peer[k].node = 0;
    for (size_t i = 1; i <= v->nodes_n; i++) {
        int32_t node = v->node[(self + i) % v->nodes_n].id;
        struct log_peer *vacant = NULL;
        bool chosen = node == control_self(c) || !link_connected(c->link, node);
        for (size_t k = 0; k < LOG_COPIES; k++) {
            chosen |= peer[k].node == node;
            vacant = peer[k].node == 0 ? &peer[k] : vacant;
        }
        if (!chosen && vacant != NULL)
            *vacant = (struct log_peer){.node = node};
    }
}

/* Urgent lines do not wait for the response to an earlier call, or for the time of a retry. */
static void send_lines(struct control *c, bool urgent)
{
    int64_t confirmed = -1, now_ms = thread_boot_ms();
    if (c->config.logs == NULL || c->stopping)
        return;
    if (c->link != NULL)
        choose_peers(c, member_view(c->member));
    for (size_t k = 0; k < LOG_COPIES; k++) {
        struct log_peer *p = &c->log_copies->peer[k];
        struct bytes batch = {0};
        if (p->node == 0)
            continue;
        confirmed = p->confirmed > confirmed ? p->confirmed : confirmed;
        if (urgent || (p->calls == 0 && now_ms >= p->retry_ms))
            p->sent = logstore_batch(c->config.logs, p->sent, &batch);
        if (batch.n > 0) {
            p->calls++;
            link_call(c->link, p->node, LINK_BULK, LINK_LOGS, bytes_slice(&batch), LOG_CALL_MS,
                      on_response, p);
        }
        bytes_free(&batch);
    }
    logstore_sent(c->config.logs, confirmed < 0 ? INT64_MAX : confirmed);
}

static void on_posted(struct control *c, void *arg)
{
    (void)arg;
    c->log_copies->is_posted = false;
    send_lines(c, atomic_exchange(&c->log_copies->is_urgent, false));
}

/* After a fatal error on the control thread, its loop never runs again. */
static void wake(void *arg, bool urgent)
{
    struct control *c = arg;
    if (urgent && pthread_equal(pthread_self(), c->log_copies->thread)) {
        send_lines(c, true);
        if (c->link != NULL)
            link_flush(c->link);
        return;
    }
    if (urgent)
        c->log_copies->is_urgent = true;
    if (!atomic_exchange(&c->log_copies->is_posted, true))
        control_task(c, on_posted, NULL);
}

void log_copies_tick(struct control *c)
{
    struct log_copies *l = c->log_copies;
    if (!l->is_sender && c->config.logs != NULL && c->link != NULL && !c->stopping) {
        l->is_sender = true;
        l->thread = pthread_self();
        logstore_set_sender(c->config.logs, wake, c);
    }
    if (l->is_sender)
        send_lines(c, false);
}

void log_copies_asked(struct control *c, struct slice body, struct link_answer *to)
{
    bool taken = c->config.logs != NULL && logstore_receive(c->config.logs, body);
    link_answer(c->link, to, taken ? ERR_OK : ERR_LIMIT, SLICE_NULL);
}

void log_copies_open(struct control *c)
{
    c->log_copies = MEM_NEW(struct log_copies);
}

void log_copies_stop(struct control *c)
{
    if (c->config.logs != NULL)
        logstore_set_sender(c->config.logs, NULL, NULL);
}
