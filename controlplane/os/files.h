/* Reading and writing whole files. */
#ifndef OS_FILES_H
#define OS_FILES_H

#include "base/bytes.h"
#include "base/err.h"

/* Appends the file to *out; "-" is standard input. ERR_LIMIT: it is larger than `most`. */
int file_read(const char *path, size_t most, struct bytes *out, struct err *err);
bool file_write_all(int fd, struct slice s); /* false: errno says why not */

#endif
