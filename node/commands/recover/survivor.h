/* Reads the state of a data directory without modifying it or contacting its cluster. */
#ifndef RECOVER_SURVIVOR_H
#define RECOVER_SURVIVOR_H

#include "catalogue/limits.h"
#include "commands/recover/temporary_copy.h"
#include "decide/recovery/recover.h"
#include "identity/cluster_file.h"

/* A node that a survivor's catalogue lists and has not removed. */
struct survivor_member {
    int32_t id;
    bool is_voter;
    uint64_t raft_id; /* 0: unknown */
    char peer_address[CATALOGUE_ADDRESS_MAX_BYTES + 1];
};

/* The summary that survivors exchange in a file. It contains no secrets. */
struct survivor {
    char cluster_id[64];
    int32_t id;
    uint64_t raft_id;      /* identifies the data directory */
    uint64_t broker_epoch; /* of the last start that reached a controller */
    uint64_t version;      /* catalogue version; 0: no catalogue */
    uint64_t last_term;
    bool damaged; /* its journal or its catalogue: the node cannot start without a recovery */
    struct recover_replica *replica; /* owned; sorted */
    size_t replicas_n;
    struct survivor_member *member; /* owned; a file of release 0.3.0 has none */
    size_t members_n;
};
void survivor_free(struct survivor *s);
int survivor_save(const struct survivor *s, const char *path, struct err *err);
int survivor_read(struct survivor *s, const char *path, struct err *err);

struct damage_found {
    struct bytes text; /* for the operator, one finding on each line */
    bool journal;      /* it has to be reconstructed */
    bool catalogue_lost, records_lost;
    /* Internal to salvage.c; owned. */
    struct salvaged_name *name;
    struct recover_replica *range;
    size_t names_n, names_cap, ranges_n, ranges_cap;
    struct arena arena;
};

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
    size_t audit_own_bytes; /* the rest is from entries that this command has added */
    bool salvages;
    struct damage_found damage;
};
/* With `salvages`, damage is no failure: what is intact is read, and the rest is described in
 * `damage`. Call remains_close even on failure. */
int remains_open(struct remains **out, const char *data, bool salvages, struct err *err);
/* The same, but the temporary copy has no records other than those of this file. */
struct discarded_name;
int remains_open_discarded(struct remains **out, const char *data,
                           const struct discarded_name *file, struct err *err);
void remains_tell_damage(const struct remains *r); /* on standard error */
void remains_close(struct remains *r);

#endif
