/* Who writes and reads each topic: what the files of GET /v1/flows share. */
#ifndef API_FLOWS_H
#define API_FLOWS_H

#include "api/internal.h"
#include "flows/services.h"
#include "flows/telemetry.h"

/* The merged tables of the nodes, sorted. */
struct api_flows {
    struct flows *table;
    struct telemetry *telemetry;
    int64_t now_ms;
    bool with_series;
    struct service_flow *services; /* by the index of the flow; NULL: not requested */
    struct viewer *viewer;         /* the caller; only a page of topics sets it */
    size_t checks_n;               /* of permissions, for all topics so far */
    size_t next;                   /* where api_flows_of continues */
};

/* The flows of one topic, including those that the caller may not see. */
struct api_topic_flows {
    const struct view_topic *topic;
    const struct flow **flow;
    size_t n;      /* flows of traffic */
    size_t uses_n; /* uses of permissions, which follow them */
};

/* Asks all nodes about the topics from `first` to `last`; p->on_gathered is set. */
void api_flows_gather(struct api_ctx *x, struct api_pending *p, struct slice first,
                      struct slice last);
void api_flows_merge(struct api_ctx *x, const struct api_pending *p, struct api_flows *out);
void api_flows_free(struct api_flows *all);
/* Call it in the order of the topics' names. The result is in x->arena. */
struct api_topic_flows api_flows_of(struct api_ctx *x, struct api_flows *all,
                                    const struct view_topic *t);
bool api_flow_is_visible(const struct api_ctx *x, const struct flow *f);
/* The name of the signing key's producer; empty if the flow is not identified by a key. */
struct slice api_flow_signer(const struct flow *f);

/* flows_json.c: the members "producers", "groups", "consumers" and "http_readers". */
void api_put_flows(struct api_ctx *x, struct json_writer *w, const struct api_flows *all,
                   const struct api_topic_flows *of);

/* flows_deprecation.c: the member "deprecated", if the topic is. */
void api_put_deprecation(struct api_ctx *x, struct json_writer *w, struct viewer *viewer,
                         const struct view_topic *t);

/* flows_services.c */
bool api_wants_services(struct api_ctx *x);
void api_flows_find_services(struct api_ctx *x, struct api_flows *all); /* in x->arena */
void api_put_service(const struct api_ctx *x, struct json_writer *w, const struct service *s);

/* flows_differences.c: the members "declared", "allowed", "differences" and, if it is true,
 * "needs_replies". `caveat` is appended to every statement that something has not happened. */
void api_put_flow_differences(struct api_ctx *x, struct json_writer *w, struct api_flows *all,
                              const struct api_topic_flows *of, const char *caveat);
/* The Producer document that a producer writes as; NULL: none. */
const struct producer *api_flow_producer(const struct view *v, const struct flow *f);

#endif
