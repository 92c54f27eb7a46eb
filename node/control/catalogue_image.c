/* A node that does not vote has no Raft log. It keeps a recent image of the catalogue in its data
 * directory instead, so that its replicas can be read and recovered if no voter survives. A start
 * does not use the image. */
#include "control/internal.h"

#include "base/log.h"
#include "base/mem.h"

enum { KEEP_EVERY_MS = 500, KEEP_BYTES_PER_MS = 500 };

struct keep_task {
    struct bytes image;
    int dir_fd;
};

static void task_keep(void *arg)
{
    struct keep_task *t = arg;
    struct err err;
    if (small_file_store(t->dir_fd, IMAGE_FILE, 0600, bytes_slice(&t->image), &err))
        log_event(LOG_DEBUG, "main", "the catalogue image cannot be written",
                  LOG_T("why", err.msg));
    bytes_free(&t->image);
    mem_free(t);
}

void keep_tick(struct control *c, int64_t now_ms)
{
    uint64_t version = catalogue_version(member_catalogue(c->member));
    if (version == c->kept_version || now_ms < c->keep_again_ms || !c->raft || !c->serving ||
        control_is_voter(c) || member_is_applying(c->member))
        return;
    struct keep_task *t = MEM_NEW(struct keep_task);
    t->dir_fd = c->config.dir_fd;
    member_image(c->member, &t->image);
    c->keep_again_ms = now_ms + KEEP_EVERY_MS + (int64_t)(t->image.n / KEEP_BYTES_PER_MS);
    if (c->config.hooks.background(c->config.hooks.arg, task_keep, t)) {
        c->kept_version = version;
        return;
    }
    bytes_free(&t->image);
    mem_free(t);
}
