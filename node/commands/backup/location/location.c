/* Opens the real locations of backups. */
#include "commands/backup/location/location.h"

#include "base/mem.h"
#include "cli/tool.h"
#include "commands/backup/manifest.h"
#include "objectstore/tier/executor.h"
#include "os/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { DIRECTORY_PATH_BYTES = 1024, HASH_THREADS = 2 };

static int open_directory(const char *path, bool make, struct location **out, struct err *err)
{
    struct tier_executor *e;
    if (strlen(path) >= DIRECTORY_PATH_BYTES)
        return err_set(err, ERR_LIMIT, "the directory's path is too long");
    if (make && mkdir(path, 0700) < 0 && errno != EEXIST)
        return err_set(err, ERR_IO, "%s cannot be created: %s", path, strerror(errno));
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return err_set(err, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "%s cannot be opened: %s",
                       path, strerror(errno));
    const struct tierstore_config config = {
        .location = path, .for_backup = true, .directory_fd = fd, .owner_file = MANIFEST_DONE};
    int rc = flock(fd, (make ? LOCK_EX : LOCK_SH) | LOCK_NB) < 0 && errno == EWOULDBLOCK
                 ? err_set(err, ERR_CONFLICT, "another process is using the backup in %s", path)
                 : tierstore_executor_new(&e, &config, err);
    if (rc == 0)
        *out = location_over(e, LOCATION_IN_DIRECTORY, path, make);
    else
        (void)close(fd);
    return rc;
}

static const char *option_of(const struct cli *c, const char *name)
{
    return c != NULL ? cli_value(c, name) : NULL;
}

static int open_bucket(const struct cli *c, const char *where, bool writes, struct location **out,
                       struct err *err)
{
    struct tier_executor *e;
    const struct tierstore_config config = {.location = where,
                                            .credentials_command =
                                                option_of(c, "s3-credentials-command"),
                                            .encryption = option_of(c, "s3-encryption"),
                                            .addressing = option_of(c, "s3-addressing"),
                                            .cores = HASH_THREADS,
                                            .for_backup = true};
    int rc = tierstore_executor_new(&e, &config, err);
    if (rc != 0)
        return rc;
    size_t n = strlen(where);
    while (where[n - 1] == '/')
        n--;
    char *name = mem_strndup(where, n);
    *out = location_over(e, LOCATION_IN_BUCKET, name, writes);
    mem_free(name);
    return 0;
}

int location_open(const struct cli *c, const char *where, bool make, struct location **out,
                  struct err *err)
{
    if (strncmp(where, "s3://", 5) == 0)
        return open_bucket(c, where, make, out, err);
    if (option_of(c, "s3-encryption") != NULL && make)
        return err_set(err, ERR_INVALID, "--s3-encryption needs a location s3://BUCKET/PREFIX");
    int rc = open_directory(where, make, out, err);
    if (rc != 0 && strstr(where, "://") != NULL)
        return err_set(err, ERR_IO,
                       "%s is neither a directory nor s3://BUCKET/PREFIX; for a store other than "
                       "Amazon S3, set AWS_ENDPOINT_URL",
                       where);
    return rc;
}

int location_open_when_free(const struct cli *c, const char *where, struct location **out,
                            struct err *err)
{
    enum { PAUSE_MS = 50, TRIES_MAX = 10 * 60 * 1000 / PAUSE_MS };
    int rc = location_open(c, where, false, out, err);
    if (rc == ERR_CONFLICT)
        (void)fprintf(stderr, "Waiting for the backup run that is using %s.\n", where);
    for (int i = 0; rc == ERR_CONFLICT && i < TRIES_MAX; i++) {
        clock_pause_ms(PAUSE_MS);
        rc = location_open(c, where, false, out, err);
    }
    return rc;
}
