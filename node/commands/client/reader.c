#include "commands/client/reader.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "os/clock.h"

enum {
    FETCH_VERSION = 12,           /* the first with tagged fields */
    PART_MIN_BYTES = 64 << 10,    /* per partition and response, when there are many */
    PART_MAX_BYTES = 1 << 20,     /* as in Kafka's consumers; larger buffers cost page faults */
    FETCHED_MAX_BYTES = 32 << 20, /* of all partitions, which are merged and so are held together */
    BATCH_PLAIN_MAX_BYTES = 128 << 20,
    METADATA_AGE_MS = 5000, /* of a reader that adds partitions */
    PROGRESS_WAIT_MS = 500, /* wait for records that are known to exist */
};

/* ---- opening ---- */

static int find_ends(struct reader *r, struct reader_partition *p, struct err *err)
{
    int64_t since_ms = 0;
    int rc;
    do
        rc = kafka_offsets(r->k, slice_str(r->topic), p->index, &p->next, &p->end, err);
    while (kafka_again(r->k, rc, &since_ms));
    return rc;
}

static int open_topic(struct reader *r, struct kafka *k, struct slice topic, struct err *err)
{
    int64_t since_ms = 0;
    int rc;
    *r = (struct reader){.k = k, .topic = mem_strndup((const char *)topic.p, topic.n)};
    do
        rc = kafka_metadata(k, false, err);
    while (kafka_again(k, rc, &since_ms));
    const struct wire_metadata_response_topic *t = rc == 0 ? kafka_topic(k, topic) : NULL;
    if (t == NULL)
        return rc != 0 ? rc : err_set(err, ERR_NOT_FOUND, "no topic %.*s", SLICE_FMT(topic));
    r->codec = wire_codec_scratch_new();
    r->partitions_n = t->partitions_n;
    r->partition = mem_zalloc((size_t)r->partitions_n + 1, sizeof *r->partition);
    for (int32_t i = 0; i < r->partitions_n; i++)
        r->partition[i].index = i;
    return 0;
}

int reader_open(struct reader *r, struct kafka *k, struct slice topic, struct err *err)
{
    int rc = open_topic(r, k, topic, err);
    for (int32_t i = 0; i < r->partitions_n && rc == 0; i++)
        rc = find_ends(r, &r->partition[i], err);
    return rc;
}

/* A held topic appears to have no leader. */
static int ask_ends(struct reader *r, struct reader_partition *p, bool is_first, struct err *err)
{
    int rc = kafka_offsets(r->k, slice_str(r->topic), p->index, &p->next, &p->end, err);
    return rc == ERR_UNAVAILABLE && is_first && r->k->explains_refusal &&
                   kafka_is_unconfirmed(r->k, r->topic, ERR_DENIED, err)
               ? ERR_DENIED
               : rc;
}

int reader_open_some(struct reader *r, struct kafka *k, struct slice topic, int32_t only,
                     struct err *err)
{
    int32_t down[KAFKA_NODES_MAX + 1], leader;
    size_t down_n = 0;
    int rc = open_topic(r, k, topic, err);
    for (int32_t i = 0; i < r->partitions_n && rc == 0; i++) {
        struct reader_partition *p = &r->partition[i];
        int64_t since_ms = 0;
        if (only >= 0 && only != i)
            continue;
        if (kafka_leader(k, topic, i, &leader, err) != 0)
            leader = -1;
        for (size_t j = 0; j < down_n; j++)
            p->unreachable |= down[j] == leader;
        p->leader = leader;
        if (p->unreachable)
            continue;
        do
            rc = ask_ends(r, p, since_ms == 0, err);
        while (rc == ERR_UNAVAILABLE && down_n == 0 && !kafka_lacks_controller(k) &&
               kafka_again(k, rc, &since_ms));
        if (rc == ERR_UNAVAILABLE && down_n < KAFKA_NODES_MAX) {
            down[down_n++] = leader;
            *p = (struct reader_partition){.index = i, .unreachable = true, .leader = leader};
            rc = 0;
        }
    }
    return rc;
}

void reader_seek(struct reader_partition *p, int64_t next, int64_t end)
{
    p->next = next;
    p->end = end;
    p->open = p->ready = false;
    bytes_clear(&p->batches);
    p->batches_at = 0;
}

