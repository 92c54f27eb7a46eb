/* safeguards.permissions: permissions refer to names, so they are removed together with their user,
 * team or topic. Otherwise the next bearer of the name would have them. Internal to the module. */
#ifndef DECIDE_DEPARTURES_H
#define DECIDE_DEPARTURES_H

#include "decide/plan.h"

/* Each does nothing without the safeguard. A topic departs when it can no longer be undeleted;
 * while it `is_kept`, the plan only announces that. */
void departures_note_user(struct plan *p, struct slice user);
void departures_note_team(struct plan *p, struct slice team);
void departures_note_topic(struct plan *p, const struct view_topic *t, bool is_kept);

#endif
