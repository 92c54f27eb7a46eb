/* One group after another gets an offset from a reader over HTTP, and goes through the
 * coordinator's part of a rename. The reader then commits again. Invariant 286. */
#include "group/renames.h"
#include "group/deleted_offsets.h"
#include "harness/cluster_plant.h"
#include "harness/exact.h"
#include "harness/sim_admin.h"
#include "harness/tagged.h"
#include "harness/workload.h"
#include "wire/cursor_commit.h"
#include "wire/group_rename.h"

#include <inttypes.h>
#include <stdio.h>

#define RENAMES_TOPIC "n.jobs"

enum {
    RENAMES_COMMIT_VERSION = 8,
    PLANT_END_NOT_STORED = 2860,
    PLANT_DELETION_NOT_STORED,
};

enum rename_phase {
    PHASE_COMMITS,
    PHASE_BEGINS,
    PHASE_RESUMES,
    PHASE_DELETES,
    PHASE_ENDS,
    PHASE_REPEATS,
    PHASE_COMMITS_LATE,
    PHASES,
};

static struct renames {
    struct line command, reader; /* through the admin listener and the gateway */
    enum rename_phase phase;
    int64_t finished_n;
    char group[32];
    int64_t id;
    bool may_begin_again; /* a request to begin is lost, and may still arrive */
    bool is_deleted;      /* for certain */
} * renames;

static const struct cluster_plant rename_plants[] = {
    {PLANT_END_NOT_STORED, "286", "the end of a rename is not stored"},
    {PLANT_DELETION_NOT_STORED, "286", "the deletion of a reader's offsets is not remembered"},
    {0},
};

WRAPPED(void, group_rename_end, struct group_shard *s, struct slice old_name, int64_t now_ms)
{
    if (!cluster_planted((enum plant)PLANT_END_NOT_STORED))
        __real_group_rename_end(s, old_name, now_ms);
}

WRAPPED(void, deleted_offsets_note, const struct offset_row *row)
{
    if (!cluster_planted((enum plant)PLANT_DELETION_NOT_STORED))
        __real_deleted_offsets_note(row);
}

/* ---- requests ---- */

static void send_by(struct cluster *c, struct line *l, int node, int16_t api, int16_t version,
                    const void *request)
{
    if (line_ask(c, l, node, api, version, request))
        net_find(c, l->at.conn)->visitor = (struct broker_visitor){
            .caller = sim_admin_caller(), .by_gateway = l == &renames->reader};
}

static void send_cursor(struct cluster *c, int node)
{
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    struct wire_offset_commit_request_partition p = wire_offset_commit_request_partition_default;
    struct wire_offset_commit_request_topic t = {SLICE_LIT(RENAMES_TOPIC), &p, 1};
    p.committed_metadata = cursor_commit_metadata(&c->arena, CURSOR_STAMP_FIRST, SLICE_NULL);
    req.group_id = slice_str(renames->group);
    req.generation_id_or_member_epoch = -1;
    req.topics = &t;
    req.topics_n = 1;
    send_by(c, &renames->reader, node, WIRE_OFFSET_COMMIT, RENAMES_COMMIT_VERSION, &req);
}

static void send_rename_step(struct cluster *c, int node, enum wire_rename_step step)
{
    struct wire_group_rename_request req = wire_group_rename_request_default;
    req.step = (int8_t)step;
    req.old_group = slice_str(renames->group);
    req.new_group = SLICE_LIT("new");
    send_by(c, &renames->command, node, WIRE_GROUP_RENAME, 0, &req);
}

static void send_phase(struct cluster *c, int node)
{
    struct slice group = slice_str(renames->group);
    enum rename_phase phase = renames->phase;
    if (phase == PHASE_COMMITS || phase == PHASE_COMMITS_LATE)
        send_cursor(c, node);
    else if (phase == PHASE_DELETES)
        send_by(c, &renames->command, node, WIRE_DELETE_GROUPS, 0,
                &(struct wire_delete_groups_request){&group, 1});
    else if (phase == PHASE_BEGINS)
        send_rename_step(c, node, WIRE_RENAME_BEGIN);
    else
        send_rename_step(c, node, phase == PHASE_ENDS ? WIRE_RENAME_END : WIRE_RENAME_DESCRIBE_OLD);
}

/* ---- responses ---- */

