#include "catalogue/erasure/erasure_pack.h"

#include "base/check.h"
#include "catalogue/erasure/erasure_members.h"
#include "catalogue/values.h"

#include <zstd.h>

enum { CODEC_NONE, CODEC_ZSTD, COMPRESSION_LEVEL = 3 };
enum { PLAIN_MAX_BYTES = 2 * (ERASURE_PACK_FULL_BYTES + ERASURE_PACKED_MAX_BYTES) };

static struct slice rest_of(const struct unpack *u)
{
    return slice_of(u->p, (size_t)(u->end - u->p));
}

static struct slice move_to_arena(struct bytes *b, struct arena *a)
{
    struct slice copy = arena_copy(a, bytes_slice(b));
    bytes_free(b);
    return copy;
}

/* --- compression --- */

void erasure_compress(struct slice plain, struct bytes *out)
{
    size_t bound = ZSTD_compressBound(plain.n);
    pack_u64(out, plain.n);
    bytes_reserve(out, bound);
    size_t n = ZSTD_compress(out->p + out->n, bound, plain.p, plain.n, COMPRESSION_LEVEL);
    ASSERT(!ZSTD_isError(n));
    out->n += n;
}

bool erasure_expand(struct slice in, size_t most_bytes, struct arena *a, struct slice *out)
{
    if (in.n == 0)
        return false;
    struct unpack u = unpack_of(in);
    uint64_t n = unpack_u64(&u);
    if (u.failed || n > most_bytes)
        return false;
    uint8_t *plain = arena_alloc(a, (size_t)n + 1);
    *out = slice_of(plain, (size_t)n);
    return ZSTD_decompress(plain, (size_t)n, u.p, rest_of(&u).n) == n;
}

/* --- packs --- */

size_t packed_erasure_bytes(const struct packed_erasure *e)
{
    enum { NUMBERS_BYTES = 16 };
    size_t n = sizeof e->key + NUMBERS_BYTES + e->head.n;
    for (size_t i = 0; i < e->steps_n; i++)
        n += NUMBERS_BYTES + e->step[i].content.n;
    return n;
}

struct slice erasure_pack_write(struct erasure_pack pack, bool compresses, struct arena *a)
{
    struct bytes plain = {0}, out = {0};
    for (const struct packed_erasure *e = pack.item; e != NULL && e < pack.item + pack.n; e++) {
        bytes_add(&plain, e->key, sizeof e->key);
        pack_i64(&plain, e->id);
        pack_slice(&plain, e->head);
        pack_u64(&plain, e->steps_n);
        for (size_t i = 0; i < e->steps_n; i++) {
            pack_i64(&plain, e->step[i].sequence);
            pack_slice(&plain, e->step[i].content);
        }
    }
    bytes_add_u8(&out, compresses ? CODEC_ZSTD : CODEC_NONE);
    if (compresses) {
        erasure_compress(bytes_slice(&plain), &out);
    } else {
        pack_u64(&out, plain.n);
        bytes_add_slice(&out, bytes_slice(&plain));
    }
    bytes_free(&plain);
    return move_to_arena(&out, a);
}

static bool open_pack(struct slice in, struct arena *a, struct slice *plain)
{
    if (in.n < 2 || in.p[0] > CODEC_ZSTD)
        return false;
    if (in.p[0] == CODEC_ZSTD)
        return erasure_expand(slice_from(in, 1), PLAIN_MAX_BYTES, a, plain);
    struct unpack u = unpack_of(slice_from(in, 1));
    uint64_t n = unpack_u64(&u);
    *plain = rest_of(&u);
    return !u.failed && n == plain->n;
}

static bool read_packed(struct unpack *u, struct arena *a, struct packed_erasure *e)
{
    if (rest_of(u).n < sizeof e->key)
        return false;
    memcpy(e->key, u->p, sizeof e->key);
    u->p += sizeof e->key;
    e->id = unpack_i64(u);
    e->head = unpack_slice(u);
    e->steps_n = unpack_count(u, rest_of(u).n / 2);
    if (u->failed || e->steps_n == 0 || e->head.n == 0)
        return false;
    e->step = arena_zalloc(a, e->steps_n, sizeof *e->step);
    for (size_t i = 0; i < e->steps_n; i++) {
        e->step[i].sequence = unpack_i64(u);
        e->step[i].content = unpack_slice(u);
    }
    return !u->failed;
}

bool erasure_pack_read(struct slice in, struct arena *a, struct erasure_pack *out)
{
    struct slice plain;
    *out = (struct erasure_pack){0};
    if (!open_pack(in, a, &plain))
        return false;
    struct unpack u = unpack_of(plain);
    struct packed_erasure *item = arena_zalloc(a, ERASURE_PACK_MEMBERS_MAX, sizeof *item);
    size_t n = 0;
    for (; u.p < u.end; n++) {
        if (n == ERASURE_PACK_MEMBERS_MAX || !read_packed(&u, a, &item[n]))
            return false;
        for (size_t i = 0; i < n; i++)
            if (memcmp(item[i].key, item[n].key, sizeof item->key) == 0)
                return false;
    }
    *out = (struct erasure_pack){item, n};
    return n > 0;
}

bool erasure_pack_is_valid(struct slice in)
{
    struct arena a, steps;
    struct erasure_pack pack;
    arena_init(&a, 0);
    arena_init(&steps, 0);
    bool is_valid = erasure_pack_read(in, &a, &pack);
    for (size_t i = 0; is_valid && i < pack.n; i++) {
        const struct packed_erasure *e = &pack.item[i];
        struct erasure_head head;
        struct erasure_step step;
        is_valid = packed_erasure_head(e, &head);
        for (size_t k = 0; is_valid && k < e->steps_n; k++)
            is_valid = packed_step_read(e->step[k], &steps, &step);
        arena_reset(&steps);
    }
    arena_free(&steps);
    arena_free(&a);
    return is_valid;
}

/* --- one erasure --- */

bool packed_erasure_head(const struct packed_erasure *e, struct erasure_head *out)
{
    struct unpack u = unpack_of(e->head);
    *out = (struct erasure_head){.e.id = e->id};
    memcpy(out->e.key, e->key, sizeof e->key);
    return unpack_erasure_head(&u, NULL, out) && unpack_is_done(&u) &&
           erasure_head_is_valid(&out->e);
}

bool packed_step_read(struct packed_step step, struct arena *a, struct erasure_step *out)
{
    *out = (struct erasure_step){.sequence = step.sequence};
    if (step.content.n == 0)
        return false;
    struct unpack u = unpack_of(step.content);
    return unpack_erasure_step(&u, a, out) && unpack_is_done(&u) && !erasure_step_problem(out);
}

struct packed_erasure packed_erasure_of(const struct erasure_head *head,
                                        const struct erasure_step *step, size_t steps_n,
                                        struct arena *a)
{
    struct packed_erasure e = {.id = head->e.id, .steps_n = steps_n};
    struct bytes packed = {0};
    memcpy(e.key, head->e.key, sizeof e.key);
    pack_erasure_head(&packed, head, VIEW_LEVEL_FIFTH);
    e.head = move_to_arena(&packed, a);
    e.step = arena_zalloc(a, steps_n + 1, sizeof *e.step);
    for (size_t i = 0; i < steps_n; i++) {
        pack_erasure_step(&packed, &step[i], VIEW_LEVEL_FIFTH);
        e.step[i] = (struct packed_step){step[i].sequence, move_to_arena(&packed, a)};
    }
    return e;
}
