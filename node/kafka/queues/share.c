#include "kafka/queues/share.h"

#include "broker/lease.h"
#include "broker/sessions/isolation.h"
#include "broker/sessions/login.h"
#include "broker/sessions/quotas.h"
#include "kafka/access/checks.h"
#include "kafka/reader_flows.h"
#include "kafka/restoring.h"

#include <stdlib.h>

int16_t share_topic_refused(const struct broker *b, const struct request_row *row,
                            const struct topic_row *t)
{
    if (!t)
        return WIRE_E_UNKNOWN_TOPIC_ID;
    int16_t refused = access_refused(b, row, ACCESS_READ, ACCESS_TOPIC, t->name);
    if (!refused && login_has_expired(b, row->conn))
        return WIRE_E_NOT_LEADER_OR_FOLLOWER; /* the client refreshes metadata and retries */
    const struct share_work *work = row->work;
    bool as_uncleared = work && work->as_uncleared;
    return refused ? refused
                   : clearance_error(clearance_of(b, row, t->view, PURPOSE_READ, as_uncleared));
}

int16_t share_work_begin(const struct broker *b, struct request_row *row, struct slice group,
                         struct slice holder, const char **why)
{
    int16_t refused = access_refused_text(b, row, ACCESS_READ, ACCESS_GROUP,
                                          group.p ? group : SLICE_LIT(""), why);
    if (refused)
        return refused;
    if (group.n == 0 || group.n > GROUP_ID_MAX_BYTES) {
        *why = "the group id is empty or longer than 1024 bytes";
        return WIRE_E_INVALID_REQUEST;
    }
    if (holder.n == 0 || holder.n > GROUP_MEMBER_ID_MAX_BYTES) {
        *why = "the member id is empty or longer than 512 bytes";
        return WIRE_E_INVALID_REQUEST;
    }
    struct share_work *work = row->work = arena_zalloc(&row->arena, 1, sizeof *work);
    struct view_share share = view_group_of(b->view, group).share;
    work->row = row;
    work->group = work->ack.group = work->take.group = group;
    work->holder = work->take.holder = holder;
    work->settings = queue_settings_of(b, &share);
    work->settings.client = arena_copy(&row->arena, row->conn->holder->name);
    if (access_is_for_http_client(row) && view_allows(b->view, FEATURE_QUEUE_WORKERS))
        work->settings.session_ms = share.value[SHARE_SESSION_TIMEOUT]
                                        ? share.value[SHARE_SESSION_TIMEOUT]
                                        : b->config.groups.consumer_session_timeout_ms;
    work->may_renew = !share.value[SHARE_NO_RENEWAL];
    work->ack.principal = arena_copy(&row->arena, conn_principal(row->conn));
    work->ack.owner = work->take.owner = work;
    return 0;
}

static int by_place(const void *a, const void *b)
{
    const struct share_place *x = &((const struct share_part *)a)->place;
    const struct share_place *y = &((const struct share_part *)b)->place;
    int order = memcmp(x->topic.bytes, y->topic.bytes, sizeof x->topic.bytes);
    return order ? order : (x->partition > y->partition) - (x->partition < y->partition);
}

static void merge(struct share_part *to, const struct share_part *from)
{
    bool has_acks = to->named && to->named->acknowledgement_batches_n > 0;
    if (has_acks && from->named && from->named->acknowledgement_batches_n > 0) {
        to->ack_error = WIRE_E_INVALID_REQUEST;
        to->ack_message = "the partition is acknowledged twice in one request";
    }
    if (from->named && !has_acks)
        to->named = from->named;
    to->is_read |= from->is_read;
    to->is_forgotten |= from->is_forgotten;
}

void share_resolve(struct broker *b, struct share_work *work)
{
    uint32_t n = 0;
    qsort(work->part, work->parts_n, sizeof *work->part, by_place);
    for (uint32_t i = 0; i < work->parts_n; i++) {
        if (n > 0 && by_place(&work->part[n - 1], &work->part[i]) == 0)
            merge(&work->part[n - 1], &work->part[i]);
        else
            work->part[n++] = work->part[i];
    }
    work->parts_n = n;
    struct topic_row *t = NULL;
    int16_t refused = 0;
    for (uint32_t i = 0; i < n; i++) {
        struct share_part *part = &work->part[i];
        if (i == 0 || !share_same_topic(part, part - 1)) {
            t = topic_by_id_live(b, part->place.topic.bytes);
            refused = share_topic_refused(b, work->row, t);
        }
        part->is_read &= !part->is_forgotten;
        part->error = refused;
        if (!refused)
            restore_find_partition(b, work->row, t, part->place.partition, &part->error);
    }
}

