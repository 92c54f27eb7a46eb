/* OffsetFetch (9): one group up to version 7, several from version 8 (KIP-709), each from its own
 * coordinator on this node. With require_stable an offset that a transaction may still change is
 * not told (KIP-447). */
#include "broker/coordinators/groups.h"
#include "broker/partitions/lead_check.h"
#include "broker/partitions/retry_delay.h"
#include "group/added_partitions.h"
#include "group/deleted_offsets.h"
#include "kafka/handlers.h"
#include "kafka/restoring.h"
#include "kafka/software.h"
#include "wire/cursor_commit.h"

enum { FETCH_SEVERAL = 8, FETCH_STABLE = 7, FETCH_GROUP_ERROR = 2 };

/* The offset that accompanies UNSTABLE_OFFSET_COMMIT; Kafka sends -1. If its assignment has changed
 * since the request, librdkafka starts from this offset in spite of the error: -1 makes it apply
 * auto.offset.reset, so that it repeats or skips records, and -1000 (RD_KAFKA_OFFSET_STORED) makes
 * it ask again. Other clients ignore the offset. */
enum { OFFSET_ASK_AGAIN = -1000 };

typedef struct wire_offset_fetch_request_group asked_group;
typedef struct wire_offset_fetch_response_group told_group;

/* Topics that the client may not know of: refused when it named them, left out when it did not. Of
 * one that is deleted, and only kept, there is nothing to tell. */
static void offsets_hide(const struct broker *b, const struct request_row *row, bool named,
                         told_group *out)
{
    int32_t kept = 0;
    for (int32_t i = 0; i < out->topics_n; i++) {
        struct wire_offset_fetch_response_group_topic t = out->topics[i];
        int16_t refused = 0;
        if (named)
            refused = access_refused(b, row, ACCESS_DESCRIBE, ACCESS_TOPIC, t.name);
        else if (!access_may_list(b, row, false, ACCESS_TOPIC, t.name))
            continue;
        bool hidden = refused || view_topic_kept(b->view, t.name);
        if (hidden && !named)
            continue;
        for (int32_t k = 0; k < t.partitions_n && hidden; k++) {
            int32_t index = t.partitions[k].partition_index;
            t.partitions[k] = wire_offset_fetch_response_group_partition_default;
            t.partitions[k].partition_index = index;
            t.partitions[k].committed_offset = -1;
            t.partitions[k].error_code = refused;
        }
        out->topics[kept++] = t;
    }
    out->topics_n = kept;
}

/* A group begins at the start of its retry topics, whatever its auto.offset.reset says. */
static void offsets_of_retries(const struct broker *b, told_group *out)
{
    for (int32_t i = 0; i < out->topics_n; i++) {
        struct wire_offset_fetch_response_group_topic *t = &out->topics[i];
        if (!ladder_is_read_whole(b, t->name, out->group_id))
            continue;
        for (int32_t k = 0; k < t->partitions_n; k++)
            if (t->partitions[k].committed_offset < 0 && !t->partitions[k].error_code)
                t->partitions[k].committed_offset = 0;
    }
}

/* A link asks only for the offsets that the group has committed itself. */
static void offsets_of_added_partitions(const struct request_row *row, struct coordinator *c,
                                        told_group *out)
{
    const struct wire_offset_fetch_request *req = row->request;
    for (int32_t i = 0; i < out->topics_n && !req->omits_copied; i++) {
        const struct wire_offset_fetch_response_group_topic *t = &out->topics[i];
        for (int32_t k = 0; k < t->partitions_n; k++) {
            struct wire_offset_fetch_response_group_partition *p = &t->partitions[k];
            if (p->committed_offset == -1 &&
                group_awaits_first_offset(c->shard, out->group_id, t->name, p->partition_index))
                p->committed_offset = 0;
        }
    }
}

/* Java's consumer validates a committed leader epoch itself (KIP-320), and can report the lost
 * records to the application. librdkafka does so only for a position that it has fetched. */
static bool validates_epochs(const struct request_row *row)
{
    enum { FETCH_EPOCHS = 5 };
    return row->header.api_version >= FETCH_EPOCHS &&
           slice_starts(slice_str(row->conn->software), SLICE_LIT("apache-kafka-java/"));
}

static void ask_again(struct wire_offset_fetch_response_group_partition *p)
{
    p->committed_offset = OFFSET_ASK_AGAIN;
    p->committed_leader_epoch = -1;
    p->metadata = SLICE_LIT("");
    p->error_code = WIRE_E_UNSTABLE_OFFSET_COMMIT;
}

