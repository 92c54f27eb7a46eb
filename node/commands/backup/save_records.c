/* Copies what is new in each partition into files. Aborted records and markers become batches
 * without records; transactions outside the cut are copied and noted as withheld. */
#include "commands/backup/steps.h"

#include "base/check.h"
#include "base/mem.h"
#include "commands/migrate/surplus.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"
#include "txn/marker.h"

enum {
    RESTARTS_MAX = 5,
    OPEN_WAIT_MS = 20 * 60000, /* longer than transactions may take by default */
    OPEN_PAUSE_MS = 200,
    OPEN_TOLD_MS = 400,
};

struct copy {
    struct save *s;
    const struct manifest_topic *t;
    struct manifest_partition *p;
    struct bound *bound;
    const struct bound *listed;  /* the same partition in s->bound */
    struct bytes records;        /* of the file being filled */
    struct manifest_chunk chunk; /* that file; chunk.end is the next offset to read */
    /* Tombstones below this offset were already purged when reading began; -1: not known yet. */
    int64_t purged;
    int restarts;
    bool refetches;          /* p stands for one file that is to be replaced */
    bool skips_damage;       /* a damaged range becomes a file of empty batches */
    struct manifest_tip tip; /* of the last batch that was read */
    int32_t checked_epoch;   /* see check_tip; -1: none */
    int64_t damaged_end;     /* set by read_on: the next offsets are damaged up to here, */
    int64_t deleted_end;     /* or the log now starts here */
    struct records_aborted aborted;
    struct manifest_withheld *open; /* transactions whose marker has not been seen yet */
    size_t open_n, open_cap;
    int64_t open_since_ms; /* start of the wait for a transaction; 0: not waiting */
    bool has_reported_redrive;
};

/* ---- open transactions ---- */

static void tell_waiting(const struct bound *b, int64_t offset)
{
    (void)fprintf(stderr, "%.*s/%d: waiting for the transaction that is open at offset %lld.\n",
                  SLICE_FMT(b->topic), b->partition, (long long)offset);
}

/* A log that has been truncated meanwhile may never reach its earlier end again. */
static int lower_ends(struct save *s, struct bound *b, size_t n, struct err *err)
{
    struct bound *now = mem_alloc(n * sizeof *now);
    memcpy(now, b, n * sizeof *now);
    int rc = bounds_ask(&s->reach, now, n, BOUND_END, err);
    for (size_t i = 0; rc == 0 && i < n; i++)
        if (now[i].unreachable == NULL && now[i].offset[BOUND_END] < b[i].offset[BOUND_END])
            b[i].offset[BOUND_END] = now[i].offset[BOUND_END];
    mem_free(now);
    return rc;
}

int save_await_transactions(struct save *s, struct err *err)
{
    struct bound *b = mem_zalloc(s->bounds_n + 1, sizeof *b);
    int64_t since_ms = clock_monotonic_ms();
    size_t n = s->bounds_n;
    bool told = false;
    if (n > 0)
        memcpy(b, s->bound, n * sizeof *b);
    int rc = bounds_ask(&s->reach, b, n, BOUND_END, err);
    while (rc == 0 && n > 0 && (rc = bounds_ask(&s->reach, b, n, BOUND_STABLE, err)) == 0) {
        int64_t waited_ms = clock_monotonic_ms() - since_ms;
        size_t open = 0;
        for (size_t i = 0; i < n; i++)
            if (b[i].unreachable == NULL && b[i].offset[BOUND_STABLE] < b[i].offset[BOUND_END])
                b[open++] = b[i];
        /* If nodes are down, the transaction's coordinator may be one of them. */
        bool degraded = s->reach.down_n > 0 || s->reach.waited_for_leaders;
        s->transaction_hung =
            open > 0 && (waited_ms >= OPEN_WAIT_MS ||
                         (waited_ms >= OPEN_TOLD_MS && save_copying_has_stopped(s)));
        /* A held partition accepts no marker before its restore, which waits for this run. */
        for (size_t i = 0; i < open && waited_ms >= OPEN_TOLD_MS; i++)
            s->transaction_hung |= map_get(&s->restoring, b[i].topic) != NULL;
        n = !s->transaction_hung && !degraded ? open : 0;
        for (size_t i = 0; i < n && !told && waited_ms >= OPEN_TOLD_MS; i++)
            tell_waiting(&b[i], b[i].offset[BOUND_STABLE]);
        told |= waited_ms >= OPEN_TOLD_MS;
        if (n > 0)
            clock_pause_ms(OPEN_PAUSE_MS);
        if (n > 0 && told)
            rc = lower_ends(s, b, n, err);
    }
    mem_free(b);
    return rc;
}

