/* The state of one gateway loop, and the functions by which its shell drives it. Routes use
 * exchange.h, client.h and loop.h instead. */
#ifndef EVENTS_LOOP_STATE_H
#define EVENTS_LOOP_STATE_H

#include "base/map.h"
#include "events/client/client.h"
#include "events/http/exchange.h"
#include "events/loop/config.h"
#include "events/loop/io.h"
#include "events/loop/limits.h"
#include "events/loop/shared.h"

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
    const struct gateway_io *io;
    struct gateway_settings config;
    struct gateway_shared *shared;             /* owned by the first loop */
    int expected_n;                            /* see gateway_expect */
    _Atomic int64_t metric[GATEWAY_METRICS_N]; /* other threads read them */
    enum gateway_phase phase;
    const struct view *view;
    uint64_t seed, requests_n;
    struct caller own_caller;
    struct deadlines timers;
    struct gateway_timer lease_timer, drain_timer;
    struct open_service *service;
    size_t services_n, services_cap;

    LIST_HEAD(, exchange_state) requests;
    struct exchange_state *next_request; /* of a walk through them, during which any may be freed */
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
void gateway_calls_open(struct gateway *g);
void gateway_calls_view_changed(struct gateway *g);
void gateway_calls_stop(struct gateway *g); /* every call fails from now on */
bool gateway_calls_are_pending(const struct gateway *g);
void gateway_calls_close(struct gateway *g);

/* ---- exchange.c ---- */
struct exchange_state *exchange_new(struct gateway *g, struct http_conn *c,
                                    const struct http_request *head,
                                    const struct gateway_listener *listener);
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

/* ---- routes.c ---- */
/* The route for a request, with its parameters; NULL if there is none. `allowed` receives the
 * methods of the path, separated by commas. */
const struct gateway_route *routes_find(const struct http_request *head,
                                        struct slice param[ROUTE_PARAMS_MAX], char allowed[64]);
bool routes_have_path(struct slice path);
bool routes_is_below_queues(struct slice path);

/* ---- dispatch.c ---- */
/* Serves a new exchange, whose caller has its address. */
void exchange_dispatch(struct exchange_state *r, const struct http_request *head);
void exchange_logged_in(struct exchange_state *r);
/* The events of its connection, as in http/stream.h. `owner` is the exchange. */
void exchange_on_body(void *owner, struct slice piece, bool last);
void exchange_on_bad_body(void *owner, int status, const char *why);
void exchange_on_writable(void *owner);
void exchange_on_closed(void *owner);
void gateway_review_credentials(struct gateway *g);
void gateway_interrupt_all(struct gateway *g, enum exchange_interrupt why);

/* ---- lifecycle.c, in the order of a gateway's life ---- */
void gateway_init(struct gateway *g, const struct gateway_io *io, struct gateway_settings settings);
/* Instead, for a further loop of the same node. It must be drained and closed before `first`. */
void gateway_init_beside(struct gateway *g, const struct gateway *first);
void gateway_use_view(struct gateway *g, const struct view *v); /* takes the reference */
void gateway_begin_stop(struct gateway *g);  /* ends streams and rejects new requests */
void gateway_begin_drain(struct gateway *g); /* when the clients are gone: fails all calls */
bool gateway_is_drained(const struct gateway *g);
void gateway_close(struct gateway *g); /* when no background work is left either */

#endif
