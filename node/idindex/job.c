#include "idindex/job.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

struct id_merge_input {
    uint8_t pages[ID_IO_PAGES * ID_PAGE_BYTES];
    uint32_t taken_n;    /* entries of the run */
    const uint8_t *next; /* in `pages`; NULL at the end */
};

struct id_job *id_job_new(enum id_job_kind kind, const char *dir)
{
    struct id_job *job = MEM_NEW(struct id_job);
    job->kind = kind;
    job->failed_run = SIZE_MAX;
    snprintf(job->dir, sizeof job->dir, "%s", dir);
    return job;
}

void id_job_add_run(struct id_job *job, const struct id_run_header *header)
{
    MEM_ROOM(job->run, job->runs_n, job->runs_cap, 8);
    job->run[job->runs_n++] = (struct id_run){.header = *header};
}

void id_job_free(struct id_job *job)
{
    if (!job)
        return;
    for (size_t i = 0; i < job->runs_n; i++)
        id_run_release(&job->run[i]);
    id_run_writer_free(&job->writer);
    mem_free(job->run);
    mem_free(job->entry);
    mem_free(job->probe);
    mem_free(job->input);
    mem_free(job);
}

bool id_status_is_damage(int status)
{
    return status != 0 && status != -EMFILE && status != -ENFILE && status != -ENOMEM &&
           status != -EAGAIN;
}

/* ---- directories ---- */

static void add_name(void *arg, const char *name)
{
    bytes_add(arg, name, strlen(name) + 1);
}

int id_directory_list(struct disk *disk, const char *dir, struct bytes *names)
{
    int status = disk->list(disk, dir, add_name, names);
    return status == -ENOENT ? 0 : status;
}

static int remove_file(struct disk *disk, const char *dir, const char *name)
{
    char path[DISK_PATH_MAX];
    if (snprintf(path, sizeof path, "%s/%s", dir, name) >= (int)sizeof path)
        return -ENAMETOOLONG;
    return disk->remove(disk, path);
}

int id_directory_remove(struct disk *disk, const char *dir)
{
    struct bytes names = {0};
    int status = id_directory_list(disk, dir, &names);
    for (size_t at = 0; !status && at < names.n; at += strlen((char *)names.p + at) + 1)
        status = remove_file(disk, dir, (char *)names.p + at);
    bytes_free(&names);
    return status ? status : disk->remove(disk, dir);
}

static int list_runs(struct id_job *job, struct disk *disk)
{
    struct bytes names = {0};
    int status = id_directory_list(disk, job->dir, &names);
    for (size_t at = 0; !status && at < names.n; at += strlen((char *)names.p + at) + 1) {
        const char *name = (char *)names.p + at;
        struct id_run_header header;
        uint64_t number;
        status = id_run_parse_name(name, &number)
                     ? id_run_read_header(disk, job->dir, number, &header)
                     : -EBADMSG;
        if (!status) {
            id_job_add_run(job, &header);
        } else if (id_status_is_damage(status)) {
            (void)remove_file(disk, job->dir, name); /* if it stays, it is ignored again */
            status = 0;
        }
    }
    bytes_free(&names);
    return status;
}

/* ---- whole runs ---- */

static int load_runs(struct id_job *job, struct disk *disk)
{
    for (size_t i = 0; i < job->runs_n; i++) {
        int status = id_run_load(disk, job->dir, &job->run[i]);
        if (status) {
            job->failed_run = i;
            return status;
        }
    }
    return 0;
}

/* A file that stays is recognized as outdated at the next start. */
static void remove_runs(struct id_job *job, struct disk *disk)
{
    char path[DISK_PATH_MAX];
    for (size_t i = 0; i < job->runs_n; i++) {
        id_run_path(job->dir, job->run[i].header.number, path);
        (void)disk->remove(disk, path);
    }
}

static int by_hash_then_newest(const void *a, const void *b)
{
    const struct id_entry *x = a, *y = b;
    int order = memcmp(x->hash, y->hash, ID_HASH_BYTES);
    return order ? order : (x->offset < y->offset) - (x->offset > y->offset);
}

