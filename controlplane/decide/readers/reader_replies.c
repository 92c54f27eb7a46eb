/* Checks the `replies` of Producers: those that a request declares, and the stored ones whose
 * topics or permissions it changes. Their fields in values are guarded as declared reads. */
#include "decide/readers/plan_readers.h"

#include "access/rules.h"
#include "base/codec.h"
#include "catalogue/replies/relation_access.h"
#include "decide/plan_caller.h"
#include "policy/masks/personal.h"
#include "policy/name_list.h"
#include "policy/replies/reply_fields.h"

/* A topic before or after the request. */
struct topic_terms {
    struct reply_schemas schemas; /* the key's is a reference */
    bool has_schemas;             /* false: they are invalid, which is reported elsewhere */
    struct view_mask *mask;       /* NULL: it hides nothing */
    struct slice owner;
    int64_t retention_ms;       /* -1: unlimited */
    int64_t compacted_after_ms; /* -1: never */
};

/* One topic of one reply. */
struct reply_check {
    struct plan *p;
    const struct reader_access *after;
    struct arena arena; /* reset for each topic */
    int index;          /* of the Producer in the request, or -1 */
    const struct producer *was, *service;
    const struct reply *old, *reply; /* `old` is NULL if the relation is new */
    size_t at;                       /* for reply_topic_at */
    struct slice topic;
};

/* `rd` replaces the stored topic `t`. One of them may be NULL. */
static struct topic_terms state_open(struct reply_check *c, const struct view_topic *t,
                                     const struct request_document *rd)
{
    const struct document *stored = t && t->contract ? view_topic_document(t, &c->arena) : NULL;
    const struct document *d = rd ? rd->document : stored;
    struct topic_terms s = {.has_schemas = true};
    if (!d) {
        s.owner = view_topic_team(c->p->v, t);
        s.retention_ms = t->cleanup == CLEANUP_COMPACT ? -1 : t->retention_ms;
        s.compacted_after_ms = t->cleanup == CLEANUP_DELETE ? -1 : t->compaction.min_lag_ms;
        return s;
    }
    const struct contract *k = &d->topic;
    struct document_errors reported = {0};
    s.schemas = (struct reply_schemas){.contract = k, .value = rd ? rd->schema : NULL};
    if (!s.schemas.value && k->value.format != SCHEMA_BYTES)
        s.has_schemas = stored && slice_eq(stored->topic.value.schema_text, k->value.schema_text) &&
                        view_topic_schema(t, &s.schemas.value);
    s.has_schemas &= document_compile_key(d, &s.schemas.key, &reported) == 0;
    s.has_schemas &= !stored || stored->topic.value.format == k->value.format;
    document_errors_free(&reported);
    if (s.has_schemas && contract_masks(k))
        s.mask =
            rd ? view_mask_proposed(c->p->v, t, k, s.schemas.value) : view_mask_open(c->p->v, t);
    s.owner = k->team;
    s.retention_ms = k->retention.cleanup == CLEANUP_COMPACT ? -1 : k->retention.time_ms;
    s.compacted_after_ms = k->retention.cleanup == CLEANUP_DELETE ? -1
                           : k->compaction.min_lag_ms > 0         ? k->compaction.min_lag_ms
                                                                  : 0;
    return s;
}

static void state_close(struct topic_terms *s)
{
    schema_unref(s->schemas.key);
    view_mask_close(s->mask);
}

/* ---- What can be wrong. Each returns a clause, or NULL. ---- */

static const char *retention_problem(struct reply_check *c, const struct topic_terms *s)
{
    char kept[TIME_TEXT_SIZE], within[TIME_TEXT_SIZE];
    if (s->retention_ms < 0 || s->retention_ms > c->reply->within_ms)
        return NULL;
    duration_text(s->retention_ms, kept);
    duration_text(c->reply->within_ms, within);
    return arena_printf(&c->arena,
                        "the retention of %.*s is %s, and must be longer than within (%s), or %s",
                        SLICE_FMT(c->topic), kept, within,
                        c->at == 0 ? "records expire before they are due"
                                   : "replies expire while they still count");
}

