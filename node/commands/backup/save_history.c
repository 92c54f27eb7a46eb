/* Finds the partitions whose offsets were used again since the last run. Their saved records stay
 * as they are, and the run begins another history beside them. The records decide, because nodes of
 * release 0.3.0 record no changes of history, and a restore may have put the old records back. */
#include "commands/backup/save.h"

#include "base/mem.h"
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

/* Compares the newest file that can be read, and all others too if *suspect is or becomes set. */
static int compare_files(struct save *s, const struct bound *b, const struct manifest_partition *p,
                         bool epochs_known, bool *suspect, struct overlap *o, struct err *err)
{
    struct manifest_partition all = kept_with_cut(p);
    struct bytes data = {0};
    int rc = 0;
    o->start = p->start;
    for (size_t i = all.chunks_n; i-- > 0 && rc == 0 && !o->conflict;) {
        const struct manifest_chunk *c = &all.chunk[i];
        if (c->lost || c->file.name[0] == '\0' || c->end <= b->offset[BOUND_START])
            continue;
        bytes_clear(&data);
        rc = parts_batches(s->place, &all, c, NULL, &data, err);
        if (rc == ERR_CORRUPT) { /* a damaged file proves nothing */
            rc = 0;
            continue;
        }
        overlap_begin(o, bytes_slice(&data));
        if (rc == 0)
            rc = compare_file(s, b, c, o, err);
        *suspect |= !epochs_known && o->other_epoch;
        if (!*suspect && (epochs_known || o->matched))
            break;
    }
    bytes_free(&data);
    mem_free(all.chunk);
    return rc;
}

/* Whether the partition continues this history. Updates p->tip unless it does not. */
static int compare(struct save *s, const struct bound *b, struct manifest_partition *p,
                   enum likeness *out, struct err *err)
{
    struct manifest_tip now;
    struct overlap o = {0};
    *out = LIKE_OTHER;
    if (b->offset[BOUND_END] < p->end)
        return 0;
    int rc = save_read_saved_tip(s, b, p, &now, err);
    bool epochs_known = now.end > 0 && p->tip.end == now.end;
    bool suspect = epochs_known ? now.epoch != p->tip.epoch : save_change_is_recorded(s, b, p);
    bool unchanged = epochs_known && !suspect && now.crc == p->tip.crc;
    if (rc == 0 && !unchanged)
        rc = compare_files(s, b, p, epochs_known, &suspect, &o, err);
    /* A restore omits withheld transactions, which a continued history would contain. */
    if (!o.conflict && (!suspect || (o.rewritten && p->withheld_n == 0)))
        *out = unchanged || o.matched ? LIKE_SAME : LIKE_UNKNOWN;
    if (rc == 0 && *out != LIKE_OTHER && now.end > 0)
        p->tip = now;
    overlap_free(&o);
    return rc;
}

static void begin_history(struct save *s, struct manifest_partition *first, struct bound *b)
{
    struct manifest_partition *p = kept_latest(first);
    if (kept_histories(first) == MANIFEST_HISTORIES_MAX && !cli_flag(s->c, "forget-lost")) {
        b->unreachable = "its history has changed too often; see --forget-lost";
        s->refused++;
        return;
    }
    if (kept_histories(first) == MANIFEST_HISTORIES_MAX) {
        kept_forget_histories(&s->m, first);
        p = first;
    }
    p->groups = s->m.groups;
    p->next = MEM_NEW(struct manifest_partition);
}

/* A run may have come between the loss and the restore that refilled the partition. */
static int resume_history(struct save *s, struct manifest_partition *first, const struct bound *b,
                          struct err *err)
{
    struct manifest_partition *before = kept_history(first, kept_histories(first) - 1);
    enum likeness like = LIKE_OTHER;
    int rc = before->next->end <= before->end && before->next->cut == NULL
                 ? compare(s, b, before, &like, err)
                 : 0;
    if (rc == 0 && like == LIKE_SAME) {
        manifest_drop_part(&s->m, &before->next);
        manifest_throw(&s->m, before->groups.name);
        before->groups = (struct manifest_file){0};
    }
    return rc;
}

static int check_partition(struct save *s, const struct manifest_topic *t, struct bound *b,
                           struct err *err)
{
    struct manifest_partition *first = &t->partition[b->partition], *p = kept_latest(first);
    enum likeness like = LIKE_UNKNOWN;
    int rc = 0;
    if (p->chunks_n == 0 && p->cut == NULL)
        p->tip = (struct manifest_tip){0};
    else if (t->restored)
        rc = save_read_tip(s, b, p->end, &p->tip, err);
    else
        rc = compare(s, b, p, &like, err);
    if (rc == 0 && like == LIKE_OTHER)
        begin_history(s, first, b);
    else if (rc == 0 && p != first)
        rc = resume_history(s, first, b, err);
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
    for (const struct save_topic *now = s->topic; now < s->topic + s->topics_n; now++) {
        const struct manifest_topic *t = manifest_topic(&s->m, now->name);
        for (size_t k = 0; t != NULL && t->seen && k < now->partitions_n && rc == 0; k++)
            rc = check_reachable(s, t, &now->bound[k], err);
    }
    for (size_t i = 0; i < s->m.topics_n && cli_flag(s->c, "forget-lost"); i++) {
        const struct manifest_topic *t = &s->m.topic[i];
        if (map_get(&s->restoring, slice_str(t->name)) != NULL)
            continue; /* the restore needs the lost records */
        for (size_t k = 0; k < t->partitions_n && (t->seen || parts_selected(s->c, t->name)); k++)
            kept_forget_histories(&s->m, &t->partition[k]);
    }
    return rc;
}
