/* The forms for short texts and numbers, each against the general one. */
#include "base/number_text.h"
#include "base/random.h"
#include "base/short_bytes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

enum { TEXT_MAX = 80, ROUNDS = 200000 };

static void test_each_byte_is_compared(void **state)
{
    (void)state;
    uint8_t a[TEXT_MAX] = {0}, b[TEXT_MAX] = {0};
    for (size_t n = 0; n < TEXT_MAX; n++) {
        assert_false(short_eq(slice_of(a, n), slice_of(b, n + 1)));
        for (size_t i = 0; i < TEXT_MAX; i++) {
            b[i] = 1;
            assert_int_equal(short_eq(slice_of(a, n), slice_of(b, n)), i >= n);
            b[i] = 0;
        }
    }
}

static void test_additions_are_those_of_the_general_functions(void **state)
{
    (void)state;
    uint64_t seed = 1;
    uint8_t text[TEXT_MAX];
    for (int round = 0; round < 1000; round++) {
        struct bytes wanted = {0}, got = {0};
        for (int k = 0; k < 8; k++) {
            for (size_t i = 0; i < TEXT_MAX; i++)
                text[i] = (uint8_t)random_next(&seed);
            struct slice s = slice_of(text, random_next(&seed) % TEXT_MAX);
            bytes_add_varint(&wanted, text[0]);
            bytes_add_slice(&wanted, s);
            short_add_varint(&got, text[0]);
            short_add(&got, s);
            assert_true(got.n <= got.cap);
        }
        assert_true(slice_eq(bytes_slice(&got), bytes_slice(&wanted)));
        bytes_free(&wanted);
        bytes_free(&got);
    }
}

static void test_numbers_are_read_as_by_strtod(void **state)
{
    (void)state;
    static const char alphabet[] = "012345678901234567890..-";
    uint64_t seed = 1;
    for (int round = 0; round < ROUNDS; round++) {
        char text[20] = {0}, *end;
        size_t n = 1 + random_next(&seed) % (sizeof text - 1);
        for (size_t i = 0; i < n; i++)
            text[i] = alphabet[random_next(&seed) % (sizeof alphabet - 1)];
        double got, wanted = strtod(text, &end);
        bool is_number = number_read_double(text, n, &got);
        assert_int_equal(is_number, end == text + n);
        if (is_number)
            assert_memory_equal(&got, &wanted, sizeof got);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_byte_is_compared),
        cmocka_unit_test(test_additions_are_those_of_the_general_functions),
        cmocka_unit_test(test_numbers_are_read_as_by_strtod)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
