/* writ redrive. The node validates the records, stores the valid ones and appends the others to
 * the quarantine again (node/broker/partitions/produce.c). This file submits the quarantine's
 * batches one by one, each with a producer ID and sequence derived from its position there. A batch
 * that is resubmitted, because the response was lost or this program exited, is therefore stored
 * only once. Submitted batches are deleted from the quarantine, so its log start is the only
 * progress state.
 *
 * A group's dead letters are handled in the same way, and go to its first retry topic or
 * back to its queue. */
#include "commands/records/read.h"

#include "base/codec.h"
#include "base/json_write.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/problem.h"
#include "commands/client/records.h"
#include "commands/records/redrive_parts.h"
#include "commands/records/redrive_queue.h"
#include "commands/records/superseded.h"
#include "policy/delivery/dead_letters.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"
#include "wire/batch.h"
#include "wire/error.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>

enum { DELETE_VERSION = 2, TIMEOUT_MS = 30000 };
#define DELETED_KEYS_GUARD "restores-deleted-keys"
#define STILL_REFUSED_ADVICE                                                                       \
    "These stay in %s. To handle them as they are, let the group consume that topic.\n"

struct redrive {
    struct cli *c;
    struct kafka k;
    struct slice topic; /* destination */
    char *quarantine;   /* owned; source: quarantine or dead-letter topic */
    const char *group;  /* NULL: redrive the topic's quarantine */
    char rung[LADDER_NAME_SIZE];
    enum redrive_route route;
    struct key_layout layout; /* of the destination; zero for dead letters */
    bool to_queue; /* the group reads no retry topics, or a queue got some of the letters */
    bool asks;     /* --dry-run */
    uint64_t seen, total;
    uint64_t left_out, repeats; /* among `seen`: superseded; dropped by `once` */
    struct superseded superseded;
    struct superseded letters; /* the same for a queue's dead letters, from the first of them on */
    struct queue_return queue;
    uint64_t undecided; /* offsets held back by an open transaction */
    struct redrive_refusals refused;
    struct progress progress;
    struct bytes batch; /* the batch being submitted */
    bool is_cut;        /* its first records have been deleted */
};

static volatile sig_atomic_t stopped;

static void on_signal(int number)
{
    stopped = number;
}

/* Like kafka_again, but fails at once if a switchover or a failover has overtaken the redrive. */
static bool write_again(struct redrive *r, int *rc, int64_t *since_ms, struct err *err)
{
    if (*rc == ERR_UNAVAILABLE && !r->asks && kafka_has_other_primary(&r->k))
        *rc = err_set(err, ERR_CONFLICT,
                      "this site is no longer the primary: run the same command at the other site "
                      "to resume");
    return kafka_again(&r->k, *rc, since_ms);
}

/* ---- one batch ---- */

static int64_t producer_of(const struct redrive *r, int32_t partition)
{
    const struct wire_metadata_response_topic *t = kafka_topic(&r->k, slice_str(r->quarantine));
    uint64_t id = t != NULL ? hash_bytes(slice_of(t->topic_id, 16), (uint64_t)partition) : 0;
    return (int64_t)(id >> 2) | QUARANTINE_PRODUCER_ID;
}

static int no_retry_topic(const struct redrive *r, struct err *err)
{
    return err_set(err, ERR_NOT_FOUND,
                   "there is no topic %.*s: it is created when the group subscribes to it",
                   SLICE_FMT(r->topic));
}

/* Reads what has been written to the topic after the dead letters. */
static int read_later_writes(struct redrive *r, int32_t partition, bool *waits, struct err *err)
{
    struct superseded *s = &r->letters;
    const char *topic = r->c->argument[0];
    int rc = 0;
    if (!s->of_queue && !cli_flag(r->c, "overwrite")) {
        if (superseded_init(s, r->c, topic) != 0)
            return err_set(err, ERR_CONFLICT, "the contract of %s cannot be read", topic);
        s->of_queue = true;
        if (superseded_applies(s))
            rc = superseded_scan(s, &r->k, slice_str(topic), slice_str(r->quarantine), err);
        s->of_queue = rc == 0;
    }
    return rc != 0 || !superseded_applies(s) ? rc : superseded_catch_up(s, partition, waits, err);
}

