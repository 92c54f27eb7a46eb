/* The permission check of the broker, the gateway and the API. The rules (access/rules.h) decide on
 * single names; this adds what follows from the kind of a topic (docs/internals/access.md). */
#ifndef CATALOGUE_VIEW_PERMITS_H
#define CATALOGUE_VIEW_PERMITS_H

#include "catalogue/view.h"
#include "policy/access/caller.h"

/* Begins rules that know the teams and the derived topics of a view (access/rules.h). */
struct access_builder *view_access_begin(void);

/* How a request arrives. */
enum permit_path {
    PERMIT_CLIENT, /* from a Kafka client, or on an event route */
    PERMIT_OWN,    /* as a Kafka request of a node or the gateway, or through the admin listener */
    PERMIT_API,    /* on a route of the admin API */
};

/* Decisions on single names, for a caller that caches, counts or explains them. The last answer of
 * `allows` is the one that decides. */
typedef bool permit_asks(void *arg, struct access_need need, struct slice name);
struct permit_rules {
    permit_asks *allows, *denies; /* as access_allows and access_denies */
    void *arg;
    struct slice principal;
};

bool view_permits(const struct view *v, enum permit_path path, const struct permit_rules *rules,
                  struct access_need need, struct slice name);
/* A question of the caller, without need and name. False: its named token does not exist. */
bool view_question_of(const struct view *v, const struct caller *c, struct access_question *out);
/* view_permits with the plain rules, for PERMIT_CLIENT and PERMIT_API. */
bool view_permits_client(const struct view *v, const struct caller *c, struct access_need need,
                         struct slice name);
bool view_permits_api(const struct access_question *q);
/* Does a deny of the object store keep a reader of its topic from downloading? */
bool view_denies_attachments(const struct view *v, const struct caller *c,
                             const struct view_topic *store);

/* Does a webhook of the caller's team deliver this topic, which it may read, with this group? */
bool view_is_own_webhook(const struct view *v, const struct permit_rules *r, struct slice group,
                         struct slice topic);
bool view_is_own_webhook_api(const struct access_question *q, struct slice group,
                             struct slice topic);
/* The same for whichever topic the group's webhook has. Then the caller may describe the group and
 * reset its offsets, through the admin listener. */
bool view_is_own_webhook_group(const struct view *v, const struct permit_rules *r,
                               struct slice group);
bool view_is_own_webhook_group_api(const struct access_question *q, struct slice group);

/* Is this the dead-letter topic of a group that the caller may read as, or of a webhook of the
 * caller's team? Then it may redrive them without a permission to alter their topic. For a group
 * with retry topics, see also team_may_redrive. */
bool view_may_redrive_own(const struct view *v, const struct permit_rules *rules,
                          struct slice name);
bool view_may_redrive_own_api(const struct access_question *q, struct slice name);

/* Whoever may alter and read a topic may redrive the dead letters of all its groups, through the
 * admin listener. Does that give the caller `need` on the derived topic `name`, if it is a step of
 * a redrive? */
bool view_permits_redrive_of_all(const struct permit_rules *rules,
                                 const struct view_resolved *topic, struct access_need need,
                                 struct slice name);

/* Must a redrive into this compacted topic keep superseded records, because discarding them needs
 * an approval? */
bool view_redrive_keeps(const struct view *v, const struct view_topic *t);

/* May the caller write to some retry topic as a consumer? Then it may have a producer ID. */
bool view_may_hand_back(const struct view *v, permit_asks *may, void *arg);

/* The permission that an allowed read or write of a topic has used. */
struct permission_use {
    const struct view_topic *topic; /* NULL: none that a Grant is compared with */
    bool writes;
};

/* Retry and dead-letter topics are read and written with the permission to read their parent, and
 * an object store has the permissions of its parent. `t` may be NULL. */
struct permission_use view_permission_use(const struct view *v, const struct view_topic *t,
                                          bool writes);
/* Would a topic that a client creates now accept no records until its schema is registered? */
bool view_new_topic_would_wait(const struct view *v, struct slice name);
/* Does a Policy require an approval to delete this topic? An application's internal topics are
 * exempt. */
bool view_deletion_needs_approval(const struct view *v, struct slice name);

#endif
