/* Compares the files with the metadata after a wipe. The store does not wait for removals and
 * truncations, and does not notice if they fail. */
#include "log/wipe.h"

#include "base/mem.h"
#include "log/internal.h"

#include <errno.h>
#include <stdio.h>

#define REMOVED_DIR     "removed"          /* disk/remover.h */
#define RECOVERY_PREFIX "before-recovery-" /* commands/recover/install.c */

struct listed_file {
    struct plog_id id;
    int64_t base, size;
    uint32_t generation;
};

struct listed_replica {
    struct plog_id id;
    bool syncs_files; /* recovery cuts the tails of files off, but does not sync them */
};

struct leftovers {
    struct listed_replica *replica; /* owned */
    size_t replicas_n, replicas_cap;
    struct map known; /* the IDs of all replicas */

    struct listed_file *file; /* owned */
    size_t files_n, files_cap;
    int sync_status; /* of a segment */
    int code;        /* of the listing, or for what no metadata can explain */
    struct err err;
};

struct leftovers *store_leftovers_begin(const struct store *s)
{
    struct leftovers *l = MEM_NEW(struct leftovers);
    map_init(&l->known, s->config.seed);
    for (const struct plog *p = s->first; p; p = p->next) {
        map_put(&l->known, slice_of(&p->id, sizeof p->id), l);
        if (p->erased.applied > s->wipe.sequence || p->erased.finished > s->wipe.sequence) {
            MEM_ROOM(l->replica, l->replicas_n, l->replicas_cap, 16);
            l->replica[l->replicas_n++] = (struct listed_replica){p->id, !p->cuts_synced};
        }
    }
    return l;
}

void leftovers_free(struct leftovers *l)
{
    mem_free(l->replica);
    mem_free(l->file);
    map_free(&l->known);
    mem_free(l);
}

/* ---- listing ---- */

static const char *name_next(const struct bytes *names, size_t *at)
{
    const char *name = *at < names->n ? (const char *)names->p + *at : NULL;
    *at += name ? strlen(name) + 1 : 0;
    return name;
}

/* The sync makes the absence of all other names durable. */
static int list_and_sync(struct disk *disk, const char *dir, struct bytes *names, struct err *err)
{
    int e = log_list(disk, dir, names, err);
    int status = e ? 0 : disk->sync_dir(disk, dir);
    return status && status != -ENOENT ? log_disk_error(err, "sync", dir, status) : e;
}

static int stray(struct err *err, const char *dir, const char *name)
{
    return err_set(err, ERR_UNAVAILABLE,
                   "%s/%s has not been removed yet; if it stays, restart the node", dir, name);
}

static int list_segment(struct leftovers *l, struct disk *disk, struct listed_file f, bool syncs)
{
    char path[DISK_PATH_MAX];
    log_path_segment(&f.id, f.base, f.generation, ".log", path);
    f.size = disk->size(disk, path);
    if (f.size < 0) {
        return f.size == -ENOENT ? 0 : log_disk_error(&l->err, "read", path, f.size);
    }
    MEM_ROOM(l->file, l->files_n, l->files_cap, 64);
    l->file[l->files_n++] = f;
    int status = syncs ? disk->sync(disk, path) : 0;
    if (!status || status == -ENOENT) {
        return 0;
    }
    l->sync_status = status == -EMFILE || status == -ENFILE ? 0 : status;
    return log_disk_error(&l->err, "sync", path, status);
}

static int list_replica(struct leftovers *l, struct disk *disk, const struct listed_replica *r)
{
    char dir[DISK_PATH_MAX];
    struct bytes names = {0};
    size_t at = 0;
    log_path_dir(&r->id, dir);
    int e = list_and_sync(disk, dir, &names, &l->err);
    for (const char *name; !e && (name = name_next(&names, &at));) {
        struct listed_file f = {.id = r->id};
        if (!log_path_parse_segment(name, &f.base, &f.generation)) {
            e = stray(&l->err, dir, name);
        } else if (!strstr(name, ".index")) { /* an index has only offsets and times */
            e = list_segment(l, disk, f, r->syncs_files);
        }
    }
    bytes_free(&names);
    return e;
}

