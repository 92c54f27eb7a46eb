/* ListOffsets (2): the start, the end, the largest timestamp, or the first record at or after a
 * time. For read_committed the log ends at its last stable offset. */
#include "broker/partitions/batch_identity.h"
#include "broker/partitions/lead_check.h"
#include "broker/partitions/objects/store.h"
#include "broker/partitions/record_time.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/read.h"
#include "broker/partitions/visible.h"
#include "broker/sessions/off_primary.h"
#include "kafka/access/checks.h"
#include "kafka/fetch.h"
#include "kafka/handlers.h"
#include "kafka/restoring.h"
#include "kafka/software.h"

#include "base/log.h"
#include "base/minmax.h"

enum {
    LIST_LATEST = -1,
    LIST_EARLIEST = -2,
    LIST_MAX_TIMESTAMP = -3,
    LIST_EARLIEST_LOCAL = -4,
    LIST_LATEST_TIERED = -5,
};

/* In place of an error, while a partition waits for the tier or a search continues. It is never
 * sent. */
enum { LIST_DOWNLOADING = WIRE_E_OFFSET_MOVED_TO_TIERED_STORAGE };

/* LEADER_NOT_AVAILABLE is unambiguous here, because partition_find never returns it. */
static int16_t list_not_known(int16_t version)
{
    return version >= 5 ? WIRE_E_OFFSET_NOT_AVAILABLE : WIRE_E_LEADER_NOT_AVAILABLE;
}

static int64_t list_end(const struct broker *b, const struct request_row *row, struct partition *p)
{
    const struct wire_list_offsets_request *req = row->request;
    return visible_offset(b, fetch_audience(row->conn, false), p, req->isolation_level != 0);
}

/* Hides offsets beyond the visible end. A new leader does not yet know the previous high
 * watermark (KIP-207). It returns an error until its high watermark reaches its own epoch, or
 * offsets would seem to go backwards. */
static int16_t list_visible(const struct broker *b, const struct request_row *row,
                            struct partition *p, bool found,
                            struct wire_list_offsets_response_partition *out)
{
    if (found && out->offset < list_end(b, row, p))
        return 0;
    bool known = p->high_watermark >= replica_leader_epoch_start(p->lead);
    if (!known)
        return list_not_known(row->header.api_version);
    if (found)
        out->offset = out->timestamp = -1;
    return 0;
}

/* A search in the tier is repeated until its downloads have ended. */
static int16_t list_found(const struct broker *b, struct request_row *row, struct partition *p,
                          enum tier_result result, struct partition_time found,
                          struct wire_list_offsets_response_partition *out)
{
    if (result != TIER_FOUND)
        return result == TIER_WAIT ? LIST_DOWNLOADING : WIRE_E_KAFKA_STORAGE_ERROR;
    out->offset = found.offset;
    out->timestamp = found.timestamp_ms;
    return list_visible(b, row, p, found.offset >= 0, out);
}

static int16_t list_one(struct broker *b, struct request_row *row, struct partition *p,
                        int64_t wanted, struct wire_list_offsets_response_partition *out)
{
    struct partition_time found = {-1, -1};
    enum tier_result result;
    int16_t version = row->header.api_version, error = 0;
    switch (wanted) {
    case LIST_LATEST:
        error = list_visible(b, row, p, false, out);
        out->offset = error ? -1 : list_end(b, row, p);
        break;
    case LIST_EARLIEST_LOCAL:
        if (version < 8)
            return WIRE_E_UNSUPPORTED_VERSION;
        /* fallthrough */
    case LIST_EARLIEST:
        out->offset = start_for_clients(p);
        if (out->offset >= 0 && wanted == LIST_EARLIEST_LOCAL)
            out->offset = max_i64(out->offset, plog_start_offset(p->log));
        if (out->offset < 0) /* briefly after a failover */
            error = list_not_known(version);
        break;
    case LIST_MAX_TIMESTAMP:
        if (version < 7)
            return WIRE_E_UNSUPPORTED_VERSION;
        result = partition_find_newest(b, p, &found);
        if (result != TIER_FOUND || found.offset >= 0)
            error = list_found(b, row, p, result, found, out);
        break;
    case LIST_LATEST_TIERED:
        if (version < 9)
            return WIRE_E_UNSUPPORTED_VERSION;
        if (partition_tier_row(p).start < partition_tier_row(p).end)
            out->offset = partition_tier_row(p).end - 1;
        break;
    default:
        if (wanted < 0)
            return WIRE_E_UNSUPPORTED_VERSION;
        if (row->left++ >= BROKER_TIME_LOOKUPS_MAX) { /* row->left counts lookups here */
            log_limit("broker", "timestamp lookups in a request",
                      "the request has too many partitions", LOG_S("client", row->header.client_id),
                      LOG_I("most", BROKER_TIME_LOOKUPS_MAX));
            return WIRE_E_INVALID_REQUEST;
        }
        result = partition_find_time(b, p, wanted, &found);
        error = list_found(b, row, p, result, found, out);
    }
    if (error)
        out->offset = out->timestamp = -1;
    if (out->offset >= 0 && !tier_serves(p, out->offset))
        out->leader_epoch = wanted == LIST_LATEST && !standby_holds_copies(b)
                                ? p->leader_epoch
                                : plog_epoch_at(p->log, out->offset);
    return error;
}

