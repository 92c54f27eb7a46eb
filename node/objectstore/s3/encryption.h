/* Server-side encryption of uploads. A setting is "" (the bucket's default), "AES256", "aws:kms"
 * (the account's default key), a KMS key's ARN, ID or alias, or "kms:" and any name of a key. */
#ifndef S3_ENCRYPTION_H
#define S3_ENCRYPTION_H

#include "base/bytes.h"
#include "base/err.h"

int s3_encryption_check(const char *setting, struct err *err); /* ERR_INVALID */
/* Appends the header lines of a PUT, for a valid setting. */
void s3_encryption_add_fields(const char *setting, struct bytes *out);

#endif
