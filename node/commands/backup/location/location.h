/* The location of a backup: a directory, or a bucket of an S3-compatible store. It is a blocking
 * adapter over the operations of tier/op.h. Files are written atomically: even if the process is
 * killed, a file is either complete or absent.
 *
 * A bucket that is unavailable is retried for two minutes. A write to a bucket counts only after it
 * has been read back. */
#ifndef BACKUP_LOCATION_H
#define BACKUP_LOCATION_H

#include "base/bytes.h"
#include "base/err.h"

enum { LOCATION_GUARDS_MAX = 2, LOCATION_DIGEST_BYTES = 65 };

typedef void location_visit(void *arg, const char *name);

/* put, remove, list and link begin with location_flush. */
struct location {
    /* Replaces any existing file. The data is durable on return. */
    int (*put)(struct location *p, const char *name, struct slice data, struct err *err);
    /* Appends to *out. ERR_NOT_FOUND; ERR_LIMIT: more than `most` bytes. */
    int (*get)(struct location *p, const char *name, size_t most, struct bytes *out,
               struct err *err);
    int (*remove)(struct location *p, const char *name,
                  struct err *err); /* 0 if it does not exist */
    /* Calls `visit` for each file below the directory, whose name ends in a slash. A bucket may
     * fail with ERR_DENIED or ERR_UNSUPPORTED although everything else works. */
    int (*list)(struct location *p, const char *directory, location_visit *visit, void *arg,
                struct err *err);
    /* For a writer, before it reads `name`: from now on put fails with ERR_CONFLICT, and remove
     * does nothing, if another process has changed the file since this one last read or wrote it.
     * At most LOCATION_GUARDS_MAX names. NULL where a lock keeps other writers out. */
    void (*guard)(struct location *p, const char *name);
    void (*close)(struct location *p);
    /* Gives a file a second, durable name without copying it. Returns false if that is not possible
     * or the name exists. NULL for a bucket. */
    bool (*link)(struct location *p, const char *name, const char *second);
    /* The last read got the status 404 without one of S3's codes, which any web server can send. */
    bool is_absence_doubtful;
};

/* What to append to a message which says that the file of the last read does not exist. */
static inline const char *location_absence_note(const struct location *p)
{
    return p->is_absence_doubtful
               ? ", or a proxy is responding in place of the store: the response "
                 "404 had none of S3's error codes"
               : "";
}

/* ---- Opening ---- */

struct cli;
struct tier_executor;

/* Opens "s3://BUCKET/PREFIX" or a directory. With `make`, a missing directory is created. A bucket
 * is reached as the environment variables of the AWS tools and the options --s3-* of `c` say. `c`
 * may be NULL. */
int location_open(const struct cli *c, const char *where, bool make, struct location **out,
                  struct err *err);
/* For reading. Waits for a backup run that is using the directory. */
int location_open_when_free(const struct cli *c, const char *where, struct location **out,
                            struct err *err);

enum location_kind {
    LOCATION_IN_DIRECTORY, /* the caller keeps other writers out, and the executor can link */
    LOCATION_IN_BUCKET,
};

/* A location on any executor, which it closes in the end. `where` is copied, for messages. */
struct location *location_over(struct tier_executor *e, enum location_kind kind, const char *where,
                               bool writes);

/* ---- Overlapping requests ---- */

/* Like put and remove, but they return once the request is in flight, and block only while too many
 * are. The data is copied, and the name must not be guarded. A failure is returned by a later call,
 * and from then on by every call that writes. A manifest that is written with put therefore never
 * names a file that was not stored. A failed removal is returned only once, because a file that
 * stays harms no manifest. */
int location_put_later(struct location *p, const char *name, struct slice data, struct err *err);
int location_remove_later(struct location *p, const char *name, struct err *err);
/* Waits for all of those requests. */
int location_flush(struct location *p, struct err *err);

void location_digest(struct slice data,
                     char out[LOCATION_DIGEST_BYTES]); /* SHA-256, in hexadecimal */
/* Like get, for a file whose size and digest are known. ERR_CORRUPT: it has other
 * contents, which are appended all the same. */
int location_get_known(struct location *p, const char *name, uint64_t size_bytes,
                       const char *sha256, struct bytes *out, struct err *err);
/* Announces the next file for location_get_known. While the caller follows the announced order, the
 * next files are read ahead, in bounded memory. It may also skip files, or read others. */
void location_expect(struct location *p, const char *name, uint64_t size_bytes);
/* Forgets the files that were announced. */
void location_expect_none(struct location *p);

#endif
