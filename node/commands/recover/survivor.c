#include "commands/recover/survivor.h"

#include "base/mem.h"
#include "commands/recover/salvage.h"
#include "commands/recover/survivor_plan.h"
#include "disk/files.h"
#include "disk/limits.h"
#include "log/discarded.h"
#include "member/member.h"
#include "raft/offline.h"
#include "threads/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- the catalogue ---- */

static int on_restore(void *arg, struct slice image, struct err *err)
{
    struct remains *r = arg;
    uint64_t index;
    struct slice state;
    int rc = member_image_read(image, &index, &state, err);
    if (rc || index <= catalogue_applied_index(r->catalogue))
        return rc;
    rc = catalogue_restore(r->catalogue, state, err);
    if (rc) {
        salvage_names(r, state);
        return rc;
    }
    bytes_clear(&r->audit);
    r->audit_from = catalogue_audit_head(r->catalogue).seq + 1;
    return 0;
}

static void on_apply(void *arg, uint64_t index, uint64_t term, struct slice entry)
{
    struct remains *r = arg;
    struct result result = {0};
    size_t before = r->audit.n;
    (void)term;
    if (index > catalogue_applied_index(r->catalogue))
        catalogue_apply(r->catalogue, index, entry, NULL, &result, &r->audit);
    if (r->audit.n > before && r->audit.p[r->audit.n - 1] != '\n')
        bytes_add_u8(&r->audit, '\n');
    result_free(&result);
}