static int make_directory(struct disk *disk, const char *dir)
{
    int status = disk->make_dir(disk, ID_INDEX_ROOT);
    if (!status)
        status = disk->make_dir(disk, dir);
    if (!status)
        status = disk->sync_dir(disk, ID_INDEX_ROOT);
    return status ? status : disk->sync_dir(disk, ".");
}

static int flush_entries(struct id_job *job, struct disk *disk)
{
    if (job->entries_n > 0)
        qsort(job->entry, job->entries_n, sizeof *job->entry, by_hash_then_newest);
    int status = job->makes_dir ? make_directory(disk, job->dir) : 0;
    for (size_t i = 0; !status && i < job->entries_n; i++)
        status = id_run_writer_add(&job->writer, disk, &job->entry[i]);
    return status ? status : id_run_writer_finish(&job->writer, disk, job->dir);
}

/* ---- merging ---- */

static int input_advance(struct id_job *job, struct disk *disk, size_t i)
{
    struct id_merge_input *in = &job->input[i];
    const struct id_run_header *h = &job->run[i].header;
    uint32_t page = in->taken_n / ID_PAGE_ENTRIES, place = in->taken_n % ID_PAGE_ENTRIES;
    in->next = NULL;
    if (in->taken_n == h->entries_n)
        return 0;
    if (place == 0 && page % ID_IO_PAGES == 0) {
        uint32_t n = (uint32_t)min_u64(id_run_pages(h) - page, ID_IO_PAGES);
        int status = id_run_read_pages(disk, job->dir, h->number, page, n, false, in->pages);
        if (status) {
            job->failed_run = i;
            return status;
        }
    }
    in->next =
        in->pages + (size_t)(page % ID_IO_PAGES) * ID_PAGE_BYTES + (size_t)place * ID_ENTRY_BYTES;
    in->taken_n++;
    return 0;
}

/* Returns the input with the lowest hash, and of several the newest. SIZE_MAX: all have ended. */
static size_t lowest_input(const struct id_job *job)
{
    size_t lowest = SIZE_MAX;
    for (size_t i = 0; i < job->runs_n; i++) {
        const uint8_t *next = job->input[i].next;
        if (next &&
            (lowest == SIZE_MAX || memcmp(next, job->input[lowest].next, ID_HASH_BYTES) <= 0))
            lowest = i;
    }
    return lowest;
}

static int merge_step(struct id_job *job, struct disk *disk)
{
    int status = 0;
    job->has_more = false;
    if (!job->input) {
        job->input = mem_zalloc(job->runs_n, sizeof *job->input);
        for (size_t i = 0; !status && i < job->runs_n; i++)
            status = input_advance(job, disk, i);
    }
    for (int n = 0; !status && n < ID_MERGE_STEP_ENTRIES; n++) {
        struct id_entry entry;
        size_t i = lowest_input(job);
        if (i == SIZE_MAX)
            return id_run_writer_finish(&job->writer, disk, job->dir);
        id_entry_get(job->input[i].next, &entry);
        status = id_run_writer_add(&job->writer, disk, &entry);
        if (!status)
            status = input_advance(job, disk, i);
    }
    job->has_more = !status;
    return status;
}

/* ---- lookups ---- */

static void read_probes(struct id_job *job, struct disk *disk)
{
    uint8_t page[ID_PAGE_BYTES];
    for (struct id_probe *p = job->probe; p < job->probe + job->probes_n; p++) {
        struct id_entry wanted = p->entry;
        p->status = id_run_read_pages(disk, job->dir, p->number, p->page, 1, false, page);
        p->is_found =
            !p->status && id_page_find(page, p->page, p->entries_n, wanted.hash, &p->entry);
    }
}

void id_job_run(struct id_job *job, struct disk *disk)
{
    switch (job->kind) {
    case ID_JOB_LIST:
        job->status = list_runs(job, disk);
        break;
    case ID_JOB_LOAD:
        job->status = load_runs(job, disk);
        break;
    case ID_JOB_FLUSH:
        job->status = flush_entries(job, disk);
        break;
    case ID_JOB_MERGE:
        job->status = merge_step(job, disk);
        break;
    case ID_JOB_REMOVE:
        remove_runs(job, disk);
        break;
    case ID_JOB_LOOKUP:
        read_probes(job, disk);
        break;
    }
}
