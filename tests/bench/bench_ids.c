/* The index of IDs on real files; tests/bench/run_ids uses it.
 *
 *   bench_ids compare DIR MILLIONS   stores random IDs in the index and in SQLite, in an empty DIR
 *   bench_ids fill DATA INDEX MILLIONS
 *                                    adds runs of random IDs to a stopped node's index, a directory
 *                                    relative to DATA; each run takes one offset after its end */
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/random.h"
#include "disk/files.h"
#include "idindex/lookup.h"
#include "measure.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <unistd.h>

enum { FLUSH_IDS = 1 << 16, CACHED_FILES = 64 };

static uint64_t written_bytes(void)
{
    char text[256] = "";
    int fd = open("/proc/self/io", O_RDONLY | O_CLOEXEC);
    ASSERT(fd >= 0 && read(fd, text, sizeof text - 1) > 0);
    close(fd);
    const char *field = strstr(text, "wchar:");
    ASSERT(field);
    return strtoull(field + strlen("wchar:"), NULL, 10);
}

static int by_hash(const void *a, const void *b)
{
    return memcmp(a, b, ID_HASH_BYTES);
}

static struct id_entry *random_entries(int64_t from)
{
    struct id_entry *entry = mem_zalloc(FLUSH_IDS, sizeof *entry);
    for (int64_t i = 0; i < FLUSH_IDS; i++) {
        uint64_t number = (uint64_t)(from + i);
        entry[i] = (struct id_entry){.offset = from + i, .stored_s = 1, .digest = number};
        be64_put(entry[i].hash, random_mix(number));
        be32_put(entry[i].hash + 8, (uint32_t)random_mix(~number));
    }
    return entry;
}

static int32_t no_epoch(const void *arg, int64_t offset)
{
    (void)arg;
    (void)offset;
    return -1;
}

/* Returns false if there is no job. */
static bool complete(struct id_index *x, struct id_job *job, struct disk *disk)
{
    struct id_log log = {.end = INT64_MAX, .epoch_at = no_epoch};
    for (bool has_more = job != NULL; has_more; has_more = id_index_apply(x, job, &log)) {
        id_job_run(job, disk);
        ASSERT(job->status == 0);
    }
    bool had_job = job != NULL;
    id_job_free(job);
    return had_job;
}

static void store_in_index(struct disk *disk, int64_t n)
{
    struct id_totals totals = {0};
    struct id_index *x = id_index_new(ID_INDEX_ROOT "/bench", false, &totals, 1);
    id_index_begin(x, 0, 0);
    for (int64_t from = 0; from < n; from += FLUSH_IDS) {
        complete(x, id_index_flush_job(x, random_entries(from), FLUSH_IDS, from + FLUSH_IDS, 0, 0),
                 disk);
        while (complete(x, id_index_merge_job(x, 0), disk))
            complete(x, id_index_next_job(x), disk);
    }
    id_index_free(x);
}

/* Its best case: sorted inserts in large transactions, and no second index for expiry. */
static void store_in_sqlite(int64_t n)
{
    sqlite3 *db;
    sqlite3_stmt *insert;
    ASSERT(sqlite3_open("ids.db", &db) == SQLITE_OK);
    ASSERT(sqlite3_exec(db,
                        "PRAGMA journal_mode=WAL; PRAGMA synchronous=NORMAL;"
                        "PRAGMA cache_size=-32768;"
                        "CREATE TABLE id(hash BLOB PRIMARY KEY, at, stored, digest) WITHOUT ROWID",
                        NULL, NULL, NULL) == SQLITE_OK);
    ASSERT(sqlite3_prepare_v2(db, "INSERT INTO id VALUES(?,?,?,?)", -1, &insert, NULL) ==
           SQLITE_OK);
    for (int64_t from = 0; from < n; from += FLUSH_IDS) {
        struct id_entry *entry = random_entries(from);
        qsort(entry, FLUSH_IDS, sizeof *entry, by_hash);
        ASSERT(sqlite3_exec(db, "BEGIN", NULL, NULL, NULL) == SQLITE_OK);
        for (const struct id_entry *e = entry; e < entry + FLUSH_IDS; e++) {
            sqlite3_bind_blob(insert, 1, e->hash, ID_HASH_BYTES, SQLITE_STATIC);
            sqlite3_bind_int64(insert, 2, e->offset);
            sqlite3_bind_int64(insert, 3, INT32_MAX);
            sqlite3_bind_int64(insert, 4, (int64_t)random_mix(e->digest));
            ASSERT(sqlite3_step(insert) == SQLITE_DONE && sqlite3_reset(insert) == SQLITE_OK);
        }
        ASSERT(sqlite3_exec(db, "COMMIT", NULL, NULL, NULL) == SQLITE_OK);
        mem_free(entry);
    }
    sqlite3_finalize(insert);
    sqlite3_close(db);
}

