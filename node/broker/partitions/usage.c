/* Keeps a list of the replicas whose size or traffic has changed, so that a report to the
 * controller costs nothing for idle ones. */
#include "broker/usage.h"

#include "base/minmax.h"
#include "broker/partitions/partition.h"

enum { FREEING_MS = 10000 };

void usage_note(struct broker *b, struct partition *p, uint64_t written_bytes, uint64_t read_bytes)
{
    struct usage_state *all = &b->partitions.usage;
    if (p->role == ROLE_LEADER && all->cursor) {
        p->usage.written_bytes += (int64_t)written_bytes;
        p->usage.read_bytes += (int64_t)read_bytes;
    }
    if (p->usage.is_listed)
        return;
    if (all->changed_n++ == 0)
        TAILQ_INIT(&all->changed);
    TAILQ_INSERT_TAIL(&all->changed, p, usage.link);
    p->usage.is_listed = true;
}

void usage_note_role(struct broker *b, struct partition *p)
{
    if (p->usage.leads == (p->role == ROLE_LEADER))
        return;
    p->usage.leads = !p->usage.leads;
    usage_note(b, p, 0, 0);
}

static void usage_unlist(struct usage_state *all, struct partition *p)
{
    TAILQ_REMOVE(&all->changed, p, usage.link);
    p->usage.is_listed = false;
    all->changed_n--;
    all->requested_n = all->requested_n < all->changed_n ? all->requested_n : all->changed_n;
}

void usage_forget(struct broker *b, struct partition *p)
{
    struct usage_state *all = &b->partitions.usage;
    if (p->usage.is_listed)
        usage_unlist(all, p);
    all->held_bytes -= p->usage.bytes;
    if (p->usage.bytes)
        all->freeing_until_ms = b->now_ms + FREEING_MS;
}

static void usage_measure(struct usage_state *all, struct partition *p)
{
    int64_t bytes = (int64_t)plog_size_bytes(p->log);
    all->held_bytes += bytes - p->usage.bytes;
    p->usage.bytes = bytes;
}

static void usage_list_all(struct broker *b, bool discards_traffic)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++) {
            struct partition *p = t->partition[i];
            if (!p)
                continue;
            if (discards_traffic)
                p->usage.written_bytes = p->usage.read_bytes = 0;
            usage_measure(&b->partitions.usage, p);
            usage_note(b, p, 0, 0);
        }
    }
    b->partitions.usage.requested_n = b->partitions.usage.changed_n;
}

static bool is_being_copied(const struct broker *b, const struct view_partition *v)
{
    return view_ids_have(v->replicas + v->replicas_n - v->adding_n, v->adding_n, b->config.node_id);
}

static void usage_report_disk(struct broker *b, struct usage_report *out)
{
    struct usage_state *all = &b->partitions.usage;
    out->held_bytes = all->held_bytes;
    out->disk_bytes = out->other_bytes = 0;
    if (b->total_bytes <= 0 || b->free_bytes < 0)
        return;
    out->disk_bytes = b->total_bytes - b->reserved_bytes;
    int64_t other_bytes = out->disk_bytes - b->free_bytes - all->held_bytes;
    if (b->now_ms < all->freeing_until_ms)
        other_bytes = min_i64(other_bytes, all->other_bytes);
    out->other_bytes = all->other_bytes = other_bytes;
}

void broker_usage(struct broker *b, uint64_t cursor, struct usage_report *out)
{
    struct usage_state *all = &b->partitions.usage;
    if (!all->cursor || cursor != all->cursor)
        usage_list_all(b, cursor == USAGE_CURSOR_FIRST);
    for (out->replicas_n = 0; all->changed_n && out->replicas_n < USAGE_REPLICAS_MAX;) {
        struct partition *p = TAILQ_FIRST(&all->changed);
        all->requested_n -= all->requested_n > 0;
        usage_unlist(all, p);
        usage_measure(all, p);
        if (p->role == ROLE_LEADER || is_being_copied(b, p->view))
            out->replica[out->replicas_n++] =
                (struct usage_replica){.topic = p->topic->id,
                                       .partition = p->index,
                                       .leads = p->role == ROLE_LEADER,
                                       .bytes = p->usage.bytes,
                                       .written_bytes = p->usage.written_bytes,
                                       .read_bytes = p->usage.read_bytes};
        p->usage.written_bytes = p->usage.read_bytes = 0;
    }
    /* The cursors of two processes differ, because their broker epochs do. */
    all->cursor = all->cursor ? all->cursor + 1 : (b->broker_epoch + 1) << 32;
    out->cursor = all->cursor;
    out->is_partial = all->requested_n > 0;
    usage_report_disk(b, out);
}
