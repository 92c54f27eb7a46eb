#include "catalogue/erasure/erasure_site.h"

#include "base/map.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasure_list.h"
#include "catalogue/erasure/erasure_progress.h"
#include "catalogue/erasure/erasure_view.h"
#include "catalogue/values.h"

/* The rest follows when the primary has taken these. */
enum { OFFERED_STEPS_MAX = 200, OFFERED_BYTES_MAX = 1 << 20 };

struct offer {
    struct erasure_list *list;
    size_t steps, size_bytes;
};

static void offer_step(struct offer *o, const struct view_erasure *e, size_t i)
{
    erasure_list_add_step(o->list, e, i);
    o->steps++;
    o->size_bytes += erasure_body_of(e)->step[i].content.n + e->more_digests.n + e->members.keys.n;
}

/* `hash` selects one step; NULL: all. */
static void offer_steps(struct offer *o, const struct view_erasure *e, const uint8_t *hash)
{
    const struct erasure_body *b = erasure_body_of(e);
    for (size_t i = 0; i < b->steps_n; i++) {
        if (o->steps >= OFFERED_STEPS_MAX || o->size_bytes >= OFFERED_BYTES_MAX ||
            (hash && memcmp(hash, b->hash[i], ERASURE_HASH_BYTES) != 0))
            continue;
        offer_step(o, e, i);
    }
}

/* A deposed primary learns only in its resync what its successor lacks. Until then it offers those
 * that are not done. */
static void put_surplus(const struct view *v, struct bytes *out)
{
    const struct part_erasures *p = full_of(v)->parts.erasures;
    struct offer o = {.list = erasure_list_new()};
    for (size_t i = 0; p && site_copies(&v->site) && i < p->surplus_n; i++) {
        const struct view_erasure *e = view_erasure_by_key(v, p->surplus[i].key);
        if (e)
            offer_steps(&o, e, p->surplus[i].hash);
    }
    for (size_t i = 0; v->site.status.role == SITE_DEPOSED && view_pending_erasure(v, i); i++)
        offer_steps(&o, view_pending_erasure(v, i), NULL);
    (void)erasure_list_write_piece(o.list, &(struct erasure_cursor){0}, out);
    erasure_list_free(o.list);
}

void erasure_site_write(const struct view *v, struct bytes *out)
{
    int64_t confirmed = view_erasure_nodes_confirmed(v);
    struct bytes keys = {0};
    const struct view_erasure *e;
    for (size_t i = 0; (e = view_pending_erasure(v, i)) != NULL; i++)
        if (e->sequence <= confirmed)
            bytes_add(&keys, e->key, sizeof e->key);
    pack_i64(out, v->site.status.term);
    pack_u64(out, v->site.copied_from);
    pack_u64(out, site_copies(&v->site) ? v->site.copied_version : 0);
    pack_slice(out, bytes_slice(&keys));
    put_surplus(v, out);
    bytes_free(&keys);
}

struct erasure_site erasure_site_read(const struct view *v, struct slice page)
{
    struct unpack u = unpack_of(page);
    int64_t term = unpack_i64(&u);
    uint64_t copied_from = unpack_u64(&u), copied_version = unpack_u64(&u);
    struct slice keys = unpack_slice(&u);
    struct erasure_site s = {0};
    const struct view_erasure *e;
    if (u.failed || keys.n % ERASURE_KEY_BYTES != 0)
        return s;
    s.list = slice_of(u.p, (size_t)(u.end - u.p));
    if (term != v->site.status.term || copied_from != hash_bytes(v->cluster_id, 0) ||
        copied_version == 0 || copied_version > v->version)
        return s;
    s.sequence = view_erasure_sequence(v);
    /* The version alone proves nothing, because this site may have gone back and used it again. */
    struct map confirmed;
    map_init(&confirmed, v->version);
    for (size_t at = 0; at < keys.n; at += ERASURE_KEY_BYTES)
        map_put(&confirmed, slice_of(keys.p + at, ERASURE_KEY_BYTES), &s);
    for (size_t i = 0; (e = view_pending_erasure(v, i)) != NULL; i++)
        if (erasure_body_of(e)->rev > copied_version ||
            !map_get(&confirmed, slice_of(e->key, sizeof e->key)))
            s.sequence = min_i64(s.sequence, e->sequence - 1);
    map_free(&confirmed);
    return s;
}

/* --- for a deposed site --- */

/* Small, because the list is made on the data thread, and is much larger than the stored steps. */
enum { UPDATE_STEPS_MAX = 50, UPDATE_BYTES_MAX = 16 << 10 };

/* Returns true if the pass is complete. */
static bool offer_updates(const struct view *v, struct update_cursor *at, struct offer *o)
{
    for (size_t i = view_erasure_find(v, at->id); i < view_erasures_n(v); i++, at->step = 0) {
        const struct view_erasure *e = view_erasure_at(v, i);
        const struct erasure_body *b = erasure_body_of(e);
        at->id = e->id;
        for (; e->sequence > at->after_sequence && at->step < b->steps_n; at->step++) {
            if (o->steps >= UPDATE_STEPS_MAX || o->size_bytes >= UPDATE_BYTES_MAX)
                return false;
            offer_step(o, e, at->step);
        }
    }
    return true;
}

void erasure_site_write_updates(const struct view *v, struct slice cursor, struct bytes *out)
{
    struct unpack u = unpack_of(cursor.n > 0 ? cursor : SLICE_LIT(""));
    struct update_cursor at = {0};
    if (!unpack_update_cursor(&u, NULL, &at))
        at = (struct update_cursor){0};
    /* A later page may come from a node with an older view. */
    at.next_sequence = min_i64(at.id == 0 ? INT64_MAX : at.next_sequence, view_erasure_sequence(v));
    struct offer o = {.list = erasure_list_new()};
    if (offer_updates(v, &at, &o))
        at = (struct update_cursor){.after_sequence = at.next_sequence};
    struct bytes next = {0};
    pack_update_cursor(&next, &at, VIEW_LEVEL_FOURTH);
    pack_slice(out, bytes_slice(&next));
    pack_u64(out, at.after_sequence >= view_erasure_sequence(v));
    if (o.steps > 0)
        erasure_list_write(o.list, out);
    erasure_list_free(o.list);
    bytes_free(&next);
}

bool erasure_site_read_updates(struct slice page, struct erasure_updates *out)
{
    struct unpack u = unpack_of(page);
    out->cursor = unpack_slice(&u);
    out->is_last = unpack_bool(&u);
    out->list = u.failed ? SLICE_NULL : slice_of(u.p, (size_t)(u.end - u.p));
    return !u.failed;
}
