/* A webhook's status and its test, which the gateway provides. */
#include "admin/ask.h"

static void on_done(void *arg, const struct err *err)
{
    ask_done(arg, err);
}

static void ask_gateway(struct ask *a, bool sends_test)
{
    const struct admin_hooks *hooks = &a->config->hooks;
    struct webhook_question q = {a->question->name, sends_test, &a->reply->body, on_done, a};
    hooks->ask_webhook(hooks->arg, &q);
}

void answer_webhook_status(struct ask *a)
{
    ask_gateway(a, false);
}

void answer_webhook_test(struct ask *a)
{
    ask_gateway(a, true);
}
