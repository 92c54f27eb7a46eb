/* Writes exported files. A manifest in the format of sha256sum lists what the last export wrote. A
 * file may be replaced or removed only if the manifest has both its path and its digest. */
#include "base/codec.h"
#include "cli/contracts/contracts.h"
#include "cli/contracts/load.h"
#include "generate/schemas/export.h"
#include "os/files.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define MANIFEST  ".writ-schemas"
#define TEMPORARY ".writ-schemas.new"

enum { PATH_OFFSET = 2 * crypto_hash_sha256_BYTES + 2 }; /* in a line of the manifest */
enum { READ_MAX_BYTES = 256 << 20, READ_STEP_BYTES = 1 << 16 };

struct target {
    const char *name;
    int fd;
    struct arena arena;
    struct map listed; /* the lines of the manifest */
};

enum file_state { FILE_ABSENT, FILE_EXPORTED, FILE_FOREIGN, FILE_UNREADABLE };

static void close_keeping_errno(int fd)
{
    int reason = errno;
    if (fd >= 0)
        (void)close(fd);
    errno = reason;
}

/* Opens the directory of *path, and leaves the file's name in *path. Returns -1 with errno. */
static int open_parent(struct target *t, const char **path, bool creates)
{
    int fd = fcntl(t->fd, F_DUPFD_CLOEXEC, 0);
    for (const char *slash; fd >= 0 && (slash = strchr(*path, '/')) != NULL; *path = slash + 1) {
        const char *name = arena_strdup(&t->arena, slice_of(*path, (size_t)(slash - *path)));
        int parent = fd;
        fd = creates && mkdirat(parent, name, 0777) != 0 && errno != EEXIST
                 ? -1
                 : openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        close_keeping_errno(parent);
    }
    return fd;
}

