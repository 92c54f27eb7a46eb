/* A workload is a set of clients of the simulated cluster, with its checks and its planted bugs.
 * To add one, define a `struct workload` and name it in workloads.def. One cluster is played at a
 * time, so a workload may keep its state in a file-scope pointer from `open` to `close`. */
#ifndef HARNESS_WORKLOAD_H
#define HARNESS_WORKLOAD_H

#include "harness/cluster_impl.h"

/* All but `option` and `tick` are optional. */
struct workload {
    const char *option;
    /* Ends with a zeroed row. `--plant` with one of these selects the workload. */
    const struct cluster_plant *plants;
    uint64_t excludes; /* MODE_BIT of what it cannot be played with, beside MODE_losses */
    /* With --standby, this is played in its place, at both sites. Only the first site is asked
     * about the end. */
    const struct workload *in_pair;

    /* Before the nodes start. It may turn faults off in c->options. */
    void (*open)(struct cluster *c);
    void (*configure)(struct cluster *c, struct broker_config *config, struct store_config *store);
    /* A JSON array, in c->arena or static. It is applied until `topic` exists, and `tick` begins
     * when all nodes that serve know that topic. The team `ops` exists. */
    const char *(*documents)(struct cluster *c);
    const char *topic;

    void (*tick)(struct cluster *c);                        /* every 2 to 12 ms */
    void (*stepped)(struct cluster *c, struct sim_node *n); /* after each step of a broker */
    void (*committed)(struct cluster *c);                   /* after each entry of the catalogue */
    void (*killed)(struct cluster *c, struct sim_node *n);
    /* Asked from c->ending on. It must become true within a minute, and stay so. */
    bool (*is_done)(struct cluster *c, char *why, size_t size);
    void (*check_end)(struct cluster *c);
    void (*close)(struct cluster *c); /* the nodes and their connections are gone */
};

#define WORKLOAD(name) extern const struct workload workload_##name;
#include "harness/workloads.def"
#undef WORKLOAD
extern const struct workload *const workloads[WORKLOADS];
extern const struct workload workload_erase_in_pair, workload_masks_in_pair; /* sites_personal.c */

/* Adds a line to the summary of the history. */
void workload_report(struct cluster *c, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Notes that the mode has made a difference in this history, for --all-pairs. */
static inline void workload_took_effect(struct cluster *c, enum cluster_mode mode)
{
    c->result->effective_modes |= UINT64_C(1) << mode;
}

/* Each of these calls all workloads that are played. */
void workloads_open(struct cluster *c);
void workloads_configure(struct cluster *c, struct broker_config *config,
                         struct store_config *store);
void workloads_tick(struct cluster *c);
void workloads_stepped(struct cluster *c, struct sim_node *n);
void workloads_committed(struct cluster *c);
void workloads_killed(struct cluster *c, struct sim_node *n);
bool workloads_are_done(struct cluster *c, char *why, size_t size);
void workloads_check_end(struct cluster *c);
void workloads_close(struct cluster *c);

#endif
