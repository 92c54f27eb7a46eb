/* The cluster's secret, from which pseudonyms are computed. It is created with the first contract
 * that has one. A standby copies it, and it leaves the cluster only encrypted, for a backup. */
#ifndef CATALOGUE_PSEUDONYM_SECRET_H
#define CATALOGUE_PSEUDONYM_SECRET_H

#include "catalogue/masks/view_mask.h"
#include "policy/masks/pseudonym.h"

/* The first topic that has pseudonyms, also a deleted one that is kept; NULL: there is none. */
const struct view_topic *view_topic_with_pseudonyms(const struct view *v);

struct catalogue;
struct view_full;
void pseudonym_secret_build(struct catalogue *c, struct view_full *full);

#endif
