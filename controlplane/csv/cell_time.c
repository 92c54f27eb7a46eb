/* Dates and times in the numeric forms of spreadsheets, converted to those of RFC 3339. */
#include "csv/cell.h"

#include "base/calendar.h"

#include <stdio.h>

enum { FRACTION_DIGITS_MAX = 9, MONTH_LETTERS_MIN = 3, COMPACT_DATE_DIGITS = 8 };

/* Returns a negative number unless there are from `least` to `most` digits. */
static int take_field(struct slice *s, size_t least, size_t most)
{
    size_t before = s->n;
    int64_t value = slice_take_digits(s, most);
    return before - s->n >= least ? (int)value : -1;
}

static void skip_spaces(struct slice *s)
{
    while (slice_take(s, " ") || slice_take(s, "\xc2\xa0") || slice_take(s, "\xe2\x80\xaf"))
        continue;
}

static bool is_day(int year, int month, int day)
{
    return year >= 1 && month >= 1 && month <= 12 && day >= 1 && day <= days_in_month(year, month);
}

static enum cell_status take_date(struct slice *s, enum csv_date_order order, struct bytes *out)
{
    size_t before = s->n;
    int first = take_field(s, 1, 4);
    size_t digits = before - s->n;
    if (first < 0 || digits == 3 || s->n == 0 || !slice_find(SLICE_LIT("-/."), (char)s->p[0]))
        return CELL_MISMATCH;
    const char mark[] = {(char)s->p[0], '\0'};
    *s = slice_from(*s, 1);
    int second = take_field(s, 1, 2);
    if (!slice_take(s, mark))
        return CELL_MISMATCH;
    if (digits == 4) {
        int day = take_field(s, 1, 2);
        bytes_printf(out, "%04d-%02d-%02d", first, second, day);
        return is_day(first, second, day) ? CELL_OK : CELL_MISMATCH;
    }
    int year = take_field(s, 4, 4);
    bool day_first = order != CSV_DATES_MDY && is_day(year, second, first);
    bool month_first = order != CSV_DATES_DMY && is_day(year, first, second);
    if (!day_first && !month_first)
        return CELL_MISMATCH;
    bytes_printf(out, "%04d-%02d-%02d", year, day_first ? second : first,
                 day_first ? first : second);
    return day_first && month_first && first != second ? CELL_NEEDS_DATES : CELL_OK;
}

static int apply_meridiem(struct slice *s, int hour)
{
    struct slice rest = *s;
    skip_spaces(&rest);
    bool is_am = slice_take(&rest, "AM") || slice_take(&rest, "am");
    if (!is_am && !slice_take(&rest, "PM") && !slice_take(&rest, "pm"))
        return hour;
    *s = rest;
    return hour < 1 || hour > 12 ? -1 : hour % 12 + (is_am ? 0 : 12);
}

static bool take_time_of_day(struct slice *s, struct bytes *out)
{
    struct slice fraction = SLICE_LIT("");
    int hour = take_field(s, 1, 2), second = 0;
    int minute = slice_take(s, ":") ? take_field(s, 2, 2) : -1;
    if (slice_take(s, ":")) {
        second = take_field(s, 2, 2);
        if (slice_take(s, ".") || slice_take(s, ",")) {
            fraction = *s;
            if (take_field(s, 1, FRACTION_DIGITS_MAX) < 0)
                return false;
            fraction.n -= s->n;
        }
    }
    hour = apply_meridiem(s, hour);
    bytes_printf(out, "%02d:%02d:%02d%s%.*s", hour, minute, second, fraction.n ? "." : "",
                 SLICE_FMT(fraction));
    return hour >= 0 && hour < 24 && minute >= 0 && minute < 60 && second >= 0 && second < 60;
}

bool cell_read_offset(struct slice text, char out[8])
{
    if (slice_eq_nocase(text, SLICE_LIT("Z")) || slice_eq_nocase(text, SLICE_LIT("UTC"))) {
        (void)snprintf(out, 8, "Z");
        return true;
    }
    bool is_west = slice_take(&text, "-");
    if (!is_west && !slice_take(&text, "+"))
        return false;
    int hours = take_field(&text, 2, 2);
    int minutes = slice_take(&text, ":") || text.n > 0 ? take_field(&text, 2, 2) : 0;
    if (text.n > 0 || hours < 0 || hours > 23 || minutes < 0 || minutes > 59)
        return false;
    (void)snprintf(out, 8, "%c%02d:%02d", is_west ? '-' : '+', hours, minutes);
    return true;
}

static enum cell_status put_offset(struct slice s, const struct csv_notation *notation,
                                   struct bytes *out)
{
    char own[8];
    skip_spaces(&s);
    if (s.n > 0 && !cell_read_offset(s, own))
        return CELL_MISMATCH;
    const char *offset = s.n > 0 ? own : notation->utc_offset;
    bytes_add_str(out, offset[0] ? offset : "Z");
    return offset[0] ? CELL_OK : CELL_NEEDS_OFFSET;
}