static const char *id_problem(struct reply_check *c, const struct topic_terms *s,
                              enum reply_id_fit wanted)
{
    struct slice id = reply_topic_at(c->reply, c->at).id;
    const char *why = NULL;
    if (!s->has_schemas || reply_id_check(id, &s->schemas, &c->arena, &why) != wanted)
        return NULL;
    return arena_printf(&c->arena, "%.*s of %.*s: %s", SLICE_FMT(id), SLICE_FMT(c->topic), why);
}

static const char *when_problem(struct reply_check *c, const struct topic_terms *s,
                                struct document_errors *warnings)
{
    return s->has_schemas && c->at == 0 && c->reply->when.n > 0
               ? reply_when_problem(c->reply->when, &s->schemas, &c->arena, warnings)
               : NULL;
}

static const char *clearance_problem(struct reply_check *c, const struct reader_access *access,
                                     const struct topic_terms *s)
{
    const char *team = arena_printf(&c->arena, "team:%.*s", SLICE_FMT(c->service->team));
    const struct access_question q = {.principal = slice_str(team),
                                      .name = c->topic,
                                      .rules = access->rules,
                                      .view = access->view};
    struct access_answer clearance = {.allowed = true};
    if (s->mask && access->rules)
        access_decide_clearance(&q, &clearance);
    struct slice hidden =
        clearance.allowed ? SLICE_NULL : relation_hidden_place(c->reply, c->at, s->mask, &c->arena);
    return hidden.n == 0
               ? NULL
               : arena_printf(&c->arena,
                              "%.*s of %.*s is masked, which needs a Grant with personal: "
                              "true for team:%.*s",
                              SLICE_FMT(hidden), SLICE_FMT(c->topic), SLICE_FMT(c->service->team));
}

/* ---- A declaration ---- */

/* `field` NULL: the one that names the topic. */
static void reject(struct reply_check *c, enum plan_code code, const char *field, const char *why)
{
    if (!why)
        return;
    if (!field)
        field = c->at == 0 ? "to" : arena_printf(&c->arena, "with/%zu", c->at - 1);
    plan_violation(
        c->p, c->index, code,
        arena_printf(&c->arena, "/replies/%td/%s", c->reply - c->service->replies.item, field),
        "%s", why);
}

static void warn(struct reply_check *c, const char *why)
{
    if (why)
        plan_impact(c->p, WARNING_REPLIES_DOUBTFUL, DOCUMENT_PRODUCER, c->service->name, -1,
                    "replies to %.*s: %s", SLICE_FMT(c->reply->to), why);
}

static struct access_answer caller_reads(struct reply_check *c)
{
    struct access_question q = plan_viewer(c->p)->caller;
    struct access_answer answer = {.allowed = true};
    q.need = (struct access_need){ACCESS_READ, ACCESS_TOPIC};
    q.name = c->topic;
    if (plan_token_team(c->p).n) /* it reads nothing itself, but applies its team's Producers */
        q.bounds = NULL;
    if (q.rules && !plan_by_administrator(c->p))
        access_decide(&q, &answer);
    return answer;
}

/* A team can write any name into `principals`. So such a name counts only if it is the team's own
 * login, if the caller may read the topic too, or if this request gives it the permission, which
 * the topic's team approves. */
static bool has_own_reader(struct reply_check *c, bool may_caller_read)
{
    const struct reader_access *before = readers_access(c->p);
    for (size_t i = 0; i < c->service->principals.n; i++) {
        struct slice who = c->service->principals.item[i];
        if (relation_principal_reads(c->after, c->service, who, c->topic) &&
            (may_caller_read || (c->old && name_list_has(c->was->principals, who)) ||
             slice_eq(access_login_team(before->rules, who), c->service->team) ||
             !reader_may_read(before, who, c->topic, SLICE_NULL)))
            return true;
    }
    return false;
}

