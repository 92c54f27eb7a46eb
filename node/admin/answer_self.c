/* The node's status, readiness and metrics, and upgrading a connection to the Kafka protocol. */
#include "admin/internal.h"

#include <stdio.h>

int answer_status(struct ask *a, struct err *err)
{
    const struct admin_hooks *hooks = &a->config->hooks;
    (void)err;
    hooks->status(hooks->arg, &a->reply->body);
    return 0;
}

int answer_connection(struct ask *a, struct ledger *l, struct err *err)
{
    const struct admin_hooks *hooks = &a->config->hooks;
    (void)l;
    (void)err;
    hooks->connection(hooks->arg, &a->reply->body);
    return 0;
}

int answer_readiness(struct ask *a, struct err *err)
{
    const struct admin_hooks *hooks = &a->config->hooks;
    (void)err;
    hooks->reasons(hooks->arg, &a->reply->body);
    hooks->note(hooks->arg, a->reply->message);
    return 0;
}

int answer_sync(struct ask *a, struct err *err)
{
    const struct admin_hooks *hooks = &a->config->hooks;
    (void)err;
    hooks->rollout(hooks->arg, &a->reply->body);
    return 0;
}

/* On the data thread. */
static void with_metrics(void *arg, struct metric_set *set)
{
    struct ask *a = arg;
    metric_set_write_text(set, &a->reply->body);
    ask_done(a, NULL);
}

static void write_metrics(struct ask *a)
{
    const struct admin_hooks *hooks = &a->config->hooks;
    struct metric_set set = {0};
    hooks->metrics(hooks->arg, &set);
    metric_set_write_text(&set, &a->reply->body);
    if (runtime_runs(a->config->runtime))
        runtime_ask_metrics(a->config->runtime, with_metrics, a);
    else
        ask_done(a, NULL); /* a node that waits for others has metrics too */
}

void answer_metrics(struct ask *a)
{
    findings_watch_await(a, write_metrics);
}

/* Hands the client's socket to the data thread, or to the gateway if it is meant for another node.
 * From then on the broker checks the caller. */
int answer_kafka(struct ask *a, struct err *err)
{
    struct flight *f = a->flight;
    int32_t own = a->config->folder->node_id, node = a->question->kafka.node;
    char field[32];
    (void)snprintf(field, sizeof field, "Writ-Node: %d\r\n", own);
    int fd = f->gather || f->to ? -1 : http_take(f->admin->http, f->http_id, "kafka", field);
    if (fd < 0)
        return err_set(err, ERR_UNAVAILABLE,
                       "the connection cannot switch to the Kafka protocol: open a new one, and "
                       "send nothing before the response");
    struct broker_visitor visitor = {.caller = &f->caller,
                                     .backs_up = a->question->kafka.backs_up,
                                     .beyond_limit = a->question->kafka.beyond_limit};
    (void)snprintf(visitor.request_id, sizeof visitor.request_id, "%s", f->correlation_id);
    if (node == 0 || node == own)
        runtime_take_client(a->config->runtime, fd, NULL, slice_str(f->caller.address), &visitor);
    else
        a->config->hooks.relay_kafka(
            a->config->hooks.arg,
            &(struct relayed_client){fd, node, f->caller, visitor.backs_up, visitor.beyond_limit});
    return 0;
}
