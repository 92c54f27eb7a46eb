/* writ redrive --overdue. The records that a group has committed without a reply are in no
 * dead-letter topic. They are copied from the topic to the group's first retry topic, as a consumer
 * would have done. Their cause is then `retrying`, so a second run leaves them out. */
#include "commands/records/read.h"

#include "base/json_write.h"
#include "cli/bodies.h"
#include "commands/client/reader.h"
#include "commands/client/records.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    METADATA_VERSION = 9,
    CREATION_MAX_MS = 30000,
    PAGE_ITEMS = 1000,
    BATCH_BYTES = 128 << 10,
    SEEK_FROM_RECORDS = 10000, /* a shorter distance is read through */
};

struct overdue_redrive {
    struct cli *c;
    struct kafka k;
    struct reader reader;
    struct slice topic, retry_topic;
    struct body_group_offset_array offsets; /* of the group */
    bool is_dry_run;
    bool is_unvalidated; /* by a dry run */
    uint64_t sent, refused;
    uint64_t gone;      /* listed, but no longer in the topic */
    int64_t not_due;    /* missing replies, as of the last page */
    bool lacks_records; /* a page has left out overdue records that could not be read */
    struct err refusal; /* the first */
    struct wire_batch_builder copies;
};

static int64_t committed_offset(const struct overdue_redrive *r, int64_t partition)
{
    BODY_EACH (row, r->offsets)
        if (slice_eq_str(r->topic, row->topic) && row->partition == partition)
            return row->committed;
    return -1;
}

static bool has_offsets(const struct overdue_redrive *r)
{
    BODY_EACH (row, r->offsets)
        if (slice_eq_str(r->topic, row->topic))
            return true;
    return false;
}

/* A reply can be rejected before the group commits, and the group then gets the record anyway. */
static bool needs_copy(const struct overdue_redrive *r, const struct body_overdue_item *item)
{
    bool is_lost =
        strcmp(item->cause, "no-reply") == 0 || strcmp(item->cause, "reply-rejected") == 0;
    return is_lost && item->offset < committed_offset(r, item->partition);
}

static int by_position(const void *left, const void *right)
{
    const struct body_overdue_item *a = left, *b = right;
    if (a->partition != b->partition)
        return a->partition < b->partition ? -1 : 1;
    return (a->offset > b->offset) - (a->offset < b->offset);
}

/* Has the retry topic's leader validate the batch, and subtracts the rejected records from *n. That
 * needs the topic and the permission to redrive, which the write itself does not. */
static int validate(struct overdue_redrive *r, int32_t partition, struct bytes *batch, uint64_t *n,
                    struct err *err)
{
    const struct wire_append_response *response = NULL;
    struct wire_append_request req = wire_append_request_default;
    int64_t since_ms = 0;
    int rc;
    r->is_unvalidated |= kafka_topic(&r->k, r->retry_topic) == NULL;
    if (r->is_unvalidated)
        return 0;
    wire_batch_set_producer(batch->p, batch->n, QUARANTINE_PRODUCER_ID, 0, 0);
    req.purpose = WIRE_PURPOSE_REDRIVE_DRY_RUN;
    req.topic = r->retry_topic;
    req.partition = partition;
    req.records = bytes_slice(batch);
    do
        rc = records_append_request(&r->k, req, &response, err);
    while (kafka_again(&r->k, rc, &since_ms));
    r->is_unvalidated = rc == ERR_DENIED;
    for (int32_t i = 0; rc == 0 && i < response->record_errors_n; i++) {
        uint64_t rejected_n = (uint64_t)response->record_errors[i].batch_index; /* a count here */
        if (r->refused == 0)
            (void)err_set(&r->refusal, ERR_CONFLICT, "%.*s",
                          SLICE_FMT(response->record_errors[i].batch_index_error_message));
        r->refused += rejected_n;
        *n -= rejected_n;
    }
    return r->is_unvalidated ? 0 : rc;
}

/* A write is not repeated, because its response may only have been lost. */
static int produce(struct overdue_redrive *r, int32_t partition, struct wire_batch_builder *records,
                   struct bytes *batch, struct err *err)
{
    uint64_t n = (uint64_t)records->records_count;
    int rc = wire_batch_builder_finish(records, batch, err);
    if (rc == 0 && r->is_dry_run)
        rc = validate(r, partition, batch, &n, err);
    else if (rc == 0)
        rc = records_produce(&r->k, r->retry_topic, partition, bytes_slice(batch), err);
    r->sent += rc == 0 ? n : 0;
    return rc;
}