/* Loads the catalogue image that a non-voting node keeps, if it is newer than Raft's log. */
static int load_image(struct remains *r, int dir_fd, struct err *err)
{
    struct stat st;
    int fd = openat(dir_fd, IMAGE_FILE, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return 0;
    size_t n = fstat(fd, &st) == 0 ? (size_t)st.st_size : 0;
    void *p = mmap(NULL, n, PROT_READ, MAP_PRIVATE, fd, 0);
    int rc = p == MAP_FAILED ? err_set(err, n ? ERR_IO : ERR_CORRUPT, "%s", strerror(errno))
                             : on_restore(r, slice_of(p, n), err);
    if (p != MAP_FAILED)
        munmap(p, n);
    close(fd);
    if (rc)
        err_wrap(err, IMAGE_FILE);
    if (rc != ERR_CORRUPT || !r->salvages)
        return rc;
    salvage_note(r, err);
    r->damage.catalogue_lost = true;
    return 0;
}

/* A node that has run has a Raft log, even if it has never voted. */
static int read_raft(struct remains *r, const char *raft, const struct raft_node_fsm *fsm,
                     struct raft_offline_end *end, struct err *err)
{
    char path[PATH_MAX + 16];
    (void)snprintf(path, sizeof path, "%s/topics", r->shadow.path);
    int rc = access(raft, F_OK) < 0 && access(path, F_OK) == 0
                 ? err_set(err, ERR_CORRUPT, "the directory raft is missing")
                 : raft_offline_read(raft, r->bundle.raft_id, fsm, !r->salvages, end, err);
    return rc == ERR_CORRUPT && r->salvages ? salvage_raft(r, raft, fsm, end, err) : rc;
}

static int load_catalogue(struct remains *r, int dir_fd, struct err *err)
{
    const struct raft_node_fsm fsm = {.arg = r, .apply = on_apply, .restore = on_restore};
    struct raft_offline_end end = {0};
    char raft[PATH_MAX + 8];
    (void)snprintf(raft, sizeof raft, "%s/raft", r->shadow.path);
    r->audit_from = 1;
    int rc = catalogue_open(&r->catalogue, err);
    rc = rc ? rc : read_raft(r, raft, &fsm, &end, err);
    rc = rc ? rc : load_image(r, dir_fd, err);
    if (rc)
        return rc;
    r->view = catalogue_view(r->catalogue);
    r->audit_own_bytes = r->audit.n;
    r->term = end.term;
    r->self.version = r->view->version;
    r->self.last_term = end.last_term;
    return 0;
}

/* ---- the replicas ---- */

static int read_store(struct survivor *s, int dir_fd, bool salvages, struct err *err)
{
    struct files_root root = {.dir_fd = dir_fd, .borrowed = true};
    struct store_config config = store_config_default();
    struct files files;
    config.rejects_torn_group = salvages;
    randombytes_buf(&config.seed, sizeof config.seed);
    files_init(&files, &root, FDCACHE_DISK_MAX);
    int rc = survivor_list_replicas(s, &files.disk, config, thread_wall_ms(), !salvages, err);
    files_free(&files);
    return rc;
}

static int load_replicas(struct remains *r, int dir_fd, struct err *err)
{
    int rc = read_store(&r->self, dir_fd, r->salvages, err);
    if (rc != ERR_CORRUPT || !r->salvages)
        return rc;
    salvage_note(r, err);
    r->damage.journal = true;
    rc = mkdirat(dir_fd, "new", 0700) < 0 ? err_set(err, ERR_IO, "%s", strerror(errno))
                                          : salvage_journal(r, r->shadow.path, "new", err);
    if (rc == 0 && (renameat(dir_fd, "journal", dir_fd, "new/damaged") < 0 ||
                    renameat(dir_fd, "new/journal", dir_fd, "journal") < 0))
        rc = err_set(err, ERR_IO, "cannot replace the copy of the journal: %s", strerror(errno));
    return rc ? rc : read_store(&r->self, dir_fd, false, err);
}

static int load_discarded(struct remains *r, int dir_fd, const struct discarded_name *file,
                          struct err *err)
{
    struct files_root root = {.dir_fd = dir_fd, .borrowed = true};
    struct files files;
    struct disk *d = &files.disk;
    files_init(&files, &root, FDCACHE_DISK_MAX);
    int status = d->rename(d, "topics", "unused-topics");
    status = status ? status : d->rename(d, "journal", "unused-journal");
    status = status ? status : discarded_to_segment(file, d);
    files_free(&files);
    if (status)
        return err_set(err, ERR_IO, "cannot read the discarded records: %s", strerror(-status));
    int rc = salvage_journal(r, r->shadow.path, ".", err);
    r->damage.journal = r->damage.ranges_n > 0; /* so that they are reported */
    return rc ? rc : read_store(&r->self, dir_fd, false, err);
}

/* ---- opening and closing ---- */

static int load(struct remains *r, int dir_fd, const struct discarded_name *file, struct err *err)
{
    bool found;
    int rc = cluster_file_load(dir_fd, &r->bundle, &found, err);
    if (!rc && !found)
        rc = err_set(err, ERR_NOT_FOUND, "there is no " CLUSTER_FILE ": not a data directory");
    if (rc)
        return rc;
    (void)snprintf(r->self.cluster_id, sizeof r->self.cluster_id, "%s",
                   r->bundle.identity.cluster_id);
    r->self.id = r->bundle.identity.node_id;
    r->self.raft_id = r->bundle.raft_id;
    r->self.broker_epoch = epoch_file_load(dir_fd);
    rc = load_catalogue(r, dir_fd, err);
    if (!rc)
        rc = file ? load_discarded(r, dir_fd, file, err) : load_replicas(r, dir_fd, err);
    rc = rc ? rc : salvage_finish(r, err);
    if (!rc)
        survivor_list_members(&r->self, r->view);
    return rc;
}

static int open_copy(struct remains **out, const char *data, bool salvages,
                     const struct discarded_name *file, struct err *err)
{
    struct remains *r = *out = MEM_NEW(struct remains);
    r->salvages = salvages;
    arena_init(&r->damage.arena, 0);
    int rc = shadow_open(&r->shadow, data, err);
    if (rc)
        return rc;
    int dir_fd = open(r->shadow.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir_fd < 0)
        return err_set(err, ERR_IO, "cannot open %s: %s", r->shadow.path, strerror(errno));
    rc = load(r, dir_fd, file, err);
    close(dir_fd);
    return rc ? err_wrap(err, "%s", data) : 0;
}

int remains_open(struct remains **out, const char *data, bool salvages, struct err *err)
{
    return open_copy(out, data, salvages, NULL, err);
}

int remains_open_discarded(struct remains **out, const char *data,
                           const struct discarded_name *file, struct err *err)
{
    return open_copy(out, data, true, file, err);
}

void remains_tell_damage(const struct remains *r)
{
    struct slice rest = bytes_slice(&r->damage.text);
    for (const uint8_t *end; rest.n && (end = memchr(rest.p, '\n', rest.n));) {
        (void)fprintf(stderr, "writ: %.*s\n", (int)(end - rest.p), rest.p);
        rest = slice_of(end + 1, rest.n - (size_t)(end + 1 - rest.p));
    }
}

void survivor_free(struct survivor *s)
{
    mem_free(s->replica);
    mem_free(s->member);
    *s = (struct survivor){0};
}

void remains_close(struct remains *r)
{
    if (!r)
        return;
    shadow_close(&r->shadow);
    survivor_free(&r->self);
    if (r->view)
        view_unref(r->view);
    if (r->catalogue)
        catalogue_close(r->catalogue);
    bytes_free(&r->audit);
    bytes_free(&r->damage.text);
    mem_free(r->damage.name);
    mem_free(r->damage.range);
    arena_free(&r->damage.arena);
    sodium_memzero(&r->bundle, sizeof r->bundle);
    mem_free(r);
}
