#include "decide/links/plan_link.h"

#include "decide/links/link_rules.h"
#include "decide/links/links.h"
#include "decide/plan_caller.h"
#include "decide/soft_delete.h"

#define FOLLOWS_SOURCE                                                                             \
    "%.*s takes its %s from the source of a link: change it there, or promote the topic first"

/* --- the state of a topic --- */

void link_put(struct plan *p, const struct topic_id *topic, const struct topic_link *l)
{
    struct row r = link_topic_row(topic, l, plan_level(p), &p->arena);
    facts_put(&p->facts, &r, l->version);
    link_rules_hand_over(p, l->link);
}

static const char *field(struct plan *p, const char *name, const char *old, const char *now)
{
    return arena_printf(&p->arena, "{\"pointer\":\"/link/%s\",\"old\":%s,\"new\":\"%s\"}", name,
                        old ? arena_printf(&p->arena, "\"%s\"", old) : "null", now);
}

void link_tell_state(struct plan *p, struct slice topic, const struct topic_link *old,
                     const struct link_status *now)
{
    const char *fields = field(p, "state", old ? link_state_name(old->status.state) : NULL,
                               link_state_name(now->state));
    if (now->cause != LINK_CAUSE_NONE)
        fields = arena_printf(&p->arena, "%s,%s", fields,
                              field(p, "cause", NULL, link_cause_text(now, &p->arena)));
    plan_change_fields(p, "update", DOCUMENT_TOPIC, topic, slice_str(fields));
}

void link_put_status(struct plan *p, const struct view_topic *t, struct link_status status)
{
    struct topic_link now = *t->link;
    now.status = status;
    now.changed_ms = p->r->now_ms;
    link_put(p, &t->id, &now);
    link_tell_state(p, t->name, t->link, &status);
}

/* --- documents --- */

static void forget(struct plan *p, enum meta_key key, struct slice link)
{
    struct row r = link_meta_row(key, link, SLICE_NULL, &p->arena);
    facts_delete_any(&p->facts, &r);
}

static void release_topic(struct plan *p, int index, const struct view_topic *t,
                          const char *pointer)
{
    struct topic_link now = *t->link;
    struct slice name = view_topic_name(t);
    if (now.status.state != LINK_PROMOTED && now.status.state != LINK_REVERTED) {
        plan_violation(p, index, VIOLATION_LINK_IN_USE, pointer,
                       "the topic %.*s is %s and needs the link: %s", SLICE_FMT(name),
                       link_state_name(now.status.state),
                       t->kept_until_ms ? "it can still be undeleted, so delete it with --now first"
                                        : "promote it (writ link promote) or delete it first");
        return;
    }
    plan_impact(p, IMPACT_LINK_RELEASED, DOCUMENT_TOPIC, name, -1, "%s",
                now.status.state == LINK_PROMOTED
                    ? "it can no longer be reverted, and writes at the source are not reported"
                    : "it was reverted, and stays closed to writers until it is deleted");
    now.link = SLICE_LIT("");
    link_put(p, &t->id, &now);
}

/* Releases the topics that `now` does not select, or all if it is NULL. Are any left? */
static bool release_topics(struct plan *p, int index, struct slice link,
                           const struct link_document *now)
{
    bool has_topics = false;
    for (size_t i = 0; i < p->v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        if (!link_has_topic(link, t) ||
            (plan_goes(p, DOCUMENT_TOPIC, t->name) && !soft_delete_time(p, t->name)))
            continue;
        if (now && link_selects_topic(now, view_topic_name(t)))
            has_topics = true;
        else if (now && link_excludes(now, view_topic_name(t)))
            release_topic(p, index, t, "/exclude");
        else
            release_topic(p, index, t, now ? "/topics" : "");
    }
    struct name_list skipped = link_skipped(p->v, link, &p->arena);
    for (size_t i = 0; i < skipped.n; i++) {
        struct row r = link_skip_row(link, skipped.item[i], &p->arena);
        if (!now || !link_selects_topic(now, skipped.item[i]))
            facts_delete_any(&p->facts, &r);
    }
    return has_topics;
}

