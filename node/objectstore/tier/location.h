/* What the settings say about the store's location. */
#ifndef TIERSTORE_LOCATION_H
#define TIERSTORE_LOCATION_H

#include "objectstore/s3/address.h"
#include "objectstore/tier/tierstore.h"

#define TIERSTORE_NO_CREDENTIALS                                                                   \
    "there are no credentials: set tier-credentials-file or tier-credentials-command, or "         \
    "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN"

bool location_is_bucket(const struct tierstore_config *config);
int location_address(const struct tierstore_config *config, struct s3_address *out,
                     struct err *err);
/* Whether the path is the directory or below it, after symbolic links are resolved. May block. */
bool location_resolves_into(const char *path, const char *directory);

#endif
