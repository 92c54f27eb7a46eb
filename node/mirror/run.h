/* What the parts of a running link share. A link is started anew when its document, its secret or
 * its pinned cluster ID changes. */
#ifndef MIRROR_RUN_H
#define MIRROR_RUN_H

#include "mirror/limits.h"
#include "mirror/report.h"
#include "mirror/task.h"

/* The other site, for a link between Writ clusters (site_poll.c). */
struct site_partner {
    struct mirror_partner state;       /* without its age */
    uint64_t copied_catalogue_version; /* even if its copy of the audit log is behind */
    int64_t heard_ms, wants_to_lead_until_ms;
    int64_t max_pause_ms; /* of the switchover that it asks for; 0: the default */
    int32_t node[SITE_NODES_MAX];
    size_t nodes_n;
};

struct link_run {
    struct gateway *gateway;
    const struct view *view; /* the gateway's; the next three are borrowed from it */
    struct slice name;
    const struct link_document *document;
    struct view_link state;
    uint64_t version;      /* of the document */
    struct source *source; /* for everything but the copier's Fetch requests */
    uint64_t copied_bytes, copied_records;
    struct site_partner partner;
    struct link_rules *rules; /* migrate/follow_rules.h; may be NULL */
};

/* Is the topic, which may be NULL, alive and linked by this link? A standby's link has all
 * topics, also the deleted ones that the primary keeps. */
bool run_owns(const struct link_run *run, const struct view_topic *t);

/* At a primary: has the standby copied catalogue changes that this site has lost? It can also be
 * true for a moment while this node's view is behind. */
bool run_partner_is_ahead(const struct link_run *run);

struct request *run_request_of_kind(const struct link_run *run, enum request_kind kind);
struct request *run_request(const struct link_run *run, enum link_action action);
/* A request that changes one topic, unless its status has changed since `t`. `status` may be NULL.
 * *rows receives rows_n rows for the caller to fill in. */
struct request *run_update(const struct link_run *run, const struct view_topic *t,
                           const struct link_status *status, size_t rows_n,
                           struct request_link_row **rows);
/* The partition's row with its next version. */
struct request_link_row run_next_row(const struct view_topic *t, int32_t partition);
/* The topic's status in another state, and with a cause. */
struct link_status run_status(const struct view_topic *t, enum link_state state);
struct link_status run_status_with(const struct view_topic *t, enum link_state state,
                                   enum link_cause cause, int32_t partition, int64_t offset);

/* A Metadata request without topics, with room for this many. It creates none. */
struct wire_metadata_request *run_metadata(struct task *t, size_t topics_n);
/* Likewise for all settings of topics; only their names are missing. */
struct wire_describe_configs_request *run_configs(struct task *t, size_t topics_n);
/* An Append without a session, which only asks for the end of the log. */
struct wire_append_request run_append(const struct view_topic *t, int32_t partition);
bool run_has_id(const uint8_t id[16]);
/* Is this another topic than the one that was linked? */
bool run_is_recreated(const struct view_topic *t, const struct wire_metadata_response_topic *m);
/* The problem of a topic that Metadata lists with an error. */
void run_topic_problem(struct mirror_problem *p, int16_t error, struct slice name);

#endif