static bool is_site_link(const struct document *d)
{
    return d->kind == DOCUMENT_LINK && d->link.source.kind == LINK_KIND_WRIT;
}

static void check_site_link(struct plan *p, int index, const struct document *d,
                            const struct view_document *old)
{
    const struct view_document *other = view_site_link(p->v);
    if (old && is_site_link(old->document) != is_site_link(d))
        plan_violation(p, index, VIOLATION_LINK_KIND, "/source/kind",
                       "the kind of a source cannot change; delete the Link first");
    else if (is_site_link(d) &&
             (!mark_once(&p->has_site_link) ||
              (other && other != old && !plan_goes(p, DOCUMENT_LINK, other->name))))
        plan_violation(p, index, VIOLATION_LIMIT_LINKS, "/source/kind",
                       "a cluster can have only one Link of the kind writ");
    else if (is_site_link(d) && !old && p->v->site.status.role == SITE_PRIMARY)
        plan_impact(p, IMPACT_LINK_IDLE, DOCUMENT_LINK, d->name, -1,
                    "this cluster is a primary, so it copies nothing before a switchover; only a "
                    "new cluster can start as a standby (writ init --standby)");
}

void plan_link(struct plan *p, int index, const struct document *d)
{
    const struct view_document *old = view_document_by_name(p->v, DOCUMENT_LINK, d->name);
    const struct link_source *source = &d->link.source;
    if (!plan_owner(p, index, SLICE_NULL))
        return;
    if (viewer_sees_document(plan_viewer(p), d) == VISIBLE_NOT) {
        plan_violation(p, index, VIOLATION_ACCESS_DENIED, "", "only an administrator may do this");
        return;
    }
    if (!old && plan_count(p, DOCUMENT_LINK) > LINKS_MAX)
        plan_violation(p, index, VIOLATION_LIMIT_LINKS, "", "more than %d links", LINKS_MAX);
    check_site_link(p, index, d, old);
    link_rules_plan(p, old ? &old->document->link : NULL, &d->link);
    /* A new Link adopts the topics and the cluster ID that a standby has copied under its name. */
    bool has_topics = is_site_link(d)
                          ? old && (p->v->site.copied_version > 0 || p->v->site.status.has_yielded)
                          : release_topics(p, index, d->name, &d->link);
    link_tell_start(p, old ? &old->document->link : NULL, &d->link);
    if (old && link_sources_are_equal(&old->document->link.source, source))
        return;
    /* Otherwise a change of the document would send the secret to another server. */
    forget(p, META_KEY_LINK_SECRET, d->name);
    if (!has_topics)
        forget(p, is_site_link(d) ? META_KEY_LINK_PARTNER : META_KEY_LINK_SOURCE, d->name);
    link_tell_login(p, old != NULL, &d->link);
}

void plan_link_delete(struct plan *p, int index, struct slice name)
{
    if (!plan_owner(p, index, SLICE_NULL))
        return;
    const struct view_document *site = view_site_link(p->v);
    enum site_role role = p->v->site.status.role;
    bool is_from_kafka = !site || !slice_eq(site->name, name);
    forget(p, META_KEY_LINK_SECRET, name);
    link_rules_release(p, name);
    if (is_from_kafka && site_role_has_other_primary(role))
        return; /* its topics are the primary's */
    if (is_from_kafka)
        (void)release_topics(p, index, name, NULL);
    else if (role == SITE_STANDBY)
        plan_impact(p, IMPACT_LINK_RELEASED, DOCUMENT_LINK, name, -1,
                    "this site stays a standby, and copies nothing until it has a Link again");
    else if (role != SITE_PRIMARY && role != SITE_DEPOSED)
        plan_violation(p, index, VIOLATION_LINK_IN_USE, "",
                       "a switchover or a failover is in progress");
    forget(p, link_pin_key(p->v, name), name);
}

/* --- other changes of linked topics --- */

bool link_will_copy(const struct view *v, struct slice topic)
{
    const struct view_topic *t = view_topic_live(v, topic);
    if (t && t->link)
        return link_copies(t->link);
    size_t first = 0, n = view_documents_of(v, DOCUMENT_LINK, &first);
    for (size_t i = first; i < first + n; i++) {
        const struct document *d = view_document_at(v, i)->document;
        if (!is_site_link(d) && link_selects_topic(&d->link, topic))
            return true;
    }
    return false;
}

