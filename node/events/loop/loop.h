/* A gateway loop as its routes see it: the view, timers, background work, counters, and state
 * that is created on first use. Everything here is called on the loop's thread. */
#ifndef EVENTS_LOOP_LOOP_H
#define EVENTS_LOOP_LOOP_H

#include "base/metrics.h"
#include "catalogue/access/disclosure.h"
#include "catalogue/view.h"
#include "policy/access/caller.h"
#include "timer/deadline.h"

struct gateway;

/* The current view, never NULL. It is replaced only between callbacks; take a reference to keep it
 * or any part of it longer. */
const struct view *gateway_view(const struct gateway *g);
/* False if the node has lost the controller, so that the view may name former leaders. */
bool gateway_view_is_confirmed(const struct gateway *g);
bool gateway_lacks_controller(const struct gateway *g); /* clients may be better served elsewhere */
struct view_lease gateway_lease(const struct gateway *g);
/* view_disclose for a client of the gateway. */
enum disclosure gateway_disclose(const struct gateway *g, const struct caller *c,
                                 const struct view_topic *t, enum disclosure_purpose purpose);
/* A standby's lease from its primary, and the clock on which it ends. */
int64_t gateway_site_lease_now_ms(const struct gateway *g);
void gateway_extend_site_lease(struct gateway *g, int64_t until_ms);
int32_t gateway_node_id(const struct gateway *g);
int64_t gateway_now_ms(const struct gateway *g);  /* monotonic */
int64_t gateway_time_ms(const struct gateway *g); /* Unix time; also for background work */
void gateway_random(struct gateway *g, void *out, size_t n); /* suitable for keys */
uint64_t gateway_seed(const struct gateway *g);              /* random, for hash tables */
int64_t gateway_idempotency_window_ms(const struct gateway *g);

/* Whether the current view permits the caller this operation, as the broker would decide it. */
bool gateway_allows(const struct gateway *g, const struct caller *c, struct access_need need,
                    struct slice name);
/* The gateway itself, for work that several callers share. It has every permission and no quota,
 * so check each caller with gateway_allows before it sees a result. */
const struct caller *gateway_own_caller(const struct gateway *g);

/* ---- Timers ---- */

/* Embed it and zero-initialize it. Stop it before its memory is freed. */
struct gateway_timer {
    struct deadline deadline;
    void (*fire)(void *arg);
    void *arg;
};

/* Fires once; restarts a timer that is running. With a delay of 0 it fires when the input of this
 * iteration of the loop has been handled, which is the moment to send a batch. */
void gateway_timer_start(struct gateway *g, struct gateway_timer *t, int64_t delay_ms,
                         void (*fire)(void *arg), void *arg);
void gateway_timer_stop(struct gateway *g, struct gateway_timer *t);

static inline bool gateway_timer_is_running(const struct gateway_timer *t)
{
    return t->deadline.place != 0;
}

/* Runs `work` on another thread and then `done` on this one. For more than about a millisecond of
 * computation, such as compiling a schema. */
void gateway_work(struct gateway *g, void (*work)(void *arg), void (*done)(void *arg), void *arg);

/* ---- Services: state that the requests of some routes share ---- */

struct gateway_service {
    void *(*open)(struct gateway *g);
    void (*view_changed)(void *state); /* may be NULL */
    /* At shutdown, after all exchanges, broker calls and background work have finished. */
    void (*close)(void *state);
};

/* The state of a service, which is a static constant. The first call opens it. */
void *gateway_service(struct gateway *g, const struct gateway_service *service);

/* ---- Metrics ---- */

enum gateway_metric {
#define METRIC(id, name, type, help) GATEWAY_##id,
#include "events/loop/metrics.def"
    GATEWAY_METRICS_N
};

/* Adds to a counter or a gauge. */
void gateway_count(struct gateway *g, enum gateway_metric metric, int64_t delta);

#endif