static int produce_singly(struct overdue_redrive *r, int32_t partition, struct slice rejected,
                          struct err *err)
{
    struct bytes plain = {0}, single = {0};
    struct wire_batch b;
    struct wire_record_iter it;
    struct wire_record record;
    int rc = wire_batch_parse(rejected, &b, err);
    if (rc == 0)
        rc = wire_record_iter_open(&it, &b, rejected.n, NULL, &plain, err);
    while (rc == 0 && wire_record_next(&it, &record, err) == 1) {
        bytes_clear(&single);
        wire_batch_builder_copy(&r->copies, &b, &record, NULL, 0);
        rc = produce(r, partition, &r->copies, &single, err);
        if (rc == ERR_CONFLICT && r->refused++ == 0)
            r->refusal = *err;
        rc = rc == ERR_CONFLICT ? 0 : rc;
    }
    bytes_free(&plain);
    bytes_free(&single);
    return rc;
}

static int send_copies(struct overdue_redrive *r, int32_t partition, struct err *err)
{
    struct bytes batch = {0};
    int rc = r->copies.records_count > 0 ? produce(r, partition, &r->copies, &batch, err) : 0;
    if (rc == ERR_CONFLICT)
        rc = produce_singly(r, partition, bytes_slice(&batch), err);
    bytes_free(&batch);
    return rc;
}

/* Reads on from the last record, unless that is far away. Returns 0 if the record is gone. */
static int read_at(struct overdue_redrive *r, struct reader_partition *p, int64_t offset,
                   struct err *err)
{
    const struct reader_record *record = NULL;
    int64_t since_ms = 0;
    int rc;
    if (offset < p->next || offset - p->next > SEEK_FROM_RECORDS)
        reader_seek(p, offset, offset + 1);
    p->end = offset + 1;
    do
        rc = reader_next(&r->reader, 0, &record, err);
    while (rc == 1 ? record->offset < offset : kafka_again(&r->k, rc, &since_ms));
    if (rc == 0) /* the reader has dropped the record after the gap */
        reader_seek(p, offset + 1, offset + 1);
    return rc;
}

static int add_copy(struct overdue_redrive *r, const struct body_overdue_item *item,
                    struct arena *a, struct err *err)
{
    if (item->partition < 0 || item->partition >= r->reader.partitions_n)
        return 0;
    struct reader_partition *p = &r->reader.partition[item->partition];
    int rc = read_at(r, p, item->offset, err);
    r->gone += rc == 0;
    if (rc != 1)
        return rc;
    const struct wire_record_header added[] = {
        {slice_str(ladder_header_name[LADDER_REASON]),
         slice_str(arena_printf(a, "overdue: %s", item->cause))},
        {slice_str(ladder_header_name[LADDER_ORIGIN]),
         slice_str(
             arena_printf(a, "%.*s/%d/%" PRId64, SLICE_FMT(r->topic), p->index, item->offset))}};
    wire_batch_builder_copy(&r->copies, &p->batch, &p->record.wire, added, 2);
    return 0;
}

/* A record with several IDs is listed for each. */
static int redrive_page(struct overdue_redrive *r, struct body_overdue_item_array items,
                        struct arena *a, struct err *err)
{
    struct body_overdue_item_array chosen = {0};
    int rc = 0;
    BODY_EACH (item, items)
        if (needs_copy(r, item))
            *BODY_ADD(&chosen, a) = *item;
    if (chosen.n > 0)
        qsort(chosen.item, chosen.n, sizeof *chosen.item, by_position);
    for (size_t i = 0; rc == 0 && i < chosen.n; i++) {
        const struct body_overdue_item *item = &chosen.item[i];
        if (i == 0 || by_position(item - 1, item) != 0)
            rc = add_copy(r, item, a, err);
        bool ends_partition = i + 1 == chosen.n || item[1].partition != item->partition;
        if (rc == 0 && (ends_partition || r->copies.records.n >= BATCH_BYTES))
            rc = send_copies(r, (int32_t)item->partition, err);
    }
    return rc;
}

static int fail(int rc, const struct err *err)
{
    if (rc == ERR_UNAVAILABLE)
        return cli_fail(CLI_UNREACHABLE, "%s; run the same command to resume", err->msg);
    return rc == 0 ? 0 : cli_fail(CLI_REFUSED, "%s", err->msg);
}

