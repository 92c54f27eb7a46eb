#include "decide/standby/standby.h"

#include "base/minmax.h"
#include "catalogue/history/history_chain.h"
#include "catalogue/standby/copied.h"

#include <inttypes.h>

enum { ABANDONED_MAX_BYTES = 1024 }; /* the oldest are dropped beyond it */

/* The value is empty if there is no such row. */
static struct row stored_row(struct plan *p, const struct view_topic *t, int32_t partition)
{
    struct row r = partition_state_row(topic_id_slice(&t->id), TOPIC_STATE_ABANDONED, partition,
                                       SLICE_NULL, &p->arena);
    if (p->v->site.status.resynced_ms == 0 || !rows_get(&p->c->rows, &r, &p->arena))
        r.cell[CONFIG_VALUE].b = SLICE_LIT("");
    return r;
}

void abandoned_note(struct plan *p, const struct row *now)
{
    const struct view_topic *t = copied_topic(p->v, now->cell[CONFIG_TOPIC].b);
    int32_t partition = topic_state_partition(TOPIC_STATE_HISTORY, now->cell[CONFIG_NAME].b);
    if (!t || partition < 0 || p->v->site.status.resynced_ms == 0)
        return;
    struct partition_history own = view_history(t, partition);
    struct history_list copied;
    struct history_chain here, there;
    struct bytes text = {0};
    history_read(now->cell[CONFIG_VALUE].b, &copied);
    own.n = history_settled_count(own);
    history_chain_within_topic(own, &here);
    history_chain_within_topic(history_of(&copied), &there);
    /* The link of each change follows that of the topic's creation. The other site's own changes
     * apply too, even if their epochs are below the abandoned ones. */
    int64_t shared_end = INT64_MAX;
    for (int32_t i = copied.n - 1; i >= 0 && !history_includes(&here, there.step[i + 1].id); i--)
        if (copied.change[i].offset != HISTORY_OFFSET_PENDING)
            shared_end = min_i64(shared_end, copied.change[i].offset);
    for (int32_t i = own.n - 1; i >= 0 && !history_includes(&there, here.step[i + 1].id); i--)
        bytes_printf(&text, "%d:%d:%" PRId64 ",", own.change[i].leader_epoch,
                     t->partition[partition].leader_epoch,
                     min_i64(own.change[i].offset, shared_end));
    if (text.n == 0)
        return;
    struct row r = stored_row(p, t, partition);
    bytes_add_slice(&text, r.cell[CONFIG_VALUE].b);
    r.cell[CONFIG_VALUE].b =
        slice_of(text.p, (size_t)min_i64((int64_t)text.n, ABANDONED_MAX_BYTES));
    facts_put_any(&p->facts, &r);
    bytes_free(&text);
}

void abandoned_delete(struct plan *p, const struct view_topic *t, int32_t partition)
{
    struct row r = stored_row(p, t, partition);
    if (r.cell[CONFIG_VALUE].b.n > 0)
        facts_delete_any(&p->facts, &r);
}
