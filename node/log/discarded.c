#include "log/discarded.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "log/internal.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#define PARTIAL_SUFFIX "~"

enum { COPY_STEP_BYTES = 4 << 20 };

/* ---- names ---- */

bool discarded_name_parse(const char *text, struct discarded_name *out)
{
    int64_t *field[] = {&out->first,  &out->end,       &out->epoch,
                        &out->erased, &out->newest_ms, &out->saved_ms};
    char replica[DISK_PATH_MAX];
    size_t n = strcspn(text, ".");
    struct slice rest = slice_str(text + n);
    for (size_t i = 0; i < sizeof field / sizeof *field; i++) {
        *field[i] = slice_take(&rest, i == 0 ? "." : "-") ? slice_take_int(&rest, INT64_MAX) : -1;
        if (*field[i] < 0)
            return false;
    }
    (void)snprintf(replica, sizeof replica, "%.*s", (int)n, text);
    return rest.n == 0 &&
           strlen(text) + sizeof(DISCARDED_DIR "/" PARTIAL_SUFFIX) <= DISK_PATH_MAX &&
           log_path_parse_dir(replica, &out->id);
}

static void put_path(const struct discarded_name *name, const char *suffix, char out[DISK_PATH_MAX])
{
    char replica[DISK_PATH_MAX];
    log_path_dir(&name->id, replica);
    int n = snprintf(out, DISK_PATH_MAX,
                     DISCARDED_DIR "%s.%" PRId64 "-%" PRId64 "-%" PRId64 "-%" PRId64 "-%" PRId64
                                   "-%" PRId64 "%s",
                     replica + strlen("topics"), name->first, name->end, name->epoch, name->erased,
                     name->newest_ms, name->saved_ms, suffix);
    ASSERT(n < DISK_PATH_MAX);
}

void discarded_path(const struct discarded_name *name, char out[DISK_PATH_MAX])
{
    put_path(name, "", out);
}

/* ---- the list ---- */

struct discarded_files *store_discarded(struct store *s)
{
    return &s->discarded;
}

struct discarded_file *discarded_add(struct discarded_files *all, const struct discarded_name *name,
                                     uint64_t size_bytes)
{
    struct discarded_file *file = MEM_NEW(struct discarded_file);
    *file = (struct discarded_file){.next = all->first, .name = *name, .size_bytes = size_bytes};
    all->first = file;
    all->n++;
    all->size_bytes += size_bytes;
    return file;
}

void discarded_forget(struct discarded_files *all, struct discarded_file *file)
{
    struct discarded_file **at = &all->first;
    while (*at != file)
        at = &(*at)->next;
    *at = file->next;
    all->n--;
    all->size_bytes -= file->size_bytes;
    mem_free(file);
}

static int load_file(struct discarded_files *all, struct disk *disk, const char *text)
{
    char path[DISK_PATH_MAX];
    struct discarded_name name;
    if (snprintf(path, sizeof path, DISCARDED_DIR "/%s", text) >= (int)sizeof path)
        return 0;
    if (!discarded_name_parse(text, &name))
        return strstr(text, PARTIAL_SUFFIX) ? disk->remove(disk, path) : 0;
    int64_t size_bytes = disk->size(disk, path);
    discarded_add(all, &name, (uint64_t)max_i64(size_bytes, 0))->state = DISCARDED_SAVED;
    return 0;
}

static void note_name(void *names, const char *name)
{
    bytes_add(names, name, strlen(name) + 1);
}

/* The process may have ended before it had synced a new name or a removal. */
int discarded_load(struct discarded_files *all, struct disk *disk, struct err *err)
{
    struct bytes names = {0};
    int status = disk->list(disk, DISCARDED_DIR, note_name, &names);
    for (size_t at = 0; !status && at < names.n; at += strlen((char *)names.p + at) + 1)
        status = load_file(all, disk, (const char *)names.p + at);
    bytes_free(&names);
    status = status ? status : disk->sync_dir(disk, DISCARDED_DIR);
    return status && status != -ENOENT ? log_disk_error(err, "read", DISCARDED_DIR, status) : 0;
}

