#include "catalogue/partition_rows.h"

#include "base/check.h"
#include "base/codec.h"
#include "catalogue/partition.h"

/* Sets p->topic. False: the row is not that of a partition in the view. */
static bool find_in_view(const struct catalogue *c, struct partition_rows *p, const struct row *r)
{
    struct topic_id id;
    struct slice key = r->cell[PARTITION_TOPIC].b;
    if (r->table->id != TABLE_PARTITION || key.n != sizeof id.bytes)
        return false;
    if (!p->topic || !slice_eq(topic_id_slice(&p->topic->id), key)) {
        memcpy(id.bytes, key.p, sizeof id.bytes);
        p->topic = view_topic_by_id(cat_view(c), &id);
    }
    int64_t number = r->cell[PARTITION_NUMBER].i;
    return p->topic && number >= 0 && number < p->topic->partitions_n;
}

uint64_t partition_rows_rev(struct catalogue *c, struct partition_rows *p, struct row *r)
{
    return find_in_view(c, p, r) ? leaf_of(p->topic)->partition_rev[r->cell[PARTITION_NUMBER].i]
                                 : rows_rev(&c->rows, r);
}

static struct slice pack_nodes(uint8_t *to, const int32_t *id, int32_t n)
{
    ASSERT(n <= NODE_SET_MAX);
    for (size_t i = 0; i < (size_t)n; i++)
        be32_put(to + 4 * i, (uint32_t)id[i]);
    return slice_of(to, (size_t)n * 4);
}

/* False: the stored row is not the view's, because this entry has already written or deleted it. */
static bool update(struct catalogue *c, const struct view_topic *t, const struct row *r)
{
    uint8_t packed[4][4 * NODE_SET_MAX];
    int64_t number = r->cell[PARTITION_NUMBER].i;
    const struct view_partition *p = &t->partition[number];
    struct row old = *r;
    old.rev = leaf_of(t)->partition_rev[number];
    old.cell[PARTITION_LEADER].i = p->leader;
    old.cell[PARTITION_LEADER_EPOCH].i = p->leader_epoch;
    old.cell[PARTITION_EPOCH].i = p->partition_epoch;
    old.cell[PARTITION_LAST_LEADER].i = p->last_leader;
    old.cell[PARTITION_ADDING].i = p->adding_n;
    old.cell[PARTITION_REPLICAS].b = pack_nodes(packed[0], p->replicas, p->replicas_n);
    old.cell[PARTITION_ISR].b = pack_nodes(packed[1], p->isr, p->isr_n);
    old.cell[PARTITION_ELR].b = pack_nodes(packed[2], p->elr, p->elr_n);
    old.cell[PARTITION_TARGET].b = pack_nodes(packed[3], p->target, p->target_n);
    return old.rev != r->rev && rows_update(&c->rows, &old, r);
}

void partition_rows_put(struct catalogue *c, struct partition_rows *p, const struct row *r)
{
    if (!find_in_view(c, p, r) || !update(c, p->topic, r))
        rows_put(&c->rows, r);
}