/* Returns false with errno. */
static bool read_file(struct target *t, const char *path, struct bytes *out)
{
    int parent = open_parent(t, &path, false);
    int fd = parent < 0 ? -1 : openat(parent, path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    ssize_t n = fd < 0 ? -1 : 1;
    while (n > 0 && out->n < READ_MAX_BYTES) {
        bytes_reserve(out, READ_STEP_BYTES);
        n = read(fd, out->p + out->n, READ_STEP_BYTES);
        out->n += n > 0 ? (size_t)n : 0;
    }
    close_keeping_errno(fd);
    close_keeping_errno(parent);
    return n >= 0;
}

static int fail(const struct target *t, const char *path)
{
    return cli_fail(CLI_REFUSED, "%s/%s: %s", t->name, path,
                    errno == ELOOP || errno == ENOTDIR
                        ? "a symbolic link or a file is in the way; remove it, or choose another "
                          "directory"
                        : strerror(errno));
}

/* A file is replaced in one step, so that an interruption leaves none with an unlisted digest. */
static int write_file(struct target *t, const char *path, struct slice text)
{
    const char *name = path;
    (void)unlinkat(t->fd, TEMPORARY, 0);
    int parent = open_parent(t, &name, true);
    int fd =
        parent < 0 ? -1 : openat(t->fd, TEMPORARY, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    bool is_written = fd >= 0 && file_write_all(fd, text);
    is_written = (fd < 0 || close(fd) == 0) && is_written;
    is_written = is_written && renameat(t->fd, TEMPORARY, parent, name) == 0;
    close_keeping_errno(parent);
    return is_written ? 0 : fail(t, path);
}

static void add_line(struct bytes *manifest, const char *path, struct slice text)
{
    uint8_t digest[crypto_hash_sha256_BYTES];
    (void)crypto_hash_sha256(digest, text.p, text.n);
    hex_add(manifest, slice_of(digest, sizeof digest));
    bytes_printf(manifest, "  %s\n", path);
}

/* *is_current: the file has the wanted text. FILE_UNREADABLE leaves errno. */
static enum file_state state_of(struct target *t, const char *path, struct slice wanted,
                                bool *is_current)
{
    struct bytes text = {0}, line = {0};
    enum file_state state;
    if (read_file(t, path, &text)) {
        add_line(&line, path, bytes_slice(&text));
        state = map_get(&t->listed, slice_of(line.p, line.n - 1)) ? FILE_EXPORTED : FILE_FOREIGN;
        *is_current = slice_eq(wanted, bytes_slice(&text));
    } else {
        state = errno == ENOENT ? FILE_ABSENT : FILE_UNREADABLE;
    }
    bytes_free(&text);
    bytes_free(&line);
    return state;
}

/* Anyone may have edited the manifest, so only lines with a safe path count. */
static void list_lines(struct target *t, struct slice manifest)
{
    for (const uint8_t *end; (end = slice_find(manifest, '\n')) != NULL;) {
        struct slice line = slice_of(manifest.p, (size_t)(end - manifest.p));
        if (line.n > PATH_OFFSET && export_path_is_safe(slice_from(line, PATH_OFFSET)))
            map_put(&t->listed, line, t);
        manifest = slice_from(manifest, line.n + 1);
    }
}

/* Also removes the directories that become empty. */
static bool remove_file(struct target *t, char *path)
{
    for (int flags = 0;; flags = AT_REMOVEDIR) {
        const char *name = path;
        int parent = open_parent(t, &name, false);
        bool is_removed = parent >= 0 && unlinkat(parent, name, flags) == 0;
        close_keeping_errno(parent);
        if (!is_removed || name == path)
            return is_removed || flags == AT_REMOVEDIR;
        path[name - path - 1] = '\0';
    }
}

static int remove_stale(struct target *t, const struct schema_export *e, size_t *removed_n)
{
    struct map seen = {0};
    int rc = 0;
    for (size_t i = 0; i < e->files_n; i++)
        map_put(&seen, slice_str(e->file[i].path), t);
    for (struct map_iter line = {0}; rc == 0 && map_next(&t->listed, &line);) {
        char *path = arena_strdup(&t->arena, slice_from(line.key, PATH_OFFSET));
        if (map_put(&seen, slice_str(path), t))
            continue;
        bool unused;
        enum file_state state = state_of(t, path, SLICE_NULL, &unused);
        if (state == FILE_EXPORTED && !remove_file(t, path))
            rc = fail(t, path);
        else if (state == FILE_EXPORTED)
            ++*removed_n;
        else if (state != FILE_ABSENT)
            (void)fprintf(stderr,
                          "note: %s/%s is no longer exported, but it was edited and stays\n",
                          t->name, path);
    }
    map_free(&seen);
    return rc;
}

/* Changes nothing unless every file may be written. In between, the manifest lists the old and the
 * new files, so that the next export can complete an interrupted one. */
static int update(struct target *t, const struct schema_export *e, struct bytes *manifest,
                  size_t *removed_n)
{
    bool *is_current = arena_zalloc(&t->arena, e->files_n + 1, sizeof *is_current);
    list_lines(t, bytes_slice(manifest));
    bytes_add_u8(manifest, '\n');
    size_t old_bytes = manifest->n;
    for (size_t i = 0; i < e->files_n; i++) {
        const struct exported_file *f = &e->file[i];
        enum file_state state = state_of(t, f->path, f->text, &is_current[i]);
        if (state == FILE_UNREADABLE)
            return fail(t, f->path);
        if (state == FILE_FOREIGN && !is_current[i])
            return cli_fail(CLI_REFUSED,
                            "%s/%s was edited, or does not come from an export; remove it, or "
                            "choose another directory",
                            t->name, f->path);
        if (state != FILE_FOREIGN) /* an equal file may be the contract's own source */
            add_line(manifest, f->path, f->text);
    }
    int rc = write_file(t, MANIFEST, bytes_slice(manifest));
    if (rc == 0)
        rc = remove_stale(t, e, removed_n);
    for (size_t i = 0; rc == 0 && i < e->files_n; i++)
        rc = is_current[i] ? 0 : write_file(t, e->file[i].path, e->file[i].text);
    return rc != 0 ? rc : write_file(t, MANIFEST, slice_from(bytes_slice(manifest), old_bytes));
}

int export_directory_update(const char *directory, const struct schema_export *e, size_t *removed_n)
{
    struct bytes manifest = {0};
    int rc = cli_make_directory(directory);
    if (rc != 0)
        return rc;
    struct target t = {.name = directory,
                       .fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (t.fd < 0)
        return cli_fail(CLI_REFUSED, "%s: %s", directory, strerror(errno));
    arena_init(&t.arena, 0);
    (void)flock(t.fd, LOCK_EX); /* some network file systems cannot lock a directory */
    rc = read_file(&t, MANIFEST, &manifest) || errno == ENOENT ? update(&t, e, &manifest, removed_n)
                                                               : fail(&t, MANIFEST);
    (void)close(t.fd);
    map_free(&t.listed);
    arena_free(&t.arena);
    bytes_free(&manifest);
    return rc;
}
