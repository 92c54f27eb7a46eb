#include "objectstore/s3/command.h"

#include "base/arena.h"
#include "base/codec.h"
#include "base/json.h"
#include "os/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

enum { COMMAND_POLL_MS = 20, COMMAND_READ_BYTES = 4096, STATUS_NOT_FOUND = 127 };

/* Empty if the member is absent or no string. */
static struct slice text_member(const struct json_doc *doc, const char *name, struct arena *a)
{
    uint32_t i = json_get(doc, 0, name);
    return i != JSON_NONE && json_type(doc, i) == JSON_STRING ? json_string(doc, i, a) : SLICE_NULL;
}

/* NULL, or what is wrong with the object. */
static const char *take_members(const struct json_doc *doc, struct arena *a, struct s3_keys *keys)
{
    uint32_t version = json_get(doc, 0, "Version"), expiration = json_get(doc, 0, "Expiration");
    int64_t number = 0, expires_ms = 0;
    if (version == JSON_NONE || !json_int64(doc, version, &number) || number != 1)
        return "does not have \"Version\": 1";
    if (expiration != JSON_NONE && json_type(doc, expiration) != JSON_NULL &&
        (!time_parse(text_member(doc, "Expiration", a), &expires_ms) || expires_ms <= 0))
        return "has an Expiration that is not a time such as 2030-01-31T12:00:00Z";
    if (!s3_keys_set(keys, text_member(doc, "AccessKeyId", a),
                     text_member(doc, "SecretAccessKey", a), text_member(doc, "SessionToken", a)))
        return "lacks AccessKeyId or SecretAccessKey, or has a control character in a value";
    keys->expires_ms = expires_ms;
    return NULL;
}

int s3_command_parse(struct slice output, struct s3_keys *keys, struct err *err)
{
    struct json_doc doc = {0};
    struct arena arena;
    struct err ignored;
    arena_init(&arena, 0);
    const char *fault =
        json_parse(&doc, output, NULL, &ignored) != 0 || json_type(&doc, 0) != JSON_OBJECT
            ? "is not a JSON object"
            : take_members(&doc, &arena, keys);
    json_free(&doc);
    arena_free(&arena);
    return fault != NULL
               ? err_set(err, ERR_DENIED, "the output of the credentials command %s", fault)
               : 0;
}

/* Returns an errno value. The process inherits no descriptor and no signal setting. */
static int spawn_shell(const char *command, int output_fd, pid_t *pid)
{
    char shell[] = "sh", option[] = "-c";
    char *arguments[] = {shell, option, (char *)command, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF |
                                              POSIX_SPAWN_SETPGROUP);
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_adddup2(&files, output_fd, STDOUT_FILENO);
    posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    int error = posix_spawn(pid, "/bin/sh", &files, &attributes, arguments, environ);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attributes);
    return error;
}

struct child {
    pid_t pid;
    struct pollfd pipe; /* its descriptor is negative after the end of the output */
    struct bytes output;
    int status;
};

/* Waits briefly, and reads what has arrived. */
static void read_output(struct child *c, int wait_ms)
{
    while (c->output.n <= S3_COMMAND_OUTPUT_BYTES && poll(&c->pipe, 1, wait_ms) > 0) {
        ssize_t n = read(c->pipe.fd, c->output.p + c->output.n, COMMAND_READ_BYTES);
        if (n > 0)
            c->output.n += (size_t)n;
        else
            c->pipe.fd = -1;
        wait_ms = 0;
    }
}

/* The end of the process counts, because a daemon that it has started may keep the pipe open. */
static int await_child(struct child *c, int timeout_ms, bool (*stopped)(void *arg), void *arg,
                       struct err *err)
{
    char limit[TIME_TEXT_SIZE];
    int64_t deadline_ms = clock_monotonic_ms() + timeout_ms;
    while (c->output.n <= S3_COMMAND_OUTPUT_BYTES && clock_monotonic_ms() < deadline_ms &&
           (stopped == NULL || !stopped(arg))) {
        read_output(c, COMMAND_POLL_MS);
        if (waitpid(c->pid, &c->status, WNOHANG) != 0) { /* fails if SIGCHLD is ignored */
            read_output(c, 0);
            return 0;
        }
    }
    (void)kill(-c->pid, SIGKILL);
    (void)waitpid(c->pid, NULL, 0);
    if (c->output.n > S3_COMMAND_OUTPUT_BYTES)
        return err_set(err, ERR_DENIED, "the credentials command has printed more than %d bytes",
                       S3_COMMAND_OUTPUT_BYTES);
    duration_text(timeout_ms, limit);
    return err_set(err, ERR_UNAVAILABLE, "the credentials command has not finished within %s",
                   limit);
}

static int check_status(int status, struct err *err)
{
    if (WIFSIGNALED(status))
        return err_set(err, ERR_DENIED, "the credentials command was ended by signal %d",
                       WTERMSIG(status));
    if (WEXITSTATUS(status) == 0)
        return 0;
    return err_set(err, ERR_DENIED, "the credentials command has exited with status %d; %s",
                   WEXITSTATUS(status),
                   WEXITSTATUS(status) == STATUS_NOT_FOUND
                       ? "its program was not found"
                       : "run it as the same user to see its messages");
}

int s3_command_run(const char *command, int timeout_ms, bool (*stopped)(void *arg), void *arg,
                   struct s3_keys *keys, struct err *err)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return err_set(err, ERR_DENIED, "cannot run the credentials command: %s", strerror(errno));
    struct child c = {.pipe = {.fd = ends[0], .events = POLLIN}};
    /* The buffer never moves, so no copy of the secrets is left behind. */
    bytes_reserve(&c.output, S3_COMMAND_OUTPUT_BYTES + COMMAND_READ_BYTES);
    int error = spawn_shell(command, ends[1], &c.pid);
    (void)close(ends[1]);
    int rc = error != 0 ? err_set(err, ERR_DENIED, "cannot run the credentials command: %s",
                                  strerror(error))
                        : await_child(&c, timeout_ms, stopped, arg, err);
    (void)close(ends[0]);
    if (rc == 0)
        rc = check_status(c.status, err);
    if (rc == 0)
        rc = s3_command_parse(bytes_slice(&c.output), keys, err);
    s3_secret_free(&c.output);
    return rc;
}
