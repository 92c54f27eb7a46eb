#include "cel/regex.h"

#include <re2/re2.h>

struct cel_regex : RE2 {
    using RE2::RE2;
};

// RE2's own messages differ between its versions.
static const char *reason_for(RE2::ErrorCode code)
{
    switch (code) {
    case RE2::ErrorBadEscape:
    case RE2::ErrorTrailingBackslash:
        return "invalid escape sequence (RE2 has no backreferences)";
    case RE2::ErrorBadCharClass:
    case RE2::ErrorBadCharRange:
        return "invalid character class";
    case RE2::ErrorMissingBracket:
        return "missing ]";
    case RE2::ErrorMissingParen:
    case RE2::ErrorUnexpectedParen:
        return "unbalanced parentheses";
    case RE2::ErrorRepeatArgument:
    case RE2::ErrorRepeatOp:
        return "misplaced repetition operator";
    case RE2::ErrorRepeatSize:
        return "invalid number of repetitions (at most 1000)";
    case RE2::ErrorBadPerlOp:
    case RE2::ErrorBadNamedCapture:
        return "invalid group (RE2 has no lookahead or lookbehind)";
    case RE2::ErrorPatternTooLarge:
        return "it is too large";
    default:
        return "it is not in RE2's syntax";
    }
}

cel_regex *cel_regex_compile(const char *pattern, size_t n, int memory_bytes, const char **why)
{
    RE2::Options options;
    options.set_log_errors(false);
    options.set_never_capture(true);
    options.set_max_mem(memory_bytes);
    auto *r = new cel_regex({pattern, n}, options);
    if (r->ok())
        return r;
    *why = reason_for(r->error_code());
    delete r;
    return nullptr;
}

void cel_regex_free(cel_regex *r)
{
    delete r;
}

bool cel_regex_search(const cel_regex *r, const char *text, size_t n)
{
    return r->Match({n > 0 ? text : "", n}, 0, n, RE2::UNANCHORED, nullptr, 0);
}
