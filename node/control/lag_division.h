/* Divides the room of one measurement of lag among the holders of the groups. Pure.
 *
 * A measurement is rebuilt in every round, so it needs no reserve: each holder gets all that it
 * needs, up to one common maximum, which is as high as the room allows. */
#ifndef CONTROL_LAG_DIVISION_H
#define CONTROL_LAG_DIVISION_H

#include "control/lag.h"

/* Sets the maximums of the empty `l`, from what the holders of `before` needed. */
void lag_divide(struct lag *l, const struct lag *before);
/* Call when all rows have been added. Puts the groups of smaller holders first, so that theirs are
 * the times that the leaders look up first, and divides the series. */
void lag_arrange(struct lag *l);

#endif
