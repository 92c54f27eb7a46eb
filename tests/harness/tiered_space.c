/* One node of --tier has a disk that stays nearly full, so its tiered records must leave it (136).
 */
#include "harness/tiered.h"

#include <inttypes.h>
#include <stdio.h>

enum { SPACE_US = 1000000, FREE_BYTES = 12 << 20, WATERMARK_BYTES = 1 << 20 };

void tiered_space_tick(struct cluster *c)
{
    struct tiered *all = c->tiered;
    struct sim_node *n = all->short_node < 0 ? NULL : &c->node[all->short_node];
    if (!n || c->now_us < all->space_us || !n->serving || !node_runs(c, n))
        return;
    all->space_us = c->now_us + SPACE_US;
    cluster_event(c, n,
                  &(struct event){.kind = EVENT_SPACE,
                                  .free_bytes = FREE_BYTES,
                                  .watermark_bytes = WATERMARK_BYTES});
}

/* Other workloads have windows of deduplication, which stay. */
bool tiered_space_is_free(const struct cluster *c, char *why, size_t size)
{
    const struct tiered *all = c->tiered;
    const struct broker *b = all->short_node < 0 ? NULL : c->node[all->short_node].broker;
    const struct topic_row *t = b ? topic_by_name(b, SLICE_LIT(TIERED_KEPT)) : NULL;
    const struct partition *p = t ? t->partition[0] : NULL;
    if (!p || plog_start_offset(p->log) >= partition_tier_row(p).end)
        return true;
    (void)snprintf(why, size, TIERED_KEPT ": the full disk of node %d keeps tiered offset %" PRId64,
                   all->short_node + 1, plog_start_offset(p->log));
    return false;
}
