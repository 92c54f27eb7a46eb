/* Decides a set of documents incrementally. */
#include "base/check.h"
#include "base/codec.h"
#include "catalogue/access/team_names.h"
#include "catalogue/links/link_scope.h"
#include "catalogue/schemas/subject.h"
#include "decide/access/approval.h"
#include "decide/access/plan_team_policies.h"
#include "decide/decisions.h"
#include "decide/links/plan_link.h"
#include "decide/plan_caller.h"
#include "decide/plan_rules.h"
#include "decide/plan_steps.h"
#include "decide/plan_waiting.h"
#include "decide/reserved_names.h"
#include "decide/standby/standby.h"
#include "decide/webhooks/decide_webhook.h"
#include "policy/name_list.h"

static void index_documents(struct plan *p)
{
    for (size_t i = 0; i < p->apply->documents_n; i++) {
        const struct document *d = p->apply->documents[i].document;
        if (plan_document(p, d->kind, d->name)) {
            plan_violation(p, (int)i, VIOLATION_DOCUMENT_DUPLICATE, "/name",
                           "%s %.*s appears twice in the set", document_kind_name(d->kind),
                           SLICE_FMT(d->name));
            continue;
        }
        uint8_t *key = arena_alloc(&p->arena, d->name.n + 1);
        key[0] = (uint8_t)d->kind;
        memcpy(key + 1, d->name.p, d->name.n);
        map_put(&p->documents, slice_of(key, d->name.n + 1), &p->apply->documents[i]);
    }
}

static bool pruned(struct plan *p, enum document_kind kind, struct slice name)
{
    return slice_starts(name, p->apply->prune_scope) && !plan_document(p, kind, name) &&
           (!p->apply->is_abridged || waiting_deletes(p, kind, name)) &&
           !view_following_owner(p->v, kind, name) && !plan_prune_skips(p, kind, name);
}

/* The next topic in the prune scope, in name order; NULL at the end. */
static const struct view_topic *next_in_scope(const struct plan *p, size_t *i)
{
    const struct view_topic *t = *i < p->v->topics_n ? view_topic_at(p->v, (*i)++) : NULL;
    return t && slice_starts(t->name, p->apply->prune_scope) ? t : NULL;
}

/* Marks for deletion everything in the prune scope that the documents do not name. */
static void mark_pruned(struct plan *p)
{
    size_t at = view_topic_find(p->v, p->apply->prune_scope);
    for (const struct view_topic *t; (t = next_in_scope(p, &at));)
        if (t->contract && pruned(p, DOCUMENT_TOPIC, t->name))
            plan_mark_gone(p, DOCUMENT_TOPIC, t->name);
    for (size_t i = 0; i < p->v->documents_n; i++) {
        const struct view_document *d = view_document_at(p->v, i);
        if (pruned(p, d->kind, d->name) &&
            (d->kind != DOCUMENT_LINK || !plan_keeps_site_link(p, d)))
            plan_mark_gone(p, d->kind, d->name);
    }
}

/* Collects the policies as they will be after this request. Its contracts are validated against
 * these. */
static void lay_policies(struct plan *p)
{
    size_t cap = p->v->policies_n + p->apply->documents_n + 1, n = 0;
    const struct policy **list = arena_zalloc(&p->arena, cap, sizeof(void *));
    for (size_t i = 0; i < p->v->policies_n; i++) {
        struct slice name = p->v->policy[i]->name;
        if (!plan_document(p, DOCUMENT_POLICY, name) && !plan_goes(p, DOCUMENT_POLICY, name))
            list[n++] = p->v->policy[i];
    }
    for (size_t i = 0; i < p->apply->documents_n; i++)
        if (p->apply->documents[i].document->kind == DOCUMENT_POLICY)
            list[n++] = &p->apply->documents[i].document->policy;
    plan_set_policies(p, list, n);
    team_policies_follow_owners(p);
}

static uint64_t version_of(struct plan *p, const struct document *d)
{
    if (d->kind == DOCUMENT_TOPIC) {
        const struct view_topic *t = view_topic_live(p->v, d->name);
        return t ? t->version : 0;
    }
    const struct view_document *v = view_document_by_name(p->v, d->kind, d->name);
    return v ? v->version : 0;
}

static bool limits_hold(struct plan *p)
{
    const struct request *r = p->r;
    if (p->apply->documents_n > CATALOGUE_DOCUMENTS_MAX) {
        outcome_set(p->out, ERR_LIMIT, "documents.too-many", "%zu documents, more than %d",
                    p->apply->documents_n, CATALOGUE_DOCUMENTS_MAX);
        return false;
    }
    if (p->apply->prune && p->apply->prune_scope.n == 0 && !plan_by_developer(p)) {
        outcome_set(p->out, ERR_INVALID, "scope.missing",
                    "prune needs a scope: the prefix of the names that may be removed");
        return false;
    }
    if (r->if_resource_version && p->apply->documents_n != 1) {
        outcome_set(p->out, ERR_INVALID, "if-match.several",
                    "a condition on one resource requires exactly one document");
        return false;
    }
    uint64_t version =
        p->apply->documents_n == 1 ? version_of(p, p->apply->documents[0].document) : 0;
    if (p->apply->made_of && p->apply->made_of != version) {
        outcome_set(p->out, ERR_CONFLICT, "subject.moved",
                    "the contract changed while its schema was being replaced: try again");
        return false;
    }
    return p->apply->documents_n != 1 || plan_condition(p, version);
}

