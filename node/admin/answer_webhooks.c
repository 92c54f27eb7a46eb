/* The status of a webhook or a link, and a webhook's test, which the gateway provides. */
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

static void ask_about_link(struct ask *a, bool takes_census)
{
    const struct admin_hooks *hooks = &a->config->hooks;
    struct link_report_question q = {a->question->name, &a->reply->body, on_done, a, takes_census};
    hooks->ask_link_report(hooks->arg, &q);
}

void answer_link_status(struct ask *a)
{
    ask_about_link(a, false);
}

void answer_link_applications(struct ask *a)
{
    ask_about_link(a, true);
}
