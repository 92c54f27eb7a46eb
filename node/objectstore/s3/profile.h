/* The format of AWS's shared credentials file. */
#ifndef S3_PROFILE_H
#define S3_PROFILE_H

#include "objectstore/s3/keys.h"

/* Replaces *keys with those of the profile. On ERR_INVALID, *keys is unchanged, and the message
 * quotes nothing from the text. */
int s3_profile_parse(struct slice text, const char *profile, struct s3_keys *keys, struct err *err);

#endif
