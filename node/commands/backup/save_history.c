/* Finds the partitions whose offsets were used again since the last run. Their saved records stay
 * as they are, and the run begins another history beside them. A saved history that agrees with the
 * cluster's needs only a check of its last records (docs/internals/history.md#changed-histories).
 */
#include "commands/backup/save.h"

#include "base/mem.h"
#include "catalogue/history/history_inferred.h"
#include "commands/backup/overlap.h"

static int compare_file(struct save *s, const struct bound *b, const struct manifest_chunk *c,
                        struct overlap *o, struct err *err)
{
    int64_t next = c->first > b->offset[BOUND_START] ? c->first : b->offset[BOUND_START];
    int rc = 0;
    while (rc == 0 && next < c->end && !o->conflict) {
        struct save_read read;
        struct wire_batch batch;
        rc = save_read(s, b, FETCH_ANY, next, &read, err);
        next = read.damaged_end > 0 ? read.damaged_end : next;
        for (struct slice left = rc == 0 && read.got != NULL ? read.got->records : SLICE_NULL;
             left.n > 0 && next < c->end && (rc = wire_batch_parse(left, &batch, err)) == 0;
             left = slice_of(left.p + batch.bytes.n, left.n - batch.bytes.n)) {
            overlap_take(o, &batch);
            next = wire_batch_last_offset(&batch) + 1;
        }
    }
    return rc == ERR_LIMIT ? 0 : rc; /* retention has just deleted them */
}

/* What a run knows about a saved history and the cluster's partition. */
struct likeness_check {
    bool agrees;       /* their chains agree up to the saved end */
    bool epochs_known; /* the last saved batch has been fetched, and the manifest has its epoch */
    bool may_have_changed;
    struct overlap overlap;
};

/* Compares the files from the newest on, until one settles the question. If the last batch has
 * changed and the chains do not vouch for the earlier ones, that takes all of them. */
static int compare_files(struct save *s, const struct bound *b, const struct manifest_partition *p,
                         struct likeness_check *check, struct err *err)
{
    struct manifest_partition all = kept_with_cut(p);
    struct overlap *o = &check->overlap;
    struct bytes data = {0};
    int rc = 0;
    o->start = p->start;
    for (size_t i = all.chunks_n; i-- > 0 && rc == 0 && !o->conflict;) {
        const struct manifest_chunk *c = &all.chunk[i];
        if (c->lost || c->file.name[0] == '\0' || c->end <= b->offset[BOUND_START])
            continue;
        bytes_clear(&data);
        rc = parts_batches(s->location, &all, c, NULL, &data, err);
        if (rc == ERR_CORRUPT) { /* a damaged file proves nothing */
            rc = 0;
            continue;
        }
        overlap_begin(o, bytes_slice(&data));
        if (rc == 0)
            rc = compare_file(s, b, c, o, err);
        check->may_have_changed |= !check->epochs_known && o->other_epoch;
        if (check->may_have_changed ? check->agrees && o->rewritten
                                    : check->epochs_known || o->matched)
            break;
    }
    bytes_free(&data);
    mem_free(all.chunk);
    return rc;
}

static int64_t agreement_with(const struct manifest_partition *p, const struct history_chain *now)
{
    struct history_chain saved;
    histories_saved(p, &saved);
    return history_agreement(&saved, now);
}

/* For a partition whose last saved batch is gone: were any of the saved offsets used again? */
static bool has_changed(const struct save *s, const struct bound *b,
                        const struct manifest_partition *p, int64_t agreement)
{
    struct history_list changes;
    if (agreement != HISTORY_UNKNOWN)
        return agreement < p->end;
    histories_changes(&s->histories, b->topic, b->partition, &changes);
    return p->tip.end == p->end && inferred_change(history_of(&changes), p->end, p->tip.epoch);
}

/* Whether the partition, whose history is `now`, continues this one. Updates p->tip unless it does
 * not. */
static int compare(struct save *s, const struct bound *b, const struct history_chain *now,
                   struct manifest_partition *p, enum likeness *out, struct err *err)
{
    struct manifest_tip tip;
    int64_t agreement = agreement_with(p, now);
    *out = LIKE_OTHER;
    if (b->offset[BOUND_END] < p->end)
        return 0;
    int rc = save_read_saved_tip(s, b, p, &tip, err);
    struct likeness_check check = {.agrees = agreement >= p->end,
                                   .epochs_known = tip.end > 0 && p->tip.end == tip.end};
    const struct overlap *o = &check.overlap;
    check.may_have_changed =
        check.epochs_known ? tip.epoch != p->tip.epoch : has_changed(s, b, p, agreement);
    bool unchanged = check.epochs_known && !check.may_have_changed && tip.crc == p->tip.crc;
    if (rc == 0 && !unchanged)
        rc = compare_files(s, b, p, &check, err);
    /* A restore omits withheld transactions, which a continued history would contain. */
    if (inferred_continues((struct inferred_evidence){check.may_have_changed, o->conflict,
                                                      o->rewritten && p->withheld_n == 0}))
        *out = unchanged || o->matched ? LIKE_SAME : LIKE_UNKNOWN;
    if (rc == 0 && *out != LIKE_OTHER && tip.end > 0)
        p->tip = tip;
    overlap_free(&check.overlap);
    return rc;
}

