/* The planted bugs of --link. */
#include "harness/cluster.h"
#include "harness/cluster_plant.h"

#include "broker/partitions/links/early_producers.h"
#include "mirror/copy/batches.h"
#include "mirror/copy/copy.h"
#include "mirror/migrate/denials.h"
#include "mirror/migrate/follow_rules.h"
#include "mirror/migrate/revert_partition.h"
#include "mirror/migrate/survey.h"

enum moving_plant {
    PLANT_ABORTED_COPIED = 900,
    PLANT_SOURCE_EPOCH_NOT_STORED,
    PLANT_ELECTION_STOPS,
    PLANT_OPEN_TRANSACTION_MISSED,
    PLANT_LATE_WRITE_MISSED,
    PLANT_OFFSET_NOT_LIMITED,
    PLANT_UNSTABLE_OFFSETS_COPIED,
    PLANT_ABORTED_RETURNED,
    PLANT_RETURNED_WITHOUT_SEQUENCE,
    PLANT_POSITION_NOT_TRANSLATED,
    PLANT_START_FOLLOWS_END,
    PLANT_NAME_TRUSTED,
    PLANT_OLD_LEADER_STOPS,
    PLANT_GAP_IGNORES_GROUPS,
    PLANT_EARLY_PRODUCER_REJECTED = 930,
    PLANT_DENIAL_NOT_AWAITED,
    PLANT_DENIAL_KEPT,
    PLANT_LATE_RECORDS_SKIPPED,
    PLANT_ACLS_NOT_AWAITED = 950,
    PLANT_SCHEMA_NOT_AWAITED,
};

const struct cluster_plant moving_plants[] = {
    {PLANT_ABORTED_COPIED, "95", "a link copies aborted records"},
    {PLANT_SOURCE_EPOCH_NOT_STORED, "95", "a link does not store the source's leader epochs"},
    {PLANT_ELECTION_STOPS, "96", "a clean election at the source stops the topic"},
    {PLANT_OPEN_TRANSACTION_MISSED, "98", "a promotion takes the stable offset for the end"},
    {PLANT_LATE_WRITE_MISSED, "98", "writes at the source after a promotion are not reported"},
    {PLANT_OFFSET_NOT_LIMITED, "99", "a copied offset is not limited to the local end"},
    {PLANT_UNSTABLE_OFFSETS_COPIED, "99", "a promotion does not wait for offsets in transactions"},
    {PLANT_ABORTED_RETURNED, "100", "a revert produces aborted records"},
    {PLANT_RETURNED_WITHOUT_SEQUENCE, "100", "a revert is not idempotent"},
    {PLANT_POSITION_NOT_TRANSLATED, "100", "a revert commits positions as they are here"},
    {PLANT_START_FOLLOWS_END, "96", "a link deletes records that the source still has"},
    {PLANT_NAME_TRUSTED, "95", "a Fetch by name continues in a recreated topic"},
    {PLANT_OLD_LEADER_STOPS, "96", "a replaced leader can stop the topic"},
    {PLANT_EARLY_PRODUCER_REJECTED, "240", "a producer that should wait is rejected"},
    {PLANT_DENIAL_NOT_AWAITED, "242", "a promotion does not wait until writes are denied"},
    {PLANT_DENIAL_KEPT, "242", "the ACL that denies writes is never deleted"},
    {PLANT_LATE_RECORDS_SKIPPED, "243", "a revert puts groups after the source's late records"},
    {PLANT_GAP_IGNORES_GROUPS, "96", "a link skips expired records that a group here would miss"},
    {PLANT_ACLS_NOT_AWAITED, "250", "any earlier reading of the ACLs admits a record"},
    {PLANT_SCHEMA_NOT_AWAITED, "251", "a record does not wait for its schema"},
    {0},
};

static bool planted(enum moving_plant which)
{
    return cluster_planted((enum plant)which);
}

WRAPPED(enum batches_result, batches_convert, struct batches *b, struct bytes *out)
{
    if (planted(PLANT_ABORTED_COPIED))
        b->aborted.n = 0;
    if (planted(PLANT_SOURCE_EPOCH_NOT_STORED))
        b->max_epoch = INT32_MAX;
    return __real_batches_convert(b, out);
}

WRAPPED(void, copy_fail_by_source, struct copy_partition *p, int16_t error, const char *operation)
{
    if (planted(PLANT_ELECTION_STOPS) && error == WIRE_E_FENCED_LEADER_EPOCH)
        copy_stop(p->topic, LINK_CAUSE_TRUNCATED, p->index, p->next);
    __real_copy_fail_by_source(p, error, operation);
}

WRAPPED(void, copy_append, struct copy_partition *p, struct slice batches, int64_t end,
        uint64_t records_n)
{
    if (planted(PLANT_START_FOLLOWS_END))
        p->start_sent = p->acknowledged;
    __real_copy_append(p, batches, end, records_n);
}