void reader_close(struct reader *r)
{
    for (int32_t i = 0; i < r->partitions_n; i++) {
        bytes_free(&r->partition[i].batches);
        bytes_free(&r->partition[i].plain);
        records_aborted_free(&r->partition[i].aborted);
        mem_free(r->partition[i].withheld);
    }
    mem_free(r->partition);
    mem_free(r->topic);
    wire_codec_scratch_free(r->codec);
    *r = (struct reader){0};
}

/* ---- from batches to records ---- */

static void note_withheld(struct reader_partition *p, const struct wire_batch *b)
{
    int64_t from = max_i64(b->base_offset, p->next);
    while (p->withheld_at < p->withheld_n && p->withheld[p->withheld_at].last_offset < from)
        p->withheld_at++;
    if (p->withheld_at < p->withheld_n)
        p->has_withheld |= max_i64(p->withheld[p->withheld_at].first_offset, from) <=
                           min_i64(wire_batch_last_offset(b), p->end - 1);
}

/* Opens the next wanted batch among those fetched. Returns 1, 0 if none is left, or an error. */
static int open_batch(struct reader *r, struct reader_partition *p, struct err *err)
{
    while (p->batches_at < p->batches.n) {
        struct wire_batch *b = &p->batch;
        int rc = wire_batch_parse(
            slice_of(p->batches.p + p->batches_at, p->batches.n - p->batches_at), b, err);
        if (rc == 0)
            rc = wire_batch_check(b, err);
        if (rc != 0)
            return rc;
        p->batches_at += b->bytes.n;
        bool is_void = records_are_void(&p->aborted, b);
        if (wire_batch_last_offset(b) < p->next)
            continue;
        if (is_void) {
            p->next = wire_batch_last_offset(b) + 1;
            continue;
        }
        note_withheld(p, b);
        rc = wire_record_iter_open(&p->records, b, BATCH_PLAIN_MAX_BYTES, r->codec, &p->plain, err);
        return rc != 0 ? rc : 1;
    }
    return 0;
}

static void take_record(struct reader_partition *p, const struct wire_record *found)
{
    bool stamped = (p->batch.attributes & WIRE_BATCH_LOG_APPEND_TIME) != 0;
    p->record = (struct reader_record){
        .partition = p->index,
        .offset = wire_record_offset(&p->batch, found),
        .stamped = stamped,
        .time_ms = stamped ? p->batch.max_timestamp : wire_record_timestamp(&p->batch, found),
        .wire = *found,
    };
    p->ready = true;
}

/* Makes the partition's next record ready, if it has been fetched. */
static int advance(struct reader *r, struct reader_partition *p, struct err *err)
{
    int rc = 0;
    while (rc == 0 && !p->ready && p->next < p->end) {
        struct wire_record found;
        if (!p->open) {
            rc = open_batch(r, p, err);
            if (rc != 1)
                break;
            p->open = true;
        }
        rc = wire_record_next(&p->records, &found, err);
        if (rc == 0) {
            p->open = false;
            p->next = wire_batch_last_offset(&p->batch) + 1;
        } else if (rc == 1) {
            rc = 0;
            if (wire_record_offset(&p->batch, &found) >= p->next)
                take_record(p, &found);
        }
    }
    if (p->ready && p->record.offset >= p->end) { /* a gap preceded the end */
        p->ready = false;
        p->next = p->end;
    }
    return rc == 0 ? 0
                   : err_wrap(err, "%s/%d, after offset %lld", r->topic, p->index,
                              (long long)p->next - 1);
}

/* ---- fetching batches ---- */

static bool is_hungry(const struct reader_partition *p)
{
    return !p->ready && p->next < p->end;
}

/* Skips records that retention has deleted. If the end has moved back, the caller must retry. */
static int pass_deleted(struct reader *r, struct reader_partition *p, struct err *err)
{
    int64_t start, end;
    int rc = kafka_offsets(r->k, slice_str(r->topic), p->index, &start, &end, err);
    if (rc == 0 && start > p->next)
        p->next = start;
    else if (rc == 0)
        rc = err_set(err, ERR_UNAVAILABLE, "%s/%d ends before offset %lld", r->topic, p->index,
                     (long long)p->next);
    return rc;
}