static void plan_link_document(struct plan *p, int index, const struct document *d)
{
    const struct view_document *old = view_document_by_name(p->v, d->kind, d->name);
    if (plan_skips_link(p, index, d) || !plan_put_document(p, d))
        return;
    plan_link(p, index, d);
    approval_note(p, old ? old->document : NULL, d);
}

static void plan_one(struct plan *p, size_t i)
{
    const struct request_document *d = &p->apply->documents[i];
    if (plan_document(p, d->document->kind, d->document->name) != d)
        return; /* a duplicate, already reported as a violation */
    switch (d->document->kind) {
    case DOCUMENT_TEAM:
        plan_team(p, (int)i, d->document);
        break;
    case DOCUMENT_POLICY:
        plan_policy(p, (int)i, d->document);
        break;
    case DOCUMENT_PRODUCER:
        plan_producer(p, (int)i, d->document);
        break;
    case DOCUMENT_GRANT:
    case DOCUMENT_QUOTA:
        plan_grant(p, (int)i, d->document);
        break;
    case DOCUMENT_WEBHOOK:
        plan_webhook(p, (int)i, d->document);
        break;
    case DOCUMENT_LINK:
        plan_link_document(p, (int)i, d->document);
        break;
    case DOCUMENT_KINDS:
        break;
    case DOCUMENT_TOPIC:
        if (quarantine_is_named(p, (int)i, d->document->name) ||
            reserved_name_is_in_document(p, (int)i, d->document->name) ||
            object_store_is_named(p, (int)i, d->document->name) ||
            ladder_is_named(p, (int)i, d->document->name))
            break;
        plan_topic(p, (int)i, d);
        plan_quarantine(p, (int)i, &d->document->topic);
        plan_objects(p, (int)i, &d->document->topic);
        plan_ladders(p, (int)i, &d->document->topic);
        plan_kept_records(p, (int)i, &d->document->topic);
        plan_listing(p, &d->document->topic);
        break;
    }
}

/* --- steps ---------------------------------------------------------------------------------------
 */

/* Each of these processes the next item of its kind and returns its cost, or 0 if none is left. An
 * item costs one unit of work, and one more for each WORK_UNIT_BYTES of the schemas that it may
 * read. */
enum { WORK_UNIT_BYTES = 16 << 10 };

static size_t cost_of_topic(const struct view_topic *t)
{
    return 1 + (t && t->contract ? leaf_of(t)->body->schema_text.n / WORK_UNIT_BYTES : 0);
}

static size_t cost_of_document(const struct plan *p, const struct document *d, bool is_changed)
{
    if (d->kind != DOCUMENT_TOPIC)
        return 1;
    size_t bytes = d->topic.value.schema_text.n + d->topic.key.schema_text.n;
    const struct view_topic named = {.name = d->name};
    for (int is_key = 0; is_changed && is_key < 2; is_key++) {
        const struct view_subject *s = view_topic_subject(p->v, &named, is_key);
        for (size_t i = s ? s->versions_n : 0; i-- > 0 && bytes < CATALOGUE_COMPARED_MAX_BYTES;)
            bytes += ((const struct leaf_schema *)s->version[i].schema)->text.n;
    }
    return cost_of_topic(view_topic_live(p->v, d->name)) + bytes / WORK_UNIT_BYTES;
}

/* An item resolves the Policies for its name several times, and is compared with each Webhook. */
static void spend_on_policies(struct plan *p)
{
    const size_t compared = 6 * p->policies_n + view_documents_of(p->v, DOCUMENT_WEBHOOK, NULL);
    (void)work_spend(p->work, compared * WORK_COMPARISON);
}

static size_t next_document(struct plan *p)
{
    if (p->at == p->apply->documents_n)
        return 0;
    size_t i = p->at++, changes = p->created + p->updated, wrong = p->out->violations.n;
    plan_one(p, i);
    spend_on_policies(p);
    if (p->created + p->updated > changes)
        plan_tell_deprecations(p, p->apply->documents[i].document);
    const char *denied = p->apply->documents[i].denied;
    if (denied && p->created + p->updated > changes && p->out->violations.n == wrong)
        plan_violation(p, (int)i, VIOLATION_ACCESS_DENIED, "", "%s", denied);
    return cost_of_document(p, p->apply->documents[i].document,
                            p->created + p->updated > changes || p->out->violations.n > wrong);
}

