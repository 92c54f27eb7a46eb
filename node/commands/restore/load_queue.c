#include "commands/restore/load_queue.h"

#include "base/check.h"
#include "base/mem.h"
#include "commands/client/pipeline.h"

enum { FETCH_VERSION = 12, DELETE_VERSION = 1, TIMEOUT_MS = 30000 };

void load_queue_add(struct load_queue *q, struct load_item item, struct slice records)
{
    ASSERT(q->n < LOAD_QUEUE_MAX && records.n > 0);
    bytes_add_slice(&item.records, records);
    MEM_ROOM(q->item, q->n, q->cap, 16);
    q->item[q->n++] = item;
    q->size_bytes += records.n;
}

bool load_queue_is_full(const struct load_queue *q)
{
    return q->n >= LOAD_QUEUE_MAX || q->size_bytes >= LOAD_QUEUE_BYTES;
}

void load_queue_free(struct load_queue *q)
{
    for (size_t i = 0; i < q->n; i++)
        bytes_free(&q->item[i].records);
    mem_free(q->item);
    *q = (struct load_queue){0};
}

static struct wire_batch first_batch(const struct load_item *item)
{
    struct wire_batch b;
    int rc = wire_batch_parse(bytes_slice(&item->records), &b, NULL);
    ASSERT(rc == 0);
    return b;
}

/* ---- the steps ---- */

/* Each request has all arrival times, so that an interrupted restore can continue anywhere. */
struct wire_append_request load_request(const struct manifest_partition *p, const struct bound *at,
                                        struct slice batches, struct bytes *scratch)
{
    bytes_clear(scratch);
    arrivals_encode(&p->arrivals, 0, p->end, scratch);
    return (struct wire_append_request){.purpose = WIRE_PURPOSE_RESTORE,
                                        .timeout_ms = TIMEOUT_MS,
                                        .topic = at->topic,
                                        .partition = at->partition,
                                        .records = batches,
                                        .arrivals =
                                            scratch->n > 0 ? bytes_slice(scratch) : SLICE_NULL};
}

static void ask_append(struct pipeline *p, const struct load_item *item)
{
    struct bytes arrivals = {0};
    struct wire_append_request req =
        load_request(&item->topic->partition[item->at.partition], &item->at,
                     bytes_slice(&item->records), &arrivals);
    pipeline_add(p, &req);
    bytes_free(&arrivals);
}

static void appended(void *asked, size_t i, const void *response)
{
    struct load_item *item = ((struct load_item **)asked)[i];
    const struct wire_append_response *r = response;
    if (r->error_code == 0)
        item->step = first_batch(item).base_offset < item->start ? LOAD_READ_BACK : LOAD_DONE;
}

static void ask_read_back(struct pipeline *p, const struct load_item *item)
{
    struct wire_fetch_request_partition partition = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic t = wire_fetch_request_topic_default;
    struct wire_fetch_request req = wire_fetch_request_default;
    partition.partition = item->at.partition;
    partition.fetch_offset = first_batch(item).base_offset;
    req.max_bytes = partition.partition_max_bytes = 1;
    t.topic = item->at.topic;
    t.partitions = &partition;
    req.topics = &t;
    req.topics_n = t.partitions_n = 1;
    req.needs_real = true;
    pipeline_add(p, &req);
}

/* Records are deleted only if the log begins with exactly the backup's own batch. */
static void was_read_back(void *asked, size_t i, const void *response)
{
    struct load_item *item = ((struct load_item **)asked)[i];
    const struct wire_fetch_response *r = response;
    struct wire_batch ours = first_batch(item), theirs;
    if (r->responses_n != 1 || r->responses[0].partitions_n != 1)
        return;
    const struct wire_fetch_response_partition *got = r->responses[0].partitions;
    if (got->error_code == 0 && got->log_start_offset == ours.base_offset && got->records.n > 0 &&
        wire_batch_parse(got->records, &theirs, NULL) == 0 &&
        theirs.base_offset == ours.base_offset && theirs.crc == ours.crc &&
        slice_eq(theirs.records, ours.records))
        item->step = LOAD_DELETE;
}

static void ask_delete(struct pipeline *p, const struct load_item *item)
{
    struct wire_delete_records_request_partition partition =
        wire_delete_records_request_partition_default;
    struct wire_delete_records_request_topic t = wire_delete_records_request_topic_default;
    struct wire_delete_records_request req = wire_delete_records_request_default;
    partition.partition_index = item->at.partition;
    partition.offset = item->start;
    t.name = item->at.topic;
    t.partitions = &partition;
    req.topics = &t;
    req.topics_n = t.partitions_n = 1;
    req.timeout_ms = TIMEOUT_MS;
    pipeline_add(p, &req);
}

static void deleted(void *asked, size_t i, const void *response)
{
    struct load_item *item = ((struct load_item **)asked)[i];
    const struct wire_delete_records_response *r = response;
    if (r->topics_n == 1 && r->topics[0].partitions_n == 1 &&
        r->topics[0].partitions[0].error_code == 0)
        item->step = LOAD_DONE;
}

static const struct step {
    int16_t api, version;
    void (*ask)(struct pipeline *p, const struct load_item *item);
    void (*take)(void *asked, size_t i, const void *response);
} steps[LOAD_DONE] = {
    [LOAD_APPEND] = {WIRE_APPEND, WIRE_APPEND_VERSION, ask_append, appended},
    [LOAD_READ_BACK] = {WIRE_FETCH, FETCH_VERSION, ask_read_back, was_read_back},
    [LOAD_DELETE] = {WIRE_DELETE_RECORDS, DELETE_VERSION, ask_delete, deleted},
};

static void send_to(struct load_queue *q, struct kafka *k, int32_t node, const int32_t *leader)
{
    struct load_item *asked[LOAD_QUEUE_MAX];
    struct err ignored;
    if (kafka_connect(k, node, &ignored) != 0)
        return;
    for (enum load_step step = LOAD_APPEND; step < LOAD_DONE; step++) {
        struct pipeline p = {
            .k = k, .node = node, .api = steps[step].api, .version = steps[step].version};
        for (size_t i = 0; i < q->n; i++) {
            if (leader[i] != node || q->item[i].step != step)
                continue;
            asked[p.n] = &q->item[i];
            steps[step].ask(&p, &q->item[i]);
        }
        pipeline_run(&p, steps[step].take, (void *)asked);
    }
}

void load_queue_send(struct load_queue *q, struct kafka *k)
{
    int32_t leader[LOAD_QUEUE_MAX] = {0};
    struct err ignored;
    if (q->n == 0 || kafka_metadata(k, false, &ignored) != 0)
        return;
    for (size_t i = 0; i < q->n; i++)
        if (kafka_leader(k, q->item[i].at.topic, q->item[i].at.partition, &leader[i], &ignored) !=
            0)
            leader[i] = -1;
    for (size_t i = 0; i < q->n; i++) {
        size_t first = 0;
        while (leader[first] != leader[i])
            first++;
        if (first == i && leader[i] >= 0)
            send_to(q, k, leader[i], leader);
    }
}
