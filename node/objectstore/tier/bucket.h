/* A store in a bucket. Requests run on the store's event loop, and digests on the lanes. */
#ifndef TIERSTORE_BUCKET_H
#define TIERSTORE_BUCKET_H

#include "objectstore/tier/state.h"

void bucket_start(struct job *j);
void bucket_take_keys(struct tierstore *s, struct keys_report *report);

#endif
