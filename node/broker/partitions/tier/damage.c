#include "broker/partitions/tier/damage.h"
#include "broker/partitions/repair/repair_state.h"

#include "base/log.h"
#include "base/minmax.h"

#include <stdio.h>

static void summarize(struct tier_leader *l)
{
    l->damage = (struct tier_damage){0};
    for (size_t i = 0; i < l->damages_n && !l->damage.is_lost; i++)
        if (l->damages[i].is_lost)
            l->damage = l->damages[i];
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
    for (; l; l = TAILQ_NEXT(l, link)) {
        l->root_loss = TIER_OK;
        for (size_t i = l->damages_n; i-- > 0;)
            if (l->damages[i].skip != TIER_SKIP_PROPOSED && l->damages[i].status == TIER_MISSING &&
                l->damages[i].found_ms >= since_ms)
                tier_damage_remove(l, &l->damages[i]);
    }
}

/* The ranges ascend and do not overlap. One that has been given up waits for its commit. */
static bool insert(struct tier_leader *l, const struct tier_damage *found)
{
    struct tier_damage *d = tier_damage_from(l, found->first);
    if (l->skipped.first <= found->first && found->end <= l->skipped.end)
        return false;
    if (d && ((d->first <= found->first && found->end <= d->end) ||
              (d->entry.level == TIER_LEVEL_OBJECT && !found->is_lost &&
               tier_name_eq(&d->object, &found->object))))
        return false;
    while (d && d->first < found->end) {
        if (d->skip == TIER_SKIP_PROPOSED)
            return false;
        tier_damage_remove(l, d);
        d = tier_damage_from(l, found->first);
    }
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
    return root->level == TIER_LEVEL_ROOT && root->version == l->row.root.version &&
           root->leader_epoch == l->row.root.leader_epoch &&
           memcmp(root->digest, l->row.root.digest, sizeof root->digest) == 0;
}

/* A rebuild that is under way finds out for itself which pages it can read. */
static bool index_note(struct tier_leader *l, const struct tier_entry *index, bool is_missing)
{
    if (is_current_root(l, index))
        l->root_loss = is_missing ? TIER_MISSING : TIER_DAMAGED;
    return !l->reindex && (index->level != TIER_LEVEL_ROOT || is_current_root(l, index));
}

void tier_damage_note(struct broker *b, struct partition *p, const struct tier_entry *entry,
                      const struct tier_entry *object, const struct tier_op *op, bool is_missing)
{
    const struct tier_entry *lost = op->status == TIER_MISSING ? object : entry;
    if (!p || !p->tier || lost->end <= partition_start(p) ||
        !b->partitions.tiering->marker.is_found)
        return;
    struct tier_leader *l = p->tier;
    struct tier_damage found = {.first = max_i64(lost->first, partition_start(p)),
                                .end = lost->end,
                                .entry = *lost,
                                .object = *object,
                                .status = op->status,
                                .found_ms = b->now_ms};
    (void)snprintf(found.message, sizeof found.message, "%s", op->message);
    if (!(object->level == TIER_LEVEL_OBJECT ? insert(l, &found)
                                             : index_note(l, object, is_missing)))
        return;
    if (!l->needs_reindex)
        log_event(LOG_WARN, "tier", "a file is damaged or missing, so other copies are sought",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_T("name", op->name), LOG_T("why", found.message));
    l->needs_reindex = true;
    tier_wake(b, l);
}

/* ---- rebuilds ---- */

void tier_damage_search_begins(struct tier_leader *l)
{
    l->skip = (struct tier_gap){0};
    for (size_t i = 0; i < l->damages_n; i++) {
        struct tier_damage *d = &l->damages[i];
        d->is_searched_for = true;
        d->skip = d->skip == TIER_SKIP_NO ? TIER_SKIP_NO : TIER_SKIP_SEARCHING;
    }
}

/* The ranges from before a rebuild ended. */
struct former_damage {
    struct tier_damage *range; /* owned */
    size_t n;
};

/* An operator's skip also holds for a part of the range that it named. */
static void lost_add(struct broker *b, struct tier_leader *l, const struct former_damage *former,
                     struct tier_damage lost)
{
    const struct partition *p = l->partition;
    char name[TIER_NAME_MAX];
    bool was_known = false;
    lost.is_lost = true;
    lost.skip = TIER_SKIP_NO;
    for (size_t i = 0; i < former->n; i++) {
        const struct tier_damage *d = &former->range[i];
        if (d->first > lost.first || d->end < lost.end)
            continue;
        was_known = d->is_lost;
        lost.found_ms = d->found_ms;
        lost.skip = d->skip == TIER_SKIP_SEARCHING ? TIER_SKIP_SEARCHED : d->skip;
    }
    lost.look_ms = lost.skip == TIER_SKIP_NO ? lost.look_ms : 0;
    if (!insert(l, &lost) || was_known)
        return;
    b->partitions.repairs->found++;
    tier_name(l->prefix, &lost.object, false, name);
    log_event(LOG_ERROR, "tier", "tiered records are damaged or missing",
              LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
              LOG_I("first", lost.first), LOG_I("last", lost.end - 1), LOG_T("name", name),
              LOG_T("why", lost.message));
}

