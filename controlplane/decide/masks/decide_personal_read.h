/* The audit record of an export of a person's records, or of a search for them. */
#ifndef DECIDE_DECIDE_PERSONAL_READ_H
#define DECIDE_DECIDE_PERSONAL_READ_H

struct plan;

void decide_personal_read(struct plan *p);

#endif
