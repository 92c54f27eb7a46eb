/* Which workloads and further faults a history has: sets of MODE_BIT (cluster.h). */
#ifndef HARNESS_MODES_H
#define HARNESS_MODES_H

#include "harness/cluster.h"

/* The features that decide what the copies of a record hold, and who may read them. A seed chooses
 * each independently of the others. */
#define MODES_OF_COPIES                                                                            \
    (MODE_BIT(tier) | MODE_BIT(standby) | MODE_BIT(erase) | MODE_BIT(masks) | MODE_BIT(access) |   \
     MODE_BIT(backup))

const char *mode_option(int mode);
bool modes_go_together(uint64_t modes);
uint64_t modes_complete(uint64_t modes); /* adds --basic where it is implied */
/* Adds what the seed chooses. A new mode does not change whether a seed draws another. */
uint64_t modes_mix(uint64_t modes, uint64_t seed);
/* The planted bug at this place among all, and the modes that can find it. NULL after the last. */
const struct cluster_plant *modes_plant_at(unsigned place, uint64_t *modes);

#endif
