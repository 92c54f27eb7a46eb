/* Finds credentials for S3 and keeps them current. The first source that is configured is used:
 *   1. the caller's credentials command or file
 *   2. AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, with AWS_SESSION_TOKEN
 *   3. the file AWS_SHARED_CREDENTIALS_FILE
 *   4. AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN
 * In a file, the profile is AWS_PROFILE or "default". One thread at a time may use it. */
#ifndef S3_CREDENTIALS_H
#define S3_CREDENTIALS_H

#include "objectstore/s3/keys.h"
#include "objectstore/s3/web_identity.h"

/* A file that looks half-written replaces working keys only after it has been unchanged this long.
 */
enum { S3_FILE_SETTLE_MS = 10000 };

/* A command whose keys do not expire runs again after this time, so that they can be rotated. */
enum { S3_COMMAND_AGAIN_MS = 900000 };

enum s3_source {
    S3_SOURCE_NONE,
    S3_SOURCE_VARIABLES,
    S3_SOURCE_FILE,
    S3_SOURCE_WEB_IDENTITY,
    S3_SOURCE_COMMAND,
};

struct s3_credentials {
    enum s3_source source;
    struct s3_keys keys;
    struct err failure;         /* of the last attempt to renew them; code 0: none */
    bool (*stopped)(void *arg); /* may be set, to abort a request to STS or the command */
    void *stopped_arg;
    /* Private. */
    char *file, *profile, *command;
    struct s3_keys doubtful;
    struct s3_web_identity identity;
    int64_t doubtful_since_ms, renew_at_ms, pause_ms, failures;
};

/* Reads only the environment. `file` may be NULL or "". */
void s3_credentials_init(struct s3_credentials *c, const char *file, const char *region);
void s3_credentials_init_command(struct s3_credentials *c, const char *command);
void s3_credentials_free(struct s3_credentials *c);

/* Reads the file again, or asks STS or the command if that is due; all may block. now_ms is since
 * the epoch. Returns 0 if c->keys can be used, which includes earlier keys after a failure.
 * Otherwise ERR_DENIED, or ERR_UNAVAILABLE if STS or the command is. No message contains a secret.
 */
int s3_credentials_renew(struct s3_credentials *c, int64_t now_ms, struct err *err);

#endif
