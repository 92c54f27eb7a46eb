#include "commands/records/redrive/queue.h"

#include "commands/client/records.h"
#include "policy/delivery/retry.h"
#include "wire/error.h"

#include <string.h>

enum { OVERTAKEN_MAX = 10 };

static bool has_header(const struct wire_record *record, const char *name, struct slice value)
{
    struct slice found;
    return wire_record_header_find(record, name, &found) && slice_eq(found, value);
}

bool redrive_is_of_queue(const struct wire_batch *b, struct slice topic, struct slice group)
{
    struct wire_record_iter it;
    struct wire_record first;
    if (wire_batch_codec(b) != WIRE_CODEC_NONE)
        return false;
    wire_record_iter_init(&it, b->records, b, false);
    return wire_record_next(&it, &first, NULL) == 1 &&
           has_header(&first, DEAD_LETTER_PREFIX "topic", topic) &&
           has_header(&first, DEAD_LETTER_PREFIX "group", group);
}

static bool has_position_in(const cJSON *group, struct slice topic)
{
    const cJSON *row;
    cJSON_ArrayForEach(row, output_member(group, "offsets"))
    {
        if (slice_eq_str(topic, answer_text(row, "topic")))
            return true;
    }
    return false;
}

int redrive_find_route(const struct cli *c, const char *topic, const char *group,
                       struct slice retry_topic, enum redrive_route *out, bool *is_missing,
                       struct err *err)
{
    struct bytes path = {0};
    struct answer a;
    kind_path(&path, "groups", group);
    int rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &a);
    const char *protocol = answer_text(a.json, "group_protocol");
    *out = REDRIVE_BY_WRITER;
    if (strcmp(protocol, "classic") == 0 || strcmp(protocol, "consumer") == 0)
        *out = REDRIVE_TO_RETRY_TOPIC;
    else if (has_position_in(a.json, slice_str(topic)) && !has_position_in(a.json, retry_topic))
        *out = REDRIVE_TO_QUEUE;
    *is_missing = rc == 0 && a.status == 404;
    bool is_known = rc == 0 && a.status < 500;
    answer_free(&a);
    bytes_free(&path);
    return is_known ? 0 : err_set(err, ERR_UNAVAILABLE, "the group %s cannot be described", group);
}

static int send_once(struct queue_return *q, struct err *err)
{
    const struct wire_queue_redrive_request *req = &q->request;
    void *response = NULL;
    int32_t node;
    int rc = kafka_leader(q->k, req->topic, req->partition, &node, err);
    if (rc != 0)
        return rc;
    rc = kafka_call(q->k, node, WIRE_QUEUE_REDRIVE, 0, req, &response, err);
    q->may_have_returned |= rc != 0 && !req->dry_run;
    if (rc != 0)
        return rc;
    const struct wire_queue_redrive_response *got = response;
    q->response = *got;
    q->response.error_message = SLICE_NULL;
    q->may_have_returned |=
        !req->dry_run && (got->error_code != 0 ? wire_error_is_retriable(got->error_code)
                                               : !got->is_overtaken && !got->needs_copies);
    if (got->error_code != 0 && got->error_message.n > 0)
        return err_set(err, ERR_CONFLICT, "%.*s", SLICE_FMT(got->error_message));
    return kafka_error_of("alter", got->error_code, "topic", req->topic, req->partition, err);
}

/* A redrive deletes each batch before it sends the next. So if the batch is still there, and the
 * queue's last batch is the same before and after that was seen, it has not come back earlier. */
static int send_if_still_there(struct queue_return *q, struct err *err)
{
    int64_t start = 0, end = 0;
    int rc = kafka_offsets(q->k, q->dead_letters, q->request.partition, &start, &end, err);
    q->was_taken = rc == 0 && start >= q->end;
    return rc != 0 || q->was_taken ? rc : send_once(q, err);
}

int redrive_to_queue(struct queue_return *q, struct err *err)
{
    q->request.is_conditional = true;
    for (int i = 0; i < OVERTAKEN_MAX; i++) {
        int64_t since_ms = 0;
        int rc, sent = 0;
        do {
            rc = send_if_still_there(q, err);
            sent++;
        } while (kafka_again(q->k, rc, &since_ms));
        if (rc != 0 || q->was_taken || q->response.needs_copies)
            return rc;
        q->request.last_batch = q->response.last_batch;
        q->was_taken = q->response.is_repeat && sent == 1;
        if (!q->response.is_overtaken)
            return 0;
    }
    return err_set(err, ERR_CONFLICT, "another redrive is running");
}
