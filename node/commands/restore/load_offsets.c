/* Restores a consumer group's offsets for the partitions in which it has none. An offset that
 * the group has committed since the backup is never changed. */
#include "commands/restore/load.h"

#include "base/mem.h"
#include "group/kinds.h"
#include "queue/format.h"

enum { FETCH_VERSION = 7, COMMIT_VERSION = 8 };

/* Adds all of the group's committed offsets to *out. */
static int fetch_offsets(struct kafka *k, struct slice group, struct offsets *out, struct err *err)
{
    struct wire_offset_fetch_request req = wire_offset_fetch_request_default;
    void *response = NULL;
    int32_t node;
    req.group_id = group;
    req.topics_n = -1; /* all */
    int rc = kafka_coordinator(k, group, &node, err);
    if (rc == 0)
        rc = kafka_call(k, node, WIRE_OFFSET_FETCH, FETCH_VERSION, &req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_offset_fetch_response *r = response;
    for (int32_t i = 0; i < r->topics_n; i++)
        for (int32_t j = 0; j < r->topics[i].partitions_n; j++)
            offsets_set(out, group, r->topics[i].name, r->topics[i].partitions[j].partition_index,
                        r->topics[i].partitions[j].committed_offset, SLICE_NULL);
    return kafka_error(r->error_code, "group", group, -1, err);
}

static int commit(struct kafka *k, const struct wire_offset_commit_request *req, struct err *err)
{
    void *response = NULL;
    int32_t node;
    int rc = kafka_coordinator(k, req->group_id, &node, err);
    if (rc == 0)
        rc = kafka_call(k, node, WIRE_OFFSET_COMMIT, COMMIT_VERSION, req, &response, err);
    const struct wire_offset_commit_response *r = response;
    for (int32_t i = 0; rc == 0 && i < r->topics_n; i++)
        for (int32_t j = 0; rc == 0 && j < r->topics[i].partitions_n; j++)
            rc =
                kafka_error(r->topics[i].partitions[j].error_code, "group", req->group_id, -1, err);
    return rc;
}

int load_commit(struct kafka *k, struct offset *const *item, size_t n, struct err *err)
{
    struct wire_offset_commit_request_topic *topic = mem_zalloc(n, sizeof *topic);
    struct wire_offset_commit_request_partition *at = mem_zalloc(n, sizeof *at);
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    int64_t since_ms = 0;
    int rc;
    req.group_id = item[0]->group;
    req.generation_id_or_member_epoch = GROUP_GENERATION_RESTORE;
    req.topics = topic;
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || !slice_eq(item[i]->topic, item[i - 1]->topic)) {
            topic[req.topics_n] = wire_offset_commit_request_topic_default;
            topic[req.topics_n].name = item[i]->topic;
            topic[req.topics_n++].partitions = &at[i];
        }
        at[i] = wire_offset_commit_request_partition_default;
        if (item[i]->is_copied)
            at[i].committed_leader_epoch = GROUP_EPOCH_COPIED;
        at[i].partition_index = item[i]->partition;
        at[i].committed_offset = item[i]->offset;
        at[i].committed_metadata =
            item[i]->metadata.n > 0 ? bytes_slice(&item[i]->metadata) : SLICE_LIT("");
        topic[req.topics_n - 1].partitions_n++;
    }
    do
        rc = commit(k, &req, err);
    while (kafka_again(k, rc, &since_ms));
    mem_free(topic);
    mem_free(at);
    return rc;
}

static int send_queue(struct kafka *k, struct slice group,
                      const struct wire_queue_restore_request *req, size_t *added, struct err *err)
{
    void *response = NULL;
    int32_t node;
    int rc = kafka_coordinator(k, group, &node, err);
    if (rc == 0)
        rc = kafka_call(k, node, WIRE_QUEUE_RESTORE, 0, req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_queue_restore_response *r = response;
    *added += r->added;
    if (r->error_code == WIRE_E_GROUP_ID_NOT_FOUND)
        return err_set(err, ERR_CONFLICT, "it was a share group, and is now a consumer group");
    return kafka_error(r->error_code, "group", group, -1, err);
}

/* The item's offset is the queue's front, unless the saved records end before that. */
static int load_queue(struct kafka *k, const struct offset *item, bool dry_run, size_t *added,
                      struct err *err)
{
    struct wire_queue_restore_request req = wire_queue_restore_request_default;
    struct queue_state state;
    struct bytes bytes = {0};
    int64_t since_ms = 0;
    int rc;
    if (!queue_state_get(bytes_slice(&item->queue), &state))
        return err_set(err, ERR_CORRUPT, "the state of a queue is damaged");
    state.head.front = item->offset;
    state.head.start = state.head.start < item->offset ? state.head.start : item->offset;
    queue_name_put(&bytes, &(struct queue_name){item->group, item->topic, item->partition});
    queue_head_put(&bytes, &state.head);
    bytes_add_slice(&bytes, state.pages);
    req.state = bytes_slice(&bytes);
    req.dry_run = dry_run;
    do
        rc = send_queue(k, item->group, &req, added, err);
    while (kafka_again(k, rc, &since_ms));
    bytes_free(&bytes);
    return rc;
}

int load_offsets(struct kafka *k, struct offset *const *item, size_t n, bool dry_run, size_t *added,
                 struct err *err)
{
    struct offset *lacking[LOAD_COMMIT_ITEMS_MAX];
    struct offsets now;
    size_t lacking_n = 0;
    int64_t since_ms = 0;
    int rc = 0;
    offsets_init(&now);
    *added = 0;
    /* A dry run must not create this topic, which a coordinator lookup would do. */
    bool asks = !dry_run || kafka_topic(k, SLICE_LIT("__consumer_offsets")) != NULL;
    bool has_offsets = false;
    for (size_t i = 0; i < n; i++)
        has_offsets |= item[i]->queue.n == 0;
    if (asks && has_offsets)
        do
            rc = fetch_offsets(k, item[0]->group, &now, err);
        while (kafka_again(k, rc, &since_ms));
    for (size_t i = 0; i < n && rc == 0; i++) {
        if (item[i]->offset >= 0 && item[i]->queue.n > 0 && asks)
            rc = load_queue(k, item[i], dry_run, added, err);
        else if (item[i]->offset >= 0 &&
                 offsets_get(&now, item[i]->group, item[i]->topic, item[i]->partition) == NULL)
            lacking[lacking_n++] = item[i];
        if (rc == 0 && (lacking_n == LOAD_COMMIT_ITEMS_MAX || (lacking_n > 0 && i + 1 == n))) {
            rc = dry_run ? 0 : load_commit(k, lacking, lacking_n, err);
            *added += rc == 0 ? lacking_n : 0;
            lacking_n = 0;
        }
    }
    offsets_free(&now);
    return rc;
}
