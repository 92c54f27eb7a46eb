/* Transactions that are committed, aborted and fenced. A step that fails frees nothing. */
#include "program.h"

static bool went_well(struct told *t, rd_kafka_error_t *error)
{
    if (!error)
        return true;
    snprintf(t->text, DETAIL, "%s: %s", rd_kafka_error_name(error), rd_kafka_error_string(error));
    rd_kafka_error_destroy(error);
    return false;
}

static rd_kafka_t *transactor(struct told *t)
{
    const char *pairs[] = {"transactional.id", name_of("txn-writer"), NULL};
    rd_kafka_t *rk = client(RD_KAFKA_PRODUCER, settings(pairs));
    return went_well(t, rd_kafka_init_transactions(rk, TIMEOUT_MS)) ? rk : NULL;
}

static rd_kafka_t *member_of(const char *group, const char *topic)
{
    const char *pairs[] = {"group.id", group, "auto.offset.reset", "earliest", "enable.auto.commit",
                           "false",    NULL};
    rd_kafka_t *rk = client(RD_KAFKA_CONSUMER, settings(pairs));
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(list, topic, RD_KAFKA_PARTITION_UA);
    rd_kafka_subscribe(rk, list);
    rd_kafka_topic_partition_list_destroy(list);
    return rk;
}

/* Begins, and sends a record for each letter. */
static bool begin(struct told *t, rd_kafka_t *rk, const char *topic, const char *letters)
{
    if (!went_well(t, rd_kafka_begin_transaction(rk)))
        return false;
    rd_kafka_resp_err_t e = RD_KAFKA_RESP_ERR_NO_ERROR;
    for (; *letters && !e; letters++)
        e = rd_kafka_producev(rk, RD_KAFKA_V_TOPIC(topic), RD_KAFKA_V_VALUE((void *)letters, 1),
                              RD_KAFKA_V_END);
    if (!e)
        e = rd_kafka_flush(rk, TIMEOUT_MS);
    NEED(t, !e, "cannot send: %s", rd_kafka_err2str(e));
    return true;
}

/* The offset behind the member's next record becomes part of the transaction. */
static bool take(struct told *t, rd_kafka_t *rk, rd_kafka_t *member)
{
    rd_kafka_message_t *m = rd_kafka_consumer_poll(member, TIMEOUT_MS);
    NEED(t, m && !m->err, "no record was read");
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(list, rd_kafka_topic_name(m->rkt), 0)->offset = m->offset + 1;
    rd_kafka_consumer_group_metadata_t *who = rd_kafka_consumer_group_metadata(member);
    bool good = went_well(t, rd_kafka_send_offsets_to_transaction(rk, list, who, TIMEOUT_MS));
    rd_kafka_consumer_group_metadata_destroy(who);
    rd_kafka_topic_partition_list_destroy(list);
    rd_kafka_message_destroy(m);
    return good;
}

static bool is_committed(struct told *t, const rd_kafka_message_t *m, int i, void *arg)
{
    (void)arg;
    char got = *(const char *)m->payload;
    NEED(t, got == "abc"[i], "%c is read instead of %c", got, "abc"[i]);
    return true;
}

bool step_transactions(struct told *t)
{
    const char *source = name_of("txn-in"), *topic = name_of("txn-out");
    const char *group = name_of("txn-readers");
    char one[] = "1", two[] = "2";
    const struct record in[] = {{.value = one}, {.value = two}};
    struct told fenced = {.text = ""};
    if (!create_topic(t, source, 1, "min.insync.replicas", "2") ||
        !create_topic(t, topic, 1, "min.insync.replicas", "2") ||
        !send_all(t, source, 0, in, 2, "none", true, NULL))
        return false;
    rd_kafka_t *member = member_of(group, source), *first = transactor(t);
    if (!first || !begin(t, first, topic, "ab") || !take(t, first, member) ||
        !went_well(t, rd_kafka_commit_transaction(first, TIMEOUT_MS)) ||
        !begin(t, first, topic, "x") || !take(t, first, member) ||
        !went_well(t, rd_kafka_abort_transaction(first, TIMEOUT_MS)) ||
        !begin(t, first, topic, "y"))
        return false;
    rd_kafka_t *second = transactor(t);
    if (!second)
        return false;
    NEED(t, !went_well(&fenced, rd_kafka_commit_transaction(first, TIMEOUT_MS)),
         "the first producer is not fenced");
    if (!begin(t, second, topic, "c") ||
        !went_well(t, rd_kafka_commit_transaction(second, TIMEOUT_MS)) ||
        !read_all(t, topic, 0, 0, 3, is_committed, NULL)) /* read_committed is its default */
        return false;
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(1);
    const rd_kafka_topic_partition_t *place = rd_kafka_topic_partition_list_add(list, source, 0);
    rd_kafka_committed(member, list, TIMEOUT_MS);
    NEED(t, place->offset == 1, "the group's offset is %lld, not 1", (long long)place->offset);
    rd_kafka_topic_partition_list_destroy(list);
    rd_kafka_consumer_close(member);
    rd_kafka_destroy(member);
    rd_kafka_destroy(first);
    rd_kafka_destroy(second);
    *t = fenced;
    return true;
}
