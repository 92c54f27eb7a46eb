#include "admin/admission.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/access/principal_teams.h"
#include "http/admission.h"
#include "policy/access/access.h"
#include "runtime/publish.h"
#include "usage/account.h"

#include <sys/random.h>

struct admission {
    struct admission_config config;
    struct http_admission *http; /* its lock protects the next two */
    struct account *account;
    struct principal_teams teams;
    uv_timer_t timer;
};

static void publish(uv_timer_t *timer)
{
    struct admission *a = timer->data;
    http_admission_lock(a->http);
    runtime_publish_account(a->config.runtime, a->account);
    http_admission_unlock(a->http);
    if (a->config.on_publish)
        a->config.on_publish(a->config.arg);
}

struct admission *admission_open(uv_loop_t *loop, const struct admission_config *config)
{
    struct admission *a = MEM_NEW(struct admission);
    uint64_t seed = 0;
    ssize_t got = getrandom(&seed, sizeof seed, 0);
    ASSERT(got == sizeof seed);
    a->config = *config;
    a->teams.by_principal.seed = seed;
    a->account = account_new(seed, principal_teams_find, &a->teams);
    a->http = http_admission_new(a->account, config->name, config->limit);
    uv_timer_init(loop, &a->timer);
    a->timer.data = a;
    if (config->runtime)
        uv_timer_start(&a->timer, publish, RUNTIME_PUBLISH_MS, RUNTIME_PUBLISH_MS);
    return a;
}

static void on_closed(uv_handle_t *timer)
{
    struct admission *a = timer->data;
    http_admission_free(a->http);
    account_free(a->account);
    principal_teams_free(&a->teams);
    mem_free(a);
}

void admission_close(struct admission *a)
{
    if (a)
        uv_close((uv_handle_t *)&a->timer, on_closed);
}

struct http_admission *admission_of_server(const struct admission *a)
{
    return a->http;
}

bool admission_admit(struct admission *a, struct http_conn *c, const struct view *v,
                     const struct caller *caller)
{
    if (!http_needs_admission(c))
        return true;
    http_admission_lock(a->http);
    if (principal_teams_follow(&a->teams, v))
        account_regroup(a->account);
    http_admission_unlock(a->http);
    return http_admit(c, caller_principal(caller), access_host(slice_str(caller->address)),
                      caller_is_root(caller));
}
