#include "disk/remover.h"

#include "base/log.h"
#include "base/mem.h"
#include "disk/background.h"
#include "disk/limits.h"
#include "threads/thread.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define FOLDER "removed"

struct remover {
    struct files_root *root;
    struct watch *watch;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    bool more; /* protected by lock: the directory needs a scan */
    atomic_bool stopping;
};

/* Is this the file's only open descriptor and only link? The kernel grants a lease only if no
 * one else has it open. */
static bool is_ours_alone(int fd)
{
    struct stat st;
    fcntl(fd, F_SETSIG, SIGURG); /* an open during the lease would raise a fatal SIGIO */
    if (fstat(fd, &st) < 0 || st.st_nlink != 1 || fcntl(fd, F_SETLEASE, F_WRLCK) < 0)
        return false;
    fcntl(fd, F_SETLEASE, F_UNLCK);
    return true;
}

/* Waits for other users to close the file, which caches do within a second. A file that is still
 * being sent is left intact. All files share *patience_ms, because most arrive together. */
static bool await_others(const struct remover *r, int fd, int *patience_ms)
{
    while (!is_ours_alone(fd)) {
        if (*patience_ms <= 0 || atomic_load(&r->stopping))
            return false;
        usleep(REMOVER_LOOK_MS * 1000);
        *patience_ms -= REMOVER_LOOK_MS;
    }
    return true;
}

/* Returns the truncation step. Sockets hold pages of the file that were sent but not yet read,
 * and the kernel zeroes the rest of a group of pages when a truncation splits it. No group is
 * larger than this size or crosses a multiple of it. */
static off_t piece_bytes(void)
{
    return (off_t)sysconf(_SC_PAGESIZE) * REMOVER_PIECE_PAGES;
}

static void cut_down(const struct remover *r, int fd)
{
    off_t size = lseek(fd, 0, SEEK_END);
    while (size > 0 && !atomic_load(&r->stopping)) {
        uint64_t start_ns = thread_clock_ns();
        size = (size - 1) / piece_bytes() * piece_bytes();
        if (ftruncate(fd, size) < 0)
            return;
        background_rest(r->watch, start_ns);
    }
}

static void remove_all(const struct remover *r)
{
    int dir_fd = openat(r->root->dir_fd, FOLDER, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *dir = dir_fd < 0 ? NULL : fdopendir(dir_fd);
    int patience_ms = REMOVER_PATIENCE_MS;
    if (!dir) {
        if (dir_fd >= 0)
            close(dir_fd);
        return;
    }
    for (const struct dirent *e; !atomic_load(&r->stopping) && (e = readdir(dir));) {
        if (e->d_name[0] == '.')
            continue;
        int fd = openat(dir_fd, e->d_name, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
        if (fd >= 0 && await_others(r, fd, &patience_ms))
            cut_down(r, fd);
        if (!atomic_load(&r->stopping) && unlinkat(dir_fd, e->d_name, 0) < 0)
            log_event(LOG_WARN, "runtime", "a file in the folder " FOLDER " cannot be removed",
                      LOG_T("name", e->d_name));
        if (fd >= 0)
            close(fd);
    }
    closedir(dir);
}

static void *remover_main(void *arg)
{
    struct remover *r = arg;
    pthread_mutex_lock(&r->lock);
    while (!atomic_load(&r->stopping)) {
        if (!r->more) {
            pthread_cond_wait(&r->wake, &r->lock);
            continue;
        }
        r->more = false;
        pthread_mutex_unlock(&r->lock);
        remove_all(r);
        pthread_mutex_lock(&r->lock);
    }
    pthread_mutex_unlock(&r->lock);
    return NULL;
}

static void wake(struct remover *r)
{
    pthread_mutex_lock(&r->lock);
    r->more = true;
    pthread_mutex_unlock(&r->lock);
    pthread_cond_signal(&r->wake);
}

static void remover_free(struct remover *r)
{
    pthread_cond_destroy(&r->wake);
    pthread_mutex_destroy(&r->lock);
    mem_free(r);
}

int remover_start(struct remover **out, struct files_root *root, struct watch *watch,
                  struct err *err)
{
    struct remover *r = MEM_NEW(struct remover);
    r->root = root;
    r->watch = watch;
    r->more = true;
    pthread_mutex_init(&r->lock, NULL);
    pthread_cond_init(&r->wake, NULL);
    int rc = thread_start(&r->thread, "writ-remover", remover_main, r, err);
    if (rc) {
        remover_free(r);
        return rc;
    }
    *out = r;
    return 0;
}

bool remover_take(struct remover *r, const char *path)
{
    int dir_fd = r->root->dir_fd;
    struct stat st;
    char to[DISK_PATH_MAX];
    if (fstatat(dir_fd, path, &st, AT_SYMLINK_NOFOLLOW) < 0 || !S_ISREG(st.st_mode) ||
        st.st_size <= piece_bytes())
        return false;
    mkdirat(dir_fd, FOLDER, 0750);
    snprintf(to, sizeof to, FOLDER "/%ju", (uintmax_t)st.st_ino);
    if (renameat(dir_fd, path, dir_fd, to) < 0)
        return false;
    atomic_fetch_add(&r->root->removals, 1);
    wake(r);
    return true;
}

void remover_stop(struct remover *r)
{
    atomic_store(&r->stopping, true);
    wake(r);
    pthread_join(r->thread, NULL);
    remover_free(r);
}
