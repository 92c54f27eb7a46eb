#include "cli/release.h"

#include <stdio.h>
#include <string.h>

enum { TIME_DIGITS = 14 }; /* deploy/build-id starts with the commit time, if known */

bool release_parse(const char *text, struct release *out)
{
    size_t n = strcspn(text, "~");
    const char *build = text[n] != '\0' ? text + n + 1 : "";
    *out = (struct release){0};
    if (n == 0 || n >= sizeof out->version || strlen(build) >= sizeof out->build ||
        (text[n] != '\0' && build[0] == '\0'))
        return false;
    memcpy(out->version, text, n);
    memcpy(out->build, build, strlen(build) + 1);
    return true;
}

static bool has_time(const char *build)
{
    return strspn(build, "0123456789") == TIME_DIGITS;
}

bool release_satisfies(const struct release *running, const struct release *wanted)
{
    if (strcmp(running->version, wanted->version) != 0)
        return false;
    if (wanted->build[0] == '\0' || strcmp(running->build, wanted->build) == 0)
        return true;
    return wanted->or_later && has_time(running->build) && has_time(wanted->build) &&
           strncmp(running->build, wanted->build, TIME_DIGITS) > 0;
}

const char *release_name(const struct release *r, char out[RELEASE_NAME_BYTES])
{
    (void)snprintf(out, RELEASE_NAME_BYTES, "%s%s%s", r->version, r->build[0] != '\0' ? "~" : "",
                   r->build);
    return out;
}
