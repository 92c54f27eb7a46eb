/* writ topic repair: offers the batches of a source to the nodes whose replicas are damaged. A node
 * validates checksums, offsets and leader epochs, but cannot tell which partition a batch is from.
 * That is established here, by comparing the batches beside the damage. */
#include "commands/backup/backup.h"

#include "base/check.h"
#include "commands/restore/steps.h"
#include "os/mapped_file.h"

#include <limits.h>
#include <stdlib.h>

enum {
    OFFER_BYTES = 4 << 20,
    POLL_MS = 200,
    OFFER_AGAIN_MS = 3000,
    PATIENCE_MS = 60000, /* without progress */
    COMPARE_MAX_MS = 3000,
};

struct damaged_range {
    int32_t node;
    int64_t first, next;
    const char *file; /* relative to the node's data directory */
};

struct repair {
    struct cli *c;
    const char *topic, *where;
    int32_t partition;
    struct kafka k;
    struct repair_source source;
    struct answer damage; /* the last listing */
    struct bytes batches;
    bool belongs;     /* the source is known to be of this partition */
    bool other_epoch; /* it has the cluster's records under other epochs, as after a restore */
};

/* ---- the damage ---- */

static int64_t number(const cJSON *object, const char *name)
{
    return (int64_t)cJSON_GetNumberValue(cJSON_GetObjectItemCaseSensitive(object, name));
}

/* Sets the i-th damaged range of the partition in the last listing. False: there is none. */
static bool range_at(const struct repair *r, size_t i, struct damaged_range *out)
{
    const cJSON *node, *range;
    cJSON_ArrayForEach(node, cJSON_GetObjectItemCaseSensitive(r->damage.json, "nodes"))
    {
        cJSON_ArrayForEach(range, cJSON_GetObjectItemCaseSensitive(node, "ranges"))
        {
            if (strcmp(answer_text(range, "topic"), r->topic) != 0 ||
                number(range, "partition") != r->partition ||
                cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(range, "tier")) || i-- > 0)
                continue;
            *out = (struct damaged_range){
                (int32_t)number(range, "node"), number(range, "first_offset"),
                number(range, "last_offset") + 1, answer_text(range, "file")};
            return true;
        }
    }
    return false;
}

/* Lists the damage again. *offsets is the sum over all replicas. Returns an exit code. */
static int list_damage(struct repair *r, int64_t *offsets)
{
    struct damaged_range d;
    answer_free(&r->damage);
    int exit = answer_get(r->c, "GET", "/v1/damage", NULL, &r->damage);
    *offsets = 0;
    for (size_t i = 0; exit == 0 && range_at(r, i, &d); i++)
        *offsets += d.next - d.first;
    return exit;
}

/* ---- whether the source belongs to the partition ---- */

/* Compares the batches that the cluster and the source have at an offset. */
static enum likeness compare_at(struct repair *r, int64_t offset, bool *other_epoch,
                                struct err *unread)
{
    struct bytes own = {0};
    struct slice found = SLICE_NULL;
    struct wire_batch ours, theirs;
    struct err ignored;
    int64_t since_ms = 0;
    enum likeness like = LIKE_UNKNOWN;
    int rc = offset < 0 ? ERR_LIMIT
                        : repair_source_read(&r->source, offset, offset + 1, 1, &own, &ignored);
    if (rc == 0 && own.n > 0)
        do
            rc = records_fetch(&r->k, slice_str(r->topic), r->partition, offset, &found, unread);
        while (kafka_again(&r->k, rc, &since_ms));
    /* Compaction may have removed records of the cluster's batch since the copy was made. */
    if (rc == 0 && found.n > 0 && wire_batch_parse(bytes_slice(&own), &ours, NULL) == 0 &&
        wire_batch_parse(found, &theirs, NULL) == 0) {
        int64_t start = r->source.partition != NULL ? r->source.partition->start : 0;
        if (ours.base_offset < start ? records_are_same(&r->k, &ours, &theirs, start)
                                     : ours.base_offset == theirs.base_offset &&
                                           ours.base_timestamp == theirs.base_timestamp &&
                                           slice_eq(ours.records, theirs.records))
            like = LIKE_SAME;
        else if (theirs.records_count == wire_batch_offsets(&theirs))
            like = LIKE_OTHER;
        *other_epoch =
            like == LIKE_SAME && ours.partition_leader_epoch != theirs.partition_leader_epoch;
    }
    bytes_free(&own);
    return like;
}

/* A backup has the ID of its topic. A segment file has it only in the name of its directory. */
static bool has_identity(const struct repair *r, const struct damaged_range *d)
{
    const struct wire_metadata_response_topic *now = kafka_topic(&r->k, slice_str(r->topic));
    const char *from = strchr(d->file, '/'), *to = strrchr(d->file, '/');
    char path[PATH_MAX];
    if (r->source.topic != NULL)
        return now != NULL && parts_has_id(now, r->source.topic->id);
    const char *name = from != to && realpath(r->where, path) ? strrchr(path, '/') : NULL;
    size_t n = (size_t)(to - from);
    return name != NULL && (size_t)(name - path) >= n && memcmp(name - n, from, n) == 0;
}

