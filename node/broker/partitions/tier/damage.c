#include "broker/partitions/tier/damage.h"
#include "broker/partitions/repair/repair_state.h"

#include "base/log.h"
#include "base/minmax.h"

#include <stdio.h>

static void summarize(struct tier_leader *l)
{
    l->damage = l->damages_n > 0 ? l->damages[0] : (struct tier_damage){0};
}

struct tier_damage *tier_damage_from(const struct tier_leader *l, int64_t offset)
{
    for (size_t i = 0; i < l->damages_n; i++)
        if (l->damages[i].end > offset)
            return &l->damages[i];
    return NULL;
}

struct tier_damage *tier_damage_of(const struct tier_leader *l, const struct tier_entry *entry)
{
    for (size_t i = 0; i < l->damages_n; i++)
        if (memcmp(l->damages[i].entry.digest, entry->digest, sizeof entry->digest) == 0)
            return &l->damages[i];
    return NULL;
}

void tier_damage_remove(struct tier_leader *l, struct tier_damage *d)
{
    l->damages_n--;
    memmove(d, d + 1, (size_t)(l->damages + l->damages_n - d) * sizeof *d);
    summarize(l);
}

void tier_damage_forget_since(struct broker *b, int64_t since_ms)
{
    struct tier_leader *l = TAILQ_FIRST(&b->partitions.tiering->leaders);
    for (; l; l = TAILQ_NEXT(l, link))
        for (size_t i = l->damages_n; i-- > 0;)
            if (l->damages[i].skip != TIER_SKIP_PROPOSED && l->damages[i].status == TIER_MISSING &&
                l->damages[i].found_ms >= since_ms)
                tier_damage_remove(l, &l->damages[i]);
}

/* The ranges ascend and do not overlap. One that has been given up waits for its commit, unless the
 * root is lost too. */
static bool insert(struct tier_leader *l, const struct tier_damage *found)
{
    struct tier_damage *d = tier_damage_from(l, found->first);
    if (!found->is_root && l->skipped.first <= found->first && found->end <= l->skipped.end)
        return false;
    if (d && d->first <= found->first && found->end <= d->end && (d->is_root || !found->is_root)) {
        d->is_missing = d->is_root && found->is_root ? found->is_missing : d->is_missing;
        summarize(l);
        return false;
    }
    while (d && d->first < found->end) {
        if (d->skip == TIER_SKIP_PROPOSED && !found->is_root)
            return false;
        tier_damage_remove(l, d);
        d = tier_damage_from(l, found->first);
    }
    if (found->is_root)
        l->skip = (struct tier_gap){0};
    size_t at = d ? (size_t)(d - l->damages) : l->damages_n;
    if (l->damages_n == TIER_DAMAGES_MAX)
        return false;
    MEM_ROOM(l->damages, l->damages_n, l->damages_cap, 2);
    memmove(l->damages + at + 1, l->damages + at, (l->damages_n - at) * sizeof *d);
    l->damages[at] = *found;
    l->damages_n++;
    summarize(l);
    return true;
}

/* The root that replaces a lost one may have the same content. */
static bool is_current_root(const struct tier_leader *l, const struct tier_entry *root)
{
    return root->version == l->row.root.version && root->leader_epoch == l->row.root.leader_epoch &&
           memcmp(root->digest, l->row.root.digest, sizeof root->digest) == 0;
}

void tier_damage_note(struct broker *b, struct partition *p, const struct tier_entry *entry,
                      const struct tier_entry *object, const struct tier_op *op, bool is_missing)
{
    const struct tier_entry *lost = op->status == TIER_MISSING ? object : entry;
    if (!p || !p->tier || lost->end <= partition_start(p) ||
        !b->partitions.tiering->marker.is_found)
        return;
    struct tier_damage found = {.first = max_i64(lost->first, partition_start(p)),
                                .end = lost->end,
                                .is_root = lost->level == TIER_LEVEL_ROOT,
                                .is_missing = is_missing,
                                .entry = *entry,
                                .object = *object,
                                .status = op->status,
                                .found_ms = b->now_ms};
    (void)snprintf(found.message, sizeof found.message, "%s", op->message);
    if ((found.is_root && !is_current_root(p->tier, lost)) || !insert(p->tier, &found))
        return;
    b->partitions.repairs->found++;
    log_event(LOG_ERROR, "tier", "tiered records are damaged or missing",
              LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
              LOG_I("first", found.first), LOG_I("last", found.end - 1), LOG_T("name", op->name),
              LOG_T("why", found.message));
    tier_wake(b, p->tier);
}

void tier_damage_heal(struct broker *b, struct partition *p, const struct tier_entry *entry)
{
    struct tier_leader *l = p ? p->tier : NULL;
    struct tier_damage *d = l ? tier_damage_of(l, entry) : NULL;
    if (!d || d->skip == TIER_SKIP_PROPOSED)
        return;
    log_event(LOG_INFO, "tier", "tiered records can be read again", LOG_S("topic", p->topic->name),
              LOG_I("partition", p->index), LOG_I("first", d->first), LOG_I("last", d->end - 1));
    tier_damage_remove(l, d);
    tier_wake(b, l);
}

static void tell_skipped(struct broker *b, const struct tier_leader *l, const struct tier_damage *d)
{
    struct offset_list offsets = {0};
    char name[TIER_NAME_MAX];
    offset_list_add(&offsets, d->first, d->end);
    tier_name(l->prefix, &d->object, false, name);
    b->partitions.repairs->skipped++;
    b->partitions.repairs->skipped_offsets += (uint64_t)offsets.offsets;
    damage_tell_of(b, l->partition, DAMAGE_EVENT_SKIPPED, &offsets, -1, name);
}

void tier_damage_settle(struct broker *b, struct tier_leader *l)
{
    for (size_t i = l->damages_n; i-- > 0;) {
        struct tier_damage *d = &l->damages[i];
        bool is_skipped = d->skip == TIER_SKIP_PROPOSED && l->skip.end == 0;
        if (is_skipped)
            tell_skipped(b, l, d);
        if (d->is_root && !is_current_root(l, &d->entry))
            l->skip = (struct tier_gap){0};
        if (is_skipped || d->end <= l->row.start || (d->is_root && !is_current_root(l, &d->entry)))
            tier_damage_remove(l, d);
        else
            d->first = max_i64(d->first, l->row.start);
    }
    summarize(l);
}