static int await_transaction(struct copy *c, struct err *err)
{
    struct save *s = c->s;
    bool degraded = s->reach.down_n > 0 || s->reach.waited_for_leaders ||
                    map_get(&s->restoring, c->bound->topic) != NULL;
    int64_t patience_ms = s->transaction_hung ? 0 : degraded ? BOUNDS_FAILOVER_MS : OPEN_WAIT_MS;
    if (c->open_since_ms == 0) {
        c->open_since_ms = clock_monotonic_ms();
        tell_waiting(c->bound, c->chunk.end);
    }
    if (clock_monotonic_ms() - c->open_since_ms < patience_ms && !save_copying_has_stopped(s))
        return 0;
    s->transaction_hung = true;
    return err_set(err, ERR_UNAVAILABLE, "the transaction at offset %lld does not end",
                   (long long)c->chunk.end);
}

/* ---- transactions outside the cut ---- */

static struct manifest_withheld *find_producer(struct manifest_withheld *list, size_t n, int64_t id)
{
    for (size_t i = 0; i < n; i++)
        if (list[i].producer_id == id)
            return &list[i];
    return NULL;
}

static void note_committed(struct copy *c, const struct wire_batch *b)
{
    if ((b->attributes & WIRE_BATCH_TRANSACTIONAL) == 0 || c->s->surplus != NULL ||
        !cut_log_knows(&c->s->cut.log, b->producer_id) ||
        find_producer(c->open, c->open_n, b->producer_id) != NULL)
        return;
    MEM_ROOM(c->open, c->open_n, c->open_cap, 16);
    c->open[c->open_n++] = (struct manifest_withheld){b->producer_id, b->base_offset};
}

/* A decision is stored before its markers, so the cut has read those of all markers below the ends.
 * One that is missing was lost in a failover or a recovery, and its transaction is older than the
 * cut. A standby differs: it gets the decisions after the markers. */
static bool is_forgotten(const struct copy *c, const struct wire_batch *b,
                         const struct txn_marker *m)
{
    const struct cut *cut = &c->s->cut;
    for (size_t i = 0; i < cut->shards_n; i++)
        if (cut->shard[i].unreachable != NULL)
            return false;
    return !cut->is_copy && b->base_offset < c->listed->offset[BOUND_END] &&
           !cut_log_has_decision(&cut->log, m->producer_id, m->number);
}

static void note_marker(struct copy *c, const struct wire_batch *b)
{
    struct manifest_partition *p = c->p;
    struct txn_marker m;
    struct manifest_withheld *open =
        txn_marker_read(b, &m) ? find_producer(c->open, c->open_n, m.producer_id) : NULL;
    if (open == NULL)
        return;
    if (!cut_log_has(&c->s->cut.log, m.producer_id, m.number) && !is_forgotten(c, b, &m) &&
        find_producer(p->withheld, p->withheld_n, m.producer_id) == NULL) {
        MEM_ROOM(p->withheld, p->withheld_n, p->withheld_cap, 4);
        p->withheld[p->withheld_n++] = *open;
    }
    *open = c->open[--c->open_n];
}