static int validate_source(struct repair *r, const struct damaged_range *d, struct err *err)
{
    bool other_before = false;
    struct err unread = {0};
    r->other_epoch = false;
    enum likeness before = compare_at(r, d->first - 1, &other_before, &unread);
    enum likeness after = compare_at(r, d->next, &r->other_epoch, &unread);
    if (unread.code == ERR_DENIED)
        return err_set(err, ERR_DENIED, "%s", unread.msg);
    /* The histories may part right behind the range, which the epochs then show. */
    if (before == LIKE_OTHER || (after == LIKE_OTHER && before != LIKE_SAME && !has_identity(r, d)))
        return err_set(err, ERR_CONFLICT,
                       "%s has other records than %s/%d at offset %lld: it is from another "
                       "partition, or from another history of this one",
                       r->where, r->topic, r->partition,
                       (long long)(before == LIKE_OTHER ? d->first - 1 : d->next));
    /* A backup that was restored here may end with the range. */
    r->other_epoch |= other_before && r->source.partition != NULL && !has_identity(r, d) &&
                      after == LIKE_UNKNOWN && r->source.partition->end == d->next;
    r->belongs |= before == LIKE_SAME || after == LIKE_SAME || has_identity(r, d);
    if (r->belongs)
        return 0;
    return err_set(err, ERR_CONFLICT,
                   "nothing shows that %s belongs to %s/%d: it has none of the records beside "
                   "offsets %lld-%lld, and %s%s",
                   r->where, r->topic, r->partition, (long long)d->first, (long long)d->next - 1,
                   r->source.topic != NULL ? "its topic has another ID"
                                           : "its directory is not named like that of ",
                   r->source.topic != NULL ? "" : d->file);
}

/* ---- offers ---- */

/* Makes the batches what a restore had stored. */
static void forget_origin(struct bytes *batches)
{
    struct wire_batch b;
    for (size_t at = 0; at < batches->n; at += b.bytes.n) {
        int rc = wire_batch_parse(slice_of(batches->p + at, batches->n - at), &b, NULL);
        ASSERT(rc == 0);
        wire_batch_set_leader_epoch(batches->p + at, -1);
        if (b.producer_id >= 0)
            wire_batch_forget_producer(batches->p + at, b.bytes.n);
    }
}

/* A backup has committed records, but no markers. Unless it fills the whole range, markers may be
 * lost, so its batches are stored as ones that need none. */
static void forget_transactions(struct repair *r, const struct damaged_range *d)
{
    struct bytes *all = &r->batches;
    struct wire_batch b;
    const struct manifest_partition *p = r->source.partition;
    int64_t next = d->first, withheld = INT64_MAX; /* from there on, some may be uncommitted */
    for (size_t i = 0; i < p->withheld_n; i++)
        withheld = p->withheld[i].first < withheld ? p->withheld[i].first : withheld;
    for (size_t at = 0; wire_batch_parse(slice_from(bytes_slice(all), at), &b, NULL) == 0;
         at += b.bytes.n)
        next = b.base_offset <= next ? wire_batch_last_offset(&b) + 1 : next;
    for (size_t at = 0;
         next < d->next && wire_batch_parse(slice_from(bytes_slice(all), at), &b, NULL) == 0;
         at += b.bytes.n)
        if ((b.attributes & WIRE_BATCH_TRANSACTIONAL) != 0 && b.base_offset < withheld)
            wire_batch_forget_producer(all->p + at, b.bytes.n);
}

static int send_offer(struct repair *r, int32_t node, struct err *err)
{
    struct wire_append_request req = {.purpose = WIRE_PURPOSE_REPAIR,
                                      .topic = slice_str(r->topic),
                                      .partition = r->partition,
                                      .records = bytes_slice(&r->batches)};
    void *response = NULL;
    int rc = kafka_call(&r->k, node, WIRE_APPEND, WIRE_APPEND_VERSION, &req, &response, err);
    const struct wire_append_response *got = response;
    if (rc != 0 || got->error_code == 0 || got->error_code == WIRE_E_OFFSET_OUT_OF_RANGE)
        return rc; /* the latter: it has just been repaired */
    return err_set(err, ERR_CONFLICT, "node %d rejects the records: %.*s", node,
                   SLICE_FMT(got->error_message));
}

/* Returns 1 if an offer was accepted, and 0 if the source has no part of the range. */
static int offer_range(struct repair *r, const struct damaged_range *d, struct err *err)
{
    int rc = repair_source_read(&r->source, d->first, d->next, OFFER_BYTES, &r->batches, err);
    if (rc != 0 || r->batches.n == 0)
        return rc;
    rc = validate_source(r, d, err);
    if (rc == 0 && r->other_epoch)
        forget_origin(&r->batches);
    else if (rc == 0 && r->source.partition != NULL)
        forget_transactions(r, d);
    rc = rc != 0 ? rc : send_offer(r, d->node, err);
    return rc != 0 ? rc : 1;
}

