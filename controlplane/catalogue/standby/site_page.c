/* A page is its BLAKE2b-256 digest, the source's cluster level, and the rest. A later release may
 * change the rest together with the level. */
#include "catalogue/standby/site_page.h"

#include "catalogue/internal.h"
#include "catalogue/values.h"

#include <inttypes.h>

struct site_cursor site_cursor_first(const struct view *standby)
{
    const struct view_site *s = &standby->site;
    return (struct site_cursor){.base_version = s->copied_version,
                                .version = s->copied_version,
                                .lineage = s->copied_lineage,
                                .after_version = s->copied_version};
}

void site_cursor_write(const struct site_cursor *c, struct bytes *out)
{
    pack_site_cursor(out, c, VIEW_LEVEL_FOURTH);
}

bool site_cursor_read(struct slice in, struct site_cursor *out)
{
    struct unpack u = unpack_of(in);
    *out = (struct site_cursor){0};
    return unpack_site_cursor(&u, NULL, out) && unpack_is_done(&u);
}

uint64_t site_cursor_hash(const struct site_cursor *c)
{
    struct bytes packed = {0};
    site_cursor_write(c, &packed);
    uint64_t hash = hash_bytes(bytes_slice(&packed), 0);
    bytes_free(&packed);
    return hash;
}

void site_page_write(const struct site_page *page, struct bytes *out)
{
    static const uint8_t no_digest[DIGEST_BYTES];
    size_t at = out->n;
    bytes_add(out, no_digest, sizeof no_digest);
    pack_site_page(out, page, (enum view_level)page->level);
    digest_of(slice_from(bytes_slice(out), at + DIGEST_BYTES), out->p + at);
}

/* Sets the level even if the rest cannot be read. */
static bool unpack_page(struct slice in, struct site_page *page)
{
    uint8_t digest[DIGEST_BYTES];
    *page = (struct site_page){0};
    if (in.n <= DIGEST_BYTES)
        return false;
    digest_of(slice_from(in, DIGEST_BYTES), digest);
    if (memcmp(digest, in.p, sizeof digest) != 0)
        return false;
    struct unpack u = unpack_of(slice_from(in, DIGEST_BYTES));
    return unpack_site_page(&u, NULL, page) && unpack_is_done(&u);
}

const char *site_page_read(const struct view *standby, struct slice in, struct site_page *out,
                           struct err *err)
{
    const struct view_site *s = &standby->site;
    bool is_intact = unpack_page(in, out);
    if (out->level > standby->level) {
        (void)err_set(err, ERR_CONFLICT,
                      "the primary has cluster level %" PRIu64 " and this site has %d: copying "
                      "continues when all nodes here have been upgraded",
                      out->level, (int)standby->level);
        return "link.level";
    }
    if (!is_intact) {
        (void)err_set(err, ERR_INVALID, "a page of the primary's catalogue is damaged");
        return "link.protocol";
    }
    if (s->copied_version > 0 && hash_bytes(out->cluster_id, 0) != s->copied_from) {
        (void)err_set(err, ERR_CONFLICT,
                      "this site is a copy of another cluster than %.*s: correct the Link, or "
                      "replace the copy with writ link resync",
                      SLICE_FMT(out->cluster_id));
        return "link.other-cluster";
    }
    if (!out->is_from_primary || out->term < s->status.term + s->status.has_yielded) {
        (void)err_set(err, ERR_CONFLICT,
                      "the other site is not the primary of term %" PRId64 " or a later one",
                      s->status.term + s->status.has_yielded);
        return "link.not-primary";
    }
    if (out->went_back) {
        (void)err_set(err, ERR_CONFLICT,
                      "the primary has lost catalogue changes that this site has: keep them with "
                      "writ link failover, or follow it again with writ link resync");
        return "link.went-back";
    }
    if (out->level < VIEW_LEVEL_LIVE) {
        (void)err_set(err, ERR_CONFLICT,
                      "the primary has the cluster level of release %s: copying continues when it "
                      "has been upgraded to %s or later",
                      level_release((enum view_level)out->level), level_release(VIEW_LEVEL_LIVE));
        return "link.level";
    }
    return NULL;
}
