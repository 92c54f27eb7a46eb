/* Signed requests to one bucket of an S3-compatible store, retried while the store is
 * unavailable. */
#ifndef BACKUP_S3_H
#define BACKUP_S3_H

#include "httpclient/https.h"
#include "objectstore/s3/address.h"
#include "objectstore/s3/credentials.h"
#include "objectstore/s3/response.h"

struct s3 {
    struct https *https;
    struct s3_address address;
    struct s3_credentials credentials;
    struct outgoing_s3 signing; /* borrows from both */
    bool away;                  /* retries ran out; try the next request only once */
    struct s3_error error;      /* of the last response; status 0: there was none */
};

struct s3_request {
    const char *method, *name;
    struct slice body;
    const char *condition; /* a header without CRLF, such as "If-Match: ..."; or NULL */
    size_t most;           /* maximum response size in bytes */
    bool lists;            /* asks for a page of the names that begin with `name` */
    struct slice continuation;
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
