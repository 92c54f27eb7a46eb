/* The links that this node runs. */
#ifndef MIRROR_RUNNING_H
#define MIRROR_RUNNING_H

#include "mirror/copy/copier.h"
#include "mirror/jobs.h"

enum { MIRROR_JOBS = 7 };

struct running_link {
    struct link_run run;
    struct copier *copier;           /* NULL until the source's cluster ID is pinned */
    struct job *erasures, *progress; /* NULL unless this node supervises at a primary */
    struct job *deposed_erasures;    /* likewise at a deposed site */
    struct job *job[MIRROR_JOBS];    /* NULL unless this node supervises */
    struct job *poll, *steps;        /* of a link between sites: site_jobs.h */
    struct job *compare;             /* NULL unless this node supervises a link between sites */
    struct job *backups;             /* likewise */
    struct job *lease;               /* NULL unless the site is a standby */
    struct job *checkpoint;          /* NULL unless this node supervises at a standby */
    struct job *waiting;             /* the one of `job` that waiting_producers.h describes */
    struct offsets_progress offsets;
    LIST_ENTRY(running_link) list;
};

/* NULL during a restore, a shutdown and an offline command. */
struct running_link *mirror_find(struct gateway *g, struct slice name);

#endif
