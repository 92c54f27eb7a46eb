#include "commands/records/group/offsets.h"

#include "base/mem.h"

#include <errno.h>
#include <stdlib.h>

enum { FETCH_VERSION = 7, COMMIT_VERSION = 8, SHARE_VERSION = 0, COMMIT_OFFSETS_MAX = 500 };

bool offsets_parse(const char *text, int64_t *out)
{
    const char *digits = text + (*text == '-' || *text == '+');
    errno = 0;
    *out = strtoll(text, NULL, 10);
    return *digits != '\0' && strspn(digits, "0123456789") == strlen(digits) && errno == 0;
}

int offsets_call(struct kafka *k, struct slice group, int16_t api, int16_t version,
                 const void *request, void **response, struct err *err)
{
    int32_t node;
    int rc = kafka_coordinator(k, group, &node, err);
    return rc != 0 ? rc : kafka_call(k, node, api, version, request, response, err);
}

int offsets_error(int16_t code, struct slice group, struct slice topic, int32_t partition,
                  struct err *err)
{
    if (code == WIRE_E_UNKNOWN_MEMBER_ID || code == WIRE_E_NON_EMPTY_GROUP)
        return err_set(err, ERR_CONFLICT,
                       "group %.*s has active members. Stop its consumers and try again; writ "
                       "describe group lists them",
                       SLICE_FMT(group));
    if (code == WIRE_E_TOPIC_AUTHORIZATION_FAILED || code == WIRE_E_UNKNOWN_TOPIC_OR_PARTITION)
        return kafka_error_of("read", code, "topic", topic, partition, err);
    return kafka_error_of("read", code, "group", group, -1, err);
}

/* ---- consumer groups ---- */

