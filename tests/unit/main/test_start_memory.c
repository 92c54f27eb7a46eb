#include "main/start_memory.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <stdbool.h>
#include <unistd.h>

/* So large that mapping the pages around its neighbours does not reach its middle. */
enum { TABLE_BYTES = 6 << 20, MIDDLE = TABLE_BYTES / 2 };

static const unsigned char table[TABLE_BYTES] = {[MIDDLE] = 42};
/* The loader relocates this pointer and then makes its page read-only. */
static const unsigned char *const relocated[] = {&table[MIDDLE], &table[0]};

static unsigned char read_middle(void)
{
    const unsigned char *const *volatile pointers = relocated;
    return *(const volatile unsigned char *)pointers[0];
}

static bool is_resident(const void *address)
{
    uint64_t entry = 0;
    size_t page = (uintptr_t)address / (size_t)sysconf(_SC_PAGESIZE);
    int fd = open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        skip();
    assert_int_equal(pread(fd, &entry, sizeof entry, (off_t)(page * sizeof entry)), sizeof entry);
    close(fd);
    return entry >> 63;
}

static void unmodified_pages_are_unmapped_and_readable(void **state)
{
    (void)state;
    assert_int_equal(read_middle(), 42);
    size_t released = start_memory_release();
    assert_false(is_resident(&table[MIDDLE]));
    assert_true(released > 0);
    assert_int_equal(read_middle(), 42);
}

/* As a debugger sets a breakpoint. This case runs last, because the page remains a private copy. */
static void a_modified_page_is_kept(void **state)
{
    (void)state;
    unsigned char value = 43;
    int fd = open("/proc/self/mem", O_WRONLY | O_CLOEXEC);
    bool written = fd >= 0 && pwrite(fd, &value, 1, (off_t)(uintptr_t)&table[MIDDLE]) == 1;
    if (fd >= 0)
        close(fd);
    if (!written)
        skip();
    start_memory_release();
    assert_int_equal(read_middle(), 43);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unmodified_pages_are_unmapped_and_readable),
        cmocka_unit_test(a_modified_page_is_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
