/* The cluster's secret, from which pseudonyms are computed. It is created with the first contract
 * that has one. A standby copies it, and it leaves the cluster only encrypted, for a backup. */
#ifndef CATALOGUE_PSEUDONYM_SECRET_H
#define CATALOGUE_PSEUDONYM_SECRET_H

#include "catalogue/view.h"
#include "policy/pseudonym.h"

/* PSEUDONYM_SECRET_BYTES, or NULL if there is none yet. */
const uint8_t *view_pseudonym_secret(const struct view *v);
/* The first topic that has pseudonyms, also a deleted one that is kept; NULL: there is none. */
const struct view_topic *view_topic_with_pseudonyms(const struct view *v);

struct catalogue;
struct view_full;
void pseudonym_secret_build(struct catalogue *c, struct view_full *full);

#endif