/* The markers of the last transactions may lie after the end of what is saved. */
static int find_markers(struct copy *c, struct err *err)
{
    int64_t next = c->chunk.end;
    struct bound now = *c->bound;
    int rc = c->open_n > 0 ? bounds_ask(&c->s->reach, &now, 1, BOUND_END, err) : 0;
    if (rc == 0 && now.unreachable != NULL)
        rc = err_set(err, now.gone ? ERR_NOT_FOUND : ERR_UNAVAILABLE, "%s", now.unreachable);
    while (rc == 0 && c->open_n > 0 && next < now.offset[BOUND_END]) {
        struct save_read read;
        struct wire_batch b;
        rc = save_read(c->s, &now, FETCH_ANY, next, &read, err);
        next = read.damaged_end > 0 ? read.damaged_end : next;
        for (struct slice left = rc == 0 && read.got != NULL ? read.got->records : SLICE_NULL;
             left.n > 0 && (rc = wire_batch_parse(left, &b, err)) == 0;
             left = slice_of(left.p + b.bytes.n, left.n - b.bytes.n)) {
            note_marker(c, &b);
            next = wire_batch_last_offset(&b) + 1;
        }
    }
    return rc == ERR_LIMIT ? 0 : rc; /* retention has deleted the records in question too */
}

/* ---- files ---- */

static int write_chunk(struct copy *c, struct err *err)
{
    struct manifest_chunk *k = &c->chunk;
    int rc = manifest_put_chunk(c->s->location, c->t, c->bound->partition, k,
                                bytes_slice(&c->records), err);
    if (rc != 0)
        return rc;
    *manifest_add_chunk(c->p) = *k;
    c->p->end = k->end;
    c->p->tip = c->tip;
    c->s->bytes += c->records.n;
    bytes_clear(&c->records);
    return save_unfinished(c->s, false, err);
}

static void add_batch(struct copy *c, const struct wire_batch *b)
{
    struct manifest_chunk *k = &c->chunk;
    if (c->records.n == 0)
        *k = (struct manifest_chunk){.first = b->base_offset, .newest_ms = 1};
    if (b->records_count > 0 && b->max_timestamp <= 0)
        k->newest_ms = 0;
    if (k->newest_ms > 0 && b->max_timestamp > k->newest_ms) /* once unknown, it stays so */
        k->newest_ms = b->max_timestamp;
    if (b->records_count > 0 && b->max_timestamp > 0 &&
        (k->oldest_ms == 0 || b->max_timestamp < k->oldest_ms))
        k->oldest_ms = b->max_timestamp;
    bytes_add_slice(&c->records, b->bytes);
    k->end = wire_batch_last_offset(b) + 1;
    c->s->saved += (uint64_t)b->records_count;
}

/* The log starts within this batch. */
static void add_trimmed(struct copy *c, const struct wire_batch *b)
{
    struct bytes data = {0};
    struct wire_batch trimmed;
    save_trim_batch(b, c->p->start, &data);
    int rc = wire_batch_parse(bytes_slice(&data), &trimmed, NULL);
    ASSERT(rc == 0);
    add_batch(c, &trimmed);
    bytes_free(&data);
}

static int history_changed(struct err *err)
{
    return err_set(err, ERR_CONFLICT, "its history has changed during this run; run it again");
}

