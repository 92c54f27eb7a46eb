#include "bench_topic.h"

#include "base/mem.h"
#include "bench_load.h"
#include "kafka_client.h"
#include "wire/api.h"
#include "wire/error.h"

#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { METADATA_VERSION = 9, CREATE_VERSION = 5, TIMEOUT_MS = 20000, READY_SECS = 20 };
enum { TOPIC_ALREADY_EXISTS = 36 };

/* The answer is lent until the connection's next call. */
static int metadata(const struct bench *b, struct kafka_client *c,
                    const struct wire_metadata_response **out, struct err *err)
{
    struct wire_metadata_request_topic t = wire_metadata_request_topic_default;
    struct wire_metadata_request r = wire_metadata_request_default;
    void *response;
    r.allow_auto_topic_creation = false;
    t.name = slice_str(b->topic);
    r.topics = &t;
    r.topics_n = 1;
    int rv = kafka_call(c, WIRE_METADATA, METADATA_VERSION, &r, &response, err);
    *out = rv == 0 ? response : NULL;
    return rv;
}

static int create(const struct bench *b, struct kafka_client *c, struct err *err)
{
    struct wire_create_topics_request_topic t = wire_create_topics_request_topic_default;
    struct wire_create_topics_request r = wire_create_topics_request_default;
    void *response;
    t.name = slice_str(b->topic);
    t.num_partitions = b->partitions;
    t.replication_factor = (int16_t)b->replicas;
    r.topics = &t;
    r.topics_n = 1;
    r.timeout_ms = TIMEOUT_MS;
    int rv = kafka_call(c, WIRE_CREATE_TOPICS, CREATE_VERSION, &r, &response, err);
    if (rv != 0)
        return rv;
    const struct wire_create_topics_response *said = response;
    if (said->topics_n == 1 && said->topics[0].error_code != 0 &&
        said->topics[0].error_code != TOPIC_ALREADY_EXISTS)
        return err_set(err, ERR_INVALID, "CreateTopics answers %d", said->topics[0].error_code);
    return 0;
}

/* Fills in the partition's leader; false while there is none. */
static bool leader_of(const struct wire_metadata_response *m, int partition, char *server)
{
    const struct wire_metadata_response_topic *t = m->topics_n == 1 ? &m->topics[0] : NULL;
    for (int32_t i = 0; t && i < t->partitions_n; i++) {
        const struct wire_metadata_response_partition *p = &t->partitions[i];
        for (int32_t k = 0; p->partition_index == partition && k < m->brokers_n; k++) {
            if (m->brokers[k].node_id != p->leader_id)
                continue;
            snprintf(server, BENCH_SERVER_BYTES, "%.*s:%d", SLICE_FMT(m->brokers[k].host),
                     m->brokers[k].port);
            return true;
        }
    }
    return false;
}

/* One record; *taken says whether the leader has acknowledged it. */
static int try_record(const struct bench *b, int partition, const char *server, bool *taken,
                      struct err *err)
{
    struct wire_batch_builder bb;
    struct bytes batch = {0};
    struct kafka_produced said = {0};
    struct kafka_client *c;
    struct timespec t;
    *taken = false;
    int rv = kafka_connect(&c, server, TIMEOUT_MS, err);
    if (rv != 0)
        return rv;
    clock_gettime(CLOCK_REALTIME, &t);
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    wire_batch_builder_add(&bb, (int64_t)t.tv_sec * 1000, slice_of(NULL, 0), slice_str("warm"),
                           NULL, 0);
    rv = wire_batch_builder_finish(&bb, &batch, err);
    if (rv == 0)
        rv = kafka_produce(c, b->topic, partition, -1, bytes_slice(&batch), &said, err);
    /* Refused by the topic's contract: it leads. */
    *taken = rv == 0 && (said.error_code == 0 || said.error_code == WIRE_E_INVALID_RECORD);
    kafka_close(c);
    wire_batch_builder_free(&bb);
    bytes_free(&batch);
    return rv;
}

/* Some servers answer with NOT_LEADER for a moment after they have named a leader: one record to
 * each partition, until it is taken. */
static int warm_up(const struct bench *b, struct kafka_client *c, char *servers, struct err *err)
{
    const struct wire_metadata_response *known;
    uint64_t until = load_now_ns() + READY_SECS * 1000000000ull;
    int rv = 0;
    for (int i = 0; i < b->partitions && rv == 0;) {
        char *server = servers + (size_t)i * BENCH_SERVER_BYTES;
        bool taken = false;
        rv = metadata(b, c, &known, err);
        if (rv == 0 && leader_of(known, i, server))
            rv = try_record(b, i, server, &taken, err);
        i += taken;
        if (rv == 0 && !taken && load_now_ns() > until)
            rv = err_set(err, ERR_UNAVAILABLE, "partition %d takes no record", i);
        if (rv == 0 && !taken)
            usleep(20000);
    }
    return rv;
}

int bench_topic(const struct bench *b, char **servers, struct err *err)
{
    struct kafka_client *c;
    int rv = kafka_connect(&c, b->bootstrap, TIMEOUT_MS, err);
    *servers = NULL;
    if (rv != 0)
        return rv;
    *servers = mem_zalloc((size_t)b->partitions, BENCH_SERVER_BYTES);
    rv = create(b, c, err);
    if (rv == 0)
        rv = warm_up(b, c, *servers, err);
    kafka_close(c);
    if (rv != 0) {
        mem_free(*servers);
        *servers = NULL;
    }
    return rv;
}
