#include "httpclient/https.h"

#include "base/mem.h"
#include "httpclient/tls_settings.h"
#include "httpclient/url.h"
#include "os/clock.h"

#include <string.h>

enum { POLL_MS = 200 };

struct https {
    struct outgoing *client;
    bool tls;
    char told[WEB_TOLD_BYTES]; /* host, plus the port if the URL has one */
    int call_ms, step_ms;
    bool (*stopped)(void *arg);
    void *arg;
    int retry_after_s;
};

struct call {
    struct https *h;
    struct bytes *body;
    struct err *err;
    int rc, status;
    bool ended, reused;
};

static void on_done(void *arg, struct outgoing_response *r)
{
    struct call *c = arg;
    c->h->retry_after_s = r->retry_after_s;
    c->rc = r->error != 0 ? err_set(c->err, (enum err_code)r->error, "%s", r->message) : 0;
    c->status = r->status;
    c->reused = r->reused;
    c->ended = true;
    bytes_free(c->body);
    *c->body = r->body;
    r->body = (struct bytes){0};
}

static int call_once(struct https *h, const struct outgoing_request *r, struct call *c)
{
    struct transfer *t;
    c->ended = c->reused = false;
    int rc = outgoing_start(h->client, r, &t, c->err);
    while (rc == 0 && !c->ended) {
        if (h->stopped != NULL && h->stopped(h->arg)) {
            outgoing_cancel(h->client, t);
            return err_set(c->err, ERR_UNAVAILABLE, "%s: the request was canceled", h->told);
        }
        outgoing_wait(h->client, POLL_MS);
    }
    return rc != 0 ? rc : c->rc;
}

int https_call(struct https *h, const char *method, const char *path, struct slice fields,
               struct slice body, size_t most, int *status, struct bytes *answer, struct err *err)
{
    struct bytes url = {0};
    struct call c = {.h = h, .body = answer, .err = err};
    int64_t deadline_ms = clock_monotonic_ms() + h->call_ms;
    bytes_clear(answer);
    bytes_printf(&url, "%s://%s%s", h->tls ? "https" : "http", h->told, path);
    struct outgoing_request r = {.method = method,
                                 .url = bytes_cstr(&url),
                                 .fields = fields,
                                 .body = body,
                                 .max_bytes = most,
                                 .timeout_ms = h->call_ms,
                                 .stall_ms = h->step_ms,
                                 .done = on_done,
                                 .arg = &c};
    int rc = call_once(h, &r, &c);
    /* A firewall may have dropped the idle connection, so retry once on a new one. */
    r.timeout_ms = h->call_ms > 0 ? (int)(deadline_ms - clock_monotonic_ms()) : 0;
    if (rc == ERR_UNAVAILABLE && c.reused && (h->call_ms == 0 || r.timeout_ms > 0))
        rc = call_once(h, &r, &c);
    *status = c.status;
    bytes_free(&url);
    return rc;
}

int https_retry_after_s(const struct https *h)
{
    return h->retry_after_s;
}

const char *https_host(const struct https *h)
{
    return h->told;
}

int https_new(const char *url, const char *authorities, struct https **out, struct err *err)
{
    struct web_url u;
    int rc = web_url_parse(&u, url, err);
    if (rc == 0 && (strstr(url, "://") == NULL || (*u.path && strcmp(u.path, "/") != 0)))
        rc =
            err_set(err, ERR_INVALID, "%s is not an address such as https://example.com:9000", url);
    if (rc != 0)
        return rc;
    struct https *h = MEM_NEW(struct https);
    h->client = outgoing_new(&(struct outgoing_config){.authorities = authorities});
    h->tls = u.tls;
    web_url_told(&u, h->told);
    *out = h;
    return 0;
}

void https_set_tls(struct https *h, const struct tls_settings *settings)
{
    outgoing_set_tls(h->client, settings);
}

void https_patience(struct https *h, int call_ms, int step_ms)
{
    h->call_ms = call_ms;
    h->step_ms = step_ms;
}

void https_stopped(struct https *h, bool (*stopped)(void *arg), void *arg)
{
    h->stopped = stopped;
    h->arg = arg;
}

void https_free(struct https *h)
{
    if (h == NULL)
        return;
    outgoing_free(h->client);
    mem_free(h);
}
