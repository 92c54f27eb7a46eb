/* Marks the data directory once the cluster may store what earlier releases would misread. Until
 * then, a node of a cluster that is being upgraded can return to its previous release. */
#include "control/internal.h"

#include "base/log.h"
#include "base/mem.h"
#include "disk/folder.h"

static void task_mark(void *arg)
{
    int *dir_fd = arg;
    struct err err;
    if (folder_exclude_earlier_releases(*dir_fd, &err) != 0)
        log_event(LOG_WARN, "main", "the data directory's format cannot be updated",
                  LOG_T("why", err.msg), LOG_T("do", "nothing: the next start tries again"));
    mem_free(dir_fd);
}

void format_mark_tick(struct control *c)
{
    if (c->is_format_marked || !c->serving || member_is_applying(c->member) ||
        member_view(c->member)->level < VIEW_LEVEL_FIFTH)
        return;
    int *dir_fd = MEM_NEW(int);
    *dir_fd = c->config.dir_fd;
    c->is_format_marked = c->config.hooks.background(c->config.hooks.arg, task_mark, dir_fd);
    if (!c->is_format_marked)
        mem_free(dir_fd);
}
