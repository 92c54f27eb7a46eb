/* The files against the books, after a replay: what is missing is damage, what is too much is what
 * a crash left (a tail that was never synced, a segment that retention had removed). */
#include "log/internal.h"

#include "base/log.h"

#include <errno.h>

static int check_segment(struct store *s, struct plog *p, struct log_segment *g, struct err *err)
{
    struct disk *d = s->disk;
    char path[DISK_PATH_MAX];
    log_path_segment(&p->id, g->base, g->generation, ".log", path);
    int64_t size = p->dir_found ? d->size(d, path) : 0;
    if (size == -ENOENT) {
        size = 0;
    }
    if (size < 0) {
        return log_disk_error(err, "read", path, size);
    }
    if (size < (int64_t)g->size && s->config.repairs_missing) {
        log_suspect(p, g, g->base, log_segment_end(p, g));
        return log_missing_make(p, g, err);
    }
    if (size < (int64_t)g->size) {
        return err_set(err, ERR_CORRUPT, "%s is missing or too short (%lld of %u bytes)%s", path,
                       (long long)size, g->size, log_advice(s));
    }
    g->allocated = size > UINT32_MAX ? UINT32_MAX : (uint32_t)size;
    return 0;
}

static int cut_tail(struct store *s, const struct plog *p, struct log_segment *g, struct err *err)
{
    if (g->allocated > g->size) {
        char path[DISK_PATH_MAX];
        log_path_segment(&p->id, g->base, g->generation, ".log", path);
        int e = s->disk->truncate(s->disk, path, g->size);
        if (e) {
            return log_disk_error(err, "truncate", path, e);
        }
    }
    g->allocated = 0;
    g->began = g->size ? 0 : g->began; /* the checkpoint covers its name */
    return 0;
}

static int each_segment(struct store *s, bool cut, struct err *err)
{
    for (struct plog *p = s->first; p; p = p->next) {
        for (uint32_t i = 0; i < p->segments_n; i++) {
            struct log_segment *g = &p->segment[i];
            int e = cut ? cut_tail(s, p, g, err) : check_segment(s, p, g, err);
            if (e) {
                return e;
            }
        }
    }
    return 0;
}

/* Thousands of replicas that never had a record have no folder: one look for all of them. */
static int find_dirs(struct store *s, struct err *err)
{
    struct bytes names = {0};
    int e = log_list(s->disk, "topics", &names, err);
    for (size_t at = 0; !e && at < names.n; at += strlen((char *)names.p + at) + 1) {
        struct plog_id id;
        struct plog *p =
            log_path_parse_dir((const char *)names.p + at, &id) ? store_find(s, &id) : NULL;
        if (p) {
            p->dir_found = true;
        }
    }
    bytes_free(&names);
    return e;
}

int log_sweep_sizes(struct store *s, struct err *err)
{
    int e = find_dirs(s, err);
    return e ? e : each_segment(s, false, err);
}

int log_sweep_tails(struct store *s, struct err *err)
{
    return each_segment(s, true, err);
}

static bool belongs(const struct plog *p, const char *name)
{
    int64_t base;
    uint32_t generation;
    return log_path_parse_segment(name, &base, &generation) &&
           log_segment_find(p, base, generation) != NULL;
}

static int sweep_dir(struct store *s, const struct plog_id *id, const struct plog *p,
                     struct err *err)
{
    struct disk *d = s->disk;
    char dir[DISK_PATH_MAX], path[DISK_PATH_MAX];
    struct bytes names = {0};
    log_path_dir(id, dir);
    int e = log_list(d, dir, &names, err);
    for (size_t at = 0; !e && at < names.n; at += strlen((char *)names.p + at) + 1) {
        const char *name = (const char *)names.p + at;
        size_t dir_n = strlen(dir), name_n = strlen(name);
        if ((p && belongs(p, name)) || dir_n + name_n + 2 > sizeof path) {
            continue;
        }
        memcpy(path, dir, dir_n);
        path[dir_n] = '/';
        memcpy(path + dir_n + 1, name, name_n + 1);
        int x = d->remove(d, path);
        e = x ? log_disk_error(err, "remove", path, x) : 0;
    }
    bytes_free(&names);
    if (!e && !p) {
        int x = d->remove(d, dir);
        e = x ? log_disk_error(err, "remove", dir, x) : 0;
        log_event(LOG_INFO, "log", "removed what a deleted replica left", LOG_T("path", dir));
    }
    return e;
}

int log_sweep_strangers(struct store *s, struct err *err)
{
    struct bytes names = {0};
    int e = log_list(s->disk, "topics", &names, err);
    for (size_t at = 0; !e && at < names.n; at += strlen((char *)names.p + at) + 1) {
        struct plog_id id;
        if (log_path_parse_dir((const char *)names.p + at, &id)) {
            e = sweep_dir(s, &id, store_find(s, &id), err);
        }
    }
    bytes_free(&names);
    return e;
}
