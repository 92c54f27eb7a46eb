/* Restores records and offsets topic by topic. Only what the cluster had already replaced or
 * deleted is removed. A topic that fails does not stop the others. */
#include "commands/restore/restore.h"

#include "base/mem.h"
#include "base/minmax.h"

/* The partitions of one topic in the cluster. */
struct target {
    struct bound *bound;
    size_t n;
};

/* The saved offsets of all groups, sorted. */
struct saved_groups {
    struct offsets all;
    bool *is_added; /* for each item: restore_queues has added it */
};

static bool is_wanted(const void *restore, size_t i)
{
    const struct restore *r = restore;
    return r->state[i] == TOPIC_CREATED || r->state[i] == TOPIC_RELATED ||
           r->state[i] == TOPIC_FOREIGN;
}

/* Fills a target for each topic of the manifest. *all owns their bounds. */
static int find_targets(struct restore *r, struct target *target, struct bound **all,
                        struct err *err)
{
    struct kafka *k = &r->l.k;
    int64_t since_ms = 0;
    size_t n = 0;
    int rc;
    do
        rc = kafka_metadata(k, true, err);
    while (kafka_again(k, rc, &since_ms));
    for (size_t i = 0; i < r->m.topics_n && rc == 0; i++) {
        const struct manifest_topic *t = &r->m.topic[i];
        const struct wire_metadata_response_topic *now = kafka_topic(k, slice_str(t->name));
        if (now == NULL || !is_wanted(r, i))
            continue;
        if (parts_has_id(now, t->id)) {
            r->state[i] = TOPIC_RELATED;
            /* In their own topic, the transactions outside the cut are committed. */
            for (size_t p = 0; p < t->partitions_n; p++)
                t->partition[p].withheld_n = 0;
        }
        n += target[i].n = (size_t)now->partitions_n;
    }
    struct bound *b = *all = mem_zalloc(n + 1, sizeof *b);
    for (size_t i = 0; i < r->m.topics_n; i++) {
        target[i].bound = b;
        for (size_t p = 0; p < target[i].n; p++)
            *b++ = (struct bound){.topic = slice_str(r->m.topic[i].name), .partition = (int32_t)p};
    }
    if (rc == 0)
        rc = bounds_ask(&r->reach, *all, n, BOUND_START, err);
    return rc != 0 ? rc : bounds_ask(&r->reach, *all, n, BOUND_END, err);
}

/* How the records of a topic in the cluster compare with the saved ones. */
struct comparison {
    bool accepts;  /* the saved records may be added */
    bool used;     /* the topic has had records */
    bool lost;     /* a partition has no leader, or an earlier run has begun to refill one */
    bool unproven; /* a shorter partition has had records, but none that can be compared */
    bool *fits;    /* of each partition: it has no other records than the backup */
    /* Of each partition: its records match the saved ones, or it has none to compare. Records that
     * were cut are left to refill_delete_again. */
    bool *settled;
};

/* Whether the operator has asked for a refill, so that leaving saved records out is a failure. */
static bool must_refill(const struct restore *r, const struct comparison *c)
{
    return c->lost || parts_accepts(r->c, "loses-records");
}

static int reject_leaderless(const struct restore *r, const struct bound *b, struct err *err)
{
    return err_set(err, ERR_UNAVAILABLE, "partition %d: %s%s", b->partition, b->unreachable,
                   r->beside && b->unreachable == bounds_no_leader
                       ? "; if its in-sync replicas are lost for good, --topic with --accept "
                         "loses-records elects another replica and refills it"
                       : "");
}

/* Records are added only to a topic that has never had any, or that demonstrably has the backup's.
 * A lost partition is refilled even if another one has other records. */
