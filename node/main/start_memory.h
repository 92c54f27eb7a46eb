/* Releasing the memory that only the start of the process needed. */
#ifndef MAIN_START_MEMORY_H
#define MAIN_START_MEMORY_H

#include <stddef.h>

/* Unmaps the unmodified pages of the program and its libraries. They stay in the page cache, and a
 * minor fault maps each again when it is next used. Other threads may be running. Returns the
 * number of bytes that were unmapped. */
size_t start_memory_release(void);

#endif
