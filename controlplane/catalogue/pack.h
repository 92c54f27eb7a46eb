/* Numbers and slices as bytes, for what one node sends to another: varints, length-prefixed bytes.
 * Reading checks every length; the first fault sticks. Internal to the room. */
#ifndef CATALOGUE_PACK_H
#define CATALOGUE_PACK_H

#include "base/arena.h"
#include "base/bytes.h"

void pack_u64(struct bytes *out, uint64_t v);
void pack_i64(struct bytes *out, int64_t v);
void pack_difference(struct bytes *out, int64_t value, int64_t base); /* it may wrap around */
void pack_slice(struct bytes *out, struct slice s);                   /* null and empty differ */

struct unpack {
    const uint8_t *p, *end;
    bool failed;
};
struct unpack unpack_of(struct slice s);
uint64_t unpack_u64(struct unpack *u);
int64_t unpack_i64(struct unpack *u);
int64_t unpack_difference(struct unpack *u, int64_t base);
int32_t unpack_i32(struct unpack *u); /* fails when it does not fit */
bool unpack_bool(struct unpack *u);   /* 0 or 1 */
size_t unpack_count(struct unpack *u, size_t most);
struct slice unpack_slice(struct unpack *u);
struct slice unpack_copy(struct unpack *u, struct arena *a);
void unpack_text(struct unpack *u, char *to,
                 size_t cap); /* with its NUL; fails when it is longer */
void unpack_exactly(struct unpack *u, void *to, size_t n); /* n bytes, length-prefixed */

#endif