/* Validates and adds the batches of a response, up to the end of the cut. */
static int take_batches(struct copy *c, const struct wire_fetch_response_partition *got,
                        struct err *err)
{
    struct slice records = got->records;
    records_aborted_take(&c->aborted, got);
    while (records.n > 0 && c->chunk.end < c->bound->offset[BOUND_END]) {
        struct wire_batch b;
        uint8_t rest[WIRE_BATCH_HEADER_BYTES];
        int64_t next = c->chunk.end;
        int rc = wire_batch_parse(records, &b, err);
        if (rc != 0 || wire_batch_check(&b, err) != 0)
            return err_wrap(err, "offset %lld", (long long)next);
        records = slice_of(records.p + b.bytes.n, records.n - b.bytes.n);
        bool follows = c->records.n > 0 || c->p->chunks_n > 0;
        bool is_void = records_are_void(&c->aborted, &b) ||
                       (c->s->surplus != NULL && surplus_omits(c->s, c->listed, &b));
        struct manifest_tip tip = {wire_batch_last_offset(&b) + 1, b.partition_leader_epoch, b.crc};
        if (is_void) {
            note_marker(c, &b);
            wire_batch_put_empty(rest, follows ? next : b.base_offset, wire_batch_last_offset(&b),
                                 b.partition_leader_epoch);
        } else {
            note_committed(c, &b);
        }
        /* Compaction may have extended a batch over the end of what is saved. */
        if (is_void || (follows && wire_batch_rest(&b, next, RECORDS_MAX_BYTES, rest)))
            wire_batch_parse(slice_of(rest, sizeof rest), &b, NULL);
        if (follows && b.base_offset != next)
            return history_changed(err);
        if (b.base_offset < c->p->start)
            add_trimmed(c, &b);
        else
            add_batch(c, &b);
        c->tip = tip;
    }
    return 0;
}

/* Discards what is saved of the partition, and continues at `start`. */
static void restart_at(struct copy *c, int64_t start)
{
    bytes_clear(&c->records);
    save_drop_before(c->s, c->p, INT64_MAX);
    c->p->start = c->p->end = c->chunk.end = start;
    c->open_n = c->p->withheld_n = 0;
}

/* The start of the log has passed the offset that was to be read next. */
static int find_start(struct copy *c, struct err *err)
{
    struct bound now = *c->bound;
    int rc = bounds_ask(&c->s->reach, &now, 1, BOUND_START, err);
    if (rc == 0 && now.unreachable != NULL)
        return err_set(err, now.gone ? ERR_NOT_FOUND : ERR_UNAVAILABLE, "%s", now.unreachable);
    if (rc == 0 && now.offset[BOUND_START] <= c->chunk.end)
        return err_set(err, ERR_UNAVAILABLE, "its log no longer has offset %lld",
                       (long long)c->chunk.end);
    c->deleted_end = rc == 0 ? now.offset[BOUND_START] : 0;
    return rc;
}

/* A response that begins with a new leader epoch may come from another history, unless the log
 * still has the batch that was read last. */
static int check_tip(struct copy *c, int32_t epoch, struct err *err)
{
    ASSERT(c->tip.end > 0 && epoch != c->tip.epoch);
    struct manifest_tip now;
    c->checked_epoch = epoch;
    if (!c->refetches && save_ahead_follows_tip(c->s, c->tip))
        return 0;
    int rc = save_read_tip(c->s, c->bound, c->tip.end, &now, err);
    return rc == 0 && now.end > 0 && now.epoch != c->tip.epoch ? history_changed(err) : rc;
}

