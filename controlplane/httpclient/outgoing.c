/* The client: its list of transfers, and libcurl's sockets and timer on a libuv loop. */
#include "httpclient/outgoing.h"

#include "base/check.h"
#include "base/mem.h"
#include "httpclient/keyfile.h"
#include "httpclient/transfer.h"
#include "os/clock.h"

#include <string.h>
#include <uv.h>

struct outgoing {
    uv_loop_t *loop;
    uv_timer_t timer;
    const struct libcurl *curl;
    CURLM *multi; /* NULL before the first request and after outgoing_free */
    LIST_HEAD(, transfer) transfers;
    size_t transfers_n, max_requests;
    LIST_HEAD(, watch) watches;
    char *authorities_file;         /* owned; "": the system's */
    const struct tls_settings *tls; /* replaces that file; may be NULL */
    X509_STORE *authorities;
    int64_t authorities_read_ms;
};

struct watch {
    uv_poll_t poll;
    LIST_ENTRY(watch) link;
    struct outgoing *o;
    curl_socket_t fd;
    int events;
};

/* ---- transfers ---- */

static void release(struct transfer *t)
{
    t->curl->easy_cleanup(t->easy);
    t->curl->url_cleanup(t->location);
    t->curl->slist_free_all(t->headers);
    X509_STORE_free(t->authorities);
    bytes_free(&t->fields);
    bytes_free(&t->body);
    mem_free(t);
}

static void detach(struct outgoing *o, struct transfer *t)
{
    (void)o->curl->multi_remove_handle(o->multi, t->easy);
    LIST_REMOVE(t, link);
    o->transfers_n--;
}

void outgoing_cancel(struct outgoing *o, struct transfer *t)
{
    detach(o, t);
    release(t);
}

/* Returns whether any transfer has ended. */
static bool deliver(struct outgoing *o)
{
    const CURLMsg *m;
    bool any = false;
    int left;
    while (o->multi != NULL && (m = o->curl->multi_info_read(o->multi, &left)) != NULL) {
        char *pointer = NULL;
        CURLcode code = m->data.result;
        (void)o->curl->easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &pointer);
        struct transfer *t = (void *)pointer;
        detach(o, t);
        transfer_finish(t, code);
        release(t);
        any = true;
    }
    return any;
}

void outgoing_wait(struct outgoing *o, int wait_ms)
{
    int running;
    ASSERT(o->loop == NULL);
    if (o->multi == NULL)
        return;
    (void)o->curl->multi_perform(o->multi, &running);
    if (!deliver(o))
        (void)o->curl->multi_poll(o->multi, NULL, 0, wait_ms, NULL);
}

/* ---- the loop ---- */

static void advance(struct outgoing *o, curl_socket_t fd, int events)
{
    int running;
    (void)o->curl->multi_socket_action(o->multi, fd, events, &running);
    (void)deliver(o);
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    struct watch *w = poll->data;
    if (status < 0) { /* libuv has stopped polling; libcurl finds the error by using the socket */
        events = w->events;
        (void)uv_poll_start(poll, w->events, on_poll);
    }
    advance(w->o, w->fd,
            (events & UV_READABLE ? CURL_CSELECT_IN : 0) |
                (events & UV_WRITABLE ? CURL_CSELECT_OUT : 0));
}

static void on_timer(uv_timer_t *timer)
{
    advance(timer->data, CURL_SOCKET_TIMEOUT, 0);
}

static void on_closed(uv_handle_t *handle)
{
    mem_free(handle->data);
}

static void unwatch(struct watch *w)
{
    LIST_REMOVE(w, link);
    uv_close((uv_handle_t *)&w->poll, on_closed);
}

static struct watch *watch(struct outgoing *o, curl_socket_t fd)
{
    struct watch *w = MEM_NEW(struct watch);
    if (uv_poll_init_socket(o->loop, &w->poll, fd) != 0) {
        mem_free(w);
        return NULL;
    }
    w->poll.data = w;
    w->o = o;
    w->fd = fd;
    LIST_INSERT_HEAD(&o->watches, w, link);
    (void)o->curl->multi_assign(o->multi, fd, w);
    return w;
}

/* A socket that cannot be watched ends its transfer by a timeout. An error result would end all. */
static int on_socket_change(CURL *easy, curl_socket_t fd, int what, void *arg, void *assigned)
{
    struct watch *w = assigned;
    (void)easy;
    if (what == CURL_POLL_REMOVE) {
        if (w != NULL)
            unwatch(w);
        return 0;
    }
    w = w != NULL ? w : watch(arg, fd);
    if (w != NULL) {
        w->events =
            (what & CURL_POLL_IN ? UV_READABLE : 0) | (what & CURL_POLL_OUT ? UV_WRITABLE : 0);
        (void)uv_poll_start(&w->poll, w->events, on_poll);
    }
    return 0;
}

static int on_timer_change(CURLM *multi, long timeout_ms, void *arg)
{
    struct outgoing *o = arg;
    (void)multi;
    uv_update_time(o->loop);
    /* libuv's clock has whole milliseconds, so its timers can fire early by libcurl's. */
    if (timeout_ms < 0)
        (void)uv_timer_stop(&o->timer);
    else
        (void)uv_timer_start(&o->timer, on_timer, (uint64_t)timeout_ms + (timeout_ms > 0), 0);
    return 0;
}

