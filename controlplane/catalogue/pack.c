#include "catalogue/pack.h"

#include "base/codec.h"

void pack_u64(struct bytes *out, uint64_t v)
{
    bytes_reserve(out, 10);
    out->n += varint_put(out->p + out->n, v);
}

void pack_i64(struct bytes *out, int64_t v)
{
    pack_u64(out, zigzag_encode(v));
}

void pack_slice(struct bytes *out, struct slice s)
{
    pack_u64(out, s.p ? s.n + 1 : 0);
    bytes_add_slice(out, s);
}

struct unpack unpack_of(struct slice s)
{
    return (struct unpack){.p = s.p, .end = slice_end(s)};
}

uint64_t unpack_u64(struct unpack *u)
{
    uint64_t v = 0;
    size_t n = u->failed ? 0 : varint_get(u->p, u->end, 10, &v);
    if (n == 0) {
        u->failed = true;
        return 0;
    }
    u->p += n;
    return v;
}

int64_t unpack_i64(struct unpack *u)
{
    return zigzag_decode(unpack_u64(u));
}

bool unpack_bool(struct unpack *u)
{
    uint64_t v = unpack_u64(u);
    u->failed |= v > 1;
    return v == 1;
}

size_t unpack_count(struct unpack *u, size_t most)
{
    uint64_t n = unpack_u64(u);
    /* Each of them is at least one byte: no count asks for more memory than came in. */
    u->failed |= n > most || n > (uint64_t)(u->end - u->p);
    return u->failed ? 0 : (size_t)n;
}

struct slice unpack_slice(struct unpack *u)
{
    uint64_t n = unpack_u64(u);
    if (u->failed || n == 0)
        return SLICE_NULL;
    if (n - 1 > (uint64_t)(u->end - u->p)) {
        u->failed = true;
        return SLICE_NULL;
    }
    struct slice s = slice_of(u->p, (size_t)n - 1);
    u->p += n - 1;
    return s;
}

struct slice unpack_copy(struct unpack *u, struct arena *a)
{
    struct slice s = unpack_slice(u);
    if (!s.p)
        return s;
    uint8_t *copy = arena_alloc(a, s.n + 1);
    memcpy(copy, s.p, s.n);
    copy[s.n] = 0;
    return slice_of(copy, s.n);
}

void unpack_text(struct unpack *u, char *to, size_t cap)
{
    struct slice s = unpack_slice(u);
    if (s.n >= cap || (s.n && memchr(s.p, 0, s.n))) {
        u->failed = true;
        return;
    }
    if (s.n)
        memcpy(to, s.p, s.n);
    to[s.n] = 0;
}

struct slice pack_to_text(struct bytes *packed, struct arena *a)
{
    struct bytes text = {0};
    base64url_add(&text, bytes_slice(packed));
    struct slice copy = arena_copy(a, bytes_slice(&text));
    bytes_free(&text);
    bytes_free(packed);
    return copy;
}

struct unpack unpack_of_text(struct slice text, uint8_t *room, size_t room_bytes)
{
    size_t n = 0;
    return unpack_of(slice_of(room, base64url_get(text, room, room_bytes, &n) ? n : 0));
}