/* Sets r->batch to the dead letters, uncompressed. Those whose key has been written since are left
 * out, or, if they are to be kept, listed in the request, which has room for all. */
static int select_letters(struct redrive *r, const struct wire_batch *b, int32_t *left_out,
                          struct err *err)
{
    struct wire_queue_redrive_request *req = &r->queue.request;
    struct bytes plain = {0};
    struct wire_record_iter it;
    struct wire_record letter;
    struct wire_batch_builder rest;
    int rc = wire_record_iter_open(&it, b, 64 << 20, NULL, &plain, err);
    wire_batch_builder_init(&rest, WIRE_CODEC_NONE);
    while (rc >= 0 && (rc = wire_record_next(&it, &letter, err)) == 1) {
        bool superseded =
            superseded_applies(&r->letters) && superseded_has(&r->letters, b, &letter);
        *left_out += superseded;
        if (superseded ? r->letters.keeps : superseded_is_forgotten(&r->letters, &letter))
            req->superseded[req->superseded_n++] = rest.records_count;
        if (!superseded || r->letters.keeps)
            wire_batch_builder_copy(&rest, b, &letter, NULL, 0);
    }
    bytes_clear(&r->batch);
    if (rc == 0 && rest.records_count > 0)
        rc = wire_batch_builder_finish(&rest, &r->batch, err);
    wire_batch_builder_free(&rest);
    bytes_free(&plain);
    return rc;
}

static int hand_to_queue(struct redrive *r, int32_t partition, const struct wire_batch *b,
                         bool *waits, struct err *err)
{
    struct queue_return *q = &r->queue;
    int32_t left_out = 0;
    int rc = read_later_writes(r, partition, waits, err);
    if (rc != 0 || *waits)
        return rc;
    *q = (struct queue_return){
        .k = &r->k,
        .dead_letters = slice_str(r->quarantine),
        .end = wire_batch_last_offset(b) + 1,
        .request = {.group_id = slice_str(r->group),
                    .topic = slice_str(r->c->argument[0]),
                    .partition = partition,
                    .dry_run = r->asks,
                    .can_copy = true,
                    .copies_offset = -1,
                    .superseded = mem_zalloc((size_t)b->records_count, sizeof(int32_t)),
                    .last_batch = q->request.last_batch}};
    rc = select_letters(r, b, &left_out, err);
    if (rc == 0 && r->batch.n > 0) {
        wire_batch_set_producer(r->batch.p, r->batch.n, producer_of(r, partition), 0,
                                (int32_t)(b->base_offset & INT32_MAX));
        q->request.records = bytes_slice(&r->batch);
        rc = redrive_to_queue(q, err);
    }
    if (rc == 0 && q->response.needs_copies)
        rc = redrive_copies_to_queue(q, r->topic, &r->refused, err);
    mem_free(q->request.superseded);
    r->to_queue |= rc == 0;
    if (rc != 0 || q->was_taken)
        return rc;
    redrive_refusals_add_staying(&r->refused, &q->response);
    redrive_refusals_add_forgotten(&r->refused,
                                   q->request.superseded_n - (r->letters.keeps ? left_out : 0));
    r->seen += (uint64_t)b->records_count;
    r->left_out += (uint64_t)left_out;
    return 0;
}

/* Without a retry topic, a client's dead letters have nowhere to go. The group's queue, if there is
 * one, puts them behind its own. */
static int hand_on_foreign(struct redrive *r, int32_t partition, const struct wire_batch *b,
                           bool *waits, struct err *err)
{
    int rc = hand_to_queue(r, partition, b, waits, err);
    return rc == ERR_CONFLICT && r->queue.response.error_code != WIRE_E_POLICY_VIOLATION
               ? no_retry_topic(r, err)
               : rc;
}

