/* Restore and backup state in a view. The last bytes of a topic's ID identify the restore that
 * added it, so nothing has to be written to release the topics when that restore ends. */
#include "base/codec.h"
#include "catalogue/internal.h"
#include "catalogue/values.h"

#include <string.h>

enum { MARK_AT = sizeof(struct topic_id) - RESTORE_MARK_BYTES };

void view_restore_mark(const struct view *v, uint64_t restore_version,
                       uint8_t out[RESTORE_MARK_BYTES])
{
    uint8_t hash[8];
    be64_put(hash, hash_bytes(v->cluster_id, restore_version));
    memcpy(out, hash, RESTORE_MARK_BYTES);
}

static bool has_mark(const struct view_topic *t, const uint8_t mark[RESTORE_MARK_BYTES])
{
    return memcmp(t->id.bytes + MARK_AT, mark, RESTORE_MARK_BYTES) == 0;
}

bool view_topic_is_restoring(const struct view *v, const struct view_topic *t)
{
    uint8_t mark[RESTORE_MARK_BYTES];
    if (v->restore != RESTORE_BESIDE)
        return false;
    view_restore_mark(v, v->restore_version, mark);
    return has_mark(t, mark);
}

void view_mark_restoring(const struct view *v, struct topic_id *id)
{
    if (v->restore == RESTORE_BESIDE)
        view_restore_mark(v, v->restore_version, id->bytes + MARK_AT);
}

enum hold_scope view_restored_topic_hold(const struct view *v, const struct view_topic *t)
{
    for (size_t i = 0; i < v->hold.restores_n; i++)
        if (has_mark(t, v->hold.restore[i].mark))
            return v->hold.restore[i].scope;
    return HOLD_NOTHING;
}

bool view_topic_is_closed(const struct view *v, const struct view_topic *t)
{
    return view_topic_is_restoring(v, t) || view_restored_topic_hold(v, t) == HOLD_ALL;
}

/* A row that cannot be decoded holds everything. */
static struct view_hold read_hold(struct catalogue *c)
{
    struct view_hold hold = {0};
    struct row r;
    size_t n = 0;
    if (!meta_get(c, meta_name(META_KEY_HOLD), &r))
        return hold;
    struct slice text = r.cell[META_CONTENT].b;
    uint8_t *content = arena_alloc(&c->scratch, text.n + 1);
    struct unpack u =
        unpack_of(slice_of(content, base64url_get(text, content, text.n, &n) ? n : 0));
    if (!unpack_hold(&u, NULL, &hold))
        hold = (struct view_hold){.cluster = HOLD_ALL};
    hold.rev = r.rev;
    return hold;
}

void build_restore(struct catalogue *c, struct view *v)
{
    struct row r;
    bool found = meta_get(c, meta_name(META_KEY_RESTORING), &r);
    int64_t state = found ? r.cell[META_NUMBER].i : RESTORE_NONE;
    v->restore = state >= 0 && state <= RESTORE_BESIDE ? (enum view_restore)state : RESTORE_NONE;
    v->restore_version = found ? r.rev : 0;
    v->hold = read_hold(c);
    v->producer_ids_from = meta_number(c, meta_name(META_KEY_PRODUCER_IDS_FROM), 0);
    v->backup_ms = meta_number(c, meta_name(META_KEY_BACKUP_COMPLETED), 0);
}
