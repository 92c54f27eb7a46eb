/* Runs the last search of erasures while this node is the controller (api/erasure/last_search.h).
 * It keeps nothing that another controller would need. Internal to the API thread. */
#ifndef ADMIN_LAST_SEARCH_H
#define ADMIN_LAST_SEARCH_H

#include "api/erasure/last_search.h"

#include <uv.h>

struct admin;

/* What it needs of the API thread, which calls it in turn. */
struct last_search_host {
    const struct view *(*view)(struct admin *a);
    int32_t (*controller)(struct admin *a);
    void (*post)(struct admin *a, void (*call)(void *arg), void *arg);
    /* Makes a call of the API. The response is borrowed. */
    void (*call)(struct admin *a, const struct api_call *call,
                 void (*on_response)(struct admin *a, const struct api_response *r));
};

struct last_search {
    struct last_search_host host;
    uv_timer_t timer; /* runs if there is any erasure, and faster while one is pending */
    struct last_search_memory memory;
    struct bytes body; /* of the search in progress; empty: there is none */
    size_t waiting;    /* its call, or the requests that came of it */
    uint64_t again_ms, warned_ms;
    int64_t pause_ms;
    bool is_for_gaps; /* the latest search is one of last_search_plan_gaps */
    uint64_t gaps_began_ms, gaps_again_ms;
};

void last_search_open(struct admin *a, struct last_search_host host);
/* From any thread, for each new view. */
void last_search_notice(struct admin *a, const struct view *v);
void last_search_close(struct admin *a);

#endif
