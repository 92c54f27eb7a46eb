#include "decide/access/owners.h"

#include "access/rules.h"
#include "catalogue/access/team_names.h"
#include "decide/access/access.h"
#include "decide/plan_caller.h"
#include "policy/name_list.h"
#include "policy/replies/reply_fields.h"

#include <stdlib.h>

const struct view_topic *owners_next_topic(const struct plan *p, const struct view *v,
                                           struct slice pattern, size_t *at)
{
    if (!work_spend(p->work, *at > 0 ? WORK_LOOKUP / 2 : 2 * WORK_LOOKUP))
        return NULL;
    size_t i = *at > 0 ? *at : view_topic_find(v, pattern_stem(pattern));
    const struct view_topic *t = i < v->topics_n ? view_topic_at(v, i) : NULL;
    *at = i + 1;
    return t && policy_grant_covers(pattern, t->name) ? t : NULL;
}

const struct team *owners_team_at(const struct view *v, struct slice pattern, size_t i)
{
    if (i == 0)
        return team_of_name(v, pattern_stem(pattern));
    return pattern_is_prefix(pattern) ? team_with_prefix(v, pattern_stem(pattern), i - 1) : NULL;
}

/* ---- names ---- */

bool owners_has_team(const struct plan *p, struct slice team)
{
    return plan_is_member(p, team, p->r->principal);
}

bool owners_has_principal(const struct plan *p, struct slice who)
{
    return slice_take(&who, "team:")
               ? owners_has_team(p, who)
               : owners_has_team(p, access_login_team(p->v->access, who)) ||
                     (slice_eq(who, p->r->principal) && plan_token_team(p).n == 0);
}

bool owners_has_names(const struct plan *p, struct name_list groups_or_ids)
{
    for (size_t i = 0; i < groups_or_ids.n; i++) {
        const struct team *t = owners_team_at(p->v, groups_or_ids.item[i], 0);
        if (!t)
            return false;
        for (size_t k = 1; t; t = owners_team_at(p->v, groups_or_ids.item[i], k++))
            if (!owners_has_team(p, t->name))
                return false;
    }
    return true;
}

static bool matches_other_topic(const struct plan *p, struct slice pattern)
{
    size_t at = 0;
    for (const struct view_topic *t; (t = owners_next_topic(p, p->v, pattern, &at));)
        if (!owners_has_team(p, view_topic_team(p->v, t)))
            return true;
    return false;
}

bool owners_has_topics(struct plan *p, struct slice pattern)
{
    return (owners_next_topic(p, p->v, pattern, &(size_t){0}) || prefix_is_own(p, pattern)) &&
           !matches_other_topic(p, pattern);
}

bool owners_reaches_other_prefix(struct plan *p, struct slice pattern)
{
    return pattern_is_prefix(pattern) && prefix_reaches_other_owner(p, pattern_stem(pattern));
}

static int compare_contract_names(const void *a, const void *b)
{
    return slice_cmp((*(const struct contract *const *)a)->name,
                     (*(const struct contract *const *)b)->name);
}

/* The index of the request's first contract whose name does not sort before the stem. */
static size_t find_brought(struct plan *p, struct slice stem)
{
    if (!p->contracts) {
        p->contracts = (const struct contract **)arena_zalloc(&p->arena, p->apply->documents_n + 1,
                                                              sizeof(struct contract *));
        for (size_t i = 0; i < p->apply->documents_n; i++)
            if (p->apply->documents[i].document->kind == DOCUMENT_TOPIC)
                p->contracts[p->contracts_n++] = &p->apply->documents[i].document->topic;
        qsort((void *)p->contracts, p->contracts_n, sizeof(struct contract *),
              compare_contract_names);
    }
    size_t from = 0, to = p->contracts_n;
    while (from < to) {
        size_t middle = from + (to - from) / 2;
        if (slice_cmp(p->contracts[middle]->name, stem) < 0)
            from = middle + 1;
        else
            to = middle;
    }
    return from;
}

static bool is_own_contract(const struct plan *p, const struct contract *k, struct slice team)
{
    return k && (slice_eq(k->team, team) || owners_has_team(p, k->team));
}

bool owners_brings_topic(struct plan *p, struct slice pattern, struct slice team)
{
    for (size_t i = find_brought(p, pattern_stem(pattern));
         i < p->contracts_n && policy_grant_covers(pattern, p->contracts[i]->name); i++)
        if (!work_spend(p->work, WORK_COMPARISON) || is_own_contract(p, p->contracts[i], team))
            return true;
    return false;
}

/* "shop*" would also match the topics that the team shop-payments creates later. */
static bool reaches_longer_team(const struct plan *p, struct slice prefix)
{
    const struct team *t;
    for (size_t i = 0; p->r->owner_checked && prefix.n && (t = team_with_prefix(p->v, prefix, i));
         i++) {
        const struct team *shorter = team_of_name(p->v, slice_of(t->name.p, t->name.n - 1));
        if (!owners_has_team(p, t->name) && shorter && owners_has_team(p, shorter->name))
            return true;
    }
    return false;
}

bool owners_has_future_topics(struct plan *p, struct slice pattern, struct slice team)
{
    size_t at = 0;
    const struct view_topic *t = owners_next_topic(p, p->v, pattern, &at);
    while (t && !is_own_contract(p, t->contract, team))
        t = owners_next_topic(p, p->v, pattern, &at);
    return (t || owners_brings_topic(p, pattern, team)) &&
           !reaches_longer_team(p, pattern_stem(pattern)) &&
           !prefix_reaches_other_owner(p, pattern_stem(pattern));
}