/* Submits records of the quarantine's partition `from` to one partition of the destination. */
static int submit(struct redrive *r, int32_t from, const struct wire_batch *b, int32_t partition,
                  struct err *err)
{
    const struct wire_append_response *answer = NULL;
    int64_t since_ms = 0;
    int32_t left_out = 0;
    bool keeps = r->superseded.keeps && !r->asks;
    int rc = 0;
    bytes_clear(&r->batch);
    if (superseded_applies(&r->superseded))
        rc = superseded_filter(&r->superseded, b, keeps, &r->batch, &left_out, err);
    else
        bytes_add_slice(&r->batch, b->bytes);
    if (rc != 0)
        return rc;
    if (r->batch.n > 0) {
        wire_batch_clear_attributes(r->batch.p,
                                    WIRE_BATCH_LOG_APPEND_TIME | WIRE_BATCH_TRANSACTIONAL);
        wire_batch_set_producer(r->batch.p, r->batch.n, producer_of(r, from), 0,
                                (int32_t)(b->base_offset & INT32_MAX));
        do
            rc =
                records_append(&r->k, r->asks ? WIRE_PURPOSE_REDRIVE_DRY_RUN : WIRE_PURPOSE_REDRIVE,
                               r->topic, partition, bytes_slice(&r->batch), &answer, err);
        while (write_again(r, &rc, &since_ms, err));
    }
    /* An interrupted redrive already stored this batch, at a time when fewer of its records were
     * superseded or deleted. */
    if (rc == ERR_CONFLICT && (left_out > 0 || r->is_cut) && answer != NULL &&
        answer->error_code == WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER)
        return 0;
    if (rc != 0)
        return rc;
    if (answer != NULL)
        redrive_refusals_add_rejected(&r->refused, answer);
    r->repeats += answer != NULL ? (uint64_t)answer->repeats : 0;
    r->left_out += (uint64_t)left_out;
    r->seen += (uint64_t)b->records_count;
    return 0;
}

/* Reads what has been written since to the partitions that have rejected the records, and to those
 * to which they go. */
static int catch_up(struct redrive *r, const struct redrive_parts *parts, bool *waits,
                    struct err *err)
{
    int rc = 0;
    for (size_t i = 0; i < parts->n && rc == 0 && !*waits; i++)
        rc = superseded_catch_up(&r->superseded, parts->part[i].partition, waits, err);
    if (rc == 0 && !*waits && parts->left >= 0)
        rc = superseded_catch_up(&r->superseded, parts->left, waits, err);
    return rc;
}

/* Submits one batch. Sets *waits and does nothing if an open transaction in the topic may have
 * written its keys. */
static int hand_over(struct redrive *r, int32_t from, const struct wire_batch *b, bool *waits,
                     struct err *err)
{
    struct redrive_parts parts = {0};
    if (r->route == REDRIVE_TO_QUEUE ||
        (r->route == REDRIVE_BY_WRITER && r->group != NULL &&
         redrive_is_of_queue(b, slice_str(r->c->argument[0]), slice_str(r->group))))
        return hand_to_queue(r, from, b, waits, err);
    if (r->group != NULL && kafka_topic(&r->k, r->topic) == NULL)
        return hand_on_foreign(r, from, b, waits, err);
    /* A group's retry and dead-letter topics all have the same number of partitions. */
    if (r->group != NULL)
        return submit(r, from, b, from, err);
    int rc = redrive_parts_of(b, r->layout, &parts, err);
    if (rc == 0 && superseded_applies(&r->superseded))
        rc = catch_up(r, &parts, waits, err);
    for (size_t i = 0; i < parts.n && rc == 0 && !*waits; i++)
        rc = submit(r, from, &parts.part[i].batch, parts.part[i].partition, err);
    redrive_parts_free(&parts);
    return rc;
}

/* ---- one partition of the quarantine ---- */

