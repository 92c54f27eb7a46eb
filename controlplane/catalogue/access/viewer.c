#include "catalogue/access/viewer.h"

#include "access/rules.h"
#include "catalogue/access/team_names.h"
#include "catalogue/internal.h"
#include "policy/access/ownership.h"
#include "policy/replies/reply_fields.h"

static bool has_prefixes(const struct viewer *s)
{
    return s->caller.bounds && s->caller.bounds->topics_n;
}

bool viewer_may(const struct viewer *s, struct access_need need, struct slice name)
{
    struct access_question q = s->caller;
    q.need = need;
    q.name = name;
    return s->allows(&q);
}

bool viewer_sees_topic(const struct viewer *s, struct slice name)
{
    return viewer_may(s, (struct access_need){ACCESS_DESCRIBE, ACCESS_TOPIC}, name);
}

/* As in Kafka, the permission to describe the cluster includes all ACLs. */
static bool describes_cluster(const struct viewer *s)
{
    struct access_question q = s->caller;
    q.need = (struct access_need){ACCESS_DESCRIBE, ACCESS_CLUSTER};
    q.name = SLICE_NULL;
    return access_has_cluster_acl(&q);
}

struct viewer viewer_of(const struct access_question *caller, access_function *allows,
                        struct arena *arena)
{
    struct viewer s = {.caller = *caller, .allows = allows, .arena = arena};
    s.all_documents =
        caller->root ||
        (!has_prefixes(&s) &&
         (!caller->rules || describes_cluster(&s) ||
          viewer_may(&s, (struct access_need){ACCESS_ALTER, ACCESS_POLICY}, SLICE_NULL)));
    return s;
}

/* --- names --- */

struct topic_count {
    size_t all, visible;
};

static struct topic_count count_topics(struct viewer *s, struct slice prefix)
{
    const struct view *v = s->caller.view;
    if (!s->visible_before) {
        s->visible_before = arena_zalloc(s->arena, v->topics_n + 1, sizeof *s->visible_before);
        for (size_t i = 0; i < v->topics_n; i++)
            s->visible_before[i + 1] =
                s->visible_before[i] + viewer_sees_topic(s, view_topic_at(v, i)->name);
    }
    /* No topic name contains TOPIC_KEPT_MARK or a higher byte. */
    const char *end = arena_printf(s->arena, "%.*s%c", SLICE_FMT(prefix), TOPIC_KEPT_MARK);
    size_t from = view_topic_find(v, prefix), to = view_topic_find(v, slice_str(end));
    if (to > v->topics_n)
        return (struct topic_count){0};
    return (struct topic_count){to - from, s->visible_before[to] - s->visible_before[from]};
}

static bool begins_token_prefix(const struct viewer *s, struct slice prefix)
{
    for (size_t i = 0; i < s->caller.bounds->topics_n; i++)
        if (slice_starts(pattern_stem(s->caller.bounds->topics[i]), prefix))
            return true;
    return false;
}

bool viewer_is_member(const struct viewer *s, struct slice team)
{
    return access_bounds_admit_team(s->caller.bounds, team) &&
           view_team_has_member(s->caller.view, team, s->caller.principal);
}

static bool is_of_own_team(const struct viewer *s, struct slice pattern)
{
    const struct view *v = s->caller.view;
    struct slice stem = pattern_stem(pattern);
    const struct team *t = team_of_name(v, stem);
    bool own = t && viewer_is_member(s, t->name);
    for (size_t i = 0; !own && pattern_is_prefix(pattern) && (t = team_with_prefix(v, stem, i));
         i++)
        own = viewer_is_member(s, t->name);
    return own;
}

static bool is_reserved_for_own_team(const struct viewer *s, struct slice name)
{
    const struct view *v = s->caller.view;
    const struct policy *policy = policy_owning(v->policy, v->policies_n, name);
    return policy && viewer_is_member(s, policy->owner);
}

/* A team also sees what is given on its future topics. */
bool viewer_sees_pattern(struct viewer *s, enum access_resource resource, struct slice pattern)
{
    struct slice stem = pattern_stem(pattern);
    if (s->all_documents || viewer_may(s, (struct access_need){ACCESS_DESCRIBE, resource}, stem))
        return true;
    if (has_prefixes(s))
        return pattern_is_prefix(pattern) && begins_token_prefix(s, stem);
    if (resource != ACCESS_TOPIC)
        return is_of_own_team(s, pattern);
    if (!pattern_is_prefix(pattern))
        return !view_topic_live(s->caller.view, stem) && is_reserved_for_own_team(s, stem);
    struct topic_count n = count_topics(s, stem);
    return n.visible > 0 || (n.all == 0 && is_reserved_for_own_team(s, stem));
}

