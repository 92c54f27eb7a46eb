#include "decide/access/access.h"

#include "access/rules.h"
#include "base/check.h"
#include "catalogue/access/tokens.h"
#include "catalogue/document_row.h"
#include "catalogue/links/link_scope.h"
#include "decide/plan_caller.h"
#include "decide/sponsors.h"
#include "policy/access/ownership.h"
#include "policy/limits.h"
#include "policy/name_list.h"

/* Replaces the list with a copy. Returns whether that is shorter. */
static bool drop_departed(struct plan *p, struct name_list *list)
{
    const struct name_list was = *list;
    *list = (struct name_list){arena_zalloc(&p->arena, was.n + 1, sizeof *was.item), 0};
    for (size_t i = 0; i < was.n; i++)
        if (!departure_is_noted(p, DEPARTURE_PRINCIPAL, was.item[i]))
            list->item[list->n++] = was.item[i];
    return list->n < was.n;
}

/* A topic without a contract leaves its permissions behind, as in Kafka, where frameworks delete
 * their topics and create them again. */
static bool ends(struct plan *p, enum departure what, struct slice pattern)
{
    const struct view_topic *t = departure_of_name(p, what, pattern);
    return t && t->contract;
}

/* Replaces the list with a copy. Returns whether that is shorter. */
static bool drop_ended_topics(struct plan *p, const struct view_document *d, struct name_list *list)
{
    const struct name_list was = *list;
    *list = (struct name_list){arena_zalloc(&p->arena, was.n + 1, sizeof *was.item), 0};
    for (size_t i = 0; i < was.n; i++) {
        bool has_ended = ends(p, DEPARTURE_NAME, was.item[i]);
        if (!has_ended)
            list->item[list->n++] = was.item[i];
        if (has_ended || ends(p, DEPARTURE_NAME_KEPT, was.item[i]))
            plan_impact(p, IMPACT_GRANT_ENDS, d->kind, d->name, -1, "%.*s is removed from it%s",
                        SLICE_FMT(was.item[i]), has_ended ? "" : " when the grace period ends");
    }
    return list->n < was.n;
}

/* The cluster makes this change, so the requester need not own the document, or even see it. */
static void put_narrowed(struct plan *p, const struct view_document *d, const struct document *now)
{
    struct document bare = *now;
    struct bytes text = {0};
    struct row row = document_row(d->kind, d->name);
    bool found = rows_get(&p->c->rows, &row, &p->arena);
    ASSERT(found);
    if (d->kind == DOCUMENT_PRODUCER)
        bare.producer.keys_n = 0; /* they have rows of their own */
    else if (p->v->access)
        row.cell[DOCUMENT_ROW_UNCHECKED].b = SLICE_LIT("");
    document_write(&bare, &text);
    document_row_text(&row)->b = arena_copy(&p->arena, bytes_slice(&text));
    document_row_updated(&row)->i = p->r->now_ms;
    plan_check_stored(p, -1, bytes_slice(&text), false);
    bytes_free(&text);
    facts_put(&p->facts, &row, d->version);
    bool is_shown = viewer_sees_document(plan_viewer(p), d->document) == VISIBLE_WHOLLY;
    plan_change(p, "update", d->kind, d->name, is_shown ? d->document : NULL, now);
}

/* A role needs topics, or stands for all of them if it has none. So does `personal`. */
static bool outlives_its_topics(struct grant *g)
{
    g->personal = false;
    return g->role == ACCESS_ROLE_NONE && (g->groups.n + g->transactional_ids.n > 0 || g->cluster);
}

static void depart_from_grant(struct plan *p, const struct view_document *d)
{
    struct document now = *d->document;
    struct grant *g = &now.grant;
    if (g->deny || view_following_owner(p->v, d->kind, d->name))
        return;
    bool has_ended =
        grant_is_requested(g) && departure_is_noted(p, DEPARTURE_TOPIC, g->topics.item[0]);
    bool loses_topics = drop_ended_topics(p, d, &g->topics);
    if (!drop_departed(p, &g->principals) && !loses_topics && !has_ended)
        return;
    has_ended |= g->principals.n + g->issuer_groups.n == 0 ||
                 (loses_topics && g->topics.n == 0 && !outlives_its_topics(g));
    plan_note_grants_narrowed(p);
    if (has_ended) {
        struct row row = document_row(d->kind, d->name);
        facts_delete(&p->facts, &row, d->version);
        plan_change(p, "delete", d->kind, d->name, d->document, NULL);
    } else if (loses_topics) {
        put_narrowed(p, d, &now);
    } else {
        (void)plan_put_document(p, &now);
    }
}

static void depart_from_producer(struct plan *p, const struct view_document *d)
{
    struct document now = *d->document;
    if (drop_ended_topics(p, d, &now.producer.topics))
        put_narrowed(p, d, &now);
}

static void depart_from_members(struct plan *p, const struct view_document *d)
{
    struct document *now = arena_alloc(&p->arena, sizeof *now);
    *now = *d->document;
    if (d->kind == DOCUMENT_PRODUCER && drop_departed(p, &now->producer.principals)) {
        plan_producer(p, -1, now);
    } else if (d->kind == DOCUMENT_TEAM && drop_departed(p, &now->team.members)) {
        (void)plan_put_document(p, now);
        sponsors_note_team(p, &d->document->team, &now->team);
    }
}