/* The directory of a deleted replica can remain, for example with an index that was written late.
 */
static int list_deleted(struct leftovers *l, struct disk *disk)
{
    struct bytes names = {0};
    size_t at = 0;
    int e = log_list(disk, "topics", &names, &l->err);
    for (const char *name; !e && (name = name_next(&names, &at));) {
        struct listed_replica r = {0};
        if (log_path_parse_dir(name, &r.id) && !map_get(&l->known, slice_of(&r.id, sizeof r.id))) {
            e = list_replica(l, disk, &r);
        }
    }
    bytes_free(&names);
    int status = e ? 0 : disk->sync_dir(disk, "topics"); /* last: one may just have gone */
    return status ? log_disk_error(&l->err, "sync", "topics", status) : e;
}

static int list_removed(struct leftovers *l, struct disk *disk)
{
    struct bytes names = {0};
    int e = list_and_sync(disk, REMOVED_DIR, &names, &l->err);
    e = !e && names.n ? stray(&l->err, REMOVED_DIR, (const char *)names.p) : e;
    bytes_free(&names);
    return e;
}

/* An operator may still need the journal that a recovery has replaced, so it is not removed. */
static int list_recoveries(struct leftovers *l, struct disk *disk)
{
    char path[DISK_PATH_MAX];
    struct bytes names = {0}, files = {0};
    size_t at = 0;
    int e = log_list(disk, ".", &names, &l->err);
    for (const char *name; !e && (name = name_next(&names, &at));) {
        if (strncmp(name, RECOVERY_PREFIX, strlen(RECOVERY_PREFIX)) != 0 ||
            snprintf(path, sizeof path, "%s/journal", name) >= (int)sizeof path) {
            continue;
        }
        if (disk->size(disk, path) != -ENOTDIR) { /* else it is an operator's archive */
            e = log_list(disk, path, &files, &l->err);
        }
        if (!e && files.n) {
            e = err_set(&l->err, ERR_UNAVAILABLE,
                        "%s was set aside by writ recover and contains records; delete it", path);
        }
    }
    bytes_free(&names);
    bytes_free(&files);
    return e;
}

void leftovers_list(struct leftovers *l, struct disk *disk)
{
    int e = 0;
    for (size_t i = 0; !e && i < l->replicas_n; i++) {
        e = list_replica(l, disk, &l->replica[i]);
    }
    e = e ? e : list_deleted(l, disk);
    e = e ? e : list_removed(l, disk); /* last, because files move there */
    l->code = e ? e : list_recoveries(l, disk);
}

/* ---- comparing ---- */

static int check_file(struct store *s, const struct listed_file *f, struct disk_ops *ops,
                      struct err *err)
{
    char path[DISK_PATH_MAX];
    struct plog *p = store_find(s, &f->id);
    const struct log_segment *g = p ? log_segment_find(p, f->base, f->generation) : NULL;
    log_path_segment(&f->id, f->base, f->generation, ".log", path);
    if (!g) {
        return f->generation >= s->wipe.generation ? 0 : stray(err, ".", path);
    }
    /* While `allocated` is set, the excess is newer than the wipe's checkpoint. */
    if (g == log_active(p) || g->dirty || g->allocated || f->size <= (int64_t)g->size) {
        return 0;
    }
    p->cuts_synced = false;
    disk_ops_add(ops, DISK_BACKGROUND, DISK_TRUNCATE, path)->offset = g->size;
    return err_set(err, ERR_UNAVAILABLE, "%s has not been shortened yet", path);
}

int store_leftovers_check(struct store *s, const struct leftovers *l, struct disk_ops *ops,
                          struct err *err)
{
    if (l->sync_status) { /* a checkpoint's sync might not report it again */
        log_store_fail(s, "sync of a segment", l->sync_status);
    }
    int e = l->code ? err_set(err, l->code, "%s", l->err.msg) : 0;
    for (size_t i = 0; !e && i < l->files_n; i++) {
        e = check_file(s, &l->file[i], ops, err);
    }
    for (size_t i = 0; !e && i < l->replicas_n; i++) {
        struct plog *p = store_find(s, &l->replica[i].id);
        if (p) {
            p->cuts_synced = true;
        }
    }
    return e;
}
