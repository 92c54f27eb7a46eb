/* Lists of erasures of real size, without a cluster. */
#include "catalogue/erasure/erasure_list.h"

#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

/* With a sanitizer, mallinfo2 reports nothing. */
static size_t heap_bytes(void)
{
    const struct mallinfo2 m = mallinfo2();
    return m.uordblks + m.hblkhd;
}

static void add_partition(struct erasure_list *list, int32_t number, struct slice subject)
{
    const struct view_erasure head = {.id = 1, .reference = SLICE_LIT("r"), .created_ms = 1};
    const struct erasure_partition partition = {.partition = number, .end = 10};
    const struct erasure_topic topic = {
        .name = SLICE_LIT("a"), .subject = subject, .partition = &partition, .partitions_n = 1};
    erasure_list_extend(list, &head, &(struct erasure_step){.topic = &topic, .topics_n = 1});
}

static struct erasure_list *written_and_read(const struct erasure_list *list)
{
    struct erasure_list *copy = erasure_list_new();
    struct bytes text = {0};
    erasure_list_write(list, &text);
    assert_int_equal(erasure_list_read(copy, bytes_slice(&text), NULL), 0);
    bytes_free(&text);
    assert_int_equal(erasure_list_n(copy), 1);
    return copy;
}

/* A restore adds a step for each partition that the erasure has not searched. */
static void memory_is_proportional_to_the_steps(void **state)
{
    enum { PARTITIONS = 1000, STEP_MAX_BYTES = 4096 };
    (void)state;
    size_t before_bytes = heap_bytes();
    struct erasure_list *list = erasure_list_new();
    for (int32_t i = 0; i < PARTITIONS; i++)
        add_partition(list, i, SLICE_LIT("key"));
    assert_in_range(heap_bytes(), 0, before_bytes + (size_t)PARTITIONS * STEP_MAX_BYTES);
    struct erasure_list *copy = written_and_read(list);
    assert_int_equal(erasure_list_at(list, 0)->topic[0].partitions_n, PARTITIONS);
    assert_int_equal(erasure_list_at(copy, 0)->topic[0].partitions_n, PARTITIONS);
    erasure_list_free(copy);
    erasure_list_free(list);
}

/* A contract can name 64 subjects of 256 bytes each. */
static void the_longest_subject_is_read_again(void **state)
{
    static char text[64 * 256];
    (void)state;
    memset(text, 's', sizeof text);
    const struct slice subject = slice_of(text, sizeof text);
    struct erasure_list *list = erasure_list_new();
    add_partition(list, 0, subject);
    struct erasure_list *copy = written_and_read(list);
    assert_true(slice_eq(erasure_list_at(copy, 0)->topic[0].subject, subject));
    erasure_list_free(copy);
    erasure_list_free(list);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(memory_is_proportional_to_the_steps),
        cmocka_unit_test(the_longest_subject_is_read_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
