/* A request from a gateway loop to the catalogue. The control thread returns exactly one result,
 * before the gateway is freed, and the call lives until then. */
#include "base/mem.h"
#include "catalogue/request.h"
#include "gateway/thread.h"

enum { CATALOGUE_TIMEOUT_MS = 30000 };

struct catalogue_call {
    struct gateway *gateway;
    catalogue_done *done; /* NULL: nobody waits any longer */
    void *arg;
    struct gateway_timer timeout;
    struct result *result;
};

void catalogue_call_cancel(struct catalogue_call *call)
{
    call->done = NULL;
    gateway_timer_stop(call->gateway, &call->timeout);
}

static void report(struct catalogue_call *call, const struct result *result)
{
    catalogue_done *done = call->done;
    catalogue_call_cancel(call);
    done(call->arg, result);
}

static void on_timeout(void *arg)
{
    report(arg, &(struct result){.code = ERR_UNAVAILABLE,
                                 .message = "the controller did not respond in time"});
}

void catalogue_call_finish(struct catalogue_call *call)
{
    if (call->done && call->gateway->phase != GATEWAY_STOPPED)
        report(call, call->result);
    result_free(call->result);
    mem_free(call->result);
    mem_free(call);
}

/* On the control thread. */
static void on_result(void *arg, struct result *result)
{
    struct catalogue_call *call = arg;
    call->result = result;
    inbox_send(&thread_of(call->gateway)->inbox, MESSAGE_RESULT, 0, call);
}

struct catalogue_call *catalogue_call_start(struct gateway *g, struct request *request,
                                            catalogue_done *done, void *arg)
{
    const struct gateway_config *config = &thread_of(g)->all->config;
    struct catalogue_call *call = MEM_NEW(struct catalogue_call);
    *call = (struct catalogue_call){.gateway = g, .done = done, .arg = arg};
    if (done)
        gateway_timer_start(g, &call->timeout, CATALOGUE_TIMEOUT_MS, on_timeout, call);
    config->ask_catalogue(config->arg, request, on_result, call);
    return call;
}