/* An offset from before a change of history would make the group skip the new records below it. */
static void offsets_follow_history(const struct broker *b, const struct request_row *row,
                                   const struct coordinator *c, told_group *out)
{
    const struct wire_offset_fetch_request *req = row->request;
    struct group_offset_fact now;
    for (int32_t i = 0; i < out->topics_n; i++) {
        const struct wire_offset_fetch_response_group_topic *t = &out->topics[i];
        const struct view_topic *topic = view_topic_by_name(b->view, t->name);
        for (int32_t k = 0; topic && (topic->history || req->omits_copied) && k < t->partitions_n;
             k++) {
            struct wire_offset_fetch_response_group_partition *p = &t->partitions[k];
            if (!group_offset_find(c->shard, out->group_id, t->name, p->partition_index, &now))
                continue;
            if (now.offset < p->committed_offset && p->committed_leader_epoch >= 0 &&
                validates_epochs(row))
                continue;
            if (now.offset < p->committed_offset && req->require_stable &&
                restore_hides(b, row, topic, p->partition_index)) {
                ask_again(p); /* the refill may bring the records back */
                continue;
            }
            p->committed_offset = req->omits_copied && now.is_copied ? -1 : now.offset;
            p->committed_leader_epoch = now.leader_epoch;
        }
    }
}

/* A reader over HTTP takes its cursor's stamp from the metadata (wire/cursor_commit.h). */
static void offsets_add_stamps(const struct broker *b, struct request_row *row,
                               const struct coordinator *c, told_group *out)
{
    struct group_offset_fact stored;
    if (!access_is_for_http_client(row) || !view_allows(b->view, FEATURE_CURSOR_STAMPS))
        return;
    for (int32_t i = 0; i < out->topics_n; i++) {
        const struct wire_offset_fetch_response_group_topic *t = &out->topics[i];
        for (int32_t k = 0; k < t->partitions_n; k++) {
            struct wire_offset_fetch_response_group_partition *p = &t->partitions[k];
            if (cursor_commit_stamp(p->metadata) >= 0)
                continue;
            bool is_stored =
                group_offset_find(c->shard, out->group_id, t->name, p->partition_index, &stored);
            int64_t stamp = is_stored ? stored.committed_ms
                                      : deleted_offsets_stamp(c->shard, out->group_id, t->name);
            p->metadata = cursor_commit_metadata(&row->arena, stamp, p->metadata);
        }
    }
}

static void offsets_hold_back(struct coordinator *c, told_group *out)
{
    for (int32_t i = 0; i < out->topics_n; i++) {
        const struct wire_offset_fetch_response_group_topic *t = &out->topics[i];
        for (int32_t k = 0; k < t->partitions_n; k++) {
            struct wire_offset_fetch_response_group_partition *p = &t->partitions[k];
            if (group_offset_is_unstable(c->shard, out->group_id, t->name, p->partition_index))
                ask_again(p);
        }
    }
}

struct uncommitted {
    struct arena *arena;
    told_group *out;
    int32_t cap;
};

/* The partitions of a topic are visited in a row. */
static void add_uncommitted(void *arg, const struct group_offset_fact *o)
{
    struct uncommitted *u = arg;
    told_group *out = u->out;
    if (out->topics_n > 0 && slice_eq(out->topics[out->topics_n - 1].name, o->topic))
        return;
    if (out->topics_n == u->cap) {
        const struct wire_offset_fetch_response_group_topic *old = out->topics;
        u->cap = 2 * u->cap + 1;
        out->topics = arena_alloc(u->arena, (size_t)u->cap * sizeof *old);
        for (int32_t i = 0; i < out->topics_n; i++)
            out->topics[i] = old[i];
    }
    out->topics[out->topics_n++] =
        (struct wire_offset_fetch_response_group_topic){.name = arena_copy(u->arena, o->topic)};
}

/* A revert must also wait for members that have not committed yet. Their topics are listed without
 * partitions, possibly in addition to an entry with offsets. */
static void offsets_add_assigned(struct request_row *row, const struct coordinator *c,
                                 told_group *out)
{
    const struct wire_offset_fetch_request *req = row->request;
    struct uncommitted u = {.arena = &row->arena, .out = out, .cap = out->topics_n};
    if (req->omits_copied && req->topics_n < 0 && !out->error_code)
        group_each_uncommitted(c->shard, out->group_id, add_uncommitted, &u);
}

struct offsets_work {
    struct request_row *row;
    struct lead_check check;
};

