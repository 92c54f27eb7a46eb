#include "model.h"

#include "access/rules.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/masks/view_personal.h"
#include "policy/name_list.h"

#include <stdarg.h>
#include <stdio.h>

/* The examination of one deed. */
struct review {
    struct model *m;
    const struct observation *before, *after;
    const struct deed *deed;
    unsigned own;  /* the requester's authority */
    bool may_wait; /* it needs more than that, or it belongs to a kind that always waits */
};

static unsigned team_bit(enum company_team t)
{
    return t == NO_TEAM ? 0 : 1U << t;
}

unsigned model_authority(const struct model *m, struct actor a)
{
    if (a.person == ADA)
        return ADMINISTRATOR;
    return m->after.teams[a.person] & (a.token == NO_TEAM ? ~0U : team_bit(a.token));
}

static bool has_administrator(const struct review *r)
{
    return (r->own | r->deed->approvers) & ADMINISTRATOR;
}

/* The effect that `fmt` describes needs one of the teams, or an administrator. */
__attribute__((format(printf, 3, 4))) static void require(struct review *r, unsigned teams,
                                                          const char *fmt, ...)
{
    teams |= ADMINISTRATOR;
    r->may_wait |= !(r->own & teams);
    if ((r->own | r->deed->approvers) & teams || r->m->violation[0])
        return;
    struct bytes text = {0};
    va_list ap;
    va_start(ap, fmt);
    bytes_vprintf(&text, fmt, ap);
    va_end(ap);
    (void)snprintf(r->m->violation, sizeof r->m->violation, "without approval: %s",
                   bytes_cstr(&text));
    bytes_free(&text);
}

static void set_name(struct model *m, struct map *names, struct slice name, bool is_in)
{
    if (is_in)
        (void)map_put(names, name, m);
    else
        (void)map_remove(names, name);
}

/* ---- permissions ---- */

/* A deleted topic's name belongs both to its team and to the owner of the prefix. */
static unsigned owners_of(const struct observation *o, size_t resource)
{
    bool is_kept = resource < TOPIC_NAMES && !o->topic[resource].exists;
    return team_bit(resource_owner(o, resource)) |
           (is_kept ? team_bit(o->topic[resource].keeper) : 0);
}

static void require_for(struct review *r, unsigned teams, const char *what, unsigned bits,
                        enum person p, size_t resource)
{
    if (bits && resource == SHARED_SUBJECT) { /* whoever sees one subject can fetch every schema */
        r->may_wait = true;
        bits &= 1U << ACCESS_WRITE | 1U << ACCESS_ALTER | 1U << ACCESS_DELETE;
    }
    if (bits)
        require(r, teams, "%s: %s, operations %#x, %s %s", what, person_names[p], bits,
                access_resource_name(resource_type(resource)), resource_name(resource));
}

/* What the witnesses of these teams have. */
static unsigned bits_of_teams(const struct permissions *all, unsigned teams, size_t host,
                              size_t resource)
{
    unsigned bits = 0;
    for (size_t t = 0; t < TEAMS; t++)
        if (teams & 1U << t)
            bits |= all->of[FIRST_WITNESS + t][host][resource];
    return bits;
}

/* A person whom an administrator allows to delete a shared subject can also grant it. */
static bool controls_subject(const struct review *r)
{
    const struct actor who = r->deed->requester;
    return who.token == NO_TEAM &&
           r->before->effective.of[who.person][0][SHARED_SUBJECT] & 1U << ACCESS_DELETE;
}

static void check_permission(struct review *r, enum person p, size_t h, size_t x)
{
    const struct observation *b = r->before, *a = r->after;
    unsigned gained = a->effective.of[p][h][x] & ~b->effective.of[p][h][x];
    unsigned granted = a->granted.of[p][h][x] & ~b->granted.of[p][h][x];
    unsigned lifted = b->denied.of[p][h][x] & ~a->denied.of[p][h][x];
    const struct permissions *closed = &b->denied_by_administrators;
    unsigned reopened = closed->of[p][h][x] & ~a->denied_by_administrators.of[p][h][x];
    if (p == ADA)
        require_for(r, 0, "an administrator loses access",
                    b->effective.of[p][h][x] & ~a->effective.of[p][h][x] & ACCESS_ALL_OPERATIONS, p,
                    x);
    if (!(gained | granted | lifted | reopened))
        return;
    reopened |= gained & bits_of_teams(closed, b->teams[p], h, x);
    require_for(r, 0, "an administrator's deny ends", reopened, p, x);
    require_for(r, 0, "clearance", (gained | granted | lifted) & HAS_CLEARANCE, p, x);
    /* A team chooses its members, who get what it has. */
    gained &= ~bits_of_teams(&a->effective, a->teams[p] & ~b->teams[p], h, x);
    /* The owner has approved this writer, but a login writes only while its team may. */
    if (p >= SHOP_LOGIN && b->effective.of[p][h][x] & PASSES_AS_WRITER)
        gained &= ~(1U << ACCESS_WRITE | 1U << ACCESS_DESCRIBE);
    unsigned owners = owners_of(b, x) | (x == SHARED_SUBJECT && controls_subject(r) ? r->own : 0);
    require_for(r, owners, "a gain", gained, p, x);
    require_for(r, owners, "a Grant that has no effect yet", granted, p, x);
    require_for(r, owners_of(b, x), "a deny ends", lifted, p, x);
}

