/* What one node knows about the progress of links. The catalogue has their states. */
#ifndef MIRROR_REPORT_H
#define MIRROR_REPORT_H

#include "events/loop/loop.h"
#include "mirror/migrate/waiting_producers.h"
#include "mirror/problem.h"
#include "policy/links/link.h"

/* A selected topic. It does not exist here if the link has failed to create it. */
struct mirror_topic_report {
    struct slice name;
    int32_t partitions_n; /* that this node copies; the next four are about them */
    int32_t unknown_n;    /* of those: their lag is not known yet, and counts from the first try */
    int32_t reached_n;    /* of those: they have had all that the source had at some time */
    int64_t lag_records;  /* offsets, in all of them */
    int64_t lag_ms;       /* the largest */
    struct mirror_problem problem;
    struct mirror_problem waiting; /* what a promotion or revert waits for; it is no fault */
    const struct waiting_producer *waiting_producer; /* from the supervising node; NULL: none */
};

/* The other site of a link between Writ clusters, as it last responded to this node. */
struct mirror_partner {
    bool is_known;  /* it has responded; otherwise the rest is zero */
    int64_t age_ms; /* since then */
    enum site_role role;
    int64_t term;
    bool has_yielded;
    bool links_back; /* its Link has pinned this cluster, which a switchover needs */
    int32_t level;
    uint64_t catalogue_version, copied_version;
};

/* One item of a Link's `follow`, on the supervising node. */
struct mirror_rule_report {
    bool is_listed;
    bool is_finished;          /* all topics are promoted, so the source is no longer read */
    int64_t age_ms;            /* since the rules were last known to be equal; -1: never */
    size_t read_n, left_out_n; /* ACLs, quotas or subjects of the source */
    struct mirror_problem problem;
};

struct mirror_report {
    struct slice name;
    bool supervises;
    bool leads_to_standby;         /* it is a primary's Link to the other site */
    struct mirror_problem problem; /* of the whole link */
    uint64_t copied_bytes, copied_records;
    struct mirror_topic_report *topic;
    size_t topics_n;
    struct mirror_partner partner;
    /* From the supervising node: */
    struct mirror_rule_report rule[LINK_RULES];
    struct mirror_problem waiting; /* what a switchover or failover waits for; it is no fault */
    int32_t groups_n;              /* whose offsets were copied in the last round */
    int64_t offsets_age_ms;        /* since the last complete round began; -1: there was none */
};

/* One for each Link in the view. Everything is in the arena. */
size_t mirror_report(struct gateway *g, struct arena *a, struct mirror_report **out);

#endif
