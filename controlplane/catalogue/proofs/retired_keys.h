/* Retired keys: those of a deleted Producer. They verify stored records, and admit no new ones.
 * A revoked key is also retired when its Producer needs the room for a new one.
 *
 * In the row of a retired key, `position` is the time of the deletion. With the producer's name, it
 * identifies a meta row that has the team and the topics, each followed by a newline. Releases
 * before 0.4.0 wrote no such row. */
#ifndef CATALOGUE_RETIRED_KEYS_H
#define CATALOGUE_RETIRED_KEYS_H

#include "catalogue/view.h"

/* The producer of a retired key has `deleted` set. NULL: there is no such key. */
const struct view_key *view_retired_key(const struct view *v, struct slice kid);

static inline const struct view_key *view_key_ever(const struct view *v, struct slice kid)
{
    const struct view_key *k = view_key_by_id(v, kid);
    return k ? k : view_retired_key(v, kid);
}

/* The number of retired keys of this producer, or of all if it is SLICE_NULL. They are at the
 * positions from *from on. */
size_t view_retired_keys_of(const struct view *v, struct slice producer, size_t *from);
const struct view_key *view_retired_key_at(const struct view *v, size_t i);
/* The key's not_after. A key that an earlier release retired may have none, but must not be
 * published as valid. */
int64_t view_key_end_ms(const struct producer *p, const struct producer_key *k, int64_t now_ms);

/* ---- rows ---- */

struct row;

enum { KEY_ROW_REVOKED = 1, KEY_ROW_RETIRED = 2 }; /* the bits of the column `state` */

struct producer_key key_of_row(const struct row *r, struct arena *a);
/* Ends the key's validity at this time, unless it ends earlier. */
void key_row_end(struct row *r, int64_t end_ms);
struct row deleted_producer_row(const struct producer *p, int64_t deleted_ms, struct arena *a);

#endif