/* ---- the client ---- */

static int open_multi(struct outgoing *o, struct err *err)
{
    if (o->multi != NULL)
        return 0;
    o->curl = libcurl_get(err);
    if (o->curl == NULL)
        return ERR_UNSUPPORTED;
    o->multi = o->curl->multi_init();
    if (o->multi == NULL)
        return err_set(err, ERR_UNAVAILABLE, "libcurl cannot be set up");
    (void)o->curl->multi_setopt(o->multi, CURLMOPT_MAXCONNECTS, (long)o->max_requests);
    if (o->loop != NULL) {
        (void)o->curl->multi_setopt(o->multi, CURLMOPT_SOCKETFUNCTION, on_socket_change);
        (void)o->curl->multi_setopt(o->multi, CURLMOPT_SOCKETDATA, o);
        (void)o->curl->multi_setopt(o->multi, CURLMOPT_TIMERFUNCTION, on_timer_change);
        (void)o->curl->multi_setopt(o->multi, CURLMOPT_TIMERDATA, o);
    }
    return 0;
}

/* Reading the system's CAs takes tens of milliseconds, so connections share the result. */
static int share_authorities(struct outgoing *o, struct transfer *t, struct err *err)
{
    int64_t now_ms = clock_monotonic_ms();
    if (o->authorities == NULL || now_ms - o->authorities_read_ms > OUTGOING_AUTHORITIES_KEPT_MS) {
        X509_STORE *store = X509_STORE_new();
        ASSERT(store != NULL);
        int rc = o->tls != NULL ? tls_settings_trust(o->tls, store, err)
                                : keyfile_trust_path(store, o->authorities_file, err);
        if (rc != 0) {
            X509_STORE_free(store);
            return rc;
        }
        X509_STORE_free(o->authorities);
        o->authorities = store;
        o->authorities_read_ms = now_ms;
    }
    (void)X509_STORE_up_ref(o->authorities);
    t->authorities = o->authorities;
    return 0;
}

/* Whether the transfer may need the CAs: a redirect or a proxy can lead to TLS too. */
static bool needs_authorities(const struct transfer *t)
{
    return t->r.authorities_pem.n == 0 && (t->url.tls || t->proxied || t->r.max_redirects > 0);
}

int outgoing_start(struct outgoing *o, const struct outgoing_request *r, struct transfer **out,
                   struct err *err)
{
    struct web_url url;
    ASSERT(r->done != NULL);
    if (strncmp(r->url, "http://", 7) != 0 && strncmp(r->url, "https://", 8) != 0)
        return err_set(err, ERR_INVALID, "the URL must begin with https:// or http://");
    if (o->transfers_n >= o->max_requests)
        return err_set(err, ERR_LIMIT, "%zu requests are already in flight", o->transfers_n);
    int rc = web_url_parse(&url, r->url, err);
    if (rc != 0 || (rc = open_multi(o, err)) != 0)
        return rc;
    struct transfer *t = MEM_NEW(struct transfer);
    *t = (struct transfer){.curl = o->curl, .tls = o->tls, .r = *r, .url = url};
    web_url_told(&url, t->host);
    rc = transfer_prepare(t, err);
    if (rc == 0 && needs_authorities(t))
        rc = share_authorities(o, t, err);
    if (rc == 0 && o->curl->multi_add_handle(o->multi, t->easy) != CURLM_OK)
        rc = err_set(err, ERR_UNAVAILABLE, "libcurl cannot start the request");
    if (rc != 0) {
        (void)err_wrap(err, "%s", t->host);
        release(t);
        return rc;
    }
    LIST_INSERT_HEAD(&o->transfers, t, link);
    o->transfers_n++;
    if (out != NULL)
        *out = t;
    return 0;
}

struct outgoing *outgoing_new(const struct outgoing_config *config)
{
    struct outgoing *o = MEM_NEW(struct outgoing);
    o->loop = config->loop;
    o->max_requests = config->max_requests > 0 ? config->max_requests : OUTGOING_REQUESTS;
    o->authorities_file = mem_strdup(config->authorities != NULL ? config->authorities : "");
    if (o->loop != NULL)
        (void)uv_timer_init(o->loop, &o->timer);
    o->timer.data = o;
    return o;
}

void outgoing_set_tls(struct outgoing *o, const struct tls_settings *settings)
{
    o->tls = settings;
}

void outgoing_free(struct outgoing *o)
{
    if (o == NULL)
        return;
    for (struct transfer *t = LIST_FIRST(&o->transfers), *next; t != NULL; t = next) {
        next = LIST_NEXT(t, link);
        outgoing_cancel(o, t);
    }
    if (o->multi != NULL)
        (void)o->curl->multi_cleanup(o->multi);
    o->multi = NULL;
    while (!LIST_EMPTY(&o->watches))
        unwatch(LIST_FIRST(&o->watches));
    X509_STORE_free(o->authorities);
    mem_free(o->authorities_file);
    if (o->loop != NULL)
        uv_close((uv_handle_t *)&o->timer, on_closed);
    else
        mem_free(o);
}
