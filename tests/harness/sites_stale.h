/* Leases and holds in a pair of sites (invariants 181 and 182). */
#ifndef HARNESS_SITES_STALE_H
#define HARNESS_SITES_STALE_H

#include "harness/sites.h"

enum { PLANT_STANDBY_NOT_AWAITED = 1050, PLANT_SITE_LEASE_ENDLESS, PLANT_HOLD_FORGOTTEN };

void stale_open(struct cluster *c);
/* In some histories, the first site begins as a held restore. Returns true when that has ended. */
bool stale_set_up(struct cluster *c);
void stale_play(struct cluster *c);
bool stale_is_served_at_both_sites(void); /* after the faults */

#endif
