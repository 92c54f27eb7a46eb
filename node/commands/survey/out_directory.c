#include "commands/survey/out_directory.h"

#include "base/arena.h"
#include "base/map.h"
#include "base/mem.h"
#include "os/files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define LIST_NAME   ".writ-survey"
#define REPORT_NAME "report.html"
#define CONTRACTS   "contracts"

enum { WRITTEN_MAX_BYTES = 256 << 20, HASH_DIGITS = 16 };

struct writing {
    struct out_directory *d;
    struct arena arena;
    struct err *err;
};

static int fail_on(const struct out_directory *d, const char *name, struct err *err)
{
    return err_set(err, ERR_IO, "%s/%s: %s", d->path, name, strerror(errno));
}

/* The file's line in the list, without its end. */
static const char *entry_of(struct writing *w, const char *name, struct slice text)
{
    return arena_printf(&w->arena, "%016llx %s", (unsigned long long)hash_bytes(text, 0), name);
}

static bool read_regular(struct writing *w, const char *name, struct bytes *text)
{
    struct stat st;
    bytes_clear(text);
    return fstatat(w->d->fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode) &&
           file_read(arena_printf(&w->arena, "%s/%s", w->d->path, name), WRITTEN_MAX_BYTES, text,
                     NULL) == 0;
}

static bool is_own_name(const char *name)
{
    struct slice rest = slice_str(name);
    return strcmp(name, REPORT_NAME) == 0 ||
           (slice_take(&rest, CONTRACTS "/") && slice_find(rest, '/') == NULL);
}

/* Puts the entries of the unchanged files into *unchanged, by name. Appends the entries of the
 * changed ones to *kept, and their texts to *edited. */
static void examine_earlier(struct writing *w, struct map *unchanged, struct bytes *kept,
                            struct bytes *edited)
{
    struct bytes text = {0};
    char *rest = NULL;
    (void)read_regular(w, LIST_NAME, &text);
    char *list = arena_strdup(&w->arena, bytes_slice(&text));
    for (char *line = strtok_r(list, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        const char *name = strlen(line) > HASH_DIGITS ? line + HASH_DIGITS + 1 : "";
        if (!is_own_name(name) || !read_regular(w, name, &text))
            continue;
        if (strcmp(line, entry_of(w, name, bytes_slice(&text))) == 0) {
            (void)map_put(unchanged, slice_str(name), line);
        } else {
            bytes_printf(kept, "%s\n", line);
            bytes_add_slice(edited, bytes_slice(&text));
        }
    }
    bytes_free(&text);
}

static int check_report(struct out_directory *d, struct err *err)
{
    struct writing w = {.d = d};
    struct map unchanged = {0};
    struct bytes kept = {0}, edited = {0};
    arena_init(&w.arena, 0);
    examine_earlier(&w, &unchanged, &kept, &edited);
    bool is_free = map_get(&unchanged, SLICE_LIT(REPORT_NAME)) != NULL ||
                   faccessat(d->fd, REPORT_NAME, F_OK, AT_SYMLINK_NOFOLLOW) != 0;
    map_free(&unchanged);
    bytes_free(&kept);
    bytes_free(&edited);
    arena_free(&w.arena);
    return is_free ? 0
                   : err_set(err, ERR_CONFLICT,
                             "%s/" REPORT_NAME " was not written by a survey, or has been changed; "
                             "move it, or choose another directory",
                             d->path);
}

int out_directory_open(struct out_directory *d, const char *path, struct err *err)
{
    char *parent = mem_strdup(path);
    *d = (struct out_directory){.path = path, .fd = -1, .list_fd = -1};
    for (char *slash = parent; *slash != '\0' && (slash = strchr(slash + 1, '/')) != NULL;) {
        *slash = '\0';
        (void)mkdir(parent, 0777);
        *slash = '/';
    }
    mem_free(parent);
    if ((mkdir(path, 0777) != 0 && errno != EEXIST) ||
        (d->fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0)
        return err_set(err, ERR_IO, "--out %s: %s", path, strerror(errno));
    if (flock(d->fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        return err_set(err, ERR_CONFLICT, "another survey is writing to %s", path);
    if (check_report(d, err) != 0)
        return ERR_CONFLICT;
    d->list_fd =
        openat(d->fd, LIST_NAME, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0666);
    if (d->list_fd < 0)
        return fail_on(d, LIST_NAME, err);
    if ((mkdirat(d->fd, CONTRACTS, 0777) != 0 && errno != EEXIST) ||
        faccessat(d->fd, CONTRACTS "/", W_OK, 0) != 0)
        return fail_on(d, CONTRACTS, err);
    return 0;
}

/* A file that an edited draft names, such as its schema, stays with that draft. */
static bool remove_earlier(struct writing *w)
{
    struct map unchanged = {0};
    struct bytes kept = {0}, edited = {0};
    bool ok = true;
    examine_earlier(w, &unchanged, &kept, &edited);
    for (struct map_iter it = {0}; ok && map_next(&unchanged, &it);) {
        const char *name = (const char *)it.value + HASH_DIGITS + 1, *slash = strchr(name, '/');
        if (slash != NULL && strstr(bytes_cstr(&edited), slash + 1) != NULL)
            bytes_printf(&kept, "%s\n", (const char *)it.value);
        else
            ok = unlinkat(w->d->fd, name, 0) == 0 || fail_on(w->d, name, w->err) == 0;
    }
    if (ok &&
        (ftruncate(w->d->list_fd, 0) != 0 || !file_write_all(w->d->list_fd, bytes_slice(&kept))))
        ok = fail_on(w->d, LIST_NAME, w->err) == 0;
    map_free(&unchanged);
    bytes_free(&kept);
    bytes_free(&edited);
    return ok;
}

static bool create_listed(struct writing *w, const char *name, struct slice text)
{
    int fd = openat(w->d->fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (fd < 0 && errno == EEXIST) {
        (void)fprintf(
            stderr,
            "Warning: %s/%s is kept, because it has or belongs to changes that no survey made. "
            "Remove it to get a new one.\n",
            w->d->path, name);
        return true;
    }
    if (fd < 0)
        return fail_on(w->d, name, w->err) == 0;
    const char *line = arena_printf(&w->arena, "%s\n", entry_of(w, name, text));
    bool ok = file_write_all(w->d->list_fd, slice_str(line)) && file_write_all(fd, text);
    ok = close(fd) == 0 && ok;
    if (!ok) {
        (void)fail_on(w->d, name, w->err);
        (void)unlinkat(w->d->fd, name, 0);
    }
    return ok;
}

static bool create_contract(void *arg, const char *name, struct slice text)
{
    struct writing *w = arg;
    return create_listed(w, arena_printf(&w->arena, CONTRACTS "/%s", name), text);
}

int out_directory_write(struct out_directory *d, struct survey *survey, struct err *err)
{
    struct writing w = {.d = d, .err = err};
    struct bytes page = {0};
    arena_init(&w.arena, 0);
    survey_write_page(survey, &page);
    bool ok = remove_earlier(&w) && create_listed(&w, REPORT_NAME, bytes_slice(&page)) &&
              survey_write_contracts(survey, create_contract, &w);
    bytes_free(&page);
    arena_free(&w.arena);
    return ok ? 0 : ERR_IO;
}

void out_directory_close(struct out_directory *d)
{
    if (d->list_fd >= 0)
        (void)close(d->list_fd);
    if (d->fd >= 0)
        (void)close(d->fd);
}
