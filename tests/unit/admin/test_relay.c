/* Calls that other nodes pass on to this one, while it stops. */
#include "admin/internal.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

void __wrap_control_http_answer(struct control *c, struct link_answer *to, enum err_code code,
                                struct slice body);

static int answers;

/* In the place of control/post.c: the linker's --wrap. */
void __wrap_control_http_answer(struct control *c, struct link_answer *to, enum err_code code,
                                struct slice body)
{
    (void)c, (void)to, (void)code, (void)body;
    answers++;
}

/* The last answers are worked off when the control thread has been freed. */
static void test_no_answer_goes_to_a_thread_that_is_gone(void **state)
{
    struct admin admin = {0};
    struct flight flight = {.admin = &admin};
    struct api_response r = {.status = 200};
    (void)state;
    relay_answer(&flight, &r);
    assert_int_equal(answers, 1);
    admin.ended = true;
    relay_answer(&flight, &r);
    assert_int_equal(answers, 1);
}

/* A 503 normally asks the control thread whether the controller has changed. */
static void test_no_refusal_asks_a_thread_that_is_gone(void **state)
{
    struct admin admin = {.ended = true};
    struct flight flight = {.admin = &admin, .relay.id = 7};
    struct passed *late = MEM_NEW(struct passed);
    (void)state;
    LIST_INSERT_HEAD(&admin.relaying, &flight, relay.link);
    late->relay_id = flight.relay.id;
    api_response_encode(&(struct api_response){.status = 503}, &late->body);
    relay_passed(&admin, late);
    assert_ptr_equal(LIST_FIRST(&admin.relaying), &flight); /* relay_close ends it */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_refusal_asks_a_thread_that_is_gone),
        cmocka_unit_test(test_no_answer_goes_to_a_thread_that_is_gone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