/* Continues from out->offset, which also keeps the progress between steps. */
static int16_t list_record(struct broker *b, struct request_row *row, struct partition *p,
                           int64_t ms, int64_t *budget_bytes,
                           struct wire_list_offsets_response_partition *out)
{
    struct partition_time at = {out->offset, -1};
    int64_t most_ms = p->topic->view->tier ? RECORD_TIME_TIERED_MS : RECORD_TIME_LOCAL_MS;
    enum tier_result result = record_time_find(b, p, ms, budget_bytes, &at);
    if (result == TIER_WAIT && b->now_ms - row->received_ms >= most_ms)
        result = TIER_FOUND;
    int16_t error = list_found(b, row, p, result, at, out);
    if (error)
        out->offset = error == LIST_DOWNLOADING ? at.offset : -1;
    bool is_local = out->offset >= 0 && !tier_serves(p, out->offset);
    out->leader_epoch = is_local ? plog_epoch_at(p->log, out->offset) : -1;
    return error;
}

/* A batch that cannot be described is no error, because a Fetch tells the reason. A CRC says
 * something about the records, so it is only for a backup that may read the real ones. */
static int16_t list_batch(struct broker *b, struct request_row *row, struct partition *p,
                          int64_t offset, struct wire_list_offsets_response_partition *out)
{
    struct batch_identity found;
    if (!row->conn || !row->conn->backs_up || row->left++ >= BROKER_TIME_LOOKUPS_MAX ||
        clearance_of(b, row, p->topic->view, PURPOSE_COPY, false) != DISCLOSURE_REAL)
        return 0;
    enum tier_result result = batch_identity_find(b, p, offset, &found);
    if (result == TIER_WAIT && b->now_ms - row->received_ms < BATCH_IDENTITY_WAIT_MS)
        return LIST_DOWNLOADING;
    if (result == TIER_FOUND) {
        out->leader_epoch = found.leader_epoch;
        out->batch_crc = found.crc;
    }
    return 0;
}

struct list_work {
    struct wire_list_offsets_response response;
    struct request_row *row;
    struct lead_check check;
};

/* If the object is missing, another node may lead the index by now, and have it. */
static int16_t list_object(struct broker *b, struct request_row *row, struct partition *p,
                           struct slice sha256, struct slice *entry)
{
    struct list_work *work = row->work;
    int16_t error = object_store_find(p, sha256, &row->arena, entry);
    if (error || entry->n > 0)
        return error;
    enum lead_status status = lead_check_poll(b, &work->check, p);
    if (status == LEAD_PENDING)
        return list_not_known(row->header.api_version);
    return status == LEAD_CONFIRMED ? 0 : WIRE_E_NOT_LEADER_OR_FOLLOWER;
}

static bool list_end_check(struct broker *b, struct request_row *row)
{
    lead_check_end(b, &((struct list_work *)row->work)->check);
    return true;
}

/* A client names only partitions from its metadata, which may be newer than this node's view. For
 * UNKNOWN_TOPIC_OR_PARTITION, librdkafka would report an error and apply auto.offset.reset. */
static int16_t list_absent(const struct broker *b, const struct request_row *row,
                           struct slice topic, int16_t error)
{
    bool may_be_new =
        error == WIRE_E_UNKNOWN_TOPIC_OR_PARTITION && !topic_is_known_as_deleted(b, topic);
    return may_be_new && row->conn && software_is_librdkafka(row->conn)
               ? WIRE_E_NOT_LEADER_OR_FOLLOWER
               : error;
}

