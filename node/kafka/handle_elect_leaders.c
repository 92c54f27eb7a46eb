/* ElectLeaders (43): the preferred replica, or, where records may be lost, any (KIP-183, KIP-460).
 * An unclean election of a topic with a contract is not a Kafka client's to ask for. */
#include "kafka/handlers.h"
#include "kafka/partition_requests.h"

enum { ELECT_PREFERRED = 0, ELECT_UNCLEAN = 1 };

struct elect_topic {
    const struct view_topic *view; /* NULL: unknown; not valid once the request waits */
    struct slice name;
    const int32_t *partition; /* NULL: all, from 0 on */
    int32_t n;
};

/* What is asked for, topic by topic; null in the request: everything, of which nothing is told to
 * who is refused. */
static size_t elect_topics(const struct broker *b, struct request_row *row, bool refused,
                           struct elect_topic **out)
{
    const struct wire_elect_leaders_request *req = row->request;
    size_t n = 0;
    if (req->topic_partitions_n >= 0) {
        *out = arena_alloc(&row->arena, ((size_t)req->topic_partitions_n + 1) * sizeof **out);
        for (int32_t i = 0; i < req->topic_partitions_n; i++) {
            const struct wire_elect_leaders_request_topic *in = &req->topic_partitions[i];
            const struct topic_row *t = topic_by_name(b, in->topic);
            (*out)[n++] = (struct elect_topic){t ? t->view : NULL, in->topic, in->partitions,
                                               in->partitions_n};
        }
        return n;
    }
    *out = arena_alloc(&row->arena, (b->view->topics_n + 1) * sizeof **out);
    for (size_t i = 0; i < b->view->topics_n && !refused; i++) {
        const struct view_topic *t = view_topic_at(b->view, i);
        if (!t->deleted)
            (*out)[n++] =
                (struct elect_topic){t, arena_copy(&row->arena, t->name), NULL, t->partitions_n};
    }
    return n;
}

static void elect_finish(struct broker *b, struct request_row *row)
{
    const struct wire_elect_leaders_request *req = row->request;
    const struct partitions_work *work = row->work;
    struct wire_elect_leaders_response resp = wire_elect_leaders_response_default;
    struct elect_topic *topic = work->context;
    bool all = req->topic_partitions_n < 0;
    uint32_t at = 0;
    resp.error_code = work->refused;
    resp.replica_election_results =
        arena_alloc(&row->arena, (work->contexts_n + 1) * sizeof *resp.replica_election_results);
    for (size_t i = 0; i < work->contexts_n; i++) {
        struct wire_elect_leaders_response_topic *o =
            &resp.replica_election_results[resp.replica_election_results_n];
        *o = wire_elect_leaders_response_topic_default;
        o->topic = topic[i].name;
        o->partition_result =
            arena_alloc(&row->arena, ((size_t)topic[i].n + 1) * sizeof *o->partition_result);
        for (int32_t k = 0; k < topic[i].n; k++, at++) {
            const struct partition_item *item = &work->item[at];
            /* Asked for everything: only where something was done or went wrong. */
            if (all && item->error == WIRE_E_ELECTION_NOT_NEEDED)
                continue;
            struct wire_elect_leaders_response_partition *r =
                &o->partition_result[o->partition_result_n++];
            *r = wire_elect_leaders_response_partition_default;
            r->partition_id = topic[i].partition ? topic[i].partition[k] : k;
            r->error_code = item->error;
            r->error_message = text_or_null(item->message);
        }
        if (o->partition_result_n > 0 || !all)
            resp.replica_election_results_n++;
    }
    row_answer(b, row, &resp);
}

static void elect_one(struct partitions_work *work, const struct elect_topic *t, int32_t index,
                      uint32_t at, bool unclean)
{
    struct partition_item *item = &work->item[at];
    if (!t->view || index < 0 || index >= t->view->partitions_n) {
        item->error = WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
        item->message = "no such partition";
    } else if (unclean && t->view->contract) {
        item->error = WIRE_E_POLICY_VIOLATION;
        item->message = "the topic has a contract, and an unclean election may lose records that "
                        "were acknowledged: bring back a replica that has them, or let an operator "
                        "run: writ topic elect TOPIC PARTITION --unclean";
    } else {
        partitions_want(work, at, t->view, index)->unclean = unclean;
    }
}

static void elect_leaders_begin(struct broker *b, struct request_row *row)
{
    const struct wire_elect_leaders_request *req = row->request;
    struct elect_topic *topic;
    int16_t refused = audit_cluster_refused(b, row);
    size_t topics_n = elect_topics(b, row, refused, &topic);
    uint32_t n = 0, at = 0;
    bool unclean = req->election_type == ELECT_UNCLEAN;
    if (req->election_type != ELECT_PREFERRED && !unclean) {
        struct wire_elect_leaders_response resp = wire_elect_leaders_response_default;
        resp.error_code = WIRE_E_INVALID_REQUEST;
        row_answer(b, row, &resp);
        return;
    }
    for (size_t i = 0; i < topics_n; i++)
        n += (uint32_t)topic[i].n;
    struct partitions_work *work = partitions_begin(row, n, REQUEST_ELECT,
                                                    unclean ? WIRE_E_ELIGIBLE_LEADERS_NOT_AVAILABLE
                                                            : WIRE_E_PREFERRED_LEADER_NOT_AVAILABLE,
                                                    elect_finish);
    struct audit_refusals audit = {.b = b, .row = row};
    work->context = topic;
    work->contexts_n = topics_n;
    if (refused)
        partitions_refuse(work, refused);
    for (size_t i = 0; i < topics_n && !refused; i++)
        for (int32_t k = 0; k < topic[i].n; k++, at++) {
            elect_one(work, &topic[i], topic[i].partition ? topic[i].partition[k] : k, at, unclean);
            audit_refused(&audit, "Topic", topic[i].name, work->item[at].error,
                          work->item[at].message);
        }
    partitions_ask(b, row, req->timeout_ms);
}

const struct handler handler_elect_leaders = {
    .begin = elect_leaders_begin,
    .expire = partitions_expire,
};
