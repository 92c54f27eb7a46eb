/* Symbol lookup, relocation and initialization touch megabytes of code and tables that a running
 * node never reads again, and the kernel maps 64 KiB around each page that is touched. */
#include "main/start_memory.h"

#include <fcntl.h>
#include <link.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

/* Bits of an entry of /proc/self/pagemap; see proc(5). */
#define PAGE_PRESENT (UINT64_C(1) << 63)
#define PAGE_SWAPPED (UINT64_C(1) << 62)
#define PAGE_OF_FILE (UINT64_C(1) << 61)

enum { ENTRIES_PER_READ = 512 };

struct release {
    int pagemap;
    size_t page_size;
    size_t pages;
};

/* The number of resident pages in the range, or 0 if one of them is a private copy, which unmapping
 * would lose. A debugger's breakpoint, a uprobe and a text relocation each make such a copy. */
static size_t unmodified_pages(int pagemap, size_t page, size_t end)
{
    uint64_t entries[ENTRIES_PER_READ];
    size_t resident = 0;
    while (page < end) {
        size_t n = end - page < ENTRIES_PER_READ ? end - page : ENTRIES_PER_READ;
        size_t bytes = n * sizeof *entries;
        if (pread(pagemap, entries, bytes, (off_t)(page * sizeof *entries)) != (ssize_t)bytes)
            return 0;
        for (size_t i = 0; i < n; i++) {
            if (entries[i] & (PAGE_PRESENT | PAGE_SWAPPED) && !(entries[i] & PAGE_OF_FILE))
                return 0;
            resident += (entries[i] & PAGE_PRESENT) != 0;
        }
        page += n;
    }
    return resident;
}

/* The loader's lock is held, so the object cannot be unloaded. */
static int release_object(struct dl_phdr_info *object, size_t size, void *arg)
{
    struct release *r = arg;
    (void)size;
    for (size_t i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
        if (segment->p_type != PT_LOAD || segment->p_flags & PF_W)
            continue;
        /* Whole pages only: a writable segment may share the first or the last. */
        uintptr_t start = object->dlpi_addr + segment->p_vaddr;
        size_t first = (start + r->page_size - 1) / r->page_size;
        size_t end = (start + segment->p_filesz) / r->page_size;
        size_t pages = unmodified_pages(r->pagemap, first, end);
        void *address = (void *)(first * r->page_size);
        if (pages && !madvise(address, (end - first) * r->page_size, MADV_DONTNEED))
            r->pages += pages;
    }
    return 0;
}

size_t start_memory_release(void)
{
    struct release r = {.pagemap = open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC),
                        .page_size = (size_t)sysconf(_SC_PAGESIZE)};
    if (r.pagemap < 0)
        return 0;
    dl_iterate_phdr(release_object, &r);
    close(r.pagemap);
    return r.pages * r.page_size;
}
