/* Credentials from a command, in the format of the AWS tools' credential_process. No message quotes
 * the command or its output, because either may contain a secret. */
#ifndef S3_COMMAND_H
#define S3_COMMAND_H

#include "objectstore/s3/keys.h"

enum { S3_COMMAND_MS = 30000, S3_COMMAND_OUTPUT_BYTES = 256 << 10 };

/* Runs the command with /bin/sh, and blocks until it ends, timeout_ms have passed or `stopped` (may
 * be NULL) returns true. In the last two cases, its process group is killed. Its standard error is
 * discarded. ERR_UNAVAILABLE: it did not end. ERR_DENIED: anything else. *keys changes only on
 * success. */
int s3_command_run(const char *command, int timeout_ms, bool (*stopped)(void *arg), void *arg,
                   struct s3_keys *keys, struct err *err);
/* ERR_DENIED, and *keys is unchanged: the output has no credentials. */
int s3_command_parse(struct slice output, struct s3_keys *keys, struct err *err);

#endif
