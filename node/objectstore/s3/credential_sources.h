/* The sources of credentials. */
#ifndef OBJECTSTORE_S3_CREDENTIAL_SOURCES_H
#define OBJECTSTORE_S3_CREDENTIAL_SOURCES_H

#include "objectstore/s3/keys.h"

/* ---- command.c: Credentials from a command, in the format of the AWS tools' credential_process.
 * No message quotes the command or its output, because either may contain a secret. */
enum { S3_COMMAND_MS = 30000, S3_COMMAND_OUTPUT_BYTES = 256 << 10 };

/* Runs the command with /bin/sh, and blocks until it ends, timeout_ms have passed or `stopped` (may
 * be NULL) returns true. In the last two cases, its process group is killed. Its standard error is
 * discarded. ERR_UNAVAILABLE: it did not end. ERR_DENIED: anything else. *keys changes only on
 * success. */
int s3_command_run(const char *command, int timeout_ms, bool (*stopped)(void *arg), void *arg,
                   struct s3_keys *keys, struct err *err);
/* ERR_DENIED, and *keys is unchanged: the output has no credentials. */
int s3_command_parse(struct slice output, struct s3_keys *keys, struct err *err);

/* ---- environment.c: The environment variables of the AWS tools. */
/* A copy of the variable or else of its alternative (may be NULL), for mem_free. NULL if neither
 * has a value. White space is trimmed, because a secret from a file often ends in a newline. */
char *s3_variable(const char *name, const char *alternative);

/* ---- profile.c: The format of AWS's shared credentials file. */
/* Replaces *keys with those of the profile. On ERR_INVALID, *keys is unchanged, and the message
 * quotes nothing from the text. */
int s3_profile_parse(struct slice text, const char *profile, struct s3_keys *keys, struct err *err);

#endif
