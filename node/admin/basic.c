/* Logins that cannot be decided at once: holds a call of the admin API while its password is
 * checked (passwords.h), and finds those that need a newer view. */
#include "admin/internal.h"

#include "base/check.h"
#include "base/mem.h"
#include "threads/thread.h"

struct waiting_call {
    struct flight *flight;
    struct bytes call;
    bool upgrades; /* to Kafka; forwarded calls omit this header */
};

static struct slice field_of(const struct api_call *call, struct slice name)
{
    for (size_t i = 0; i < call->fields_n; i++)
        if (slice_eq(call->field[i].name, name))
            return call->field[i].value;
    return SLICE_NULL;
}

static void go_on(const struct waiting_call *w, const struct caller *caller)
{
    struct api_field field[API_PASSED_FIELDS + 1];
    struct api_call call;
    bool ok = api_call_decode(bytes_slice(&w->call), &call, field);
    ASSERT(ok);
    if (w->upgrades)
        field[call.fields_n++] = (struct api_field){SLICE_LIT("upgrade"), SLICE_LIT("kafka")};
    call.passed_on = false;
    call.caller = *caller;
    flight_begin(w->flight, &call);
}

/* Rejects the call. The caller counts as unauthenticated, whatever name it claimed. */
static void refuse(struct flight *f, const struct caller *c, int status, const char *code,
                   const char *detail)
{
    struct api_response r;
    api_refuse(status, code, detail, &r);
    f->challenge = "Basic realm=\"writ\", charset=\"UTF-8\"";
    f->caller = *c;
    f->caller.via = CALLER_LISTENER;
    flight_finish(f, &r);
}

static void on_checked(void *arg, bool right, const struct caller *claimed)
{
    struct waiting_call *w = arg;
    if (!right || w->flight->admin->stopping)
        refuse(w->flight, claimed, 401, "password.wrong", PASSWORD_WRONG_TEXT);
    else if (w->flight->head_only)
        flight_read_body(w->flight, true);
    else
        go_on(w, claimed);
    bytes_free(&w->call);
    mem_free(w);
}

bool basic_check(struct flight *f, struct api_call *call, const struct view *v)
{
    struct slice authorization = field_of(call, SLICE_LIT("authorization"));
    if (!authorization.n || api_knows_caller(f->admin->api, v, call))
        return false;
    struct caller claimed = call->caller;
    struct waiting_call *w = MEM_NEW(struct waiting_call);
    enum password_result result = passwords_check(f->admin->passwords, &f->admin->loop, v,
                                                  authorization, &claimed, on_checked, w);
    if (result == PASSWORD_PENDING) {
        w->flight = f;
        w->upgrades = slice_eq_nocase(field_of(call, SLICE_LIT("upgrade")), SLICE_LIT("kafka"));
        api_call_encode(call, &call->caller, SLICE_NULL, &w->call);
        return true;
    }
    mem_free(w);
    if (result == PASSWORD_RIGHT)
        call->caller = claimed;
    else if (result == PASSWORD_BUSY)
        refuse(f, &claimed, 503, "busy", PASSWORD_BUSY_TEXT);
    else if (result == PASSWORD_THROTTLED)
        refuse(f, &claimed, 429, "password.often", PASSWORD_THROTTLED_TEXT);
    return result == PASSWORD_BUSY || result == PASSWORD_THROTTLED;
}

bool admin_login_must_wait(struct admin *a, const struct http_request *req, struct caller c)
{
    bool needs_login = slice_eq_str(req->path, "/v1/status") ||
                       (a->config.metrics_login && slice_eq_str(req->path, "/metrics"));
    if (!needs_login || admin_has_catalogue(a))
        return false;
    struct slice authorization = http_field_get(req, "authorization");
    bool has_credential = authorization.n > 0 || caller_has_entered(&c) ||
                          api_has_session_cookie(http_field_get(req, "cookie"));
    const struct view *v = admin_view(a);
    (void)api_identify(a->api, v, authorization, thread_time_ms(), &c);
    view_unref(v);
    return has_credential && !caller_is_root(&c);
}
