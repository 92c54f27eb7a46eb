/* Restore and backup state in a view. The last bytes of a topic's ID identify the restore that
 * added it, so nothing has to be written to release the topics when that restore ends. */
#include "base/codec.h"
#include "catalogue/internal.h"

#include <string.h>

enum { MARK_AT = 10, MARK_BYTES = 6 };

static void mark_of(const struct view *v, uint8_t out[8])
{
    be64_put(out, hash_bytes(v->cluster_id, v->restore_version));
}

bool view_topic_is_restoring(const struct view *v, const struct view_topic *t)
{
    uint8_t mark[8];
    if (v->restore != RESTORE_BESIDE)
        return false;
    mark_of(v, mark);
    return memcmp(t->id.bytes + MARK_AT, mark, MARK_BYTES) == 0;
}

void view_mark_restoring(const struct view *v, struct topic_id *id)
{
    uint8_t mark[8];
    mark_of(v, mark);
    if (v->restore == RESTORE_BESIDE)
        memcpy(id->bytes + MARK_AT, mark, MARK_BYTES);
}

void build_restore(struct catalogue *c, struct view *v)
{
    struct row r;
    bool found = meta_get(c, meta_name(META_KEY_RESTORING), &r);
    int64_t state = found ? r.cell[META_NUMBER].i : RESTORE_NONE;
    v->restore = state >= 0 && state <= RESTORE_BESIDE ? (enum view_restore)state : RESTORE_NONE;
    v->restore_version = found ? r.rev : 0;
    v->producer_ids_from = meta_number(c, meta_name(META_KEY_PRODUCER_IDS_FROM), 0);
    v->backup_ms = meta_number(c, meta_name(META_KEY_BACKUP_COMPLETED), 0);
}
