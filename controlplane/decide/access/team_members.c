/* Listing a principal in a Team or a Producer can move its usage, and with it the Quota that limits
 * it. The team to which it is charged must therefore approve. */
#include "access/rules.h"
#include "catalogue/access/principal_teams.h"
#include "decide/access/difference.h"
#include "decide/decisions.h"
#include "decide/plan_steps.h"
#include "decide/plan_waiting.h"
#include "policy/name_list.h"

static struct name_list listed_principals(const struct document *d)
{
    return d->kind == DOCUMENT_TEAM ? d->team.members : d->producer.principals;
}

/* A login always belongs to its team, and a membership takes precedence over a Producer. */
static bool listing_can_move(const struct view *v, const struct document *d, struct slice who)
{
    return !slice_starts(who, SLICE_LIT("team:")) && !access_login_team(v->access, who).n &&
           (d->kind == DOCUMENT_TEAM || !access_team(v->access, who, 0).n);
}

static void wait_for_charged_teams(struct plan *p, struct principal_teams *teams,
                                   const struct document *d)
{
    const struct view_document *old = view_document_by_name(p->v, d->kind, d->name);
    struct name_list names = listed_principals(d);
    for (size_t i = 0; i < names.n; i++) {
        struct slice who = names.item[i];
        if ((old && name_list_has(listed_principals(old->document), who)) ||
            !listing_can_move(p->v, d, who))
            continue;
        (void)principal_teams_follow(teams, p->v);
        struct slice team = principal_teams_find(teams, who);
        if (!team.n || plan_is_member(p, team, p->r->principal))
            continue;
        const char *what = arena_printf(&p->arena, "%s %.*s lists %.*s of the team %.*s",
                                        document_kind_name(d->kind), SLICE_FMT(d->name),
                                        SLICE_FMT(who), SLICE_FMT(team));
        plan_impact(p, IMPACT_NEEDS_CONSENT, d->kind, d->name, -1,
                    "%.*s belongs to the team %.*s: this change waits for its approval",
                    SLICE_FMT(who), SLICE_FMT(team));
        waiting_need(p, &(struct need){.kind = d->kind,
                                       .name = d->name,
                                       .team = arena_copy(&p->arena, team),
                                       .what = what,
                                       .is_collected = true});
    }
}

/* A Grant's `principals` accept these forms, which suggests that `members` does too. */
static void report_idle_member(struct plan *p, const struct team *team)
{
    for (size_t i = 0; i < team->members.n; i++) {
        struct slice who = team->members.item[i];
        if (!slice_eq_str(who, "*") && !slice_starts(who, SLICE_LIT("team:")) &&
            !access_login_team(p->v->access, who).n)
            continue;
        plan_notice(p, NOTICE_MEMBER_IDLE, document_kind_name(DOCUMENT_TEAM), team->name,
                    arena_printf(&p->arena,
                                 "the member %.*s gets no access: members are single principals "
                                 "other than team logins",
                                 SLICE_FMT(who)),
                    "list the people themselves, or give access with a Grant or Producer");
        return;
    }
}

void team_members_settle(struct plan *p)
{
    for (size_t i = 0; i < p->changed_n; i++)
        if (p->changed[i].kind == DOCUMENT_TEAM && p->changed[i].now)
            report_idle_member(p, &p->changed[i].now->team);
    if (!p->r->owner_checked || p->out->code != ERR_OK || p->out->violations.n > 0)
        return;
    struct principal_teams teams = {.by_principal.seed = p->documents.seed};
    for (size_t i = 0; i < p->apply->documents_n; i++) {
        const struct document *d = p->apply->documents[i].document;
        if (d->kind == DOCUMENT_TEAM || d->kind == DOCUMENT_PRODUCER)
            wait_for_charged_teams(p, &teams, d);
    }
    principal_teams_free(&teams);
}