/* A replaced coordinator's offsets would make a consumer repeat committed transactions or, if there
 * are none, skip records. */
static enum lead_status offsets_confirm(struct broker *b, struct request_row *row,
                                        const struct coordinator *c)
{
    struct offsets_work *work = row->work;
    return groups_may_be_old(b, c) ? LEAD_REPLACED : lead_check_poll(b, &work->check, c->partition);
}

/* A silent follower is no reason to look for another coordinator. */
static int16_t confirmation_error(enum lead_status status)
{
    if (status == LEAD_CONFIRMED)
        return 0;
    return status == LEAD_REPLACED ? WIRE_E_NOT_COORDINATOR : WIRE_E_COORDINATOR_LOAD_IN_PROGRESS;
}

static bool offsets_must_wait(struct broker *b, struct request_row *row, struct slice group_id)
{
    struct coordinator *c;
    return groups_find(b, group_id, true, &c) == 0 && offsets_confirm(b, row, c) == LEAD_PENDING;
}

static bool offsets_end_check(struct broker *b, struct request_row *row)
{
    lead_check_end(b, &((struct offsets_work *)row->work)->check);
    return true;
}

/* Repeats an error for each requested partition. */
static void offsets_refuse(struct arena *a, const asked_group *in, int16_t error, told_group *out)
{
    out->topics_n = in->topics_n > 0 ? in->topics_n : 0;
    out->topics = arena_alloc(a, (size_t)out->topics_n * sizeof *out->topics);
    for (int32_t i = 0; i < out->topics_n; i++) {
        struct wire_offset_fetch_response_group_topic *t = &out->topics[i];
        *t = wire_offset_fetch_response_group_topic_default;
        t->name = in->topics[i].name;
        t->partitions_n = in->topics[i].partition_indexes_n;
        t->partitions = arena_alloc(a, (size_t)t->partitions_n * sizeof *t->partitions);
        for (int32_t k = 0; k < t->partitions_n; k++) {
            t->partitions[k] = wire_offset_fetch_response_group_partition_default;
            t->partitions[k].partition_index = in->topics[i].partition_indexes[k];
            t->partitions[k].committed_offset =
                error == WIRE_E_UNSTABLE_OFFSET_COMMIT ? OFFSET_ASK_AGAIN : -1;
            t->partitions[k].error_code = error;
        }
    }
}

/* The error of each partition if the group has `error`, or 0 to list no partitions, as Kafka does
 * from version 2 on. Two clients do not recover from a temporary error of the group alone:
 * - librdkafka looks up the coordinator, but repeats the request only for unstable offsets. Without
 *   them, it holds its partitions and never reads.
 * - aiokafka ignores the group's error, and applies auto.offset.reset to the partitions that are
 *   not listed. For a partition, COORDINATOR_NOT_AVAILABLE is fatal. It sends version 3. */
static int16_t partitions_error(const struct request_row *row, int16_t error)
{
    int16_t version = row->header.api_version;
    if (error != WIRE_E_COORDINATOR_LOAD_IN_PROGRESS && error != WIRE_E_COORDINATOR_NOT_AVAILABLE &&
        error != WIRE_E_NOT_COORDINATOR)
        return version < FETCH_GROUP_ERROR ? error : 0;
    if (version >= FETCH_STABLE)
        return row->conn && software_is_librdkafka(row->conn) ? WIRE_E_UNSTABLE_OFFSET_COMMIT : 0;
    return error == WIRE_E_COORDINATOR_NOT_AVAILABLE ? WIRE_E_NOT_COORDINATOR : error;
}

static void offsets_of(struct broker *b, struct request_row *row, const asked_group *in,
                       told_group *out)
{
    struct coordinator *c;
    *out = wire_offset_fetch_response_group_default;
    out->group_id = in->group_id;
    out->error_code = access_group(b, row, ACCESS_DESCRIBE, in->group_id, true, &c);
    if (c)
        out->error_code = confirmation_error(offsets_confirm(b, row, c));
    if (c && !out->error_code && (out->error_code = group_may_fetch(c->shard, in)) == 0)
        group_offset_fetch(c->shard, in, &row->arena, out);
    if (c) {
        offsets_follow_history(b, row, c, out);
        offsets_of_added_partitions(row, c, out);
        offsets_add_assigned(row, c, out);
        offsets_add_stamps(b, row, c, out);
    }
    if (c && ((const struct wire_offset_fetch_request *)row->request)->require_stable)
        offsets_hold_back(c, out);
    offsets_hide(b, row, in->topics_n >= 0, out);
    offsets_of_retries(b, out);
    int16_t error = partitions_error(row, out->error_code);
    if (error)
        offsets_refuse(&row->arena, in, error, out);
}