static void take_withheld(struct reader_partition *p, const struct wire_fetch_response_partition *a)
{
    p->withheld_n = a->withheld_n;
    p->withheld_at = 0;
    if (a->withheld_n == 0)
        return;
    size_t size_bytes = (size_t)a->withheld_n * sizeof *a->withheld;
    p->withheld = memcpy(mem_realloc(p->withheld, size_bytes), a->withheld, size_bytes);
}

/* Only a reader that follows new records waits for a refusal to end. */
static int fetch_error(const struct reader *r, const struct reader_partition *p,
                       const struct wire_fetch_response_partition *a, struct err *err)
{
    int code = p->end == READER_ENDLESS ? ERR_UNAVAILABLE : ERR_DENIED;
    if (a->error_code == WIRE_E_NOT_LEADER_OR_FOLLOWER && r->k->explains_refusal &&
        kafka_is_unconfirmed(r->k, r->topic, code, err))
        return code;
    return records_error(a, slice_str(r->topic), err);
}

static int take_answer(struct reader *r, const struct wire_fetch_response *answer, bool *came,
                       struct err *err)
{
    struct reader_partition *deleted = NULL;
    int rc = kafka_error_of("read", answer->error_code, "topic", slice_str(r->topic), -1, err);
    for (int32_t i = 0; i < answer->responses_n && rc == 0; i++) {
        for (int32_t j = 0; j < answer->responses[i].partitions_n && rc == 0; j++) {
            const struct wire_fetch_response_partition *a = &answer->responses[i].partitions[j];
            if (a->partition_index < 0 || a->partition_index >= r->partitions_n)
                return err_set(err, ERR_CORRUPT, "a response to a different request");
            struct reader_partition *p = &r->partition[a->partition_index];
            if (a->error_code == WIRE_E_OFFSET_OUT_OF_RANGE)
                deleted = p;
            else
                rc = fetch_error(r, p, a, err);
            bytes_clear(&p->batches);
            p->batches_at = 0;
            bytes_add_slice(&p->batches, a->records);
            records_aborted_take(&p->aborted, a);
            take_withheld(p, a);
            if (p->end != READER_ENDLESS && records_are_undecided(a, p->next)) {
                p->end = p->next;
                p->undecided = *came = true;
            }
            *came |= a->records.n > 0;
        }
    }
    *came |= deleted != NULL;
    return rc == 0 && deleted != NULL ? pass_deleted(r, deleted, err) : rc;
}

/* Frees the buffers of the partitions that have ended. Returns each other one's share of memory. */
static int32_t share_memory(struct reader *r)
{
    int32_t unfinished_n = 0;
    for (struct reader_partition *p = r->partition; p < r->partition + r->partitions_n; p++) {
        if (r->keeps_ended || p->ready || p->next < p->end) {
            unfinished_n++;
            continue;
        }
        reader_seek(p, p->next, p->end);
        bytes_free(&p->batches);
        bytes_free(&p->plain);
    }
    return FETCHED_MAX_BYTES / (unfinished_n > 0 ? unfinished_n : 1);
}

/* Sends one Fetch to a node for all the wanted partitions that it leads. */
static int fetch_at(struct reader *r, int32_t node, struct wire_fetch_request_partition *list,
                    int32_t n, int64_t wait_ms, bool *came, struct err *err)
{
    struct wire_fetch_request_topic t = wire_fetch_request_topic_default;
    struct wire_fetch_request req = wire_fetch_request_default;
    void *response;
    int64_t most = min_i64(min_i64(RECORDS_FETCH_BYTES / n, PART_MAX_BYTES), share_memory(r));
    for (int32_t i = 0; i < n; i++)
        list[i].partition_max_bytes = (int32_t)max_i64(most, PART_MIN_BYTES);
    t.topic = slice_str(r->topic);
    t.partitions = list;
    t.partitions_n = n;
    req.topics = &t;
    req.topics_n = 1;
    req.max_wait_ms = (int32_t)wait_ms;
    req.needs_real = !r->k->accepts_masked;
    req.min_bytes = 1;
    req.isolation_level = r->reads_uncommitted ? 0 : 1;
    req.max_bytes = RECORDS_FETCH_BYTES;
    int rc = kafka_call(r->k, node, WIRE_FETCH, FETCH_VERSION, &req, &response, err);
    return rc != 0 ? rc : take_answer(r, response, came, err);
}

