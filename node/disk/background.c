#include "disk/background.h"

#include "threads/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_pressed(const struct watch *w)
{
    return atomic_load_explicit(&w->pressed, memory_order_relaxed);
}

void background_rest(struct watch *w, uint64_t start_ns)
{
    uint64_t now_ns = thread_clock_ns();
    uint64_t rest_ns = read_throttle_background_rest_ns(
        now_ns - start_ns, atomic_load_explicit(&w->synced_ns, memory_order_relaxed), now_ns);
    if (!rest_ns || is_pressed(w))
        return;
    usleep((useconds_t)(rest_ns / 1000));
    atomic_fetch_add_explicit(&w->background_rested_ns, rest_ns, memory_order_relaxed);
}

/* The file may grow meanwhile. If it grows faster than this writes, the journal fills up and
 * `pressed` ends the loop. */
int background_write_out(struct watch *w, int fd, uint64_t from)
{
    struct stat st;
    for (off_t at = (off_t)from; !is_pressed(w) && fstat(fd, &st) == 0 && at < st.st_size;
         at += THROTTLE_WRITE_PIECE_BYTES) {
        uint64_t start_ns = thread_clock_ns();
        if (sync_file_range(fd, at, THROTTLE_WRITE_PIECE_BYTES,
                            SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER) < 0)
            return errno == ENOSYS || errno == EOPNOTSUPP || errno == EPERM ? 0 : -errno;
        background_rest(w, start_ns);
    }
    return 0;
}
