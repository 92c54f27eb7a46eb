#include "decide/tier/tier.h"

#include "catalogue/tier/tier_rows.h"
#include "decide/decisions.h"

#include <inttypes.h>

static bool sender_is_current(const struct plan *p)
{
    const struct view_node *n = view_node_by_id(p->v, p->r->tier.sender_id);
    return n && !n->fenced && n->broker_epoch == p->r->tier.sender_epoch;
}

/* May the row be committed? Leaders delete local records and the store's files by it. An item that
 * does not fit is ignored without an error, because its sender goes by the view. */
static bool item_fits(const struct plan *p, const struct view_topic *t,
                      const struct request_tier_item *item)
{
    if (!t || t->deleted || item->partition < 0 || item->partition >= t->partitions_n)
        return false;
    const struct view_partition *partition = &t->partition[item->partition];
    const struct partition_tier *now = &item->row, old = view_tier(t, item->partition);

    /* A successor's sweep deletes the uncommitted files of earlier epochs (invariant 90). */
    if (partition->leader != p->r->tier.sender_id || partition->leader_epoch != item->leader_epoch)
        return false;

    /* It must build on the current row, whose commit may have dropped files of an older one. */
    if (now->version != old.version + 1)
        return false;
    if (item->removes)
        return old.version && !t->tiering.on;

    /* Versions begin again after a row is removed, so a first row must be for the topic as it is
     * now. */
    if (!old.version && (!t->tiering.on || item->topic_version != t->version))
        return false;
    if (now->start > now->end)
        return false;

    /* A standby gives up tiered records that the primary has replaced. Otherwise the log start
     * never falls (invariant 13), nor does the end, below which replicas may have no records. */
    if (site_copies(&p->v->site))
        return true;
    return now->start >= old.start && now->end >= old.end;
}

/* Writes the item on the condition that everything item_fits has read is unchanged. */
static void put_item(struct plan *p, const struct view_topic *t,
                     const struct request_tier_item *item)
{
    struct row partition = row_new(TABLE_PARTITION), topic = row_new(TABLE_TOPIC);
    struct row r =
        tier_row(t, item->partition, item->removes ? NULL : &item->row, plan_level(p), &p->arena);
    uint64_t rev = rows_rev(&p->c->rows, &r);
    partition.cell[PARTITION_TOPIC].b = r.cell[CONFIG_TOPIC].b;
    partition.cell[PARTITION_NUMBER].i = item->partition;
    facts_check(&p->facts, &partition, leaf_of(t)->partition_rev[item->partition]);
    topic.cell[TOPIC_NAME].b = t->name;
    if (item->removes || !rev)
        facts_check(&p->facts, &topic, leaf_of(t)->rev);
    if (item->removes)
        facts_delete(&p->facts, &r, rev);
    else
        facts_put(&p->facts, &r, rev);
}

static bool is_first_mention(struct plan *p, const struct request_tier_item *item)
{
    uint8_t key[sizeof item->topic.bytes + sizeof item->partition];
    memcpy(key, item->topic.bytes, sizeof item->topic.bytes);
    memcpy(key + sizeof item->topic.bytes, &item->partition, sizeof item->partition);
    return marks_add(&p->marks, MARK_TIER_ITEM, slice_of(key, sizeof key));
}

/* Returns the number of items that take effect. */
static size_t put_items(struct plan *p)
{
    const struct request_tier *asked = &p->r->tier;
    size_t n = 0;
    for (size_t i = 0; i < asked->n; i++) {
        const struct request_tier_item *item = &asked->item[i];
        const struct view_topic *t = view_topic_by_id(p->v, &item->topic);
        if (!item_fits(p, t, item) || !is_first_mention(p, item))
            continue;
        put_item(p, t, item);
        n++;
        if (n == 1)
            plan_set_target(
                p, slice_str(arena_printf(&p->arena, "Topic/%.*s/%d", SLICE_FMT(view_topic_name(t)),
                                          item->partition)));
        else
            plan_set_target(p, SLICE_NULL);
    }
    struct row node = row_new(TABLE_NODE);
    node.cell[NODE_ID].i = asked->sender_id;
    if (n)
        facts_check(&p->facts, &node, rows_rev(&p->c->rows, &node));
    return n;
}