/* Fetches once from each leader, which gets a share of wait_ms. Sets *came if anything arrived. */
static int fetch_all(struct reader *r, int64_t wait_ms, bool *came, struct err *err)
{
    size_t n = (size_t)r->partitions_n;
    struct wire_fetch_request_partition *list = mem_alloc((n + 1) * sizeof *list);
    int32_t *leader = mem_alloc((n + 1) * sizeof *leader);
    int32_t leaders_n = 0;
    int rc = 0;
    for (int32_t i = 0; i < r->partitions_n && rc == 0; i++) {
        leader[i] = -1;
        if (is_hungry(&r->partition[i]))
            rc = kafka_leader(r->k, slice_str(r->topic), i, &leader[i], err);
        bool known = leader[i] < 0;
        for (int32_t j = 0; j < i && !known; j++)
            known = leader[j] == leader[i];
        leaders_n += !known;
    }
    for (int32_t i = 0; i < r->partitions_n && rc == 0; i++) {
        int32_t node = leader[i], list_n = 0;
        for (int32_t j = i; j < r->partitions_n && node >= 0; j++) {
            if (leader[j] != node)
                continue;
            leader[j] = -1;
            list[list_n] = wire_fetch_request_partition_default;
            list[list_n].partition = j;
            list[list_n++].fetch_offset = r->partition[j].next;
        }
        if (node >= 0)
            rc = fetch_at(r, node, list, list_n, *came ? 0 : wait_ms / leaders_n, came, err);
    }
    mem_free(list);
    mem_free(leader);
    return rc;
}

/* The partitions move in memory, so none may have an open batch. */
static int add_partitions(struct reader *r, struct err *err)
{
    int64_t now_ms = clock_monotonic_ms();
    bool is_due = r->metadata_ms == 0 || now_ms - r->metadata_ms >= METADATA_AGE_MS;
    r->metadata_ms = is_due ? now_ms : r->metadata_ms;
    int rc = kafka_metadata(r->k, is_due, err);
    const struct wire_metadata_response_topic *t =
        rc == 0 ? kafka_topic(r->k, slice_str(r->topic)) : NULL;
    if (t == NULL || t->partitions_n <= r->partitions_n)
        return rc;
    r->partition = mem_realloc(r->partition, (size_t)t->partitions_n * sizeof *r->partition);
    for (int32_t i = r->partitions_n; i < t->partitions_n; i++)
        r->partition[i] = (struct reader_partition){.index = i, .end = READER_ENDLESS};
    r->partitions_n = t->partitions_n;
    return 0;
}

/* ---- merging in time order ---- */

/* Finds the earliest ready record. Sets *missing if existing records have not been fetched yet. */
static int look(struct reader *r, struct reader_partition **first, bool *missing, bool *endless,
                struct err *err)
{
    *first = NULL;
    *missing = *endless = false;
    for (int32_t i = 0; i < r->partitions_n; i++) {
        struct reader_partition *p = &r->partition[i];
        int rc = advance(r, p, err);
        if (rc != 0)
            return rc;
        if (p->ready && (*first == NULL || p->record.time_ms < (*first)->record.time_ms))
            *first = p;
        *endless |= p->end == READER_ENDLESS;
        *missing |= is_hungry(p) && p->end != READER_ENDLESS;
    }
    return 0;
}

int reader_next(struct reader *r, int64_t wait_ms, const struct reader_record **out,
                struct err *err)
{
    int64_t since_ms = 0;
    if (r->taken != NULL && r->taken->ready) {
        r->taken->next = r->taken->record.offset + 1;
        r->taken->ready = false;
    }
    r->taken = NULL;
    for (;;) {
        struct reader_partition *first;
        bool missing, endless, came = false;
        int rc = look(r, &first, &missing, &endless, err);
        if (rc != 0)
            return rc;
        if (first != NULL && !missing) {
            r->taken = first;
            *out = &first->record;
            return 1;
        }
        if (!missing && !endless)
            return 0;
        if (!missing && r->adds_partitions)
            rc = add_partitions(r, err);
        if (rc == 0)
            rc = fetch_all(r, missing ? PROGRESS_WAIT_MS : wait_ms, &came, err);
        r->fetches += came;
        if (rc == 0 && !came && !missing)
            return 0;
        if (rc == 0 && !came)
            rc = err_set(err, ERR_UNAVAILABLE, "%s: no records are arriving", r->topic);
        if (rc == 0)
            since_ms = 0;
        else if (!kafka_again(r->k, rc, &since_ms))
            return rc;
    }
}
