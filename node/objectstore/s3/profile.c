#include "objectstore/s3/credential_sources.h"

#include "base/ascii_space.h"

enum { ACCESS_KEY, SECRET_KEY, SESSION_TOKEN, FIELDS };

static const char *const field_names[FIELDS] = {"aws_access_key_id", "aws_secret_access_key",
                                                "aws_session_token"};

/* Takes what precedes the separator, and the separator. */
static struct slice take_until(struct slice *rest, char separator)
{
    const uint8_t *end = slice_find(*rest, separator);
    struct slice taken = end != NULL ? slice_of(rest->p, (size_t)(end - rest->p)) : *rest;
    *rest = slice_from(*rest, taken.n + (end != NULL));
    return ascii_trim(taken);
}

/* After white space, '#' and ';' begin a comment. */
static struct slice without_comment(struct slice line)
{
    for (size_t i = 0; i < line.n; i++)
        if ((line.p[i] == '#' || line.p[i] == ';') && (i == 0 || ascii_is_space(line.p[i - 1])))
            return ascii_trim(slice_of(line.p, i));
    return line;
}

int s3_profile_parse(struct slice text, const char *profile, struct s3_keys *keys, struct err *err)
{
    struct slice value[FIELDS] = {0};
    bool is_inside = false, is_found = false;
    while (text.n > 0) {
        struct slice line = without_comment(take_until(&text, '\n'));
        if (slice_take(&line, "[")) {
            is_inside = slice_eq_str(take_until(&line, ']'), profile);
            is_found |= is_inside;
        } else if (is_inside) {
            struct slice name = take_until(&line, '=');
            for (size_t i = 0; i < FIELDS; i++)
                if (slice_eq_nocase(name, slice_str(field_names[i])))
                    value[i] = ascii_trim(line);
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
