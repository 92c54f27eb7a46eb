#include "catalogue/standby/site_rows.h"

#include "base/codec.h"
#include "catalogue/values.h"

enum { LINEAGE_STEP_BYTES = 16, LINEAGE_MAX_BYTES = 256 * LINEAGE_STEP_BYTES };

static struct slice binary_content(struct catalogue *c, enum meta_key key, struct row *r)
{
    size_t n = 0;
    if (!meta_get(c, meta_name(key), r))
        return SLICE_NULL;
    struct slice text = r->cell[META_CONTENT].b;
    uint8_t *content = arena_alloc(&c->scratch, text.n + 1);
    return slice_of(content, base64url_get(text, content, text.n, &n) ? n : 0);
}

struct row site_row(const struct view_site *s, enum view_level level, struct arena *a)
{
    struct bytes content = {0};
    pack_site(&content, s, level);
    return meta_row(META_KEY_SITE, (int64_t)s->version, pack_to_text(&content, a));
}

struct view_site site_read(struct catalogue *c)
{
    struct view_site s = {0};
    struct row r;
    struct slice content = binary_content(c, META_KEY_SITE, &r);
    if (!content.p)
        return s;
    struct unpack u = unpack_of(content);
    s.version = r.cell[META_NUMBER].i ? (uint64_t)r.cell[META_NUMBER].i : r.rev;
    s.status.role = SITE_DEPOSED; /* if the stored role is invalid */
    (void)unpack_site(&u, NULL, &s);
    return s;
}

/* --- the lineage: pairs of a version and a number, newest first --- */

struct row lineage_next_row(struct catalogue *c, uint64_t random, struct arena *a)
{
    struct bytes content = {0};
    struct row old;
    bytes_add_be64(&content, c->version + 1);
    bytes_add_be64(&content, random);
    bytes_add_slice(&content, binary_content(c, META_KEY_LINEAGE, &old));
    if (content.n > LINEAGE_MAX_BYTES)
        content.n = LINEAGE_MAX_BYTES;
    return meta_row(META_KEY_LINEAGE, 0, pack_to_text(&content, a));
}

bool lineage_at(struct catalogue *c, uint64_t version, uint64_t *out)
{
    struct row r;
    struct slice steps = binary_content(c, META_KEY_LINEAGE, &r);
    for (size_t at = 0; at + LINEAGE_STEP_BYTES <= steps.n; at += LINEAGE_STEP_BYTES) {
        *out = be64_get(steps.p + at + sizeof version);
        if (be64_get(steps.p + at) <= version)
            return true;
    }
    *out = 0;
    return steps.n < LINEAGE_MAX_BYTES;
}
