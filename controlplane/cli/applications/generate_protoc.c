#include "cli/applications/applications.h"

#include "cli/internal.h"
#include "os/files.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    PROTOC_NOT_FOUND = 127,
    PROTOC_OUTPUT_BYTES_MAX = 256 << 20,
    PYTHON_WORDS = 2, /* "python3 -c" */
    PROTOC_OTHER_WORDS = PYTHON_WORDS + 5,
};

/* The package grpcio-tools contains protoc as a library. */
static const char grpc_tools[] = "import sys\n"
                                 "try:\n"
                                 "    from grpc_tools import protoc\n"
                                 "except ImportError:\n"
                                 "    sys.exit(127)\n"
                                 "sys.exit(protoc.main(sys.argv))\n";

/* Returns protoc's exit status, or -1. The descriptors are its standard input. */
static int run_protoc(int descriptors, const char **words)
{
    int status = 0;
    (void)fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        if (dup2(descriptors, STDIN_FILENO) < 0)
            _exit(1);
        words[PYTHON_WORDS] = "protoc";
        (void)execvp(words[PYTHON_WORDS], (char *const *)&words[PYTHON_WORDS]);
        words[0] = "python3";
        words[1] = "-c";
        words[PYTHON_WORDS] = grpc_tools;
        (void)execvp(words[0], (char *const *)words);
        _exit(PROTOC_NOT_FOUND);
    }
    while (pid > 0 && waitpid(pid, &status, 0) < 0)
        if (errno != EINTR)
            return -1;
    return pid > 0 && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static int read_output(const char *path, struct bytes *text)
{
    struct err err = {0};
    return file_read(path, PROTOC_OUTPUT_BYTES_MAX, text, &err) == 0
               ? 0
               : cli_fail(CLI_REFUSED, "%s", err.msg);
}

static int write_output(const char *path, struct slice header, struct slice text)
{
    int fd = open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);
    bool ok = fd >= 0 && file_write_all(fd, header) && file_write_all(fd, text);
    ok = (fd < 0 || close(fd) == 0) && ok;
    return ok ? 0 : cli_fail(CLI_REFUSED, "%s: %s", path, strerror(errno));
}

/* Replaces the first occurrence. Returns whether there is one. */
static bool replace_in_output(struct bytes *text, const char *former, const char *replacement)
{
    struct bytes whole = {0};
    const char *start = bytes_cstr(text), *at = strstr(start, former);
    if (!at)
        return false;
    bytes_printf(&whole, "%.*s%s%s", (int)(at - start), start, replacement, at + strlen(former));
    bytes_free(text);
    *text = whole;
    return true;
}

/* Makes the module register its file through python/aio/_proto_pool.py. Stores the version of
 * protobuf that it needs in `version`, if it states one. */
static int adapt_module(const char *path, struct bytes *text, struct bytes *version)
{
    static const char stated[] = "\n# Protobuf Python Version: ";
    const char *at = strstr(bytes_cstr(text), stated);
    if (at && version->n == 0)
        bytes_add(version, at + strlen(stated), strspn(at + strlen(stated), "0123456789."));
    if (!replace_in_output(text, "\nDESCRIPTOR = _descriptor_pool.Default().AddSerializedFile(",
                           "\nfrom .. import _proto_pool\n\nDESCRIPTOR = _proto_pool.add("))
        return cli_fail(CLI_REFUSED, "%s has an unknown form; use protoc 3.20 or later", path);
    bytes_add_str(text, "_proto_pool.locate(DESCRIPTOR)\n");
    return 0;
}

/* `version` is NULL for a stub. protoc's stubs have bare generic types, which mypy's strict mode
 * would report. */
static int finish_output(const char *path, struct bytes *version)
{
    static const char header[] =
        GENERATED_ASYNC_MARK "# ruff: noqa\n"
                             "# mypy: disable-error-code=\"type-arg,import-untyped,misc,"
                             "assignment,unused-ignore,no-untyped-def,var-annotated\"\n";
    struct bytes text = {0};
    int rc = read_output(path, &text);
    if (rc == 0 && version)
        rc = adapt_module(path, &text, version);
    if (rc == 0)
        rc = write_output(path, slice_str(header), bytes_slice(&text));
    bytes_free(&text);
    return rc;
}

/* The modules of protoc cannot be imported with an older version of protobuf than their own. */
static int require_version(const char *directory, const char *version, struct arena *a)
{
    struct bytes text = {0};
    const char *path = arena_printf(a, "%s/pyproject.toml", directory);
    if (strverscmp(version, GENERATED_PROTOBUF_VERSION_MIN) <= 0)
        return 0;
    int rc = read_output(path, &text);
    if (rc == 0 && replace_in_output(&text, "\"protobuf>=" GENERATED_PROTOBUF_VERSION_MIN "\"",
                                     arena_printf(a, "\"protobuf>=%s\"", version)))
        rc = write_output(path, SLICE_LIT(""), bytes_slice(&text));
    bytes_free(&text);
    return rc;
}

static int generate_from(FILE *descriptors, const char *directory, const struct generated_async *g,
                         struct arena *a)
{
    const char **words =
        (const char **)arena_zalloc(a, g->protos_n + PROTOC_OTHER_WORDS, sizeof *words);
    size_t n = PYTHON_WORDS + 1;
    words[n++] = "--descriptor_set_in=/dev/stdin";
    /* What precedes the first colon would be options. */
    words[n++] = arena_printf(a, "--python_out=:%s", directory);
    words[n++] = arena_printf(a, "--pyi_out=:%s", directory);
    for (size_t i = 0; i < g->protos_n; i++)
        words[n++] = arena_printf(a, "%s.proto", g->proto[i]);
    int status = run_protoc(fileno(descriptors), words), rc = 0;
    if (status == PROTOC_NOT_FOUND)
        return cli_fail(CLI_REFUSED,
                        "Protobuf schemas need protoc: install it, or run `pip install "
                        "grpcio-tools` for the python3 in PATH, and try again");
    if (status != 0)
        return cli_fail(CLI_REFUSED, "protoc has failed; it must be of version 3.20 or later");
    struct bytes version = {0};
    for (size_t i = 0; rc == 0 && i < 2 * g->protos_n; i++)
        rc = finish_output(
            arena_printf(a, "%s/%s_pb2.%s", directory, g->proto[i / 2], i % 2 ? "pyi" : "py"),
            i % 2 ? NULL : &version);
    if (rc == 0)
        rc = require_version(directory, bytes_cstr(&version), a);
    bytes_free(&version);
    return rc;
}

int generate_with_protoc(const char *directory, const struct generated_async *g)
{
    struct arena a;
    FILE *descriptors = tmpfile();
    bool is_written = descriptors && file_write_all(fileno(descriptors), g->descriptors) &&
                      lseek(fileno(descriptors), 0, SEEK_SET) == 0;
    arena_init(&a, 0);
    int rc = is_written
                 ? generate_from(descriptors, directory, g, &a)
                 : cli_fail(CLI_REFUSED, "cannot write a temporary file: %s", strerror(errno));
    arena_free(&a);
    if (descriptors)
        (void)fclose(descriptors);
    return rc;
}
