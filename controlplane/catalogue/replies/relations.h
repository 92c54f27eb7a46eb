/* A *relation* is one item of a Producer's `replies`. One node checks it (node/replies), and saves
 * its progress in the catalogue so that another can continue. */
#ifndef CATALOGUE_RELATIONS_H
#define CATALOGUE_RELATIONS_H

#include "catalogue/view.h"
#include "policy/replies/reply.h"

struct request;

enum {
    RELATION_BOOKMARK_MAX_BYTES = 128 << 10,
    RELATION_DISMISSED_MAX = 10000,
    RELATION_STARTS_MAX = 65536, /* that one change stores, for all its relations */
};

struct relation_place {
    struct topic_id topic;
    int32_t partition;
    int64_t offset;
};

/* Valid as long as the view. */
struct view_relation {
    const struct producer *service;
    const struct reply *reply;
    /* A digest of the service's name and of the reply, apart from `within` and the order of `with`.
     */
    uint64_t key;

    /* The rest is stored. It is zero after a restore or a failover, which do not copy it. */
    uint64_t serial; /* changes with each declaration and each save, and never repeats */
    /* Later than the creation of each topic that existed before, even if the clock went back. */
    int64_t declared_ms;
    /* The high watermarks at the declaration, of all its topics, as far as they were reported.
     * The first save removes them. */
    const struct relation_place *start;
    size_t starts_n;
    struct slice bookmark; /* node/replies/bookmark.h; empty before the first save */
    /* Records of `to` that the team has dismissed, and that no save has accounted for yet. */
    const struct relation_place *dismissed;
    size_t dismissed_n;
};

/* Sorted by the service's name, and then as declared. */
size_t view_relations_count(const struct view *v);
const struct view_relation *view_relation_at(const struct view *v, size_t i);
const struct view_relation *view_relation_by_key(const struct view *v, uint64_t key); /* or NULL */

/* Is the topic in the `with` of some Producer's `replies`? `t` may be NULL. */
static inline bool view_topic_has_replies(const struct view *v, const struct view_topic *t)
{
    for (size_t i = 0, n = t ? view_relations_count(v) : 0; i < n; i++) {
        const struct reply_topics *with = &view_relation_at(v, i)->reply->with;
        for (size_t k = 0; k < with->n; k++)
            if (slice_eq(with->item[k].topic, t->name))
                return true;
    }
    return false;
}

/* Fails, with the reason and the remedy, if the relation must not be checked: a topic is missing,
 * or the service lacks the permission or the clearance to read it. */
int view_relation_check(const struct view *v, const struct view_relation *r, struct err *err);
/* Is it certain that no principal of the service has clearance for the masked topic `to`? */
bool relation_is_masked(const struct view *v, const struct view_relation *r);
/* The node that checks it, on which all nodes with this view agree; -1: none. */
int32_t view_relation_node(const struct view *v, const struct view_relation *r);

struct relation_save {
    uint64_t key;
    uint64_t serial; /* the save is rejected unless this is still the relation's */
    struct slice bookmark;
    const struct relation_place *accounted; /* these are removed from `dismissed` */
    size_t accounted_n;
};
/* A node's request to store a bookmark. It copies its argument. A save does not advance the
 * catalogue's version, so two views of one version can differ in the stored part of a relation.
 * After a save the node publishes the new view before it responds, unless it lags by seconds. */
struct request *relation_save_request(const struct relation_save *save);

struct relation_dismissal {
    struct slice service, topic, reason;
    int32_t partition;
    int64_t offset;
};
/* Completes a REQUEST_OVERDUE_DISMISS, which has its caller, with a copy of the argument. With
 * owner_checked, only the service's team may send it. It succeeds if the record is in `dismissed`
 * already, and responds when every node's view has the change. It does not check that the record
 * exists or is overdue. */
void relation_dismissal_set(struct request *r, const struct relation_dismissal *d);

#endif