static void compare(struct disk *disk, int64_t n)
{
    n -= n % FLUSH_IDS;
    for (int is_sqlite = 0; is_sqlite < 2; is_sqlite++) {
        double began_s = now_s();
        uint64_t began_bytes = written_bytes();
        if (is_sqlite)
            store_in_sqlite(n);
        else
            store_in_index(disk, n);
        printf("%-6s %.2f us of processor time and %.0f bytes written for each ID\n",
               is_sqlite ? "SQLite" : "index", (now_s() - began_s) * 1e6 / (double)n,
               (double)(written_bytes() - began_bytes) / (double)n);
    }
}

static void write_random_run(struct disk *disk, const char *dir, const struct id_run_header *header,
                             uint32_t n)
{
    struct id_run_writer w;
    uint64_t random = header->number, step = UINT64_MAX / n;
    id_run_writer_init(&w, dir, header, n);
    for (uint32_t i = 0; i < n; i++) {
        struct id_entry e = {.offset = header->from, .stored_s = header->newest_s};
        be64_put(e.hash, i * step + random_below(&random, step));
        be32_put(e.hash + 8, (uint32_t)random_next(&random));
        ASSERT(id_run_writer_add(&w, disk, &e) == 0);
    }
    ASSERT(id_run_writer_finish(&w, disk, dir) == 0);
    id_run_writer_free(&w);
}

/* The runs have the sizes that merges give them. */
static void fill(struct disk *disk, const char *dir, int64_t n)
{
    struct id_totals totals = {0};
    struct id_index *x = id_index_new(dir, true, &totals, 1);
    while (x->state != ID_INDEX_OPEN)
        complete(x, id_index_next_job(x), disk);
    ASSERT(x->runs_n > 0);
    struct id_run_header header = x->run[x->runs_n - 1].header;
    header.earlier_s = header.newest_s;
    for (int64_t size = ID_RUN_ENTRIES_MAX; n > 0; n -= size) {
        while (size > n && size > FLUSH_IDS)
            size /= ID_MERGE_RUNS_MIN;
        header.number = random_mix(header.number);
        header.from = header.to++;
        write_random_run(disk, dir, &header, (uint32_t)min_i64(size, n));
    }
    id_index_free(x);
}

int main(int argc, char **argv)
{
    bool compares = argc == 4 && strcmp(argv[1], "compare") == 0;
    bool fills = argc == 5 && strcmp(argv[1], "fill") == 0;
    if ((!compares && !fills) || chdir(argv[2]) != 0) {
        fprintf(stderr, "usage: bench_ids compare DIR MILLIONS | fill DATA INDEX MILLIONS\n");
        return 2;
    }
    struct files_root root = {.dir_fd = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    struct files files;
    int64_t n = strtoll(argv[argc - 1], NULL, 10) * 1000000;
    files_init(&files, &root, CACHED_FILES);
    if (compares)
        compare(&files.disk, n);
    else
        fill(&files.disk, argv[3], n);
    files_free(&files);
    return 0;
}
