/* Numbers and slices as bytes, for what one node sends to another: varints, length-prefixed bytes.
 * Reading checks every length; the first fault sticks. Internal to the room. */
#ifndef CATALOGUE_PACK_H
#define CATALOGUE_PACK_H

#include "base/arena.h"
#include "base/bytes.h"

void pack_u64(struct bytes *out, uint64_t v);
void pack_i64(struct bytes *out, int64_t v);
void pack_slice(struct bytes *out, struct slice s); /* null and empty differ */

struct unpack {
    const uint8_t *p, *end;
    bool failed;
};
struct unpack unpack_of(struct slice s);
uint64_t unpack_u64(struct unpack *u);
int64_t unpack_i64(struct unpack *u);
bool unpack_bool(struct unpack *u); /* 0 or 1 */
size_t unpack_count(struct unpack *u, size_t most);
struct slice unpack_slice(struct unpack *u);
struct slice unpack_copy(struct unpack *u, struct arena *a);
void unpack_text(struct unpack *u, char *to,
                 size_t cap); /* with its NUL; fails when it is longer */

static inline bool unpack_is_done(const struct unpack *u)
{
    return !u->failed && u->p == u->end;
}

/* Many rows store packed bytes in base64url. The first function frees `packed`. */
struct slice pack_to_text(struct bytes *packed, struct arena *a);
struct unpack unpack_of_text(struct slice text, uint8_t *room, size_t room_bytes);

#endif
