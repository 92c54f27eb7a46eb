/* The files that keep the lines over a restart: for each node, ID.jsonl and its predecessor
 * ID.old. They are never synced, and a damaged line is skipped when they are loaded. */
#include "diagnostics/internal.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define DIRECTORY "recent-logs"
enum { NAME_BYTES = 64 };

static void name_of(int32_t node, const char *ending, char out[NAME_BYTES])
{
    (void)snprintf(out, NAME_BYTES, DIRECTORY "/%d.%s", node, ending);
}

static void load(struct logstore *s, int32_t node, const char *ending)
{
    char name[NAME_BYTES];
    struct bytes text = {0};
    struct stat st;
    name_of(node, ending, name);
    int fd = openat(s->dir_fd, name, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    if (fstat(fd, &st) == 0 && st.st_size > 0 && st.st_size <= LOGSTORE_OWN_BYTES) {
        bytes_reserve(&text, (size_t)st.st_size);
        ssize_t n = read(fd, text.p, (size_t)st.st_size);
        streams_add(s, slice_of(text.p, n > 0 ? (size_t)n : 0), false);
    }
    bytes_free(&text);
    close(fd);
}

void log_files_load(struct logstore *s)
{
    int fd = openat(s->dir_fd, DIRECTORY, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *d = fd < 0 ? NULL : fdopendir(fd);
    if (d == NULL)
        return;
    for (const struct dirent *e; (e = readdir(d)) != NULL;) {
        char *end;
        long node = strtol(e->d_name, &end, 10);
        if (node < 1 || node > INT32_MAX || strcmp(end, ".jsonl") != 0)
            continue;
        load(s, (int32_t)node, "old");
        load(s, (int32_t)node, "jsonl");
    }
    closedir(d);
}

bool log_files_append(const struct logstore *s, int32_t node, struct slice lines)
{
    char name[NAME_BYTES], old[NAME_BYTES], last = '\n';
    struct stat st;
    name_of(node, "jsonl", name);
    name_of(node, "old", old);
    if (fstatat(s->dir_fd, name, &st, 0) != 0)
        (void)mkdirat(s->dir_fd, DIRECTORY, 0750);
    else if ((size_t)st.st_size + lines.n > stream_limit(s, node) / 2 &&
             renameat(s->dir_fd, name, s->dir_fd, old) != 0)
        return false;
    int fd = openat(s->dir_fd, name, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
    if (fd < 0)
        return false;
    off_t size = lseek(fd, 0, SEEK_END);
    bool torn = size > 0 && pread(fd, &last, 1, size - 1) == 1 && last != '\n';
    bool ok = (!torn || write(fd, "\n", 1) == 1) && write(fd, lines.p, lines.n) == (ssize_t)lines.n;
    close(fd);
    return ok;
}