static struct name_list topics_of_rule(const struct document *d)
{
    if (d->kind == DOCUMENT_GRANT)
        return d->grant.topics;
    return d->kind == DOCUMENT_PRODUCER ? d->producer.topics : (struct name_list){0};
}

static size_t count_topics_under(struct plan *p, struct slice prefix)
{
    const char *after = arena_printf(&p->c->scratch, "%.*s\xff", SLICE_FMT(prefix));
    return view_topic_find(p->v, slice_str(after)) - view_topic_find(p->v, prefix);
}

/* The plan visits each topic under a new prefix of a Grant or Producer. Counting them takes two
 * searches, so an apply with too many is rejected in its first step. */
static void expect_matched_topics(struct plan *p)
{
    uint64_t matched = 0;
    for (size_t i = 0; i < p->apply->documents_n; i++) {
        const struct document *d = p->apply->documents[i].document;
        const struct name_list now = topics_of_rule(d);
        const struct view_document *old =
            now.n > 0 ? view_document_by_name(p->v, d->kind, d->name) : NULL;
        const struct name_list was = old ? topics_of_rule(old->document) : (struct name_list){0};
        for (size_t k = 0; k < now.n; k++) {
            const struct slice name = now.item[k];
            if (!pattern_is_prefix(name) || (k < was.n && slice_eq(was.item[k], name)))
                continue;
            if (!work_spend(p->work, (uint64_t)2 * WORK_LOOKUP + was.n * WORK_COMPARISON))
                return;
            matched += name_list_has(was, name) ? 0 : count_topics_under(p, pattern_stem(name));
        }
    }
    work_expect(p->work, matched * WORK_MATCHED_TOPIC);
}

/* Checks the existing topics under the prefix of each new or changed policy. p->at counts the pairs
 * of a policy and a topic. */
static size_t next_policy_topic(struct plan *p)
{
    const size_t topics_n = p->v->topics_n;
    if (p->at == p->moved_n * topics_n)
        return 0;
    const size_t moved = p->at / topics_n;
    const struct policy *policy = p->moved[moved];
    const size_t i =
        p->at % topics_n > 0 ? p->at % topics_n : view_topic_find(p->v, policy->prefix);
    const struct view_topic *t = i < topics_n ? view_topic_at(p->v, i) : NULL;
    if (!t || !slice_starts(t->name, policy->prefix)) {
        p->at = (moved + 1) * topics_n;
        return 1;
    }
    plan_policy_topic(p, policy, t);
    spend_on_policies(p);
    p->at = moved * topics_n + i + 1;
    return cost_of_topic(t);
}

static size_t next_pruned_topic(struct plan *p)
{
    const struct view_topic *t = p->apply->prune ? next_in_scope(p, &p->at) : NULL;
    if (t && plan_goes(p, DOCUMENT_TOPIC, t->name) && plan_may_prune(p, DOCUMENT_TOPIC, t->name))
        plan_topic_delete(p, -1, t, true);
    return t ? cost_of_topic(t) : 0;
}

static size_t next_pruned_document(struct plan *p)
{
    if (!p->apply->prune || p->at == p->v->documents_n)
        return 0;
    const struct view_document *d = view_document_at(p->v, p->at++);
    if (plan_goes(p, d->kind, d->name) && plan_may_prune(p, d->kind, d->name))
        plan_document_delete(p, -1, d);
    return 1;
}

static size_t next_rules_topic(struct plan *p)
{
    if (!p->policies_moved || p->at == p->v->topics_n)
        return 0;
    const struct view_topic *t = view_topic_at(p->v, p->at++);
    plan_rules_topic(p, t);
    return cost_of_topic(t);
}

static size_t (*const steps[])(struct plan *p) = {
    next_document, next_policy_topic, next_pruned_topic, next_pruned_document, next_rules_topic};
enum { STEPS_N = sizeof steps / sizeof *steps };

static bool begin_documents(struct plan *p)
{
    plan_set_action(p, "apply");
    if (!limits_hold(p))
        return false;
    index_documents(p);
    if (p->apply->prune)
        mark_pruned(p);
    lay_policies(p);
    return true;
}

bool decide_documents(struct plan *p, size_t work)
{
    if (!p->paused)
        expect_matched_topics(p);
    if (p->work->is_exceeded)
        return true;
    if (p->step == 0 && p->at == 0 && !begin_documents(p))
        return false;
    for (size_t spent = 0; spent < work;) {
        size_t cost = steps[p->step](p);
        spent += cost ? cost : 1;
        if (cost && work_step_is_over(p->work))
            return true;
        if (cost)
            continue;
        p->at = p->step == 1 && p->apply->prune ? view_topic_find(p->v, p->apply->prune_scope) : 0;
        if (++p->step == STEPS_N)
            return false;
    }
    return true;
}
