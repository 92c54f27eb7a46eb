/* Lists the principals that may write and read a topic, and the documents that say so. */
#include "access/rules.h"
#include "api/flows/flows.h"
#include "base/json_write.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_logins.h"
#include "catalogue/access/team_rights.h"
#include "policy/access/ownership.h"

#define BIT(operation) (UINT32_C(1) << ACCESS_##operation)

static void put_rule(struct json_writer *w, const char *kind, struct slice name,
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
    json_end_object(w);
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

static void put_document(struct json_writer *w, const struct document *d,
                         const struct view_topic *t, struct slice team)
{
    uint32_t operations = d->kind == DOCUMENT_GRANT ? access_granted(&d->grant, t->name) : 0;
    if (d->kind == DOCUMENT_GRANT && view_is_ladder(t))
        operations = granted_on_ladder(&d->grant, t->name, &t->parent);
    else if (d->kind == DOCUMENT_GRANT && d->grant.deny && view_is_quarantine(t))
        operations |= access_granted(&d->grant, t->parent.topic) & BIT(READ);
    if (d->kind == DOCUMENT_PRODUCER && !view_is_ladder(t) &&
        view_producer_granted(&d->producer, t->name))
        put_rule(w, "Producer", d->name, &d->producer.principals, BIT(WRITE), NULL);
    else if (d->kind == DOCUMENT_TEAM && slice_eq(team, d->name))
        put_rule(w, "Team", d->name, &d->team.members, ACCESS_ALL_OPERATIONS, NULL);
    else if (operations & (BIT(WRITE) | BIT(READ) | BIT(ALTER)))
        put_rule(w, "Grant", d->name, &d->grant.principals, operations, &d->grant);
}

/* Of the Grants, only those that deny and those of administrators have an effect. */
static void put_for_internal(struct json_writer *w, struct api_ctx *x, const struct document *d,
                             const struct view_topic *t)
{
    struct internal_topic of = view_internal_topic(x->view, t->name);
    if (d->kind == DOCUMENT_PRODUCER && &d->producer == of.producer) {
        struct name_list all = d->producer.principals,
                         own = {arena_zalloc(x->arena, all.n + 1, sizeof *own.item), 0};
        for (size_t i = 0; i < all.n; i++)
            if (team_includes(x->view, of.team, all.item[i]))
                own.item[own.n++] = all.item[i];
        put_rule(w, "Producer", d->name, &own, ACCESS_ALL_OPERATIONS, NULL);
    } else if (d->kind == DOCUMENT_TEAM ||
               (d->kind == DOCUMENT_GRANT &&
                (d->grant.deny || access_makes_administrators(&d->grant)))) {
        put_document(w, d, t, of.team);
    }
}

void api_get_topic_rights(struct api_ctx *x)
{
    const struct view_topic *t = api_topic_or_404(x);
    struct json_writer w;
    if (!t)
        return;
    struct slice team = view_topic_team(x->view, t);
    api_begin_list(x, &w);
    for (size_t i = 0; i < x->view->documents_n; i++)
        if (view_is_of_application(t))
            put_for_internal(&w, x, view_document_at(x->view, i)->document, t);
        else
            put_document(&w, view_document_at(x->view, i)->document, t, team);
    if (team_rights_cover(t->contract) && view_team_logins_n(x->view, team) > 0) {
        struct slice logins =
            slice_str(arena_printf(x->arena, TEAM_LOGIN_PREFIX "%.*s/*", SLICE_FMT(team)));
        put_rule(&w, "Team", team, &(struct name_list){&logins, 1}, BIT(READ) | BIT(WRITE), NULL);
    }
    json_end_array(&w);
    json_member_cstr(&w, "access", x->view->access ? "on" : "off");
    json_name(&w, "next");
    json_put_null(&w);
    json_end_object(&w);
}
