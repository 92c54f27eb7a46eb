/* The rule of usage/share.h, for the catalogue's tables that teams share. A tally is built from the
 * table's entries for one decision. Internal to the module. */
#ifndef DECIDE_TEAM_SHARES_H
#define DECIDE_TEAM_SHARES_H

#include "catalogue/access/principal_teams.h"
#include "decide/plan.h"

struct team_tally {
    struct plan *p;
    struct principal_teams teams;
    struct account *account;
    struct share *share;
};

void team_tally_begin(struct team_tally *t, struct plan *p, int64_t limit);
/* The holder of a principal's entries: its team or, without one, the principal. */
struct slice team_tally_holder(struct team_tally *t, struct slice principal);
/* Add the oldest entries first. */
void team_tally_add(struct team_tally *t, struct slice holder, int64_t amount);
int64_t team_tally_held(struct team_tally *t, struct slice holder);
/* Frees the tally. May the holder add an entry of this size? */
bool team_tally_end(struct team_tally *t, struct slice holder, int64_t amount);

#endif
