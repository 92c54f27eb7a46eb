#include "cli/contracts/new_topic_model.h"

#include "cli/internal.h"
#include "draft/pydantic.h"
#include "os/files.h"

#include <errno.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PYTHON_NOT_FOUND = 127, MODEL_READ_BYTES = 4096 };

bool cli_names_model(const char *from)
{
    const char *colon = strrchr(from, ':');
    return colon && colon[1] != '\0' &&
           draft_has_ending(slice_of(from, (size_t)(colon - from)), ".py") &&
           access(from, F_OK) != 0;
}

/* Returns Python's exit status, or -1. */
static int run_model_program(const char *from, FILE *input, FILE *output)
{
    struct arena a;
    int status = 0;
    arena_init(&a, 0);
    const char *colon = strrchr(from, ':');
    const char *words[] = {"python3",
                           "-Bc",
                           arena_strdup(&a, draft_pydantic_program()),
                           arena_strdup(&a, slice_of(from, (size_t)(colon - from))),
                           colon + 1,
                           NULL};
    (void)fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        if (dup2(fileno(input), STDIN_FILENO) >= 0 && dup2(fileno(output), STDOUT_FILENO) >= 0)
            (void)execvp(words[0], (char *const *)words);
        _exit(PYTHON_NOT_FOUND);
    }
    arena_free(&a);
    while (pid > 0 && waitpid(pid, &status, 0) < 0)
        if (errno != EINTR)
            return -1;
    return pid > 0 && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/* Returns a temporary file from which the text can be read, or NULL after a message. */
static FILE *temporary_with(struct slice text)
{
    FILE *file = tmpfile();
    if (file && file_write_all(fileno(file), text) && lseek(fileno(file), 0, SEEK_SET) == 0)
        return file;
    (void)cli_fail(CLI_REFUSED, "cannot write a temporary file: %s", strerror(errno));
    if (file)
        (void)fclose(file);
    return NULL;
}

int cli_read_model(const char *from, struct slice contract, struct bytes *schema)
{
    uint8_t part[MODEL_READ_BYTES];
    FILE *input = temporary_with(contract);
    if (!input)
        return CLI_REFUSED;
    FILE *output = temporary_with(SLICE_LIT(""));
    if (!output) {
        (void)fclose(input);
        return CLI_REFUSED;
    }
    int status = run_model_program(from, input, output);
    (void)fclose(input);
    bool has_more = status == 0 && fseek(output, 0, SEEK_SET) == 0;
    while (has_more && schema->n <= CLI_FILE_MAX_BYTES) {
        size_t n = fread(part, 1, sizeof part, output);
        bytes_add(schema, part, n);
        has_more = n == sizeof part;
    }
    (void)fclose(output);
    if (status == PYTHON_NOT_FOUND)
        return cli_fail(CLI_USAGE, "%s needs python3 in PATH", from);
    return status == 0 ? 0 : cli_fail(CLI_USAGE, "python3 could not describe the model %s", from);
}