static enum cell_status put_time(struct slice s, enum place_kind kind,
                                 const struct csv_notation *notation, struct bytes *out)
{
    enum cell_status date = CELL_OK;
    if (kind != PLACE_TIME && kind != PLACE_ZONED_TIME) {
        date = take_date(&s, notation->dates, out);
        if (date == CELL_MISMATCH || kind == PLACE_DATE)
            return s.n == 0 ? date : CELL_MISMATCH;
        if (!slice_take(&s, "T") && !slice_take(&s, " ") && !slice_take(&s, ", "))
            return CELL_MISMATCH;
        bytes_add_u8(out, 'T');
    }
    if (!take_time_of_day(&s, out))
        return CELL_MISMATCH;
    if (kind == PLACE_TIME || kind == PLACE_LOCAL_TIMESTAMP)
        return s.n == 0 ? date : CELL_MISMATCH;
    enum cell_status zone = put_offset(s, notation, out);
    return zone == CELL_MISMATCH || date == CELL_OK ? zone : date;
}

enum cell_status cell_read_time(struct slice text, enum place_kind kind,
                                const struct csv_notation *notation, struct bytes *out)
{
    size_t before = out->n;
    bytes_add_u8(out, '"');
    enum cell_status status = put_time(text, kind, notation, out);
    bytes_add_u8(out, '"');
    if (status == CELL_MISMATCH)
        out->n = before;
    return status;
}

/* ---- Other forms of dates ---- */

/* Returns 0 unless the text begins with a month's name or an abbreviation of it. */
static int take_month_name(struct slice *s)
{
    static const char *const names[] = {"january",   "february", "march",    "april",
                                        "may",       "june",     "july",     "august",
                                        "september", "october",  "november", "december"};
    size_t n = 0;
    while (n < s->n && (s->p[n] | 0x20) >= 'a' && (s->p[n] | 0x20) <= 'z')
        n++;
    for (size_t i = 0; n >= MONTH_LETTERS_MIN && i < sizeof names / sizeof *names; i++) {
        if (n <= strlen(names[i]) && slice_eq_nocase(slice_of(s->p, n), slice_of(names[i], n))) {
            *s = slice_from(*s, n);
            return (int)i + 1;
        }
    }
    return 0;
}

static void skip_date_marks(struct slice *s)
{
    while (s->n > 0 && slice_find(SLICE_LIT(" -/.,"), (char)s->p[0]))
        *s = slice_from(*s, 1);
}

/* Appends the date in its standard form, or nothing if the text does not begin with such a date. */
static void take_named_date(struct slice *text, struct bytes *out)
{
    struct slice s = *text;
    int month = take_month_name(&s);
    skip_date_marks(&s);
    int day = take_field(&s, 1, 2);
    size_t after_day = s.n;
    skip_date_marks(&s);
    month = month ? month : take_month_name(&s);
    skip_date_marks(&s);
    int year = s.n < after_day ? take_field(&s, 4, 4) : -1;
    if (text->n > 0 && text->p[0] >= '0' && is_day(year, month, day)) {
        bytes_printf(out, "%04d-%02d-%02d", year, month, day);
        *text = s;
    }
}

static enum cell_status read_midnight(struct slice text, const struct csv_notation *notation,
                                      struct bytes *out)
{
    struct bytes time = {0};
    enum cell_status status = cell_read_time(text, PLACE_LOCAL_TIMESTAMP, notation, &time);
    const char *json = bytes_cstr(&time), *of_day = strchr(json, 'T');
    if (of_day && strcmp(of_day + 1 + strspn(of_day + 1, "0:."), "\"") == 0)
        bytes_printf(out, "%.*s\"", (int)(of_day - json), json);
    else
        status = CELL_MISMATCH;
    bytes_free(&time);
    return status;
}

enum cell_status cell_read_other_date(struct slice text, unsigned kinds,
                                      const struct csv_notation *notation, struct bytes *out)
{
    struct bytes usual = {0};
    enum cell_status status = CELL_MISMATCH;
    const char *digits = (const char *)text.p;
    if (text.n == COMPACT_DATE_DIGITS && slice_to_int(text, INT32_MAX) > 0 &&
        (slice_starts(text, SLICE_LIT("19")) || slice_starts(text, SLICE_LIT("20")))) {
        bytes_printf(&usual, "%.4s-%.2s-%.2s", digits, digits + 4, digits + 6);
    } else {
        take_named_date(&text, &usual);
        bytes_add_slice(&usual, text);
    }
    for (unsigned kind = PLACE_DATE; kind <= PLACE_TIMESTAMP; kind <<= 1)
        if (status == CELL_MISMATCH && (kinds & kind))
            status = cell_read_time(bytes_slice(&usual), (enum place_kind)kind, notation, out);
    if (status == CELL_MISMATCH && (kinds & PLACE_DATE))
        status = read_midnight(bytes_slice(&usual), notation, out);
    bytes_free(&usual);
    return status;
}