/* Makes one offer to each node, for its first range of which the source has a part. A range that is
 * rejected does not hold up the others. Fails if no offer was accepted because of a rejection. */
static int offer_round(struct repair *r, size_t *offers, struct err *err)
{
    struct damaged_range d;
    const struct manifest_partition *first = r->source.partition; /* of a backup's histories */
    int32_t served = -1;
    int failure = 0;
    *offers = 0;
    for (size_t i = 0; range_at(r, i, &d); i++) {
        for (bool more = true; more && d.node != served; more = r->source.partition != NULL) {
            int rc = offer_range(r, &d, err);
            failure = rc < 0 ? rc : failure;
            served = rc > 0 ? d.node : served;
            *offers += rc > 0;
            r->source.partition = first != NULL ? r->source.partition->next : NULL;
        }
        r->source.partition = first;
    }
    return *offers > 0 ? 0 : failure;
}

static int tell_remaining(const struct repair *r)
{
    struct damaged_range d;
    size_t n = 0;
    for (; range_at(r, n, &d); n++)
        (void)fprintf(stderr, "Still damaged on node %d: offsets %lld-%lld.\n", d.node,
                      (long long)d.first, (long long)d.next - 1);
    return n == 0 ? 0
                  : cli_fail(CLI_REFUSED,
                             "%s has no intact records at these offsets; try another source, or "
                             "give them up with writ topic skip %s %d",
                             r->where, r->topic, r->partition);
}

/* Returns an exit code, which is 0 if the last listing has no such range of the partition. */
static int tell_lost_tier(const struct repair *r)
{
    struct lost_range d;
    size_t n = 0;
    for (size_t i = 0; lost_tier_at(&r->damage, i, &d); i++) {
        if (strcmp(d.topic, r->topic) != 0 || d.partition != r->partition)
            continue;
        (void)fprintf(stderr, "Lost in the tier store: offsets %lld-%lld.\n", (long long)d.first,
                      (long long)d.end - 1);
        n++;
    }
    if (n == 0)
        return 0;
    lost_tier_tell_remedy(r->topic, r->source.topic != NULL ? r->where : "BACKUP");
    return cli_fail(CLI_REFUSED, "this command repairs only the nodes' disks, not the tier store");
}

static int repair_all(struct repair *r)
{
    struct err err = {0};
    int64_t left, at_first, progress_ms = clock_monotonic_ms();
    size_t offers;
    int rc = 0, exit = list_damage(r, &left);
    if (exit == 0 && left == 0)
        exit = tell_lost_tier(r);
    if (exit == 0 && left == 0)
        return cli_fail(CLI_REFUSED,
                        "no damage is known in partition %d of %s; writ scrub --topic %s searches "
                        "for it",
                        r->partition, r->topic, r->topic);
    for (at_first = left; exit == 0 && (rc = offer_round(r, &offers, &err)) == 0 && offers > 0;) {
        int64_t before = left, again_ms = clock_monotonic_ms() + OFFER_AGAIN_MS;
        while (exit == 0 && left == before && clock_monotonic_ms() < again_ms) {
            clock_pause_ms(POLL_MS);
            exit = list_damage(r, &left);
        }
        progress_ms = left < before ? clock_monotonic_ms() : progress_ms;
        if (exit == 0 && clock_monotonic_ms() - progress_ms > PATIENCE_MS)
            exit = cli_fail(CLI_REFUSED, "the nodes have accepted the records, but have not stored "
                                         "them yet; writ scrub --status shows why");
    }
    if (exit == 0 && left < at_first)
        (void)printf("Repaired %s/%d%s.\n", r->topic, r->partition, left > 0 ? " in part" : "");
    (void)fflush(stdout);
    if (mapped_file_unreadable_bytes() > 0)
        (void)fprintf(stderr, "%zu bytes of %s could not be read, and were skipped.\n",
                      mapped_file_unreadable_bytes(), r->where);
    if (exit == 0)
        exit = rc != 0 ? parts_fail(&err) : tell_remaining(r);
    return exit != 0 ? exit : tell_lost_tier(r);
}

int repair_run(struct cli *c)
{
    struct repair r = {.c = c, .topic = c->argument[0], .where = cli_value(c, "from")};
    struct err err;
    if (!cli_is_number(c->argument[1]))
        return cli_usage(c, "the partition must be a number, not \"%s\"", c->argument[1]);
    if (r.where == NULL)
        return cli_usage(c, "name a backup or a segment file with --from");
    r.partition = (int32_t)strtol(c->argument[1], NULL, 10);
    int exit = repair_source_open(&r.source, c, r.where, r.topic, r.partition, &err) != 0
                   ? parts_fail(&err)
                   : kafka_open(&r.k, cli_nodes(c));
    r.k.backs_up = true;
    r.k.trouble_max_ms = COMPARE_MAX_MS;
    if (exit == 0 && kafka_metadata(&r.k, true, &err) != 0)
        exit = parts_fail(&err);
    exit = exit != 0 ? exit : repair_all(&r);
    kafka_close(&r.k);
    repair_source_close(&r.source);
    answer_free(&r.damage);
    bytes_free(&r.batches);
    return exit;
}