static int read_on(struct copy *c, struct err *err)
{
    ASSERT(c->chunk.end < c->bound->offset[BOUND_END]);
    struct kafka *k = &c->s->k;
    struct save_read read;
    struct wire_batch first;
    int64_t next = c->chunk.end;
    enum save_fetch again = c->s->surplus != NULL ? FETCH_ANY : FETCH_COMMITTED;
    int rc = save_read(c->s, c->bound, c->refetches ? again : FETCH_NEXT, next, &read, err);
    if (rc != 0)
        return rc == ERR_LIMIT ? find_start(c, err) : rc;
    if (read.got == NULL && !c->skips_damage)
        return err_set(err, ERR_CORRUPT, "offset %lld is damaged in the cluster too",
                       (long long)next);
    c->damaged_end = read.damaged_end;
    if (read.got == NULL)
        return 0;
    if (c->s->surplus == NULL && records_are_undecided(read.got, next))
        return await_transaction(c, err);
    c->open_since_ms = 0;
    if (c->tip.end > 0 && wire_batch_parse(read.got->records, &first, NULL) == 0 &&
        first.partition_leader_epoch != c->tip.epoch &&
        first.partition_leader_epoch != c->checked_epoch)
        return check_tip(c, first.partition_leader_epoch, err);
    if (k->purged_offset != c->purged && (k->purged_offset > next || c->purged > next)) {
        /* Compaction has removed tombstones or markers that were not read yet. What is saved would
         * bring deleted keys back, so the partition is saved again (as broker/partitions/cleaner.c
         * does). */
        if (c->records.n > 0 || c->p->chunks_n > 0) {
            if (++c->restarts > RESTARTS_MAX)
                return err_set(err, ERR_CONFLICT,
                               "its tombstones are removed faster than it can be saved; raise "
                               "delete.retention.ms");
            c->s->total += (uint64_t)(next - c->p->start);
            restart_at(c, c->p->start);
            return 0;
        }
        c->purged = k->purged_offset;
    }
    arrivals_raise_all(&kept_latest(&c->t->partition[c->bound->partition])->arrivals,
                       read.got->arrivals);
    rc = take_batches(c, read.got, err);
    c->s->done += (uint64_t)(c->chunk.end - next);
    return rc;
}

/* The range gets a file of its own, which a later run replaces if the records return. */
static int skip_damaged(struct copy *c, struct err *err)
{
    ASSERT(c->damaged_end > 0 && c->records.n == 0);
    int64_t first = c->chunk.end, most = c->bound->offset[BOUND_END];
    int64_t end = c->damaged_end < most ? c->damaged_end : most;
    c->chunk = (struct manifest_chunk){.first = first, .end = end, .lost = true};
    salvage_add_empty(first, end, &c->records);
    c->s->done += (uint64_t)(end - first);
    return write_chunk(c, err);
}

/* A redrive deletes records when it has stored them elsewhere, which is after this run's cut. */
static void report_redriven(struct copy *c)
{
    struct slice topic = c->bound->topic, of;
    struct ladder_name l;
    bool is_source =
        quarantine_name(topic, &of) || (ladder_name_parse(topic, &l) && l.rung == LADDER_DEAD);
    if (!is_source || c->has_reported_redrive)
        return;
    c->has_reported_redrive = true;
    c->s->refused++;
    save_missing(c->s, "the records that left %s/%d during this run, as by a redrive; run it again",
                 c->t->name, c->bound->partition);
}

/* Only the next run can tell whether a cut has moved the start, so the files are kept until then.
 */
static void skip_deleted(struct copy *c)
{
    ASSERT(c->deleted_end > 0 && c->records.n == 0);
    if (!c->refetches) {
        kept_add_cut(&c->s->m, c->p, c->deleted_end, c->s->cluster_ms);
        report_redriven(c);
    }
    c->s->done += (uint64_t)(c->deleted_end - c->chunk.end);
    restart_at(c, c->deleted_end);
}

/* Returns errors of the backup's location. An error of the cluster goes into *failure, and the
 * records read before it are saved. */
static int copy_records(struct copy *c, struct err *failure, struct err *err)
{
    ASSERT(c->records.n == 0 && c->open_n == 0);
    bool damaged;
    int read = 0, rc = save_take_small(c->s, c->p, &c->records, &c->chunk, &damaged, err);
    if (damaged) /* keep_better takes it back if the cluster has less */
        save_drop_from(c->s, c->p, c->p->chunks_n - 1);
    c->chunk.end = c->p->end;
    c->tip = c->p->tip;
    c->purged = c->checked_epoch = -1;
    while (rc == 0 && read == 0 && c->chunk.end < c->bound->offset[BOUND_END]) {
        c->damaged_end = c->deleted_end = 0;
        read = read_on(c, failure);
        bool skips = c->damaged_end > 0 || c->deleted_end > 0;
        progress_step(&c->s->progress, c->s->done, c->s->total);
        if (c->records.n >= (skips ? 1 : CHUNK_BYTES))
            rc = write_chunk(c, err);
        if (rc == 0 && c->damaged_end > 0)
            rc = skip_damaged(c, err);
        else if (rc == 0 && c->deleted_end > 0)
            skip_deleted(c);
    }
    if (rc == 0 && read == 0)
        read = find_markers(c, failure);
    failure->code = read;
    return rc == 0 && c->records.n > 0 ? write_chunk(c, err) : rc;
}