void link_topic_deleted(struct plan *p, const struct view_topic *t)
{
    if (!t->link || !t->link->link.n || !plan_has(p, DOCUMENT_LINK, t->link->link))
        return;
    struct row r = link_skip_row(t->link->link, t->name, &p->arena);
    facts_put_any(&p->facts, &r);
    plan_impact(p, IMPACT_LINK_SKIPPED, DOCUMENT_TOPIC, t->name, -1,
                "it is not deleted at the source, and is copied again only after: writ link resync "
                "%.*s --topic %.*s",
                SLICE_FMT(t->link->link), SLICE_FMT(t->name));
}

void link_topic_removed(struct plan *p, const struct view_topic *t)
{
    if (!t->link)
        return;
    struct row r = link_topic_row(&t->id, t->link, plan_level(p), &p->arena);
    facts_delete(&p->facts, &r, t->link->version);
    for (int32_t i = 0; i < t->link->partitions_n; i++) {
        r = link_partition_row(&t->id, i, &t->link->partition[i], plan_level(p), &p->arena);
        facts_delete_any(&p->facts, &r);
    }
}

void link_history_changed(struct plan *p, const struct view_topic *t, int32_t partition,
                          int64_t offset)
{
    struct partition_link row = link_partition(t->link, partition);
    struct topic_link now = *t->link;
    bool loses_copies = now.status.state >= LINK_PROMOTED && offset < row.end_offset;
    if (!loses_copies && now.status.state != LINK_SEALED)
        return;
    row.version++; /* a promotion that has read the previous end must read it again */
    row.end_offset = loses_copies ? offset : row.end_offset;
    struct row r = link_partition_row(&t->id, partition, &row, plan_level(p), &p->arena);
    facts_put_any(&p->facts, &r);
    if (!loses_copies || !marks_add(&p->marks, MARK_LINK_FORCED, t->name))
        return;
    if (now.status.state == LINK_REVERTING)
        now.status.state = LINK_PROMOTED;
    now.status.is_forced = true; /* the source has other records from there on */
    link_put(p, &t->id, &now);
}

void link_check_contract(struct plan *p, int index, const struct contract *k,
                         const struct view_topic *old)
{
    if (!old || !old->link || p->r->kind == REQUEST_LINK)
        return;
    if (k->partitions > old->partitions_n && link_forbids_writes(old->link))
        plan_violation(p, index, VIOLATION_TOPIC_LINKED, "/partitions", FOLLOWS_SOURCE,
                       SLICE_FMT(old->name), "partition count");
    else if (k->partitions > old->partitions_n && old->link->link.n)
        plan_impact(p, IMPACT_LINK_PARTITIONS, DOCUMENT_TOPIC, k->name, -1,
                    "a revert needs the same number of partitions at the source");
    if (!link_suspends_retention(old->link))
        return;
    if (k->retention.time_ms != old->retention_ms ||
        k->retention.size_bytes != old->retention_bytes || k->retention.cleanup != old->cleanup)
        plan_impact(p, IMPACT_LINK_RETENTION, DOCUMENT_TOPIC, k->name, -1,
                    "until the promotion, records expire when they do at the source, and this "
                    "retention applies afterwards; a change of compaction applies at once");
}

void link_tell_unvalidated(struct plan *p, const struct view_topic *t)
{
    if (t && t->link && t->link->status.state < LINK_PROMOTED)
        plan_impact(p, IMPACT_LINK_CONTRACT, DOCUMENT_TOPIC, t->name, -1,
                    "copied records are not validated: the contract applies to those written after "
                    "the promotion%s",
                    t->contract ? "" : "; the topic's settings no longer follow the source");
}

bool link_allows_change(struct plan *p, const struct view_topic *t, const char *what)
{
    if (!link_forbids_writes(t->link))
        return true;
    outcome_set(p->out, ERR_DENIED, "topic.governed", FOLLOWS_SOURCE, SLICE_FMT(t->name), what);
    return false;
}
