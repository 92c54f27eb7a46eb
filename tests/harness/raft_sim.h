/* A cluster of up to five Raft nodes in one process, played from a seed: libraft, the guard, the
 * store over folders in memory, a network of two lanes that carries raft/wire.h's bytes, and a
 * clock. An operator adds and removes members and wipes nodes, which come back under a new id. The
 * same options give the same history, and so the same hash. It checks while it runs:
 *
 *   - at each index all nodes apply the same entry (docs/internals/invariants.md, 31), and nothing
 * that was acknowledged is missing from it;
 *   - at each index all nodes commit an entry of the same term, and each elected leader has all
 *     that was committed in earlier terms;
 *   - a restored snapshot is the state that full replay gives (33);
 *   - at most one leader in a term; a proposal is made only after the barrier of its term (32);
 *   - a node that restarts after a crash opens its folder, and finds its term, vote and what it had
 *     acknowledged;
 *   - a node gives one vote in a term, and sends to somebody;
 *   - when all faults end, a leader comes, all nodes are (again) voters and reach the same state.
 *
 * libraft's heap is replaced while a history runs, so that crashed nodes leave nothing behind. */
#ifndef HARNESS_RAFT_SIM_H
#define HARNESS_RAFT_SIM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct raft_sim_options {
    uint64_t seed;
    unsigned nodes;
    unsigned duration_ms;  /* of the time with faults */
    uint32_t guard_off;    /* bits of enum raft_guard_rule */
    unsigned crash_ms;     /* mean time between crashes; 0: none */
    unsigned back_ms;      /* until a crashed node comes back, at most */
    bool hunt_leaders;     /* cuts and crashes look for a leader that has just proposed */
    unsigned partition_ms; /* mean time between changes of the network; 0: none */
    unsigned loss_ppm, duplicate_ppm, reorder_ppm;
    unsigned delay_ppm;      /* of messages: 100 to 1500 ms more */
    unsigned stall_ppm;      /* of disk operations: 50 to 1500 ms */
    unsigned hang_ppm;       /* of disk operations: never come back */
    unsigned write_error_ms; /* mean time between failing writes; 0: none */
    unsigned pause_ms;       /* mean time between pauses of one process, 50 to 1500 ms; 0: none */
    unsigned standstill_ms;  /* the same of all processes at once, 400 to 900 ms; 0: none */
    bool roles;              /* voters become standbys and back; the product does not do that */
    unsigned first_voters;   /* with members: the others start dormant; 0: all are voters */
    bool members;            /* nodes are added, removed and wiped */
    unsigned transfers;      /* one in so many chances; 0: none */
    unsigned client_ms;      /* between proposals, at most */
    bool no_pre_vote;
    bool send_fails; /* send() says at once that there is no way */
    unsigned hints;  /* one in so many chances: a node is told, right or wrong, that its leader
                      * has ended; 0: none */
    bool slow_bulk;  /* snapshots take up to seconds */
    unsigned snapshot_entries, trailing_entries;
    unsigned large_entry_bytes; /* of one proposal in eight; 0: none */
    bool odd_entries;           /* lengths that are no multiple of 8 */
    bool calm_leader;           /* without a crash the first leader must stay */
    bool quiet_end_unchecked;   /* for histories that are expected to break */
};

struct raft_sim_result {
    bool violated;
    char what[240];
    uint64_t hash;
    uint64_t acknowledged, applied, elections, crashes, restarts_refused, role_changes;
    uint64_t snapshots_installed, config_restarts, sends_to_nobody;
    uint64_t added, removed, wiped, pauses;
    uint64_t failovers, failover_ms; /* a leader crashed: until the next was ready, together */
    uint64_t guard_hits[24];
};

/* Sensible faults of every kind. */
struct raft_sim_options raft_sim_defaults(uint64_t seed, unsigned nodes);

/* Options as text, "key=value", as raft_sim_main takes them. False: no such key. */
bool raft_sim_set(struct raft_sim_options *o, const char *text);
/* The command that plays this history again. */
void raft_sim_replay(const struct raft_sim_options *o, char *out, size_t cap);

void raft_sim_run(const struct raft_sim_options *options, struct raft_sim_result *result);

#endif
