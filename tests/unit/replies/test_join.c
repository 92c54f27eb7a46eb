/* The join against a plain model, with enough entries for files of many blocks. */
#include "base/mem.h"
#include "base/random.h"
#include "replies/join.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

enum { WITHIN_MS = 5000, START_MS = 1000000, STEP_MS = 250 };

/* ---- Temporary files in memory ---- */

struct scratch_file {
    uint8_t *data;
    size_t size;
};

static struct {
    int open_n, opened_n;
    int fails_at; /* the number of the file that cannot be opened; 0: none */
    uint64_t read_bytes;
} files;

static int open_file(const struct gateway *g, uint64_t size_bytes, struct scratch_file **out,
                     struct err *err)
{
    (void)g;
    if (++files.opened_n == files.fails_at)
        return err_set(err, ERR_IO, "full");
    *out = MEM_NEW(struct scratch_file);
    **out = (struct scratch_file){mem_alloc(size_bytes), size_bytes};
    files.open_n++;
    return 0;
}

static int write_file(struct scratch_file *f, uint64_t at, struct slice data, struct err *err)
{
    (void)err;
    assert_true(at + data.n <= f->size);
    memcpy(f->data + at, data.p, data.n);
    return 0;
}

static int read_file(struct scratch_file *f, uint64_t at, void *out, size_t n, struct err *err)
{
    (void)err;
    assert_true(at + n <= f->size);
    memcpy(out, f->data + at, n);
    files.read_bytes += n;
    return 0;
}

static void close_file(struct scratch_file *f)
{
    files.open_n--;
    mem_free(f->data);
    mem_free(f);
}

static const struct scratch_io io = {open_file, write_file, read_file, close_file};

static void begin(struct join *j)
{
    memset(&files, 0, sizeof files);
    join_init(j, &io, NULL);
    j->within_ms = WITHIN_MS;
}

static void end(struct join *j)
{
    join_free(j);
    assert_int_equal(files.open_n, 0);
}

static struct id_entry entry(uint64_t id, int64_t time_ms, int64_t offset)
{
    return (struct id_entry){.hash = random_mix(id), .time_ms = time_ms, .offset = offset};
}

static void match(struct join *j, int64_t requests_from_ms)
{
    struct err err;
    assert_int_equal(join_match(j, requests_from_ms, &err), 0);
}

/* ---- The model ---- */

enum { STEPS = 80, STEP_ENTRIES = 3000, IDS = 150000 };

struct model {
    struct id_entries requests; /* by offset, which is also their age */
    uint32_t id[STEPS * STEP_ENTRIES];
    int64_t newest_reply_ms[IDS];
};

static bool is_open(const struct model *m, size_t i)
{
    const struct id_entry *e = &m->requests.item[i];
    return e->time_ms != 0 && m->newest_reply_ms[m->id[i]] < e->time_ms - WITHIN_MS;
}

static bool is_every_seventh(void *arg, const struct id_entry *e)
{
    (void)arg;
    return e->offset % 7 == 0;
}

static void compare(struct join *j, const struct model *m, int64_t until_ms, size_t limit)
{
    struct join_selection page = {.until_ms = until_ms, .limit = limit};
    struct id_entries got = {0};
    struct join_counts wanted = {0}, counts = join_count(j, until_ms);
    struct err err;
    size_t at = 0, pages_n = 0;
    for (size_t i = 0; i < m->requests.n; i++) {
        if (!is_open(m, i))
            continue;
        bool is_due = m->requests.item[i].time_ms <= until_ms;
        wanted.overdue += is_due;
        wanted.pending += !is_due;
        if (is_due && at == got.n && pages_n++ < 3) {
            at = got.n = 0;
            assert_int_equal(join_select(j, &page, &got, &err), 0);
            assert_in_range(got.n, 1, limit);
            page.after = got.item[got.n - 1];
        }
        if (is_due && at < got.n)
            assert_int_equal(got.item[at++].offset, i);
    }
    assert_int_equal(at, got.n);
    assert_memory_equal(&counts, &wanted, sizeof counts);
    id_entries_free(&got);
}

/* One ID is so frequent that its entries fill many blocks. Replies pause, as if a group had
 * stopped.
 */
