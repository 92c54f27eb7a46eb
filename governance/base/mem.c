#include "base/mem.h"

#include "base/check.h"
#include "base/poison.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

void *mem_alloc(size_t size_bytes)
{
    void *p = malloc(size_bytes ? size_bytes : 1);
    ASSERT(p != NULL);
    return p;
}

void *mem_zalloc(size_t count, size_t size_bytes)
{
    void *p = calloc(count ? count : 1, size_bytes ? size_bytes : 1);
    ASSERT(p != NULL);
    return p;
}

void *mem_zalloc_table(size_t count, size_t size_bytes)
{
    const size_t huge = 2 << 20, n = count * size_bytes;
    char *p = mem_zalloc(count, size_bytes);
    size_t before = -(uintptr_t)p % huge;
    if (n >= before + huge)
        madvise(p + before, (n - before) / huge * huge, MADV_HUGEPAGE);
    return p;
}

void *mem_realloc(void *p, size_t size_bytes)
{
    void *q = realloc(p, size_bytes ? size_bytes : 1);
    ASSERT(q != NULL);
    return q;
}

char *mem_strdup(const char *s)
{
    return mem_strndup(s, strlen(s));
}

char *mem_strndup(const char *s, size_t n)
{
    size_t length = strnlen(s, n);
    char *copy = mem_alloc(length + 1);
    memcpy(copy, s, length);
    copy[length] = '\0';
    return copy;
}

void mem_free(void *p)
{
    free(p);
}

#ifdef WRIT_POISON
#include <sanitizer/asan_interface.h>

void poison_region(const void *p, size_t size_bytes)
{
    __asan_poison_memory_region(p, size_bytes);
}

void unpoison_region(const void *p, size_t size_bytes)
{
    __asan_unpoison_memory_region(p, size_bytes);
}

void *poison_move(void *p, size_t size_bytes)
{
    void *q = realloc(p, size_bytes ? size_bytes : 1); /* the sanitizer's realloc always moves */
    ASSERT(q != NULL);
    return q;
}
#endif
