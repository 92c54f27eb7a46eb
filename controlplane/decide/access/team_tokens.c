#include "decide/access/access.h"

#include "catalogue/access/team_names.h"
#include "catalogue/access/team_rights.h"
#include "decide/plan_caller.h"

static bool has_all_members(const struct team *t, const struct team *of)
{
    for (size_t i = 0; of && i < of->members.n; i++)
        if (!team_has_member(t, of->members.item[i]))
            return false;
    return true;
}

void team_tokens_follow(struct plan *p, int index, const struct team *was, const struct team *now)
{
    struct slice team = now ? now->name : was->name;
    if (plan_token_team(p).n && !(has_all_members(was, now) && has_all_members(now, was)))
        plan_violation(p, index, VIOLATION_ACCESS_DENIED, "/members",
                       "a team's token cannot change members, so a member must apply this");
    for (size_t i = 0; i < p->v->tokens_n; i++) {
        const struct view_token *t = &p->v->token[i];
        /* A restore can bring back the token of someone who has left, which must stay useless if
         * that person returns. */
        if (!slice_eq(t->bounds.team, team) || !view_token_is_good(t, p->r->now_ms) ||
            (team_has_member(was, t->principal) && team_has_member(now, t->principal)))
            continue;
        plan_revoke_token(p, t);
        plan_impact(p, IMPACT_TOKEN_ENDS, DOCUMENT_TEAM, team, -1,
                    "the token %.*s is revoked, because it ends with the membership of %.*s",
                    SLICE_FMT(t->name), SLICE_FMT(t->principal));
    }
}

void team_tokens_check_contract(struct plan *p, int index, const struct contract *k,
                                const struct view_topic *old)
{
    if (plan_token_team(p).n &&
        !(team_rights_cover(k) && (!old || team_rights_cover(old->contract))))
        plan_violation(
            p, index, VIOLATION_ACCESS_DENIED, "/access",
            "a team's token changes only topics that have access: team and keep it, so a "
            "member must apply this");
}