static int forget(struct redrive *r, int32_t partition, int64_t offset, struct err *err)
{
    struct wire_delete_records_request_partition p = wire_delete_records_request_partition_default;
    struct wire_delete_records_request_topic t = wire_delete_records_request_topic_default;
    struct wire_delete_records_request req = wire_delete_records_request_default;
    const struct wire_delete_records_response *got;
    void *response = NULL;
    int64_t since_ms = 0;
    int32_t node;
    int rc;
    p.partition_index = partition;
    p.offset = offset;
    t.name = slice_str(r->quarantine);
    t.partitions = &p;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    req.timeout_ms = TIMEOUT_MS;
    do {
        rc = kafka_leader(&r->k, t.name, partition, &node, err);
        if (rc == 0)
            rc = kafka_call(&r->k, node, WIRE_DELETE_RECORDS, DELETE_VERSION, &req, &response, err);
        got = response;
        if (rc == 0 && (got->topics_n != 1 || got->topics[0].partitions_n != 1))
            rc = err_set(err, ERR_CORRUPT, "node %d sent an unexpected response", node);
        if (rc == 0)
            rc = kafka_error_of("delete", got->topics[0].partitions[0].error_code, "topic", t.name,
                                partition, err);
    } while (write_again(r, &rc, &since_ms, err));
    return rc;
}

/* A copy of one Fetch's result, because the next request invalidates the response. */
struct fetched {
    struct bytes records;
    struct records_aborted aborted;
};

static int hand_over_from(struct redrive *r, int32_t partition, struct wire_batch b, int64_t start,
                          bool *waits, struct err *err)
{
    struct bytes room = {0};
    r->is_cut = b.base_offset < start;
    int rc = redrive_drop_deleted(&b, start, &room, err);
    if (rc == 0 && b.records_count > 0)
        rc = hand_over(r, partition, &b, waits, err);
    bytes_free(&room);
    return rc;
}

/* Moves *next to the end if the rest has to wait. */
static int redrive_batches(struct redrive *r, int32_t partition, struct fetched *f, int64_t *next,
                           int64_t end, struct err *err)
{
    struct slice records = bytes_slice(&f->records);
    struct wire_batch b;
    int rc = 0;
    while (rc == 0 && records.n > 0 && *next < end && stopped == 0) {
        bool waits = false;
        rc = wire_batch_parse(records, &b, err);
        if (rc == 0 && !records_are_void(&f->aborted, &b) && b.records_count > 0)
            rc = hand_over_from(r, partition, b, *next, &waits, err);
        if (rc == 0 && waits) {
            r->undecided += (uint64_t)(end - *next);
            *next = end;
        }
        if (rc != 0 || waits)
            break;
        *next = wire_batch_last_offset(&b) + 1;
        if (!r->asks)
            rc = forget(r, partition, *next, err);
        records = slice_of(records.p + b.bytes.n, records.n - b.bytes.n);
        progress_step(&r->progress, r->seen, r->total);
    }
    return rc;
}

/* Another redrive may have moved the records at *next. Returns whether *next has advanced. */
static bool skip_deleted(struct redrive *r, int32_t partition, int64_t *next)
{
    struct err ignored = {0};
    int64_t start = 0, end = 0;
    if (kafka_offsets(&r->k, slice_str(r->quarantine), partition, &start, &end, &ignored) != 0 ||
        start <= *next)
        return false;
    *next = start;
    return true;
}

static int redrive_partition(struct redrive *r, int32_t partition, int64_t next, int64_t end,
                             struct err *err)
{
    int rc = 0;
    while (rc == 0 && next < end && stopped == 0) {
        const struct wire_fetch_response_partition *got = NULL;
        struct fetched f = {0};
        int64_t since_ms = 0;
        do
            rc = records_fetch_committed(&r->k, slice_str(r->quarantine), partition, next, &got,
                                         err);
        while (kafka_again(&r->k, rc, &since_ms));
        if (rc != 0 && skip_deleted(r, partition, &next)) {
            rc = 0;
            continue;
        }
        if (rc != 0)
            break;
        if (records_are_undecided(got, next)) {
            r->undecided += (uint64_t)(end - next);
            break;
        }
        bytes_add_slice(&f.records, got->records);
        records_aborted_take(&f.aborted, got);
        rc = redrive_batches(r, partition, &f, &next, end, err);
        bytes_free(&f.records);
        records_aborted_free(&f.aborted);
    }
    return rc;
}

/* ---- the whole quarantine ---- */

