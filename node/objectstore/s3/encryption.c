#include "objectstore/s3/encryption.h"

#include "base/codec.h"

static bool is_uuid(struct slice s)
{
    static const char form[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    bool fits = s.n == sizeof form - 1;
    for (size_t i = 0; fits && i < s.n; i++)
        fits = form[i] == '-' ? s.p[i] == '-' : hex_digit(s.p[i]) >= 0;
    return fits;
}

/* Empty if the setting names no key. A misspelt "AES256" must not pass for one. */
static struct slice key_of(const char *setting)
{
    struct slice key = slice_str(setting), rest = key;
    for (size_t i = 0; i < key.n; i++)
        if (key.p[i] <= ' ' || key.p[i] >= 0x7f)
            return SLICE_NULL;
    if (slice_take(&rest, "kms:"))
        return rest;
    bool has_prefix =
        slice_take(&rest, "arn:") || slice_take(&rest, "alias/") || slice_take(&rest, "mrk-");
    return (has_prefix && rest.n > 0) || is_uuid(key) ? key : SLICE_NULL;
}

static bool is_algorithm(const char *setting)
{
    return strcmp(setting, "AES256") == 0 || strcmp(setting, "aws:kms") == 0;
}

int s3_encryption_check(const char *setting, struct err *err)
{
    if (*setting == '\0' || is_algorithm(setting) || key_of(setting).n > 0)
        return 0;
    return err_set(err, ERR_INVALID,
                   "it must be AES256, aws:kms, or a KMS key: its ARN, its ID, alias/NAME, or "
                   "kms:NAME for a store other than Amazon S3");
}

void s3_encryption_add_fields(const char *setting, struct bytes *out)
{
    if (*setting == '\0')
        return;
    bytes_printf(out, "x-amz-server-side-encryption: %s\r\n",
                 is_algorithm(setting) ? setting : "aws:kms");
    if (!is_algorithm(setting))
        bytes_printf(out, "x-amz-server-side-encryption-aws-kms-key-id: %.*s\r\n",
                     SLICE_FMT(key_of(setting)));
}