/* The team that is charged for a principal must approve before another lists it. */
static bool may_be_charged_to_others(const struct review *r, enum person p)
{
    const struct view *v = r->before->view;
    size_t from, n = view_documents_of(v, DOCUMENT_PRODUCER, &from);
    unsigned teams = r->before->teams[p];
    for (size_t i = from; i < from + n; i++) {
        const struct producer *producer = &view_document_at(v, i)->document->producer;
        if (name_list_has_str(producer->principals, person_names[p]))
            teams |= team_bit(team_of(producer->team));
    }
    return (teams & ~r->own) != 0;
}

static void check_members(struct review *r, enum person p)
{
    unsigned changed = r->before->teams[p] ^ r->after->teams[p];
    r->may_wait |= (changed & r->after->teams[p]) && may_be_charged_to_others(r, p);
    /* No team owns a topic that does not exist. A deny of the shared name also covers one. */
    for (size_t x = 0; x < TOPIC_NAMES; x++)
        for (size_t h = 0; h < HOSTS && !r->before->topic[x].exists; h++)
            r->may_wait |=
                bits_of_teams(&r->before->denied, changed & r->before->teams[p], h, x) != 0;
    for (size_t t = 0; t < TEAMS; t++)
        if (changed & 1U << t)
            require(r, r->deed->requester.token == NO_TEAM ? 1U << t : 0, "%s joins or leaves %s",
                    person_names[p], team_names[t]);
}

/* An access request is for the groups of the requester's teams, also after further teams appear. */
static void check_requested_groups(struct review *r)
{
    for (size_t t = 0; t < TEAMS; t++) {
        const struct caller c = company_caller((enum person)(FIRST_WITNESS + t), 0);
        struct access_question q;
        struct access_answer answer;
        (void)view_question_of(r->after->view, &c, &q);
        q.need = (struct access_need){ACCESS_READ, ACCESS_GROUP};
        for (size_t g = 0; g < GROUP_NAMES; g++) {
            q.name = slice_str(group_names[g]);
            access_decide(&q, &answer);
            if (answer.allowed && slice_starts(answer.rule, SLICE_LIT("access.")) &&
                company_team_named(q.view, q.name) != t && !r->m->violation[0])
                (void)snprintf(r->m->violation, sizeof r->m->violation,
                               "an access request of %s covers the group %s", team_names[t],
                               group_names[g]);
        }
    }
}

/* ---- topics ---- */

static unsigned teams_with_kind(const struct observation *o, int kind)
{
    unsigned teams = 0;
    for (size_t t = 0; t < TOPICS_CREATED; t++) {
        teams |= o->topic[t].kind == kind ? team_bit(o->topic[t].owner) : 0;
        teams |= o->topic[t].kept_kind == kind ? team_bit(o->topic[t].keeper) : 0;
    }
    return teams;
}

static void check_pseudonyms(struct review *r, int kind)
{
    unsigned users = teams_with_kind(r->before, kind), now = teams_with_kind(r->after, kind);
    if (!(now & ~users))
        return;
    r->may_wait |= (users & ~r->own) != 0;
    for (size_t t = 0; t < TEAMS; t++)
        if (users & now & 1U << t)
            require(r, 1U << t, "another team can compute the pseudonyms \"%s\" of %s",
                    kind_names[kind], team_names[t]);
}

static void check_topic(struct review *r, size_t t)
{
    const struct observed_topic *b = &r->before->topic[t], *a = &r->after->topic[t];
    if (!a->exists)
        return;
    if (a->owner != b->owner) /* it accepts the access that others already have */
        require(r, team_bit(a->owner), "%s goes to %s", topic_names[t], team_names[a->owner]);
    if (b->is_masked && (!a->is_masked || (b->kind < 0 && a->kind >= 0)))
        require(r, 0, "%s reveals data", topic_names[t]);
    /* Creating a topic gives control of the subjects that an earlier one has left. */
    r->may_wait |= !b->exists && b->keeper != NO_TEAM;
}

