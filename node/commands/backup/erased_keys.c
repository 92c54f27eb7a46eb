#include "commands/backup/steps.h"

#include "base/codec.h"
#include "catalogue/erasure/erasure_members.h"
#include "policy/masks/erasure_digest.h"

static bool read_key(const char *text, uint8_t key[ERASURE_KEY_BYTES])
{
    size_t n = 0;
    return hex_get(slice_str(text), key, ERASURE_KEY_BYTES, &n) && n == ERASURE_KEY_BYTES;
}

static bool has_key(const struct map *keys, const uint8_t *key)
{
    return map_get(keys, slice_of(key, ERASURE_KEY_BYTES)) != NULL;
}

struct map erased_keys_of(const struct manifest *m)
{
    struct map keys;
    uint8_t key[ERASURE_KEY_BYTES];
    map_init(&keys, 0);
    for (size_t i = 0; i < m->erased_n; i++)
        if (read_key(m->erased[i], key))
            map_put(&keys, slice_of(key, sizeof key), (void *)m);
    return keys;
}

/* The number of members that the summary had when the manifest completed it. */
static size_t completed_prefix(const struct map *keys, const struct view_erasure *summary)
{
    uint8_t key[ERASURE_KEY_BYTES] = {0};
    size_t n = 0;
    for (struct erasure_member m = {0}; keys->n > 0 && erasure_next_member(summary, &m);) {
        erasure_key_extend(key, m.key);
        n = has_key(keys, key) ? m.index + 1 : n;
    }
    return n;
}

bool erased_keys_have(const struct map *keys, const struct view_erasure *e, struct bytes *others)
{
    if (has_key(keys, e->key) || !erasure_is_summary(e))
        return has_key(keys, e->key);
    size_t prefix = completed_prefix(keys, e), completed = 0;
    for (struct erasure_member m = {0}; erasure_next_member(e, &m);) {
        bool is_completed = m.index < prefix || has_key(keys, m.key);
        completed += is_completed;
        for (size_t i = 0; others != NULL && !is_completed && i < m.digests_n; i++)
            bytes_add(others, erasure_digest_at(e, m.first_digest + i), ERASURE_DIGEST_BYTES);
    }
    if (others != NULL && completed == 0)
        bytes_free(others);
    return completed == erasure_members_n(e);
}

static void remove_members(struct map *keys, const struct view_erasure *summary)
{
    uint8_t key[ERASURE_KEY_BYTES] = {0};
    for (struct erasure_member m = {0}; erasure_next_member(summary, &m);) {
        erasure_key_extend(key, m.key);
        map_remove(keys, slice_of(m.key, ERASURE_KEY_BYTES));
        map_remove(keys, slice_of(key, sizeof key));
    }
}

void erased_keys_add(struct manifest *m, const struct view_erasure *const *e, size_t n)
{
    struct map keys = erased_keys_of(m);
    struct bytes text = {0};
    uint8_t key[ERASURE_KEY_BYTES];
    size_t kept = 0;
    for (size_t i = 0; i < n; i++) {
        if (has_key(&keys, e[i]->key))
            continue;
        if (erasure_is_summary(e[i]))
            remove_members(&keys, e[i]);
        map_put(&keys, slice_of(e[i]->key, ERASURE_KEY_BYTES), m);
        bytes_clear(&text);
        hex_add(&text, slice_of(e[i]->key, ERASURE_KEY_BYTES));
        manifest_add_erased(m, bytes_cstr(&text));
    }
    for (size_t i = 0; i < m->erased_n; i++)
        if (read_key(m->erased[i], key) && has_key(&keys, key))
            m->erased[kept++] = m->erased[i];
    m->erased_n = kept;
    bytes_free(&text);
    map_free(&keys);
}
