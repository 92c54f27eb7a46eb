/* State that the gateway's own files share. Routes use exchange.h, client.h and loop.h instead. */
#ifndef GATEWAY_INTERNAL_H
#define GATEWAY_INTERNAL_H

#include "admin/proxies.h"
#include "base/map.h"
#include "gateway/client.h"
#include "gateway/exchange.h"
#include "gateway/gateway.h"
#include "http/stream.h"
#include "threads/inbox.h"

#include <sys/queue.h>

/* An exchange with the part that handlers do not see. */
struct exchange_state {
    struct exchange x;
    LIST_ENTRY(exchange_state) all;
    struct http_conn *conn;                  /* NULL: the client has gone */
    const struct gateway_listener *listener; /* NULL: the admin listener */
    struct http_head head;
    struct bytes body;
    struct slice certificate; /* the principal of the client's certificate */
    struct http_field *response_field;
    size_t response_fields_n;
    exchange_reader *reader;
    struct gateway_timer timer; /* for a turn to log in, and later for the credential's end */
    int64_t received_ms;
    void (*logged_in)(struct exchange_state *r);
    bool has_ticket;
    bool checking;       /* another thread is checking the password */
    bool handled;        /* the route's handler owns it */
    bool streaming;      /* it counts among its principal's streams */
    unsigned interrupts; /* already reported, as bits */
};

struct open_service {
    const struct gateway_service *service;
    void *state;
};

enum gateway_phase { GATEWAY_SERVING, GATEWAY_STOPPING, GATEWAY_DRAINING, GATEWAY_STOPPED };

struct gateway {
    struct gateway_config config;
    struct proxies proxies;
    int port[GATEWAY_LISTENERS_MAX];
    _Atomic int64_t metric[GATEWAY_METRICS_N];
    _Atomic int64_t lease_until_ms;
    _Atomic bool has_new_view;

    pthread_mutex_t lock; /* protects the fields of this paragraph */
    const struct view *newest_view;
    char *ca_cert_pem, *cert_pem, *key_pem; /* NULL: nodes use plaintext */
    bool tls_renewed;
    bool has_loop, may_run, running;
    pthread_t thread;

    /* The rest belongs to the gateway thread. */
    uv_loop_t loop;
    struct inbox inbox;
    uv_prepare_t prepare;
    uv_timer_t alarm;
    enum gateway_phase phase;
    const struct view *view;
    uint64_t seed, requests_n;
    struct caller own_caller;
    struct deadlines timers;
    struct gateway_timer lease_timer, drain_timer;
    struct open_service *service;
    size_t services_n, services_cap;
    unsigned jobs_n;

    struct http_server *http;
    struct api *api;
    struct passwords *passwords;
    LIST_HEAD(, exchange_state) requests;
    struct exchange_state *next_request; /* of a walk through them, during which any may be freed */
    struct map streams;                  /* principal to the number of its streams */
    size_t bodies_bytes;

    struct tls *tls;
    struct calls *calls;
};

static inline struct exchange_state *state_of(struct exchange *x)
{
    return (struct exchange_state *)x;
}

/* ---- loop.c ---- */
/* Fires the timers that are due, at most as many as are running now. Returns whether any fired. */
bool gateway_fire_timers(struct gateway *g);
/* Whether permissions in the view may be outdated because the node has lost the controller. */
bool gateway_lease_has_lapsed(const struct gateway *g);

/* ---- call.c ---- */
void calls_open(struct gateway *g);
void calls_view_changed(struct gateway *g);
void calls_stop(struct gateway *g); /* every call fails from now on */
bool calls_are_pending(const struct gateway *g);
void calls_close(struct gateway *g);

/* ---- exchange.c ---- */
struct exchange_state *exchange_new(struct gateway *g, struct http_conn *c,
                                    const struct http_request *head);
void exchange_free(struct exchange_state *r);
/* Tells the handler, which may free the request before this returns. */
void exchange_interrupt(struct exchange_state *r, enum exchange_interrupt why);
/* Returns false if request bodies would take too much memory. */
bool exchange_add_to_body(struct exchange_state *r, struct slice piece);
void exchange_drop_body(struct exchange_state *r);
/* Sends a problem and detaches from the connection, without finishing the exchange. */
void exchange_reject(struct exchange_state *r, int status, const char *code, const char *detail);
/* Like exchange_begin, but responds 101. The reader then receives all input of the connection. */
bool exchange_upgrade(struct exchange_state *r, exchange_reader *reader);

/* ---- login.c ---- */
/* Authenticates the request and calls `next`, now or later, or finishes it with a problem. */
void exchange_log_in(struct exchange_state *r, void (*next)(struct exchange_state *r));

/* ---- routes.c ---- */
/* The route for a request, with its parameters; NULL if there is none. `allowed` receives the
 * methods of the path, separated by commas. */
const struct gateway_route *routes_find(const struct http_request *head,
                                        struct slice param[ROUTE_PARAMS_MAX], char allowed[64]);
bool routes_is_below_queues(struct slice path);

/* ---- dispatch.c ---- */
extern const struct http_stream_hooks gateway_http_hooks;
/* Switches to the newest view, if there is one. */
void gateway_refresh_view(struct gateway *g);
void gateway_interrupt_all(struct gateway *g, enum exchange_interrupt why);

#endif
