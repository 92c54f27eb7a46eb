/* Filling results, and remembering them by idempotency key. Internal to the room. */
#ifndef CATALOGUE_OUTCOME_H
#define CATALOGUE_OUTCOME_H

#include "catalogue/internal.h"

void outcome_set(struct result *out, enum err_code code, const char *reason, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* Packs a successful result for the idempotency table. The table is replicated state, so w is
 * taken from the log entry and does not depend on whether this node knows the kind. */
void outcome_pack(const struct result *r, const struct result_wire *w, struct bytes *out);
/* result.partitions as bytes, and back: false when they are out of form. Nothing for none. */
void outcome_pack_partitions(const struct result *r, struct bytes *out);
bool outcome_unpack_partitions(struct slice in, struct result *r);
/* Room for so many outcomes, all ERR_OK. */
void result_partitions_new(struct result *r, size_t n);
/* The result recorded under this key, if any: true. When what was asked then differs from `request`
 * (its digest), the result is ERR_CONFLICT "idempotency.mismatch". */
bool outcome_recorded(struct catalogue *c, enum request_kind kind, struct slice principal,
                      struct slice key, struct slice request, struct result *out);
/* Digest over everything that makes a request what it is. */
void outcome_request_digest(const struct request *r, uint8_t out[DIGEST_BYTES]);
/* Computes that digest in advance for a set of documents, which can be too large for the control
 * thread. The request must not change afterwards. */
void outcome_prepare_digest(struct request *r);

#endif