const char *owners_hidden_name(struct plan *p, struct slice pattern, const struct view_topic *t)
{
    if (!t || !pattern_is_prefix(pattern) || plan_shows_topic(p, t->name))
        return NULL;
    const struct slice team = view_topic_team(p->v, t);
    return arena_printf(&p->arena, "topics named %.*s %s%.*s", SLICE_FMT(pattern),
                        team.n ? "of the team " : "that no team owns", SLICE_FMT(team));
}

/* ---- Grants ---- */

bool grant_is_narrow(const struct grant *g)
{
    return g->topics.n + g->groups.n + g->transactional_ids.n > 0 && !g->cluster &&
           (g->role == ACCESS_ROLE_NONE || g->role == ACCESS_ROLE_OWNER ||
            g->role == ACCESS_ROLE_PRODUCER || g->role == ACCESS_ROLE_CONSUMER);
}

bool owners_grant_is_beyond_teams(struct plan *p, const struct grant *g)
{
    for (size_t i = 0; i < g->topics.n; i++)
        if (owners_next_topic(p, p->v, g->topics.item[i], &(size_t){0})
                ? g->deny && owners_reaches_other_prefix(p, g->topics.item[i])
                : g->deny || !prefix_is_own(p, g->topics.item[i]))
            return true;
    return (g->topics.n == 0 || g->deny) &&
           !(owners_has_names(p, g->groups) && owners_has_names(p, g->transactional_ids));
}

bool owners_has_grant(struct plan *p, const struct grant *g)
{
    for (size_t i = 0; i < g->topics.n; i++)
        if (matches_other_topic(p, g->topics.item[i]))
            return false;
    return grant_is_narrow(g) && !owners_grant_is_beyond_teams(p, g);
}

void owners_refuse_grant(struct plan *p, int index, const struct grant *g)
{
    if (grant_is_narrow(g))
        plan_violation(p, index, VIOLATION_OWNER_REQUIRED, "",
                       "the Grant %.*s covers resources that belong to no team of %.*s: only their "
                       "owners or an administrator may delete it",
                       SLICE_FMT(g->name), SLICE_FMT(p->r->principal));
    else
        plan_violation(p, index, VIOLATION_OWNER_REQUIRED, "",
                       "the Grant %.*s covers more than topics, groups and transactional ids: only "
                       "an administrator may create, change or delete it",
                       SLICE_FMT(g->name));
}

/* ---- Producers ---- */

static bool list_is_within(struct name_list part, struct name_list whole)
{
    for (size_t i = 0; i < part.n; i++)
        if (!name_list_has(whole, part.item[i]))
            return false;
    return true;
}

static bool has_topics_except(struct plan *p, struct name_list topics, struct name_list except)
{
    for (size_t i = 0; i < topics.n; i++)
        if (!name_list_has(except, topics.item[i]) && !owners_has_topics(p, topics.item[i]))
            return false;
    return true;
}

static bool differs_only_in_access(const struct document *was, const struct document *now)
{
    struct document rest = *now;
    struct bytes a = {0}, b = {0};
    rest.producer.topics = was->producer.topics;
    rest.producer.principals = was->producer.principals;
    document_write(was, &a);
    document_write(&rest, &b);
    bool is_same = slice_eq(bytes_slice(&a), bytes_slice(&b));
    bytes_free(&a);
    bytes_free(&b);
    return is_same;
}

static bool only_ends_own_access(struct plan *p, const struct document *was,
                                 const struct document *now)
{
    const struct producer *old = &was->producer;
    bool has_all = old->topics.n > 0 && has_topics_except(p, old->topics, (struct name_list){0});
    if (now)
        return list_is_within(now->producer.topics, old->topics) &&
               list_is_within(now->producer.principals, old->principals) &&
               (has_all || (!list_is_within(old->topics, now->producer.topics) &&
                            list_is_within(old->principals, now->producer.principals) &&
                            has_topics_except(p, old->topics, now->producer.topics))) &&
               differs_only_in_access(was, now);
    struct producer_reads reads = producer_all_reads(old, &p->arena);
    for (size_t i = 0; i < reads.n; i++)
        has_all = has_all && owners_has_topics(p, reads.item[i].topic);
    /* A prune would delete it merely because the requester's files lack it. */
    return has_all && old->internal.n == 0 && p->r->kind == REQUEST_DELETE;
}

static bool writes_own_topic(const struct plan *p, const struct producer *producer)
{
    for (size_t i = 0; i < producer->topics.n; i++) {
        size_t at = 0;
        for (const struct view_topic *t;
             (t = owners_next_topic(p, p->v, producer->topics.item[i], &at));)
            if (owners_has_team(p, view_topic_team(p->v, t)))
                return true;
    }
    return false;
}

void owners_check_producer(struct plan *p, int index, const struct document *was,
                           const struct document *now)
{
    const struct slice team = was->producer.team;
    if (!p->r->owner_checked || owners_has_team(p, team) || only_ends_own_access(p, was, now))
        return;
    if (p->about || plan_token_team(p).n || !writes_own_topic(p, &was->producer))
        (void)plan_owner(p, index, team);
    else
        plan_violation(
            p, index, VIOLATION_OWNER_REQUIRED, "",
            "%.*s is not a member of the team %.*s, which owns this; to end its access "
            "to your topics, remove only these from it, or apply a Grant with effect: deny",
            SLICE_FMT(p->r->principal), SLICE_FMT(team));
}
