/* Searches a text for a regular expression without backtracking, and counts the work.
 *
 * RE2 and PCRE2 do not report how much work a search took, so a price for them must assume the
 * worst text. This search counts the states that it visits, which gives the same number on every
 * node. A counted repetition of one character or class, such as [a-z]{1,256}, is a single state.
 *
 * Only the structure of a pattern is parsed here. The pattern's own library decides which
 * characters a class matches, so the verdicts are that library's. An automaton is immutable, so
 * threads may share it if its library allows that. */
#ifndef CEL_AUTOMATON_H
#define CEL_AUTOMATON_H

#include "base/slice.h"

#include <stdint.h>

/* Callers convert visits to steps at this rate. */
enum { AUTOMATON_VISITS_PER_STEP = 4 };

struct automaton_library {
    bool is_ecma; /* the syntax is ECMA-262's; otherwise RE2's */
    /* Compiles a pattern that matches one character. Returns NULL if it cannot. */
    void *(*compile)(struct slice pattern);
    bool (*matches)(void *compiled, struct slice character);
    void (*release)(void *compiled);
};

extern const struct automaton_library automaton_re2; /* pattern.c */

struct automaton;

/* The library must have accepted the pattern, and must outlive the automaton. Returns NULL if the
 * pattern is too large, or has a construct such as a lookahead or a backreference. *visits, which
 * may be NULL, is reduced by the work in either case. */
struct automaton *automaton_new(struct slice pattern, const struct automaton_library *library,
                                int64_t *visits);
void automaton_free(struct automaton *a); /* NULL is allowed */

enum automaton_result { AUTOMATON_NO, AUTOMATON_YES, AUTOMATON_LIMIT };

/* Does the pattern match any part of the UTF-8 text? *visits is reduced by the work. The search
 * stops with AUTOMATON_LIMIT when *visits is negative. */
enum automaton_result automaton_search(const struct automaton *a, struct slice text,
                                       int64_t *visits);

#endif
