#include "catalogue/erasure/erasure_rows.h"

#include "base/codec.h"
#include "catalogue/erasure/erasure_members.h"
#include "catalogue/erasure/erasure_pack.h"
#include "catalogue/kinds.h"
#include "catalogue/values.h"

enum { KEY_CHARS = 2 * ERASURE_KEY_BYTES, HASH_CHARS = 2 * ERASURE_HASH_BYTES };

static struct unpack open_row(const struct row *r, struct arena *a)
{
    struct slice text = r->cell[META_CONTENT].b;
    return unpack_of_text(text, arena_alloc(a, text.n + 1), text.n);
}

/* `hash` is NULL for the head. */
static const char *name_of(const uint8_t *key, const uint8_t *hash, struct arena *a)
{
    struct bytes name = {0};
    bytes_add_str(&name, meta_name(META_KEY_ERASURE));
    hex_add(&name, slice_of(key, ERASURE_KEY_BYTES));
    if (hash) {
        bytes_add_u8(&name, '/');
        hex_add(&name, slice_of(hash, ERASURE_HASH_BYTES));
    }
    const char *copy = arena_strdup(a, bytes_slice(&name));
    bytes_free(&name);
    return copy;
}

enum erasure_row erasure_row_kind(const struct row *r, uint8_t key[ERASURE_KEY_BYTES])
{
    struct slice name = r->cell[META_NAME].b;
    uint8_t unused[ERASURE_KEY_BYTES];
    size_t n = 0;
    if (r->table->id != TABLE_META)
        return ERASURE_ROW_NONE;
    bool is_pack = slice_take(&name, meta_name(META_KEY_ERASURE_PACK));
    if ((is_pack ? name.n != KEY_CHARS : !slice_take(&name, meta_name(META_KEY_ERASURE))) ||
        name.n < KEY_CHARS ||
        !hex_get(slice_of(name.p, KEY_CHARS), key ? key : unused, ERASURE_KEY_BYTES, &n))
        return ERASURE_ROW_NONE;
    if (name.n == KEY_CHARS)
        return is_pack ? ERASURE_ROW_PACK : ERASURE_ROW_HEAD;
    return name.n == KEY_CHARS + 1 + HASH_CHARS ? ERASURE_ROW_STEP : ERASURE_ROW_NONE;
}

bool erasure_step_name_read(const struct row *r, uint8_t key[ERASURE_KEY_BYTES],
                            uint8_t hash[ERASURE_HASH_BYTES])
{
    struct slice name = r->cell[META_NAME].b;
    size_t n = 0;
    return (slice_take(&name, meta_name(META_KEY_ERASURE)) ||
            slice_take(&name, meta_name(META_KEY_ERASURE_SURPLUS))) &&
           name.n == KEY_CHARS + 1 + HASH_CHARS &&
           hex_get(slice_of(name.p, KEY_CHARS), key, ERASURE_KEY_BYTES, &n) &&
           hex_get(slice_from(name, KEY_CHARS + 1), hash, ERASURE_HASH_BYTES, &n);
}

struct row erasure_own_row(const uint8_t key[ERASURE_KEY_BYTES], const uint8_t *hash,
                           int64_t number, struct slice packed, struct arena *a)
{
    struct bytes copy = {0};
    bytes_add_slice(&copy, packed);
    return meta_row_named(name_of(key, hash, a), number,
                          packed.n > 0 ? pack_to_text(&copy, a) : SLICE_LIT(""));
}

struct row erasure_pack_row(const uint8_t name[ERASURE_KEY_BYTES], struct slice pack,
                            struct arena *a)
{
    const char *digits = name_of(name, NULL, a) + strlen(meta_name(META_KEY_ERASURE));
    return meta_row_named(arena_printf(a, "%s%s", meta_name(META_KEY_ERASURE_PACK), digits), 0,
                          pack);
}

/* --- heads --- */

struct erasure_head erasure_head_of(const struct view_erasure *e)
{
    return (struct erasure_head){.e = *e,
                                 .checked_steps = e->is_checked ? e->steps : 0,
                                 .done_steps = e->done_ms ? e->steps : 0};
}

