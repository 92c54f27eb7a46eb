#include "os/command.h"

#include "base/codec.h"
#include "os/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

enum { COMMAND_POLL_MS = 20, COMMAND_READ_BYTES = 4096, STATUS_NOT_FOUND = 127 };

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
    const struct secret_command *command;
    pid_t pid;
    struct pollfd pipe; /* its descriptor is negative after the end of the output */
    struct bytes *output;
    int status;
};

static bool has_printed_too_much(const struct child *c)
{
    return c->output->n > c->command->output_max_bytes;
}

/* Waits briefly, and reads what has arrived. */
static void read_output(struct child *c, int wait_ms)
{
    while (!has_printed_too_much(c) && poll(&c->pipe, 1, wait_ms) > 0) {
        ssize_t n = read(c->pipe.fd, c->output->p + c->output->n, COMMAND_READ_BYTES);
        if (n > 0)
            c->output->n += (size_t)n;
        else
            c->pipe.fd = -1;
        wait_ms = 0;
    }
}

/* The end of the process counts, because a daemon that it has started may keep the pipe open. */
static bool await_child(struct child *c)
{
    const struct secret_command *command = c->command;
    int64_t deadline_ms = clock_monotonic_ms() + command->timeout_ms;
    while (!has_printed_too_much(c) && clock_monotonic_ms() < deadline_ms &&
           (command->stopped == NULL || !command->stopped(command->arg))) {
        read_output(c, COMMAND_POLL_MS);
        if (waitpid(c->pid, &c->status, WNOHANG) != 0) { /* fails if SIGCHLD is ignored */
            read_output(c, 0);
            return true;
        }
    }
    (void)kill(c->pid, SIGKILL); /* under an emulator, its group may not exist yet */
    (void)kill(-c->pid, SIGKILL);
    (void)waitpid(c->pid, NULL, 0);
    return false;
}

static int check_child(const struct child *c, bool has_ended, struct err *err)
{
    const char *what = c->command->what;
    char limit[TIME_TEXT_SIZE];
    duration_text(c->command->timeout_ms, limit);
    if (has_printed_too_much(c))
        return err_set(err, ERR_DENIED, "%s has printed more than %zu bytes", what,
                       c->command->output_max_bytes);
    if (!has_ended)
        return err_set(err, ERR_UNAVAILABLE, "%s has not finished within %s", what, limit);
    if (WIFSIGNALED(c->status))
        return err_set(err, ERR_DENIED, "%s was ended by signal %d", what, WTERMSIG(c->status));
    if (WEXITSTATUS(c->status) == 0)
        return 0;
    return err_set(
        err, ERR_DENIED, "%s has exited with status %d; %s", what, WEXITSTATUS(c->status),
        WEXITSTATUS(c->status) == STATUS_NOT_FOUND ? "its program was not found"
                                                   : "run it as the same user to see its messages");
}

int secret_command_run(const struct secret_command *command, struct bytes *output, struct err *err)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return err_set(err, ERR_DENIED, "cannot run %s: %s", command->what, strerror(errno));
    struct child c = {
        .command = command, .pipe = {.fd = ends[0], .events = POLLIN}, .output = output};
    bytes_reserve(output, command->output_max_bytes + COMMAND_READ_BYTES);
    int error = spawn_shell(command->text, ends[1], &c.pid);
    (void)close(ends[1]);
    int rc = error != 0
                 ? err_set(err, ERR_DENIED, "cannot run %s: %s", command->what, strerror(error))
                 : check_child(&c, await_child(&c), err);
    (void)close(ends[0]);
    return rc;
}