static void run_model(uint64_t seed)
{
    struct model *m = MEM_NEW(struct model);
    struct join j;
    struct err err;
    begin(&j);
    for (int step = 0; step < STEPS; step++) {
        int64_t now_ms = START_MS + step * STEP_MS;
        for (uint64_t n = random_next(&seed) % STEP_ENTRIES; n > 0; n--) {
            uint32_t id = random_next(&seed) % 20 == 0 ? 0 : (uint32_t)(random_next(&seed) % IDS);
            m->id[m->requests.n] = id;
            id_entries_add(&j.new_requests, entry(id, now_ms, (int64_t)m->requests.n));
            id_entries_add(&m->requests, entry(id, now_ms, (int64_t)m->requests.n));
        }
        for (uint64_t n = step / 30 == 1 ? 0 : random_next(&seed) % STEP_ENTRIES * 2; n > 0; n--) {
            uint64_t id = step % 25 == 0 && n < 3 ? 0 : random_next(&seed) % IDS;
            m->newest_reply_ms[id] = now_ms;
            id_entries_add(&j.new_replies, entry(id, now_ms, 0));
        }
        match(&j, now_ms);
        if (step == 50) {
            assert_int_equal(join_remove_requests(&j, is_every_seventh, NULL, &err), 0);
            for (size_t i = 0; i < m->requests.n; i += 7)
                m->requests.item[i].time_ms = 0;
        }
        if (step % 4 == 0)
            compare(&j, m, now_ms - WITHIN_MS, 1 + random_next(&seed) % 2000);
    }
    assert_true(files.opened_n > 20);
    assert_in_range(j.open.runs_n + j.replies.runs_n, 2, 16);
    end(&j);
    id_entries_free(&m->requests);
    mem_free(m);
}

static void test_it_equals_the_model(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 3; seed++)
        run_model(seed);
}

/* ---- Single rules ---- */

static void test_an_early_reply_counts_in_either_order(void **state)
{
    (void)state;
    for (int order = 0; order < 3; order++) {
        struct id_entry request[] = {entry(1, START_MS + WITHIN_MS, 0),
                                     entry(1, START_MS + WITHIN_MS + 1, 1),
                                     entry(1, START_MS + WITHIN_MS + 100, 2)};
        struct join j;
        begin(&j);
        request[2].slack_ms = 100; /* it may have been in time */
        if (order == 0) {
            id_entries_add(&j.new_replies, entry(1, START_MS, 0));
            match(&j, START_MS);
        }
        for (size_t i = 0; i < 3; i++)
            id_entries_add(&j.new_requests, request[i]);
        if (order == 1)
            match(&j, START_MS);
        if (order > 0)
            id_entries_add(&j.new_replies, entry(1, START_MS, 0));
        match(&j, START_MS);
        assert_int_equal(join_count(&j, INT64_MAX).overdue, 1);
        assert_int_equal(join_oldest_ms(&j), request[1].time_ms);
        assert_int_equal(j.times.count[0], 2);
        end(&j);
    }
}

static void test_a_lost_reply_makes_requests_unknown(void **state)
{
    struct id_entry held = entry(1, START_MS, 0);
    struct join j;
    (void)state;
    begin(&j);
    held.was_held = true;
    id_entries_add(&j.new_requests, held);
    id_entries_add(&j.new_requests, entry(2, START_MS + 1, 1));
    match(&j, START_MS);
    join_note_loss(&j, START_MS + 10, true);
    id_entries_add(&j.new_requests, entry(3, START_MS + 10 + WITHIN_MS, 2));
    id_entries_add(&j.new_requests, entry(4, START_MS + 11 + WITHIN_MS, 3));
    match(&j, START_MS);
    assert_int_equal(join_count(&j, INT64_MAX).unknown, 2); /* 2 and 3 */
    join_note_loss(&j, START_MS + 10, false);
    id_entries_add(&j.new_replies, entry(2, START_MS + 20, 0));
    match(&j, START_MS);
    assert_int_equal(join_count(&j, INT64_MAX).unknown, 2); /* 1 and 3 */
    assert_int_equal(join_count(&j, INT64_MAX).overdue, 1);
    end(&j);
}

static void test_an_undecoded_reply_leaves_older_requests_overdue(void **state)
{
    struct join j;
    (void)state;
    begin(&j);
    for (int64_t round = 1; round <= 2; round++) {
        struct id_entry reply = entry(0, START_MS + round * 10 * WITHIN_MS, 0);
        const int64_t after_ms[] = {-WITHIN_MS - 1, -WITHIN_MS, WITHIN_MS, WITHIN_MS + 1};
        for (int64_t i = 0; i < 4; i++) {
            int64_t offset = round * 4 + i, time_ms = reply.time_ms + after_ms[i];
            id_entries_add(&j.new_requests, entry((uint64_t)offset, time_ms, offset));
            if (i == 2)
                join_note_undecoded(&j, &reply);
            match(&j, time_ms);
        }
        assert_int_equal(join_count(&j, INT64_MAX).unknown, round * 2);
        assert_int_equal(join_count(&j, INT64_MAX).overdue, round * 2);
    }
    end(&j);
}

static void test_old_replies_expire_and_lookups_read_little(void **state)
{
    struct join j;
    (void)state;
    begin(&j);
    for (int64_t step = 0; step < 400; step++) {
        for (int64_t i = 0; i < 500; i++)
            id_entries_add(&j.new_replies,
                           entry((uint64_t)(step * 500 + i), START_MS + step * STEP_MS, 0));
        match(&j, START_MS + step * STEP_MS);
        assert_true(entry_table_count(&j.replies) <= 3 * 500 * (WITHIN_MS / STEP_MS + 1));
    }
    files.read_bytes = 0;
    id_entries_add(&j.new_requests, entry(399 * 500 - 4000, START_MS + 399 * STEP_MS, 0));
    match(&j, START_MS + 399 * STEP_MS);
    assert_int_equal(join_count(&j, INT64_MAX).overdue, 0);
    assert_in_range(files.read_bytes, 1, 8192 * j.replies.runs_n);
    end(&j);
}