static int compare_topic(struct restore *r, size_t i, const struct target *to, struct comparison *c,
                         struct err *err)
{
    const struct manifest_topic *t = &r->m.topic[i];
    const struct view_topic *saved = view_topic_by_name(r->saved.view, slice_str(t->name));
    bool related = r->state[i] != TOPIC_FOREIGN, proven = false, other = false;
    int rc = 0;
    for (size_t k = 0; k < to->n && rc == 0; k++) {
        const struct bound *b = &to->bound[k];
        enum likeness like = LIKE_UNKNOWN;
        if (b->unreachable == bounds_no_leader && related && parts_accepts(r->c, "loses-records")) {
            c->lost = true;
            continue;
        }
        if (b->unreachable != NULL)
            return reject_leaderless(r, b, err);
        c->used |= b->offset[BOUND_END] > 0;
        /* Nothing is added to a longer partition. Only a difference is worth reporting there, and
         * compaction makes differences too. A refill needs a match to repeat deletions. */
        bool longer = k < t->partitions_n && related && b->offset[BOUND_END] >= t->partition[k].end;
        bool is_strict = !longer || (r->beside && saved && !saved->compaction.on);
        if (k < t->partitions_n && (is_strict || (r->beside && must_refill(r, c))))
            rc = restore_compare(r, &t->partition[k], b, &like, err);
        /* Equal times do not show that another topic has the saved records. */
        if (rc == 0 && like == LIKE_SAME && r->l.k.is_blank && !related && !r->held[i])
            return records_need_clearance(b->topic, err);
        like = like == LIKE_OTHER && !is_strict ? LIKE_UNKNOWN : like;
        if (rc == 0 && k < t->partitions_n && !longer && like == LIKE_UNKNOWN && must_refill(r, c))
            rc = refill_compare_age(r, t, b, &like, err);
        rc = longer ? 0 : rc;
        c->unproven |= like == LIKE_UNKNOWN && !longer && b->offset[BOUND_END] > 0;
        proven |= like == LIKE_SAME && !longer;
        other |= like == LIKE_OTHER && !longer;
        c->fits[k] = like != LIKE_OTHER;
        bool is_all_cut = k < t->partitions_n && t->partition[k].chunks_n == 0;
        c->settled[k] = like == LIKE_SAME || b->offset[BOUND_END] == 0 || is_all_cut ||
                        (like == LIKE_UNKNOWN && !longer && must_refill(r, c));
    }
    c->accepts = (related && c->lost) || (!other && (related || proven || !c->used));
    return rc;
}

static void count_lacking(struct restore *r, const struct manifest_topic *t,
                          const struct target *to)
{
    uint64_t n = 0;
    for (size_t k = 0; k < t->partitions_n; k++) {
        const struct manifest_partition *p = &t->partition[k];
        bool leaderless = k < to->n && to->bound[k].unreachable != NULL;
        int64_t has = k < to->n && !leaderless ? to->bound[k].offset[BOUND_END] : 0;
        if (leaderless)
            (void)printf(
                "Would elect a leader for %s/%zu, and give up what it had from offset %lld "
                "on unless that replica has it.\n",
                t->name, k, (long long)p->end);
        int64_t from = has > p->start ? has : p->start;
        n += p->end > from ? (uint64_t)(p->end - from) : 0;
    }
    if (n > 0)
        (void)printf("Would add up to %llu records to %s.\n", (unsigned long long)n, t->name);
    r->l.sent += n;
}

static int restore_partition(struct restore *r, const struct manifest_topic *t,
                             const struct bound *now, struct err *err)
{
    struct salvage s = {0};
    struct err why;
    r->l.salvage = cli_flag(r->c, "skip-damaged") ? &s : NULL;
    int rc = load_partition(&r->l, t, now, err);
    r->l.salvage = NULL;
    if (s.lost > 0) {
        (void)err_set(
            &why, ERR_CORRUPT,
            "%lld offsets between %lld and %lld of partition %d are damaged in the backup",
            (long long)s.lost, (long long)s.first, (long long)s.last, now->partition);
        restore_failed(r, "some records of", now->topic, &why);
        restore_note_skip(r, now, &s);
        r->tolerable++;
    }
    return rc;
}

/* Leaves c->accepts false if the topic has other records. */
static int prepare_topic(struct restore *r, size_t i, const struct target *to, struct comparison *c,
                         struct err *err)
{
    const struct manifest_topic *t = &r->m.topic[i];
    /* Clients may have written while the topics before this one were loaded. */
    int rc = r->beside ? bounds_ask(&r->reach, to->bound, to->n, BOUND_END, err) : 0;
    for (size_t k = 0; k < to->n && rc == 0; k++)
        rc = restore_replace_tail(r, i, &to->bound[k], false, err);
    rc = rc != 0 ? rc : compare_topic(r, i, to, c, err);
    if (rc == 0 && to->n < t->partitions_n)
        return err_set(err, ERR_CONFLICT,
                       "it has %zu partitions in the cluster and %zu in the backup; %s", to->n,
                       t->partitions_n,
                       r->state[i] == TOPIC_RELATED
                           ? "add the missing partitions, and run the command again"
                           : "to get the saved topic back, delete the other one first");
    if (rc == 0 && !c->accepts && !r->beside)
        return err_set(err, ERR_CONFLICT, "it already has other records than the backup");
    if (rc != 0 || !c->accepts || !r->beside || r->dry_run || r->state[i] == TOPIC_CREATED)
        return rc;
    rc = refill_begin(r, i, to->bound, to->n, err);
    return rc != 0 || !r->held[i] ? rc : compare_topic(r, i, to, c, err);
}