/* ---- several groups ---- */

/* A group that is named again is answered once: its answer may be large. */
static void offsets_several(struct broker *b, struct request_row *row)
{
    const struct wire_offset_fetch_request *req = row->request;
    struct wire_offset_fetch_response resp = wire_offset_fetch_response_default;
    struct map seen;
    bool waits = false;
    for (int32_t i = 0; i < req->groups_n; i++)
        waits |= offsets_must_wait(b, row, req->groups[i].group_id);
    if (waits)
        return;
    map_init(&seen, broker_random(b));
    resp.groups = arena_alloc(&row->arena, (size_t)req->groups_n * sizeof *resp.groups);
    for (int32_t i = 0; i < req->groups_n; i++)
        if (!map_put(&seen, req->groups[i].group_id, row))
            offsets_of(b, row, &req->groups[i], &resp.groups[resp.groups_n++]);
    map_free(&seen);
    offsets_end_check(b, row);
    row_answer(b, row, &resp);
}

/* ---- one group, in the older form ---- */

static void offsets_ask(struct arena *a, const struct wire_offset_fetch_request *req,
                        asked_group *out)
{
    *out = wire_offset_fetch_request_group_default;
    out->group_id = req->group_id;
    out->topics_n = req->topics_n;
    if (req->topics_n < 0)
        return;
    out->topics = arena_alloc(a, (size_t)req->topics_n * sizeof *out->topics);
    for (int32_t i = 0; i < req->topics_n; i++) {
        out->topics[i] = wire_offset_fetch_request_group_topic_default;
        out->topics[i].name = req->topics[i].name;
        out->topics[i].partition_indexes = req->topics[i].partition_indexes;
        out->topics[i].partition_indexes_n = req->topics[i].partition_indexes_n;
    }
}

static void offsets_tell(struct arena *a, const told_group *in,
                         struct wire_offset_fetch_response *out)
{
    out->error_code = in->error_code;
    out->topics_n = in->topics_n;
    out->topics = arena_alloc(a, (size_t)in->topics_n * sizeof *out->topics);
    for (int32_t i = 0; i < in->topics_n; i++) {
        const struct wire_offset_fetch_response_group_topic *t = &in->topics[i];
        struct wire_offset_fetch_response_topic *o = &out->topics[i];
        *o = wire_offset_fetch_response_topic_default;
        o->name = t->name;
        o->partitions_n = t->partitions_n;
        o->partitions = arena_alloc(a, (size_t)t->partitions_n * sizeof *o->partitions);
        for (int32_t k = 0; k < t->partitions_n; k++) {
            o->partitions[k] = wire_offset_fetch_response_partition_default;
            o->partitions[k].partition_index = t->partitions[k].partition_index;
            o->partitions[k].committed_offset = t->partitions[k].committed_offset;
            o->partitions[k].committed_leader_epoch = t->partitions[k].committed_leader_epoch;
            o->partitions[k].metadata = t->partitions[k].metadata;
            o->partitions[k].error_code = t->partitions[k].error_code;
        }
    }
}

static void offset_fetch_poll(struct broker *b, struct broker_timer *timer)
{
    struct request_row *row = OWNER_OF(timer, struct offsets_work, check.timer)->row;
    const struct wire_offset_fetch_request *req = row->request;
    struct wire_offset_fetch_response resp = wire_offset_fetch_response_default;
    asked_group in;
    told_group out;
    if (row->header.api_version >= FETCH_SEVERAL) {
        offsets_several(b, row);
        return;
    }
    if (offsets_must_wait(b, row, req->group_id))
        return;
    offsets_ask(&row->arena, req, &in);
    offsets_of(b, row, &in, &out);
    offsets_tell(&row->arena, &out, &resp);
    offsets_end_check(b, row);
    row_answer(b, row, &resp);
}

static void offset_fetch_begin(struct broker *b, struct request_row *row)
{
    struct offsets_work *work = row->work = arena_alloc(&row->arena, sizeof *work);
    *work = (struct offsets_work){row, {.arena = &row->arena, .timer.fire = offset_fetch_poll}};
    offset_fetch_poll(b, &work->check.timer);
}

const struct handler handler_offset_fetch = {
    .begin = offset_fetch_begin,
    .abandon = offsets_end_check,
};