static void put_store_id(struct plan *p)
{
    int64_t id = (int64_t)(p->r->tier.store_id & INT64_MAX);
    struct row r = meta_row(META_KEY_TIER_STORE, id, SLICE_LIT(""));
    if (!id || p->v->tier_store_id)
        return;
    facts_put(&p->facts, &r, 0);
    plan_add_detail(p, ",\"store\":\"%016" PRIx64 "\"", (uint64_t)id);
}

static void delete_purged(struct plan *p)
{
    size_t n = 0;
    for (size_t i = 0; i < p->r->tier.purged_n; i++) {
        struct row r = tier_purge_row(&p->r->tier.purged[i], 0, &p->arena);
        if (!rows_rev(&p->c->rows, &r))
            continue;
        facts_delete_any(&p->facts, &r);
        n++;
    }
    if (n)
        plan_add_detail(p, ",\"purged\":%zu", n);
}

/* A site that ran an earlier release when a topic returned still has its purge. The controller asks
 * for this decision when it sees one. A new removal rewrites the row, which then stays. */
static void delete_obsolete_purges(struct plan *p)
{
    for (size_t i = 0; i < p->v->tier_purges_n; i++) {
        const struct topic_id *id = &p->v->tier_purge[i].topic;
        const struct view_topic *t = view_topic_by_id(p->v, id);
        if (!t || t->deleted)
            continue;
        struct row r = tier_purge_row(id, 0, &p->arena);
        facts_delete(&p->facts, &r, rows_rev(&p->c->rows, &r));
    }
}

void decide_tier(struct plan *p)
{
    const struct request_tier *asked = &p->r->tier;
    plan_set_action(p, "tier.commit");
    if (asked->n > REQUEST_TIER_ITEMS_MAX || asked->purged_n > REQUEST_TIER_ITEMS_MAX) {
        outcome_set(p->out, ERR_LIMIT, "partitions.too-many",
                    "at most %d partitions and %d topics can be in one request",
                    REQUEST_TIER_ITEMS_MAX, REQUEST_TIER_ITEMS_MAX);
        return;
    }
    size_t committed_n = 0;
    if (sender_is_current(p))
        committed_n = put_items(p);
    plan_add_detail(p, ",\"node\":%d,\"partitions\":%zu", asked->sender_id, committed_n);
    put_store_id(p);
    delete_obsolete_purges(p);
    delete_purged(p);
}

void tier_topic_removed(struct plan *p, const struct view_topic *t)
{
    if (!tier_was_used(t))
        return;
    /* Also rows that the view lacks: a leader may commit one during a large decision. */
    for (int32_t i = 0; i < t->partitions_n; i++) {
        struct row r = tier_row(t, i, NULL, plan_level(p), &p->arena);
        facts_delete_any(&p->facts, &r);
    }
    struct row mark = topic_state_row(topic_id_slice(&t->id), TOPIC_STATE_WAS_TIERED, SLICE_NULL);
    facts_delete_any(&p->facts, &mark);
    if (!p->v->tier_store_id) /* nothing was ever uploaded, and no node could purge it */
        return;
    struct row purge = tier_purge_row(&t->id, p->r->now_ms, &p->arena);
    facts_put_any(&p->facts, &purge);
}

void tier_topic_imported(struct plan *p, struct slice id)
{
    struct topic_id topic;
    if (id.n != sizeof topic.bytes)
        return;
    memcpy(topic.bytes, id.p, id.n);
    struct row purge = tier_purge_row(&topic, 0, &p->arena);
    if (!rows_rev(&p->c->rows, &purge))
        return;
    facts_delete_any(&p->facts, &purge);
    /* The purge may have left files, even if the topic is not tiered now. */
    struct row mark = topic_state_row(id, TOPIC_STATE_WAS_TIERED, SLICE_LIT("1"));
    facts_put_any(&p->facts, &mark);
}
