#include "decide/access/departures.h"

#include "catalogue/access/tokens.h"
#include "catalogue/document_row.h"
#include "catalogue/links/link_scope.h"
#include "decide/access/decide_token.h"
#include "decide/sponsors.h"
#include "policy/ownership.h"

/* In plan.marks. */
enum departure { DEPARTURE_ANY = '0', DEPARTURE_PRINCIPAL = '1', DEPARTURE_TOPIC = '2' };

static struct slice departure_key(struct plan *p, enum departure what, struct slice name)
{
    return slice_str(arena_printf(&p->arena, "%c%.*s", what, SLICE_FMT(name)));
}

static bool departs(struct plan *p, enum departure what, struct slice name)
{
    return map_get(&p->marks, departure_key(p, what, name)) != NULL;
}

static void note_departure(struct plan *p, enum departure what, struct slice name)
{
    struct slice topic = what == DEPARTURE_TOPIC ? name : SLICE_LIT("");
    if (policy_resolve(p->v->policy, p->v->policies_n, topic).safeguards.permissions != 1)
        return;
    map_put(&p->marks, departure_key(p, what, name), p);
    map_put(&p->marks, departure_key(p, DEPARTURE_ANY, SLICE_LIT("")), p);
}

void departures_note_user(struct plan *p, struct slice user)
{
    note_departure(p, DEPARTURE_PRINCIPAL, user);
}

void departures_note_team(struct plan *p, struct slice team)
{
    note_departure(p, DEPARTURE_PRINCIPAL,
                   slice_str(arena_printf(&p->arena, "team:%.*s", SLICE_FMT(team))));
}

void departures_note_topic(struct plan *p, struct slice topic)
{
    note_departure(p, DEPARTURE_TOPIC, topic);
}

/* Replaces the list with a copy. Returns whether that is shorter. */
static bool drop_departed(struct plan *p, struct name_list *list)
{
    const struct name_list was = *list;
    *list = (struct name_list){arena_zalloc(&p->arena, was.n + 1, sizeof *was.item), 0};
    for (size_t i = 0; i < was.n; i++)
        if (!departs(p, DEPARTURE_PRINCIPAL, was.item[i]))
            list->item[list->n++] = was.item[i];
    return list->n < was.n;
}

/* A Grant that someone has written may be meant for a future topic, as in Kafka. */
static void depart_from_grant(struct plan *p, const struct view_document *d)
{
    struct document now = *d->document;
    struct grant *g = &now.grant;
    bool has_ended = grant_is_requested(g) && departs(p, DEPARTURE_TOPIC, g->topics.item[0]);
    if (g->deny || !(has_ended || drop_departed(p, &g->principals)) ||
        view_following_owner(p->v, d->kind, d->name))
        return;
    p->grants_narrowed = true;
    if (!has_ended && g->principals.n + g->issuer_groups.n > 0) {
        (void)plan_put_document(p, &now);
        return;
    }
    struct row row = document_row(d->kind, d->name);
    facts_delete(&p->facts, &row, d->version);
    plan_change(p, "delete", d->kind, d->name, d->document, NULL);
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
        if (view_token_is_revoked(t) || !departs(p, DEPARTURE_PRINCIPAL, t->principal))
            continue;
        plan_revoke_token(p, t);
        bytes_printf(&p->detail, "%s\"%.*s\"", n++ ? "," : ",\"revoked_tokens\":[",
                     SLICE_FMT(t->name));
    }
    if (n > 0)
        bytes_add_u8(&p->detail, ']');
}

/* The request's own documents are stored as they are, so they must not name a deleted team. */
static void check_stated_grants(struct plan *p)
{
    for (size_t i = 0; i < p->apply->documents_n; i++) {
        const struct document *d = p->apply->documents[i].document;
        for (size_t k = 0; d->kind == DOCUMENT_GRANT && !d->grant.deny && k < d->grant.principals.n;
             k++)
            if (departs(p, DEPARTURE_PRINCIPAL, d->grant.principals.item[k]))
                plan_violation(p, (int)i, VIOLATION_TEAM_IN_USE, "/principals",
                               "names %.*s, which this change deletes",
                               SLICE_FMT(d->grant.principals.item[k]));
    }
}

void departures_settle(struct plan *p)
{
    if (p->out->code != ERR_OK || p->out->violations.n || !departs(p, DEPARTURE_ANY, SLICE_LIT("")))
        return;
    struct slice target = p->target;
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
    }
    p->target = target; /* the audit record stays about what was deleted */
}
