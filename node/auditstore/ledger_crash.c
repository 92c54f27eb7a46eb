#include "auditstore/ledger_crash.h"

#include "threads/thread.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Returns the number of bytes, or -1. */
static ssize_t read_beginning(const char *path, char *out, size_t size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -1;
    ssize_t n = read(fd, out, size);
    close(fd);
    return n;
}

bool ledger_crash_open(struct ledger_crash *c, const char *ledger_path)
{
    char found[sizeof c->text] = {0};
    *c = (struct ledger_crash){.text = "0"};
    if (!strchr(ledger_path, '/')) /* SQLite's :memory: */
        return false;
    (void)snprintf(c->path, sizeof c->path, "%s-open", ledger_path);
    bool knows_boot = thread_boot_id(c->text + 1);
    return read_beginning(c->path, found, sizeof found) >= 0 &&
           (!knows_boot || memcmp(found, c->text, sizeof found) != 0);
}

void ledger_crash_set_waiting(struct ledger_crash *c, bool waiting)
{
    char before = c->text[0], now = waiting ? '1' : '0';
    int fd = c->path[0] && now != before ? open(c->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0640) : -1;
    if (fd < 0)
        return;
    c->text[0] = now;
    if (write(fd, c->text, sizeof c->text) < 0)
        c->text[0] = before; /* the next call tries again */
    close(fd);
}

void ledger_crash_clear(const struct ledger_crash *c)
{
    if (c->path[0])
        (void)unlink(c->path);
}