static void copy_free(struct copy *c)
{
    bytes_free(&c->records);
    records_aborted_free(&c->aborted);
    mem_free(c->open);
}

/* ---- files that are saved again ---- */

/* Puts the files of `part` in the place of p->chunk[i]. */
static void replace_chunk(struct save *s, struct manifest_partition *p, size_t i,
                          const struct manifest_partition *part)
{
    ASSERT(i < p->chunks_n && part->chunks_n > 0);
    size_t later = p->chunks_n - i - 1;
    manifest_throw(&s->m, p->chunk[i].file.name);
    for (size_t k = 1; k < part->chunks_n; k++)
        (void)manifest_add_chunk(p);
    memmove(p->chunk + i + part->chunks_n, p->chunk + i + 1, later * sizeof *p->chunk);
    memcpy(p->chunk + i, part->chunk, part->chunks_n * sizeof *p->chunk);
}

/* Reads the offsets of a damaged or lost file again. If compaction or retention has changed the log
 * so that they no longer fit between the other files, the later files are dropped too, and saved
 * again. */
static int repair_chunk(struct save *s, const struct manifest_topic *t, const struct bound *b,
                        size_t i, struct err *err)
{
    struct manifest_partition *p = kept_latest(&t->partition[b->partition]);
    bool lost = p->chunk[i].lost;
    int64_t first = i > 0 ? p->chunk[i].first : p->start, end = p->chunk[i].end;
    struct manifest_partition part = {.start = first, .end = first};
    struct bound range = *b;
    struct copy c = {.s = s, .t = t, .p = &part, .bound = &range, .listed = b, .refetches = true};
    c.skips_damage = lost; /* a damaged file may have the only copy of such a range */
    struct err failure = {0};
    range.offset[BOUND_END] = end;
    s->total += (uint64_t)(end - first);
    int rc = copy_records(&c, &failure, err);
    bool fits = part.chunks_n > 0 && part.start == first && part.end == end &&
                (i == 0 || part.chunk[0].first == first) && c.purged <= first;
    if (rc == 0 && failure.code != ERR_OK && !lost) {
        save_missing(s, "%s/%d from offset %lld to %lld, whose file is damaged: %s", t->name,
                     b->partition, (long long)first, (long long)end - 1, failure.msg);
        s->refused += failure.code != ERR_UNAVAILABLE;
    } else if (rc == 0 && failure.code == ERR_OK && fits) {
        replace_chunk(s, p, i, &part);
        part.chunks_n = 0;
    } else if (rc == 0 && failure.code == ERR_OK) {
        s->total += (uint64_t)(p->end - first);
        save_drop_from(s, p, i);
    }
    save_drop_before(s, &part, INT64_MAX);
    mem_free(part.chunk);
    mem_free(part.withheld);
    copy_free(&c);
    return rc;
}

/* Names the damaged files among those whose records the cluster no longer has. */
static void report_kept(struct save *s, const struct manifest_topic *t, size_t k,
                        const struct manifest_partition *p, const char *why)
{
    for (size_t i = 0; p != NULL && i < p->chunks_n; i++) {
        if (!p->chunk[i].file.is_damaged)
            continue;
        save_missing(s, "%s/%zu from offset %lld to %lld, whose file is damaged: %s", t->name, k,
                     (long long)p->chunk[i].first, (long long)p->chunk[i].end - 1, why);
        s->refused++;
    }
}