static int find_superseded(struct redrive *r, struct err *err)
{
    char memory[TIME_TEXT_SIZE];
    int rc = superseded_scan(&r->superseded, &r->k, r->topic, slice_str(r->quarantine), err);
    if (rc != 0 || r->superseded.doubtful == 0 || cli_value(r->c, "accept") != NULL)
        return rc;
    duration_text(r->superseded.memory_ms, memory);
    if (!r->superseded.compacted)
        rc = err_set(err, ERR_CONFLICT,
                     "the topic no longer has all changes that followed %" PRIu64
                     " quarantined records, so their keys may have been written or deleted since. "
                     "To redrive anyway, add --accept " DELETED_KEYS_GUARD,
                     r->superseded.doubtful);
    else
        rc = err_set(err, ERR_CONFLICT,
                     "the topic lacks the keys of %" PRIu64
                     " quarantined records that are older than %s. "
                     "It keeps no trace of a deletion for longer, so these keys may have been "
                     "deleted since. "
                     "To redrive anyway, add --accept " DELETED_KEYS_GUARD,
                     r->superseded.doubtful, memory);
    if (r->asks)
        (void)fprintf(stderr, "writ: %s\n", err->msg);
    return r->asks ? 0 : rc;
}

/* A queue's dead-letter topic may have the fallback name. */
static void find_dead_letters(struct redrive *r)
{
    char room[LADDER_NAME_SIZE];
    struct ladder_name l;
    if (r->group == NULL || !ladder_name_parse(slice_str(r->quarantine), &l))
        return;
    struct slice name = dead_letters_fallback_name(&l, room);
    if (name.p == NULL || kafka_topic(&r->k, name) == NULL ||
        kafka_topic(&r->k, slice_str(r->quarantine)) != NULL)
        return;
    mem_free(r->quarantine);
    r->quarantine = mem_strndup(room, name.n);
}

/* Redrives up to the current end offsets. Records that are rejected again are appended after
 * them. */
static int redrive_all(struct redrive *r, struct err *err)
{
    find_dead_letters(r);
    const struct wire_metadata_response_topic *t = kafka_topic(&r->k, slice_str(r->quarantine));
    if (t == NULL && r->group != NULL)
        return err_set(err, ERR_NOT_FOUND,
                       "there is no topic %s: the group has no dead letters, or you lack read on "
                       "the group or on the topic (writ access request %s)",
                       r->quarantine, r->c->argument[0]);
    if (t == NULL)
        return err_set(err, ERR_NOT_FOUND,
                       "%.*s has no quarantine: no record was ever quarantined. For the dead "
                       "letters of a group, use --group GROUP",
                       SLICE_FMT(r->topic));
    int32_t n = t->partitions_n;
    int rc = 0;
    t = kafka_topic(&r->k, r->topic);
    r->layout.partitions_n = t != NULL ? t->partitions_n : 0;
    r->superseded.layout = r->layout;
    r->to_queue = r->group != NULL && kafka_topic(&r->k, r->topic) == NULL;
    if (r->group != NULL) {
        int64_t since_ms = 0;
        do
            rc = redrive_find_route(r->c, r->group, r->topic, &r->route, err);
        while (kafka_again(&r->k, rc, &since_ms));
    }
    r->to_queue |= r->route == REDRIVE_TO_QUEUE;
    int64_t *start = mem_zalloc((size_t)n, sizeof *start),
            *end = mem_zalloc((size_t)n, sizeof *end);
    for (int32_t i = 0; i < n && rc == 0; i++) {
        int64_t since_ms = 0;
        do
            rc = kafka_offsets(&r->k, slice_str(r->quarantine), i, &start[i], &end[i], err);
        while (kafka_again(&r->k, rc, &since_ms));
        r->total += (uint64_t)(end[i] - start[i]);
    }
    if (rc == 0 && r->total > 0 && superseded_applies(&r->superseded))
        rc = find_superseded(r, err);
    progress_start(&r->progress, "Judging");
    for (int32_t i = 0; i < n && rc == 0 && stopped == 0; i++)
        rc = redrive_partition(r, i, start[i], end[i], err);
    progress_end(&r->progress);
    mem_free(start);
    mem_free(end);
    return rc;
}