/* The first page counts the overdue records even if the caller may not see them. */
static bool hides_all_records(const struct body_overdue_list *page)
{
    return page->complete && page->overdue > 0 && page->items.n == 0 && *page->next == '\0' &&
           page->hidden.n > 0;
}

/* A masked copy stays masked, so it suits only a service that has no clearance either. */
static int check_page(struct overdue_redrive *r, const struct body_overdue_list *page)
{
    const char *service = cli_value(r->c, "overdue");
    r->not_due = page->pending;
    r->lacks_records |= !page->complete;
    BODY_EACH (relation, page->relations) {
        r->k.accepts_masked = relation->masked;
        if (strcmp(relation->state, "checking") != 0)
            return cli_fail(strcmp(relation->state, "stopped") == 0 ? CLI_REFUSED : CLI_UNREACHABLE,
                            "the replies of %s are not being checked: %s", service, relation->why);
    }
    return page->relations.n > 0
               ? 0
               : cli_fail(CLI_REFUSED, "%s declares no replies to %.*s: see writ overdue", service,
                          SLICE_FMT(r->topic));
}

/* Not every consumer creates a topic by subscribing to it. */
static int create_retry_topic(struct overdue_redrive *r, struct err *err)
{
    struct wire_metadata_request_topic topic = {.name = r->retry_topic};
    const struct wire_metadata_request request = {
        .topics = &topic, .topics_n = 1, .allow_auto_topic_creation = true};
    void *response = NULL;
    int32_t leader;
    int rc = kafka_call_any(&r->k, WIRE_METADATA, METADATA_VERSION, &request, &response, err);
    const struct wire_metadata_response *m = response;
    if (rc == 0 && m->topics_n == 1 && m->topics[0].error_code == WIRE_E_TOPIC_AUTHORIZATION_FAILED)
        return err_set(err, ERR_DENIED, "writing to %.*s needs read on the group and on %.*s",
                       SLICE_FMT(r->retry_topic), SLICE_FMT(r->topic));
    if (rc == 0)
        rc = kafka_metadata(&r->k, true, err);
    const struct wire_metadata_response_topic *t = kafka_topic(&r->k, r->retry_topic);
    if (rc == 0 && t == NULL)
        return err_set(err, ERR_UNAVAILABLE, "%.*s was not created", SLICE_FMT(r->retry_topic));
    for (int32_t i = 0; rc == 0 && i < t->partitions_n; i++)
        rc = kafka_leader(&r->k, r->retry_topic, i, &leader, err);
    return rc;
}

static int ensure_retry_topic(struct overdue_redrive *r, struct err *err)
{
    int64_t since_ms = 0;
    int rc;
    if (r->is_dry_run || kafka_topic(&r->k, r->retry_topic) != NULL)
        return 0;
    r->k.trouble_max_ms = CREATION_MAX_MS;
    do
        rc = create_retry_topic(r, err);
    while (kafka_again(&r->k, rc, &since_ms));
    if (rc == 0)
        (void)fprintf(stderr, "note: %.*s is new; the group must subscribe to it\n",
                      SLICE_FMT(r->retry_topic));
    return rc;
}

static int redrive_pages(struct overdue_redrive *r)
{
    struct bytes after = {0}, path = {0};
    struct progress progress;
    struct err err = {0};
    int rc;
    progress_start(&progress, "Redriving");
    do {
        struct answer answer = {0};
        bytes_clear(&path);
        bytes_printf(&path, "/v1/overdue?limit=%d", PAGE_ITEMS);
        query_add(&path, "service", cli_value(r->c, "overdue"));
        query_add(&path, "topic", r->c->argument[0]);
        query_add(&path, "after", after.n > 0 ? bytes_cstr(&after) : NULL);
        const bool is_first = after.n == 0;
        bytes_clear(&after);
        rc = answer_get(r->c, "GET", bytes_cstr(&path), NULL, &answer);
        const struct body_overdue_list *page = rc == 0 ? ANSWER_READ(&answer, overdue_list) : NULL;
        if (rc == 0)
            rc = check_page(r, page);
        if (rc == 0 && is_first && hides_all_records(page))
            rc = cli_fail(CLI_REFUSED, "you may not list the overdue records: see writ overdue");
        if (rc == 0)
            rc = fail(ensure_retry_topic(r, &err), &err);
        if (rc == 0) {
            bytes_add_str(&after, page->next);
            rc = fail(redrive_page(r, page->items, &answer.arena, &err), &err);
        }
        answer_free(&answer);
        progress_step(&progress, r->sent + r->refused, 0);
    } while (rc == 0 && after.n > 0);
    progress_end(&progress);
    bytes_free(&after);
    bytes_free(&path);
    if (rc == 0 && r->lacks_records)
        rc = fail(err_set(&err, ERR_UNAVAILABLE, "some overdue records could not be read"), &err);
    return rc;
}