/* The same for all files of a partition that cannot be saved again. */
static void report_irreparable(struct save *s, const struct manifest_topic *t, size_t k)
{
    const struct manifest_partition *live = kept_latest(&t->partition[k]);
    for (const struct manifest_partition *p = &t->partition[k]; p != NULL; p = p->next) {
        report_kept(s, t, k, p->cut, "its records were cut in the cluster (see --forget-deleted)");
        if (t->deleted)
            report_kept(s, t, k, p, "the topic was deleted in the cluster (see --forget)");
        else if (p != live)
            report_kept(s, t, k, p, "the cluster has lost its records (see --forget-lost)");
    }
}

/* ---- one partition ---- */

/* Saving a partition again replaces its files. If it got less, the old files stay. */
static void keep_better(struct copy *c, struct err *failure)
{
    ASSERT(c->s->current == c->p);
    const struct manifest_partition *before = &c->s->before;
    struct manifest_partition *p = c->p;
    if (!save_had_more(c->s))
        return;
    if (failure->code == ERR_OK)
        (void)err_set(failure, ERR_CONFLICT,
                      "it must be saved anew, but saved records are damaged in the cluster; "
                      "repair or skip them (writ scrub --status)");
    save_drop_before(c->s, p, INT64_MAX);
    for (size_t i = 0; i < before->chunks_n; i++)
        *manifest_add_chunk(p) = before->chunk[i];
    p->start = before->start;
    p->end = before->end;
    p->tip = before->tip;
    p->withheld_n = 0;
}

static bool has_lost(const struct manifest_partition *p)
{
    for (size_t i = 0; i < p->chunks_n; i++)
        if (p->chunk[i].lost)
            return true;
    return false;
}

static void tell_lost(struct save *s, const struct manifest_topic *t, const struct bound *b)
{
    const struct manifest_partition *p = kept_latest(&t->partition[b->partition]);
    for (size_t i = 0; i < p->chunks_n; i++) {
        const struct manifest_chunk *c = &p->chunk[i];
        if (c->lost)
            save_missing(s, "%s/%d, offsets %lld-%lld: they are damaged in the cluster", t->name,
                         b->partition, (long long)(c->first > p->start ? c->first : p->start),
                         (long long)c->end - 1);
        s->refused += c->lost;
    }
}

static int save_partition(struct save *s, const struct manifest_topic *t, struct bound *b,
                          struct err *err)
{
    ASSERT(s->current == NULL && b->unreachable == NULL);
    struct manifest_partition *p = kept_latest(&t->partition[b->partition]);
    struct copy c = {.s = s, .t = t, .p = p, .bound = b, .listed = b, .skips_damage = true};
    struct err failure = {0};
    bool reachable = !reach_is_lost(&s->reach, b->topic, b->partition);
    int rc = 0;
    bool undone = save_cut_is_undone(p, b);
    s->current = p;
    s->before = (struct manifest_partition){.start = p->start, .end = p->end, .tip = p->tip};
    for (size_t i = 0; i < p->chunks_n; i++)
        *manifest_add_chunk(&s->before) = p->chunk[i];
    if (undone) {
        s->total += (uint64_t)(p->end - b->offset[BOUND_START]);
        restart_at(&c, b->offset[BOUND_START]);
    }
    for (size_t i = 0; i < p->chunks_n && reachable && rc == 0; i++)
        rc = p->chunk[i].file.is_damaged ? repair_chunk(s, t, b, i, err) : 0;
    for (size_t i = p->chunks_n; i-- > 0 && reachable && rc == 0;)
        rc = p->chunk[i].lost ? repair_chunk(s, t, b, i, err) : 0;
    if (rc == 0 && p->end < b->offset[BOUND_END] && !reachable)
        (void)err_set(&failure, ERR_UNAVAILABLE, "its leader cannot be reached");
    else if (rc == 0 && p->end < b->offset[BOUND_END])
        rc = copy_records(&c, &failure, err);
    if (rc == 0)
        keep_better(&c, &failure);
    /* An outdated replica starts before the cut too, but may have only some of its records. */
    if (undone && rc == 0 && p->cut != NULL && b->offset[BOUND_START] <= p->cut->start &&
        (save_forgets(s, t, KEPT_CUT) || (p->restored && failure.code == ERR_OK && !has_lost(p))))
        manifest_drop_part(&s->m, &p->cut);
    if (rc == 0 && p->start <= b->offset[BOUND_START])
        p->restored = false;
    if (failure.code == ERR_NOT_FOUND) {
        (void)fprintf(stderr, "%s was deleted while it was being saved.\n", t->name);
    } else if (failure.code != ERR_OK && rc == 0) {
        save_missing(s, "%s/%d from offset %lld on: %s", t->name, b->partition, (long long)p->end,
                     failure.msg);
        s->refused += failure.code != ERR_UNAVAILABLE;
        reach_suspect(&s->reach, b->topic, b->partition);
    }
    mem_free(s->before.chunk);
    s->current = NULL;
    copy_free(&c);
    return rc;
}

