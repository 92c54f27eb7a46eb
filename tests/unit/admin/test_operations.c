/* The limits of operations. This program is also their child process, and the clock is simulated.
 */
#include "admin/internal.h"

#include <setjmp.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cmocka.h>

#define MINUTE_MS UINT64_C(60000)
enum { PROGRESS_FD = 3 };

static struct admin admin;
static const struct folder directory = {.path = "/absent"};
static struct api_reply reply;
static struct err failure;
static uint64_t now_ms;

uint64_t __wrap_uv_now(const uv_loop_t *loop);
uint64_t __wrap_uv_now(const uv_loop_t *loop)
{
    (void)loop;
    return now_ms;
}

/* The kernel cannot run a cross-compiled program without the script that starts its emulator. */
__typeof__(posix_spawn) __real_posix_spawn, __wrap_posix_spawn;
int __wrap_posix_spawn(pid_t *pid, const char *path, const posix_spawn_file_actions_t *files,
                       const posix_spawnattr_t *attributes, char *const argv[], char *const envp[])
{
    const char *script = getenv("EMULATED_SELF");
    return __real_posix_spawn(pid, script ? script : path, files, attributes, argv, envp);
}

/* "wait" never ends. "step" reports one step and then waits. A number prints a result with so many
 * partitions. */
static int child_main(const char *kind)
{
    long partitions = strtol(kind, NULL, 10);
    const uint8_t progress[16] = {[7] = 1, [15] = 9};
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (strcmp(kind, "step") == 0 && write(PROGRESS_FD, progress, sizeof progress) < 0)
        return 1;
    if (partitions == 0)
        return pause();
    (void)printf("{\"partitions\":[");
    for (long i = 0; i < partitions; i++)
        (void)printf(
            "{\"topic\":\"shop.orders.by-customer\",\"partition\":%ld,\"current\":123456789,"
            "\"new\":123456789,\"start\":0,\"end\":123456789,\"lag\":0,\"clamped\":false},",
            i);
    (void)printf("null]}\n");
    return 0;
}

/* Returns the response, or the error's message. */
static const char *call(struct api_operation work)
{
    struct api_question question = {.work = work};
    struct flight flight = {.admin = &admin};
    struct ask a = {.question = &question, .reply = &reply, .flight = &flight};
    bytes_clear(&reply.body);
    failure = (struct err){0};
    return answer_operation(&a, &failure) ? failure.msg : bytes_cstr(&reply.body);
}

static const char *start(const char *id, const char *principal, const char *kind)
{
    return call((struct api_operation){.step = API_OPERATION_START,
                                       .id = id,
                                       .owner = id,
                                       .principal = principal,
                                       .kind = kind,
                                       .input = SLICE_LIT("\n")});
}

static const char *get(const char *id)
{
    return call((struct api_operation){.step = API_OPERATION_GET, .id = id});
}

static bool runs(const char *response)
{
    return strstr(response, "\"state\":\"running\"") != NULL;
}

static const char *outcome(const char *id)
{
    for (int i = 0; i < 12000 && runs(get(id)); i++)
        usleep(10000);
    return get(id);
}

static int set_up(void **state)
{
    (void)state;
    admin.config.folder = &directory;
    return uv_loop_init(&admin.loop);
}

static int tear_down(void **state)
{
    (void)state;
    operations_close(&admin);
    uv_run(&admin.loop, UV_RUN_DEFAULT);
    bytes_free(&reply.body);
    return uv_loop_close(&admin.loop);
}

static void test_a_principal_gets_only_its_share(void **state)
{
    (void)state;
    assert_true(runs(start("1", "ann", "wait")) && runs(start("2", "ann", "wait")));
    assert_non_null(strstr(start("3", "ann", "wait"), "2 of your operations"));
    assert_true(runs(start("4", "bob", "wait")) && runs(start("5", "eve", "wait")));
    assert_non_null(strstr(start("6", "bob", "wait"), "running 4 operations"));
    (void)call((struct api_operation){.step = API_OPERATION_CANCEL, .id = "1"});
    assert_non_null(strstr(outcome("1"), "\"canceled\""));
    assert_true(runs(start("7", "ann", "wait")));
}

static void test_an_operation_without_progress_is_ended(void **state)
{
    (void)state;
    assert_true(runs(start("1", "ann", "wait")));
    now_ms += 10 * MINUTE_MS - 1;
    assert_true(runs(get("1")));
    now_ms++;
    assert_non_null(strstr(outcome("1"), "\"state\":\"failed\""));
    assert_non_null(strstr(get("1"), "10 minutes without progress"));
}

static void test_progress_extends_the_time(void **state)
{
    (void)state;
    assert_true(runs(start("1", "ann", "step")));
    now_ms += 9 * MINUTE_MS;
    for (int i = 0; i < 12000 && !strstr(get("1"), "\"done\":1,"); i++)
        usleep(10000);
    assert_true(runs(start("2", "ann", "10")));
    now_ms += 9 * MINUTE_MS;
    assert_true(runs(get("1")));
    assert_non_null(strstr(outcome("2"), "\"succeeded\"")); /* a signal has had time to arrive */
    assert_true(runs(get("1")));
}

static void test_a_result_that_is_too_large_is_reported(void **state)
{
    (void)state;
    assert_true(runs(start("1", "ann", "10000")) && runs(start("2", "ann", "20000")));
    assert_non_null(strstr(outcome("1"), "null]}"));
    assert_non_null(strstr(get("1"), "\"result_omitted\":false,\"error\":null"));
    assert_non_null(strstr(outcome("2"), "\"state\":\"succeeded\""));
    assert_non_null(strstr(get("2"), "\"result\":null,\"result_omitted\":true"));
    assert_non_null(strstr(get("2"), "exceeds 2 MiB"));
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_principal_gets_only_its_share, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_an_operation_without_progress_is_ended, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_progress_extends_the_time, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_result_that_is_too_large_is_reported, set_up,
                                        tear_down),
    };
    if (argc > 3 && strcmp(argv[1], "run-operation") == 0)
        return child_main(argv[3]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
