/* The API thread's part of writ doctor. It follows the use of limits, writes the node's report, and
 * keeps the counts of findings for the metrics. Internal to the API thread. */
#ifndef ADMIN_FINDINGS_WATCH_H
#define ADMIN_FINDINGS_WATCH_H

#include "api/api.h"
#include "base/metrics.h"

struct admin;
struct ask;
struct findings_watch;

/* What it needs of the API thread, which calls it in turn. */
struct findings_host {
    const struct view *(*view)(struct admin *a);
    /* Makes a call of the API. The response is borrowed. */
    void (*call)(struct admin *a, const struct api_call *call,
                 void (*on_response)(struct admin *a, const struct api_response *r));
};

void findings_watch_open(struct admin *a, struct findings_host host);
/* Call it before the loop runs for the last time. Afterwards, free a->findings with mem_free. */
void findings_watch_close(struct admin *a);

/* Starts an evaluation if the counts are out of date. */
void findings_watch_refresh(struct admin *a);
/* Likewise, and then calls `resume`: when the evaluation ends, but after at most half a second. */
void findings_watch_await(struct ask *ask, void (*resume)(struct ask *ask));

void findings_watch_add_counts(const struct findings_watch *w, struct metric_set *out);
void findings_watch_add_unknown(const struct findings_watch *w, struct metric_set *out);

#endif
