/* Reading and writing whole files. */
#ifndef OS_FILES_H
#define OS_FILES_H

#include "base/bytes.h"
#include "base/err.h"

/* Appends the file to *out; "-" is standard input. ERR_LIMIT: it is larger than `most`. */
int file_read(const char *path, size_t most, struct bytes *out, struct err *err);
/* Reads a text file into *out, which must be empty, as UTF-8 (base/text_encoding.h). */
int file_read_text(const char *path, size_t most, struct bytes *out, struct err *err);
/* Calls `take` with each line of a text file of any size, without its ending, and stops at its
 * first error. Lines that have only white space are left out. */
int file_read_lines(const char *path, int (*take)(void *arg, struct slice line, struct err *err),
                    void *arg, struct err *err);
bool file_write_all(int fd, struct slice s); /* false: errno says why not */

#endif
