#include "broker/partitions/standby/abandoned_positions.h"
#include "broker/failover.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/standby/checkpoint.h"
#include "queue/format.h"

enum { VERSION_BYTES = 2 };

/* A failover without a checkpoint gives its partitions an unlimited end. The offset of a change of
 * history is never above that of an earlier change which the log has missed. */
int64_t abandoned_positions_from(const struct broker *b, const struct partition *p)
{
    const struct site_status *site = &b->view->site.status;
    const struct history_change *failover = partition_failover(p);
    bool has_caught_up = !p->checkpoint.is_pending || p->checkpoint.end < INT64_MAX;
    if (has_caught_up || site->resynced_ms == 0 || !site_role_leads(site->role) || !failover ||
        failover->offset == HISTORY_OFFSET_PENDING)
        return INT64_MAX;
    return failover->offset;
}

/* The other site's first change that a record of this epoch has missed. A site that has failed over
 * itself can have higher epochs, and has then missed the last one before the present failover. */
static const struct history_change *first_missed_change(const struct partition *p, int32_t epoch)
{
    const struct history_change *c = view_history(p->topic->view, p->index).change;
    const struct history_change *failover = partition_failover(p);
    while (c + 1 < failover && c->leader_epoch <= epoch)
        c++;
    return c;
}

static int64_t lower_to_divergence(struct partition_history h, const struct history_change *missed,
                                   const struct wire_offset_commit_value *commit)
{
    /* A failover changes all histories, so a partition without that change was created later. */
    if (missed->cause == HISTORY_BY_FAILOVER && history_until(h, missed->time_ms).n == 0)
        return min_i64(commit->offset, 0);
    return history_resume_since(h, commit->offset,
                                min_i64(commit->commit_timestamp, missed->time_ms - 1));
}

static void *decode_versioned(enum wire_data type, struct slice in, struct arena *a)
{
    void *decoded = NULL;
    if (in.n < VERSION_BYTES || wire_decode_data(type, (int16_t)be16_get(in.p),
                                                 slice_from(in, VERSION_BYTES), a, &decoded, NULL))
        return NULL;
    return decoded;
}

static struct slice move_value(struct bytes *value, struct arena *a)
{
    struct slice copy = arena_copy(a, bytes_slice(value));
    bytes_free(value);
    return copy;
}

/* `commit` was decoded from `old`. */
static struct slice encode_moved(struct slice old, struct wire_offset_commit_value *commit,
                                 int64_t offset, struct arena *a)
{
    struct bytes value = {0};
    commit->offset = offset;
    commit->leader_epoch = -1;
    bytes_add(&value, old.p, VERSION_BYTES);
    (void)wire_encode_data(WIRE_DATA_offset_commit_value, (int16_t)be16_get(old.p), commit, &value);
    return move_value(&value, a);
}

/* The shared value is preferred, because a transaction's output may be gone although its input is
 * not. Without one, a deletion would let `auto.offset.reset` skip records. */
struct slice abandoned_offset_rewind(const struct broker *b, const struct partition *p,
                                     const struct abandoned_position *offset, struct arena *a)
{
    if (offset->shared.n > 0)
        return offset->shared;
    const struct wire_offset_commit_key *key =
        decode_versioned(WIRE_DATA_offset_commit_key, offset->key, a);
    struct wire_offset_commit_value *commit =
        decode_versioned(WIRE_DATA_offset_commit_value, offset->current, a);
    const struct view_topic *t = key && commit ? view_topic_by_name(b->view, key->topic) : NULL;
    if (!t)
        return SLICE_NULL;
    int64_t lowered = lower_to_divergence(view_history(t, key->partition),
                                          first_missed_change(p, offset->epoch), commit);
    if (lowered == commit->offset)
        return offset->current;
    return encode_moved(offset->current, commit, lowered, a);
}

void abandoned_list_starts(const struct broker *b, struct map *starts)
{
    const struct site_checkpoint *c = view_checkpoint(b->view);
    for (size_t i = 0; i < c->endings_n; i++)
        if (c->ending[i].producer_id == CHECKPOINT_LOG_START)
            map_put(starts, slice_of(&c->ending[i].at, sizeof c->ending[i].at),
                    (void *)(uintptr_t)&c->ending[i]);
}

/* An offset below the log start would let `auto.offset.reset` skip records. The new time keeps
 * earlier changes of history from lowering it. */
struct slice abandoned_offset_restart(const struct broker *b, const struct map *starts,
                                      struct slice key, struct slice value, struct arena *a)
{
    const struct wire_offset_commit_key *k = decode_versioned(WIRE_DATA_offset_commit_key, key, a);
    struct wire_offset_commit_value *commit =
        decode_versioned(WIRE_DATA_offset_commit_value, value, a);
    const struct view_topic *t = k && commit ? view_topic_by_name(b->view, k->topic) : NULL;
    if (!t)
        return SLICE_NULL;
    struct checkpoint_place at = {t->id, k->partition};
    const struct checkpoint_item *start = map_get(starts, slice_of(&at, sizeof at));
    struct partition_history h = view_history(t, k->partition);
    commit->commit_timestamp = max_i64(b->time_ms, h.n > 0 ? h.change[h.n - 1].time_ms : 0);
    commit->metadata = SLICE_LIT("");
    return encode_moved(value, commit, start ? start->offset : 0, a);
}

/* Even a record that both sites have is delivered again, because its dead letter may be gone. */
struct slice abandoned_queue_rewind(const struct abandoned_position *head, struct arena *a)
{
    struct slice shared_value = head->shared, current_value = head->current;
    struct queue_head shared = {0}, current = {0};
    bool has_shared = shared_value.n > 0 && queue_head_get(&shared_value, &shared);
    bool has_current = current_value.n > 0 && queue_head_get(&current_value, &current);
    if (!has_shared && !has_current)
        return SLICE_NULL;
    struct queue_head next = has_shared ? shared : current;
    struct bytes value = {0};
    next.start = next.front = has_shared ? shared.start : 0;
    next.unfinished = next.waiting = 0;
    queue_head_put(&value, &next);
    return move_value(&value, a);
}
