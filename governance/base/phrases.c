/* The only C code that searches a message for words. */
#include "base/problem.h"

#include <string.h>
#include <strings.h>

static const struct {
    enum { MATCH_WHOLE, MATCH_START, MATCH_PART, MATCH_ANY_CASE } match;
    const char *text;
} phrases[PHRASE_COUNT] = {
#define PHRASE(name, match, text, ...) {MATCH_##match, text},
#include "base/phrases.def"
#undef PHRASE
};

bool phrase_in_slice(enum phrase phrase, struct slice message)
{
    const char *text = phrases[phrase].text;
    size_t n = strlen(text);
    if (phrases[phrase].match == MATCH_WHOLE)
        return slice_eq_str(message, text);
    if (phrases[phrase].match == MATCH_START)
        return slice_starts(message, slice_of(text, n));
    for (size_t at = 0; at + n <= message.n; at++) {
        const char *part = (const char *)message.p + at;
        if (phrases[phrase].match == MATCH_ANY_CASE ? strncasecmp(part, text, n) == 0
                                                    : memcmp(part, text, n) == 0)
            return true;
    }
    return false;
}

bool phrase_in(enum phrase phrase, const char *message)
{
    return phrase_in_slice(phrase, slice_str(message));
}
