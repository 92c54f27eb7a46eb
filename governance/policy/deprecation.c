#include "policy/deprecation.h"

#include "base/arena.h"
#include "base/json_write.h"

#include <stdio.h>

enum { DATE_LENGTH = sizeof "2027-06-30" - 1, DAY_LENGTH_MS = 86400000 };

bool sunset_parse(struct slice text, int64_t *ms)
{
    char midnight[TIME_TEXT_SIZE];
    if (text.n != DATE_LENGTH)
        return time_parse(text, ms);
    (void)snprintf(midnight, sizeof midnight, "%.*sT00:00:00Z", SLICE_FMT(text));
    return time_parse(slice_str(midnight), ms);
}

const char *sunset_text(int64_t ms, char out[TIME_TEXT_SIZE])
{
    (void)time_text(ms, out);
    if (ms % DAY_LENGTH_MS == 0)
        out[DATE_LENGTH] = '\0';
    return out;
}

const char *deprecation_text(const struct contract *c, struct arena *a)
{
    struct slice successor = c->deprecated.successor;
    int64_t sunset_ms = c->deprecated.sunset_ms;
    if (sunset_ms == 0)
        return arena_printf(a, "deprecated (successor %.*s)", SLICE_FMT(successor));
    if (successor.n == 0)
        return arena_printf(a, "deprecated (sunset %s)", SUNSET_TEXT(sunset_ms));
    return arena_printf(a, "deprecated (successor %.*s, sunset %s)", SLICE_FMT(successor),
                        SUNSET_TEXT(sunset_ms));
}

void deprecation_put_members(struct json_writer *w, const struct contract *c)
{
    int64_t sunset_ms = c->deprecated.sunset_ms;
    json_member_text(w, "successor", c->deprecated.successor);
    json_member_cstr(w, "sunset", sunset_ms != 0 ? SUNSET_TEXT(sunset_ms) : NULL);
}
