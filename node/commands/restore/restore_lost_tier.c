/* A restore into a topic whose records cannot be read. */
#include "commands/restore/restore.h"

#include "base/minmax.h"
#include "commands/restore/steps.h"

enum { LOOK_MS = 2000 };

static bool ends_in(const struct lost_range *d, const struct bound *now, int64_t end)
{
    return slice_eq_str(now->topic, d->topic) && d->partition == now->partition && d->first < end &&
           end <= d->end;
}

/* ERR_CONFLICT if the last offset that the partition and the backup have in common is lost, so that
 * waiting is useless. Otherwise ERR_UNAVAILABLE, with *err unchanged. */
static int reject_lost(const struct restore *r, const struct manifest_partition *p,
                       const struct bound *now, struct err *err)
{
    struct answer a = {0};
    struct lost_range d;
    int64_t end = min_i64(p->end, now->offset[BOUND_END]);
    int rc = ERR_UNAVAILABLE;
    (void)answer_any(r->c, "GET", "/v1/damage", NULL, &a);
    for (size_t i = 0; rc == ERR_UNAVAILABLE && lost_tier_at(&a, i, &d); i++)
        if (ends_in(&d, now, end))
            rc = err_set(err, ERR_CONFLICT,
                         "partition %d cannot be compared with the backup, because its records "
                         "are lost in the tier store",
                         now->partition);
    for (size_t i = 0; rc == ERR_UNAVAILABLE && lost_local_at(&a, i, &d); i++)
        if (ends_in(&d, now, end))
            rc = err_set(err, ERR_CONFLICT,
                         "partition %d cannot be compared with the backup, because offsets "
                         "%lld-%lld are damaged; see writ topic repair",
                         d.partition, (long long)d.first, (long long)d.end - 1);
    answer_free(&a);
    return rc;
}

int restore_compare(struct restore *r, const struct manifest_partition *p, const struct bound *now,
                    enum likeness *out, struct err *err)
{
    struct kafka *k = &r->l.k;
    int64_t usual_ms = k->trouble_max_ms, until_ms = clock_monotonic_ms() + usual_ms;
    int rc;
    k->trouble_max_ms = min_i64(usual_ms, LOOK_MS);
    for (bool has_told = false;; has_told = true) {
        rc = records_compare(k, r->l.location, p, now, out, err);
        if (rc == ERR_UNAVAILABLE)
            rc = reject_lost(r, p, now, err);
        if (rc != ERR_UNAVAILABLE || clock_monotonic_ms() >= until_ms)
            break;
        if (!has_told)
            (void)fprintf(stderr, "Waiting to compare %.*s/%d with the backup: %s.\n",
                          SLICE_FMT(now->topic), now->partition, err->msg);
        clock_pause_ms(LOOK_MS / 10);
    }
    k->trouble_max_ms = usual_ms;
    if (rc == 0 && *out == LIKE_UNKNOWN && restore_history_differs(r, p, now))
        *out = LIKE_OTHER;
    return rc;
}

/* Narrows the range to the saved offsets. False: the backup has none of them. */
static bool is_saved(const struct manifest_topic *t, struct lost_range *d)
{
    if (d->partition < 0 || (size_t)d->partition >= t->partitions_n)
        return false;
    d->first = max_i64(d->first, t->partition[d->partition].start);
    d->end = min_i64(d->end, t->partition[d->partition].end);
    return d->first < d->end;
}

void restore_tell_lost_tier(struct restore *r)
{
    struct answer a = {0};
    struct lost_range d;
    struct err why;
    const struct manifest_topic *last = NULL;
    (void)answer_any(r->c, "GET", "/v1/damage", NULL, &a);
    for (size_t i = 0; lost_tier_at(&a, i, &d); i++) {
        const struct manifest_topic *t = manifest_topic(&r->m, d.topic);
        if (t == NULL || r->state[t - r->m.topic] == TOPIC_SKIPPED || !is_saved(t, &d))
            continue;
        if (last != NULL && last != t)
            lost_tier_tell_remedy(last->name, r->c->argument[0]);
        last = t;
        (void)err_set(&why, ERR_CONFLICT,
                      "offsets %lld-%lld of partition %d are lost in the tier store, and a restore "
                      "adds records only at a partition's end",
                      (long long)d.first, (long long)d.end - 1, d.partition);
        restore_failed(r, "some records of", slice_str(t->name), &why);
    }
    if (last != NULL)
        lost_tier_tell_remedy(last->name, r->c->argument[0]);
    answer_free(&a);
}
