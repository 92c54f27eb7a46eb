/* The keys and the state of webhooks, from rows to views. */
#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/internal.h"
#include "catalogue/webhooks/webhooks.h"

#include <stdatomic.h>
#include <stdlib.h>

/* A row holds old_until_ms, disabled_version, the keys and the old keys. An extension may follow:
 * a head, the older keys, the headers and the start offsets. */
enum {
    KEYS_BYTES = WEBHOOK_SECRET_MAX_BYTES + 1 + WEBHOOK_SEED_BYTES,
    KEYS_AT = 16,
    ROW_BYTES = KEYS_AT + 2 * KEYS_BYTES,
    OLDER_BYTES = 8 + KEYS_BYTES,
};
enum { /* positions in the extension */
       PAUSED_AT = 0,
       TOPIC_NEW_AT = 1,
       OLDER_N_AT = 2,
       HEADERS_N_AT = 3,
       OFFSETS_N_AT = 7,
       START_MS_AT = 11,
       TOPIC_AT = 19,
       RESUMED_MS_AT = 35,
       EXTENSION_HEAD_BYTES = 43,
       HOLD_BYTES = 16, /* optional, at the end */
};
_Static_assert(sizeof(struct webhook_keys) == KEYS_BYTES, "the struct is the stored form");

/* Immutable once created; shared by views until a row changes. */
struct part_webhooks {
    _Atomic uint32_t refs;
    struct view_webhook *item; /* sorted by name */
    size_t n;
    struct arena arena;
};

static void encode_extension(const struct view_webhook *w, struct bytes *out)
{
    bytes_add_u8(out, w->is_paused);
    bytes_add_u8(out, w->start.is_topic_new);
    bytes_add_u8(out, (uint8_t)w->older_n);
    bytes_add_be32(out, (uint32_t)w->headers.n);
    bytes_add_be32(out, (uint32_t)(w->start.offsets.n / sizeof(int64_t)));
    bytes_add_be64(out, (uint64_t)w->start.time_ms);
    bytes_add(out, &w->start.topic, sizeof w->start.topic);
    bytes_add_be64(out, (uint64_t)w->resumed_ms);
    for (size_t i = 0; i < w->older_n; i++) {
        bytes_add_be64(out, (uint64_t)w->older[i].until_ms);
        bytes_add(out, &w->older[i].keys, KEYS_BYTES);
    }
    bytes_add_slice(out, w->headers);
    bytes_add_slice(out, w->start.offsets);
    if (w->held_until_ms) {
        bytes_add_be64(out, (uint64_t)w->held_until_ms);
        bytes_add_be64(out, w->held_version);
    }
}

static bool decode_extension(struct slice in, struct view_webhook *w)
{
    if (in.n < EXTENSION_HEAD_BYTES)
        return in.n == 0;
    const uint8_t *p = in.p + EXTENSION_HEAD_BYTES;
    size_t headers_n = be32_get(in.p + HEADERS_N_AT);
    size_t offsets_bytes = be32_get(in.p + OFFSETS_N_AT) * sizeof(int64_t);
    w->is_paused = in.p[PAUSED_AT];
    w->older_n = in.p[OLDER_N_AT];
    w->start.is_topic_new = in.p[TOPIC_NEW_AT];
    w->start.time_ms = (int64_t)be64_get(in.p + START_MS_AT);
    memcpy(&w->start.topic, in.p + TOPIC_AT, sizeof w->start.topic);
    w->resumed_ms = (int64_t)be64_get(in.p + RESUMED_MS_AT);
    if (w->older_n > WEBHOOK_OLDER_KEYS_MAX ||
        in.n < EXTENSION_HEAD_BYTES + w->older_n * OLDER_BYTES + headers_n + offsets_bytes)
        return false;
    for (size_t i = 0; i < w->older_n; i++, p += OLDER_BYTES) {
        w->older[i].until_ms = (int64_t)be64_get(p);
        memcpy(&w->older[i].keys, p + 8, KEYS_BYTES);
        if (w->older[i].keys.secret_n > WEBHOOK_SECRET_MAX_BYTES)
            return false;
    }
    w->headers = slice_of(p, headers_n);
    w->start.offsets = slice_of(p + headers_n, offsets_bytes);
    p += headers_n + offsets_bytes;
    if (slice_end(in) - p >= HOLD_BYTES) {
        w->held_until_ms = (int64_t)be64_get(p);
        w->held_version = be64_get(p + 8);
    }
    return true;
}

