/* Where the requests for a bucket go. */
#ifndef S3_ADDRESS_H
#define S3_ADDRESS_H

#include "base/bytes.h"
#include "base/err.h"

enum {
    S3_NAME_BYTES = 1100,
    S3_SERVER_BYTES = 400,
    S3_REGION_BYTES = 256,
    S3_KEY_MAX_BYTES = 1024
};

struct s3_address {
    char server[S3_SERVER_BYTES];         /* "https://host:port" */
    char bucket_path[S3_NAME_BYTES + 64]; /* not encoded; without a final slash */
    bool is_virtual;                      /* the bucket is in the host name, not in that path */
    char prefix[S3_NAME_BYTES];           /* of every key: "", or it ends in a slash */
    char name[S3_NAME_BYTES];             /* "bucket/prefix", for messages */
    char region[S3_REGION_BYTES];
};

/* `where` is the part after "s3://". An endpoint or a region that is NULL or "" is taken from the
 * environment, and is otherwise Amazon's and us-east-1. Fails with ERR_INVALID. */
int s3_address_init(struct s3_address *a, const char *where, const char *endpoint,
                    const char *region, struct err *err);

/* Chooses where requests name the bucket: "path", "virtual" for the host name, or "" to keep the
 * default, which is the host name only for Amazon S3. Fails with ERR_INVALID. */
int s3_address_set_style(struct s3_address *a, const char *style, struct err *err);

/* These append the path and query of a request, in the canonical form that signatures need. All
 * names are relative to the prefix. */
void s3_address_add_object(const struct s3_address *a, const char *name, struct bytes *out);
/* ListObjectsV2. `after` and `continuation` may be empty. */
void s3_address_add_listing(const struct s3_address *a, const char *prefix, const char *after,
                            struct slice continuation, unsigned max_keys, struct bytes *out);

const char *s3_amazon_domain(const char *region);

#endif
