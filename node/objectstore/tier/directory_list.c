/* Walks the tree in the byte order of whole names, in which a directory sorts as "NAME/". The
 * length of a name limits the depth. */
#include "objectstore/tier/internal.h"

#include "objectstore/tier/names.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

struct walk {
    int root;
    const char *after;
    struct tier_op *whole; /* receives all names instead of `found`; may be NULL */
    struct progress *progress;
    struct name_list found;
};

static int type_of(DIR *entries, const struct dirent *e, unsigned *type)
{
    struct stat st;
    *type = e->d_type;
    if (*type != DT_UNKNOWN)
        return 0;
    if (fstatat(dirfd(entries), e->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return errno == ENOENT ? 0 : errno;
    *type = IFTODT(st.st_mode);
    return 0;
}

/* Adds the entry if it is above `done`, and is or may contain a name above w->after. */
static int consider(const struct walk *w, DIR *entries, const struct dirent *e, const char *path,
                    const char *done, struct name_list *out)
{
    char name[TIER_OP_NAME_MAX + sizeof e->d_name + 2];
    unsigned type;
    size_t n = (size_t)snprintf(name, sizeof name, "%s%s", path, e->d_name);
    if (w->whole != NULL ? strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0
                         : !object_name_is_valid(slice_of(name, n)))
        return 0;
    int error = type_of(entries, e, &type);
    if (error != 0 || (type != DT_DIR && type != DT_REG))
        return error;
    if (type == DT_DIR)
        name[n++] = '/';
    name[n] = '\0';
    bool is_wanted =
        strcmp(name, w->after) > 0 || (type == DT_DIR && strncmp(name, w->after, n) == 0);
    if (is_wanted && n < (w->whole != NULL ? TIER_OP_NAME_MAX : TIER_NAME_MAX) &&
        strcmp(name, done) > 0)
        name_list_add(out, slice_of(name, n));
    return 0;
}

static int read_entries(const struct walk *w, const char *path, const char *done,
                        struct name_list *out)
{
    int fd = openat(w->root, *path != '\0' ? path : ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT || errno == ENOTDIR ? 0 : errno;
    DIR *entries = fdopendir(fd);
    int error = entries == NULL ? errno : 0;
    while (error == 0) {
        errno = 0;
        const struct dirent *e = readdir(entries);
        if (e == NULL) {
            error = errno == ENOENT ? 0 : errno; /* the directory has been removed */
            break;
        }
        error = progress_note(w->progress) ? consider(w, entries, e, path, done, out) : ECANCELED;
    }
    (void)(entries != NULL ? closedir(entries) : close(fd));
    name_list_sort(out);
    return error;
}

static bool is_full(const struct walk *w)
{
    return w->found.n > TIER_LIST_NAMES;
}

/* Reads a large directory again for each batch of entries, so memory does not grow with it. */
static int walk(struct walk *w, const char *path)
{
    char done[TIER_OP_NAME_MAX] = "";
    int error = 0;
    for (bool has_more = true; has_more && error == 0 && !is_full(w);) {
        struct name_list batch = {0};
        error = read_entries(w, path, done, &batch);
        for (size_t i = 0; i < batch.n && error == 0 && !is_full(w); i++) {
            struct slice name = slice_str(batch.name[i]);
            if (name.p[name.n - 1] == '/')
                error = walk(w, batch.name[i]);
            else if (w->whole != NULL)
                listing_add_name(w->whole, name);
            else
                name_list_add(&w->found, name);
            (void)snprintf(done, sizeof done, "%s", batch.name[i]);
        }
        has_more = batch.has_more;
        name_list_free(&batch);
    }
    return error;
}

int directory_list(int root, struct tier_op *op, struct progress *p)
{
    struct walk w = {.root = root, .after = op->after, .progress = p};
    if (op->is_whole) {
        w.whole = op;
        op->body = buf_new(0);
    }
    int error = walk(&w, op->name);
    if (error == 0 && !op->is_whole)
        name_list_finish(&w.found, op);
    name_list_free(&w.found);
    return error;
}
