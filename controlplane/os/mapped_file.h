/* A large file in memory, which may be on a failing disk. Access to a mapped page that cannot be
 * read normally ends the process with SIGBUS. Here such a page reads as zeros from then on, so the
 * caller must validate the contents. For commands: a process has at most one such file open. */
#ifndef OS_MAPPED_FILE_H
#define OS_MAPPED_FILE_H

#include "base/err.h"
#include "base/slice.h"

/* Sets *contents, which is valid until mapped_file_close. Fails if the file is empty. */
int mapped_file_open(const char *path, struct slice *contents, struct err *err);
/* How many bytes have been replaced by zeros so far. */
size_t mapped_file_unreadable_bytes(void);
void mapped_file_close(void);

#endif