static void tell_left_out(struct restore *r, const struct manifest_topic *t,
                          const struct target *to, const struct comparison *c)
{
    if (!c->accepts) {
        (void)fprintf(stderr, "Left as it is: %s, which has other records than the backup.\n",
                      t->name);
        r->left_out++;
        return;
    }
    for (size_t k = 0; k < t->partitions_n; k++) {
        if (c->fits[k] || to->bound[k].unreachable != NULL)
            continue;
        (void)fprintf(stderr, "Left as it is: %s/%zu, which has other records than the backup.\n",
                      t->name, k);
        r->left_out++;
    }
}

static void fail_unfilled(struct restore *r, const struct manifest_topic *t,
                          const struct target *to, const struct comparison *c)
{
    struct err why;
    for (size_t k = 0; k < t->partitions_n && k < to->n; k++) {
        const struct bound *b = &to->bound[k];
        if (c->fits[k] || b->unreachable != NULL || b->offset[BOUND_END] >= t->partition[k].end)
            continue;
        (void)err_set(&why, ERR_CONFLICT,
                      "partition %zu cannot be refilled; keep the backup, and restore it into "
                      "another cluster to read them",
                      k);
        restore_failed(r, "some records of", b->topic, &why);
    }
}

/* Whether a shorter partition of the saved topic has nothing that is newer than the backup. */
static int check_outdated(struct restore *r, size_t i, const struct bound *now, bool *outdated,
                          struct err *err)
{
    const struct manifest_topic *t = &r->m.topic[i];
    const struct manifest_partition *p = &t->partition[now->partition];
    enum likeness like = LIKE_UNKNOWN;
    if (!r->held[i] || r->state[i] != TOPIC_RELATED || p->chunks_n == 0 ||
        now->offset[BOUND_END] >= p->end)
        return 0;
    int rc = refill_compare_age(r, t, now, &like, err);
    *outdated = like != LIKE_OTHER;
    return rc;
}

/* A deferred partition has failed, perhaps after its topic was counted as loaded. */
static void deferred_failed(void *arg, const struct manifest_topic *t, const struct err *why)
{
    struct restore *r = arg;
    enum restore_topic *state = &r->state[t - r->m.topic];
    if (*state != TOPIC_FAILED)
        restore_failed(r, "the topic", slice_str(t->name), why);
    r->topics -= *state == TOPIC_LOADED;
    *state = TOPIC_FAILED;
    r->half_loaded |= why->code == ERR_UNAVAILABLE;
    if (why->code == ERR_UNAVAILABLE)
        r->l.k.trouble_max_ms = BOUNDS_LEADERLESS_MS;
}

static int load_topic(struct restore *r, size_t i, const struct target *to,
                      const struct comparison *c, struct err *err)
{
    const struct manifest_topic *t = &r->m.topic[i];
    int rc = 0;
    /* Clients cannot see such a topic before the restore ends. */
    r->l.defers = !r->held[i] && (!r->beside || r->state[i] == TOPIC_CREATED);
    for (size_t k = 0; k < t->partitions_n && rc == 0 && r->state[i] != TOPIC_FAILED; k++) {
        struct bound now = to->bound[k];
        if (!c->fits[k])
            continue;
        bool outdated = must_refill(r, c);
        if (!outdated && c->unproven)
            rc = check_outdated(r, i, &now, &outdated, err);
        r->l.splits = outdated || !c->unproven;
        if (rc == 0 && r->l.splits)
            rc = load_gap(&r->l, &t->partition[k], &now, err);
        if (rc == 0)
            rc = restore_partition(r, t, &now, err);
        if (rc == 0 && r->held[i])
            rc = restore_end_transactions(r, &t->partition[k], &to->bound[k], err);
        if (rc == 0 && r->held[i] && r->state[i] == TOPIC_RELATED && c->settled[k])
            rc = refill_delete_again(r, i, &to->bound[k], must_refill(r, c), err);
        if (rc == 0 && load_queue_is_full(&r->l.queue))
            load_flush(&r->l, deferred_failed, r);
    }
    return rc;
}

static bool is_queue_of(const struct offset *o, const struct manifest_topic *t, const bool *filled)
{
    return o->queue.n > 0 && slice_eq_str(o->topic, t->name) &&
           (size_t)o->partition < t->partitions_n && filled[o->partition];
}

