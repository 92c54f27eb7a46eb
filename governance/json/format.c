/* The "format" keyword. The rules follow ajv-formats (mode "full"), the most used judge, where the
 * RFCs leave a choice; each function names its RFC. */
#include "json/internal.h"

#include "base/field_path.h"
#include "base/rfc3339.h"
#include "base/uuid_text.h"
#include "json/format.h"

static bool is_digit(uint8_t c)
{
    return (uint8_t)(c - '0') < 10;
}

static bool is_date(struct slice s)
{
    struct rfc3339 t;
    return rfc3339_parse_date(s, &t);
}

static bool is_time(struct slice s)
{
    struct rfc3339 t;
    return rfc3339_parse_time(s, RFC3339_JSON_SCHEMA, &t);
}

static bool is_date_time(struct slice s)
{
    struct rfc3339 t;
    return rfc3339_parse(s, RFC3339_JSON_SCHEMA, &t);
}

/* Digits and one of the letters, each letter at most once and in order. Returns parts read. */
static int duration_parts(const uint8_t **p, const uint8_t *end, const char *letters)
{
    int parts = 0;
    while (*p < end && is_digit(**p)) {
        while (*p < end && is_digit(**p))
            (*p)++;
        const char *found = *p < end ? strchr(letters, **p) : NULL;
        if (found == NULL || *found == '\0')
            return -1;
        letters = found + 1;
        (*p)++;
        parts++;
    }
    return parts;
}

/* RFC 3339 appendix A. */
static bool is_duration(struct slice s)
{
    if (s.n < 3 || s.p[0] != 'P')
        return false;
    const uint8_t *p = s.p + 1;
    const uint8_t *end = slice_end(s);
    if (end[-1] == 'W')
        return duration_parts(&p, end, "W") == 1 && p == end;
    int days = duration_parts(&p, end, "YMD");
    if (days < 0 || (p == end && days == 0))
        return false;
    if (p == end)
        return true;
    if (*p++ != 'T')
        return false;
    return duration_parts(&p, end, "HMS") > 0 && p == end;
}

/* RFC 4122 section 3, with or without urn:uuid: */
static bool is_uuid(struct slice s)
{
    static const char prefix[] = "urn:uuid:";
    if (s.n == 45) {
        for (size_t i = 0; i < 9; i++)
            if ((s.p[i] != ':' ? s.p[i] | 0x20 : ':') != prefix[i])
                return false;
        s = slice_of(s.p + 9, 36);
    }
    return uuid_text_is_valid(s);
}

/* draft-bhutton-relative-json-pointer-00. */
static bool is_relative_json_pointer(struct slice s)
{
    size_t i = 0;
    while (i < s.n && is_digit(s.p[i]))
        i++;
    if (i == 0 || (i > 1 && s.p[0] == '0'))
        return false;
    struct slice rest = slice_of(s.p + i, s.n - i);
    return slice_eq_str(rest, "#") || field_path_is_valid(rest);
}

static bool is_regex(struct slice s)
{
    return regex_is_ecma(s);
}

format_check format_find(struct slice name, const char **known_name)
{
    static const struct {
        const char *name;
        format_check check;
    } formats[] = {
        {"date", is_date},
        {"time", is_time},
        {"date-time", is_date_time},
        {"duration", is_duration},
        {"email", format_is_email},
        {"hostname", format_is_hostname},
        {"ipv4", format_is_ipv4},
        {"ipv6", format_is_ipv6},
        {"uri", format_is_uri},
        {"uri-reference", format_is_uri_reference},
        {"uri-template", format_is_uri_template},
        {"uuid", is_uuid},
        {"regex", is_regex},
        {"json-pointer", field_path_is_valid},
        {"relative-json-pointer", is_relative_json_pointer},
    };
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++) {
        if (slice_eq_str(name, formats[i].name)) {
            *known_name = formats[i].name;
            return formats[i].check;
        }
    }
    return NULL;
}

const char *format_name(size_t i)
{
    static const char *const names[] = {
        "date",         "time",         "date-time", "duration",      "email",
        "hostname",     "ipv4",         "ipv6",      "uri",           "uri-reference",
        "uri-template", "uuid",         "regex",     "json-pointer",  "relative-json-pointer",
        "idn-email",    "idn-hostname", "iri",       "iri-reference", "int32",
        "int64",        "float",        "double",    "byte",          "binary",
        "password",     "decimal",      "color",     "style",         "phone",
        "markdown"};
    return i < sizeof names / sizeof *names ? names[i] : NULL;
}