static void print_result(const struct overdue_redrive *r)
{
    if (r->c->format != CLI_TABLE) {
        struct bytes text = {0};
        struct json_writer w;
        json_writer_init(&w, &text);
        json_begin_object(&w);
        json_member_string(&w, "topic", r->retry_topic);
        json_member_bool(&w, "dry_run", r->is_dry_run);
        json_member_int(&w, "accepted", (int64_t)r->sent);
        json_member_int(&w, "refused", (int64_t)r->refused);
        json_end_object(&w);
        (void)output_value(r->c, bytes_slice(&text));
        bytes_free(&text);
    } else {
        (void)printf("%" PRIu64 " record%s %s into %.*s\n", r->sent, r->sent == 1 ? "" : "s",
                     r->is_dry_run ? "would go" : "went", SLICE_FMT(r->retry_topic));
    }
    if (r->refused > 0)
        (void)fprintf(stderr, "%" PRIu64 " rejected, and still overdue. The first: %s\n",
                      r->refused, r->refusal.msg);
    if (r->is_unvalidated)
        (void)fprintf(
            stderr,
            "note: the records were not validated, because %.*s does not exist yet or you "
            "may not redrive to it\n",
            SLICE_FMT(r->retry_topic));
    if (r->sent + r->refused == 0 && r->not_due > 0)
        (void)fprintf(stderr, "note: %" PRId64 " %s not due yet\n", r->not_due,
                      r->not_due == 1 ? "reply is" : "replies are");
}

static int open_topic(struct overdue_redrive *r, struct err *err)
{
    int rc = kafka_metadata(&r->k, true, err);
    if (rc == 0)
        rc = reader_open(&r->reader, &r->k, r->topic, err);
    r->reader.keeps_ended = true;
    for (int32_t i = 0; rc == 0 && i < r->reader.partitions_n; i++)
        reader_seek(&r->reader.partition[i], 0, 0);
    return rc;
}

int redrive_overdue(struct cli *c, struct slice retry_topic)
{
    struct overdue_redrive r = {.c = c,
                                .topic = slice_str(c->argument[0]),
                                .retry_topic = retry_topic,
                                .is_dry_run = cli_flag(c, "dry-run")};
    struct bytes path = {0};
    struct answer group = {0};
    struct err err = {0};
    if (cli_value(c, "group") == NULL || *cli_value(c, "overdue") == '\0')
        return cli_usage(c, "--overdue needs a service, and with --group its consumer group");
    if (cli_flag(c, "overwrite") || cli_value(c, "accept") != NULL)
        return cli_usage(c, "--overdue cannot be combined with --overwrite or --accept");
    wire_batch_builder_init(&r.copies, WIRE_CODEC_NONE);
    kind_path(&path, "groups", cli_value(c, "group"));
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &group);
    if (rc == 0) {
        const struct body_group *described = ANSWER_READ(&group, group);
        if (strcmp(described->protocol_type, "share") != 0) /* a queue reads no retry topic */
            r.offsets = described->offsets;
        rc = kafka_open(&r.k, cli_nodes(c));
    }
    if (rc == 0 && !has_offsets(&r))
        rc = cli_fail(CLI_REFUSED, "%s is no consumer group with committed offsets in %.*s",
                      cli_value(c, "group"), SLICE_FMT(r.topic));
    if (rc == 0)
        rc = fail(open_topic(&r, &err), &err);
    if (rc == 0)
        rc = redrive_pages(&r);
    if (rc == 0 || r.sent > 0)
        print_result(&r);
    if (rc == 0 && !r.is_dry_run && r.refused + r.gone > 0)
        rc = cli_fail(CLI_REFUSED,
                      "the redrive is incomplete: %" PRIu64 " rejected, %" PRIu64
                      " no longer in the topic",
                      r.refused, r.gone);
    wire_batch_builder_free(&r.copies);
    reader_close(&r.reader);
    kafka_close(&r.k);
    answer_free(&group);
    bytes_free(&path);
    return rc;
}
