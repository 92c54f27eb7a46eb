/* Lists the principals that may write and read a topic, and the documents that say so. */
#include "access/rules.h"
#include "api/flows/flows.h"
#include "base/json_write.h"
#include "catalogue/access/disclosure.h"
#include "catalogue/access/effective.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_logins.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/masks/view_personal.h"
#include "policy/access/ownership.h"

#define BIT(operation) (UINT32_C(1) << ACCESS_##operation)

enum { UNMASKED = 1 << ACCESS_OPERATIONS_END };

struct listing {
    struct json_writer *w;
    struct api_ctx *x;
    const struct view_topic *topic;
};

static void put_row(struct json_writer *w, const char *kind, struct slice name,
                    const struct name_list *principals, uint32_t operations,
                    const struct grant *grant)
{
    json_begin_object(w);
    json_name(w, "document");
    json_begin_object(w);
    json_member_cstr(w, "kind", kind);
    json_member_string(w, "name", name);
    json_end_object(w);
    json_name(w, "principals");
    json_begin_array(w);
    for (size_t i = 0; i < principals->n; i++)
        json_put_string(w, principals->item[i]);
    json_end_array(w);
    if (grant && grant->issuer_groups.n) {
        json_name(w, "issuer_groups");
        json_begin_array(w);
        for (size_t i = 0; i < grant->issuer_groups.n; i++)
            json_put_string(w, grant->issuer_groups.item[i]);
        json_end_array(w);
    }
    json_member_cstr(w, "effect", grant && grant->deny ? "deny" : "allow");
    json_member_bool(w, "write", operations & BIT(WRITE));
    json_member_bool(w, "read", operations & BIT(READ));
    json_member_bool(w, "alter", operations & BIT(ALTER));
    if (operations & UNMASKED)
        json_member_bool(w, "unmasked", true);
    json_end_object(w);
}

static bool reads_unmasked(const struct listing *l, struct slice principal, struct slice host)
{
    struct caller caller = {0};
    struct recipient to = {0};
    if (!view_mask_origin(l->x->view, l->topic))
        return false;
    if (slice_take(&principal, "team:"))
        to.team = principal;
    else if (caller_enter(&caller, CALLER_CERTIFICATE, principal))
        to.caller = &caller;
    caller_set_address(&caller, slice_str(arena_printf(l->x->arena, "[%.*s]:0", SLICE_FMT(host))));
    return view_disclose(l->x->view, &to, l->topic, PURPOSE_COMPARE, VIEW_LEASE_VALID) ==
           DISCLOSURE_REAL;
}

/* What the principal gets from a rule that allows these operations. Denies have their own rows. */
static uint32_t operations_of(const struct listing *l, struct slice principal, uint32_t stated,
                              const struct grant *grant)
{
    const struct view *v = l->x->view;
    const struct access_question q =
        effective_question(v, principal, grant ? grant->hosts : (struct name_list){0}, l->x->arena);
    uint32_t left = stated & (BIT(READ) | BIT(WRITE) | BIT(ALTER));
    for (uint32_t bit = BIT(READ); bit <= BIT(ALTER); bit <<= 1) {
        const struct effective e = effective_access(q, ACCESS_TOPIC, l->topic->name, left & bit);
        if (!e.operations && e.denial.why != ACCESS_BY_GRANT)
            left &= ~bit;
    }
    return left & BIT(READ) && reads_unmasked(l, principal, q.host) ? left | UNMASKED : left;
}

/* A principal that the rule affects differently from its first one gets a row of its own. */
static void put_rule(const struct listing *l, const char *kind, struct slice name,
                     const struct name_list *principals, uint32_t operations,
                     const struct grant *grant)
{
    if (!l->x->view->access || principals->n == 0 || (grant && grant->deny)) {
        put_row(l->w, kind, name, principals, operations, grant);
        return;
    }
    uint32_t *of = arena_zalloc(l->x->arena, principals->n, sizeof *of);
    struct name_list same = {arena_zalloc(l->x->arena, principals->n, sizeof *same.item), 0};
    for (size_t i = 0; i < principals->n; i++) {
        of[i] = operations_of(l, principals->item[i], operations, grant);
        if (of[i] == of[0])
            same.item[same.n++] = principals->item[i];
    }
    put_row(l->w, kind, name, &same, of[0], grant);
    for (size_t i = 1; i < principals->n; i++)
        if (of[i] != of[0])
            put_row(l->w, kind, name, &(struct name_list){&principals->item[i], 1}, of[i], NULL);
}

/* For a retry or dead-letter topic: the operations that this Grant alone allows (see
 * view_permits). */
