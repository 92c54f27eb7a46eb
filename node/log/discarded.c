#include "log/discarded.h"

#include "base/log.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "log/arrival.h"
#include "log/internal.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#define PARTIAL_SUFFIX "~"

static const char kind_suffix[DISCARDED_KINDS][sizeof ".review"] = {
    [DISCARDED_KEEP] = ".keep", [DISCARDED_REVIEW] = ".review"};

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
    out->kind = slice_take(&rest, kind_suffix[DISCARDED_REVIEW]) ? DISCARDED_REVIEW
                : slice_take(&rest, kind_suffix[DISCARDED_KEEP]) ? DISCARDED_KEEP
                                                                 : DISCARDED_TAIL;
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
                                   "-%" PRId64 "%s%s",
                     replica + strlen("topics"), name->first, name->end, name->epoch, name->erased,
                     name->newest_ms, name->saved_ms, kind_suffix[name->kind], suffix);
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

struct file_key {
    uint8_t topic[16];
    int64_t partition, end, epoch;
};

static struct slice key_of(const struct discarded_name *name, struct file_key *key)
{
    *key =
        (struct file_key){.partition = name->id.partition, .end = name->end, .epoch = name->epoch};
    memcpy(key->topic, name->id.topic, sizeof key->topic);
    return slice_of(key, sizeof *key);
}

struct discarded_file *discarded_find(const struct discarded_files *all,
                                      const struct discarded_name *name)
{
    struct file_key key;
    return map_get(&all->by_end, key_of(name, &key));
}

static void unindex(struct discarded_files *all, const struct discarded_file *file)
{
    struct file_key key;
    if (discarded_find(all, &file->name) == file)
        (void)map_remove(&all->by_end, key_of(&file->name, &key));
}

struct discarded_file *discarded_add(struct discarded_files *all, const struct discarded_name *name,
                                     uint64_t size_bytes)
{
    struct discarded_file *file = MEM_NEW(struct discarded_file);
    *file = (struct discarded_file){.next = all->first, .name = *name, .size_bytes = size_bytes};
    if (all->first)
        all->first->previous = file;
    else
        map_init(&all->by_end, (uint64_t)name->saved_ms);
    struct file_key key;
    (void)map_put(&all->by_end, key_of(name, &key), file);
    all->first = file;
    all->n++;
    all->size_bytes += size_bytes;
    all->of_kind[name->kind].files++;
    all->of_kind[name->kind].bytes += (int64_t)size_bytes;
    return file;
}

void discarded_set_removed(struct discarded_files *all, struct discarded_file *file)
{
    file->state = DISCARDED_REMOVED;
    all->size_bytes -= file->size_bytes;
    all->of_kind[file->name.kind].files--;
    all->of_kind[file->name.kind].bytes -= (int64_t)file->size_bytes;
}

void discarded_forget(struct discarded_files *all, struct discarded_file *file)
{
    *(file == all->first ? &all->first : &file->previous->next) = file->next;
    if (file->next)
        file->next->previous = file->previous;
    unindex(all, file);
    if (!all->first)
        map_free(&all->by_end);
    all->n--;
    if (file->state != DISCARDED_REMOVED)
        discarded_set_removed(all, file);
    mem_free(file->copy);
    mem_free(file);
}

/* A partial file that cannot be removed is listed, so that the broker tries again. */
static void load_file(struct discarded_files *all, struct disk *disk, const char *text)
{
    char path[DISK_PATH_MAX], stem[DISK_PATH_MAX];
    struct discarded_name name;
    if (snprintf(path, sizeof path, DISCARDED_DIR "/%s", text) >= (int)sizeof path)
        return;
    size_t n = strcspn(text, PARTIAL_SUFFIX);
    bool is_partial = strcmp(text + n, PARTIAL_SUFFIX) == 0;
    (void)snprintf(stem, sizeof stem, "%.*s", (int)n, text);
    if (!discarded_name_parse(is_partial ? stem : text, &name) ||
        (is_partial && disk->remove(disk, path) == 0))
        return;
    struct discarded_file *file =
        discarded_add(all, &name, (uint64_t)max_i64(disk->size(disk, path), 0));
    if (is_partial)
        unindex(all, file);
    else
        file->state = DISCARDED_SAVED;
}

static void note_name(void *names, const char *name)
{
    bytes_add(names, name, strlen(name) + 1);
}

