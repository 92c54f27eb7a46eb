#ifndef HARNESS_SITES_CATALOGUE_H
#define HARNESS_SITES_CATALOGUE_H

#include "catalogue/catalogue.h"

/* Names a row that a standby copies and in which the two differ, or returns NULL. */
const char *sites_catalogue_difference(struct catalogue *a, struct catalogue *b,
                                       struct arena *arena);

#endif