static void begin_history(struct save *s, const struct manifest_topic *t, struct bound *b)
{
    struct manifest_partition *first = &t->partition[b->partition], *p = kept_latest(first);
    if (kept_histories(first) == MANIFEST_HISTORIES_MAX && !save_forgets(s, t, KEPT_LOST)) {
        b->unreachable = "its history has changed too often; see --forget-lost";
        s->refused++;
        return;
    }
    if (kept_histories(first) == MANIFEST_HISTORIES_MAX) {
        kept_forget_histories(&s->m, first);
        p = first;
    }
    p->groups = s->m.groups;
    p->replaced_ms = s->cluster_ms;
    p->next = MEM_NEW(struct manifest_partition);
}

/* A run may have come between the loss and the restore that refilled the partition. */
static int resume_history(struct save *s, struct manifest_partition *first, const struct bound *b,
                          const struct history_chain *now, struct err *err)
{
    struct manifest_partition *before = kept_history(first, kept_histories(first) - 1);
    enum likeness like = LIKE_OTHER;
    int rc = before->next->end <= before->end && before->next->cut == NULL
                 ? compare(s, b, now, before, &like, err)
                 : 0;
    if (rc == 0 && like == LIKE_SAME) {
        manifest_drop_part(&s->m, &before->next);
        manifest_throw(&s->m, before->groups.name);
        before->groups = (struct manifest_file){0};
        before->replaced_ms = 0;
    }
    return rc;
}

static int check_partition(struct save *s, const struct manifest_topic *t, struct bound *b,
                           struct err *err)
{
    struct manifest_partition *first = &t->partition[b->partition], *p = kept_latest(first);
    enum likeness like = LIKE_UNKNOWN;
    struct history_chain now;
    int rc = 0;
    histories_chain(&s->histories, b->topic, t->id, b->partition, &now);
    if (p->chunks_n == 0 && p->cut == NULL)
        p->tip = (struct manifest_tip){0};
    else if (t->restored)
        rc = save_read_tip(s, b, p->end, &p->tip, err);
    else
        rc = compare(s, b, &now, p, &like, err);
    if (rc == 0 && like == LIKE_OTHER)
        begin_history(s, t, b);
    else if (rc == 0 && p != first)
        rc = resume_history(s, first, b, &now, err);
    if (rc == 0 && b->unreachable == NULL)
        histories_set_saved(&s->m, kept_latest(first), &now);
    return rc;
}

static int check_reachable(struct save *s, const struct manifest_topic *t, struct bound *b,
                           struct err *err)
{
    if (b->unreachable == NULL && reach_is_lost(&s->reach, b->topic, b->partition))
        b->unreachable = "its leader cannot be reached";
    int rc = b->unreachable == NULL ? check_partition(s, t, b, err) : 0;
    if (rc != ERR_UNAVAILABLE && rc != ERR_NOT_FOUND && rc != ERR_CONFLICT)
        return rc;
    b->unreachable = s->storage_failed
                         ? "it cannot be compared with the backup, because its leader cannot read "
                           "the tier store or its disk; see writ status"
                         : "it cannot be compared with the backup";
    b->gone = rc == ERR_NOT_FOUND;
    reach_suspect(&s->reach, b->topic, b->partition);
    return 0;
}

int save_check_partitions(struct save *s, struct err *err)
{
    int rc = 0;
    for (const struct save_topic *now = s->topic; now != NULL && now < s->topic + s->topics_n;
         now++) {
        const struct manifest_topic *t = manifest_topic(&s->m, now->name);
        for (size_t k = 0; t != NULL && t->seen && k < now->partitions_n && rc == 0; k++)
            rc = check_reachable(s, t, &now->bound[k], err);
    }
    return rc;
}

/* ---- topics with another ID ---- */

/* Continuing such a topic drops no file, so it needs no record that could be compared. */
static bool continues_chains(const struct save *s, const struct manifest_topic *as,
                             const struct save_topic *now)
{
    bool yes = true;
    for (size_t k = 0; k < as->partitions_n && yes; k++) {
        const struct manifest_partition *p = &as->partition[k];
        struct history_chain chain;
        histories_chain(&s->histories, slice_str(now->name), now->id, (int32_t)k, &chain);
        yes = agreement_with(p, &chain) >= p->end && now->bound[k].offset[BOUND_START] <= p->start;
    }
    return yes;
}

static bool starts_after_cut(const struct save *s, const struct manifest_topic *t,
                             const struct save_topic *now)
{
    bool yes = true;
    for (size_t k = 0; k < t->partitions_n && yes; k++) {
        const struct manifest_partition *p = &t->partition[k];
        struct history_list changes;
        histories_changes(&s->histories, slice_str(now->name), (int32_t)k, &changes);
        yes = p->chunks_n == 0 && p->next == NULL &&
              inferred_restored_after_cut((struct inferred_cut){
                  p->end, now->bound[k].offset[BOUND_START], p->cut != NULL, changes.n > 0});
    }
    return yes;
}

int save_was_restored(struct save *s, const struct manifest_topic *t,
                      const struct manifest_topic *as, const struct save_topic *now, bool *yes,
                      struct err *err)
{
    bool has_all = now->partitions_n >= as->partitions_n, is_possible = has_all, is_proven = false;
    int rc = 0;
    for (size_t k = 0; k < as->partitions_n && rc == 0 && is_possible; k++) {
        const struct manifest_partition *p = &as->partition[k];
        enum likeness like = LIKE_UNKNOWN;
        is_possible = p->chunks_n == 0 || p->end <= now->bound[k].offset[BOUND_END];
        if (is_possible)
            rc = records_compare(&s->k, s->location, p, &now->bound[k], &like, err);
        is_possible &= like != LIKE_OTHER;
        is_proven |= like == LIKE_SAME;
    }
    *yes = (is_possible && (is_proven || continues_chains(s, as, now))) ||
           (has_all && starts_after_cut(s, t, now));
    return rc;
}
