/* Authenticates a request by token, password, session or client certificate. A request
 * with an invalid credential is rejected, never served as anonymous. */
#include "admin/passwords.h"
#include "api/api.h"
#include "auditstore/refusals.h"
#include "gateway/thread.h"
#include "threads/thread.h"

static void reject_login(struct exchange_state *r, const struct caller *claimed, int status,
                         const char *code, const char *detail)
{
    struct gateway *g = r->x.gateway;
    gateway_count(g, GATEWAY_LOGINS_FAILED, 1);
    refusals_add(ledger_refusals(thread_of(g)->all->config.ledger),
                 &(struct refusal){.time_ms = thread_time_ms(),
                                   .principal = caller_principal(claimed),
                                   .via = slice_str(caller_via_name(CALLER_LISTENER)),
                                   .address = access_host(slice_str(r->x.caller.address)),
                                   .action = SLICE_LIT("login"),
                                   .code = slice_str(code),
                                   .detail = slice_str(detail),
                                   .correlation_id = r->x.request_id});
    exchange_problem(&r->x, status, code, "%s", detail);
}

/* ---- Passwords ---- */

static void check_password(void *arg);

static void use_password(struct exchange_state *r, enum password_result result,
                         const struct caller *claimed)
{
    struct gateway *g = r->x.gateway;
    switch (result) {
    case PASSWORD_ABSENT:
        reject_login(r, &r->x.caller, 401, "token.wrong",
                     "the credential in the Authorization field is unknown, expired or revoked");
        break;
    case PASSWORD_RIGHT:
        r->x.caller = *claimed;
        exchange_logged_in(r);
        break;
    case PASSWORD_PENDING:
        r->checking = true;
        thread_of(g)->jobs_n++;
        break;
    case PASSWORD_WRONG:
        reject_login(r, claimed, 401, "password.wrong", PASSWORD_WRONG_TEXT);
        break;
    case PASSWORD_THROTTLED:
        reject_login(r, claimed, 429, "password.often", PASSWORD_THROTTLED_TEXT);
        break;
    case PASSWORD_BUSY:
        /* A client often opens many connections at once, and the first check serves them all. */
        if (gateway_now_ms(g) - r->received_ms < GATEWAY_PASSWORD_WAIT_MS)
            gateway_timer_start(g, &r->timer, GATEWAY_PASSWORD_POLL_MS, check_password, r);
        else
            exchange_problem(&r->x, 503, "busy", PASSWORD_BUSY_TEXT);
        break;
    }
}

static void on_password_checked(void *arg, bool right, const struct caller *claimed)
{
    struct exchange_state *r = arg;
    r->checking = false;
    thread_of(r->x.gateway)->jobs_n--;
    if (r->conn)
        use_password(r, right ? PASSWORD_RIGHT : PASSWORD_WRONG, claimed);
    else
        exchange_free(r);
}

static void check_password(void *arg)
{
    struct exchange_state *r = arg;
    struct gateway *g = r->x.gateway;
    struct caller claimed = r->x.caller;
    enum password_result result =
        passwords_check(thread_of(g)->all->passwords, &thread_of(g)->loop, g->view,
                        exchange_field(&r->x, "authorization"), &claimed, on_password_checked, r);
    use_password(r, result, &claimed);
}

/* ---- Tokens and sessions ---- */

static bool log_in_by_token(struct exchange *x, struct slice authorization, struct slice bearer)
{
    struct gateway *g = x->gateway;
    if (api_identify(thread_of(g)->api, g->view, authorization, thread_time_ms(), &x->caller))
        return true;
    if (bearer.n)
        thread_of(g)->all->config.bearer(thread_of(g)->all->config.arg, bearer, &x->caller);
    return caller_has_entered(&x->caller);
}

/* Only on the admin listener, which serves the console. */
static bool log_in_by_session(struct exchange_state *r)
{
    static const char *const names[] = {"cookie", "host", "origin", "sec-fetch-site",
                                        API_CONSOLE_FIELD};
    struct api_field field[sizeof names / sizeof *names];
    struct exchange *x = &r->x;
    struct api_call call = {
        .method = slice_str(x->route->spec->method), .field = field, .now_ms = thread_time_ms()};
    if (r->listener)
        return false;
    for (; call.fields_n < sizeof names / sizeof *names; call.fields_n++)
        field[call.fields_n] = (struct api_field){slice_str(names[call.fields_n]),
                                                  exchange_field(x, names[call.fields_n])};
    return api_identify_session(thread_of(x->gateway)->api, x->gateway->view, &call, &x->caller);
}

void exchange_log_in(struct exchange_state *r, struct slice authorization, struct slice bearer)
{
    struct exchange *x = &r->x;
    if (authorization.n) {
        if (log_in_by_token(x, authorization, bearer))
            exchange_logged_in(r);
        else
            check_password(r);
    } else if (log_in_by_session(r) ||
               caller_enter(&x->caller, CALLER_CERTIFICATE, r->certificate) ||
               (r->listener && r->listener->anonymous)) {
        exchange_logged_in(r);
    } else {
        exchange_problem(x, 401, "token.required",
                         "this listener requires a login: send a token as \"Authorization: Bearer "
                         "TOKEN\", a password or a client certificate");
    }
}
