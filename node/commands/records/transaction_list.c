/* writ transaction list. */
#include "commands/records/admin.h"

#include "base/mem.h"
#include "commands/records/transactions.h"

#include <stdlib.h>

static int compare(int64_t a, int64_t b)
{
    return (a > b) - (a < b);
}

/* By partition and offset where these are known, otherwise the oldest first. */
static int by_age(const void *left, const void *right)
{
    const struct transaction *a = left, *b = right;
    int order = compare(a->partition, b->partition);
    order = order != 0 ? order : compare(a->start_offset, b->start_offset);
    order = order != 0 ? order : compare(a->started_ms < 0, b->started_ms < 0);
    order = order != 0 ? order : compare(a->started_ms, b->started_ms);
    return order != 0 ? order : slice_cmp(a->id, b->id);
}

static int by_producer(const void *left, const void *right)
{
    return compare(((const struct transaction *)left)->producer_id,
                   ((const struct transaction *)right)->producer_id);
}

/* Adds the coordinators' details, since a partition knows only producer IDs. Does not wait for
 * unavailable coordinators, because their loss is a reason to run this command. */
static void add_ids(struct transactions *t)
{
    struct transaction *found = t->item;
    size_t n = t->n, cap = t->cap;
    struct err err = {0};
    t->item = NULL;
    t->n = t->cap = 0;
    if (transactions_list(t, false, &err) != 0)
        (void)fprintf(stderr, "writ: some transactional ids may be missing: %s\n", err.msg);
    if (t->n > 0)
        qsort(t->item, t->n, sizeof *t->item, by_producer);
    for (struct transaction *x = found; t->n > 0 && x != found + n; x++) {
        const struct transaction *known = bsearch(x, t->item, t->n, sizeof *x, by_producer);
        struct transaction own = *x;
        if (known == NULL)
            continue;
        *x = *known;
        x->partition = own.partition;
        x->start_offset = own.start_offset;
    }
    mem_free(t->item);
    t->item = found;
    t->n = n;
    t->cap = cap;
}

static void warn_of_lost_coordinators(const struct transactions *t)
{
    const struct wire_metadata_response_topic *log =
        kafka_topic(&t->k, SLICE_LIT("__consumer_offsets"));
    int32_t lost = 0;
    for (int32_t i = 0; log != NULL && i < log->partitions_n; i++)
        lost += log->partitions[i].leader_id < 0;
    if (lost > 0)
        (void)fprintf(stderr,
                      "writ: the list may be incomplete, because %d of %d coordinator partitions "
                      "have no leader; use --topic to ask a topic directly\n",
                      lost, log->partitions_n);
}

static void print_table(const struct bytes *json, bool of_topic)
{
    static const struct column columns[] = {{"TRANSACTIONAL_ID", "transactional_id"},
                                            {"STATE", "state"},
                                            {"OPEN_MS", "open_ms"},
                                            {"TIMEOUT_MS", "timeout_ms"},
                                            {"PRODUCER_ID", "producer_id"},
                                            {"PARTITIONS", "where"}};
    static const struct column in_topic[] = {{"PARTITION", "partition"},
                                             {"START_OFFSET", "start_offset"},
                                             {"PRODUCER_ID", "producer_id"},
                                             {"TRANSACTIONAL_ID", "transactional_id"},
                                             {"STATE", "state"},
                                             {"OPEN_MS", "open_ms"}};
    cJSON *list = cJSON_ParseWithLength((const char *)json->p, json->n), *item;
    cJSON_ArrayForEach(item, list) output_add_partitions(item, "topics", "where");
    if (of_topic)
        output_table(list, in_topic, sizeof in_topic / sizeof in_topic[0]);
    else
        output_table(list, columns, sizeof columns / sizeof columns[0]);
    cJSON_Delete(list);
}

static int report(const struct cli *c, struct transactions *t)
{
    struct bytes json = {0};
    struct json_writer w;
    int rc = 0;
    if (t->n > 0)
        qsort(t->item, t->n, sizeof *t->item, by_age);
    json_writer_init(&w, &json);
    json_begin_array(&w);
    for (size_t i = 0; i < t->n; i++) {
        json_begin_object(&w);
        transaction_write(&t->item[i], &w);
        json_end_object(&w);
    }
    json_end_array(&w);
    if (c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&json));
    else if (t->n > 0)
        print_table(&json, cli_flag(c, "topic"));
    else
        (void)fputs(cli_flag(c, "all") ? "No transactional ids.\n" : "No open transactions.\n",
                    stderr);
    bytes_free(&json);
    return rc;
}

int transaction_list_run(struct cli *c)
{
    const char *topic = cli_value(c, "topic");
    struct transactions t;
    struct err err = {0};
    int64_t since_ms = 0;
    if (topic != NULL && cli_flag(c, "all"))
        return cli_usage(c, "--all and --topic cannot be combined");
    int rc = transactions_open(&t, c);
    if (rc == 0) {
        do
            rc = topic != NULL ? transactions_in_topic(&t, slice_str(topic), -1, &err)
                               : transactions_list(&t, cli_flag(c, "all"), &err);
        while (kafka_again(&t.k, rc, &since_ms));
        rc = transactions_fail(rc, &err);
    }
    if (rc == 0 && topic == NULL)
        warn_of_lost_coordinators(&t);
    else if (rc == 0 && t.n > 0)
        add_ids(&t);
    if (rc == 0)
        rc = report(c, &t);
    transactions_close(&t);
    return rc;
}