/* The process may have ended before it had synced a new name or a removal. */
void discarded_load(struct discarded_files *all, struct disk *disk)
{
    struct bytes names = {0};
    int status = disk->list(disk, DISCARDED_DIR, note_name, &names);
    for (size_t at = 0; !status && at < names.n; at += strlen((char *)names.p + at) + 1)
        load_file(all, disk, (const char *)names.p + at);
    bytes_free(&names);
    status = status ? status : disk->sync_dir(disk, DISCARDED_DIR);
    if (!status || status == -ENOENT)
        return;
    all->is_unreadable = true;
    log_event(LOG_WARN, "log", "discarded records cannot be listed", LOG_I("errno", -status));
    for (const struct discarded_file *f = all->first; f; f = f->next)
        unindex(all, f); /* its name may not be durable */
}

/* ---- the files ---- */

struct discarded_copy plog_plan_discarded(struct plog *p, int64_t from, int64_t end,
                                          int64_t time_ms)
{
    ASSERT(p->start_wanted <= from && from < end && end <= p->stable.offset);
    const struct log_segment *g = &p->segment[log_segment_at(p, end - 1)];
    int64_t newest_ms = g->timed && g->max_timestamp >= 0 ? g->max_timestamp : time_ms;
    newest_ms = plog_retention_time(p, end - 1, newest_ms);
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
    size_t n =
        (size_t)min_i64((int64_t)(copy->size_bytes - copy->copied_bytes), DISCARDED_STEP_BYTES);
    void *bytes = mem_alloc(n + 1);
    int64_t got = disk->read(disk, copy->source, copy->position + copy->copied_bytes, bytes, n);
    int status = got < 0 ? (int)got : -EIO;
    if (got == (int64_t)n)
        status = disk->write(disk, to, copy->copied_bytes, bytes, n);
    copy->copied_bytes += n;
    mem_free(bytes);
    return status;
}

static int remove_names(const struct discarded_name *name, struct disk *disk)
{
    char path[DISK_PATH_MAX];
    put_path(name, PARTIAL_SUFFIX, path);
    int status = disk->remove(disk, path);
    discarded_path(name, path);
    status = status ? status : disk->remove(disk, path);
    return status == -ENOENT ? 0 : status;
}

static int task_begin(struct discarded_task *task, struct disk *disk)
{
    char path[DISK_PATH_MAX];
    if (task->state == DISCARDED_REMOVING)
        return remove_names(&task->copy.name, disk);
    put_path(&task->copy.name, task->state == DISCARDED_SAVING ? PARTIAL_SUFFIX : "", path);
    if (task->state == DISCARDED_SAVED)
        return (int)min_i64(disk->size(disk, path), 0);
    int status = disk->make_dir(disk, DISCARDED_DIR);
    return status ? status : copy_bytes(&task->copy, disk, path);
}

static bool is_copied(const struct discarded_task *task)
{
    return task->state == DISCARDED_SAVING && !task->status &&
           task->copy.copied_bytes == task->copy.size_bytes;
}

static bool changes_directory(const struct discarded_task *task)
{
    return is_copied(task) || (task->state == DISCARDED_REMOVING && !task->status);
}

/* Syncs the complete copies together, and gives them their names. */
static void publish_copies(struct discarded_task *task, size_t n, struct disk *disk)
{
    struct disk_sync *sync = mem_zalloc(n + 1, sizeof *sync);
    size_t copies_n = 0, which;
    for (size_t i = 0; i < n; i++)
        if (is_copied(&task[i]))
            put_path(&task[i].copy.name, PARTIAL_SUFFIX, sync[copies_n++].path);
    sync[copies_n] = (struct disk_sync){.path = ".", .is_dir = true};
    int status = copies_n > 0 ? disk->sync_all(disk, sync, copies_n + 1, &which) : 0;
    for (size_t i = 0, k = 0; i < n; i++) {
        char path[DISK_PATH_MAX];
        discarded_path(&task[i].copy.name, path);
        if (is_copied(&task[i]))
            task[i].status = status ? status : disk->rename(disk, sync[k++].path, path);
    }
    mem_free(sync);
}

void discarded_run(struct discarded_task *task, size_t n, struct disk *disk)
{
    ASSERT(n > 0 && n <= DISCARDED_BATCH_MAX);
    bool needs_sync = false;
    for (size_t i = 0; i < n; i++) {
        task[i].status = task_begin(&task[i], disk);
        needs_sync |= changes_directory(&task[i]);
    }
    publish_copies(task, n, disk);
    int status = needs_sync ? disk->sync_dir(disk, DISCARDED_DIR) : 0;
    for (size_t i = 0; i < n; i++) {
        if (changes_directory(&task[i]))
            task[i].status = status == -ENOENT && task[i].state == DISCARDED_REMOVING ? 0 : status;
        if (task[i].state == DISCARDED_SAVING && task[i].status)
            (void)remove_names(&task[i].copy.name, disk);
    }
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
