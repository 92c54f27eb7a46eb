/* Signed requests to one bucket of an S3-compatible store, retried while the store is
 * unavailable. */
#ifndef BACKUP_S3_H
#define BACKUP_S3_H

#include "base/arena.h"
#include "httpclient/https.h"

enum { S3_NAME_BYTES = 1100, S3_PATH_BYTES = 2200 };

struct s3 {
    struct https *https;
    struct outgoing_s3 credentials; /* from the environment */
    struct arena arena;             /* owns their strings */
    bool away;                      /* retries ran out; try the next request only once */
    char name[S3_NAME_BYTES];       /* "bucket/prefix", for messages */
    char before[S3_PATH_BYTES];     /* what precedes each object's name in the path */
    int status;                     /* of the last response; 0: there was none */
    char code[64];                  /* its <Code>, if it was an error */
};

struct s3_request {
    const char *method, *name;
    struct slice body;
    const char *condition; /* a header without CRLF, such as "If-Match: ..."; or NULL */
    size_t most;           /* maximum response size in bytes */
};

/* `where` is the part after "s3://". May fail with ERR_INVALID; call s3_close even then. */
int s3_open(struct s3 *s, const char *where, struct err *err);
void s3_close(struct s3 *s);
/* Errors: ERR_NOT_FOUND if there is no such object, ERR_CONFLICT if the condition does not hold,
 * ERR_UNSUPPORTED if the store does not implement the request, ERR_DENIED for any other
 * rejection, and ERR_UNAVAILABLE if the store was unavailable for two minutes. The request may
 * have been executed more than once. */
int s3_call(struct s3 *s, const struct s3_request *r, struct bytes *response, struct err *err);

#endif