static void missing_add(struct broker *b, struct tier_leader *l, const struct former_damage *former,
                        const struct tier_entry *object, struct slice gaps)
{
    struct tier_damage lost = {
        .entry = *object, .object = *object, .status = TIER_MISSING, .found_ms = b->now_ms};
    (void)snprintf(lost.message, sizeof lost.message, "%s",
                   tier_entry_is_placeholder(object) ? "no file in the store has these records"
                                                     : "the store lacks the file");
    for (size_t i = 0; i < former->n && !tier_entry_is_placeholder(object); i++)
        if (former->range[i].entry.level == TIER_LEVEL_OBJECT &&
            tier_name_eq(&former->range[i].object, object))
            lost = former->range[i];
    struct tier_gap rest = {max_i64(object->first, l->row.start), object->end};
    for (; tier_gaps_exclude(gaps, &rest); rest = (struct tier_gap){rest.end, object->end}) {
        lost.first = rest.first;
        lost.end = rest.end;
        lost_add(b, l, former, lost);
    }
}

bool tier_damage_search_ends(struct broker *b, struct tier_leader *l,
                             const struct tier_parts *parts, struct slice gaps)
{
    struct former_damage former = {l->damages, l->damages_n};
    bool needs_search = false;
    l->damages = NULL;
    l->damages_n = l->damages_cap = 0;
    l->skipped = (struct tier_gap){0}; /* a lost root may have had the only note of it */
    for (size_t i = 0; i < former.n; i++) {
        struct tier_damage d = former.range[i];
        const struct tier_part *part = tier_parts_at(parts, d.first);
        if (!part || part->is_missing || part->is_new || !tier_name_eq(&part->entry, &d.object) ||
            tier_gaps_include(gaps, d.first, d.end))
            continue;
        d.end = min_i64(d.end, part->entry.end);
        if (d.is_searched_for)
            lost_add(b, l, &former, d);
        else
            (void)insert(l, &d);
    }
    for (size_t i = 0; i < parts->n; i++)
        if (parts->part[i].is_missing)
            missing_add(b, l, &former, &parts->part[i].entry, gaps);
    mem_free(former.range);
    summarize(l);
    for (size_t i = 0; i < l->damages_n; i++)
        needs_search |= !l->damages[i].is_lost || l->damages[i].skip == TIER_SKIP_WANTED;
    return needs_search;
}

/* ---- the end of damage ---- */

void tier_damage_heal(struct broker *b, struct partition *p, const struct tier_entry *entry)
{
    struct tier_leader *l = p ? p->tier : NULL;
    struct tier_damage *d = l ? tier_damage_of(l, entry) : NULL;
    if (l && is_current_root(l, entry))
        l->root_loss = TIER_OK;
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

void tier_damage_report_gaps(struct broker *b, const struct tier_leader *l,
                             const struct partition_tier *row, struct slice root)
{
    struct offset_list offsets = {0};
    struct tier_block block;
    if (!tier_block_open(root, &block))
        return;
    struct slice gaps = tier_block_section(&block, TIER_SECTION_GAPS);
    for (struct tier_gap gap; tier_gap_take(&gaps, &gap);) {
        gap.first = max_i64(gap.first, max_i64(l->row.end, row->start));
        if (gap.first < gap.end)
            offset_list_add(&offsets, gap.first, gap.end);
    }
    if (offsets.offsets == 0)
        return;
    b->partitions.repairs->found++;
    damage_tell_of(b, l->partition, DAMAGE_EVENT_LOST, &offsets, -1, l->prefix);
}

void tier_damage_settle(struct broker *b, struct tier_leader *l)
{
    for (size_t i = l->damages_n; i-- > 0;) {
        struct tier_damage *d = &l->damages[i];
        bool is_skipped = d->skip == TIER_SKIP_PROPOSED && l->skip.end == 0;
        if (is_skipped)
            tell_skipped(b, l, d);
        if (is_skipped || d->end <= l->row.start)
            tier_damage_remove(l, d);
        else
            d->first = max_i64(d->first, l->row.start);
    }
    summarize(l);
}
