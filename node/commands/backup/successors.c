#include "commands/backup/steps.h"

#include "base/minmax.h"
#include "commands/backup/histories.h"
#include "commands/backup/kept.h"

#include <stdio.h>
#include <string.h>

enum kinship { KIN_NONE, KIN_RESTORED, KIN_SAME_CLUSTER };

/* A recovery and a standby keep the IDs of topics. A restore keeps only their histories. */
static enum kinship kinship_of(struct manifest *a, const struct manifest *b)
{
    enum kinship kin = strcmp(a->cluster_id, b->cluster_id) == 0 ? KIN_SAME_CLUSTER : KIN_NONE;
    for (size_t i = 0; i < b->topics_n && kin != KIN_SAME_CLUSTER; i++) {
        const struct manifest_topic *x = &b->topic[i], *y = manifest_topic(a, x->name);
        struct history_chain left, right;
        if (y == NULL || x->partitions_n == 0 || y->partitions_n == 0)
            continue;
        histories_saved(x->partition, &left);
        histories_saved(y->partition, &right);
        if (x->id != NULL && y->id != NULL && strcmp(x->id, y->id) == 0)
            kin = KIN_SAME_CLUSTER;
        else if (history_agreement(&left, &right) != HISTORY_UNKNOWN)
            kin = KIN_RESTORED;
    }
    return kin;
}

/* The name of a file of the backup with this number, which is 0 for the location's first. */
static const char *name_in_backup(int number, const char *file, struct arena *a)
{
    return number > 0 ? arena_printf(a, KEPT_SUCCESSOR "/%s", number, file) : file;
}

/* Returns the backup's number. *root is b->location for 0. Otherwise it is the enclosing location,
 * which the caller closes, or NULL if that cannot be opened. */
static int open_enclosing(const struct located_backup *b, struct location **root)
{
    struct slice path = slice_str(b->where);
    struct err ignored;
    while (path.n > 0 && path.p[path.n - 1] == '/')
        path.n--;
    size_t n = path.n;
    while (n > 0 && path.p[n - 1] != '/')
        n--;
    for (int number = 1; number <= KEPT_SUCCESSORS_MAX; number++) {
        char name[FILE_NAME_BYTES];
        (void)snprintf(name, sizeof name, KEPT_SUCCESSOR, number);
        if (!slice_eq_str(slice_from(path, n), name))
            continue;
        const char *parent = n > 0 ? arena_strdup(&b->m->arena, slice_of(path.p, n)) : ".";
        if (location_open(b->c, parent, false, root, &ignored) != 0)
            *root = NULL;
        return number;
    }
    *root = b->location;
    return 0;
}

static int copy_secrets(const struct located_backup *b, struct location *root, int number,
                        struct err *err)
{
    struct manifest m;
    struct bytes text = {0};
    struct err ignored;
    int rc = 0;
    manifest_init(&m);
    bool has_secrets =
        manifest_read(root, name_in_backup(number, MANIFEST_DONE, &m.arena), &m, &ignored) == 0 &&
        m.secrets.name[0] != '\0' && kinship_of(b->m, &m) == KIN_SAME_CLUSTER;
    struct manifest_file source = m.secrets;
    (void)snprintf(source.name, sizeof source.name, "%s",
                   name_in_backup(number, m.secrets.name, &m.arena));
    if (has_secrets && manifest_get(root, &source, &text, &ignored) == 0) {
        rc = manifest_put(b->location, &m.secrets, bytes_slice(&text), err);
        if (rc == 0)
            b->m->secrets = m.secrets;
    }
    bytes_free(&text);
    manifest_free(&m);
    return rc;
}

int successors_inherit_secrets(const struct located_backup *b, struct err *err)
{
    struct location *root = NULL;
    int rc = 0, number = b->m->secrets.name[0] == '\0' ? open_enclosing(b, &root) : 0;
    if (number == 0 || root == NULL)
        return 0;
    while (rc == 0 && number > 0 && b->m->secrets.name[0] == '\0')
        rc = copy_secrets(b, root, --number, err);
    root->close(root);
    return rc;
}

int successors_add_erasures(const struct located_backup *b, struct erasing *e, int64_t *known_ms)
{
    struct location *root;
    int rc = 0, exit = 0, number = open_enclosing(b, &root);
    if (root == NULL)
        return 0;
    while (rc == 0 && exit == 0 && number < KEPT_SUCCESSORS_MAX) {
        struct manifest m;
        struct err ignored; /* *known_ms then shows what is missing */
        manifest_init(&m);
        rc = manifest_read(root, name_in_backup(++number, MANIFEST_DONE, &m.arena), &m, &ignored);
        if (rc == 0 && kinship_of(b->m, &m) != KIN_NONE) {
            exit = erasing_add_stored(e, root, name_in_backup(number, ERASING_FILE, &m.arena));
            *known_ms = max_i64(*known_ms, m.began_ms);
        }
        manifest_free(&m);
    }
    if (root != b->location)
        root->close(root);
    return exit;
}
