/* AWS Signature Version 4 for S3. libcurl can sign too, but each version treats a query in its own
 * way, and 8.14 signs "%2B" in it as "%20". */
#ifndef HTTPCLIENT_SIGNATURE_H
#define HTTPCLIENT_SIGNATURE_H

#include "httpclient/outgoing.h"

struct signed_request {
    const char *method;
    const char *target;  /* the path and the query, in canonical form */
    const char **header; /* "Name: value"; all are signed. The array is sorted in place. */
    size_t headers_n;
    const char *payload_hash; /* the value of x-amz-content-sha256 */
    const char *date;         /* the value of x-amz-date */
};

/* Appends the header Authorization, without CRLF. ERR_INVALID: the query is not in canonical form,
 * or a header is repeated. */
int signature_add(struct signed_request *r, const struct outgoing_s3 *s3, struct bytes *out,
                  struct err *err);

#endif