static int16_t error_of(const struct line *l, const void *response)
{
    if (l->api == WIRE_OFFSET_COMMIT)
        return ((const struct wire_offset_commit_response *)response)
            ->topics->partitions->error_code;
    if (l->api == WIRE_DELETE_GROUPS)
        return ((const struct wire_delete_groups_response *)response)->results->error_code;
    return ((const struct wire_group_rename_response *)response)->error_code;
}

/* 286 */
static void check_rename_id(struct cluster *c, const struct wire_group_rename_response *got)
{
    if (renames->phase == PHASE_BEGINS)
        renames->id = got->rename_id;
    if (renames->phase == PHASE_RESUMES && got->rename_id != renames->id)
        cluster_violation(c, "the rename of %s has lost its ID", renames->group);
    bool has_begun_again =
        renames->may_begin_again && got->rename_id > 0 && got->rename_id != renames->id;
    if (renames->phase == PHASE_REPEATS && got->rename_id != WIRE_RENAME_ENDED && !has_begun_again)
        cluster_violation(c, "the end of the rename of %s is forgotten", renames->group);
}

static void check_result(struct cluster *c, int16_t error)
{
    if (renames->phase == PHASE_DELETES && (error == 0 || error == WIRE_E_GROUP_ID_NOT_FOUND)) {
        renames->is_deleted = error == 0;
    } else if (renames->phase == PHASE_COMMITS_LATE) {
        if (renames->is_deleted && error != WIRE_E_STALE_MEMBER_EPOCH) /* 286 */
            cluster_violation(c, "a commit after the deletion of %s gets %d", renames->group,
                              error);
    } else if (error != 0) {
        cluster_violation(c, "phase %d of %s gets error %d", renames->phase, renames->group, error);
    }
}

static void renames_heard(struct cluster *c, struct line *l, void *response)
{
    line_pause(c, l);
    if (l->api == WIRE_FIND_COORDINATOR)
        return;
    renames->may_begin_again |= !response && renames->phase == PHASE_BEGINS;
    if (!response || wire_error_is_retriable(error_of(l, response)))
        return;
    check_result(c, error_of(l, response));
    if (l->api == WIRE_GROUP_RENAME)
        check_rename_id(c, response);
    l->at.wait_until_us = c->now_us + cluster_between(c, 10000, 400000);
    if (++renames->phase < PHASES)
        return;
    renames->phase = PHASE_COMMITS;
    renames->may_begin_again = false;
    (void)snprintf(renames->group, sizeof renames->group, "old-%" PRId64, ++renames->finished_n);
}

/* ---- the workload ---- */

static const char *renames_documents(struct cluster *c)
{
    return quoted(c, "[{'kind':'Topic','name':'" RENAMES_TOPIC "','team':'ops','partitions':1,"
                     "'value':{'format':'bytes'},'replicas':3,'min_insync_replicas':2}]");
}

static void renames_open(struct cluster *c)
{
    (void)c;
    renames = MEM_NEW(struct renames);
    *renames = (struct renames){
        .command.heard = renames_heard, .reader.heard = renames_heard, .group = "old-0"};
}

static bool renames_are_done(struct cluster *c, char *why, size_t size)
{
    (void)snprintf(why, size, "a rename does not end");
    return c->ending && renames->phase == PHASE_COMMITS && renames->finished_n > 0 &&
           !renames->reader.at.asked;
}

static void renames_tick(struct cluster *c)
{
    char why[32];
    struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    if (!line_is_free(c, &renames->command) || !line_is_free(c, &renames->reader) || !n->serving ||
        renames_are_done(c, why, sizeof why))
        return;
    struct wire_find_coordinator_request find = {.key = slice_str(renames->group)};
    const struct view_topic *t = view_topic_by_name(n->broker->view, SLICE_LIT(VIEW_GROUPS_TOPIC));
    if (t)
        send_phase(c, t->partition[group_shard_of(find.key, t->partitions_n)].leader - 1);
    else /* this creates the topic */
        send_by(c, &renames->command, n->at, WIRE_FIND_COORDINATOR, 1, &find);
}

static void renames_close(struct cluster *c)
{
    workload_report(c, "renames: %" PRId64 " finished", renames->finished_n);
    mem_free(renames);
}

const struct workload workload_renames = {
    .option = "--renames",
    .plants = rename_plants,
    .excludes = MODE_BIT(renames) - 1,
    .open = renames_open,
    .documents = renames_documents,
    .topic = RENAMES_TOPIC,
    .tick = renames_tick,
    .is_done = renames_are_done,
    .close = renames_close,
};
