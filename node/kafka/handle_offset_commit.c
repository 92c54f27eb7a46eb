/* OffsetCommit (8): answered when the offsets stand on all in-sync replicas. A partition that does
 * not exist is refused alone (3). */
#include "broker/coordinators/groups.h"
#include "broker/partitions/lead.h"
#include "broker/sessions/isolation.h"
#include "broker/sessions/off_primary.h"
#include "catalogue/kept_records.h"
#include "kafka/access/audit.h"
#include "kafka/groups/group_requests.h"
#include "kafka/handlers.h"
#include "kafka/reader_flows.h"
#include "kafka/restoring.h"
#include "kafka/software.h"
#include "wire/client_ids.h"
#include "wire/cursor_commit.h"

enum { RESET_OFFSETS_AUDITED = 100 };
enum { LOAD_WAIT_MS = 2000, LOAD_POLL_MS = 20 }; /* the member's heartbeats wait as long */

struct commit_work {
    struct group_commit_item *item; /* in the order of the request */
    size_t n;
    bool reset; /* by writ group reset */
};

static int16_t first_error(const struct commit_work *work)
{
    for (size_t i = 0; i < work->n; i++)
        if (work->item[i].error)
            return work->item[i].error;
    return 0;
}

static void audit_reset(struct broker *b, struct request_row *row, int16_t error)
{
    const struct wire_offset_commit_request *req = row->request;
    const struct commit_work *work = row->work;
    struct view_config value[RESET_OFFSETS_AUDITED + 1];
    size_t n = 0;
    if (error || first_error(work)) {
        audit_refused(&(struct audit_refusals){.b = b, .row = row}, "Group", req->group_id,
                      first_error(work) ? first_error(work) : error,
                      error == WIRE_E_UNKNOWN_MEMBER_ID ? "the group has active members" : NULL);
        return;
    }
    value[n++] = (struct view_config){SLICE_LIT("partitions"),
                                      slice_str(arena_printf(&row->arena, "%zu", work->n))};
    for (const struct group_commit_item *i = work->item; n <= work->n && n <= RESET_OFFSETS_AUDITED;
         i++)
        value[n++] = (struct view_config){
            slice_str(arena_printf(&row->arena, "%.*s/%d", SLICE_FMT(i->topic), i->partition)),
            slice_str(arena_printf(&row->arena, "%lld", (long long)i->offset))};
    audit_done(b, row, REQUEST_GROUP_RESET, "Group", req->group_id, value, n);
}

/* error: of all items that have none of their own. */
static void commit_answer(struct broker *b, struct request_row *row, int16_t error)
{
    const struct wire_offset_commit_request *req = row->request;
    const struct commit_work *work = row->work;
    const struct group_commit_item *item = work->item;
    struct wire_offset_commit_response resp = wire_offset_commit_response_default;
    struct arena *a = &row->arena;
    resp.topics_n = req->topics_n;
    resp.topics = arena_alloc(a, (size_t)req->topics_n * sizeof *resp.topics);
    for (int32_t i = 0; i < req->topics_n; i++) {
        const struct wire_offset_commit_request_topic *in = &req->topics[i];
        struct wire_offset_commit_response_topic *o = &resp.topics[i];
        *o = wire_offset_commit_response_topic_default;
        o->name = in->name;
        o->partitions_n = in->partitions_n;
        o->partitions = arena_alloc(a, (size_t)in->partitions_n * sizeof *o->partitions);
        for (int32_t k = 0; k < in->partitions_n; k++, item++) {
            o->partitions[k] = wire_offset_commit_response_partition_default;
            o->partitions[k].partition_index = in->partitions[k].partition_index;
            o->partitions[k].error_code = item->error ? item->error : error;
        }
    }
    if (work->reset)
        audit_reset(b, row, error);
    row_answer(b, row, &resp);
}

static bool commit_is_copy(const struct request_row *row)
{
    const struct wire_offset_commit_request *req = row->request;
    return req->link_version != 0 && access_is_gateway(row);
}

/* A link's request that was delayed must not replace the offsets that a promotion has copied. */
static int16_t commit_check_copy(const struct broker *b, uint64_t version, struct slice topic)
{
    const struct view_topic *t = view_topic_by_name(b->view, topic);
    bool is_current = version <= b->view->version && t && t->link && t->link->version <= version;
    return is_current ? 0 : WIRE_E_UNSTABLE_OFFSET_COMMIT;
}

