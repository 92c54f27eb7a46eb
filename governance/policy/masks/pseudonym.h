/* Pseudonyms: keyed hashes of a person's ID and its kind (docs/reference/masks.md). Readers store
 * them, so the results must never change. */
#ifndef POLICY_PSEUDONYM_H
#define POLICY_PSEUDONYM_H

#include "base/mask_id.h"
#include "policy/contract.h"

/* A masked record has this header if its contract has pseudonyms. Its value is pseudonym_stamp. */
#define HEADER_PSEUDONYMS "writ-pseudonyms"

enum { PSEUDONYM_SECRET_BYTES = 16, PSEUDONYM_STAMP_BYTES = 16 };

/* As mask_ids.make. `id` is text that is not empty. */
void pseudonym_make(const uint8_t *secret, struct slice kind, struct slice id,
                    struct mask_pseudonym *out);
/* The ID under which a search looks for a pseudonym in retry and dead-letter topics. It is not
 * UTF-8, so no request can name it. The result is in `room`, which is overwritten. */
struct slice pseudonym_as_id(struct slice pseudonym, struct bytes *room);
bool pseudonym_is_id(struct slice id);
/* Hexadecimal digits that identify the secret, and the places and kinds of the pseudonyms. */
void pseudonym_stamp(const uint8_t *secret, const struct personal *p,
                     uint8_t out[PSEUDONYM_STAMP_BYTES]);

#endif
