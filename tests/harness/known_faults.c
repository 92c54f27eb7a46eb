#include "harness/known_faults.h"
#include "harness/plant_scripts.h"

enum { AWAIT_MAX_MS = 10000 };

_Static_assert(KNOWN_FAULTS <= 64, "known_faults_exempted has a bit for each");

static const char *const names[KNOWN_FAULTS] = {
#define KNOWN_FAULT(id, name) name,
#include "known_faults.def"
#undef KNOWN_FAULT
};

static const struct fault_case cases[KNOWN_FAULTS] = {
    [FAULT_replaced_queue_leader] = {MODE_BIT(share), "after its end was confirmed",
                                     script_isolate_nodes},
    [FAULT_snapshot_loss_unrecorded] = {MODE_BIT(losses), "history does not say so", NULL},
    [FAULT_repair_of_compacted] = {MODE_BIT(compact) | MODE_BIT(damage), "cannot be read",
                                   script_damage_compacted_replicas},
};

static const struct fixed_case fixed_cases[] = {
    {"delay-deletions", MODE_BIT(tier), script_delay_deletions},
    {"recover-from-replaced-leader", MODE_BIT(backup), script_recover_from_replaced_leader},
    {"abandon-masked-term", MODE_BIT(standby) | MODE_BIT(masks), script_abandon_masked_term},
    {"fail-back-without-mask", MODE_BIT(standby) | MODE_BIT(masks), script_fail_back_without_mask},
    {"fail-over-when-cut-off", MODE_BIT(standby), script_fail_over_when_cut_off},
    {"diverge-below-log-start", MODE_BIT(link), script_diverge_below_log_start},
    {"commit-after-failover", MODE_BIT(standby), script_commit_after_failover},
    {"isolate-index-leader", MODE_BIT(uploads), script_isolate_nodes},
    {"isolate-coordinators", MODE_BIT(basic), script_isolate_nodes},
    {"delay-end-txn", MODE_BIT(exact), script_delay_end_txn},
    {"damage-compacted-start", MODE_BIT(compact) | MODE_BIT(damage), script_damage_compacted_start},
    {"delete-during-resync", MODE_BIT(standby), script_delete_during_resync},
    {"move-after-snapshot", MODE_BIT(losses), script_move_after_snapshot},
    {"diverged-successor", MODE_BIT(losses), script_diverged_successor},
    {"diverged-successor-and-holder", MODE_BIT(losses), script_diverged_successor_and_holder},
    {"write-after-unnoticed-snapshot", MODE_BIT(losses), script_write_after_unnoticed_snapshot},
    {"write-after-noticed-snapshot", MODE_BIT(losses), script_write_after_noticed_snapshot},
    {"lose-leader-after-reset", MODE_BIT(standby) | MODE_BIT(tier), script_lose_leader_after_reset},
    {"fail-back-after-cut", MODE_BIT(standby) | MODE_BIT(tier), script_fail_back_after_cut},
    {"fail-back-before-sweep", MODE_BIT(standby) | MODE_BIT(tier), script_fail_back_before_sweep},
    {"resync-tiered-transaction", MODE_BIT(standby) | MODE_BIT(tier),
     script_resync_tiered_transaction},
    {"fail-back-early", MODE_BIT(standby), script_fail_back_early},
    {"fail-over-after-rewrite", MODE_BIT(standby), script_fail_over_after_rewrite},
    {"fail-over-after-compaction", MODE_BIT(standby), script_fail_over_after_compaction},
};

/* One history is played at a time. */
static void (*script)(struct cluster *c);
static enum known_fault played = KNOWN_FAULTS;
static uint64_t exempted;

const char *known_fault_name(enum known_fault fault)
{
    return names[fault];
}

enum known_fault known_fault_named(const char *name)
{
    int fault = 0;
    while (fault < KNOWN_FAULTS && strcmp(names[fault], name) != 0)
        fault++;
    return (enum known_fault)fault;
}

const struct fault_case *known_fault_case(enum known_fault fault)
{
    return fault < KNOWN_FAULTS && cases[fault].report ? &cases[fault] : NULL;
}

const struct fixed_case *fixed_case_named(const char *name)
{
    for (size_t i = 0; i < sizeof fixed_cases / sizeof *fixed_cases; i++)
        if (strcmp(fixed_cases[i].name, name) == 0)
            return &fixed_cases[i];
    return plant_script_named(name);
}

void known_faults_begin(enum known_fault expected, const struct fixed_case *fixed)
{
    script = expected != KNOWN_FAULTS ? cases[expected].script : fixed ? fixed->script : NULL;
    played = expected;
    exempted = 0;
}

bool known_fault_is_exempt(enum known_fault fault)
{
    exempted |= (uint64_t)(fault != played) << fault;
    return fault != played;
}

uint64_t known_faults_exempted(void)
{
    return exempted;
}

bool known_fault_is_played(void)
{
    return played != KNOWN_FAULTS;
}

bool known_fault_has_script(void)
{
    return script != NULL;
}

void known_fault_play(struct cluster *c)
{
    if (!known_fault_has_script())
        return;
    struct cluster_options *o = &c->options;
    o->crash_ms = o->cut_ms = o->stall_ms = o->wipe_ms = o->clock_ms = 0;
    c->faults_end_us = INT64_MAX;
    script(c);
    c->faults_end_us = c->now_us;
}

void script_wait(struct cluster *c, int64_t duration_ms)
{
    cluster_until(c, c->now_us + duration_ms * 1000);
}

bool script_await(struct cluster *c, bool (*condition)(struct cluster *c))
{
    for (int waited_ms = 0; waited_ms < AWAIT_MAX_MS && !c->result->violated; waited_ms++) {
        if (condition(c))
            return true;
        script_wait(c, 1);
    }
    cluster_trace(c, "script: a condition does not become true");
    return false;
}
