/* Generates code from contracts in the cluster or in files. */
#include "cli/applications/applications.h"
#include "cli/contracts/load.h"
#include "cli/internal.h"
#include "generate/python.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

static const struct json_limits limits = {.max_depth = 512};
static const char module_mark[] = "Made from its contract by `writ generate python`";

static bool has_text(const struct bytes *text, const char *part)
{
    return text->n > 0 && memmem(text->p, text->n, part, strlen(part)) != NULL;
}

static int read_files(struct cli *c, struct bytes *out)
{
    struct documents d = {.asyncapi.lists_messages = true};
    const char *path;
    int rc = 0;
    if (cli_value(c, "topic") != NULL)
        return cli_usage(c, "--topic selects topics of the cluster and cannot be combined with -f");
    for (size_t i = 0; rc == 0 && (path = cli_value_at(c, "file", i)) != NULL; i++)
        rc = cli_load(c, &d, path);
    bytes_add_slice(out, bytes_slice(&d.json));
    documents_free(&d);
    return rc;
}

static int write_file(const char *folder, const struct generated_file *file)
{
    struct bytes path = {0};
    bytes_printf(&path, "%s/%s", folder, file->path);
    char *slash = strrchr(bytes_cstr(&path), '/');
    *slash = '\0';
    bool ok = mkdir((const char *)path.p, 0777) == 0 || errno == EEXIST;
    *slash = '/';
    int fd = ok ? open((const char *)path.p, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666) : -1;
    ok = fd >= 0 && file_write_all(fd, file->text);
    ok = (fd < 0 || close(fd) == 0) && ok;
    int rc = ok ? 0 : cli_fail(CLI_REFUSED, "%s: %s", bytes_cstr(&path), strerror(errno));
    bytes_free(&path);
    return rc;
}

static bool is_made(const struct generated *g, const char *package, const char *name)
{
    for (size_t i = 0; i < g->files_n; i++) {
        const char *path = g->file[i].path;
        size_t n = strlen(package);
        if (strncmp(path, package, n) == 0 && path[n] == '/' && strcmp(path + n + 1, name) == 0)
            return true;
    }
    return false;
}

/* Whether a run of this command, with any options, has written the file at `path`. */
static bool is_generated(const char *path, const char *name)
{
    struct bytes text = {0};
    struct err err;
    const char *suffix = strrchr(name, '.');
    if (generated_is_runtime_file(name))
        return true;
    if (!suffix || (strcmp(suffix, ".py") != 0 && strcmp(suffix, ".pyi") != 0))
        return false;
    bool has_mark = file_read(path, CLI_FILE_MAX_BYTES, &text, &err) == 0 &&
                    (has_text(&text, module_mark) ||
                     slice_starts(bytes_slice(&text), SLICE_LIT(GENERATED_ASYNC_MARK)));
    bytes_free(&text);
    return has_mark;
}

/* Removes the files that an earlier run generated and this one did not, and then the directory if
 * it is empty. The user's own files stay. `below` is "", or a slash and a subpackage. */
static void remove_old(const char *folder, const struct generated *g, const char *below)
{
    struct bytes directory = {0}, path = {0};
    size_t n = strcspn(g->file[0].path, "/");
    char package[128];
    (void)snprintf(package, sizeof package, "%.*s%s", (int)n, g->file[0].path, below);
    bytes_printf(&directory, "%s/%s", folder, package);
    DIR *d = opendir(bytes_cstr(&directory));
    for (struct dirent *e; d != NULL && (e = readdir(d)) != NULL;) {
        bytes_clear(&path);
        bytes_printf(&path, "%s/%s", bytes_cstr(&directory), e->d_name);
        if (!is_made(g, package, e->d_name) && is_generated(bytes_cstr(&path), e->d_name))
            (void)unlink(bytes_cstr(&path));
    }
    if (d != NULL)
        (void)closedir(d);
    (void)rmdir(bytes_cstr(&directory));
    bytes_free(&directory);
    bytes_free(&path);
}

static int write_all(const char *folder, const struct generated_async *all)
{
    const struct generated *g = &all->package;
    int made = cli_make_directory(folder);
    if (made != 0)
        return made;
    for (size_t i = 0; i < g->files_n; i++) {
        int rc = write_file(folder, &g->file[i]);
        if (rc != 0)
            return rc;
    }
    remove_old(folder, g, "");
    remove_old(folder, g, "/proto");
    made = all->protos_n > 0 ? generate_with_protoc(folder, all) : 0;
    if (made != 0)
        return made;
    /* pip would treat a bare name as a package on the index. */
    bool is_path = folder[0] == '/' || folder[0] == '.';
    (void)printf("%zu topics; install them with: pip install %s%s\n", g->topics_n,
                 is_path ? "" : "./", folder);
    return CLI_DONE;
}

/* The last component of a path. */
static struct slice last_name(const char *path)
{
    size_t n = strlen(path), from;
    while (n > 1 && path[n - 1] == '/')
        n--;
    for (from = n; from > 0 && path[from - 1] != '/';)
        from--;
    return slice_of(path + from, n - from);
}

int cli_generate_python(struct cli *c)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    struct generated_async all = {0};
    struct generated *g = &all.package;
    const char *folder = c->argument[0], *package = cli_value(c, "package");
    struct slice name = package != NULL ? slice_str(package) : last_name(folder);
    bytes_add_u8(&text, '[');
    int rc = cli_value(c, "file") != NULL ? read_files(c, &text) : generate_fetch_topics(c, &text);
    bytes_add_u8(&text, ']');
    if (rc == 0 && json_parse(&doc, bytes_slice(&text), &limits, NULL) != 0)
        rc = cli_fail(CLI_REFUSED, "the documents are nested too deeply");
    if (rc == 0) {
        if (cli_flag(c, "asyncio"))
            generate_python_async(&doc, name, &all);
        else
            generate_python(&doc, name, g);
        (void)fputs(bytes_cstr(&g->notes), stderr);
        if (all.error)
            rc = cli_fail(CLI_REFUSED, "%s", all.error);
        else if (g->topics_n == 0)
            rc = cli_fail(CLI_REFUSED, "there are no topics with a contract to generate code from");
        else
            rc = write_all(folder, &all);
        generated_free(g);
    }
    json_free(&doc);
    bytes_free(&text);
    return rc;
}
