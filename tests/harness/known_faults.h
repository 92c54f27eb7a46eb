/* The known faults of Writ that break an invariant. Each is a line of tests/expected-failures.txt,
 * from which the build generates known_faults.def. */
#ifndef HARNESS_KNOWN_FAULTS_H
#define HARNESS_KNOWN_FAULTS_H

#include "harness/cluster_impl.h"

enum known_fault {
#define KNOWN_FAULT(id, name) FAULT_##id,
#include "known_faults.def"
#undef KNOWN_FAULT
    KNOWN_FAULTS,
};

struct fault_case {
    uint64_t modes;
    const char *report; /* a part of the violation's text */
    /* Plays the faults in place of the random ones. The seed still chooses all delays and what the
     * clients send. NULL: the random faults of these modes often show it. */
    void (*script)(struct cluster *c);
};

/* The script of a fault that has been fixed. found_seeds.txt plays it with --script NAME. */
struct fixed_case {
    const char *name;
    uint64_t modes;
    void (*script)(struct cluster *c);
};
const struct fixed_case *fixed_case_named(const char *name); /* NULL: there is none */

const char *known_fault_name(enum known_fault fault);
enum known_fault known_fault_named(const char *name);              /* KNOWN_FAULTS: there is none */
const struct fault_case *known_fault_case(enum known_fault fault); /* NULL: it has none */

/* Begins a history. `expected` is the fault whose case is played, or KNOWN_FAULTS. `fixed` may be
 * NULL. */
void known_faults_begin(enum known_fault expected, const struct fixed_case *fixed);
/* Every exemption from an invariant goes through this function, once the check has found the
 * invariant violated in the way of this fault. It returns false only in the fault's own case. */
bool known_fault_is_exempt(enum known_fault fault);
uint64_t known_faults_exempted(void); /* a bit for each, in this history */

bool known_fault_is_played(void);
bool known_fault_has_script(void);
/* Plays the script, if there is one, and then ends the time of faults. */
void known_fault_play(struct cluster *c);

/* ---- For scripts ---- */

void script_wait(struct cluster *c, int64_t duration_ms);
/* Returns false if the condition has not become true in time. */
bool script_await(struct cluster *c, bool (*condition)(struct cluster *c));

/* accident.c */
void script_write_after_unnoticed_snapshot(struct cluster *c);
void script_write_after_noticed_snapshot(struct cluster *c);
void script_move_after_snapshot(struct cluster *c);
void script_diverged_successor(struct cluster *c);
void script_diverged_successor_and_holder(struct cluster *c);

/* cluster_scripts.c */
void script_isolate_nodes(struct cluster *c);
void script_delay_end_txn(struct cluster *c);
void script_recover_from_replaced_leader(struct cluster *c);

/* sites_scripts.c */
void script_fail_over_after_compaction(struct cluster *c);
void script_fail_over_after_rewrite(struct cluster *c);
void script_fail_over_when_cut_off(struct cluster *c);
void script_fail_back_early(struct cluster *c);
void script_fail_back_without_mask(struct cluster *a);
void script_abandon_masked_term(struct cluster *c);
void script_lose_leader_after_reset(struct cluster *c);
void script_fail_back_after_cut(struct cluster *c);
void script_resync_tiered_transaction(struct cluster *c);
void script_fail_back_before_sweep(struct cluster *c);
void script_commit_after_failover(struct cluster *c);
void script_delete_during_resync(struct cluster *c);

/* These need the private state of their workloads. */
void script_damage_compacted_start(struct cluster *c);    /* damage.c */
void script_damage_compacted_replicas(struct cluster *c); /* damage.c */
void script_diverge_below_log_start(struct cluster *c);   /* moving.c */
void script_delay_deletions(struct cluster *c);           /* tiered_rewind.c */

#endif
