/* Helpers for all handlers: completing a question, and switching to the ledger thread (ask.h). */
#include "admin/internal.h"

#include "base/mem.h"

#include <stdio.h>

void put_known(struct json_writer *w, const char *name, bool known, int64_t v)
{
    json_name(w, name);
    if (known)
        json_put_int(w, v);
    else
        json_put_null(w);
}

void flight_post(struct admin *a, enum admin_message kind, struct flight *f)
{
    inbox_send(&a->inbox, (int)kind, 0, f);
}

void ask_done(struct ask *a, const struct err *err)
{
    if (err) {
        a->reply->code = err->code;
        snprintf(a->reply->message, sizeof a->reply->message, "%.*s",
                 (int)sizeof a->reply->message - 1, err->msg);
    }
    flight_post(a->flight->admin, MESSAGE_REPLY, a->flight);
}

static void on_ledger(void *arg, struct ledger *l)
{
    struct ask *a = arg;
    struct err err;
    ask_done(a, a->ledger(a, l, &err) ? &err : NULL);
}

void ask_ledger(struct ask *a, int (*function)(struct ask *a, struct ledger *l, struct err *err))
{
    struct err err;
    a->ledger = function;
    if (ledger_run(a->config->ledger, on_ledger, a))
        return;
    err_set(&err, ERR_UNAVAILABLE, "too many searches are pending: try again");
    ask_done(a, &err);
}

/* The admin has already been freed, so only the flight's own members may be accessed. */
void flight_drop(struct flight *f)
{
    api_pending_free(f->pending);
    bytes_free(&f->reply.body);
    bytes_free(&f->relay.call);
    mem_free(f);
}
