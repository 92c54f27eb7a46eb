#include "os/files.h"

#include "base/ascii_space.h"
#include "base/text_encoding.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PIECE_BYTES = 64 << 10 };

static const char *name_of(const char *path)
{
    return strcmp(path, "-") == 0 ? "standard input" : path;
}

static int open_input(const char *path, int *fd, struct err *err)
{
    *fd = strcmp(path, "-") == 0 ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    return *fd < 0 ? err_set(err, ERR_IO, "%s: %s", path, strerror(errno)) : 0;
}

static void close_input(const char *path, int fd)
{
    if (fd >= 0 && strcmp(path, "-") != 0)
        (void)close(fd);
}

static int read_piece(const char *path, int fd, struct bytes *out, bool *has_ended, struct err *err)
{
    ssize_t n;
    bytes_reserve(out, PIECE_BYTES);
    do
        n = read(fd, out->p + out->n, PIECE_BYTES);
    while (n < 0 && errno == EINTR);
    if (n < 0)
        return err_set(err, ERR_IO, "%s: %s", name_of(path), strerror(errno));
    out->n += (size_t)n;
    *has_ended = n == 0;
    return 0;
}

int file_read(const char *path, size_t most, struct bytes *out, struct err *err)
{
    int fd, rc = open_input(path, &fd, err);
    for (bool has_ended = false; rc == 0 && !has_ended;) {
        rc = read_piece(path, fd, out, &has_ended, err);
        if (rc == 0 && !has_ended && out->n > most)
            rc = err_set(err, ERR_LIMIT, "%s is larger than %zu bytes", name_of(path), most);
    }
    close_input(path, fd);
    return rc;
}

int file_read_text(const char *path, size_t most, struct bytes *out, struct err *err)
{
    int rc = file_read(path, most, out, err);
    return rc != 0 ? rc : text_decode(name_of(path), out, err);
}

int file_read_lines(const char *path, int (*take)(void *arg, struct slice line, struct err *err),
                    void *arg, struct err *err)
{
    struct text_decoder decoder = {.name = name_of(path)};
    struct bytes undecoded = {0}, text = {0};
    int fd, rc = open_input(path, &fd, err);
    for (bool has_ended = false; rc == 0 && !has_ended;) {
        size_t start = 0, at = text.n; /* what is left of earlier pieces has no line end */
        rc = read_piece(path, fd, &undecoded, &has_ended, err);
        if (rc == 0)
            rc = text_decode_piece(&decoder, &undecoded, has_ended, &text, err);
        if (has_ended)
            bytes_add_u8(&text, '\n');
        for (; rc == 0 && at < text.n; at++) {
            if (text.p[at] != '\n')
                continue;
            struct slice line = slice_of(text.p + start, at - start);
            while (line.n > 0 && line.p[line.n - 1] == '\r')
                line.n--;
            if (ascii_trim(line).n > 0)
                rc = take(arg, line, err);
            start = at + 1;
        }
        text.n -= start;
        if (start > 0)
            memmove(text.p, text.p + start, text.n);
    }
    close_input(path, fd);
    bytes_free(&undecoded);
    bytes_free(&text);
    return rc;
}

bool file_write_all(int fd, struct slice s)
{
    while (s.n > 0) {
        ssize_t n = write(fd, s.p, s.n);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return false;
        s = slice_of(s.p + n, s.n - (size_t)n);
    }
    return true;
}
