/* Where a backup lies: a directory, or a bucket of an S3-compatible store. Files are written whole:
 * one is there with all its bytes, or not at all, whenever the program is killed. */
#ifndef BACKUP_LOCATION_H
#define BACKUP_LOCATION_H

#include "base/bytes.h"
#include "base/err.h"

enum { PLACE_GUARDS_MAX = 2 };

struct place {
    /* Replaces what was there. Durable when it returns. */
    int (*put)(struct place *p, const char *name, struct slice data, struct err *err);
    /* Appends to *out. ERR_NOT_FOUND; ERR_LIMIT: more than `most` bytes. */
    int (*get)(struct place *p, const char *name, size_t most, struct bytes *out, struct err *err);
    int (*remove)(struct place *p, const char *name, struct err *err); /* gone already: 0 */
    /* For a writer, before it reads `name`: from now on put fails with ERR_CONFLICT, and remove
     * does nothing, if another process has changed the file since this one last read or wrote it.
     * At most PLACE_GUARDS_MAX names. NULL where a lock keeps other writers out. */
    void (*guard)(struct place *p, const char *name);
    void (*close)(struct place *p);
};

/* "s3://BUCKET/PREFIX", or a directory, which is made if `make` and it is not there. */
int place_open(const char *where, bool make, struct place **out, struct err *err);

int place_open_folder(const char *path, bool make, struct place **out, struct err *err);
/* `where` behind "s3://". Who and where, as the AWS tools take it from the environment. */
int place_open_s3(const char *where, bool writes, struct place **out, struct err *err);

#endif