static uint32_t granted_on_ladder(const struct grant *g, struct slice name,
                                  const struct ladder_name *l)
{
    char room[LADDER_NAME_SIZE];
    uint32_t own = access_granted(g, name);
    if (!(access_granted(g, l->topic) & BIT(READ)))
        return own & BIT(ALTER);
    bool as_group =
        g->deny || g->topics.n == 0 || access_patterns_fit(&g->groups, ladder_group(l, room));
    return as_group ? own | BIT(READ) | BIT(WRITE) : own & ~BIT(WRITE);
}

static void put_document(const struct listing *l, const struct document *d, struct slice team)
{
    const struct view_topic *t = l->topic;
    uint32_t operations = d->kind == DOCUMENT_GRANT ? access_granted(&d->grant, t->name) : 0;
    if (d->kind == DOCUMENT_GRANT && view_is_ladder(t))
        operations = granted_on_ladder(&d->grant, t->name, &t->parent);
    else if (d->kind == DOCUMENT_GRANT && d->grant.deny && view_is_quarantine(t))
        operations |= access_granted(&d->grant, t->parent.topic) & BIT(READ);
    if (d->kind == DOCUMENT_PRODUCER && !view_is_ladder(t) &&
        view_producer_granted(&d->producer, t->name))
        put_rule(l, "Producer", d->name, &d->producer.principals, BIT(WRITE), NULL);
    else if (d->kind == DOCUMENT_TEAM && slice_eq(team, d->name))
        put_rule(l, "Team", d->name, &d->team.members, ACCESS_ALL_OPERATIONS, NULL);
    else if (operations & (BIT(WRITE) | BIT(READ) | BIT(ALTER)))
        put_rule(l, "Grant", d->name, &d->grant.principals, operations, &d->grant);
}

static bool grant_includes(const struct view *v, const struct grant *g, struct slice who)
{
    for (size_t i = 0; i < g->principals.n; i++) {
        struct slice holder = g->principals.item[i];
        if (slice_eq(holder, who) || slice_eq_str(holder, "*") ||
            (slice_take(&holder, "team:") && team_includes(v, holder, who)))
            return true;
    }
    return false;
}

/* For those principals of the topic's Producer that are not of its team. */
static void put_grant_for_outsiders(const struct listing *l, const struct document *d,
                                    struct internal_topic of)
{
    const struct view *v = l->x->view;
    const uint32_t stated = access_granted(&d->grant, l->topic->name);
    for (size_t i = 0; stated && i < of.producer->principals.n; i++) {
        struct slice who = of.producer->principals.item[i];
        if (team_includes(v, of.team, who) || !grant_includes(v, &d->grant, who))
            continue;
        uint32_t operations = operations_of(l, who, stated, &d->grant);
        if (operations)
            put_row(l->w, "Grant", d->name, &(struct name_list){&who, 1}, operations, NULL);
    }
}

/* Only Grants that deny, and those of administrators, apply to everybody whom they name. */
static void put_for_internal(const struct listing *l, const struct document *d)
{
    struct api_ctx *x = l->x;
    struct internal_topic of = view_internal_topic(x->view, l->topic->name);
    if (d->kind == DOCUMENT_PRODUCER && &d->producer == of.producer) {
        struct name_list all = d->producer.principals,
                         own = {arena_zalloc(x->arena, all.n + 1, sizeof *own.item), 0};
        for (size_t i = 0; i < all.n; i++)
            if (team_includes(x->view, of.team, all.item[i]))
                own.item[own.n++] = all.item[i];
        put_rule(l, "Producer", d->name, &own, ACCESS_ALL_OPERATIONS, NULL);
    } else if (d->kind == DOCUMENT_TEAM ||
               (d->kind == DOCUMENT_GRANT &&
                (d->grant.deny || access_makes_administrators(&d->grant)))) {
        put_document(l, d, of.team);
    } else if (d->kind == DOCUMENT_GRANT && of.producer && x->view->access) {
        put_grant_for_outsiders(l, d, of);
    }
}

void api_get_topic_rights(struct api_ctx *x)
{
    const struct view_topic *t = api_topic_or_404(x);
    struct json_writer w;
    if (!t)
        return;
    struct slice team = view_topic_team(x->view, t);
    const struct listing l = {&w, x, t};
    api_begin_list(x, &w);
    for (size_t i = 0; i < x->view->documents_n; i++)
        if (view_is_of_application(t))
            put_for_internal(&l, view_document_at(x->view, i)->document);
        else
            put_document(&l, view_document_at(x->view, i)->document, team);
    if (team_rights_cover(t->contract) && view_team_logins_n(x->view, team) > 0) {
        struct slice logins =
            slice_str(arena_printf(x->arena, TEAM_LOGIN_PREFIX "%.*s/*", SLICE_FMT(team)));
        put_rule(&l, "Team", team, &(struct name_list){&logins, 1}, BIT(READ) | BIT(WRITE), NULL);
    }
    json_end_array(&w);
    json_member_cstr(&w, "access", x->view->access ? "on" : "off");
    json_name(&w, "next");
    json_put_null(&w);
    json_end_object(&w);
}