static void test_the_newest_copies_of_each_topic_are_found(void **state)
{
    struct id_entries requests = {0}, found = {0};
    struct join j;
    struct err err;
    (void)state;
    begin(&j);
    for (int64_t offset = 0; offset < 90000; offset++) {
        struct id_entry copy = entry(offset < 80000 ? 1 : 2, START_MS, offset);
        copy.tag = offset % 2 == 1;
        id_entries_add(&j.new_copies, copy);
    }
    match(&j, START_MS);
    id_entries_add(&requests, entry(1, START_MS, 0));
    assert_int_equal(join_find_copies(&j, &requests, 2, &found, &err), 0);
    assert_int_equal(found.n, 4);
    for (size_t i = 0; i < 4; i++)
        assert_int_equal(found.item[i].offset, ((int64_t[]){79998, 79996, 79999, 79997})[i]);
    id_entries_free(&requests);
    id_entries_free(&found);
    end(&j);
}

static void test_a_full_disk_is_reported(void **state)
{
    (void)state;
    for (int fails_at = 1; fails_at <= 3; fails_at++) { /* the third file is that of a merge */
        struct join j;
        struct err err;
        int rc = 0;
        begin(&j);
        files.fails_at = fails_at;
        for (int64_t offset = 0; offset < 20000 && !rc; offset++) {
            id_entries_add(&j.new_requests, entry((uint64_t)offset, START_MS, offset));
            if (j.new_requests.n == 10000)
                rc = join_match(&j, START_MS, &err);
        }
        assert_int_equal(rc, ERR_IO);
        end(&j);
    }
}

/* ---- Memory ---- */

enum { TRANSACTIONS = 300, TRANSACTION_IDS = 3000 };

/* Interleaved transactions, each too small to need a file of its own. Every third aborts. */
static void test_transactions_wait_in_files(void **state)
{
    struct id_list *list[TRANSACTIONS];
    struct join j;
    (void)state;
    begin(&j);
    for (size_t t = 0; t < TRANSACTIONS; t++)
        list[t] = id_list_new(&j.transactions);
    for (uint64_t id = 0; id < TRANSACTIONS * TRANSACTION_IDS; id++) {
        id_entries_add(&list[id % TRANSACTIONS]->newest, entry(id, 1, (int64_t)id));
        join_settle(&j, list[id % TRANSACTIONS]);
        if (id % 10 < 2) {
            id_entries_add(&j.new_requests, entry(id, START_MS, (int64_t)id));
            join_settle(&j, NULL);
        }
    }
    size_t in_memory_n = 0;
    for (size_t t = 0; t < TRANSACTIONS; t++)
        in_memory_n += list[t]->newest.n;
    assert_in_range(in_memory_n, 1, SPOOL_MEMORY_ENTRIES);
    assert_in_range(files.open_n, 1, 8);
    for (size_t t = 0; t < TRANSACTIONS; t++) {
        if (t % 3 != 0)
            join_commit(&j, list[t], &j.new_replies, START_MS);
        assert_true(join_count_new(&j) < JOIN_NEW_ENTRIES_MAX);
        id_list_free(list[t]);
    }
    match(&j, START_MS);
    assert_int_equal(join_count(&j, INT64_MAX).overdue, TRANSACTIONS * TRANSACTION_IDS / 5 / 3);
    assert_int_equal(entry_table_count(&j.replies), TRANSACTIONS * TRANSACTION_IDS / 3 * 2);
    end(&j);
}

static void test_a_transaction_on_a_full_disk_is_reported(void **state)
{
    struct join j;
    struct err err;
    (void)state;
    begin(&j);
    files.fails_at = 2;
    struct id_list *list = id_list_new(&j.transactions);
    for (uint64_t id = 0; id < 10 * SPOOL_MEMORY_ENTRIES; id++) {
        id_entries_add(&list->newest, entry(id, START_MS, 0));
        join_settle(&j, list);
    }
    assert_in_range(list->newest.n, 0, SPOOL_MEMORY_ENTRIES + 1);
    join_commit(&j, list, &j.new_replies, 0);
    id_list_free(list);
    assert_int_equal(join_match(&j, START_MS, &err), ERR_IO);
    assert_string_equal(err.msg, "full");
    end(&j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_it_equals_the_model),
        cmocka_unit_test(test_an_early_reply_counts_in_either_order),
        cmocka_unit_test(test_a_lost_reply_makes_requests_unknown),
        cmocka_unit_test(test_an_undecoded_reply_leaves_older_requests_overdue),
        cmocka_unit_test(test_old_replies_expire_and_lookups_read_little),
        cmocka_unit_test(test_the_newest_copies_of_each_topic_are_found),
        cmocka_unit_test(test_transactions_wait_in_files),
        cmocka_unit_test(test_a_transaction_on_a_full_disk_is_reported),
        cmocka_unit_test(test_a_full_disk_is_reported)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