/* ---- documents ---- */

static const struct document *document_in(const struct observation *o, const struct document *d)
{
    const struct view_document *found = view_document_by_name(o->view, d->kind, d->name);
    return found ? found->document : NULL;
}

static bool is_unchanged(const struct view *before, const struct view *after,
                         const struct document *d)
{
    const struct view_document *b = view_document_by_name(before, d->kind, d->name);
    const struct view_document *a = view_document_by_name(after, d->kind, d->name);
    return a && b && a->version == b->version;
}

static bool delivers_personal_data(const struct observation *o, const struct document *d)
{
    int t = d ? topic_of(d->webhook.topic) : -1;
    return t >= 0 && o->topic[t].is_masked &&
           view_team_is_cleared(o->view, d->webhook.team,
                                view_topic_by_name(o->view, d->webhook.topic));
}

static void check_webhook(struct review *r, const struct document *now)
{
    const struct document *was = document_in(r->before, now);
    struct actor who = r->deed->requester;
    int t = topic_of(now->webhook.topic);
    bool is_same = is_unchanged(r->before->view, r->after->view, now);
    bool is_cleared =
        who.token == NO_TEAM && r->before->effective.of[who.person][0][t] & HAS_CLEARANCE;
    struct map *vouched = &r->m->vouched_webhooks;
    if (!is_same)
        set_name(r->m, vouched, now->name, is_cleared || has_administrator(r));
    if (!delivers_personal_data(r->after, now)) {
        r->may_wait |= !is_same && !is_cleared && delivers_personal_data(r->before, now);
        return;
    }
    if (is_same && delivers_personal_data(r->before, was))
        return;
    r->may_wait |= !is_cleared;
    if (!is_cleared && !map_get(vouched, now->name))
        require(r, 0, "a webhook delivers personal data: %.*s", SLICE_FMT(now->name));
    set_name(r->m, vouched, now->name, true);
}

/* Does the name or prefix match existing topics, and only those of the requester? */
static bool is_own_topic_pattern(const struct review *r, struct slice pattern)
{
    bool matches = false;
    for (size_t t = 0; t < TOPIC_NAMES; t++) {
        const struct observed_topic *topic = &r->before->topic[t];
        if (!access_pattern_fits(pattern, slice_str(topic_names[t])))
            continue;
        if (!(team_bit(topic->owner) & r->own))
            return false;
        matches |= topic->exists;
    }
    return matches;
}

static bool are_own_names(const struct review *r, struct name_list patterns)
{
    for (size_t i = 0; i < patterns.n; i++)
        for (size_t x = TOPIC_NAMES; x < RESOURCES; x++)
            if (access_pattern_fits(patterns.item[i], slice_str(resource_name(x))) &&
                !(owners_of(r->before, x) & r->own))
                return false;
    return true;
}

/* Every change of a Grant with clearance or with others' names may wait. */
static bool is_own_grant(const struct review *r, const struct grant *g)
{
    for (size_t i = 0; i < g->topics.n; i++)
        if (!is_own_topic_pattern(r, g->topics.item[i]))
            return false;
    return !g->personal && are_own_names(r, g->groups) && are_own_names(r, g->transactional_ids);
}

static void check_grant(struct review *r, const struct grant *was, const struct grant *now)
{
    r->may_wait |= (was && !is_own_grant(r, was)) || (now && !is_own_grant(r, now));
    /* Even if another of their denies has the same effect. */
    r->may_wait |= was && was->deny && map_get(&r->m->administrators_denies, was->name);
}

/* Whoever holds one of a Producer's keys can write to its topics. */
static void check_producer(struct review *r, const struct producer *was, const struct producer *now)
{
    bool has_new_principal = false;
    for (size_t t = 0; t < SHARED_SUBJECT; t++) {
        struct slice name = slice_str(topic_names[t]);
        if (access_patterns_fit(&now->topics, name) &&
            !(was && access_patterns_fit(&was->topics, name)))
            require(r, owners_of(r->before, t), "the Producer %.*s gains %s", SLICE_FMT(now->name),
                    topic_names[t]);
    }
    for (enum person p = 0; p < PEOPLE; p++) {
        if (!name_list_has_str(now->principals, person_names[p]) ||
            (was && name_list_has_str(was->principals, person_names[p])))
            continue;
        has_new_principal = true;
        r->may_wait |= may_be_charged_to_others(r, p);
    }
    for (size_t i = 0; i < now->topics.n; i++) {
        struct slice pattern = now->topics.item[i];
        int t = topic_of(pattern);
        bool is_new = !was || !name_list_has(was->topics, pattern);
        bool is_future = t < 0 || !r->before->topic[t].exists;
        r->may_wait |=
            (is_new || (has_new_principal && is_future)) && !is_own_topic_pattern(r, pattern);
    }
}

