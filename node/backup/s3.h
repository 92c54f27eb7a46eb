/* Signed requests to one bucket of an S3-compatible store, repeated while the store is away. */
#ifndef BACKUP_S3_H
#define BACKUP_S3_H

#include "base/arena.h"
#include "httpclient/https.h"

enum { S3_NAME_BYTES = 1100, S3_PATH_BYTES = 2200 };

struct s3 {
    struct https *https;
    const char *access_key, *secret_key, *session_token, *region; /* from the environment */
    struct arena arena;                                           /* owns them */
    bool away;                  /* the last request was given up, so the next is tried only once */
    char name[S3_NAME_BYTES];   /* "bucket/prefix", for messages */
    char before[S3_PATH_BYTES]; /* what precedes each object's name in the path */
    int status;                 /* of the last response; 0: there was none */
    char code[64];              /* its <Code>, if it was an error */
};

struct s3_request {
    const char *method, *name;
    struct slice body;
    const char *condition; /* a header line without its end, such as "If-Match: ..."; or NULL */
    size_t most;           /* bytes of the response */
};

/* `where` is what follows "s3://". ERR_INVALID. Call s3_close in any case. */
int s3_open(struct s3 *s, const char *where, struct err *err);
void s3_close(struct s3 *s);
/* ERR_NOT_FOUND: no such object; ERR_CONFLICT: the condition does not hold; ERR_UNSUPPORTED: the
 * store does not implement the request; ERR_DENIED: any other rejection; ERR_UNAVAILABLE: the store
 * was away for two minutes. The request may have been carried out more than once. */
int s3_call(struct s3 *s, const struct s3_request *r, struct bytes *response, struct err *err);

#endif
