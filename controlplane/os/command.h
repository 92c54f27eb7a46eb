/* Runs a command that prints a secret. No message quotes the command or its output, because either
 * may contain one. */
#ifndef OS_COMMAND_H
#define OS_COMMAND_H

#include "base/bytes.h"
#include "base/err.h"

struct secret_command {
    const char *text;
    const char *what; /* for messages: "the token command" */
    int timeout_ms;
    size_t output_max_bytes;
    bool (*stopped)(void *arg); /* may be NULL */
    void *arg;
};

/* Runs it with /bin/sh, and blocks until it ends, its time has passed or `stopped` returns true. In
 * the last two cases, its process group is killed. Its standard error is discarded. *output must be
 * empty. It never moves, so wiping it leaves no copy behind. ERR_UNAVAILABLE: the command did not
 * end. ERR_DENIED: anything else. */
int secret_command_run(const struct secret_command *command, struct bytes *output, struct err *err);

#endif