static size_t count_visible(struct viewer *s, enum access_resource resource,
                            const struct name_list *patterns)
{
    size_t n = 0;
    for (size_t i = 0; i < patterns->n; i++)
        n += viewer_sees_pattern(s, resource, patterns->item[i]);
    return n;
}

/* Do the patterns cover at least one topic, and no hidden one? */
static bool sees_all_of(struct viewer *s, const struct name_list *topics)
{
    for (size_t i = 0; i < topics->n; i++) {
        struct slice stem = pattern_stem(topics->item[i]);
        if (viewer_sees_topic(s, stem))
            continue;
        if (has_prefixes(s) || !pattern_is_prefix(topics->item[i]))
            return false;
        struct topic_count n = count_topics(s, stem);
        if (!n.visible || n.visible < n.all)
            return false;
    }
    return topics->n > 0;
}

/* --- documents --- */

static enum visibility visibility_of(size_t visible, size_t all)
{
    return !visible ? VISIBLE_NOT : visible < all ? VISIBLE_PARTLY : VISIBLE_WHOLLY;
}

/* The owners of a topic see the services that declare to read it. */
static size_t count_visible_reads(const struct viewer *s, const struct producer *p)
{
    size_t n = 0;
    for (size_t i = 0; i < p->reads.n; i++)
        n += viewer_sees_topic(s, p->reads.item[i].topic);
    return n;
}

static size_t count_visible_topics(const struct viewer *s, const struct reply *r)
{
    size_t n = 0;
    for (size_t i = 0; i <= r->with.n; i++)
        n += viewer_sees_topic(s, reply_topic_at(r, i).topic);
    return n;
}

static enum visibility sees_producer(struct viewer *s, const struct producer *p)
{
    if (viewer_is_member(s, p->team) && (!has_prefixes(s) || !p->topics.n))
        return VISIBLE_WHOLLY;
    size_t hidden_groups =
        viewer_is_member(s, p->team) ? 0 : p->groups.n - count_visible(s, ACCESS_GROUP, &p->groups);
    size_t hidden_internal = viewer_is_member(s, p->team)
                                 ? 0
                                 : p->internal.n - count_visible(s, ACCESS_TOPIC, &p->internal);
    size_t reads = count_visible_reads(s, p), others = p->reads.n + hidden_groups + hidden_internal;
    for (size_t i = 0; i < p->replies.n; i++) {
        reads += count_visible_topics(s, &p->replies.item[i]);
        others += 1 + p->replies.item[i].with.n;
    }
    if (!p->topics.n) {
        bool is_seen = reads > 0 || viewer_sees_topic(s, p->name);
        return visibility_of(is_seen + reads, 1 + others);
    }
    return visibility_of(count_visible(s, ACCESS_TOPIC, &p->topics) + reads, p->topics.n + others);
}

static bool is_given_to_caller(const struct viewer *s, const struct grant *g)
{
    const struct slice team = SLICE_LIT("team:");
    for (size_t i = 0; i < g->issuer_groups.n; i++)
        if (issuer_groups_have(s->caller.issuer_groups, g->issuer_groups.item[i]))
            return true;
    for (size_t i = 0; i < g->principals.n; i++) {
        struct slice who = g->principals.item[i];
        if (slice_eq(who, s->caller.principal) || slice_eq_str(who, "*") ||
            (slice_starts(who, team) &&
             viewer_is_member(s, slice_of(who.p + team.n, who.n - team.n))))
            return true;
    }
    return false;
}

static enum visibility sees_grant(struct viewer *s, const struct grant *g)
{
    size_t all = g->topics.n + g->groups.n + g->transactional_ids.n;
    if (!all) /* only a rule for all topics matches the empty name */
        return is_given_to_caller(s, g) || viewer_sees_topic(s, SLICE_LIT("")) ? VISIBLE_WHOLLY
                                                                               : VISIBLE_NOT;
    /* The owners of its topics approve and edit the whole Grant, including its groups. */
    if (sees_all_of(s, &g->topics))
        return VISIBLE_WHOLLY;
    return visibility_of(count_visible(s, ACCESS_TOPIC, &g->topics) +
                             count_visible(s, ACCESS_GROUP, &g->groups) +
                             count_visible(s, ACCESS_TRANSACTIONAL_ID, &g->transactional_ids),
                         all);
}