static const char *permission_problem(struct reply_check *c)
{
    struct slice team = c->service->team, owner = readers_owner(c->p, c->topic);
    struct access_answer caller = caller_reads(c);
    if (!c->old && !caller.allowed && caller.why == ACCESS_BY_GRANT)
        return arena_printf(&c->arena, "you are denied the permission to read %.*s",
                            SLICE_FMT(c->topic));
    if (relation_team_reads(c->after, c->service, c->topic, owner) ||
        has_own_reader(c, caller.allowed))
        return NULL;
    return arena_printf(&c->arena,
                        "the team %.*s may not read %.*s%s: get a Grant for team:%.*s (writ access "
                        "request), or, if one of "
                        "the service's principals has one, let someone who may read it apply this",
                        SLICE_FMT(team), SLICE_FMT(c->topic),
                        plan_shows_topic(c->p, c->topic) ? "" : ", or there is no such topic",
                        SLICE_FMT(team));
}

/* A Grant that is not approved yet must not reveal a topic, except to its approver. */
static bool may_know(struct reply_check *c)
{
    struct plan *p = c->p;
    const struct consent *approval = &p->r->consent;
    return plan_shows_topic(p, c->topic) ||
           (approval->change != 0 &&
            (approval->may_all ||
             plan_is_member(p, readers_owner(p, c->topic), approval->principal))) ||
           (plan_is_member(p, c->service->team, p->r->principal) &&
            relation_may_read(readers_access(p), c->service, c->topic, SLICE_NULL));
}

static void warn_of_reply_topic(struct reply_check *c, const struct topic_terms *s)
{
    if (s->compacted_after_ms >= 0 && s->compacted_after_ms <= c->reply->within_ms)
        warn(c, arena_printf(&c->arena,
                             "%.*s is compacted, so a reply can be removed unseen, and its record "
                             "counts as unknown; a compaction.min_lag above within avoids that",
                             SLICE_FMT(c->topic)));
    if (s->schemas.contract && !slice_eq(s->owner, c->service->team) &&
        !access_patterns_fit(&c->service->topics, c->topic))
        warn(c, arena_printf(
                    &c->arena,
                    "%.*s is not among the service's topics, so another must write the replies",
                    SLICE_FMT(c->topic)));
}

static void check_new_topic(struct reply_check *c, const struct topic_terms *s)
{
    struct document_errors warnings = {0};
    bool has_own_id = c->at > 0 && c->reply->with.item[c->at - 1].id.n > 0;
    const char *id = id_problem(c, s, REPLY_ID_WRONG);
    reject(c, VIOLATION_VALUE_INVALID,
           has_own_id ? arena_printf(&c->arena, "with/%zu/id", c->at - 1) : "id", id);
    reject(c, VIOLATION_RULE_INVALID, "when", when_problem(c, s, &warnings));
    reject(c, VIOLATION_VALUE_INVALID, "within", retention_problem(c, s));
    reject(c, VIOLATION_ACCESS_DENIED, NULL, clearance_problem(c, c->after, s));
    warn(c, id ? NULL : id_problem(c, s, REPLY_ID_UNDECLARED));
    for (size_t i = 0; i < warnings.n; i++) /* after the name of the rule */
        warn(c, strchr(warnings.item[i].detail, '#') + 1);
    document_errors_free(&warnings);
    if (c->at > 0)
        warn_of_reply_topic(c, s);
}

