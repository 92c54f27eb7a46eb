#include "main/start_steps.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>

/* A data directory that has run knows its cluster. Without Raft's files it must not run again: its
 * votes and the catalogue would be forgotten under the same Raft id. */
int check_raft_folder(const struct node *n, struct err *err)
{
    int fd = openat(n->folder.dir_fd, "raft", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *d = fd < 0 ? NULL : fdopendir(fd);
    bool there = false;
    if (d)
        errno = 0;
    for (struct dirent *e; d && (e = readdir(d));)
        there |= !strncmp(e->d_name, "log-", 4);
    int error = errno;
    if (d)
        closedir(d);
    if (there || !*n->folder.cluster_id)
        return 0;
    if (error && error != ENOENT && error != ENOTDIR)
        return err_set(err, ERR_IO, "cannot read %s/raft: %s", n->folder.path, strerror(error));
    return err_set(
        err, ERR_CORRUPT,
        "the raft directory of %s is lost: save its records with writ backup --data. Then empty it "
        "and let the node join again with a token for its id (writ node replace), or repair it "
        "with writ recover --data",
        n->folder.path);
}

int advise_on_damage(int rc, struct err *err)
{
    if (rc != ERR_CORRUPT)
        return rc;
    struct err why = *err;
    return err_set(err, rc,
                   "%.310s. writ backup --data saves what is intact. Then replace the node (writ "
                   "node replace) or, if the others have no majority, repair its data directory "
                   "with writ recover --data",
                   why.msg);
}
