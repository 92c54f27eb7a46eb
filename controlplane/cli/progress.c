#include "cli/internal.h"

#include "base/codec.h"
#include "cli/terminal.h"

#include <errno.h>
#include <unistd.h>

static bool silent, output_lost;
static int report_fd = -1;

void progress_report_to(int fd)
{
    report_fd = fd;
}

void progress_silence(void)
{
    silent = true;
}

void progress_start(struct progress *p, const char *what)
{
    *p = (struct progress){.what = what, .started_ms = clock_monotonic_ms()};
}

void progress_step(struct progress *p, uint64_t done, uint64_t total)
{
    static const char full[] = "##############################";
    int64_t now = clock_monotonic_ms();
    if (report_fd >= 0 && total > 0) {
        uint8_t both[16];
        be64_put(both, done);
        be64_put(both + 8, total);
        if (pwrite(report_fd, both, sizeof both, 0) < 0)
            report_fd = -1;
    } else if (report_fd >= 0 && done > 0) {
        uint8_t count[8];
        be64_put(count, done);
        if (pwrite(report_fd, count, sizeof count, 16) < 0)
            report_fd = -1;
    }
    if (silent || now - p->started_ms < 500 || now - p->drawn_ms < 100 || !isatty(STDERR_FILENO))
        return;
    p->drawn_ms = now;
    p->drawn = true;
    if (total == 0) {
        char count[24] = "";
        if (done > 0)
            (void)snprintf(count, sizeof count, " %llu", (unsigned long long)done);
        (void)dprintf(STDERR_FILENO, "\r%s%s ... %llds ", p->what, count,
                      (long long)(now - p->started_ms) / 1000);
        return;
    }
    int width = (int)sizeof full - 1, filled = (int)(done * (uint64_t)width / total);
    (void)dprintf(STDERR_FILENO, "\r%s [%.*s%*s] %llu/%llu ", p->what, filled, full, width - filled,
                  "", (unsigned long long)done, (unsigned long long)total);
}

void progress_waiting(int64_t since_ms, bool ended)
{
    static _Thread_local struct progress p;
    if (p.started_ms != since_ms)
        p = (struct progress){.what = "waiting for the node", .started_ms = since_ms};
    if (ended)
        progress_end(&p);
    else
        progress_step(&p, 0, 0);
}

void progress_end(struct progress *p)
{
    if (p->drawn)
        (void)dprintf(STDERR_FILENO, "\r%80s\r", "");
}

/* --- what the commands print --------------------------------------------------------------------
 *
 * Names, reasons and files come from others, and terminals obey what stands in them. So control
 * characters are shown, not sent. */

struct guarded {
    int fd;
    uint8_t begun[4]; /* a character whose end is still to come */
    size_t begun_n;
};

/* In JSON, where only the last two kinds can stand, \u means the same as the character. */
static void put_visible(struct bytes *out, const uint8_t *p, size_t n)
{
    if (n == 0) /* no UTF-8 */
        bytes_printf(out, "\\x%02x", p[0]);
    else if (n == 1 && p[0] < 0x20 && p[0] != '\n' && p[0] != '\t')
        bytes_printf(out, "\\x%02x", p[0]);
    else if (n == 1 && p[0] == 0x7F)
        bytes_add_str(out, "\\u007f");
    else if (n == 2 && p[0] == 0xC2 && p[1] < 0xA0) /* U+0080 to U+009F */
        bytes_printf(out, "\\u00%02x", p[1]);
    else
        bytes_add(out, p, n);
}

static size_t expected(uint8_t first)
{
    return first < 0xC2 ? 1 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : first < 0xF5 ? 4 : 1;
}

static ssize_t on_write(void *arg, const char *text, size_t n)
{
    struct guarded *g = arg;
    struct bytes in = {0}, out = {0};
    bytes_add(&in, g->begun, g->begun_n);
    bytes_add(&in, text, n);
    g->begun_n = 0;
    for (size_t i = 0; i < in.n;) {
        size_t left = in.n - i, k = utf8_sequence(in.p + i, in.p + in.n);
        if (k == 0 && left < expected(in.p[i])) {
            memcpy(g->begun, in.p + i, left);
            g->begun_n = left;
            break;
        }
        put_visible(&out, in.p + i, k);
        i += k > 0 ? k : 1;
    }
    bool ok = file_write_all(g->fd, bytes_slice(&out));
    if (!ok && g->fd == STDOUT_FILENO &&
        (errno == ENOSPC || errno == EDQUOT || errno == EFBIG || errno == EIO))
        output_lost = true;
    bytes_free(&in);
    bytes_free(&out);
    return ok ? (ssize_t)n : 0;
}

static FILE *guard(FILE *stream, struct guarded *g)
{
    cookie_io_functions_t io = {.write = on_write};
    FILE *f = fopencookie(g, "w", io);
    if (f == NULL)
        return stream;
    (void)fflush(stream);
    (void)setvbuf(f, NULL, isatty(g->fd) || g->fd == STDERR_FILENO ? _IOLBF : _IOFBF, 65536);
    return f;
}

bool terminal_output_is_lost(void)
{
    return output_lost;
}

void terminal_guard(void)
{
    static struct guarded out = {.fd = STDOUT_FILENO}, err = {.fd = STDERR_FILENO};
    static bool done;
    if (done)
        return;
    done = true;
    stdout = guard(stdout, &out);
    stderr = guard(stderr, &err);
}