static void check_declared(struct reply_check *c)
{
    struct plan *p = c->p;
    const struct view_topic *t = view_topic_live(p->v, c->topic);
    const struct request_document *rd = plan_document(p, DOCUMENT_TOPIC, c->topic);
    bool exists = plan_has(p, DOCUMENT_TOPIC, c->topic);
    const char *denial = exists || !plan_shows_topic(p, c->topic) ? permission_problem(c) : NULL;
    reject(c, VIOLATION_ACCESS_DENIED, NULL, denial);
    if (denial || !may_know(c) || (!exists && p->c->topics_may_exist))
        return;
    if (!exists) {
        reject(c, VIOLATION_REFERENCE_TOPIC_UNKNOWN, NULL,
               arena_printf(&c->arena, "there is no topic %.*s", SLICE_FMT(c->topic)));
    } else if (!rd && relation_topic_obstacle(t)) {
        reject(c, VIOLATION_VALUE_INVALID, NULL,
               arena_printf(&c->arena, "%.*s %s", SLICE_FMT(c->topic), relation_topic_obstacle(t)));
    } else {
        struct topic_terms s = state_open(c, t, rd);
        check_new_topic(c, &s);
        state_close(&s);
    }
}

/* ---- A stored relation ---- */

static void report_stopped(struct reply_check *c, const char *why)
{
    if (why)
        plan_impact(c->p, IMPACT_REPLIES_STOPPED, DOCUMENT_TOPIC, c->topic, -1,
                    "the replies of %.*s are no longer checked: %s", SLICE_FMT(c->service->name),
                    why);
}

static void guard(struct reply_check *c, const struct request_document *rd, const char *pointer,
                  const char *before, const char *after)
{
    if (after && !before)
        readers_guard(c->p, (int)(rd - c->p->apply->documents), pointer,
                      &(struct protected_reader){.service = c->was, .topic = c->topic},
                      arena_printf(&c->arena, "declares replies, but %s", after));
}

static void guard_contract(struct reply_check *c, const struct request_document *rd,
                           const struct topic_terms *was, const struct topic_terms *now)
{
    const char *id = id_problem(c, was, REPLY_ID_WRONG), *when = when_problem(c, now, NULL);
    bool is_in_value = reply_topic_at(c->reply, c->at).id.p[0] == '/';
    guard(c, rd, "/retention/time", retention_problem(c, was), retention_problem(c, now));
    if (!is_in_value || id_problem(c, was, REPLY_ID_UNDECLARED))
        guard(c, rd, is_in_value ? "/value/schema" : "/key/schema", id,
              id_problem(c, now, REPLY_ID_WRONG));
    if (when)
        guard(c, rd, "/value/schema", when_problem(c, was, NULL),
              arena_printf(&c->arena, "its when no longer compiles: %s", when));
    if (c->at > 0 && was->compacted_after_ms < 0 && now->compacted_after_ms >= 0)
        plan_impact(
            c->p, WARNING_REPLIES_DOUBTFUL, DOCUMENT_TOPIC, c->topic, -1,
            "compaction can remove a reply of %.*s unseen, and its record counts as unknown",
            SLICE_FMT(c->service->name));
}

static void check_stored(struct reply_check *c)
{
    struct plan *p = c->p;
    const struct view_topic *t = view_topic_live(p->v, c->topic);
    const struct request_document *rd = plan_document(p, DOCUMENT_TOPIC, c->topic);
    if (!t || plan_goes(p, DOCUMENT_TOPIC, c->topic)) /* readers_check_delete guards that */
        return;
    bool could = relation_may_read(readers_access(p), c->was, c->topic, view_topic_team(p->v, t));
    bool can = relation_may_read(c->after, c->service, c->topic, readers_owner(p, c->topic));
    bool waits_longer = c->reply->within_ms > c->old->within_ms;
    if (can && c->index >= 0)
        reject(c, VIOLATION_ACCESS_DENIED, NULL, permission_problem(c));
    if (could && !can)
        report_stopped(c, arena_printf(&c->arena, "the team %.*s may no longer read it",
                                       SLICE_FMT(c->service->team)));
    if (!could || !(rd || waits_longer || contract_masks(t->contract)))
        return;
    struct topic_terms was = state_open(c, t, NULL), now = state_open(c, t, rd);
    if (waits_longer && may_know(c))
        reject(c, VIOLATION_VALUE_INVALID, "within", retention_problem(c, &now));
    if (rd)
        guard_contract(c, rd, &was, &now);
    if (can && !clearance_problem(c, readers_access(p), &was))
        report_stopped(c, clearance_problem(c, c->after, &now));
    state_close(&was);
    state_close(&now);
}

