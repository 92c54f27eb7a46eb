#include "os/mounts.h"

#include <libgen.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Resolves the path or, if it does not exist yet, its parent. */
static bool resolve(const char *path, char out[PATH_MAX])
{
    char copy[PATH_MAX];
    (void)snprintf(copy, sizeof copy, "%s", path);
    return realpath(path, out) != NULL || realpath(dirname(copy), out) != NULL;
}

static bool is_below(const char *path, const char *directory)
{
    size_t n = strlen(directory);
    while (n > 1 && directory[n - 1] == '/')
        n--;
    return strncmp(path, directory, n) == 0 && (path[n] == '/' || path[n] == '\0');
}

static bool is_on_same_device(const char *a, const char *b)
{
    struct stat x, y;
    return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev;
}

/* Devices are compared, because the sandbox of a systemd unit makes each writable directory a mount
 * point. Other mount points are not touched, because their servers may hang. */
static bool find_in_fstab(const char *path, const char *real, struct bytes *why)
{
    char above[PATH_MAX + 4], line[2 * PATH_MAX];
    struct mntent entry;
    bool found = false;
    FILE *table = setmntent("/etc/fstab", "re");
    if (table == NULL)
        return false;
    while (!found && getmntent_r(table, &entry, line, sizeof line) != NULL) {
        if (entry.mnt_dir[0] != '/' || entry.mnt_dir[1] == '\0' || hasmntopt(&entry, "bind") ||
            hasmntopt(&entry, "rbind"))
            continue;
        const char *point = entry.mnt_dir;
        (void)snprintf(above, sizeof above, "%s/..", point);
        found = (is_below(real, point) || is_below(path, point)) && is_on_same_device(real, above);
        if (found)
            bytes_printf(why, "%s of /etc/fstab is not mounted", point);
    }
    (void)endmntent(table);
    return found;
}

bool mounts_find_missing(const char *path, struct bytes *why)
{
    static const char *const usual[] = {"/mnt", "/media"};
    char real[PATH_MAX];
    if (!resolve(path, real))
        return false;
    if (find_in_fstab(path, real, why))
        return true;
    for (size_t i = 0; i < sizeof usual / sizeof *usual; i++) {
        if (is_below(real, usual[i]) && is_on_same_device(real, "/")) {
            bytes_printf(why, "no volume is mounted for this directory of %s", usual[i]);
            return true;
        }
    }
    return false;
}
