/* The location of a backup: a directory, or a bucket of an S3-compatible store. Files are
 * written atomically: even if the process is killed, a file is either complete or absent. */
#ifndef BACKUP_LOCATION_H
#define BACKUP_LOCATION_H

#include "base/bytes.h"
#include "base/err.h"

enum { PLACE_GUARDS_MAX = 2 };

typedef void place_visit(void *arg, const char *name);

struct place {
    /* Replaces any existing file. The data is durable on return. */
    int (*put)(struct place *p, const char *name, struct slice data, struct err *err);
    /* Appends to *out. ERR_NOT_FOUND; ERR_LIMIT: more than `most` bytes. */
    int (*get)(struct place *p, const char *name, size_t most, struct bytes *out, struct err *err);
    int (*remove)(struct place *p, const char *name, struct err *err); /* 0 if it does not exist */
    /* Calls `visit` for each file below the directory, whose name ends in a slash. A bucket may
     * fail with ERR_DENIED or ERR_UNSUPPORTED although everything else works. */
    int (*list)(struct place *p, const char *directory, place_visit *visit, void *arg,
                struct err *err);
    /* For a writer, before it reads `name`: from now on put fails with ERR_CONFLICT, and remove
     * does nothing, if another process has changed the file since this one last read or wrote it.
     * At most PLACE_GUARDS_MAX names. NULL where a lock keeps other writers out. */
    void (*guard)(struct place *p, const char *name);
    void (*close)(struct place *p);
    /* Gives a file a second, durable name without copying it. Returns false if that is not possible
     * or the name exists. NULL for a bucket. */
    bool (*link)(struct place *p, const char *name, const char *second);
};

/* Opens "s3://BUCKET/PREFIX" or a directory. With `make`, a missing directory is created. */
int place_open(const char *where, bool make, struct place **out, struct err *err);
/* For reading. Waits for a backup run that is using the directory. */
int place_open_when_free(const char *where, struct place **out, struct err *err);

int place_open_folder(const char *path, bool make, struct place **out, struct err *err);
/* `where` is the part after "s3://". The credentials and the endpoint come from the same
 * environment variables as for the AWS tools. */
int place_open_s3(const char *where, bool writes, struct place **out, struct err *err);

#endif