/* ---- all partitions ---- */

const char *save_why_unreachable(const struct save *s, const struct bound *b)
{
    return s->c->audit_end && b->unreachable == bounds_no_leader
               ? "this data directory has no replica of it"
               : b->unreachable;
}

/* Updates the partition's entry to the current start of its log. */
static void prepare(struct save *s, const struct manifest_topic *t, const struct bound *b)
{
    struct manifest_partition *p = kept_latest(&t->partition[b->partition]);
    int64_t end = b->offset[BOUND_END];
    if (b->unreachable != NULL) {
        if (!b->gone)
            save_missing(s, "%s/%d from offset %lld on: %s", t->name, b->partition,
                         (long long)p->end, save_why_unreachable(s, b));
        return;
    }
    struct bytes sentence = {0};
    if (s->c->unreadable &&
        s->c->unreadable(s->c->unreadable_arg, t->name, b->partition, &sentence))
        save_missing(s, "%s", bytes_cstr(&sentence));
    bytes_free(&sentence);
    save_follow_start(s, t, b);
    parts_expect_small(s->location, p, end);
    p->withheld_n = 0; /* committed by the last run's time, so in this cut */
    s->total += (uint64_t)(end > p->end ? end - p->end : 0);
    save_ahead_add(s, b, p);
}

static bool trims_first_file(struct save *s, const struct manifest_topic *t, size_t k)
{
    const struct manifest_partition *p = kept_latest(&t->partition[k]);
    return save_forgets(s, t, KEPT_DELETED) ||
           (save_forgets(s, t, KEPT_CUT) && p->chunks_n > 0 && p->chunk[0].first < p->cut_before);
}

int save_records(struct save *s, struct err *err)
{
    int rc = 0;
    save_ahead_begin(s);
    for (const struct save_topic *now = s->topic; now != NULL && now < s->topic + s->topics_n;
         now++) {
        const struct manifest_topic *t = manifest_topic(&s->m, now->name);
        for (size_t k = 0; t != NULL && t->seen && k < now->partitions_n; k++)
            prepare(s, t, &now->bound[k]);
    }
    for (const struct save_topic *now = s->topic; now != NULL && now < s->topic + s->topics_n;
         now++) {
        const struct manifest_topic *t = manifest_topic(&s->m, now->name);
        for (size_t k = 0; t != NULL && t->seen && k < now->partitions_n && rc == 0; k++) {
            if (now->bound[k].unreachable == NULL)
                rc = save_partition(s, t, &now->bound[k], err);
            if (rc == 0 && trims_first_file(s, t, k))
                rc = save_trim_first_file(s, t, (int32_t)k, err);
            tell_lost(s, t, &now->bound[k]);
        }
    }
    save_ahead_end(s);
    for (size_t i = 0; i < manifest_all_topics_n(&s->m) && rc == 0; i++)
        for (size_t k = 0; k < manifest_topic_at(&s->m, i)->partitions_n; k++)
            report_irreparable(s, manifest_topic_at(&s->m, i), k);
    return rc;
}
