/* writ check: a schema with value.references is whole only where a cluster's registry is. One that
 * says nothing stands in for it, so that all the rest of its contract is judged. */
#ifndef MAIN_CHECK_REFERENCES_H
#define MAIN_CHECK_REFERENCES_H

#include "base/bytes.h"

/* Two requests with "documents": what is in force (may be empty), and the change. A topic that has
 * references in either gets a stand-in in both, so that no real schema is compared with one. Tells
 * on standard error what is not judged. */
void stand_in_put(struct bytes *before, struct bytes *now);

#endif
