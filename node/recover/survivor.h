/* Reads the state of a data directory without modifying it or contacting its cluster. */
#ifndef RECOVER_SURVIVOR_H
#define RECOVER_SURVIVOR_H

#include "decide/recover.h"
#include "identity/cluster_file.h"
#include "recover/temporary_copy.h"

/* The summary that survivors exchange in a file. It contains no secrets. */
struct survivor {
    char cluster_id[64];
    int32_t id;
    uint64_t raft_id;      /* identifies the data directory */
    uint64_t broker_epoch; /* of the last start that reached a controller */
    uint64_t version;      /* catalogue version; 0: no catalogue */
    uint64_t last_term;
    struct recover_replica *replica; /* owned; sorted */
    size_t replicas_n;
};
void survivor_free(struct survivor *s);
int survivor_save(const struct survivor *s, const char *path, struct err *err);
int survivor_read(struct survivor *s, const char *path, struct err *err);

/* The survivor on this machine. */
struct remains {
    struct shadow shadow;
    struct survivor self;
    struct link_bundle bundle;
    struct catalogue *catalogue;
    const struct view *view; /* before the recovery */
    uint64_t term;           /* Raft term */
    /* The audit records of the entries that were applied here, from number audit_from on. */
    struct bytes audit;
    uint64_t audit_from;
};
/* Call remains_close even on failure. */
int remains_open(struct remains **out, const char *data, struct err *err);
void remains_close(struct remains *r);

#endif