static void revoke_departed_tokens(struct plan *p)
{
    size_t n = 0;
    for (size_t i = 0; i < p->v->tokens_n; i++) {
        const struct view_token *t = &p->v->token[i];
        if (view_token_is_revoked(t) || !departure_is_noted(p, DEPARTURE_PRINCIPAL, t->principal))
            continue;
        plan_revoke_token(p, t);
        if (t->bounds.team.n > 0)
            plan_impact(p, IMPACT_TOKEN_ENDS, DOCUMENT_TEAM, t->bounds.team, -1,
                        "the token %.*s is revoked with its creator %.*s; another member can "
                        "replace it with writ token add %.*s",
                        SLICE_FMT(t->name), SLICE_FMT(t->principal), SLICE_FMT(t->name));
        plan_add_detail(p, "%s\"%.*s\"", n++ ? "," : ",\"revoked_tokens\":[", SLICE_FMT(t->name));
    }
    if (n > 0)
        plan_add_detail(p, "]");
}

/* The request's own documents are stored as they are, so they must not name a deleted team. */
static void check_stated_grants(struct plan *p)
{
    for (size_t i = 0; i < p->apply->documents_n; i++) {
        const struct document *d = p->apply->documents[i].document;
        for (size_t k = 0; d->kind == DOCUMENT_GRANT && !d->grant.deny && k < d->grant.principals.n;
             k++)
            if (departure_is_noted(p, DEPARTURE_PRINCIPAL, d->grant.principals.item[k]))
                plan_violation(p, (int)i, VIOLATION_TEAM_IN_USE, "/principals",
                               "names %.*s, which this change deletes",
                               SLICE_FMT(d->grant.principals.item[k]));
    }
}

static bool grant_lists_principal(const struct grant *g, struct slice name)
{
    return name_list_has(g->principals, name);
}

/* Could the user have a permission after its removal? */
static bool may_keep_permissions(const struct view *v, struct slice user)
{
    size_t from, n = view_documents_of(v, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct grant *g = &view_document_at(v, i)->document->grant;
        if (!g->deny &&
            (g->issuer_groups.n > 0 || grant_lists_principal(g, SLICE_LIT("*")) ||
             (grant_lists_principal(g, user) && view_following_owner(v, DOCUMENT_GRANT, g->name))))
            return true;
    }
    return false;
}

static bool denies_only_as_member(const struct plan *p, const struct grant *g, struct slice user)
{
    for (size_t i = 0; g->deny && i < g->principals.n; i++) {
        struct slice team = g->principals.item[i];
        if (slice_take(&team, "team:") && plan_is_member(p, team, user))
            return !grant_lists_principal(g, user);
    }
    return false;
}

/* The principal may still have a certificate or an issuer's token, so it must not gain a permission
 * by leaving its teams. */
static void keep_team_denials(struct plan *p, struct slice user)
{
    size_t from, n = view_documents_of(p->v, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n; i++) {
        struct document now = *view_document_at(p->v, i)->document;
        const struct name_list was = now.grant.principals;
        if (!denies_only_as_member(p, &now.grant, user))
            continue;
        if (was.n >= POLICY_LIST_MAX) {
            outcome_set(p->out, ERR_LIMIT, "limit.principals",
                        "the Grant %.*s denies access to a team of %.*s, and has no room for this "
                        "name: shorten its principals, or remove the user from the team first",
                        SLICE_FMT(now.name), SLICE_FMT(user));
            return;
        }
        struct slice *names = arena_zalloc(&p->arena, was.n + 1, sizeof *names);
        memcpy(names, was.item, was.n * sizeof *names);
        names[was.n] = user;
        now.grant.principals = (struct name_list){names, was.n + 1};
        plan_note_grants_narrowed(p);
        (void)plan_put_document(p, &now);
    }
}

/* Whoever accepts the guard no-administrator for a password expects to log in another way, which is
 * of no use without a Grant. */
static void keep_an_administrator(struct plan *p, struct slice user)
{
    if (!p->v->access || !access_administers(p->v->access, user))
        return;
    struct access_builder *b = access_begin(NULL);
    for (size_t i = 0; i < p->v->documents_n; i++) {
        const struct document *d = view_document_at(p->v, i)->document;
        if (d->kind != DOCUMENT_GRANT && d->kind != DOCUMENT_TEAM)
            continue;
        struct document *now = arena_alloc(&p->arena, sizeof *now);
        *now = *d;
        (void)drop_departed(p,
                            d->kind == DOCUMENT_TEAM ? &now->team.members : &now->grant.principals);
        access_add(b, now);
    }
    struct access_rules *rules = access_end(b);
    if (!access_has_administrator(rules))
        outcome_set(p->out, ERR_CONFLICT, "no-administrator",
                    "%.*s is the only administrator, and this change would remove that role "
                    "for every kind of login: appoint another administrator first",
                    SLICE_FMT(user));
    access_unref(rules);
}

/* Adds the removal of their permissions to the plan. Denials stay. */
void departures_settle(struct plan *p)
{
    if (p->out->code != ERR_OK || p->out->violations.n || !p->has_departures)
        return;
    struct slice target = p->target;
    if (p->r->kind == REQUEST_CREDENTIALS) {
        struct slice user = p->r->credentials.item[0].user;
        keep_an_administrator(p, user);
        if (may_keep_permissions(p->v, user))
            keep_team_denials(p, user);
    }
    check_stated_grants(p);
    revoke_departed_tokens(p);
    for (size_t i = 0; i < p->v->documents_n; i++) {
        const struct view_document *d = view_document_at(p->v, i);
        if (plan_document(p, d->kind, d->name) || plan_goes(p, d->kind, d->name))
            continue;
        if (d->kind == DOCUMENT_GRANT)
            depart_from_grant(p, d);
        else if (p->r->kind == REQUEST_CREDENTIALS)
            depart_from_members(p, d);
        else if (d->kind == DOCUMENT_PRODUCER)
            depart_from_producer(p, d);
    }
    former_access_record(p);
    plan_set_target(p, target); /* the audit record stays about what was deleted */
}
