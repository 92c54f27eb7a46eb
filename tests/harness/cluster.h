/* A cluster of three to five brokers in one process, played from a seed: the real broker, log,
 * catalogue, placement and replication on each node, over simulated disks, clocks, connections and
 * links. Raft itself is played elsewhere (raft_sim.h); here it is an ordered log with a leader that
 * needs a majority, hears late and may be deposed without knowing it. The same options give the
 * same history, and so the same hash.
 *
 * Faults: delay, reordering between connections, lost heartbeats, one-way cuts, kills, power cuts
 * that keep only synced bytes, stalls (as by SIGSTOP), clocks that drift, clocks of the day that
 * jump by any amount and are set right, emptied data folders.
 * Checked after every event: docs/internals/invariants.md 1 to 11, 13, 15, 19 to 22, 27 to 31, 36
 * to 39; at the end, when all faults have ended: 18 (every replica identical, everything sent is
 * there) and 29 (groups are stable, each partition has one owner). docs/internals/testing.md.
 */
#ifndef HARNESS_CLUSTER_H
#define HARNESS_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>

enum { CLUSTER_NODES_MAX = 5 };
/* Exit status of a process whose history has broken a rule. Sanitizers exit with 1. */
enum { CLUSTER_EXIT_VIOLATED = 10 };

enum cluster_mode {
#define WORKLOAD(name) MODE_##name,
#include "harness/workloads.def"
#undef WORKLOAD
    WORKLOADS,
    MODE_ladder = WORKLOADS, /* beside the basic clients, a group hands records back */
    MODE_schemas,            /* applications register schemas */
    MODE_damage,             /* stored bytes change */
    MODE_snapshots,          /* a disk is put back to an earlier moment */
    MODE_calls,              /* peer calls are lost, delayed and repeated */
    MODES,
};
#define MODE_BIT(name) (UINT64_C(1) << MODE_##name)

struct cluster_options {
    uint64_t seed;
    unsigned nodes;
    unsigned duration_ms;                                    /* of the time with faults */
    unsigned crash_ms, cut_ms, stall_ms, wipe_ms, revoke_ms; /* mean times between; 0: none */
    unsigned clock_ms;                                       /* likewise: a clock is set, or all */
    unsigned retention_bytes;                                /* of t.data; 0: everything is kept */
    unsigned loss_ppm;                                       /* of heartbeats */
    unsigned drift_ppm; /* clocks run fast or slow by up to this */
    uint64_t modes;     /* of MODE_BIT */
    unsigned plant;     /* number of a planted bug, 0: none; cluster_plants */
    bool trace;         /* every fault and change of leadership on standard error */
};

struct cluster_result {
    bool violated;
    char what[400];
    char report[2048]; /* lines from the workloads */
    uint64_t hash;
    uint64_t effective_modes; /* workload_took_effect */
    uint64_t call_kinds;      /* a bit for each peer_call_kind that was sent to another node */
    uint64_t acked, read, elections, controllers, crashes, power_cuts, cuts, stalls, wipes, revokes,
        jumps;
    uint64_t truncations, commits, starts; /* starts: log starts heard that were higher ones */
    uint64_t calls, call_faults;           /* between nodes */
    uint64_t assignments, late_commits;    /* of members of groups: told; refused */
    uint64_t ids, epochs, refused_probes, deletes; /* of producers */
    uint64_t compactions, recopies;                /* cleaned offsets that rose; that fell */
    uint64_t snapshots, conflicts;                 /* disks put back; asked to choose a replica */
    uint64_t wounds;                               /* times that stored bytes changed */
    uint64_t retried;                              /* read on a ladder */
    uint64_t schemas;                              /* registered */
    int64_t end_ms;                                /* how long it took to become whole again */
};

/* Sensible faults of every kind; they vary with the seed. */
struct cluster_options cluster_defaults(uint64_t seed);
void cluster_run(const struct cluster_options *options, struct cluster_result *result);

/* The bugs that can be planted, one for each rule; NULL at the end. Workloads may have more. */
struct cluster_plant {
    unsigned number;
    const char *rule; /* "KIP-101", ... */
    const char *what;
};
extern const struct cluster_plant cluster_plants[];
bool cluster_plant_is_of_ladder(unsigned number); /* only a history with one can find it */

#endif
