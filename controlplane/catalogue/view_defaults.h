/* The defaults of a view's Policies and contracts (policy/defaults.h). */
#ifndef CATALOGUE_VIEW_DEFAULTS_H
#define CATALOGUE_VIEW_DEFAULTS_H

#include "catalogue/access/internal_topics.h"
#include "catalogue/view.h"
#include "policy/defaults.h"

static inline const struct contract *view_stored_contract(const void *view, struct slice topic)
{
    const struct view_topic *t = view_topic_by_name(view, topic);
    return t && !t->deleted ? t->contract : NULL;
}

static inline bool view_topic_exists(const void *view, struct slice topic)
{
    const struct view_topic *t = view_topic_by_name(view, topic);
    return t && !t->deleted;
}

static inline bool view_topic_precedes_upgrade(const void *view, struct slice topic)
{
    const struct view *v = view;
    const struct view_topic *t = view_topic_by_name(v, topic);
    return t && !t->deleted && t->created_ms < v->upgraded_ms;
}

/* A voter that has yet to start or is being replaced counts for a new topic, so that this is
 * rejected meanwhile, and does not silently get fewer replicas for good. */
static inline int32_t view_awaited_nodes(const void *view, struct slice topic)
{
    const struct view *v = view;
    const struct view_topic *t = view_topic_by_name(v, topic);
    int32_t awaited_n = 0;
    if (v->development || (t && !t->deleted))
        return 0;
    for (size_t i = 0; i < v->nodes_n; i++)
        awaited_n +=
            slice_eq_str(v->node[i].state, "joining") && slice_eq_str(v->node[i].role, "voter");
    return awaited_n;
}

bool view_adds_replicas(const void *view, struct slice topic);

static inline struct defaults_source view_defaults(const struct view *v)
{
    struct defaults_source source = {.policies = v->policy,
                                     .policies_n = v->policies_n,
                                     .stored = view_stored_contract,
                                     .arg = v,
                                     .precedes_upgrade = view_topic_precedes_upgrade,
                                     .exists = view_topic_exists,
                                     .awaited_nodes = view_awaited_nodes,
                                     .adds_replicas = view_adds_replicas};
    for (size_t i = 0; i < v->nodes_n && !v->development; i++) /* none: as in production */
        source.nodes_n += view_node_takes_replicas(&v->node[i]);
    return source;
}

/* Sets which fields the author of the topic's contract has stated. `c` is a copy of that. */
void view_topic_read_stated(const struct view *v, const struct view_topic *t, struct contract *c);

/* Appends the contract as its author would write it (document_write_export). */
void view_topic_export(const struct view *v, const struct view_topic *t, struct bytes *out);

/* What the Policies supply for a field of the topic's first contract; NULL: for any field. */
static inline bool view_has_default(const struct view *v, struct slice topic, const char *path)
{
    return defaults_find(v->policy, v->policies_n, topic, path).n > 0;
}

/* The "partitions" or "replicas" of a topic whose creator leaves them to the cluster. A Policy's
 * default counts if the topic will be adopted, or is an application's. */
static inline int32_t view_default_count(const struct view *v, struct slice topic, const char *path,
                                         int32_t otherwise)
{
    return view_adopting(v, topic) || view_internal_topic(v, topic).team.n > 0
               ? (int32_t)defaults_number(v->policy, v->policies_n, topic, path, otherwise)
               : otherwise;
}

/* May the reset tool of Kafka Streams delete the topic permanently? `t` may be NULL. */
bool view_topic_is_resettable(const struct view_topic *t);

enum { INTERNAL_DURABLE_REPLICAS = 3 };

/* The replicas of a new topic for which a client asks for `asked`, without an assignment. One
 * replica is the default of many tools, and not a choice, so an application's internal topic gets
 * at least those of a contract. */
int32_t view_replicas_for(const struct view *v, struct slice name, int32_t asked);

#endif
