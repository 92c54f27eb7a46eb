#include "threads/usage.h"

#include "base/mem.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { NAME_BYTES = 16, STAT_BYTES = 512, FIELDS_TO_USER_TIME = 12 }; /* proc_pid_stat(5) */

struct usage {
    char name[NAME_BYTES];
    unsigned long long ticks;
};

/* The name is in parentheses, and may itself contain parentheses and spaces. */
static bool parse_stat(char *text, struct usage *out)
{
    char *name = strchr(text, '('), *end = strrchr(text, ')'), *at = end;
    for (int i = 0; at != NULL && i < FIELDS_TO_USER_TIME; i++)
        at = strchr(at + 1, ' ');
    if (name == NULL || at == NULL)
        return false;
    name += strncmp(name, "(writ-", strlen("(writ-")) == 0 ? strlen("(writ-") : 1;
    (void)snprintf(out->name, sizeof out->name, "%.*s", (int)(end - name), name);
    out->ticks = strtoull(at, &at, 10);
    out->ticks += strtoull(at, NULL, 10);
    return true;
}

static bool read_usage(const char *id, struct usage *out)
{
    char text[STAT_BYTES];
    (void)snprintf(text, sizeof text, "/proc/self/task/%s/stat", id);
    int fd = open(text, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    ssize_t n = read(fd, text, sizeof text - 1);
    close(fd);
    text[n > 0 ? n : 0] = '\0';
    return parse_stat(text, out);
}

static void report_one(const struct usage *all, size_t i, struct metric_set *out)
{
    char label[2 * NAME_BYTES];
    unsigned number = 1;
    for (size_t k = 0; k < i; k++)
        number += strcmp(all[k].name, all[i].name) == 0;
    (void)snprintf(label, sizeof label, "%s/%u", all[i].name, number);
    METRIC_ADD(out, (double)all[i].ticks / (double)sysconf(_SC_CLK_TCK),
               slice_str(number > 1 ? label : all[i].name));
}

/* The kernel lists threads in the order in which they started, so each keeps its number. */
void thread_usage_report(struct metric_set *out)
{
    DIR *tasks = opendir("/proc/self/task");
    if (tasks == NULL)
        return;
    struct usage *all = NULL;
    size_t n = 0, cap = 0;
    for (const struct dirent *e; (e = readdir(tasks)) != NULL;) {
        MEM_ROOM(all, n, cap, 64);
        if (e->d_name[0] != '.' && read_usage(e->d_name, &all[n]))
            report_one(all, n++, out);
    }
    closedir(tasks);
    mem_free(all);
}
