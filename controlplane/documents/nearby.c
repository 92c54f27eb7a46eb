#include "documents/nearby.h"

#include "base/json.h"
#include "base/mem.h"
#include "documents/bundle.h"
#include "documents/limits.h"

#include <dirent.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PARENTS_MAX = 8, ENTRIES_MAX = 20000 };

void nearby_add(struct nearby *n, const char *path, struct slice name, struct slice text,
                bool nested)
{
    MEM_ROOM(n->item, n->n, n->cap, 16);
    n->item[n->n++] =
        (struct nearby_item){arena_strdup(&n->arena, slice_str(path)), arena_copy(&n->arena, name),
                             arena_copy(&n->arena, text), n->steps, nested};
}

static int is_wanted(const struct dirent *e)
{
    static const char *const builds[] = {"node_modules", "target", "build"};
    for (size_t i = 0; i < sizeof builds / sizeof *builds; i++)
        if (strcmp(e->d_name, builds[i]) == 0)
            return 0;
    return e->d_name[0] != '.';
}

static bool is_same(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

struct scan {
    bool files, directories;
    const struct stat *searched; /* a directory to skip, or NULL */
};

/* directory is empty or ends with a slash. Links to directories are not followed. */
static void scan(struct nearby *n, const char *directory, struct scan what, unsigned depth)
{
    struct dirent **entry = NULL;
    int found = scandir(directory[0] ? directory : ".", &entry, is_wanted, alphasort);
    for (int i = 0; i < found; i++) {
        struct bytes path = {0};
        struct stat st;
        bool named = false;
        bytes_printf(&path, "%s%s", directory, entry[i]->d_name);
        for (size_t k = 0; n->endings[k] != NULL; k++)
            named |= path_ends_with(entry[i]->d_name, n->endings[k]);
        bool seen = ++n->entries <= ENTRIES_MAX && lstat(bytes_cstr(&path), &st) == 0;
        if (seen && S_ISDIR(st.st_mode)) {
            bytes_add_u8(&path, '/');
            if (what.directories && depth < DOCUMENTS_FOLDER_DEPTH_MAX &&
                !(what.searched && is_same(&st, what.searched)))
                scan(n, bytes_cstr(&path), (struct scan){true, true, NULL}, depth + 1);
        } else if (seen && named && what.files && stat(bytes_cstr(&path), &st) == 0 &&
                   S_ISREG(st.st_mode)) {
            n->index(n, bytes_cstr(&path));
        }
        bytes_free(&path);
        free(entry[i]);
    }
    free(entry);
}

/* Is the directory shared by several projects (sticky, root or home)? */
static bool is_shared(const struct stat *directory)
{
    struct stat st;
    const char *home = getenv("HOME");
    return (directory->st_mode & S_ISVTX) != 0 ||
           (stat("/", &st) == 0 && is_same(directory, &st)) ||
           (home != NULL && stat(home, &st) == 0 && is_same(directory, &st));
}

/* The file's directory, or one above it. */
static const char *directory_above(struct nearby *n, unsigned levels)
{
    const char *slash = strrchr(n->file, '/');
    const char *path =
        arena_printf(&n->arena, "%.*s", slash ? (int)(slash - n->file) + 1 : 0, n->file);
    for (unsigned i = 0; i < levels; i++)
        path = arena_printf(&n->arena, "%s../", path);
    return path;
}

static bool stat_directory(struct nearby *n, const char *directory, struct stat *st)
{
    return stat(arena_printf(&n->arena, "%s.", directory), st) == 0;
}

static void widen(struct nearby *n)
{
    struct stat here, below;
    unsigned levels = n->steps < 2 ? 0 : n->steps - 1;
    const char *directory = directory_above(n, levels);
    n->ended = levels > PARENTS_MAX || !stat_directory(n, directory, &here) ||
               (n->steps > 0 && is_shared(&here));
    if (!n->ended && levels > 0) {
        const char *child = directory_above(n, levels - 1);
        n->ended = !stat_directory(n, child, &below) ||
                   access(arena_printf(&n->arena, "%s.git", child), F_OK) == 0;
    }
    if (!n->ended)
        scan(n, directory, (struct scan){n->steps != 1, n->steps > 0, levels > 0 ? &below : NULL},
             0);
    n->steps++;
}

static const struct nearby_item *first(const struct nearby *n, struct slice name, bool nested)
{
    for (size_t i = 0; i < n->n; i++)
        if (n->item[i].nested == nested && slice_eq(n->item[i].name, name))
            return &n->item[i];
    return NULL;
}

int nearby_find(struct nearby *n, struct slice name, struct nearby_item *out, struct err *err)
{
    static const struct json_limits limits = {.max_depth = 256};
    const struct nearby_item *found;
    if (n->steps == 0)
        arena_init(&n->arena, 0);
    while ((found = first(n, name, false)) == NULL && !n->ended)
        widen(n);
    found = found != NULL ? found : first(n, name, true);
    *out = found != NULL ? *found : (struct nearby_item){0};
    if (found == NULL || (found->step == 0 && !found->nested))
        return 0;
    for (const struct nearby_item *other = found + 1; other < n->item + n->n; other++)
        if (other->step == found->step && other->nested == found->nested &&
            slice_eq(other->name, name) && !json_texts_equal(other->text, found->text, &limits))
            return err_set(err, ERR_CONFLICT,
                           "%.*s is defined differently in %s and in %s; put the right definition "
                           "next to %s",
                           SLICE_FMT(name), found->file, other->file, n->file);
    return 0;
}

void nearby_free(struct nearby *n)
{
    if (n->steps > 0)
        arena_free(&n->arena);
    mem_free(n->item);
}
