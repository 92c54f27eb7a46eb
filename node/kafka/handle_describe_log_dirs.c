/* DescribeLogDirs (35): what this broker's data folder holds. */
#include "kafka/handlers.h"

static void describe_replica(const struct partition *p,
                             struct wire_describe_log_dirs_response_topic *o)
{
    struct wire_describe_log_dirs_response_partition *r = &o->partitions[o->partitions_n++];
    int64_t behind = plog_high_watermark(p->log) - plog_end_offset(p->log);
    *r = wire_describe_log_dirs_response_partition_default;
    r->partition_index = p->index;
    r->partition_size = (int64_t)plog_size_bytes(p->log);
    r->offset_lag = behind > 0 ? behind : 0;
}

static void describe_topic(struct request_row *row, const struct topic_row *t, const int32_t *index,
                           int32_t n, struct wire_describe_log_dirs_response_dir *dir)
{
    struct wire_describe_log_dirs_response_topic *o = &dir->topics[dir->topics_n];
    *o = wire_describe_log_dirs_response_topic_default;
    o->name = t->name;
    o->partitions = arena_alloc(&row->arena, ((size_t)n + 1) * sizeof *o->partitions);
    for (int32_t i = 0; i < n; i++) {
        int32_t k = index ? index[i] : i;
        if (k >= 0 && k < t->partitions_n && t->partition[k])
            describe_replica(t->partition[k], o);
    }
    if (o->partitions_n > 0)
        dir->topics_n++;
}

static void describe_log_dirs_begin(struct broker *b, struct request_row *row)
{
    const struct wire_describe_log_dirs_request *req = row->request;
    struct wire_describe_log_dirs_response resp = wire_describe_log_dirs_response_default;
    resp.error_code = access_cluster_refused(b, row, ACCESS_DESCRIBE);
    if (resp.error_code) {
        row_answer(b, row, &resp);
        return;
    }
    struct wire_describe_log_dirs_response_dir dir = wire_describe_log_dirs_response_dir_default;
    size_t n = req->topics_n >= 0 ? (size_t)req->topics_n : b->partitions.topics_by_id.n;
    dir.log_dir = slice_str(b->log_dir);
    dir.total_bytes = b->total_bytes;
    dir.usable_bytes = b->free_bytes;
    dir.topics = arena_alloc(&row->arena, (n + 1) * sizeof *dir.topics);
    bool all = access_lists_all(b, row, ACCESS_DESCRIBE);
    if (req->topics_n < 0) {
        struct map_iter it = {0};
        while (map_next(&b->partitions.topics_by_id, &it)) {
            const struct topic_row *t = it.value;
            if (!t->view->kept_until_ms && access_may_list(b, row, all, ACCESS_TOPIC, t->name))
                describe_topic(row, t, NULL, t->partitions_n, &dir);
        }
    } else {
        for (int32_t i = 0; i < req->topics_n; i++) {
            const struct topic_row *t = topic_by_name(b, req->topics[i].topic);
            if (t && access_may_list(b, row, all, ACCESS_TOPIC, t->name))
                describe_topic(row, t, req->topics[i].partitions, req->topics[i].partitions_n,
                               &dir);
        }
    }
    resp.results = &dir;
    resp.results_n = 1;
    row_answer(b, row, &resp);
}

const struct handler handler_describe_log_dirs = {
    .begin = describe_log_dirs_begin,
};