/* refused: the error of all, when the group is not the client's to write to. */
static struct commit_work *commit_items(const struct broker *b, struct request_row *row,
                                        int16_t refused)
{
    const struct wire_offset_commit_request *req = row->request;
    struct commit_work *work = arena_zalloc(&row->arena, 1, sizeof *work);
    for (int32_t i = 0; i < req->topics_n; i++)
        work->n += (size_t)req->topics[i].partitions_n;
    work->item = arena_alloc(&row->arena, work->n * sizeof *work->item);
    struct group_commit_item *item = work->item;
    for (int32_t i = 0; i < req->topics_n; i++) {
        const struct wire_offset_commit_request_topic *t = &req->topics[i];
        int16_t error =
            refused ? refused : access_refused(b, row, ACCESS_READ, ACCESS_TOPIC, t->name);
        if (!error && commit_is_copy(row))
            error = commit_check_copy(b, (uint64_t)req->link_version, t->name);
        for (int32_t k = 0; k < t->partitions_n; k++, item++)
            *item = (struct group_commit_item){
                .topic = t->name,
                .partition = t->partitions[k].partition_index,
                .offset = t->partitions[k].committed_offset,
                .leader_epoch = t->partitions[k].committed_leader_epoch,
                .metadata = t->partitions[k].committed_metadata,
                .error = error
                             ? error
                             : groups_check_partition(b, t->name, t->partitions[k].partition_index),
            };
    }
    return work;
}

/* librdkafka fails a commit after three attempts within 0.3 s, which a coordinator may need to
 * load. Only a connection's first request waits. */
static bool commit_awaits_load(struct broker *b, const struct request_row *row)
{
    const struct wire_offset_commit_request *req = row->request;
    struct coordinator *c;
    return row->conn && row->conn->first == row && software_is_librdkafka(row->conn) &&
           b->now_ms - row->received_ms < LOAD_WAIT_MS &&
           groups_find(b, req->group_id, true, &c) == WIRE_E_COORDINATOR_LOAD_IN_PROGRESS;
}

/* Such a commit must not be stored, because the waiting one would then move the offsets back. */
static bool commit_is_behind_waiting(const struct request_row *row)
{
    const struct request_row *first = row->conn ? row->conn->first : row;
    return first != row && first->header.api_key == WIRE_OFFSET_COMMIT &&
           first->state == ROW_ACTIVE && !first->work;
}

static void commit_begin(struct broker *b, struct request_row *row)
{
    const struct wire_offset_commit_request *req = row->request;
    if (commit_awaits_load(b, row)) {
        row_set_deadline(b, row, LOAD_POLL_MS);
        return;
    }
    int16_t refused = access_refused(b, row, ACCESS_READ, ACCESS_GROUP, req->group_id);
    struct commit_work *work = row->work = commit_items(b, row, refused);
    struct coordinator *c;
    int16_t error = refused ? refused : groups_find(b, req->group_id, true, &c);
    if (!error && commit_is_behind_waiting(row))
        error = WIRE_E_COORDINATOR_LOAD_IN_PROGRESS;
    /* A member's commit counts as a heartbeat, because some clients send none while it fails. */
    if (req->generation_id_or_member_epoch >= 0 && conn_is_off_primary(b, row->conn))
        off_primary_note_request(b, row->conn, WIRE_HEARTBEAT);
    work->reset = audit_by_admin_listener(row) &&
                  slice_eq_str(row->header.client_id, WIRE_CLIENT_GROUP_RESET);
    if (!error && work->reset && first_error(work))
        error = WIRE_E_OPERATION_NOT_ATTEMPTED;
    if (!error)
        error = commit_await_view(b, work->item, work->n);
    if (!error && work->n > GROUP_ITEMS_MAX)
        error = WIRE_E_INVALID_COMMIT_OFFSET_SIZE;
    /* The member's heartbeats would wait behind the commit until the connection is closed. */
    if (!error && conn_should_leave(b, row->conn) && !lead_can_replicate(b, c->partition))
        error = WIRE_E_COORDINATOR_NOT_AVAILABLE;
    if (error) {
        commit_answer(b, row, error);
        return;
    }
    struct group_commit commit = {
        .group_id = req->group_id,
        .member_id = req->member_id,
        .group_instance_id = req->group_instance_id,
        .generation = req->generation_id_or_member_epoch,
        .retention_ms = req->retention_time_ms,
        .item = work->item,
        .items_n = work->n,
        .is_reset = work->reset || restore_by(b, row),
        .is_copy = commit_is_copy(row),
        .is_of_cursor = access_is_for_http_client(row) && work->n > 0 &&
                        cursor_commit_stamp(work->item[0].metadata) >= 0,
        .stamped_since_ms = view_kept_since_ms(b->view),
        .restores =
            req->generation_id_or_member_epoch == GROUP_GENERATION_RESTORE && restore_by(b, row),
    };
    struct group_call call = row_group_call(row, 0);
    group_offset_commit(c->shard, &call, &commit, b->now_ms, &b->coordinators.replies);
    groups_called(b, c);
}

static void commit_reply(struct broker *b, struct request_row *row, const struct group_reply *r)
{
    const struct wire_offset_commit_request *req = row->request;
    const struct commit_work *work = row->work;
    if (!r->error && !work->reset && !restore_by(b, row) && !commit_is_copy(row))
        reader_flows_committed(b, row, req->group_id, work->item, work->n);
    commit_answer(b, row, r->error);
}

const struct handler handler_offset_commit = {
    .begin = commit_begin,
    .expire = commit_begin,
    .group_reply = commit_reply,
};