/* ---- the files ---- */

struct discarded_copy plog_plan_discarded(struct plog *p, int64_t from, int64_t end,
                                          int64_t time_ms)
{
    ASSERT(p->start_wanted <= from && from < end && end <= p->stable.offset);
    const struct log_segment *g = &p->segment[log_segment_at(p, end - 1)];
    int64_t newest_ms = g->timed && g->max_timestamp >= 0 ? g->max_timestamp : time_ms;
    struct discarded_copy copy = {.name = {.id = p->id,
                                           .first = max_i64(from, g->base),
                                           .end = end,
                                           .epoch = max_i64(plog_epoch_at(p, end - 1), 0),
                                           .erased = p->erased.finished,
                                           .newest_ms = min_i64(newest_ms, time_ms),
                                           .saved_ms = time_ms},
                                  .position = g->hole};
    struct plog_range range;
    struct err err;
    log_path_segment(&p->id, g->base, g->generation, ".log", copy.source);
    if (from > g->base && plog_read(p->store, p, from, 1, INT64_MAX, &range, &err) == 0 &&
        range.size_bytes > 0 && strcmp(range.path, copy.source) == 0)
        copy.position = range.position;
    copy.size_bytes = log_readable(p, g, &p->stable) - copy.position;
    return copy;
}

static int copy_bytes(struct discarded_copy *copy, struct disk *disk, const char *to)
{
    size_t n = (size_t)min_i64((int64_t)(copy->size_bytes - copy->copied_bytes), COPY_STEP_BYTES);
    void *bytes = mem_alloc(n + 1);
    int64_t got = disk->read(disk, copy->source, copy->position + copy->copied_bytes, bytes, n);
    int status = got < 0 ? (int)got : -EIO;
    if (got == (int64_t)n)
        status = disk->write(disk, to, copy->copied_bytes, bytes, n);
    copy->copied_bytes += n;
    mem_free(bytes);
    return status;
}

int discarded_copy_step(struct discarded_copy *copy, struct disk *disk)
{
    char partial[DISK_PATH_MAX], path[DISK_PATH_MAX];
    put_path(&copy->name, PARTIAL_SUFFIX, partial);
    discarded_path(&copy->name, path);
    int status = disk->make_dir(disk, DISCARDED_DIR);
    status = status ? status : copy_bytes(copy, disk, partial);
    if (!status && copy->copied_bytes < copy->size_bytes)
        return 0;
    status = status ? status : disk->sync(disk, partial);
    status = status ? status : disk->sync_dir(disk, ".");
    status = status ? status : disk->rename(disk, partial, path);
    status = status ? status : disk->sync_dir(disk, DISCARDED_DIR);
    if (status)
        (void)discarded_remove(&copy->name, disk);
    return status;
}

int discarded_remove(const struct discarded_name *name, struct disk *disk)
{
    char path[DISK_PATH_MAX];
    put_path(name, PARTIAL_SUFFIX, path);
    int status = disk->remove(disk, path);
    discarded_path(name, path);
    status = status ? status : disk->remove(disk, path);
    status = status ? status : disk->sync_dir(disk, DISCARDED_DIR);
    return status == -ENOENT ? 0 : status;
}

int discarded_to_segment(const struct discarded_name *name, struct disk *disk)
{
    char from[DISK_PATH_MAX], to[DISK_PATH_MAX];
    uint8_t header[LOG_BATCH_HEADER_BYTES] = {0};
    struct log_batch batch;
    discarded_path(name, from);
    int64_t got = disk->read(disk, from, 0, header, sizeof header);
    if (got < 0)
        return (int)got;
    int64_t base = log_batch_parse(header, &batch) ? batch.base_offset : name->first;
    log_path_dir(&name->id, to);
    int status = disk->make_dir(disk, "topics");
    status = status ? status : disk->make_dir(disk, to);
    log_path_segment(&name->id, min_i64(base, name->first), 0, ".log", to);
    return status ? status : disk->rename(disk, from, to);
}
