/* A store in a directory, through the interface of tierstore.h. tests/system/tier/tier_store.py has
 * what it shares with a bucket. */
#include "objectstore/tier/limits.h"
#include "objectstore/tier/tierstore.h"
#include "os/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

enum { PATIENT_MS = 300000 };

static char base[64];
static struct tierstore *store;
/* A store whose threads hang is never freed. This keeps LeakSanitizer from reporting it. */
static struct tierstore *volatile opened[64];
static size_t opened_n;
static char message[TIER_MESSAGE_MAX];

/* ---- The file system, with faults ---- */

static atomic_int sync_error, device_shift, hanging;
static atomic_bool hangs, records;
static char calls[512]; /* while `records` is set */

static void record(const char *text)
{
    if (records)
        (void)snprintf(calls + strlen(calls), sizeof calls - strlen(calls), "%s ", text);
}

int __real_fstat(int fd, struct stat *st);
int __real_renameat(int from_at, const char *from, int to_at, const char *to);
int __wrap_fsync(int fd);
int __wrap_fstat(int fd, struct stat *st);
int __wrap_renameat(int from_at, const char *from, int to_at, const char *to);

int __wrap_fsync(int fd)
{
    char link[64], path[PATH_MAX] = "";
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (readlink(link, path, sizeof path - 1) > 0)
        record(strstr(path, ".uploads/") != NULL ? "file" : strrchr(path, '/') + 1);
    for (hanging++; hangs;)
        clock_pause_ms(1);
    hanging--;
    errno = sync_error;
    return sync_error != 0 ? -1 : 0;
}

int __wrap_fstat(int fd, struct stat *st)
{
    int rc = __real_fstat(fd, st);
    st->st_dev += (dev_t)device_shift;
    return rc;
}

int __wrap_renameat(int from_at, const char *from, int to_at, const char *to)
{
    int rc = __real_renameat(from_at, from, to_at, to);
    if (rc == 0)
        record("rename");
    return rc;
}

/* ---- */

static void open_store(struct tierstore_config config)
{
    config.location = config.location != NULL ? config.location : "store";
    config.stall_ms = config.stall_ms != 0 ? config.stall_ms : PATIENT_MS;
    config.data = "data";
    config.node_id = 7;
    tierstore_free(store);
    assert_int_equal(tierstore_new(&store, &config, NULL), 0);
    opened[opened_n++] = store;
}

static int set_up(void **state)
{
    (void)state;
    (void)snprintf(base, sizeof base, "/tmp/writ-tierstore-XXXXXX");
    sync_error = device_shift = 0;
    if (mkdtemp(base) == NULL || chdir(base) != 0 || mkdir("store", 0700) != 0)
        return -1;
    open_store((struct tierstore_config){0});
    return 0;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *walk)
{
    (void)st;
    (void)type;
    (void)walk;
    return remove(path) != 0 && errno != ENOENT;
}

