/* The workload --backup, and its backup job. */
#include "harness/backups.h"

#include "cli/internal.h"

#include <stdio.h>

enum {
    JOB_RUNS_MAX = 100,
    JOB_POLL_US = 100000,
    JOB_PAUSE_MOST_US = 2500000,
    KILL_ONE_IN = 4,
    KILL_CALLS_MOST = 500,
    REPAIR_ONE_IN = 8,
    MOVE_LOCATION_ONE_IN = 4,
    DISASTER_FIRST_US = 3000000,
};

struct backups *backups;

const char *backups_location(int number)
{
    return arena_printf(&backups->arena, "job-%d", number);
}

const char *backups_first_in(const char *location)
{
    return arena_printf(&backups->arena, "%s/successor-0", location);
}

struct site_status backups_site(const struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    struct site_status status = v->site.status;
    view_unref(v);
    return status;
}

struct cluster *backups_primary(void)
{
    struct cluster *a = backups->first, *b = a->other;
    return b && backups_site(b).role == SITE_PRIMARY &&
                   (backups_site(a).role != SITE_PRIMARY ||
                    backups_site(b).term > backups_site(a).term)
               ? b
               : a;
}

void backups_perhaps_kill(struct sim_process *p)
{
    if (p->c->now_us < p->c->faults_end_us && cluster_random(p->c, KILL_ONE_IN) == 0)
        p->calls_left = (int)cluster_between(p->c, 1, KILL_CALLS_MOST);
}

/* ---- The job ---- */

/* After the faults, only the last run is of interest. */
static void pause_job(struct cluster *c)
{
    int64_t until_us = c->now_us + cluster_between(c, 0, JOB_PAUSE_MOST_US);
    do
        process_sleep(JOB_POLL_US, JOB_POLL_US);
    while (!backups->wants_last_run && (c->now_us < until_us || c->ending));
}

/* A run that is refused asks for a new location, which the operator is slow to provide. */
static void run_job(struct sim_process *p)
{
    for (int i = 0; i < JOB_RUNS_MAX; i++) {
        pause_job(backups->first);
        bool is_last = backups->wants_last_run;
        p->c = backups->follows_primary || is_last ? backups_primary() : backups->first;
        backups->location += is_last && cluster_random(p->c, 2); /* a new week begins */
        backups_perhaps_kill(p);
        int exit = backups_run_job(backups_location(backups->location),
                                   cluster_random(p->c, REPAIR_ONE_IN) == 0 ? " --repair" : "");
        if (is_last && exit == CLI_DONE) {
            backups->last_site = p->c->site;
            backups_find_hidden(&backups->hidden);
            return;
        }
        if (exit == CLI_REFUSED && (is_last || cluster_random(p->c, MOVE_LOCATION_ONE_IN) == 0))
            backups->location++;
    }
    cluster_violation(p->c, "no run of the backup job succeeds: %s", p->output);
}

/* ---- The workload ---- */

static void observe_job(struct cluster *c)
{
    backups_note_starts(c);
    for (size_t i = 0; i < backups->topics_n; i++)
        if (!backups_topic(c, backups->topic[i].name))
            backups->topic[i].absent_us = c->now_us;
}

static void backups_open(struct cluster *c)
{
    backups = MEM_NEW(struct backups);
    arena_init(&backups->arena, 0);
    backups->first = c;
    backups->location = 1;
    backups->follows_primary = cluster_random(c, 3) > 0;
    backups->disaster_us = cluster_between(c, c->now_us + DISASTER_FIRST_US, c->faults_end_us);
    backups->job = (struct sim_process){
        .c = c, .store = &backups->store, .run = run_job, .observe = observe_job};
    backups->restorer = (struct sim_process){
        .c = c, .store = &backups->store, .run = backups_restore_deleted_topic};
}

static void start_processes(struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    backups->has_started = v->level == VIEW_LEVEL_LAST;
    view_unref(v);
    if (!backups->has_started)
        return;
    process_start(&backups->job);
    /* With --losses, a topic may lose its records again while they are being checked. */
    if (!c->losses)
        process_start(&backups->restorer);
}

static void backups_tick(struct cluster *c)
{
    if (!backups->has_started) {
        start_processes(c);
        return;
    }
    backups_note_erasures(c);
    if (c->other)
        backups_note_erasures(c->other);
    backup_store_faults_tick(c, &backups->store);
    if (!backups->disaster && c->now_us >= backups->disaster_us &&
        backups_site(backups_primary()).role == SITE_PRIMARY)
        backups->disaster = disaster_strike(backups_primary());
}

/* This is asked when the other workloads are done, so the last run finds a cluster at rest. */
static bool backups_are_done(struct cluster *c, char *why, size_t size)
{
    const struct sim_process *p = backups->restorer.fiber ? &backups->restorer : &backups->job;
    if (!backups->wants_last_run && backups->has_started && !backups->restorer.fiber) {
        backups->wants_last_run = true;
        backups->first->last_stage_us = c->now_us;
    }
    (void)snprintf(why, size, "%s does not succeed: %.150s",
                   p == &backups->job ? "writ backup" : "writ restore", p->output);
    return backups->has_started && !p->fiber;
}

static void backups_check_end(struct cluster *c)
{
    struct cluster *last = c->site == backups->last_site ? c : c->other;
    int earlier = (int)cluster_between(c, backups->location > 1, backups->location - 1);
    backups_restore_into_empty(last, backups->location);
    if (earlier > 0 && !c->result->violated)
        backups_restore_into_empty(last, earlier);
    if (backups->disaster && !c->result->violated)
        disaster_recover(c, backups->disaster);
}

static void backups_close(struct cluster *c)
{
    const struct backup_store *s = &backups->store;
    workload_report(c,
                    "backup: runs %u (complete %u, killed %u) to %d locations; the store has "
                    "dropped %u of %u requests, and gone back %u times",
                    backups->runs, backups->complete, backups->killed, backups->location,
                    s->dropped, s->operations, s->rollbacks);
    workload_report(c,
                    "restore: deleted topics %u, records %zu, of which hidden %zu; records after a "
                    "recovery %zu",
                    backups->topics_restored, backups->restored, backups->hidden.from[0].n,
                    backups->recovered);
    if (backups->restored > 0)
        workload_took_effect(c, MODE_backup);
    process_abandon(&backups->job);
    process_abandon(&backups->restorer);
    for (int i = 0; i < STRANGERS; i++)
        records_free(&backups->hidden.from[i]);
    disaster_free(backups->disaster);
    backup_store_free(&backups->store);
    mem_free(backups->erased);
    arena_free(&backups->arena);
    mem_free(backups);
    backups = NULL;
}

const struct workload workload_backup = {
    .option = "--backup",
    .plants = backups_plants,
    .open = backups_open,
    .tick = backups_tick,
    .is_done = backups_are_done,
    .check_end = backups_check_end,
    .close = backups_close,
};
