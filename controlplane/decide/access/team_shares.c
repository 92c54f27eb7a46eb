#include "decide/access/team_shares.h"

#include "catalogue/features.h"
#include "usage/share.h"

void team_tally_begin(struct team_tally *t, struct plan *p, int64_t limit)
{
    *t = (struct team_tally){.p = p, .teams.by_principal.seed = p->documents.seed};
    t->account = account_new(p->documents.seed, NULL, NULL);
    t->share = share_new(t->account, "catalogue", limit);
}

struct slice team_tally_holder(struct team_tally *t, struct slice principal)
{
    (void)principal_teams_follow(&t->teams, t->p->v);
    struct slice team = principal_teams_find(&t->teams, principal);
    return team.n ? slice_str(arena_printf(&t->p->arena, "team:%.*s", SLICE_FMT(team))) : principal;
}

void team_tally_add(struct team_tally *t, struct slice holder, int64_t amount)
{
    struct holder *h = account_holder(t->account, holder.n ? holder : SLICE_LIT(""));
    share_add(t->share, h, amount);
    holder_unref(h);
}

int64_t team_tally_held(struct team_tally *t, struct slice holder)
{
    struct holder *h = account_holder(t->account, holder.n ? holder : SLICE_LIT(""));
    int64_t held = share_held(t->share, h);
    holder_unref(h);
    return held;
}

bool team_tally_end(struct team_tally *t, struct slice holder, int64_t amount)
{
    struct holder *h = account_holder(t->account, holder.n ? holder : SLICE_LIT(""));
    bool admits = share_refuses(t->share, h, amount) == NULL;
    holder_unref(h);
    share_free(t->share);
    account_free(t->account);
    principal_teams_free(&t->teams);
    return admits;
}