struct slice webhook_state_encode(const struct view_webhook *w, struct arena *a)
{
    struct bytes row = {0};
    uint8_t p[ROW_BYTES];
    be64_put(p, (uint64_t)w->old_until_ms);
    be64_put(p + 8, w->disabled_version);
    memcpy(p + KEYS_AT, &w->keys, KEYS_BYTES);
    memcpy(p + KEYS_AT + KEYS_BYTES, &w->old_keys, KEYS_BYTES);
    bytes_add(&row, p, sizeof p);
    if (w->is_paused || w->resumed_ms || w->older_n || w->headers.n || w->start.time_ms ||
        w->held_until_ms)
        encode_extension(w, &row);
    struct slice content = arena_copy(a, bytes_slice(&row));
    bytes_free(&row);
    return content;
}

static bool decode(struct slice content, struct view_webhook *w)
{
    if (content.n < ROW_BYTES)
        return false;
    w->old_until_ms = (int64_t)be64_get(content.p);
    w->disabled_version = be64_get(content.p + 8);
    memcpy(&w->keys, content.p + KEYS_AT, KEYS_BYTES);
    memcpy(&w->old_keys, content.p + KEYS_AT + KEYS_BYTES, KEYS_BYTES);
    return decode_extension(slice_from(content, ROW_BYTES), w) &&
           w->keys.secret_n <= WEBHOOK_SECRET_MAX_BYTES &&
           w->old_keys.secret_n <= WEBHOOK_SECRET_MAX_BYTES;
}

static int by_name(const void *a, const void *b)
{
    return slice_cmp(((const struct view_webhook *)a)->name,
                     ((const struct view_webhook *)b)->name);
}

struct part_webhooks *part_webhooks_make(struct catalogue *c)
{
    struct part_webhooks *p = MEM_NEW(struct part_webhooks);
    size_t cap = 0, skip = sizeof META_WEBHOOK - 1;
    atomic_init(&p->refs, 1);
    arena_init(&p->arena, 0);
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM meta WHERE name GLOB '" META_WEBHOOK
                                            "*' ORDER BY name");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        struct slice name = r.cell[META_NAME].b;
        struct view_webhook w = {
            .name = arena_copy(&p->arena, slice_of(name.p + skip, name.n - skip)), .rev = r.rev};
        if (!decode(arena_copy(&p->arena, r.cell[META_CONTENT].b), &w))
            continue;
        MEM_ROOM(p->item, p->n, cap, 4);
        p->item[p->n++] = w;
    }
    sqlite3_finalize(st);
    return p;
}

struct part_webhooks *part_webhooks_ref(struct part_webhooks *p)
{
    if (p)
        atomic_fetch_add_explicit(&p->refs, 1, memory_order_relaxed);
    return p;
}

void part_webhooks_unref(struct part_webhooks *p)
{
    if (!p || atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) != 1)
        return;
    mem_free(p->item);
    arena_free(&p->arena);
    mem_free(p);
}

const struct view_webhook *view_webhook_by_name(const struct view *v, struct slice name)
{
    const struct part_webhooks *p = full_of(v)->parts.webhooks;
    struct view_webhook key = {.name = name};
    return p && p->n ? bsearch(&key, p->item, p->n, sizeof key, by_name) : NULL;
}