static int16_t list_partition(struct broker *b, struct request_row *row, struct slice topic,
                              const struct wire_list_offsets_request_partition *in,
                              int64_t *budget_bytes,
                              struct wire_list_offsets_response_partition *out)
{
    struct partition *p = restore_find_partition(b, row, topic_by_name(b, topic),
                                                 in->partition_index, &out->error_code);
    if (!p)
        return list_absent(b, row, topic, out->error_code);
    if (in->object.p && row->conn && row->conn->by_gateway)
        return list_object(b, row, p, in->object, &out->object_entry);
    int16_t error =
        partition_check_epoch(p, conn_leader_epoch(b, row->conn, in->current_leader_epoch));
    if (!error && in->batch_before > 0)
        return list_batch(b, row, p, in->batch_before - 1, out);
    if (!error && out->offset < 0)
        error = list_one(b, row, p, in->timestamp, out);
    if (error || !in->records_only || in->timestamp < 0 || out->offset < 0)
        return error;
    return list_record(b, row, p, in->timestamp, budget_bytes, out);
}

/* Processes the partitions that have no result yet. A new leader briefly does not know the end
 * offset that clients were last given. The request waits for it, because not every client
 * retries. */
static void list_look(struct broker *b, struct request_row *row)
{
    enum { WAIT_MS = 3000, DOWNLOAD_MS = 20000, AGAIN_MS = 20 };
    const struct wire_list_offsets_request *req = row->request;
    struct wire_list_offsets_response *resp = &((struct list_work *)row->work)->response;
    int16_t not_known = list_not_known(row->header.api_version);
    int64_t waited_ms = b->now_ms - row->received_ms;
    int64_t budget_bytes = RECORD_TIME_STEP_BYTES;
    bool waits = false;
    row->left = 0;
    for (int32_t i = 0; i < req->topics_n; i++) {
        const struct wire_list_offsets_request_topic *in = &req->topics[i];
        for (int32_t j = 0; j < in->partitions_n; j++) {
            struct wire_list_offsets_response_partition *o = &resp->topics[i].partitions[j];
            if (o->error_code != not_known && o->error_code != LIST_DOWNLOADING)
                continue;
            o->error_code = list_partition(b, row, in->name, &in->partitions[j], &budget_bytes, o);
            if (o->error_code == LIST_DOWNLOADING && waited_ms >= DOWNLOAD_MS)
                o->error_code = WIRE_E_KAFKA_STORAGE_ERROR;
            waits |= o->error_code == LIST_DOWNLOADING ||
                     (o->error_code == not_known && waited_ms < WAIT_MS);
        }
    }
    if (!waits) {
        list_end_check(b, row);
        row_answer(b, row, resp);
    } else if (!row->deadline.place) {
        row_set_deadline(b, row, AGAIN_MS);
    }
}

static void list_checked(struct broker *b, struct broker_timer *timer)
{
    list_look(b, OWNER_OF(timer, struct list_work, check.timer)->row);
}

static void list_offsets_begin(struct broker *b, struct request_row *row)
{
    const struct wire_list_offsets_request *req = row->request;
    struct list_work *work = arena_alloc(&row->arena, sizeof *work);
    *work =
        (struct list_work){.row = row, .check = {.arena = &row->arena, .timer.fire = list_checked}};
    struct wire_list_offsets_response *resp = &work->response;
    int16_t refused = conn_check_replica(row, req->replica_id);
    *resp = wire_list_offsets_response_default;
    resp->topics_n = req->topics_n;
    resp->topics = arena_alloc(&row->arena, (size_t)req->topics_n * sizeof *resp->topics);
    for (int32_t i = 0; i < req->topics_n; i++) {
        const struct wire_list_offsets_request_topic *in = &req->topics[i];
        struct wire_list_offsets_response_topic *out = &resp->topics[i];
        *out = wire_list_offsets_response_topic_default;
        out->name = in->name;
        out->partitions_n = in->partitions_n;
        out->partitions =
            arena_alloc(&row->arena, (size_t)in->partitions_n * sizeof *out->partitions);
        int16_t error =
            refused ? refused : access_refused(b, row, ACCESS_DESCRIBE, ACCESS_TOPIC, in->name);
        for (int32_t j = 0; j < in->partitions_n; j++) {
            struct wire_list_offsets_response_partition *o = &out->partitions[j];
            *o = wire_list_offsets_response_partition_default;
            o->partition_index = in->partitions[j].partition_index;
            o->error_code = error ? error : list_not_known(row->header.api_version);
        }
    }
    row->work = work;
    list_look(b, row);
}

const struct handler handler_list_offsets = {
    .begin = list_offsets_begin,
    .expire = list_look,
    .abandon = list_end_check,
};
