#include "catalogue/history/partition_history.h"

#include "base/check.h"
#include "base/minmax.h"
#include "catalogue/values.h"
#include "catalogue/view.h"

#include <string.h>

struct partition_history view_history(const struct view_topic *t, int32_t partition)
{
    bool has = t->history && partition >= 0 && partition < t->partitions_n;
    return has ? t->history[partition] : (struct partition_history){0};
}

/* The lowest of `offset` and the known offsets of the changes after `leader_epoch`. */
static int64_t common_prefix(struct partition_history h, int64_t offset, int32_t leader_epoch)
{
    for (int32_t i = h.n - 1; i >= 0 && h.change[i].leader_epoch > leader_epoch; i--)
        if (h.change[i].offset != HISTORY_OFFSET_PENDING && h.change[i].offset < offset)
            offset = h.change[i].offset;
    return offset;
}

enum history_verdict history_locate(struct partition_history h, int64_t offset,
                                    int32_t leader_epoch, int64_t *resume)
{
    *resume = common_prefix(h, offset, leader_epoch);
    if ((history_is_pending(h) || h.refilling) && history_changed_since(h, leader_epoch))
        return HISTORY_PENDING;
    return *resume < offset ? HISTORY_REWIND : HISTORY_VALID;
}

bool history_changed_since(struct partition_history h, int32_t leader_epoch)
{
    return h.n > 0 && h.change[h.n - 1].leader_epoch > leader_epoch;
}

bool history_is_pending(struct partition_history h)
{
    return h.n > 0 && h.change[h.n - 1].offset == HISTORY_OFFSET_PENDING;
}

int32_t history_settled_count(struct partition_history h)
{
    while (history_is_pending(h))
        h.n--;
    return h.n;
}

struct partition_history history_until(struct partition_history h, int64_t time_ms)
{
    while (h.n > 0 && h.change[h.n - 1].time_ms > time_ms)
        h.n--;
    return h;
}

int32_t history_epoch_at(struct partition_history h, int64_t time_ms)
{
    int32_t epoch = 0;
    for (int32_t i = 0; i < h.n && h.change[i].time_ms <= time_ms; i++)
        epoch = h.change[i].leader_epoch;
    return epoch;
}

int64_t history_resume_since(struct partition_history h, int64_t offset, int64_t time_ms)
{
    return common_prefix(h, offset, history_epoch_at(h, time_ms));
}

int64_t history_reused_from(struct partition_history h)
{
    return common_prefix(h, INT64_MAX, -1);
}

const char *history_cause_name(enum history_cause cause)
{
    static const char *const names[HISTORY_CAUSES] = {
        [HISTORY_BY_ELECTION] = "unclean-election", [HISTORY_BY_RECOVERY] = "recovery",
        [HISTORY_BY_RESTORE] = "restore",           [HISTORY_BY_SNAPSHOT] = "snapshot",
        [HISTORY_BY_FAILOVER] = "failover",         [HISTORY_BY_POWER_LOSS] = "power-loss"};
    ASSERT((unsigned)cause < HISTORY_CAUSES);
    return names[cause];
}

/* ---- changes ---- */

void history_copy(struct history_list *list, struct partition_history h)
{
    ASSERT(h.n >= 0 && h.n <= HISTORY_CHANGES_MAX);
    list->refilling = h.refilling;
    list->inherited = h.inherited;
    for (list->n = 0; list->n < h.n; list->n++)
        list->change[list->n] = h.change[list->n];
}

static bool ends_with_replaceable(const struct history_list *list)
{
    return history_is_pending(history_of(list)) &&
           list->change[list->n - 1].cause != HISTORY_BY_FAILOVER;
}

void history_append(struct history_list *list, int32_t leader_epoch, enum history_cause cause,
                    int64_t time_ms)
{
    struct history_change *change = list->change;
    ASSERT(leader_epoch >= 0 && !history_changed_since(history_of(list), leader_epoch));
    list->n -= ends_with_replaceable(list);
    if (list->n == HISTORY_CHANGES_MAX) {
        change[1].offset = max_i64(min_i64(change[0].offset, change[1].offset), 0);
        memmove(change, change + 1, (size_t)--list->n * sizeof *change);
    }
    change[list->n++] = (struct history_change){leader_epoch, cause, HISTORY_OFFSET_PENDING,
                                                time_ms > 0 ? time_ms : 0};
}

void history_settle(struct history_list *list, int64_t end, int32_t last_epoch)
{
    ASSERT(list->n > 0 && end >= 0);
    struct partition_history earlier = {.change = list->change, .n = list->n - 1};
    int64_t offset = common_prefix(earlier, end, last_epoch);
    /* If the log has grown since a pending failover, the catalogue has lost that one's offset. */
    for (int32_t i = history_settled_count(earlier); i < earlier.n; i++)
        list->change[i].offset = last_epoch < list->change[i].leader_epoch ? offset : 0;
    list->change[list->n - 1].offset = offset;
}

/* ---- the stored form ---- */

void history_write(struct partition_history h, enum view_level level, struct bytes *out)
{
    bytes_add_str(out, h.refilling ? "R" : "");
    for (int32_t i = 0; i < h.n; i++)
        pack_history_change(out, &h.change[i], level);
    if (h.n > 0 && h.inherited.n > 0 && level >= VIEW_LEVEL_FIFTH)
        bytes_printf(out, "<%.*s", SLICE_FMT(h.inherited));
}

void history_read(struct slice text, struct history_list *out)
{
    out->refilling = slice_take(&text, "R");
    const uint8_t *mark = text.n > 0 ? slice_find(text, '<') : NULL;
    out->inherited = mark ? slice_from(text, (size_t)(mark - text.p) + 1) : SLICE_NULL;
    struct unpack u = unpack_of(text);
    for (out->n = 0; out->n < HISTORY_CHANGES_MAX && !ends_with_replaceable(out);) {
        struct history_change next = {0};
        if (!unpack_history_change(&u, NULL, &next) ||
            history_changed_since(history_of(out), next.leader_epoch) ||
            (history_is_pending(history_of(out)) && next.offset != HISTORY_OFFSET_PENDING))
            break;
        out->change[out->n++] = next;
    }
}
