/* Bounds, sequence numbers and copies of the log store. */
#include "diagnostics/logstore.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char directory[64];
static int dir_fd;

static int set_up(void **state)
{
    (void)state;
    memcpy(directory, "/tmp/writ-logstore-XXXXXX", 26);
    dir_fd = open(mkdtemp(directory), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return dir_fd < 0;
}

static int tear_down(void **state)
{
    (void)state;
    (void)unlinkat(dir_fd, "recent-logs/1.jsonl", 0);
    (void)unlinkat(dir_fd, "recent-logs/1.old", 0);
    (void)unlinkat(dir_fd, "recent-logs", AT_REMOVEDIR);
    close(dir_fd);
    return rmdir(directory);
}

static struct logstore *start(int fd, int32_t node)
{
    struct logstore *s = logstore_new();
    assert_int_equal(logstore_start(s, fd, node, NULL), 0);
    return s;
}

static void add(struct logstore *s, int64_t time_ms, const char *event, const char *text)
{
    logstore_add(s, time_ms, LOG_INFO, "test", event, &LOG_T("node", text), 1);
}

static void expect_first(struct logstore *s, bool ascending, const char *text)
{
    struct bytes out = {0};
    logstore_find(s, &(struct logstore_query){.ascending = ascending, .limit = 1}, &out);
    if (strstr(bytes_cstr(&out), text) == NULL)
        fail_msg("%s is not in %.300s", text, bytes_cstr(&out));
    bytes_free(&out);
}

static void test_numbers_rise_when_the_clock_falls(void **state)
{
    (void)state;
    struct logstore *s = start(dir_fd, 1);
    add(s, 5000, "before", "x");
    logstore_free(s);
    s = start(dir_fd, 1);
    add(s, 1000, "after", "line\nbreak");
    expect_first(s, true, "\"before\"");
    expect_first(s, false, "{\"seq\":5000001,\"node\":1,");
    expect_first(s, false, "\"field_node\":\"line\\nbreak\"");
    logstore_free(s);
}

static void test_space_is_bounded(void **state)
{
    static char text[LOGSTORE_TEXT_BYTES * 2];
    struct stat now, old;
    (void)state;
    memset(text, 'x', sizeof text - 1);
    struct logstore *s = logstore_new();
    for (int i = 0; i < 1000; i++)
        add(s, 1, "early", text);
    uint64_t dropped = logstore_dropped(s);
    assert_in_range(dropped, 400, 600);
    assert_int_equal(logstore_start(s, dir_fd, 1, NULL), 0);
    for (int i = 0; i < 3000; i++) {
        if (i % 100 == 0)
            logstore_flush(s, 600000);
        add(s, 2, "late", text);
    }
    expect_first(s, true, "\"late\"");
    assert_int_equal(logstore_dropped(s), dropped);
    logstore_free(s);
    assert_int_equal(fstatat(dir_fd, "recent-logs/1.jsonl", &now, 0), 0);
    assert_int_equal(fstatat(dir_fd, "recent-logs/1.old", &old, 0), 0);
    assert_in_range(now.st_size + old.st_size, LOGSTORE_OWN_BYTES / 3, LOGSTORE_OWN_BYTES);
}

static void test_copies_are_taken_once(void **state)
{
    const char *batch = "junk\n{\"seq\":7,\"node\":1,\"time\":\"2\",\"level\":\"warn\"}\n"
                        "{\"seq\":8,\"node\":1,\"time\":\"2\",\"level\":\"warn\",\"\n";
    (void)state;
    struct logstore *s = start(dir_fd, 2);
    assert_true(logstore_receive(s, slice_str(batch)));
    assert_true(logstore_receive(s, slice_str(batch)));
    expect_first(s, false, "\"warn\"}],\"more\":false");
    logstore_free(s);
}

struct sender {
    struct logstore *store;
    int urgent_calls;
};

static void report_on_third_call(void *arg, bool urgent)
{
    struct sender *sender = arg;
    if (urgent && ++sender->urgent_calls == 3)
        logstore_sent(sender->store, INT64_MAX);
}

static void test_flush_waits_for_a_new_report(void **state)
{
    (void)state;
    struct sender sender = {start(dir_fd, 1), 0};
    logstore_sent(sender.store, INT64_MAX);
    logstore_flush(sender.store, 600000);
    logstore_set_sender(sender.store, report_on_third_call, &sender);
    logstore_flush(sender.store, 600000);
    assert_int_equal(sender.urgent_calls, 3);
    logstore_free(sender.store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_numbers_rise_when_the_clock_falls, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_space_is_bounded, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_flush_waits_for_a_new_report, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_copies_are_taken_once, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
