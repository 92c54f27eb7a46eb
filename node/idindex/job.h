/* The file I/O of an index. The index's owner creates a job and applies its result (index.h). In
 * between, id_job_run touches only the job and a disk, so it may run on any thread. */
#ifndef IDINDEX_JOB_H
#define IDINDEX_JOB_H

#include "idindex/run_writer.h"

#define ID_INDEX_ROOT "once" /* the directory that has the directories of all indexes */

enum id_job_kind {
    ID_JOB_LIST,   /* reads the headers of the directory's runs, and removes all other files */
    ID_JOB_LOAD,   /* reads the filters and fences of `run` */
    ID_JOB_FLUSH,  /* writes `entry` as a new run */
    ID_JOB_MERGE,  /* writes the entries of `run` as one run, in several steps */
    ID_JOB_REMOVE, /* removes the files of `run` */
    ID_JOB_LOOKUP, /* reads the pages of `probe` */
};

/* The search for one ID in one page. */
struct id_probe {
    struct id_entry entry; /* has the hash, and the rest if it is found */
    uint64_t number;       /* of the run */
    uint32_t entries_n, page;
    int64_t index_to; /* the index's end when the search began */
    bool is_found;
    int status;
};

struct id_merge_input;

struct id_job {
    enum id_job_kind kind;
    char dir[DISK_PATH_MAX];
    uint64_t cuts;  /* of the index, when the job was created */
    int status;     /* 0 or a negative errno */
    bool makes_dir; /* of a flush */
    bool has_more;  /* a merge needs another step */

    struct id_run *run; /* owned */
    size_t runs_n, runs_cap;
    size_t failed_run;      /* the one that caused `status`; SIZE_MAX: none did */
    struct id_entry *entry; /* owned */
    size_t entries_n;
    struct id_probe *probe; /* owned */
    size_t probes_n, probes_cap;
    struct id_run_writer writer;
    struct id_merge_input *input; /* owned; one for each run */
};

struct id_job *id_job_new(enum id_job_kind kind, const char *dir);
void id_job_add_run(struct id_job *job, const struct id_run_header *header);
void id_job_run(struct id_job *job, struct disk *disk);
void id_job_free(struct id_job *job); /* frees memory only; NULL is allowed */

/* Does the error of a read mean that the file is useless, rather than that resources are short? */
bool id_status_is_damage(int status);
/* Appends the names in a directory, each with its NUL. One that does not exist is empty. */
int id_directory_list(struct disk *disk, const char *dir, struct bytes *names);
int id_directory_remove(struct disk *disk, const char *dir); /* with its files */

#endif
