/* Translates a bucket's response into the result of an operation, without I/O. */
#ifndef TIERSTORE_BUCKET_RESULT_H
#define TIERSTORE_BUCKET_RESULT_H

#include "httpclient/outgoing.h"
#include "objectstore/s3/address.h"
#include "tier/op.h"

enum bucket_next {
    BUCKET_DONE,
    BUCKET_NEXT_PAGE, /* LIST: the page had none of our names; ask again with *continuation */
    BUCKET_NEEDS_MD5, /* PUT: it has failed, and would succeed with Content-MD5 */
};

/* The body of a GET is in op->body already, and is not verified here. */
enum bucket_next bucket_result(const struct s3_address *a, const struct outgoing_response *response,
                               struct tier_op *op, struct bytes *continuation);

#endif
