/* Translates a bucket's response into the result of an operation, without I/O. */
#ifndef TIERSTORE_BUCKET_RESULT_H
#define TIERSTORE_BUCKET_RESULT_H

#include "httpclient/outgoing.h"
#include "objectstore/s3/address.h"
#include "tier/op.h"

enum bucket_next {
    BUCKET_DONE,
    BUCKET_NEXT_PAGE, /* LIST: the result is not complete; ask again with *continuation */
    BUCKET_NEEDS_MD5, /* PUT: it has failed, and would succeed with Content-MD5 */
};

/* The body of a GET with a range is in op->body already, and is not verified here. */
enum bucket_next bucket_result(const struct s3_address *a, const struct outgoing_response *response,
                               struct tier_op *op, struct bytes *continuation);

/* Whether a response to a LIST shows that the store does not list in the order of names. */
bool bucket_lists_unsorted(const struct s3_address *a, const struct outgoing_response *response,
                           const struct tier_op *op);

/* Any proxy can respond with status 200. These three say whether it was the store. */

/* For a GET with a range, whose body begins with `head`. */
bool bucket_sent_object(const struct outgoing_response *response, struct slice head);
/* For a PUT or a DELETE that bucket_result has accepted. md5 is that of the upload, or NULL. If the
 * response is no confirmation, a GET of the object must follow. */
bool bucket_has_confirmed(const struct outgoing_response *response, const struct tier_op *op,
                          const uint8_t *md5);
/* Sets the result of the operation from the response to that GET, whose body was `copy`. */
void bucket_check_result(const struct s3_address *a, const struct outgoing_response *response,
                         struct slice copy, struct tier_op *op);

#endif
