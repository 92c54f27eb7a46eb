/* Plants each fault that base/poison.h is to expose, at sizes at which the containers of other
 * builds neither move nor end. Every fault has a twin without the fault, which must survive. */
#include "base/arena.h"
#include "base/bytes.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/poison.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

const char *__asan_default_options(void); /* NOLINT(*-reserved-identifier,cert-dcl*) */

const char *__asan_default_options(void) /* NOLINT(*-reserved-identifier,cert-dcl*) */
{
    return "symbolize=0"; /* which would take a second for each report */
}

static void touch(const void *p)
{
    (void)*(const volatile uint8_t *)p;
}

static void arena_overrun(bool faulty)
{
    struct arena a = {0};
    uint8_t *p = arena_alloc(&a, 32);
    arena_alloc(&a, 32);
    touch(p + 31 + faulty);
}

static void arena_padding(bool faulty)
{
    struct arena a = {0};
    touch(arena_copy(&a, slice_of("abc", 3)).p + 2 + faulty);
}

static void arena_reused(bool faulty)
{
    struct arena a = {0};
    void *before = arena_alloc(&a, 8);
    arena_reset(&a);
    void *after = arena_alloc(&a, 8);
    touch(faulty ? before : after);
}

static void bytes_grown(bool faulty)
{
    struct bytes b = {0};
    bytes_reserve(&b, faulty ? 1 : 2);
    bytes_add_u8(&b, 1);
    const uint8_t *kept = b.p;
    bytes_add_u8(&b, 2);
    touch(kept);
}

static void bytes_overrun(bool faulty)
{
    struct bytes b = {0};
    bytes_add_str(&b, "abc");
    touch(b.p + 2 + faulty);
}

static void bytes_reused(bool faulty)
{
    struct bytes b = {0};
    bytes_add_str(&b, "abc");
    const uint8_t *kept = b.p;
    bytes_clear(&b);
    bytes_add_str(&b, "d");
    touch(faulty ? kept : b.p);
}

static void list_grown(bool faulty)
{
    int *list = NULL;
    size_t n = 0, cap = 0;
    MEM_ROOM(list, n, cap, 64);
    const int *kept = &list[n++];
    MEM_ROOM(list, n, cap, 64);
    touch(faulty ? kept : list);
}

static void list_overrun(bool faulty)
{
    int *list = NULL;
    size_t n = 0, cap = 0;
    MEM_ROOM(list, n, cap, 64);
    touch(list + faulty);
}

static void own_list_grown(bool faulty)
{
    int *list = mem_zalloc(64, sizeof *list);
    const int *kept = list;
    POISON_MOVE(list, 64);
    touch(faulty ? kept : list + 63);
}

static void map_grown(bool faulty)
{
    struct map m = {0};
    struct map_iter it = {0};
    map_put(&m, slice_of("a", 1), &m);
    map_next(&m, &it);
    map_put(&m, slice_of(faulty ? "b" : "a", 1), &m);
    map_next(&m, &it);
}

static bool survives(void (*plant)(bool), bool faulty)
{
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        if (faulty)
            close(STDERR_FILENO);
        (void)signal(SIGABRT, SIG_DFL);
        plant(faulty);
        _exit(0);
    }
    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    return status == 0;
}

static void test_fault(void **state)
{
    void (*plant)(bool) = *(void (**)(bool)) * state;
    assert_true(survives(plant, false));
    if (POISONING)
        assert_false(survives(plant, true));
}

#define FAULT(plant)                                                                               \
    {                                                                                              \
#plant, test_fault, NULL, NULL, (void *)&(void (*)(bool))                                  \
        {                                                                                          \
            plant                                                                                  \
        }                                                                                          \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        FAULT(arena_overrun),  FAULT(arena_padding), FAULT(arena_reused), FAULT(bytes_grown),
        FAULT(bytes_overrun),  FAULT(bytes_reused),  FAULT(list_grown),   FAULT(list_overrun),
        FAULT(own_list_grown), FAULT(map_grown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
