#include "cli/upgrade/release.h"

#include <stdio.h>
#include <string.h>

enum { TIME_DIGITS = 14 }; /* deploy/build-id starts with the commit time, if known */

static const char blanks[] = " \t\r\n";

static bool has_time(const char *build)
{
    return strspn(build, "0123456789") == TIME_DIGITS;
}

static bool is_build(const char *word)
{
    return has_time(word) || strncmp(word, "0.src", strlen("0.src")) == 0;
}

bool release_is_build_word(const char *word)
{
    return is_build(word) || strcmp(word, "build") == 0;
}

/* Skips blanks, and the label if it is the next word. */
static const char *skip_label(const char *text, const char *label)
{
    text += strspn(text, blanks);
    if (strcspn(text, blanks) == strlen(label) && strncmp(text, label, strlen(label)) == 0)
        text += strlen(label);
    return text + strspn(text, blanks);
}

static bool take_part(const char **text, char out[RELEASE_PART_BYTES], const char *ends)
{
    size_t n = strcspn(*text, ends);
    if (n == 0 || n >= RELEASE_PART_BYTES)
        return false;
    memcpy(out, *text, n);
    *text += n;
    return true;
}

bool release_parse(const char *text, struct release *out)
{
    *out = (struct release){0};
    text = skip_label(skip_label(text, "writ"), "build");
    if (!is_build(text) && !take_part(&text, out->version, "~ \t\r\n"))
        return false;
    bool has_tilde = *text == '~';
    text = has_tilde ? text + 1 : skip_label(text, "build");
    if ((has_tilde || *text != '\0') && !take_part(&text, out->build, blanks))
        return false;
    return text[strspn(text, blanks)] == '\0';
}

bool release_satisfies(const struct release *running, const struct release *wanted)
{
    if (wanted->version[0] != '\0' && strcmp(running->version, wanted->version) != 0)
        return false;
    if (wanted->build[0] == '\0' || strcmp(running->build, wanted->build) == 0)
        return true;
    return wanted->or_later && has_time(running->build) && has_time(wanted->build) &&
           strncmp(running->build, wanted->build, TIME_DIGITS) > 0;
}

bool release_is_before(const struct release *r, const char *version)
{
    return strverscmp(r->version, version) < 0;
}

const char *release_name(const struct release *r, char out[RELEASE_NAME_BYTES])
{
    (void)snprintf(out, RELEASE_NAME_BYTES, "%s%s%s", r->version,
                   r->version[0] != '\0' && r->build[0] != '\0' ? "~" : "", r->build);
    return out;
}
