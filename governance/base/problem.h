/* How a program recognizes an error: by its code (problems.def) or, only if it has none, by a
 * phrase of its message (phrases.def). */
#ifndef BASE_PROBLEM_H
#define BASE_PROBLEM_H

#include "base/slice.h"

/* Whether the cause passes by itself (LATER in problems.def). False for an unknown code. */
bool problem_is_transient(const char *code);
/* Whether a response is a problem document with this code, or with it among its `errors`. */
bool problem_has_code(struct slice response, const char *code);

enum phrase {
#define PHRASE(name, ...) PHRASE_##name,
#include "base/phrases.def"
#undef PHRASE
    PHRASE_COUNT
};

bool phrase_in_slice(enum phrase phrase, struct slice message);
bool phrase_in(enum phrase phrase, const char *message);

#endif