/* Records the redrive in the audit log before anything is changed. */
static int tell_audit(const struct redrive *r)
{
    struct bytes path = {0};
    struct answer a;
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, r->c->argument[0]);
    bytes_add_str(&path, "/redrive");
    query_add(&path, "group", r->group);
    int rc = answer_get(r->c, "POST", bytes_cstr(&path), NULL, &a);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

static uint64_t written(const struct redrive *r)
{
    return r->seen - r->refused.n - r->left_out - r->repeats;
}

static bool keeps_some(const struct redrive *r)
{
    return r->left_out > 0 && (r->superseded.keeps || r->letters.keeps);
}

static void tell_json(const struct redrive *r)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_string(&w, "topic", r->to_queue ? slice_str(r->c->argument[0]) : r->topic);
    json_member_bool(&w, "dry_run", r->asks);
    json_member_int(&w, "accepted", (int64_t)written(r));
    json_member_int(&w, "refused", (int64_t)r->refused.n);
    if (r->left_out > 0)
        json_member_int(&w, "superseded", (int64_t)r->left_out);
    if (keeps_some(r))
        json_member_int(&w, "kept", (int64_t)r->left_out);
    if (r->repeats > 0)
        json_member_int(&w, "repeats", (int64_t)r->repeats);
    if (r->undecided > 0)
        json_member_int(&w, "undecided", (int64_t)r->undecided);
    json_name(&w, "reasons");
    json_begin_array(&w);
    for (size_t i = 0; i < r->refused.reasons_n; i++) {
        json_begin_object(&w);
        json_member_int(&w, "records", (int64_t)r->refused.reason[i].n);
        json_member_cstr(&w, "why", r->refused.reason[i].text);
        json_end_object(&w);
    }
    json_end_array(&w);
    json_end_object(&w);
    (void)output_value(r->c, bytes_slice(&text));
    bytes_free(&text);
}

static void tell(const struct redrive *r)
{
    if (r->c->format != CLI_TABLE) {
        tell_json(r);
        return;
    }
    (void)printf("%" PRIu64 " record%s %s ", written(r), written(r) == 1 ? "" : "s",
                 r->asks ? "would go" : "went");
    if (r->to_queue)
        (void)printf("back to the group %s", r->group);
    else
        (void)printf("into %.*s", SLICE_FMT(r->topic));
    if (r->refused.n > 0)
        (void)printf(", %" PRIu64 " %s refused:", r->refused.n,
                     r->asks             ? "would still be"
                     : r->refused.n == 1 ? "is still"
                                         : "are still");
    (void)printf("\n");
    for (size_t i = 0; i < r->refused.reasons_n; i++)
        (void)printf("%8" PRIu64 "  %s\n", r->refused.reason[i].n, r->refused.reason[i].text);
    if (keeps_some(r))
        (void)printf("%" PRIu64 " %s in the %s, because the key has been written or "
                     "deleted since; --overwrite writes them too\n",
                     r->left_out,
                     r->asks            ? "would stay"
                     : r->left_out == 1 ? "stays"
                                        : "stay",
                     r->group != NULL ? "dead-letter topic" : "quarantine");
    else if (r->left_out > 0)
        (void)printf("%" PRIu64
                     " %s left out, because the key has been written or deleted since%s\n",
                     r->left_out,
                     r->asks            ? "would be"
                     : r->left_out == 1 ? "was"
                                        : "were",
                     r->asks ? "; --overwrite writes them too" : "");
    if (keeps_some(r) && !r->superseded.of_changes && !r->letters.of_changes)
        (void)printf("Discarding them needs an approval: writ topic cut %s --before end\n",
                     r->quarantine);
    if (r->repeats > 0)
        (void)printf("%" PRIu64
                     " %s left out, because the topic already has a record with the same id\n",
                     r->repeats, r->repeats == 1 ? "was" : "were");
    if (r->undecided > 0)
        (void)printf("Up to %" PRIu64
                     " more are waiting for an open transaction; run this command again later\n",
                     r->undecided);
}

/* Returns the exit code. The work is done when nothing that was there at the start remains. A
 * superseded or repeated record that was removed needs nothing more. */
