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

/* Removes modules that an earlier run generated for topics that no longer exist. `below` is "",
 * or a slash and a subpackage. */
static void remove_old(const char *folder, const struct generated *g, const char *below)
{
    static const char mark[] = "Made from its contract by `writ generate python`";
    struct bytes path = {0};
    size_t n = strcspn(g->file[0].path, "/");
    char package[128];
    (void)snprintf(package, sizeof package, "%.*s%s", (int)n, g->file[0].path, below);
    bytes_printf(&path, "%s/%s", folder, package);
    DIR *d = opendir(bytes_cstr(&path));
    for (struct dirent *e; d != NULL && (e = readdir(d)) != NULL;) {
        struct bytes text = {0};
        struct err err;
        const char *suffix = strrchr(e->d_name, '.');
        if (!suffix || (strcmp(suffix, ".py") != 0 && strcmp(suffix, ".pyi") != 0) ||
            is_made(g, package, e->d_name))
            continue;
        bytes_clear(&path);
        bytes_printf(&path, "%s/%s/%s", folder, package, e->d_name);
        if (file_read(bytes_cstr(&path), CLI_FILE_MAX_BYTES, &text, &err) == 0 && text.n > 0 &&
            (memmem(text.p, text.n, mark, sizeof mark - 1) != NULL ||
             slice_starts(bytes_slice(&text), SLICE_LIT(GENERATED_ASYNC_MARK))))
            (void)unlink(bytes_cstr(&path));
        bytes_free(&text);
    }
    if (d != NULL)
        (void)closedir(d);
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

struct existing {
    const char *folder;
    struct arena arena;
};

static struct slice read_existing(void *context, const char *path)
{
    struct existing *e = context;
    struct bytes text = {0};
    struct err err;
    const char *whole = arena_printf(&e->arena, "%s/%s", e->folder, path);
    struct slice found = file_read(whole, CLI_FILE_MAX_BYTES, &text, &err) == 0
                             ? arena_copy(&e->arena, bytes_slice(&text))
                             : SLICE_NULL;
    bytes_free(&text);
    return found;
}

static enum python_behaviour existing_behaviour(struct cli *c, struct slice package,
                                                bool *is_restored)
{
    struct existing e = {.folder = c->argument[0]};
    arena_init(&e.arena, 0);
    enum python_behaviour found = python_behaviour_find(package, read_existing, &e, is_restored);
    arena_free(&e.arena);
    return found;
}

static int take_behaviour(struct cli *c, enum python_behaviour existing, enum python_behaviour *out,
                          const char **note)
{
    enum python_behaviour asked = PYTHON_BEHAVIOUR_0_4_0;
    const char *name = cli_value(c, "behaviour");
    while (asked < PYTHON_BEHAVIOURS && strcmp(name, python_behaviour_name(asked)) != 0)
        asked++;
    if (asked == PYTHON_BEHAVIOURS)
        return cli_usage(c, "--behaviour must be 0.4.0, 0.4, 0.5.0, 0.5, 0.6 or 0.7");
    if (asked <= PYTHON_BEHAVIOUR_0_4 && cli_flag(c, "asyncio"))
        return cli_usage(c, "a package for asyncio cannot have --behaviour %s", name);
    /* Whoever gives 0.5 for a package of 0.5.0 wants to keep its results. */
    *out = python_behaviour_extended(existing) == asked ? existing : asked;
    if (*out != existing && (*out == PYTHON_BEHAVIOUR_0_4 || *out == PYTHON_BEHAVIOUR_0_5))
        *note =
            "behaviours 0.4 and 0.5 include the message classes and other additions of release "
            "0.6.0. For the exact results of an earlier release, use --behaviour 0.4.0 or 0.5.0";
    return 0;
}

/* Sets *note if the user should learn what becomes of an existing package's behaviour. */
static int choose_behaviour(struct cli *c, struct slice package, enum python_behaviour *out,
                            const char **note)
{
    bool is_restored;
    *out = existing_behaviour(c, package, &is_restored);
    if (cli_value(c, "behaviour") != NULL)
        return take_behaviour(c, *out, out, note);
    if (*out <= PYTHON_BEHAVIOUR_0_4 && cli_flag(c, "asyncio")) {
        *out = PYTHON_BEHAVIOUR_0_5;
        *note = "the replaced package had behaviour 0.4, which a package for asyncio cannot keep: "
                "pydantic now writes JSON with the schema's names";
    } else if (is_restored) {
        *note = "an older command had changed the package's behaviour, which is now restored. To "
                "keep it, upgrade that command";
    } else if (*out <= PYTHON_BEHAVIOUR_0_4) {
        *note = "the package keeps the behaviour of releases before 0.5.0: pydantic writes JSON "
                "with the Python names of fields, and the Consumer confirms the last record of a "
                "loop or poll that ends without an exception. Use --behaviour 0.7 to change both";
    } else if (*out == PYTHON_BEHAVIOUR_0_5_0) {
        *note = "the package keeps the behaviour of release 0.5.0: messages have no classes of "
                "their own, constants have no default, and handlers do not get your own models. "
                "Use --behaviour 0.7 to change that, or --behaviour 0.5.0 to keep it in any "
                "directory";
    }
    return 0;
}

int cli_generate_python(struct cli *c)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    struct generated_async all = {0};
    struct generated *g = &all.package;
    const char *folder = c->argument[0], *package = cli_value(c, "package");
    struct slice name = package != NULL ? slice_str(package) : last_name(folder);
    enum python_behaviour behaviour = PYTHON_BEHAVIOUR_DEFAULT;
    const char *note = NULL;
    int rc = choose_behaviour(c, name, &behaviour, &note);
    if (rc != 0)
        return rc;
    bytes_add_u8(&text, '[');
    rc = cli_value(c, "file") != NULL
             ? read_files(c, &text)
             : generate_fetch_topics(c, behaviour >= PYTHON_BEHAVIOUR_0_7, &text);
    bytes_add_u8(&text, ']');
    if (rc == 0 && json_parse(&doc, bytes_slice(&text), &limits, NULL) != 0)
        rc = cli_fail(CLI_REFUSED, "the documents are nested too deeply");
    if (rc == 0) {
        if (cli_flag(c, "asyncio"))
            generate_python_async(&doc, name, behaviour, &all);
        else
            generate_python(&doc, name, behaviour, g);
        (void)fputs(bytes_cstr(&g->notes), stderr);
        rc = all.error ? cli_fail(CLI_REFUSED, "%s", all.error)
             : g->topics_n > 0
                 ? write_all(folder, &all)
                 : cli_fail(CLI_REFUSED,
                            "there are no topics with a contract to generate code from");
        if (rc == 0 && note != NULL)
            (void)fprintf(stderr, "note: %s\n", note);
        generated_free(g);
    }
    json_free(&doc);
    bytes_free(&text);
    return rc;
}
