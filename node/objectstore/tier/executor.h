/* A store as a struct tier_executor, for one thread that blocks. */
#ifndef TIERSTORE_EXECUTOR_H
#define TIERSTORE_EXECUTOR_H

#include "objectstore/tier/tierstore.h"

/* Fails as tierstore_new does. */
int tierstore_executor_new(struct tier_executor **out, const struct tierstore_config *config,
                           struct err *err);

#endif
