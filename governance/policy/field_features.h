/* The features that the fields of a document need, from the field tables. */
#ifndef POLICY_FIELD_FEATURES_H
#define POLICY_FIELD_FEATURES_H

#include "policy/contract.h"

/* The feature of the next field that is set and has one; NULL: no more. Begin with *row = 0. */
const char *document_next_feature(const struct document *d, size_t *row);

/* As document_write, for a reader that lacks some features: their fields are omitted unless set. */
void document_write_for(const struct document *d,
                        bool (*has_feature)(const void *reader, const char *feature),
                        const void *reader, struct bytes *out);

#endif
