/* The coordinators, for the rest of the broker. */
#ifndef BROKER_COORDINATORS_COORDINATORS_H
#define BROKER_COORDINATORS_COORDINATORS_H

#include "broker/coordinators/groups.h"
#include "broker/partitions/coordinator_hooks.h"
#include "broker/unused.h"

#include <stdint.h>

/* ---- coordinators.c: Creation and timers of the part that holds coordinators, and its interface
 * to partitions. */
extern const struct coordinator_hooks coordinator_hooks;

void coordinators_init(struct broker *b, group_reply_function *deliver);
/* Starts or ends all coordinators, which run only while the site originates records. */
void coordinators_follow_site(struct broker *b);
int64_t coordinators_deadline_ms(const struct broker *b);

/* ---- committed_send.c: The coordinator's side of PEER_CALL_COMMITTED (committed_call.h). */
void committed_send(struct broker *b); /* if it is time */
/* The group's first unprocessed offset; -1: it has none. */
int64_t committed_offset(const struct coordinator *c, struct slice group, struct slice topic,
                         int32_t partition);

/* ---- group_memory.c: The memory of group coordinators, each of which has the limit
 * group-memory. */
struct broker;

uint64_t groups_fullest_bytes(const struct broker *b);

/* ---- positions_serve.c: The coordinator's side of PEER_CALL_POSITIONS (positions_call.h). */
void positions_serve(struct broker *b, struct peer_incoming *in);

/* ---- unused_scan.c: Carries out a struct broker_unused in bounded steps. */
struct broker;

/* Ends with EFFECT_GROUP_DONE for this ID. */
void unused_scan_begin(struct broker *b, uint64_t id, struct broker_unused *request);
void unused_scans_free(struct broker *b); /* does not touch their requests */
/* Deletes anyone's groups without members. Call it again in later steps until it returns true. */
bool unused_delete_all_groups(struct broker *b);

#endif
