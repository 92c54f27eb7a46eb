/* Executes the operations of tier/op.h on a directory or an S3-compatible bucket. Each is tried
 * once, ends in bounded time and has passed tier_op_verify when it returns. Threads start on first
 * use. Except for tierstore_stop and tierstore_free, any thread may call these functions. */
#ifndef TIERSTORE_TIERSTORE_H
#define TIERSTORE_TIERSTORE_H

#include "base/bytes.h"
#include "base/err.h"
#include "tier/op.h"

/* The strings are borrowed during the call. NULL and "" mean that a value is not set. */
struct tierstore_config {
    const char *location;                             /* "s3://BUCKET/PREFIX", or a directory */
    const char *credentials_file, *endpoint, *region; /* of a bucket; else from the environment */
    const char *credentials_command;                  /* see s3/command.c */
    const char *encryption, *addressing;              /* see s3/encryption.h and s3/address.h */
    const char *data;                                 /* the node's data directory */
    uint64_t rate_bytes; /* per second in each direction; 0: unlimited */
    int32_t node_id;     /* identifies this node's temporary files */
    unsigned cores;
    bool read_only; /* PUT and DELETE fail with TIER_DENIED */
    int stall_ms;   /* 0: TIERSTORE_STALL_MS */

    /* The store is a backup's location. It then accepts any name, has no deadline for a file
     * system, keeps its files private and writes nothing to the log. */
    bool for_backup;
    int directory_fd; /* of a backup's directory; the store closes it */
    /* Root writes to that directory as the owner of this file, whose job could not read root's
     * files. The string must outlive the store. */
    const char *owner_file;
};

/* Validates the settings without I/O. Except for a backup, the message of ERR_INVALID begins with
 * a setting's name. */
int tierstore_check(const struct tierstore_config *config, struct err *err);
/* Appends a line for each problem with the directory or the credentials of valid settings. It reads
 * files, so it may block, but it sends no request. */
void tierstore_warnings(const struct tierstore_config *config, struct bytes *out);

struct tierstore;

/* Fails only as tierstore_check does, and does not touch the store. */
int tierstore_new(struct tierstore **out, const struct tierstore_config *config, struct err *err);

/* Takes the operation and passes it to `done`, once. That happens on the store's thread, or within
 * this call if the store has stopped. `done` must not block or call the store. */
typedef void tierstore_done(void *arg, struct tier_op *op);
void tierstore_submit(struct tierstore *s, struct tier_op *op, tierstore_done *done, void *arg);
/* Blocks until *op has its result. */
void tierstore_execute(struct tierstore *s, struct tier_op *op);

/* Fails all operations and ends the threads. It leaves behind those that hang. */
void tierstore_stop(struct tierstore *s);
void tierstore_free(struct tierstore *s); /* stops it first; NULL is allowed */

#endif
