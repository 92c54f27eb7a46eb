/* The topic on which the tests of queues work. */
#ifndef TEST_QUEUE_JOBS_H
#define TEST_QUEUE_JOBS_H

#include "queue_client.h"

#include "broker/broker.h"

#define DEAD  JOBS ".dead.mail"
#define DROPS ",\"queue\":{\"dead_letters\":\"drop\"}"

static inline void apply_jobs(struct shop *s, const char *fields)
{
    char contract[512];
    (void)snprintf(contract, sizeof contract,
                   ",{\"kind\":\"Topic\",\"name\":\"" JOBS "\",\"team\":\"orders\","
                   "\"value\":{\"format\":\"bytes\"}%s}",
                   fields);
    shop_apply(s, contract);
}

static inline struct shop open_jobs(uint64_t seed, const char *fields)
{
    struct shop s = shop_open(&(struct world_options){.seed = seed, .groups_partitions = 2});
    apply_jobs(&s, fields);
    return s;
}

/* One batch with a record for each letter, which is its key, its value and its ID. */
static inline void put_jobs(struct shop *s, int32_t partition, const char *letters)
{
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct client_record record[32];
    struct wire_record_header id[32];
    char key[32][2] = {{0}};
    size_t n = strlen(letters);
    for (size_t i = 0; i < n; i++) {
        key[i][0] = letters[i];
        id[i] = (struct wire_record_header){SLICE_LIT("id"), slice_str(key[i])};
        record[i] = (struct client_record){key[i], slice_str(key[i]), &id[i], .headers_n = 1};
    }
    assert_int_equal(client_produce(s->w, s->conn, JOBS, partition, &none, record, n).error, 0);
}

static inline bool metrics_have(struct shop *s, const char *line)
{
    struct bytes text = {0};
    struct metric_set set = {0};
    broker_metrics(world_broker(s->w), &set);
    metric_set_write_text(&set, &text);
    bool has = strstr(bytes_cstr(&text), line) != NULL;
    bytes_free(&text);
    return has;
}

static inline struct slice header_of(const struct client_fetched *got, const char *name)
{
    struct slice value;
    assert_true(wire_record_header_find(&got->record, name, &value));
    return value;
}

#endif
