#include "survey/dates.h"

#include <ctype.h>

enum {
    DATE_MIN_BYTES = 8,
    DATE_MAX_BYTES = 48,
    YEAR_DIGITS = 4,
    YEAR_MIN = 1000,
    SECONDS_DIGITS = 10, /* since 1970, from September 2001 on */
    SECONDS_MAX = 25,    /* their first two digits, in 2049 */
};

const char *date_form_name(enum date_form form)
{
    static const char *const names[DATE_FORMS] = {
        [DATE_NONE] = "other text",
        [DATE_ISO] = "YYYY-MM-DD",
        [DATE_ISO_LOCAL] = "YYYY-MM-DDThh:mm without a time zone",
        [DATE_ISO_ZONED] = "YYYY-MM-DDThh:mm with a time zone",
        [DATE_SPACE_LOCAL] = "YYYY-MM-DD hh:mm without a time zone",
        [DATE_SPACE_ZONED] = "YYYY-MM-DD hh:mm with a time zone",
        [DATE_YEAR_FIRST] = "YYYY/MM/DD or YYYY.MM.DD",
        [DATE_SLASHES] = "MM/DD/YYYY or DD/MM/YYYY",
        [DATE_DOTS] = "DD.MM.YYYY",
        [DATE_HYPHENS] = "MM-DD-YYYY or DD-MM-YYYY",
        [DATE_MONTH_NAME] = "a date with the month's name",
        [DATE_SECONDS] = "seconds since 1970",
        [DATE_MILLISECONDS] = "milliseconds since 1970",
        [DATE_MICROSECONDS] = "microseconds since 1970",
        [DATE_NANOSECONDS] = "nanoseconds since 1970"};
    return names[form];
}

static enum date_form form_of_number(struct slice text)
{
    size_t digits_n = 0;
    while (digits_n < text.n && isdigit(text.p[digits_n]))
        digits_n++;
    if (digits_n < SECONDS_DIGITS || slice_take_digits(&text, 2) >= SECONDS_MAX)
        return DATE_NONE;
    size_t more_n = digits_n - SECONDS_DIGITS;
    bool is_unit = more_n % 3 == 0 && DATE_SECONDS + more_n / 3 < DATE_FORMS;
    return is_unit ? (enum date_form)(DATE_SECONDS + more_n / 3) : DATE_NONE;
}

/* Removes one of the characters, and returns it or 0. Some libraries escape a slash. */
static uint8_t take_one_of(struct slice *text, const char *characters)
{
    (void)slice_take(text, "\\");
    if (text->n == 0 || !strchr(characters, text->p[0]))
        return 0;
    uint8_t taken = text->p[0];
    *text = slice_from(*text, 1);
    return taken;
}

/* `time` is what follows YYYY-MM-DD. */
static enum date_form form_of_iso(struct slice time)
{
    if (time.n == 0)
        return DATE_ISO;
    uint8_t separator = take_one_of(&time, "T ");
    if (separator == 0 || slice_take_digits(&time, 2) < 0 || !slice_take(&time, ":"))
        return DATE_NONE;
    while (take_one_of(&time, "0123456789:.,"))
        continue;
    if (separator == 'T')
        return time.n > 0 ? DATE_ISO_ZONED : DATE_ISO_LOCAL;
    return time.n > 0 ? DATE_SPACE_ZONED : DATE_SPACE_LOCAL;
}

static enum date_form form_of_digits(struct slice text)
{
    int64_t first = slice_take_digits(&text, YEAR_DIGITS);
    uint8_t separator = take_one_of(&text, "-/.");
    int64_t second = slice_take_digits(&text, 2);
    if (first < 0 || separator == 0 || second < 1 || second > 31 ||
        take_one_of(&text, "-/.") != separator)
        return DATE_NONE;
    size_t before_n = text.n;
    int64_t third = slice_take_digits(&text, YEAR_DIGITS);
    /* Programs write 0001-01-01 for a date that is not set. */
    bool has_day_last = before_n - text.n <= 2 && third >= 1 && third <= 31 && second <= 12;
    if (has_day_last && separator == '-')
        return form_of_iso(text);
    if (text.n > 0 && !strchr("T ,", text.p[0]))
        return DATE_NONE;
    if (has_day_last && first >= YEAR_MIN)
        return DATE_YEAR_FIRST;
    if (third < YEAR_MIN || first > 31)
        return DATE_NONE;
    return separator == '/' ? DATE_SLASHES : separator == '.' ? DATE_DOTS : DATE_HYPHENS;
}

/* As in "Sat, 09 Jan 2027 10:00:00 GMT" and "January 9, 2027". */
static bool names_month(struct slice text)
{
    static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    bool has_month = false, has_year = false, has_day = false;
    while (text.n > 0) {
        size_t before_n = text.n;
        int64_t number = slice_take_int(&text, INT32_MAX);
        has_year |= before_n - text.n == YEAR_DIGITS && number >= YEAR_MIN;
        has_day |= number >= 1 && number <= 31;
        if (text.n < before_n)
            continue;
        for (const char *m = months; *m && isupper(text.p[0]); m += 3)
            has_month |= slice_starts(text, slice_of(m, 3));
        text = slice_from(text, 1);
    }
    return has_month && has_year && has_day;
}

enum date_form date_form_of(const struct json_doc *doc, uint32_t node)
{
    struct slice text = json_raw(doc, node);
    if (json_type(doc, node) == JSON_NUMBER)
        return form_of_number(text);
    if (json_type(doc, node) != JSON_STRING || text.n < DATE_MIN_BYTES || text.n > DATE_MAX_BYTES)
        return DATE_NONE;
    enum date_form form = form_of_digits(text);
    return form == DATE_NONE && names_month(text) ? DATE_MONTH_NAME : form;
}