/* Workers may be waiting for a recreated topic, and would begin at its first record as soon as it
 * is released. A failure is left to restore_groups, which tries again and reports it. */
static void restore_queues(struct restore *r, const struct manifest_topic *t, const bool *filled,
                           struct saved_groups *groups)
{
    struct err ignored;
    int rc = 0;
    for (size_t i = 0; i < groups->all.n && rc != ERR_UNAVAILABLE; i++) {
        struct offset *o = groups->all.item[i];
        size_t added = 0;
        if (!is_queue_of(o, t, filled))
            continue;
        o->offset = min_i64(o->offset, t->partition[o->partition].end);
        rc = load_offsets(&r->l.k, &o, 1, false, &added, &ignored);
        groups->is_added[i] = added > 0;
    }
}

/* For a dry run: what a refill does besides adding records. */
static int tell_refill(struct restore *r, size_t i, const struct target *to,
                       const struct comparison *c, struct saved_groups *groups, struct err *err)
{
    const struct manifest_topic *t = &r->m.topic[i];
    int rc = 0;
    if (r->state[i] == TOPIC_CREATED || !refill_would_hold(r, i, to->bound, to->n))
        return 0;
    for (size_t k = 0; k < t->partitions_n && r->state[i] == TOPIC_RELATED && rc == 0; k++)
        if (to->bound[k].unreachable != NULL || (c->fits[k] && c->settled[k]))
            rc = refill_delete_again(r, i, &to->bound[k], must_refill(r, c), err);
    for (size_t g = 0; g < groups->all.n && r->state[i] == TOPIC_FOREIGN; g++) {
        const struct offset *o = groups->all.item[g];
        if (!is_queue_of(o, t, c->fits) || to->bound[o->partition].offset[BOUND_END] > 0 ||
            t->partition[o->partition].end == 0)
            continue;
        (void)printf("Would give the group %.*s its saved queue on %s/%d, replacing one that its "
                     "workers have opened there.\n",
                     SLICE_FMT(o->group), t->name, o->partition);
        groups->is_added[g] = true;
    }
    return rc;
}

static int restore_topic(struct restore *r, size_t i, const struct target *to,
                         struct saved_groups *groups, struct err *err)
{
    const struct manifest_topic *t = &r->m.topic[i];
    bool imagined = r->dry_run && r->state[i] == TOPIC_CREATED;
    struct comparison c = {.accepts = imagined,
                           .lost = r->held[i],
                           .fits = mem_zalloc(to->n + t->partitions_n + 1, sizeof *c.fits),
                           .settled = mem_zalloc(to->n + t->partitions_n + 1, sizeof *c.settled)};
    int rc = imagined ? 0 : prepare_topic(r, i, to, &c, err);
    if (rc == 0 && !imagined)
        tell_left_out(r, t, to, &c);
    if (rc == 0 && c.accepts && r->dry_run)
        count_lacking(r, t, to);
    else if (rc == 0 && c.accepts)
        rc = load_topic(r, i, to, &c, err);
    if (rc == 0 && c.accepts && r->dry_run)
        rc = tell_refill(r, i, to, &c, groups, err);
    if (rc == 0 && must_refill(r, &c))
        fail_unfilled(r, t, to, &c);
    if (r->held[i] && !r->dry_run && rc == 0 && c.accepts && r->state[i] == TOPIC_FOREIGN)
        restore_queues(r, t, c.fits, groups);
    /* After a failure, a lost partition stays held: a client's record would take a saved offset. */
    struct err ignored;
    if (r->held[i] && !r->dry_run && rc == 0 && c.accepts)
        rc = refill_end(r, i, c.fits, r->state[i] == TOPIC_FOREIGN, err);
    else if (r->held[i] && !r->dry_run && (rc == 0 || !c.lost))
        (void)refill_end(r, i, NULL, false, &ignored);
    r->half_loaded |= rc == ERR_UNAVAILABLE && (r->state[i] == TOPIC_CREATED || r->added[i]);
    bool has_failed = rc != 0 || r->state[i] == TOPIC_FAILED;
    r->state[i] = has_failed ? TOPIC_FAILED : c.accepts ? TOPIC_LOADED : TOPIC_SKIPPED;
    r->topics += r->state[i] == TOPIC_LOADED;
    mem_free(c.fits);
    mem_free(c.settled);
    return rc;
}

