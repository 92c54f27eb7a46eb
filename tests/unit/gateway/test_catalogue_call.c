/* Requests from a gateway loop to the catalogue. */
#include "base/mem.h"
#include "catalogue/request.h"
#include "gateway/thread.h"
#include "threads/inbox.h"

#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include <cmocka.h>

enum { CALLS = 1000 };

static void respond(void *arg, struct request *request,
                    void (*done)(void *done_arg, struct result *result), void *done_arg)
{
    (void)arg;
    (void)request;
    done(done_arg, MEM_NEW(struct result));
}

static void receive(void *arg, const struct inbox_message *m)
{
    ++*(int *)arg;
    catalogue_call_finish(m->p);
}

/* With a sanitizer, mallinfo2 reports nothing, and the sanitizer finds a leak itself. */
static void test_a_finished_call_keeps_no_memory(void **state)
{
    (void)state;
    struct gateway_threads all = {.config.ask_catalogue = respond};
    struct gateway_thread t = {.all = &all};
    int finished = 0;
    assert_int_equal(uv_loop_init(&t.loop), 0);
    assert_int_equal(inbox_init(&t.inbox, &t.loop, receive, &finished), 0);
    size_t before = mallinfo2().uordblks;
    for (int i = 0; i < CALLS; i++) {
        catalogue_call_start(&t.core, NULL, NULL, NULL);
        inbox_drain(&t.inbox);
    }
    assert_int_equal(finished, CALLS);
    assert_true(mallinfo2().uordblks < before + (size_t)CALLS * 32);
    inbox_end(&t.inbox);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_finished_call_keeps_no_memory)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
