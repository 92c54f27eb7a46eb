/* The longer operations of directory.c. `root` is the store's directory. They return 0 or an errno
 * value, which is ECANCELED if the operation was abandoned. */
#ifndef TIERSTORE_DIRECTORY_OPS_H
#define TIERSTORE_DIRECTORY_OPS_H

#include "objectstore/tier/directory.h"

int directory_put(struct directory *d, int root, const struct tier_op *op, struct progress *p);
int directory_list(int root, struct tier_op *op, struct progress *p);

#endif