/* Drops the offset unless its partition was restored, and caps it at the end of the saved
 * records. */
static void fit_offset(struct restore *r, struct offset *o)
{
    const struct manifest_topic *t = manifest_topic(&r->m, (const char *)o->topic.p);
    if (t == NULL || r->state[t - r->m.topic] != TOPIC_LOADED ||
        (size_t)o->partition >= t->partitions_n)
        o->offset = -1;
    else if (o->offset > t->partition[o->partition].end)
        o->offset = t->partition[o->partition].end;
}

static void restore_groups(struct restore *r, const struct saved_groups *groups)
{
    const struct offsets *all = &groups->all;
    for (size_t from = 0, to = 0; from < all->n; from = to) {
        struct slice group = all->item[from]->group;
        struct err why;
        size_t added = 0;
        bool any = false, has_queue_added = false;
        for (; to < all->n && slice_eq(all->item[to]->group, group); to++) {
            fit_offset(r, all->item[to]);
            any |= all->item[to]->offset >= 0;
            has_queue_added |= groups->is_added[to];
        }
        int its =
            any ? load_offsets(&r->l.k, all->item + from, to - from, r->dry_run, &added, &why) : 0;
        if (its != 0)
            restore_failed(r, "the offsets of the group", group, &why);
        if (its == ERR_UNAVAILABLE) /* do not wait as long again for each other group */
            r->l.k.trouble_max_ms = BOUNDS_LEADERLESS_MS;
        if (r->dry_run && added > 0)
            (void)printf("Would add %zu offsets to the group %.*s.\n", added, SLICE_FMT(group));
        r->groups += (added > 0 || has_queue_added) && its == 0;
    }
}

/* Without --skip-damaged, the restore stops, so that an intact copy can complete it. */
static int fail_unread_offsets(struct restore *r, int rc, const struct err *why, struct err *err)
{
    if (rc != ERR_CORRUPT)
        return err_set(err, rc, "%s", why->msg);
    if (!cli_flag(r->c, "skip-damaged"))
        return err_set(err, rc, "%s; --skip-damaged continues without the offsets of the groups",
                       why->msg);
    restore_failed(r, "the offsets of", SLICE_LIT("all groups"), why);
    r->tolerable++;
    return 0;
}

int restore_records(struct restore *r, struct err *err)
{
    struct target *target = mem_zalloc(r->m.topics_n + 1, sizeof *target);
    struct bound *bounds = NULL;
    struct saved_groups groups;
    struct err unread;
    offsets_init(&groups.all);
    /* The records are restored even if the offsets cannot be read. */
    int groups_rc = parts_offsets(r->l.location, &r->m, &groups.all, &unread);
    if (groups_rc != 0) {
        offsets_free(&groups.all);
        offsets_init(&groups.all);
    }
    offsets_sort(&groups.all);
    groups.is_added = mem_zalloc(groups.all.n + 1, sizeof *groups.is_added);
    for (size_t i = 0; i < r->m.topics_n; i++)
        for (size_t k = 0; k < r->m.topic[i].partitions_n && is_wanted(r, i); k++) {
            const struct manifest_partition *p = &r->m.topic[i].partition[k];
            r->l.total += p->chunks_n > 0 ? (uint64_t)(p->end - p->chunk[0].first) : 0;
        }
    progress_start(&r->l.progress, "restoring records");
    int rc = find_targets(r, target, &bounds, err);
    if (rc == 0 && r->beside && !cli_flag(r->c, "split-transactions"))
        rc = restore_check_losses(r, err);
    parts_expect_records(r->l.location, &r->m, is_wanted, r);
    for (size_t i = 0; i < r->m.topics_n && rc == 0; i++) {
        struct err why;
        if (!is_wanted(r, i) || restore_topic(r, i, &target[i], &groups, &why) == 0)
            continue;
        restore_failed(r, "the topic", slice_str(r->m.topic[i].name), &why);
        if (why.code == ERR_UNAVAILABLE)
            r->l.k.trouble_max_ms = BOUNDS_LEADERLESS_MS;
    }
    load_flush(&r->l, deferred_failed, r);
    progress_end(&r->l.progress);
    if (rc == 0 && groups_rc != 0)
        rc = fail_unread_offsets(r, groups_rc, &unread, err);
    if (rc == 0)
        restore_groups(r, &groups);
    if (rc == 0 && r->beside)
        restore_lost_commits(r, &groups.all);
    offsets_free(&groups.all);
    mem_free(groups.is_added);
    mem_free(bounds);
    mem_free(target);
    return rc;
}