struct row erasure_head_row(const struct erasure_head *h, enum view_level level, struct arena *a)
{
    const struct view_erasure *e = &h->e;
    struct bytes packed = {0};
    pack_erasure_head(&packed, h, level);
    return meta_row_named(name_of(e->key, NULL, a), e->id, pack_to_text(&packed, a));
}

bool erasure_head_read(const struct row *r, struct arena *a, struct erasure_head *out)
{
    struct view_erasure *e = &out->e;
    struct unpack u = open_row(r, a);
    *out = (struct erasure_head){.e.id = r->cell[META_NUMBER].i};
    return unpack_erasure_head(&u, NULL, out) && unpack_is_done(&u) &&
           erasure_row_kind(r, e->key) == ERASURE_ROW_HEAD && erasure_head_is_valid(e);
}

/* --- steps --- */

struct row erasure_step_row(const uint8_t key[ERASURE_KEY_BYTES], const struct erasure_step *s,
                            enum view_level level, struct arena *a)
{
    uint8_t hash[ERASURE_HASH_BYTES];
    struct bytes packed = {0};
    erasure_step_hash(s, hash);
    pack_erasure_step(&packed, s, level);
    return meta_row_named(name_of(key, hash, a), s->sequence, pack_to_text(&packed, a));
}

bool erasure_step_read(const struct row *r, struct arena *a, struct erasure_step *out)
{
    struct unpack u = open_row(r, a);
    *out = (struct erasure_step){.sequence = r->cell[META_NUMBER].i};
    return unpack_erasure_step(&u, a, out) && unpack_is_done(&u) && !erasure_step_problem(out);
}

bool erasure_row_is_valid(const struct row *r)
{
    uint8_t key[ERASURE_KEY_BYTES];
    struct erasure_head head;
    struct erasure_step step;
    struct arena a;
    enum erasure_row kind = erasure_row_kind(r, key);
    arena_init(&a, 0);
    bool is_valid;
    if (kind == ERASURE_ROW_PACK)
        is_valid = slice_eq(r->cell[META_NAME].b,
                            erasure_pack_row(key, SLICE_NULL, &a).cell[META_NAME].b) &&
                   erasure_pack_is_valid(r->cell[META_CONTENT].b);
    else
        is_valid = kind != ERASURE_ROW_NONE &&
                   slice_starts(r->cell[META_NAME].b, slice_str(name_of(key, NULL, &a))) &&
                   (kind == ERASURE_ROW_HEAD ? erasure_head_read(r, &a, &head)
                                             : erasure_step_read(r, &a, &step));
    arena_free(&a);
    return is_valid;
}

struct row erasure_surplus_row(const struct row *step, struct arena *a)
{
    struct slice rest = slice_from(step->cell[META_NAME].b, strlen(meta_name(META_KEY_ERASURE)));
    return meta_row_named(
        arena_printf(a, "%s%.*s", meta_name(META_KEY_ERASURE_SURPLUS), SLICE_FMT(rest)), 0,
        SLICE_LIT(""));
}

/* --- confirmations --- */

struct row erasure_confirmation_row(const struct erasure_confirmation *c, enum view_level level,
                                    struct arena *a)
{
    struct bytes packed = {0};
    pack_erasure_confirmation(&packed, c, level);
    return meta_row_named(arena_printf(a, "%s%d", meta_name(META_KEY_ERASURE_NODE), c->node),
                          (int64_t)c->broker_epoch, pack_to_text(&packed, a));
}

bool erasure_confirmation_read(const struct row *r, struct erasure_confirmation *out)
{
    struct arena a;
    arena_init(&a, 0);
    struct unpack u = open_row(r, &a);
    *out = (struct erasure_confirmation){.broker_epoch = (uint64_t)r->cell[META_NUMBER].i};
    bool is_valid = unpack_erasure_confirmation(&u, NULL, out);
    arena_free(&a);
    return is_valid;
}

/* --- requests --- */

struct erasure_step erasure_request_step(const struct request_erasure *r)
{
    return (struct erasure_step){
        .topic = r->topic, .topics_n = r->topics_n, .gap = r->gap, .gaps_n = r->gaps_n};
}