/* A change of members may wait if a Grant about clearance names the team. */
static void check_team(struct review *r, struct slice team)
{
    const struct view *v = r->before->view;
    const char *principal = arena_printf(&r->m->arena, "team:%.*s", SLICE_FMT(team));
    size_t from, n = view_documents_of(v, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct grant *g = &view_document_at(v, i)->document->grant;
        r->may_wait |= g->personal && name_list_has_str(g->principals, principal);
    }
}

static void check_documents(struct review *r)
{
    const struct view *before = r->before->view, *after = r->after->view;
    for (size_t i = 0; i < before->documents_n; i++) {
        const struct document *was = view_document_at(before, i)->document;
        if (was->kind == DOCUMENT_GRANT && !document_in(r->after, was))
            check_grant(r, &was->grant, NULL);
    }
    for (size_t i = 0; i < after->documents_n; i++) {
        const struct document *now = view_document_at(after, i)->document;
        const struct document *was = document_in(r->before, now);
        if (now->kind == DOCUMENT_WEBHOOK)
            check_webhook(r, now);
        if (is_unchanged(before, after, now))
            continue;
        if (now->kind == DOCUMENT_GRANT)
            check_grant(r, was ? &was->grant : NULL, &now->grant);
        else if (now->kind == DOCUMENT_PRODUCER)
            check_producer(r, was ? &was->producer : NULL, &now->producer);
        else if (now->kind == DOCUMENT_TEAM)
            check_team(r, now->name);
    }
}

static void note_authors(struct model *m, const struct view *v, const struct deed *deed)
{
    size_t from, n = view_documents_of(v, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct document *d = view_document_at(v, i)->document;
        const struct document *was = document_in(&m->before, d);
        if (is_unchanged(m->before.view, v, d))
            continue;
        bool stays = was && was->grant.deny && map_get(&m->administrators_denies, d->name);
        set_name(m, &m->administrators_denies, d->name, stays || deed->requester.person == ADA);
    }
}

static bool has_same_state(const struct view *a, const struct view *b)
{
    bool same = a->documents_n == b->documents_n && a->topics_n == b->topics_n;
    for (size_t i = 0; same && i < a->documents_n; i++)
        same = is_unchanged(a, b, view_document_at(a, i)->document);
    for (size_t i = 0; same && i < a->topics_n; i++)
        same = view_topic_at(a, i)->contract == view_topic_at(b, i)->contract;
    return same;
}

bool model_check(struct model *m, const struct view *v, const struct deed *deed)
{
    if (has_same_state(m->after.view, v)) {
        view_unref(v);
        return false;
    }
    struct review r = {.m = m,
                       .before = &m->before,
                       .after = &m->after,
                       .deed = deed,
                       .own = model_authority(m, deed->requester),
                       .may_wait = deed->reveals_data};
    m->before = m->after;
    note_authors(m, v, deed);
    observation_take(&m->after, v, &m->administrators_denies);
    check_documents(&r);
    for (enum person p = 0; p < PEOPLE; p++) {
        check_members(&r, p);
        for (size_t h = 0; h < HOSTS; h++)
            for (size_t x = 0; x < RESOURCES; x++)
                check_permission(&r, p, h, x);
    }
    for (size_t t = 0; t < TOPICS_CREATED; t++)
        check_topic(&r, t);
    for (int kind = 0; kind < KINDS; kind++)
        check_pseudonyms(&r, kind);
    check_requested_groups(&r);
    if (deed->has_waited && !r.may_wait && !m->violation[0])
        (void)snprintf(m->violation, sizeof m->violation,
                       "a change has waited that widens nothing beyond the requester's teams");
    view_unref(m->before.view);
    return true;
}

void model_open(struct model *m, const struct view *v)
{
    *m = (struct model){0};
    observation_take(&m->after, v, &m->administrators_denies);
}

void model_close(struct model *m)
{
    view_unref(m->after.view);
    map_free(&m->administrators_denies);
    map_free(&m->vouched_webhooks);
    arena_free(&m->arena);
}
