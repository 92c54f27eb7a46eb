/* Browser sessions: signing out, using a sign-in link, and the audit entry for reading records. */
#ifndef DECIDE_DECIDE_SESSIONS_H
#define DECIDE_DECIDE_SESSIONS_H

#include "decide/plan.h"

void decide_session_end(struct plan *p);
void decide_records_read(struct plan *p);

#endif
