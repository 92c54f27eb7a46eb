/* Processes outside the simulated cluster, which may block, such as the commands `writ backup` and
 * `writ restore`. Each has a stack of its own. While one waits, the cluster and the other processes
 * go on, so a history stays deterministic.
 *
 * The linker connects the commands to the simulator: os/clock.h and the random numbers are
 * implemented in sim_process.c, httpclient/stream.h in sim_stream.c, and the stores and files in
 * backups_store.c. */
#ifndef HARNESS_SIM_PROCESS_H
#define HARNESS_SIM_PROCESS_H

#include "harness/cluster_impl.h"

struct cli;

enum { PROCESS_OUTPUT_BYTES = 200 };

struct sim_process {
    struct cluster *c;          /* that it talks to */
    struct backup_store *store; /* that its commands use */
    void (*run)(struct sim_process *p);
    void (*observe)(struct cluster *c); /* optional: at each Kafka request and response */

    const char *command; /* that it is running; NULL: none */
    int calls_left;      /* the command is killed at this call of a node or the store; 0: never */
    bool is_killed;
    char output[PROCESS_OUTPUT_BYTES]; /* the end of what the command has printed */
    struct fiber *fiber;               /* NULL: it does not run */
};

void process_start(struct sim_process *p);
void process_abandon(struct sim_process *p); /* if a violation has ended the history */

/* ---- Only within a process ---- */

struct sim_process *process_self(void);
/* Returns at that time, or earlier after process_wake. */
void process_wait(int64_t until_us);
void process_sleep(int64_t least_us, int64_t most_us);
/* Counts a call that has an effect outside the process. Once that returns false, the command has
 * been killed: each call must fail at once and do nothing, until the command has returned. */
bool process_survives_call(void);
/* Runs a command of `writ` against the nodes of p->c, and returns its exit code, or
 * PROCESS_KILLED. `line` has the words after "writ". */
enum { PROCESS_KILLED = -1 };
int process_command(int (*run)(struct cli *c), const char *line);

/* ---- From anywhere ---- */

void process_wake(struct sim_process *p);
bool process_runs_command(const char *name); /* false outside a process */

/* ---- sim_stream.c ---- */

#define SIM_ADMIN_TOKEN "simulated-admin-token"
/* One Kafka request on a new connection. The response is in the arena; NULL: there was none. */
void *process_kafka_call(int node, struct broker_visitor visitor, int16_t api, int16_t version,
                         const void *request, struct arena *arena);

#endif
