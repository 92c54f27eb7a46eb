/* Histories of one group whose members speak the new protocol, the classic one, or now this and
 * then that. Clients crash, stall, lose answers and want something else; topics come, grow and go;
 * the log stalls, is rewritten, and ends anywhere when the coordinator changes.
 *
 * At every moment no two members believe that they own one partition (invariant 28), and nobody
 * commits for one that has had another owner since; when the faults have ended, all is owned once
 * by who wants it (29). What fails ends the process. */
#ifndef TESTS_GROUP_MODERN_WORLD_H
#define TESTS_GROUP_MODERN_WORLD_H

#include "base/slice.h"

struct modern_counts {
    uint64_t taken, late_commits, upgrades, downgrades, failovers, rewrites, fenced;
};

/* What happens is chosen by the bytes as far as they go; without any, by the seed. Counts are
 * added. */
void modern_world_run(uint64_t seed, struct slice choices, struct modern_counts *counts);

#endif
