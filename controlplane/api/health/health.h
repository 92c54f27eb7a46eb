/* Decides the health of partitions, topics and the cluster, for the console and writ status.
 * Without a majority the catalogue cannot record that a node is down, so every decision also takes
 * into account which nodes have just responded. */
#ifndef API_HEALTH_H
#define API_HEALTH_H

#include "api/health/paths.h"
#include "api/internal.h"
#include "flows/health.h"

/* The outcome of any api_gather_all. It borrows the view and the parts. */
struct health_reach {
    const struct view *view;
    const struct api_part *part;
    size_t parts_n;
    bool *disk_full; /* for each part; all false until the caller sets them */
    bool has_majority;
    const struct paths *paths; /* NULL until health_read_paths */
    int32_t controller;        /* that works beyond a broken path; -1: none */
};
struct health_reach health_reach(const struct api_ctx *x, const struct api_part *part, size_t n);
/* Sets disk_full from parts that are a status or a list of offsets. */
void health_read_disks(struct health_reach *r);
/* Takes broken paths into account, from a status for each part (empty if it is missing). A node
 * beyond such a path then counts as responding. */
void health_read_paths(struct health_reach *r, const struct json_doc *status, struct arena *a);
bool health_is_cut(const struct health_reach *r, int32_t node);
bool health_responds(const struct health_reach *r, int32_t node);

/* HEALTH_CRITICAL means that writes with acks=all fail, and possibly reads. */
struct health health_of_partition(const struct health_reach *r, const struct view_topic *t,
                                  int32_t index);
/* That of its worst partition. */
struct health health_of_topic(const struct health_reach *r, const struct view_topic *t);
/* Writes the members "health" and "replica_health". */
void health_put_partition(struct json_writer *w, const struct health_reach *r,
                          const struct view_topic *t, int32_t index);

/* health_cluster.c: writes the member "health" for the other members of /v1/status. */
void health_put_cluster(struct api_ctx *x, struct json_writer *w, const struct health_reach *r,
                        struct slice status);

#endif
