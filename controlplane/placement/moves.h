/* The parts of the controller's interface that concern moves: what it learns from the nodes, and
 * what it tells about the moves in progress. */
#ifndef PLACEMENT_MOVES_H
#define PLACEMENT_MOVES_H

#include "placement/controller.h"
#include "placement/layout.h"
#include "placement/voters.h"

/* Should the node be asked for a usage report now? *cursor belongs in the request. */
bool controller_wants_usage(const struct controller *c, int32_t node, int64_t now_ms,
                            uint64_t *cursor);
/* Takes an encoded report (usage.h). A malformed one is ignored. */
void controller_take_usage(struct controller *c, int32_t node, struct slice report, int64_t now_ms);
/* The process that served with this broker epoch has announced an orderly stop. */
void controller_expect_restart(struct controller *c, int32_t node, uint64_t broker_epoch);
/* Sets is_settled and is_dead of the node facts->id. */
void controller_judge_voter(const struct controller *c, struct voter_facts *facts);

enum { CONTROLLER_MOVES_LISTED_MAX = 100 };

/* A reassignment in progress. Its pointers are valid until the controller gets another view. */
struct controller_move {
    struct slice topic;
    int32_t partition;
    const struct view_partition *state;
    enum move_reason reason;
    int64_t total_bytes, copied_bytes; /* -1: unknown */
    int64_t remaining_ms;              /* -1: unknown */
};
/* Lists up to `cap` of them, and returns how many it has listed. */
size_t controller_moves(const struct controller *c, struct controller_move *out, size_t cap);
const char *move_reason_name(enum move_reason reason); /* one word */
const char *move_reason_text(enum move_reason reason); /* a phrase for people */

#endif
