#include "s3/profile.h"

enum { ACCESS_KEY, SECRET_KEY, SESSION_TOKEN, FIELDS };

static const char *const field_names[FIELDS] = {"aws_access_key_id", "aws_secret_access_key",
                                                "aws_session_token"};

static bool is_space(uint8_t c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

static struct slice trim(struct slice s)
{
    while (s.n > 0 && is_space(s.p[0]))
        s = slice_from(s, 1);
    while (s.n > 0 && is_space(s.p[s.n - 1]))
        s.n--;
    return s;
}

/* Takes what precedes the separator, and the separator. */
static struct slice take_until(struct slice *rest, char separator)
{
    const uint8_t *end = slice_find(*rest, separator);
    struct slice taken = end != NULL ? slice_of(rest->p, (size_t)(end - rest->p)) : *rest;
    *rest = slice_from(*rest, taken.n + (end != NULL));
    return trim(taken);
}

/* After white space, '#' and ';' begin a comment. */
static struct slice without_comment(struct slice line)
{
    for (size_t i = 0; i < line.n; i++)
        if ((line.p[i] == '#' || line.p[i] == ';') && (i == 0 || is_space(line.p[i - 1])))
            return trim(slice_of(line.p, i));
    return line;
}

int s3_profile_parse(struct slice text, const char *profile, struct s3_keys *keys, struct err *err)
{
    struct slice value[FIELDS] = {0};
    bool is_inside = false, is_found = false;
    (void)slice_take(&text, "\xef\xbb\xbf");
    while (text.n > 0) {
        struct slice line = without_comment(take_until(&text, '\n'));
        if (slice_take(&line, "[")) {
            is_inside = slice_eq_str(take_until(&line, ']'), profile);
            is_found |= is_inside;
        } else if (is_inside) {
            struct slice name = take_until(&line, '=');
            for (size_t i = 0; i < FIELDS; i++)
                if (slice_eq_nocase(name, slice_str(field_names[i])))
                    value[i] = trim(line);
        }
    }
    if (!is_found)
        return err_set(err, ERR_INVALID, "there is no section [%s]", profile);
    for (size_t i = ACCESS_KEY; i <= SECRET_KEY; i++)
        if (value[i].n == 0)
            return err_set(err, ERR_INVALID, "the section [%s] has no %s", profile, field_names[i]);
    if (!s3_keys_set(keys, value[ACCESS_KEY], value[SECRET_KEY], value[SESSION_TOKEN]))
        return err_set(err, ERR_INVALID, "a value in the section [%s] contains a control character",
                       profile);
    return 0;
}
