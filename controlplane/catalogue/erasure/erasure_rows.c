#include "catalogue/erasure/erasure_rows.h"

#include "base/codec.h"
#include "catalogue/kinds.h"

enum { KEY_CHARS = 2 * ERASURE_KEY_BYTES, HASH_CHARS = 2 * ERASURE_HASH_BYTES };

/* Frees `packed`. */
static struct row row_of(const char *name, int64_t number, struct bytes *packed, struct arena *a)
{
    struct bytes text = {0};
    base64url_add(&text, bytes_slice(packed));
    struct row r = meta_row_named(name, number, arena_copy(a, bytes_slice(&text)));
    bytes_free(&text);
    bytes_free(packed);
    return r;
}

static struct unpack open_row(const struct row *r, struct arena *a)
{
    struct slice text = r->cell[META_CONTENT].b;
    uint8_t *packed = arena_alloc(a, text.n + 1);
    size_t n = 0;
    bool is_valid = base64url_get(text, packed, text.n, &n);
    struct unpack u = unpack_of(slice_of(packed, is_valid ? n : 0));
    u.failed = !is_valid;
    return u;
}

static bool is_consumed(const struct unpack *u)
{
    return !u->failed && u->p == u->end;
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
    if (r->table->id != TABLE_META || !slice_take(&name, meta_name(META_KEY_ERASURE)) ||
        name.n < KEY_CHARS ||
        !hex_get(slice_of(name.p, KEY_CHARS), key ? key : unused, ERASURE_KEY_BYTES, &n))
        return ERASURE_ROW_NONE;
    if (name.n == KEY_CHARS)
        return ERASURE_ROW_HEAD;
    return name.n == KEY_CHARS + 1 + HASH_CHARS ? ERASURE_ROW_STEP : ERASURE_ROW_NONE;
}

/* --- heads --- */

struct erasure_head erasure_head_of(const struct view_erasure *e)
{
    return (struct erasure_head){.e = *e,
                                 .checked_steps = e->is_checked ? e->steps : 0,
                                 .done_steps = e->done_ms ? e->steps : 0};
}

static void pack_digest(struct bytes *out, bool has_digest, const uint8_t salt[16],
                        const uint8_t digest[32])
{
    pack_u64(out, has_digest);
    if (has_digest) {
        pack_slice(out, slice_of(salt, 16));
        pack_slice(out, slice_of(digest, 32));
    }
}

static bool unpack_digest(struct unpack *u, uint8_t salt[16], uint8_t digest[32])
{
    if (!unpack_bool(u))
        return false;
    unpack_exactly(u, salt, 16);
    unpack_exactly(u, digest, 32);
    return true;
}

struct row erasure_head_row(const struct erasure_head *h, struct arena *a)
{
    const struct view_erasure *e = &h->e;
    struct bytes packed = {0};
    pack_slice(&packed, e->reference);
    pack_slice(&packed, e->requester);
    pack_slice(&packed, e->approver);
    pack_i64(&packed, e->created_ms);
    pack_i64(&packed, e->done_ms);
    pack_i64(&packed, h->checked_steps);
    pack_i64(&packed, h->done_steps);
    pack_u64(&packed, e->all_topics);
    pack_digest(&packed, e->has_digest, e->salt, e->digest);
    return row_of(name_of(e->key, NULL, a), e->id, &packed, a);
}

bool erasure_head_read(const struct row *r, struct arena *a, struct erasure_head *out)
{
    struct view_erasure *e = &out->e;
    struct unpack u = open_row(r, a);
    *out = (struct erasure_head){.e.id = r->cell[META_NUMBER].i};
    e->reference = unpack_slice(&u);
    e->requester = unpack_slice(&u);
    e->approver = unpack_slice(&u);
    e->created_ms = unpack_i64(&u);
    e->done_ms = unpack_i64(&u);
    out->checked_steps = unpack_i64(&u);
    out->done_steps = unpack_i64(&u);
    e->all_topics = unpack_bool(&u);
    e->has_digest = unpack_digest(&u, e->salt, e->digest);
    return is_consumed(&u) && erasure_row_kind(r, e->key) == ERASURE_ROW_HEAD && e->id > 0 &&
           e->id <= ERASURE_ID_MAX && erasure_reference_is_valid(e->reference);
}

