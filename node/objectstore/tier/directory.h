/* A store in a directory. The calls block, and any number of threads may make them at once. */
#ifndef TIERSTORE_DIRECTORY_H
#define TIERSTORE_DIRECTORY_H

#include "objectstore/tier/progress.h"
#include "tier/op.h"

struct directory {
    char *path, *data; /* the store, and the node's data directory */
    int32_t node_id;
    int backup_fd;              /* a backup's directory, which is locked; -1 for a tier */
    const char *owner_file;     /* see tierstore_config */
    uint64_t run_id;            /* random; tells this process's temporary files from earlier ones */
    _Atomic uint64_t files;     /* temporary files so far */
    _Atomic uint64_t identity;  /* of the store's directory when it was last used; 0: not yet */
    _Atomic int64_t cleaned_ms; /* the last search for stale temporary files; 0: none */
};

void directory_execute(struct directory *d, struct tier_op *op, struct progress *p);

#endif
