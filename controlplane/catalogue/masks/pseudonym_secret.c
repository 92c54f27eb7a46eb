#include "catalogue/masks/pseudonym_secret.h"

#include "catalogue/internal.h"

const uint8_t *view_pseudonym_secret(const struct view *v)
{
    return full_of(v)->has_pseudonym_secret ? full_of(v)->pseudonym_secret : NULL;
}

const struct view_topic *view_topic_with_pseudonyms(const struct view *v)
{
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (t->contract && t->contract->personal.pseudonym_places.n > 0)
            return t;
    }
    return NULL;
}

void pseudonym_secret_build(struct catalogue *c, struct view_full *full)
{
    struct row r;
    full->has_pseudonym_secret = meta_get(c, meta_name(META_KEY_PSEUDONYM_SECRET), &r) &&
                                 r.cell[META_CONTENT].b.n == PSEUDONYM_SECRET_BYTES;
    if (full->has_pseudonym_secret)
        memcpy(full->pseudonym_secret, r.cell[META_CONTENT].b.p, PSEUDONYM_SECRET_BYTES);
}