/* A team can create a topic under any name, so every Policy concerns it. */
static bool sees_policy(const struct viewer *s, const struct policy *p)
{
    return !has_prefixes(s) || begins_token_prefix(s, p->prefix) || viewer_sees_topic(s, p->prefix);
}

/* A Link names topics, groups and servers of its source, so it is for those who view the whole
 * cluster. */
static bool sees_links(const struct viewer *s)
{
    return !has_prefixes(s) && viewer_sees_topic(s, SLICE_LIT("")) &&
           viewer_may(s, (struct access_need){ACCESS_DESCRIBE_CONFIGS, ACCESS_CLUSTER}, SLICE_NULL);
}

enum visibility viewer_sees_document(struct viewer *s, const struct document *d)
{
    if (s->all_documents)
        return VISIBLE_WHOLLY;
    switch (d->kind) {
    case DOCUMENT_PRODUCER:
        return sees_producer(s, &d->producer);
    case DOCUMENT_GRANT:
        return sees_grant(s, &d->grant);
    case DOCUMENT_WEBHOOK:
        return (viewer_is_member(s, d->webhook.team) && !has_prefixes(s)) ||
                       viewer_sees_topic(s, d->webhook.topic)
                   ? VISIBLE_WHOLLY
                   : VISIBLE_NOT;
    case DOCUMENT_LINK:
        return sees_links(s) ? VISIBLE_WHOLLY : VISIBLE_NOT;
    case DOCUMENT_POLICY:
        return sees_policy(s, &d->policy) ? VISIBLE_WHOLLY : VISIBLE_NOT;
    default:
        return VISIBLE_WHOLLY;
    }
}

static void keep_visible(struct viewer *s, enum access_resource resource, struct name_list *list)
{
    struct name_list kept = {.item = arena_zalloc(s->arena, list->n + 1, sizeof *kept.item)};
    for (size_t i = 0; i < list->n; i++)
        if (viewer_sees_pattern(s, resource, list->item[i]))
            kept.item[kept.n++] = list->item[i];
    *list = kept;
}

static void keep_visible_reads(struct viewer *s, struct producer_reads *reads)
{
    struct producer_reads kept = {arena_zalloc(s->arena, reads->n + 1, sizeof *kept.item), 0};
    for (size_t i = 0; i < reads->n; i++)
        if (viewer_sees_topic(s, reads->item[i].topic))
            kept.item[kept.n++] = reads->item[i];
    *reads = kept;
}

/* An item that names a hidden topic is shown as the reads that it implies, so that the owners of
 * its other topics still see which fields it relies on. */
static void keep_visible_replies(struct viewer *s, struct producer *p)
{
    struct producer_replies all = p->replies;
    struct producer_replies kept = {arena_zalloc(s->arena, all.n + 1, sizeof *kept.item), 0};
    p->replies = (struct producer_replies){arena_zalloc(s->arena, all.n + 1, sizeof *all.item), 0};
    for (size_t i = 0; i < all.n; i++) {
        bool is_visible = count_visible_topics(s, &all.item[i]) == 1 + all.item[i].with.n;
        struct producer_replies *list = is_visible ? &kept : &p->replies;
        list->item[list->n++] = all.item[i];
    }
    p->reads = producer_all_reads(p, s->arena);
    p->replies = kept;
}

struct document viewer_visible_part(struct viewer *s, const struct document *d)
{
    struct document part = *d;
    if (d->kind == DOCUMENT_PRODUCER) {
        keep_visible(s, ACCESS_TOPIC, &part.producer.topics);
        keep_visible_replies(s, &part.producer);
        keep_visible_reads(s, &part.producer.reads);
    }
    if (d->kind == DOCUMENT_PRODUCER && !viewer_is_member(s, d->producer.team)) {
        keep_visible(s, ACCESS_GROUP, &part.producer.groups);
        keep_visible(s, ACCESS_TOPIC, &part.producer.internal);
    }
    if (d->kind == DOCUMENT_GRANT) {
        keep_visible(s, ACCESS_TOPIC, &part.grant.topics);
        keep_visible(s, ACCESS_GROUP, &part.grant.groups);
        keep_visible(s, ACCESS_TRANSACTIONAL_ID, &part.grant.transactional_ids);
    }
    return part;
}