static int tear_down(void **state)
{
    (void)state;
    hangs = records = false;
    tierstore_free(store);
    store = NULL;
    return chdir("/") | nftw(base, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}

static struct tier_op *new_op(enum tier_op_kind kind, const char *name)
{
    struct tier_op *op = tier_op_new(kind, name);
    op->body = kind == TIER_OP_PUT ? buf_from("body", 4) : NULL;
    return op;
}

static enum tier_status run(enum tier_op_kind kind, const char *name)
{
    struct tier_op *op = new_op(kind, name);
    tierstore_execute(store, op);
    enum tier_status status = op->status;
    memcpy(message, op->message, sizeof message);
    tier_op_free(op);
    return status;
}

static bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

static void create(const char *path, time_t age_s)
{
    const struct timespec then[2] = {{time(NULL) - age_s, 0}, {time(NULL) - age_s, 0}};
    int fd = open(path, O_WRONLY | O_CREAT, 0600);
    assert_int_equal(futimens(fd, then) | close(fd), 0);
}

static void test_a_put_is_synced_in_order(void **state)
{
    (void)state;
    records = true;
    assert_int_equal(run(TIER_OP_PUT, "c/t/0/x"), TIER_OK);
    assert_string_equal(calls, "file rename 0 t c store ");
}

static void test_a_failed_put_leaves_nothing(void **state)
{
    static const int error[] = {ENOSPC, EDQUOT, EACCES, EROFS, EIO};
    static const enum tier_status status[] = {TIER_FULL, TIER_FULL, TIER_DENIED, TIER_DENIED,
                                              TIER_UNAVAILABLE};
    (void)state;
    for (size_t i = 0; i < sizeof error / sizeof *error; i++) {
        sync_error = error[i];
        assert_int_equal(run(TIER_OP_PUT, "c/t/x"), status[i]);
        assert_non_null(strstr(message, strerror(error[i])));
        assert_int_equal(rmdir("store/c/.uploads") | rmdir("store/c"), 0);
    }
}

static void test_what_is_cleaned_up(void **state)
{
    (void)state;
    assert_int_equal(mkdir("store/c", 0700) | mkdir("store/c/.uploads", 0700), 0);
    create("store/c/.uploads/7-1-0", 0);
    create("store/c/.uploads/70-1-0", 0);
    create("store/c/.uploads/8-1-0", TIERSTORE_STALE_S + 60);
    assert_int_equal(run(TIER_OP_PUT, "c/t/0/x") | run(TIER_OP_PUT, "c/t/1/x"), TIER_OK);
    assert_false(exists("store/c/.uploads/7-1-0") || exists("store/c/.uploads/8-1-0"));
    assert_true(exists("store/c/.uploads/70-1-0"));
    assert_int_equal(run(TIER_OP_DELETE, "c/t/0/x"), TIER_OK);
    assert_true(!exists("store/c/t/0") && exists("store/c/t/1/x"));
    assert_int_equal(run(TIER_OP_DELETE, "c/t/1/x"), TIER_OK);
    assert_false(exists("store/c/t"));
}

static void test_a_root_that_is_not_the_store(void **state)
{
    (void)state;
    assert_int_equal(run(TIER_OP_PUT, "c/x"), TIER_OK);
    assert_int_equal(rename("store", "away"), 0);
    for (enum tier_op_kind kind = 0; kind < TIER_OP_KINDS; kind++)
        assert_int_equal(run(kind, kind == TIER_OP_LIST ? "c/" : "c/x"), TIER_UNAVAILABLE);
    assert_int_equal(mkdir("store", 0700), 0);
    assert_int_equal(run(TIER_OP_PUT, "c/y"), TIER_UNAVAILABLE); /* after a bind mount */
    device_shift = 1;                                            /* an empty mount point */
    assert_int_equal(run(TIER_OP_GET, "c/x"), TIER_UNAVAILABLE);
    assert_int_equal(run(TIER_OP_PUT, "c/y"), TIER_UNAVAILABLE);
    assert_int_equal(rename("away", "store"), 0);
    device_shift = 2; /* mounted again */
    assert_int_equal(run(TIER_OP_GET, "c/x"), TIER_OK);

    assert_int_equal(mkdir("data", 0700) | mkdir("data/in", 0700) | symlink("data/in", "link"), 0);
    open_store((struct tierstore_config){.location = "link"});
    assert_int_equal(run(TIER_OP_PUT, "c/x"), TIER_UNAVAILABLE);
    assert_non_null(strstr(message, "inside the data directory"));
    open_store((struct tierstore_config){.read_only = true});
    assert_int_equal(run(TIER_OP_DELETE, "c/x"), TIER_DENIED);
    assert_int_equal(run(TIER_OP_GET, "c/x"), TIER_OK);
}

/* "a-" and "a.b" sort before "a/x", and "a0" after it. The first pass over c/m finds no file. */
static void test_a_long_listing(void **state)
{
    enum { EMPTY = TIER_LIST_NAMES + 10, FILES = 2 * TIER_LIST_NAMES + 50 };
    struct bytes expected = {0}, found = {0};
    char path[64];
    (void)state;
    assert_int_equal(run(TIER_OP_PUT, "c/a0") | run(TIER_OP_PUT, "c/a/x") |
                         run(TIER_OP_PUT, "c/a.b") | run(TIER_OP_PUT, "c/a-") |
                         run(TIER_OP_PUT, "c/m/z"),
                     TIER_OK);
    bytes_add_str(&expected, "c/a-\nc/a.b\nc/a/x\nc/a0\n");
    for (int i = 0; i < EMPTY + FILES; i++) {
        (void)snprintf(path, sizeof path, "store/c/m/%05d", i);
        assert_int_equal(i < EMPTY ? mkdir(path, 0700) : mknod(path, S_IFREG | 0600, 0), 0);
        if (i >= EMPTY)
            bytes_printf(&expected, "%s\n", path + strlen("store/"));
    }
    bytes_add_str(&expected, "c/m/z\n");
    struct tier_op *op = tier_op_new(TIER_OP_LIST, "c/");
    for (int page = 0; page < 3; page++) {
        tierstore_execute(store, op);
        assert_int_equal(op->status, TIER_OK);
        assert_int_equal(op->has_more, page < 2);
        bytes_add_slice(&found, buf_bytes(op->body));
        const char *last = memrchr(op->body->data, '\n', op->body->n - 1);
        (void)snprintf(op->after, sizeof op->after, "%.*s",
                       (int)((char *)op->body->data + op->body->n - last - 2), last + 1);
    }
    assert_string_equal(bytes_cstr(&found), bytes_cstr(&expected));
    tier_op_free(op);
    bytes_free(&expected);
    bytes_free(&found);
}

static sem_t returned;
static atomic_int statuses[TIER_STATUSES];

static void count(void *arg, struct tier_op *op)
{
    (void)arg;
    statuses[op->status]++;
    tier_op_free(op);
    sem_post(&returned);
}

static void start_counting(void)
{
    for (size_t i = 0; i < TIER_STATUSES; i++)
        statuses[i] = 0;
    sem_init(&returned, 0, 0);
}

/* The path takes long to resolve, so that the threads examine the directory at the same time. */
static void test_concurrent_first_operations(void **state)
{
    enum { ROUNDS = 10, GETS = 8, DETOURS = 300 };
    struct bytes path = {0};
    (void)state;
    for (int i = 0; i < DETOURS; i++)
        bytes_add_str(&path, "store/../");
    bytes_add_str(&path, "store");
    for (int round = 0; round < ROUNDS; round++) {
        open_store((struct tierstore_config){.location = bytes_cstr(&path)});
        start_counting();
        for (int i = 0; i < GETS; i++)
            tierstore_submit(store, new_op(TIER_OP_GET, "c/x"), count, NULL);
        for (int i = 0; i < GETS; i++)
            sem_wait(&returned);
        assert_int_equal(statuses[TIER_MISSING], GETS);
    }
    bytes_free(&path);
}

static void start_hanging_puts(int n)
{
    start_counting();
    hangs = true;
    for (int i = 0; i < n; i++)
        tierstore_submit(store, new_op(TIER_OP_PUT, "c/late"), count, NULL);
}

static void test_a_hanging_mount_has_a_deadline(void **state)
{
    enum { PUTS = 3 * TIERSTORE_WRITE_THREADS };
    (void)state;
    open_store((struct tierstore_config){.stall_ms = 50});
    start_hanging_puts(PUTS);
    for (int i = 0; i < PUTS; i++)
        sem_wait(&returned);
    assert_int_equal(statuses[TIER_SLOW], PUTS);
    hangs = false;
    open_store((struct tierstore_config){0});
    assert_int_equal(run(TIER_OP_GET, "c/late"), TIER_MISSING);
}

static void test_hanging_uploads_hold_up_nothing(void **state)
{
    (void)state;
    assert_int_equal(run(TIER_OP_PUT, "c/x"), TIER_OK);
    start_hanging_puts(TIERSTORE_WRITE_THREADS + 1);
    while (hanging < TIERSTORE_WRITE_THREADS)
        clock_pause_ms(1);
    assert_int_equal(run(TIER_OP_GET, "c/x") | run(TIER_OP_LIST, "c/"), TIER_OK);
    tierstore_stop(store);
    assert_int_equal(run(TIER_OP_GET, "c/x"), TIER_UNAVAILABLE);
    tierstore_submit(store, new_op(TIER_OP_GET, "c/x"), count, NULL);
    assert_int_equal(statuses[TIER_UNAVAILABLE], TIERSTORE_WRITE_THREADS + 2);
    assert_int_equal(hanging, TIERSTORE_WRITE_THREADS);
    hangs = false;
    for (int64_t until_ms = clock_monotonic_ms() + PATIENT_MS; rmdir("store/c/.uploads") != 0;) {
        assert_true(clock_monotonic_ms() < until_ms);
        clock_pause_ms(1);
    }
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {CASE(test_a_put_is_synced_in_order),
                                       CASE(test_a_failed_put_leaves_nothing),
                                       CASE(test_what_is_cleaned_up),
                                       CASE(test_a_root_that_is_not_the_store),
                                       CASE(test_a_long_listing),
                                       CASE(test_concurrent_first_operations),
                                       CASE(test_a_hanging_mount_has_a_deadline),
                                       CASE(test_hanging_uploads_hold_up_nothing)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
