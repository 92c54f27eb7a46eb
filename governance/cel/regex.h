/* The interface to RE2, which only regex.cc includes. Threads may share a compiled pattern. RE2
 * caches states in it while it searches, within `memory_bytes`; this never changes a result. */
#ifndef CEL_REGEX_H
#define CEL_REGEX_H

#include <stdbool.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

struct cel_regex;

/* NULL: the pattern is invalid, and *why is a static reason. */
struct cel_regex *cel_regex_compile(const char *pattern, size_t n, int memory_bytes,
                                    const char **why);
void cel_regex_free(struct cel_regex *r);
bool cel_regex_search(const struct cel_regex *r, const char *text, size_t n);

#ifdef __cplusplus
}
#endif

#endif
