/* Tests that are tables of calls and their responses. */
#ifndef TESTS_REGISTRY_STEPS_H
#define TESTS_REGISTRY_STEPS_H

#include "calls.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static inline int setup(void **state)
{
    *state = calls_new();
    return 0;
}

static inline int teardown(void **state)
{
    calls_free(*state);
    return 0;
}
#define REGISTRY_TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

static inline void expect(struct calls *w, const char *line, const char *body, int status,
                          const char *part)
{
    int got = calls_send(w, line, body);
    if (got != status || !strstr(bytes_cstr(&w->text), part))
        fail_msg("%s: %d %s, and not %d %s", line, got, bytes_cstr(&w->text), status, part);
}

struct step {
    const char *line, *body;
    int status;
    const char *part;
};

static inline void play(struct calls *w, const struct step *step, size_t n)
{
    for (size_t i = 0; i < n; i++)
        expect(w, step[i].line, step[i].body, step[i].status, step[i].part);
}
#define PLAY(w, steps) play(w, steps, sizeof(steps) / sizeof(*(steps)))

#endif
