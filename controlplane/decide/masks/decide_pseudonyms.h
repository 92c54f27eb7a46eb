/* The secret of pseudonyms (catalogue/masks/pseudonym_secret.h). */
#ifndef DECIDE_DECIDE_PSEUDONYMS_H
#define DECIDE_DECIDE_PSEUDONYMS_H

#include "decide/plan.h"

/* The plan stores this contract. Creates the secret if it is the first to need one. */
void pseudonyms_provide_secret(struct plan *p, const struct contract *k);

#endif
