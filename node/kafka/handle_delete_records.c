/* DeleteRecords (21): raises the start of a log. The answer waits until the journals of all in-sync
 * replicas have it, because a start offset that was told to a client never goes back, also when
 * another replica leads (KIP-107). */
#include "broker/partitions/deletes.h"
#include "kafka/access/checks.h"
#include "kafka/handlers.h"
#include "kafka/restoring.h"
#include "policy/frameworks.h"

static void delete_records_answer(struct broker *b, struct request_row *row)
{
    const struct wire_delete_records_request *req = row->request;
    const struct delete_part *part = row->work;
    struct wire_delete_records_response resp = wire_delete_records_response_default;
    resp.topics_n = req->topics_n;
    resp.topics = arena_alloc(&row->arena, (size_t)req->topics_n * sizeof *resp.topics);
    for (int32_t i = 0; i < req->topics_n; i++) {
        const struct wire_delete_records_request_topic *in = &req->topics[i];
        struct wire_delete_records_response_topic *out = &resp.topics[i];
        *out = wire_delete_records_response_topic_default;
        out->name = in->name;
        out->partitions_n = in->partitions_n;
        out->partitions =
            arena_alloc(&row->arena, (size_t)in->partitions_n * sizeof *out->partitions);
        for (int32_t j = 0; j < in->partitions_n; j++, part++) {
            out->partitions[j] = wire_delete_records_response_partition_default;
            out->partitions[j].partition_index = in->partitions[j].partition_index;
            out->partitions[j].error_code = part->error;
            out->partitions[j].low_watermark = part->error ? -1 : part->low;
        }
    }
    row_answer(b, row, &resp);
}

/* writ redrive deletes from a quarantine what it has handed over. That stands in the topic or at
 * the quarantine's end by then, so there is no loss that a second person would have to agree to. */
static bool is_redrive(const struct broker *b, const struct request_row *row,
                       const struct topic_row *t)
{
    if (view_is_ladder(t->view)) /* and so from a group's dead letters */
        return !view_is_rung(t->view) && access_may_redrive(b, row, t->name);
    return view_is_quarantine(t->view) && access_may_redrive(b, row, t->view->parent.topic);
}

static bool is_protected(const struct broker *b, const struct request_row *row,
                         const struct topic_row *t)
{
    const struct view_topic *v = t->view;
    bool by_contract =
        v->contract && !(frameworks_trims_topic(t->name, v->cleanup, v->retention_ms) &&
                         access_is_writer(b, row, t->name));
    return !restore_by(b, row) &&
           (by_contract || view_is_object_store(v) || link_suspends_retention(v->link) ||
            (topic_needs_second(b, t->name) && !is_redrive(b, row, t)));
}

static void delete_records_settled(struct broker *b, struct delete_part *part)
{
    struct request_row *row = part->owner;
    if (--row->left == 0)
        delete_records_answer(b, row);
}

static void delete_records_begin(struct broker *b, struct request_row *row)
{
    const struct wire_delete_records_request *req = row->request;
    uint32_t n = 0;
    for (int32_t i = 0; i < req->topics_n; i++)
        n += (uint32_t)req->topics[i].partitions_n;
    struct delete_part *part = arena_zalloc(&row->arena, n ? n : 1, sizeof *part);
    row->work = part;
    row->left = n + 1;
    bool others = false;
    struct audit_refusals audit = {.b = b, .row = row};
    for (int32_t i = 0; i < req->topics_n; i++) {
        const struct wire_delete_records_request_topic *in = &req->topics[i];
        struct topic_row *t = topic_by_name(b, in->name);
        int16_t refused = access_refused(b, row, ACCESS_DELETE, ACCESS_TOPIC, in->name);
        int16_t told = 0; /* once for all its partitions */
        for (int32_t j = 0; j < in->partitions_n; j++, part++) {
            int16_t error = refused;
            part->done = delete_records_settled;
            part->owner = row;
            struct partition *p =
                refused ? NULL : partition_find(b, t, in->partitions[j].partition_index, &error);
            if (p && is_protected(b, row, t))
                error = WIRE_E_POLICY_VIOLATION;
            if (p && t->view->internal)
                error = WIRE_E_INVALID_TOPIC_EXCEPTION;
            if (error != told)
                audit_refused(&audit, "Topic", in->name, error, NULL);
            told = error;
            if (!error && !site_accepts_writes(&b->view->site))
                error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
            if (error)
                deletes_settle(b, part, error, -1);
            else
                deletes_begin(b, part, p, in->partitions[j].offset);
            others |= p && p->replicated;
        }
    }
    if (--row->left == 0)
        delete_records_answer(b, row);
    else if (others) /* who may not answer; the own disk does */
        row_set_deadline(b, row, req->timeout_ms > 0 ? req->timeout_ms : 0);
}

/* The time is over: who still waits hears so. The start has moved, or will. */
static void delete_records_expire(struct broker *b, struct request_row *row)
{
    struct delete_part *part = row->work;
    const struct wire_delete_records_request *req = row->request;
    size_t n = 0;
    for (int32_t i = 0; i < req->topics_n; i++)
        n += (size_t)req->topics[i].partitions_n;
    row->left++; /* the row must outlive the loop */
    for (size_t i = 0; i < n; i++) {
        if (part[i].partition)
            deletes_expire(b, &part[i]);
    }
    if (--row->left == 0)
        delete_records_answer(b, row);
}

static bool delete_records_abandon(struct broker *b, struct request_row *row)
{
    (void)b;
    (void)row;
    return false; /* its parts stand in the partitions' lists; they come back soon */
}

const struct handler handler_delete_records = {
    .begin = delete_records_begin,
    .expire = delete_records_expire,
    .abandon = delete_records_abandon,
};