/* ---- Services ---- */

static const struct reply *find_same(const struct producer *service, const struct reply *r)
{
    for (size_t i = 0; service && i < service->replies.n; i++)
        if (reply_is_same(&service->replies.item[i], r))
            return &service->replies.item[i];
    return NULL;
}

static void report_replaced(struct plan *p, const struct producer *was, const struct producer *now)
{
    for (size_t i = 0; was && i < was->replies.n; i++) {
        const struct reply *r = &was->replies.item[i];
        bool has_successor = false;
        if (find_same(now, r))
            continue;
        for (size_t k = 0; k < now->replies.n; k++)
            has_successor |=
                slice_eq(now->replies.item[k].to, r->to) && !find_same(was, &now->replies.item[k]);
        if (plan_shows_topic(p, r->to) || plan_is_member(p, was->team, p->r->principal))
            plan_impact(
                p, has_successor ? IMPACT_REPLIES_RESTARTED : IMPACT_REPLIES_STOPPED,
                DOCUMENT_PRODUCER, now->name, -1,
                "the check of its replies to %.*s %s, and its overdue records leave the list",
                SLICE_FMT(r->to), has_successor ? "begins again with new records" : "ends");
    }
}

static void check_service(struct reply_check *c)
{
    bool keeps_team = c->was && slice_eq(c->was->team, c->service->team), declares = false;
    for (size_t i = 0; i < c->service->replies.n; i++) {
        c->reply = &c->service->replies.item[i];
        c->old = c->was == c->service ? c->reply : keeps_team ? find_same(c->was, c->reply) : NULL;
        declares |= !c->old;
        for (c->at = 0; c->at <= c->reply->with.n; c->at++) {
            c->topic = reply_topic_at(c->reply, c->at).topic;
            if (c->old)
                check_stored(c);
            else if (work_spend(c->p->work, (uint64_t)10 * WORK_CHECK))
                check_declared(c);
            arena_reset(&c->arena);
        }
    }
    if (declares && c->service->groups.n == 0)
        plan_impact(c->p, WARNING_REPLIES_DOUBTFUL, DOCUMENT_PRODUCER, c->service->name, -1,
                    "it has replies but no groups, so the cause of an overdue record is not known");
}

bool readers_have_replies(struct plan *p)
{
    size_t from, n = view_documents_of(p->v, DOCUMENT_PRODUCER, &from);
    for (size_t i = 0; i < p->apply->documents_n; i++) {
        const struct document *d = p->apply->documents[i].document;
        if (d->kind == DOCUMENT_PRODUCER && d->producer.replies.n > 0)
            return true;
    }
    for (size_t i = from; i < from + n; i++)
        if (view_document_at(p->v, i)->document->producer.replies.n > 0)
            return true;
    return false;
}

void readers_check_replies(struct plan *p, const struct reader_access *after)
{
    struct reply_check c = {.p = p, .after = after};
    for (c.index = 0; (size_t)c.index < p->apply->documents_n; c.index++) {
        const struct document *d = p->apply->documents[c.index].document;
        if (d->kind != DOCUMENT_PRODUCER)
            continue;
        const struct view_document *old = view_document_by_name(p->v, d->kind, d->name);
        c.was = old ? &old->document->producer : NULL;
        c.service = &d->producer;
        check_service(&c);
        report_replaced(p, c.was, c.service);
    }
    size_t from, n = view_documents_of(p->v, DOCUMENT_PRODUCER, &from);
    c.index = -1;
    for (size_t i = from; i < from + n; i++) {
        c.was = c.service = &view_document_at(p->v, i)->document->producer;
        if (c.was->replies.n > 0 && !plan_document(p, DOCUMENT_PRODUCER, c.was->name) &&
            !plan_goes(p, DOCUMENT_PRODUCER, c.was->name))
            check_service(&c);
    }
    arena_free(&c.arena);
}
