/* Requests of the share group "s" in one line, for tests over struct world. */
#ifndef TEST_SHARE_CLIENT_H
#define TEST_SHARE_CLIENT_H

#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define GROUP SLICE_LIT("s")

static enum access_resource denied; /* while `denies`, nothing is permitted on these */
static bool denies;

static inline bool decide(const struct access_question *q)
{
    return !denies || q->need.resource != denied;
}

static inline void deny(enum access_resource resource)
{
    denies = true;
    denied = resource;
}

/* It has the topic "t" with two partitions, and a coordinator. */
static inline struct world *open_share_world(uint64_t *c)
{
    denies = false;
    struct world *w = world_new(&(struct world_options){.seed = 1,
                                                        .governance_off = true,

                                                        .groups_partitions = 1,
                                                        .access = decide});
    struct wire_find_coordinator_request req = wire_find_coordinator_request_default;
    *c = world_connect(w);
    client_create_topic(w, *c, "t", 2);
    req.key = GROUP;
    world_call(w, *c, WIRE_FIND_COORDINATOR, 3, &req);
    world_run_ms(w, 100);
    return w;
}

/* A NULL value deletes the setting. */
static inline int16_t configure(struct world *w, uint64_t c, const char *name, const char *value)
{
    struct wire_incremental_alter_configs_request_config config = {
        .name = slice_str(name), .config_operation = !value, .value = slice_str(value)};
    struct wire_incremental_alter_configs_request_resource resource = {
        .resource_type = 32, .resource_name = GROUP, .configs = &config, .configs_n = 1};
    struct wire_incremental_alter_configs_request req = {.resources = &resource, .resources_n = 1};
    const struct wire_incremental_alter_configs_response *r =
        world_call(w, c, WIRE_INCREMENTAL_ALTER_CONFIGS, 1, &req);
    return r->responses[0].error_code;
}

/* A NULL topic leaves the subscription unchanged. */
static inline const struct wire_share_group_heartbeat_response *
beat(struct world *w, uint64_t c, const char *member, int32_t epoch, const char *topic)
{
    struct slice name = slice_str(topic);
    struct wire_share_group_heartbeat_request req = {.group_id = GROUP,
                                                     .member_id = slice_str(member),
                                                     .member_epoch = epoch,
                                                     .subscribed_topic_names = &name,
                                                     .subscribed_topic_names_n = topic ? 1 : -1};
    return world_call(w, c, WIRE_SHARE_GROUP_HEARTBEAT, 1, &req);
}

static inline const struct wire_share_group_describe_response_group *describe(struct world *w,
                                                                              uint64_t c)
{
    struct slice id[2] = {GROUP, GROUP};
    struct wire_share_group_describe_request req = {id, 2, true};
    const struct wire_share_group_describe_response *r =
        world_call(w, c, WIRE_SHARE_GROUP_DESCRIBE, 1, &req);
    assert_int_equal(r->groups_n, 1);
    return r->groups;
}

static inline int16_t delete_group(struct world *w, uint64_t c)
{
    struct slice id = GROUP;
    struct wire_delete_groups_request req = {&id, 1};
    const struct wire_delete_groups_response *r = world_call(w, c, WIRE_DELETE_GROUPS, 2, &req);
    return r->results[0].error_code;
}

static inline uint64_t restart_node(struct world *w)
{
    world_crash(w);
    assert_int_equal(world_start(w, NULL), 0);
    world_run_ms(w, 500);
    return world_connect(w);
}

#endif