/* ---- taking ---- */

bool share_take(struct broker *b, struct share_work *work)
{
    struct queue_take *take = &work->take;
    take->arena = &work->row->arena;
    take->settings = work->settings;
    work->taken = take->done;
    take->done = share_redact;
    take->part = arena_zalloc(take->arena, work->parts_n + 1, sizeof *take->part);
    if (take->wait_ms > BROKER_FETCH_WAIT_MAX_MS)
        take->wait_ms = BROKER_FETCH_WAIT_MAX_MS;
    for (uint32_t i = 0; i < work->parts_n; i++) {
        struct share_part *part = &work->part[i];
        if (!part->is_read)
            continue;
        if (part->error || take->wait_ms < 0)
            take->wait_ms = 0;
        if (part->error)
            continue;
        part->taken = &take->part[take->parts_n++];
        part->taken->topic = part->place.topic;
        part->taken->partition = part->place.partition;
        if (take->max_bytes > REDACT_STORED_BYTES &&
            (take->parts_n == 1 || !share_same_topic(part, part - 1))) {
            const struct topic_row *t = topic_by_id_live(b, part->place.topic.bytes);
            if (t && share_is_masked(b, work, t))
                take->max_bytes = REDACT_STORED_BYTES;
        }
    }
    uint64_t most = quotas_fetch_most(b, work->row->conn);
    if (most > (uint64_t)b->config.fetch_max_bytes)
        most = (uint64_t)b->config.fetch_max_bytes;
    if (take->max_bytes < 0)
        take->max_bytes = 0;
    if ((uint64_t)take->max_bytes > most)
        take->max_bytes = (int32_t)most;
    work->view_version = b->view->version;
    work->is_taking = take->parts_n > 0 || work->hides_leader;
    if (work->is_taking)
        queue_take(b, take);
    return work->is_taking;
}

/* While the take waited, a permission may have been revoked, the client's token may have expired,
 * or the node may have lost the lease that keeps its view current. */
static int16_t refused_now(const struct broker *b, const struct share_work *work,
                           const struct topic_row *t)
{
    const struct request_row *row = work->row;
    if (t && work->view_version == b->view->version && lease_is_whole(b) &&
        !login_has_expired(b, row->conn))
        return 0;
    int16_t refused = access_refused(b, row, ACCESS_READ, ACCESS_GROUP, work->group);
    return refused ? refused : share_topic_refused(b, row, t);
}

void share_taken(struct broker *b, struct share_work *work, bool is_unwanted)
{
    uint64_t size_bytes = 0;
    work->is_taking = false;
    for (uint32_t i = 0; i < work->parts_n; i++) {
        struct share_part *part = &work->part[i];
        if (!part->taken)
            continue;
        part->error = part->taken->error;
        if (part->taken->acquired_n == 0)
            continue;
        struct topic_row *t = topic_by_id_live(b, part->place.topic.bytes);
        part->error = refused_now(b, work, t);
        if (part->error || is_unwanted || !t) {
            share_give_back(b, work, part);
            continue;
        }
        size_bytes += part->taken->size_bytes;
        t->counters.fetched_bytes += part->taken->size_bytes;
        int16_t error;
        struct partition *led = partition_find(b, t, part->place.partition, &error);
        if (led)
            usage_note(b, led, 0, part->taken->size_bytes);
        reader_flows_acquired(b, work->row, work->group, t,
                              (struct flow_counts){.records = (uint64_t)part->taken->records_n,
                                                   .bytes = part->taken->size_bytes});
    }
    isolation_note_result(b, work->row->conn, size_bytes > 0);
    if (size_bytes)
        quotas_charge(b, work->row->conn, QUOTA_FETCH, size_bytes);
}

bool share_abandon(struct broker *b, struct request_row *row)
{
    struct share_work *work = row->work;
    queue_ack_cancel(b, &work->ack);
    queue_take_cancel(b, &work->take);
    for (uint32_t i = 0; i < work->parts_n && work->redaction.read.id; i++)
        if (share_has_records(&work->part[i]))
            share_give_back(b, work, &work->part[i]);
    redaction_cancel(b, &work->redaction);
    for (uint32_t i = 0; i < work->parts_n; i++)
        if (work->part[i].forward)
            queue_forward_cancel(b, work->part[i].forward);
    return true;
}
