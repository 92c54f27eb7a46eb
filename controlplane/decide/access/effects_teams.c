/* Documents refer to a team, its logins, groups and topics by name. What a deleted team leaves
 * behind is therefore what the next team of that name inherits, and both plans list it. */
#include "decide/access/effects.h"

#include "base/name_summary.h"
#include "catalogue/access/team_names.h"
#include "decide/access/difference_parts.h"
#include "decide/plan_caller.h"
#include "policy/access/ownership.h"

struct team_names {
    struct effects *x;
    struct map changes;         /* the name of a founded or deleted team -> its change */
    const struct document *doc; /* that is being examined */
    const struct document_change *reported; /* the last team for which it was reported */
};

static void report(struct plan *p, const struct document_change *c, const char *what)
{
    plan_impact(p, IMPACT_TEAM_NAME, DOCUMENT_TEAM, c->name, -1, "%s %s",
                c->now ? "it inherits" : "it leaves behind", what);
}

/* `c` may be NULL. */
static bool begins_report(struct team_names *t, const struct document_change *c)
{
    struct plan *p = t->x->p;
    if (!c || c == t->reported)
        return false;
    t->reported = c;
    return viewer_sees_document(plan_viewer(p), t->doc) == VISIBLE_WHOLLY;
}

static void report_document(const struct team_names *t, const char *effect, struct slice name)
{
    struct plan *p = t->x->p;
    report(p, t->reported,
           arena_printf(&p->arena, "the %s %.*s, which %s %.*s", document_kind_name(t->doc->kind),
                        SLICE_FMT(t->doc->name), effect, SLICE_FMT(name)));
}

static void check_principal(struct team_names *t, struct slice who, const char *effect)
{
    struct slice team = who;
    if (!slice_take(&team, "team:"))
        team = team_login_team(who);
    if (begins_report(t, team.n ? map_get(&t->changes, team) : NULL))
        report_document(t, effect, who);
}

/* Names that pass to or from a team with a shorter name are reported as team.covered. */
static const struct document_change *change_named_by(const struct team_names *t, struct slice name)
{
    const struct slice was = team_named_by(t->x->before, name);
    const struct slice now = team_named_by(t->x->after, name);
    if (was.n == now.n || (was.n > 0 && now.n > was.n))
        return NULL;
    return map_get(&t->changes, was.n > now.n ? was : now);
}

static const char *effect_on_names(struct arena *a, const struct rule_terms *terms,
                                   enum access_resource resource)
{
    struct name_summary who = {.arena = a, .shown_max = 3};
    for (size_t kind = 0; kind < HOLDER_KEYS; kind++)
        for (size_t i = 0; i < terms->holders[kind].n; i++)
            name_summary_add(&who, terms->holders[kind].item[i]);
    return arena_printf(a, "%s %s access to the %s named", terms->denies ? "denies" : "gives",
                        who.n ? name_summary_text(&who) : "its keys",
                        resource == ACCESS_TOPIC   ? "topics"
                        : resource == ACCESS_GROUP ? "groups"
                                                   : "transactional IDs");
}

static void check_rule(struct team_names *t)
{
    const struct rule_terms terms = rule_terms_of(t->doc);
    const struct name_list holders = terms.holders[HOLDER_PRINCIPAL];
    for (size_t i = 0; i < holders.n; i++)
        check_principal(t, holders.item[i], terms.denies ? "denies access to" : "gives access to");
    for (size_t r = 0; r < RULE_RESOURCES; r++)
        for (size_t i = 0; i < terms.scope[r].names.n; i++) {
            const struct slice name = terms.scope[r].names.item[i];
            const enum access_resource resource = terms.scope[r].resource;
            bool has_owner = resource == ACCESS_TOPIC && view_topic_live(t->x->after, name);
            if (!has_owner && begins_report(t, change_named_by(t, pattern_stem(name))))
                report_document(t, effect_on_names(&t->x->p->arena, &terms, resource), name);
        }
}

static void check_documents(struct team_names *t)
{
    const struct view *v = t->x->after;
    for (size_t i = 0; i < v->documents_n; i++) {
        t->doc = view_document_at(v, i)->document;
        t->reported = NULL;
        if (plan_document(t->x->p, t->doc->kind, t->doc->name))
            continue;
        if (t->doc->kind == DOCUMENT_QUOTA)
            check_principal(t, t->doc->quota.principal, "limits");
        else if (t->doc->kind == DOCUMENT_GRANT || t->doc->kind == DOCUMENT_PRODUCER)
            check_rule(t);
    }
}

static void check_topics_of_groups(const struct team_names *t)
{
    struct plan *p = t->x->p;
    for (size_t i = 0; i < t->x->after->topics_n; i++) {
        const struct view_topic *topic = view_topic_at(t->x->after, i);
        char room[LADDER_NAME_SIZE];
        if (!view_is_ladder(topic))
            continue;
        const struct slice group = ladder_group(&topic->parent, room);
        const struct document_change *c = change_named_by(t, group);
        if (c && plan_shows_topic(p, topic->name))
            report(p, c,
                   arena_printf(&p->arena, "the topic %.*s of the consumer group %.*s",
                                SLICE_FMT(topic->name), SLICE_FMT(group)));
    }
}

void effects_report_teams(struct effects *x)
{
    struct team_names t = {.x = x, .changes.seed = x->probed.seed};
    for (size_t i = 0; i < x->changes_n; i++) {
        struct document_change *c = &x->change[i];
        if (c->kind != DOCUMENT_TEAM)
            continue;
        if (!c->was || !c->now)
            map_put(&t.changes, c->name, c);
        else if (c->was->team.members.n > 0 && c->now->team.members.n == 0)
            plan_impact(x->p, IMPACT_TEAM_EMPTY, DOCUMENT_TEAM, c->name, -1,
                        "it has no members any more, so only administrators can approve its "
                        "requests, manage what it owns, or add a member");
    }
    if (t.changes.n > 0 && x->p->out->violations.n == 0) {
        check_documents(&t);
        check_topics_of_groups(&t);
    }
    map_free(&t.changes);
}