WRAPPED(struct task_reply *, task_ask_source, struct task *t, int32_t broker, int16_t api_key,
        void *body)
{
    if (planted(PLANT_OPEN_TRANSACTION_MISSED) && api_key == WIRE_LIST_OFFSETS)
        ((struct wire_list_offsets_request *)body)->isolation_level = 1;
    if (planted(PLANT_UNSTABLE_OFFSETS_COPIED) && api_key == WIRE_OFFSET_FETCH)
        ((struct wire_offset_fetch_request *)body)->require_stable = false;
    return __real_task_ask_source(t, broker, api_key, body);
}

WRAPPED(struct task_reply *, task_call_source, struct task *t, struct source_request request)
{
    if (planted(PLANT_RETURNED_WITHOUT_SEQUENCE) && request.api_key == WIRE_PRODUCE) {
        struct revert_partition *p = t->owner;
        wire_batch_forget_producer(p->built.p, p->built.n);
    }
    return __real_task_call_source(t, request);
}

WRAPPED(void, copy_ask_ids, struct copy_lane *l)
{
    if (!planted(PLANT_NAME_TRUSTED))
        __real_copy_ask_ids(l);
}

WRAPPED(struct task_reply *, task_ask_catalogue, struct task *t, struct request *r)
{
    for (size_t i = 0;
         planted(PLANT_OLD_LEADER_STOPS) && r->kind == REQUEST_LINK && i < r->link.items_n; i++)
        if (r->link.item[i].status.state == LINK_STOPPED)
            ((struct request_link_item *)r->link.item)[i].rows_n = 0;
    return __real_task_ask_catalogue(t, r);
}

WRAPPED(struct local_lists, mirror_list_local_groups, struct task *t, const struct view *v)
{
    struct local_lists lists = __real_mirror_list_local_groups(t, v);
    if (planted(PLANT_GAP_IGNORES_GROUPS))
        lists.n = 0;
    return lists;
}

WRAPPED(int32_t, survey_find_written, const struct surveyed *t)
{
    return planted(PLANT_LATE_WRITE_MISSED) ? -1 : __real_survey_find_written(t);
}

/* Only the model's offsets have a leader epoch. */
WRAPPED(struct wire_offset_commit_request_partition, mirror_commit_item,
        const struct wire_offset_fetch_response_partition *position, int64_t offset)
{
    if (planted(position->committed_leader_epoch >= 0 ? PLANT_OFFSET_NOT_LIMITED
                                                      : PLANT_POSITION_NOT_TRANSLATED))
        offset = position->committed_offset;
    return __real_mirror_commit_item(position, offset);
}

WRAPPED(int, revert_batch_add, struct revert_batch *b,
        const struct wire_fetch_response_partition *got, struct err *err)
{
    struct wire_fetch_response_partition seen = *got;
    if (planted(PLANT_ABORTED_RETURNED))
        seen.aborted_transactions_n = 0;
    return __real_revert_batch_add(b, &seen, err);
}

WRAPPED(bool, early_producer_waits, const struct broker *b, struct topic_row *t,
        struct slice principal, struct slice client_id)
{
    return !planted(PLANT_EARLY_PRODUCER_REJECTED) &&
           __real_early_producer_waits(b, t, principal, client_id);
}

WRAPPED(bool, denial_is_listed, const struct wire_describe_acls_response_resource *on,
        const char *principal)
{
    return (planted(PLANT_DENIAL_NOT_AWAITED) && strcmp(principal, DENIAL_EVERYONE) == 0) ||
           __real_denial_is_listed(on, principal);
}

WRAPPED(struct wire_delete_acls_request_filter, denial_filter, struct slice topic,
        const char *principal)
{
    return __real_denial_filter(topic, planted(PLANT_DENIAL_KEPT) ? DENIAL_MARKER : principal);
}

WRAPPED(void, revert_partition_begin, struct revert_partition *p)
{
    if (planted(PLANT_LATE_RECORDS_SKIPPED) && p->topic->link->status.handover.merges)
        p->source_start = p->source_end->offset;
    __real_revert_partition_begin(p);
}

WRAPPED(enum rules_verdict, follow_acls_judge, struct follow_acls *f, struct slice topic,
        int64_t since_ms, struct mirror_problem *why)
{
    return __real_follow_acls_judge(f, topic, planted(PLANT_ACLS_NOT_AWAITED) ? 0 : since_ms, why);
}

WRAPPED(enum rules_verdict, follow_schemas_judge, struct follow_schemas *f, struct slice topic,
        bool is_key, const struct frame_name *name, int64_t since_ms, struct mirror_problem *why)
{
    return planted(PLANT_SCHEMA_NOT_AWAITED)
               ? RULES_PASS
               : __real_follow_schemas_judge(f, topic, is_key, name, since_ms, why);
}
