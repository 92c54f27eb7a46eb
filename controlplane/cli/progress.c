#include "cli/internal.h"

#include "base/codec.h"
#include "cli/terminal.h"

#include <unistd.h>

static bool silent;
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
    if (silent || now - p->started_ms < 500 || now - p->drawn_ms < 100 ||
        !terminal_can_draw_progress())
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