static int fetch_once(struct kafka *k, const struct wire_offset_fetch_request *req, int64_t *offset,
                      struct err *err)
{
    void *response = NULL;
    int32_t n = req->topics->partition_indexes_n;
    int rc = offsets_call(k, req->group_id, WIRE_OFFSET_FETCH, FETCH_VERSION, req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_offset_fetch_response *got = response;
    if (got->error_code == 0 && (got->topics_n != 1 || got->topics->partitions_n != n))
        return err_set(err, ERR_CORRUPT, "the coordinator sent an incomplete response");
    rc = offsets_error(got->error_code, req->group_id, SLICE_NULL, -1, err);
    for (int32_t i = 0; rc == 0 && i < n; i++) {
        const struct wire_offset_fetch_response_partition *p = &got->topics->partitions[i];
        offset[i] = p->committed_offset;
        rc = offsets_error(p->error_code, req->group_id, req->topics->name, i, err);
    }
    return rc;
}

int offsets_fetch(struct kafka *k, struct slice group, struct slice topic, int64_t *offset,
                  int32_t n, struct err *err)
{
    struct wire_offset_fetch_request req = wire_offset_fetch_request_default;
    struct wire_offset_fetch_request_topic t = {.name = topic,
                                                .partition_indexes =
                                                    mem_zalloc((size_t)n, sizeof(int32_t)),
                                                .partition_indexes_n = n};
    int64_t since_ms = 0;
    int rc;
    for (int32_t i = 0; i < n; i++)
        t.partition_indexes[i] = i;
    req.group_id = group;
    req.require_stable = true;
    req.topics = &t;
    req.topics_n = 1;
    do
        rc = fetch_once(k, &req, offset, err);
    while (kafka_again(k, rc, &since_ms));
    mem_free(t.partition_indexes);
    return rc;
}

static int commit_once(struct kafka *k, const struct wire_offset_commit_request *req,
                       struct err *err)
{
    void *response = NULL;
    int rc =
        offsets_call(k, req->group_id, WIRE_OFFSET_COMMIT, COMMIT_VERSION, req, &response, err);
    const struct wire_offset_commit_response *got = response;
    if (rc == 0 && got->topics_n != req->topics_n)
        return err_set(err, ERR_CORRUPT, "the coordinator sent an incomplete response");
    for (int32_t i = 0; rc == 0 && i < got->topics_n; i++) {
        const struct wire_offset_commit_response_topic *t = &got->topics[i];
        for (int32_t j = 0; rc == 0 && j < t->partitions_n; j++)
            rc = offsets_error(t->partitions[j].error_code, req->group_id, t->name,
                               t->partitions[j].partition_index, err);
    }
    return rc;
}

static int commit_some(struct kafka *k, struct slice group, const struct group_position *position,
                       size_t n, struct err *err)
{
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    struct wire_offset_commit_request_partition *p = mem_zalloc(n, sizeof *p);
    int64_t since_ms = 0;
    int rc;
    req.group_id = group;
    req.topics = mem_zalloc(n, sizeof *req.topics);
    for (size_t i = 0; i < n; i++) {
        p[i] = wire_offset_commit_request_partition_default;
        p[i].partition_index = position[i].partition;
        p[i].committed_offset = position[i].offset;
        p[i].committed_leader_epoch = position[i].leader_epoch;
        p[i].committed_metadata = position[i].metadata;
        if (i == 0 || !slice_eq(position[i].topic, position[i - 1].topic))
            req.topics[req.topics_n++] = (struct wire_offset_commit_request_topic){
                .name = position[i].topic, .partitions = &p[i]};
        req.topics[req.topics_n - 1].partitions_n++;
    }
    do
        rc = commit_once(k, &req, err);
    while (kafka_again(k, rc, &since_ms));
    mem_free(req.topics);
    mem_free(p);
    return rc;
}

int offsets_commit(struct kafka *k, struct slice group, const struct group_position *position,
                   size_t n, struct err *err)
{
    int rc = 0;
    for (size_t at = 0; rc == 0 && at < n; at += COMMIT_OFFSETS_MAX)
        rc = commit_some(k, group, position + at,
                         n - at < COMMIT_OFFSETS_MAX ? n - at : COMMIT_OFFSETS_MAX, err);
    return rc;
}

int offsets_commit_one(struct kafka *k, struct slice group, struct slice topic, int32_t partition,
                       int64_t offset, struct err *err)
{
    const struct group_position position = {topic, partition, offset, -1, SLICE_LIT("")};
    return offsets_commit(k, group, &position, 1, err);
}

/* ---- share groups ---- */

static int set_queue_once(struct kafka *k, const struct wire_alter_share_group_offsets_request *req,
                          struct err *err)
{
    void *response = NULL;
    int rc = offsets_call(k, req->group_id, WIRE_ALTER_SHARE_GROUP_OFFSETS, SHARE_VERSION, req,
                          &response, err);
    if (rc != 0)
        return rc;
    const struct wire_alter_share_group_offsets_response *got = response;
    int16_t code = got->error_code;
    if (code == 0 && got->responses_n == 1 && got->responses->partitions_n == 1)
        code = got->responses->partitions->error_code;
    return offsets_error(code, req->group_id, req->topics->topic_name, -1, err);
}

int offsets_set_queue(struct kafka *k, struct slice group, struct slice topic, int32_t partition,
                      int64_t offset, struct err *err)
{
    struct wire_alter_share_group_offsets_request_partition p = {.partition_index = partition,
                                                                 .start_offset = offset};
    struct wire_alter_share_group_offsets_request_topic t = {topic, &p, 1};
    const struct wire_alter_share_group_offsets_request req = {
        .group_id = group, .topics = &t, .topics_n = 1};
    int64_t since_ms = 0;
    int rc;
    do
        rc = set_queue_once(k, &req, err);
    while (kafka_again(k, rc, &since_ms));
    return rc;
}

static int delete_queues_once(struct kafka *k,
                              const struct wire_delete_share_group_offsets_request *req,
                              struct err *err)
{
    void *response = NULL;
    int rc = offsets_call(k, req->group_id, WIRE_DELETE_SHARE_GROUP_OFFSETS, SHARE_VERSION, req,
                          &response, err);
    if (rc != 0)
        return rc;
    const struct wire_delete_share_group_offsets_response *got = response;
    int16_t code = got->error_code;
    if (code == 0 && got->responses_n == 1)
        code = got->responses->error_code;
    return offsets_error(code, req->group_id, req->topics->topic_name, -1, err);
}

int offsets_delete_queues(struct kafka *k, struct slice group, struct slice topic, struct err *err)
{
    struct wire_delete_share_group_offsets_request_topic t = {topic};
    const struct wire_delete_share_group_offsets_request req = {group, &t, 1};
    int64_t since_ms = 0;
    int rc;
    do
        rc = delete_queues_once(k, &req, err);
    while (kafka_again(k, rc, &since_ms));
    return rc;
}