static int fail_if_incomplete(const struct redrive *r)
{
    uint64_t kept = keeps_some(r) ? r->left_out : 0;
    if (r->asks || r->refused.n + kept + r->undecided == 0)
        return 0;
    return cli_fail(CLI_REFUSED,
                    "the redrive is incomplete, and records remain in %s: %" PRIu64
                    " refused, %" PRIu64 " superseded, %" PRIu64 " behind an open transaction",
                    r->quarantine, r->refused.n, kept, r->undecided);
}

/* Determines the source and destination topics. */
static int find_names(struct redrive *r)
{
    char spelled[LADDER_NAME_SIZE], dead[LADDER_NAME_SIZE];
    struct ladder_name l = {.topic = r->topic};
    struct bytes name = {0};
    if (r->group != NULL) {
        l.group = ladder_group_spell(slice_str(r->group), spelled);
        r->topic = ladder_name_of(&l, 1, r->rung);
        if (l.group.n == 0 || r->topic.p == NULL)
            return cli_usage(r->c, "--group must name a group that has retry topics");
        bytes_add_slice(&name, ladder_name_of(&l, LADDER_DEAD, dead));
    } else {
        bytes_printf(&name, "%.*s" QUARANTINE_SUFFIX, SLICE_FMT(r->topic));
    }
    r->quarantine = mem_strndup(bytes_cstr(&name), name.n);
    bytes_free(&name);
    return 0;
}

static int run(struct cli *c, bool fails_if_incomplete)
{
    struct redrive r = {.c = c, .topic = slice_str(c->argument[0]), .asks = cli_flag(c, "dry-run")};
    struct sigaction act = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND};
    struct err err = {0};
    r.group = cli_value(c, "group");
    int rc = find_names(&r);
    if (rc == 0 && cli_value(c, "overdue") != NULL) {
        mem_free(r.quarantine);
        return redrive_overdue(c, r.topic);
    }
    if (rc == 0 && cli_value(c, "accept") != NULL &&
        strcmp(cli_value(c, "accept"), DELETED_KEYS_GUARD) != 0)
        rc = cli_usage(c, "the only guard of a redrive is " DELETED_KEYS_GUARD);
    if (rc == 0 && !r.asks)
        rc = tell_audit(&r);
    if (rc == 0 && r.group == NULL)
        rc = redrive_read_layout(c, c->argument[0], &r.layout);
    if (rc == 0 && r.group == NULL && !cli_flag(c, "overwrite"))
        rc = superseded_init(&r.superseded, c, c->argument[0]);
    if (rc == 0)
        rc = kafka_open(&r.k, cli_nodes(c));
    if (rc == 0) {
        r.k.stop = &stopped;
        (void)sigaction(SIGINT, &act, NULL);
        (void)sigaction(SIGTERM, &act, NULL);
        rc = kafka_metadata(&r.k, true, &err);
        if (rc == 0)
            rc = redrive_all(&r, &err);
        /* An administrator who is denied the topic's records may still move them. */
        if ((rc == ERR_DENIED || rc == ERR_NOT_FOUND) && r.seen == 0 &&
            kafka_read_as_backup(&r.k)) {
            r.total = r.undecided = 0;
            rc = redrive_all(&r, &err);
        }
        if (r.seen > 0 || rc == 0)
            tell(&r);
        if (r.refused.n > 0 && r.group != NULL && !r.to_queue)
            (void)fprintf(stderr, STILL_REFUSED_ADVICE, r.quarantine);
        if (rc != 0 && stopped == 0)
            rc = cli_fail(rc == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED, "%s", err.msg);
        else if (stopped == 0 && fails_if_incomplete)
            rc = fail_if_incomplete(&r);
    }
    if (stopped != 0) {
        (void)fprintf(stderr, "Stopped. Run the same command to resume.\n");
        rc = CLI_REFUSED;
    }
    superseded_free(&r.superseded);
    superseded_free(&r.letters);
    kafka_close(&r.k);
    redrive_refusals_free(&r.refused);
    bytes_free(&r.batch);
    mem_free(r.quarantine);
    return rc;
}

int redrive_run(struct cli *c)
{
    return run(c, true);
}

int redrive_run_operation(struct cli *c)
{
    return run(c, false);
}