/* --- steps --- */

struct row erasure_step_row(const uint8_t key[ERASURE_KEY_BYTES], const struct erasure_step *s,
                            struct arena *a)
{
    uint8_t hash[ERASURE_HASH_BYTES];
    struct bytes packed = {0};
    erasure_step_hash(s, hash);
    pack_i64(&packed, s->time_ms);
    erasure_step_pack(&packed, s);
    return row_of(name_of(key, hash, a), s->sequence, &packed, a);
}

bool erasure_step_read(const struct row *r, struct arena *a, struct erasure_step *out)
{
    struct unpack u = open_row(r, a);
    int64_t time_ms = unpack_i64(&u);
    *out = erasure_step_unpack(&u, a);
    out->time_ms = time_ms;
    out->sequence = r->cell[META_NUMBER].i;
    return is_consumed(&u) && !erasure_step_problem(out);
}

bool erasure_row_is_valid(const struct row *r)
{
    uint8_t key[ERASURE_KEY_BYTES];
    struct erasure_head head;
    struct erasure_step step;
    struct arena a;
    enum erasure_row kind = erasure_row_kind(r, key);
    arena_init(&a, 0);
    bool is_valid = kind != ERASURE_ROW_NONE &&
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

struct row erasure_confirmation_row(const struct erasure_confirmation *c, struct arena *a)
{
    struct bytes packed = {0};
    pack_i64(&packed, c->node);
    for (int part = 0; part < ERASURE_PARTS; part++)
        pack_i64(&packed, c->sequence[part]);
    return row_of(arena_printf(a, "%s%d", meta_name(META_KEY_ERASURE_NODE), c->node),
                  (int64_t)c->broker_epoch, &packed, a);
}

bool erasure_confirmation_read(const struct row *r, struct erasure_confirmation *out)
{
    struct arena a;
    arena_init(&a, 0);
    struct unpack u = open_row(r, &a);
    out->node = unpack_i32(&u);
    out->broker_epoch = (uint64_t)r->cell[META_NUMBER].i;
    for (int part = 0; part < ERASURE_PARTS; part++)
        out->sequence[part] = unpack_i64(&u);
    bool is_valid = !u.failed;
    arena_free(&a);
    return is_valid;
}

/* --- requests --- */

struct erasure_step erasure_request_step(const struct request_erasure *r)
{
    return (struct erasure_step){
        .topic = r->topic, .topics_n = r->topics_n, .gap = r->gap, .gaps_n = r->gaps_n};
}

void erasure_request_pack(struct bytes *out, const struct request_erasure *r)
{
    const struct erasure_step step = erasure_request_step(r);
    pack_slice(out, r->reference);
    pack_digest(out, r->has_digest, r->salt, r->digest);
    pack_u64(out, r->all_topics);
    pack_i64(out, r->more_records);
    erasure_step_pack(out, &step);
    pack_i64(out, r->id);
    pack_i64(out, r->if_sequence);
    pack_i64(out, r->sequence);
    pack_i64(out, r->node_id);
    pack_u64(out, r->broker_epoch);
    pack_u64(out, r->part);
    pack_slice(out, r->list);
}

void erasure_request_unpack(struct unpack *u, struct arena *a, struct request_erasure *r)
{
    r->reference = unpack_copy(u, a);
    r->has_digest = unpack_digest(u, r->salt, r->digest);
    r->all_topics = unpack_bool(u);
    r->more_records = unpack_i64(u);
    const struct erasure_step step = erasure_step_unpack(u, a);
    r->topic = step.topic;
    r->topics_n = step.topics_n;
    r->gap = step.gap;
    r->gaps_n = step.gaps_n;
    r->id = unpack_i64(u);
    r->if_sequence = unpack_i64(u);
    r->sequence = unpack_i64(u);
    r->node_id = unpack_i32(u);
    r->broker_epoch = unpack_u64(u);
    uint64_t part = unpack_u64(u);
    u->failed |= part >= ERASURE_PARTS;
    r->part = u->failed ? ERASURE_LOGS : (enum erasure_part)part;
    r->list = unpack_copy(u, a);
}
