#include "catalogue/erasure/erased_identity.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/history/history_inferred.h"
#include "catalogue/links/topic_link.h"

#include <sodium.h>

/* ---- records ---- */

static void hash_number(crypto_generichash_state *state, uint64_t number)
{
    uint8_t bytes[sizeof number];
    be64_put(bytes, number);
    (void)crypto_generichash_update(state, bytes, sizeof bytes);
}

static void hash_field(crypto_generichash_state *state, struct slice field)
{
    hash_number(state, field.n);
    if (field.n > 0)
        (void)crypto_generichash_update(state, field.p, field.n);
}

uint64_t erased_digest(uint64_t salt, const struct record_identity *r)
{
    crypto_generichash_state state;
    uint8_t key[crypto_generichash_KEYBYTES_MIN] = {0}, hash[crypto_generichash_BYTES_MIN];
    be64_put(key, salt);
    (void)crypto_generichash_init(&state, key, sizeof key, sizeof hash);
    hash_number(&state, (uint64_t)r->timestamp);
    hash_number(&state, (r->key.p ? 1U : 0U) | (r->value.p ? 2U : 0U));
    hash_field(&state, r->key);
    hash_field(&state, r->value);
    hash_field(&state, r->headers);
    (void)crypto_generichash_final(&state, hash, sizeof hash);
    return be64_get(hash) ? be64_get(hash) : 1;
}

bool erased_range_has(const struct erased_range *range, const struct record_identity *r,
                      bool in_any_epoch)
{
    if (r->offset < range->first || r->offset > range->last)
        return false;
    /* After a change of history, another record can have the offset, but not in the same epoch. */
    bool has_epoch = !in_any_epoch && range->leader_epoch != ERASED_EPOCH_UNKNOWN;
    if (has_epoch && r->leader_epoch != range->leader_epoch)
        return false;
    /* The digest decides if there is one. Timestamps are used only if nothing else is known. */
    if (range->digest)
        return erased_digest(range->salt, r) == range->digest;
    return has_epoch || inferred_range_has(range, r->timestamp);
}

/* ---- histories ---- */

/* The first offset that clients, and not a link, have written in a linked topic. */
static int64_t promoted_end(const struct view_topic *t, int32_t partition)
{
    enum link_state state = t->link ? t->link->status.state : LINK_FOLLOWING;
    bool was_promoted = state == LINK_PROMOTED || state == LINK_REVERTING || state == LINK_REVERTED;
    return was_promoted ? link_partition(t->link, partition).end_offset : INT64_MAX;
}

void erased_ranges_place(const struct view_topic *t, struct erasure_partition *p, size_t *room,
                         struct arena *a)
{
    struct history_chain chain;
    size_t n = 0, most = p->range_n;
    int64_t own_from = promoted_end(t, p->partition), end;
    if (p->range_n == 0)
        return;
    view_history_chain(t, p->partition, &chain);
    most += *room < (size_t)chain.n ? *room : (size_t)chain.n;
    struct erased_range *placed = arena_zalloc(a, most, sizeof *placed);
    for (size_t i = 0; i < p->range_n; i++) {
        struct erased_range rest = p->range[i];
        rest.history = history_writer(&chain, rest.first, &end);
        while (end <= rest.last && n + p->range_n - i < most) {
            placed[n] = rest;
            placed[n++].last = end - 1;
            rest.first = end;
            rest.history = history_writer(&chain, rest.first, &end);
        }
        if (end <= rest.last)
            rest.history = 0;
        if (rest.digest && rest.first >= own_from)
            rest.history = ERASED_AFTER_PROMOTION;
        placed[n++] = rest;
    }
    *room -= n - p->range_n;
    p->range = placed;
    p->range_n = n;
}

bool erased_range_bind(struct erased_range *range, const struct topic_id *origin,
                       const struct view_topic *t, int32_t partition)
{
    struct history_chain chain;
    int64_t end;
    view_history_chain(t, partition, &chain);
    uint64_t writer = history_stems_from(&chain, origin) ? range->history : 0;
    enum history_match match = history_match(&chain, writer, range->first, &end);
    if (match == HISTORY_MAY_DIFFER)
        end = range->digest ? INT64_MAX : inferred_restored_end(view_history(t, partition));
    range->last = min_i64(range->last, end - 1);
    range->leader_epoch = ERASED_EPOCH_UNKNOWN;
    return match != HISTORY_OTHER_RECORD && range->first <= range->last;
}

/* ---- lists ---- */

void erased_identities_put(struct json_writer *w, const struct erased_range *range, size_t n)
{
    struct erased_range before = {0};
    struct bytes text = {0};
    size_t known = 0;
    while (known < n && !range[known].digest && !range[known].history)
        known++;
    if (known == n)
        return;
    json_name(w, ERASED_IDENTITIES);
    json_begin_array(w);
    for (size_t i = 0; i < n; before = range[i++]) {
        bytes_clear(&text);
        history_id_write(range[i].digest, &text);
        if (range[i].salt != before.salt || range[i].history != before.history) {
            bytes_add_u8(&text, ':');
            history_id_write(range[i].salt, &text);
            bytes_add_u8(&text, ':');
            history_id_write(range[i].history, &text);
        }
        json_put_string(w, bytes_slice(&text));
    }
    json_end_array(w);
    bytes_free(&text);
}

static bool read_identity(struct slice text, struct erased_range *range)
{
    if (!history_id_take(&text, &range->digest))
        return false;
    if (text.n > 0 && !(slice_take(&text, ":") && history_id_take(&text, &range->salt) &&
                        slice_take(&text, ":") && history_id_take(&text, &range->history)))
        return false;
    return text.n == 0;
}

bool erased_identities_read(const struct json_doc *d, uint32_t list, struct erased_range *range,
                            size_t n)
{
    if (list == JSON_NONE)
        return true;
    if (json_type(d, list) != JSON_ARRAY || d->node[list].count != n)
        return false;
    uint32_t at = json_first_item(d, list);
    for (size_t i = 0; i < n; i++, at = json_sibling(d, list, at)) {
        range[i].salt = i > 0 ? range[i - 1].salt : 0;
        range[i].history = i > 0 ? range[i - 1].history : 0;
        if (json_type(d, at) != JSON_STRING || !read_identity(json_raw(d, at), &range[i]))
            return false;
    }
    return true;
}
