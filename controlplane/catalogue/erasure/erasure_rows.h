/* The rows of erasures, which are in the table meta. Internal to the catalogue and to decide.
 *
 *   erasure/KEY               the head. number: the ID
 *   erasure/KEY/HASH          a step, which never changes. number: its sequence in this cluster
 *   erasure_pack/NAME         erasures that are done, instead of those rows (erasure_pack.h)
 *   erasure_node/NODE         its confirmations. number: its broker epoch
 *   erasure_surplus/KEY/HASH  at a standby: the primary lacks this step
 *
 * KEY, HASH and NAME are hexadecimal. Contents other than packs are packed and in base64url. */
#ifndef CATALOGUE_ERASURE_ROWS_H
#define CATALOGUE_ERASURE_ROWS_H

#include "catalogue/erasure/erasure_step.h"
#include "catalogue/request_payloads.h"
#include "catalogue/rows.h"

#define ERASURE_ID_MAX ((int64_t)1 << 40)

/* An erasure is checked or done while it has no more steps than it had then. */
struct erasure_head {
    struct view_erasure e; /* without what follows from its steps */
    int64_t checked_steps, done_steps;
};

struct erasure_confirmation {
    int32_t node; /* or ERASURE_STANDBY */
    uint64_t broker_epoch;
    int64_t sequence[ERASURE_PARTS];
};

enum erasure_row { ERASURE_ROW_NONE, ERASURE_ROW_HEAD, ERASURE_ROW_STEP, ERASURE_ROW_PACK };
/* Of any row. `key` may be NULL; for a pack it receives the name. */
enum erasure_row erasure_row_kind(const struct row *r, uint8_t key[ERASURE_KEY_BYTES]);
/* For a row from another site. */
bool erasure_row_is_valid(const struct row *r);

/* The cells of a row are in the arena. Reading fails if the row is malformed. */
struct erasure_head erasure_head_of(const struct view_erasure *e);
struct row erasure_head_row(const struct erasure_head *h, enum view_level level, struct arena *a);
bool erasure_head_read(const struct row *r, struct arena *a, struct erasure_head *out);
/* The step must be the result of erasure_steps_merge. */
struct row erasure_step_row(const uint8_t key[ERASURE_KEY_BYTES], const struct erasure_step *s,
                            enum view_level level, struct arena *a);
bool erasure_step_read(const struct row *r, struct arena *a, struct erasure_step *out);
/* The row of a packed head, if `hash` is NULL, or of a packed step. */
struct row erasure_own_row(const uint8_t key[ERASURE_KEY_BYTES], const uint8_t *hash,
                           int64_t number, struct slice packed, struct arena *a);
struct row erasure_pack_row(const uint8_t name[ERASURE_KEY_BYTES], struct slice pack,
                            struct arena *a);
/* For the row of a step, or its mark as surplus. */
bool erasure_step_name_read(const struct row *r, uint8_t key[ERASURE_KEY_BYTES],
                            uint8_t hash[ERASURE_HASH_BYTES]);
struct row erasure_confirmation_row(const struct erasure_confirmation *c, enum view_level level,
                                    struct arena *a);
bool erasure_confirmation_read(const struct row *r, struct erasure_confirmation *out);
struct row erasure_surplus_row(const struct row *step, struct arena *a);

struct erasure_step erasure_request_step(const struct request_erasure *r);

#endif
