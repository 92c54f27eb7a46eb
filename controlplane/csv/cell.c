#include "csv/cell.h"

#include "base/ascii_space.h"
#include "base/json.h"

enum { EXACT_DIGITS_MAX = 15 }; /* what a spreadsheet or a double keeps of a number */

/* Spreadsheets write these in their user's language: English, German, French, Spanish, Italian,
 * Portuguese and Dutch. A column of the others is not taken for booleans without a schema. */
static const struct {
    const char *yes, *no;
    bool is_evident;
} booleans[] = {
    {"true", "false", true},  {"wahr", "falsch", true},
    {"vrai", "faux", true},   {"verdadero", "falso", true},
    {"vero", "falso", true},  {"verdadeiro", "falso", true},
    {"waar", "onwaar", true}, {"yes", "no", false},
    {"1", "0", false},        {"t", "f", false},
    {"y", "n", false},        {"on", "off", false},
    {"1.0", "0.0", false},
};

/* Returns its JSON, or NULL. */
static const char *find_boolean(struct slice text, bool only_evident)
{
    for (size_t i = 0; i < sizeof booleans / sizeof *booleans; i++) {
        if (only_evident && !booleans[i].is_evident)
            continue;
        if (slice_eq_nocase(text, slice_str(booleans[i].yes)))
            return "true";
        if (slice_eq_nocase(text, slice_str(booleans[i].no)))
            return "false";
    }
    return NULL;
}

unsigned cell_null_word(struct slice text)
{
    /* NaN and #N/A are missing here, because they can be the result of a failed calculation. */
    static const char *const words[] = {"\\N", "NULL", "(null)", "None",
                                        "NA",  "N/A",  "<NA>",   "NaT"};
    text = ascii_trim(text);
    for (unsigned i = 0; i < sizeof words / sizeof *words; i++)
        if (slice_eq_nocase(text, slice_str(words[i])))
            return 1U << i;
    return 0;
}

static bool put_container(struct slice text, unsigned kinds, struct bytes *out)
{
    struct json_doc doc = {0};
    bool fits = ((kinds & PLACE_ARRAY) && slice_starts(text, SLICE_LIT("["))) ||
                ((kinds & PLACE_OBJECT) && slice_starts(text, SLICE_LIT("{")));
    fits = fits && json_parse(&doc, text, NULL, NULL) == 0;
    if (fits)
        json_squeeze(text, out);
    json_free(&doc);
    return fits;
}

static enum cell_status put_other_than_text(struct slice text, unsigned kinds,
                                            const struct csv_notation *notation, struct bytes *out)
{
    enum cell_status status = CELL_MISMATCH;
    if (kinds & PLACE_NUMBERS)
        status = cell_read_number(text, kinds, notation, out);
    for (unsigned kind = PLACE_DATE; kind <= PLACE_TIMESTAMP; kind <<= 1)
        if (status == CELL_MISMATCH && (kinds & kind))
            status = cell_read_time(text, (enum place_kind)kind, notation, out);
    if (status != CELL_MISMATCH)
        return status;
    const char *boolean = kinds & PLACE_BOOLEAN ? find_boolean(text, kinds & PLACE_TEXT) : NULL;
    if (boolean)
        bytes_add_str(out, boolean);
    return boolean || put_container(text, kinds, out) ? CELL_OK : CELL_MISMATCH;
}

/* The forms that stay text in a field that allows text. */
static enum cell_status put_rarer_form(struct slice text, unsigned kinds,
                                       const struct csv_notation *notation, struct bytes *out)
{
    struct slice amount = cell_debit_amount(text);
    struct bytes negative = {0};
    if (amount.n == 0 || !(kinds & PLACE_NUMBERS))
        return cell_read_other_date(text, kinds, notation, out);
    bytes_add_u8(&negative, '-');
    bytes_add_slice(&negative, amount);
    enum cell_status status = cell_read_number(bytes_slice(&negative), kinds, notation, out);
    bytes_free(&negative);
    return status;
}

enum cell_status cell_convert(struct slice text, unsigned kinds,
                              const struct csv_notation *notation, struct bytes *out)
{
    struct slice trimmed = ascii_trim(text);
    struct json_writer w;
    size_t before = out->n;
    enum cell_status status = put_other_than_text(trimmed, kinds, notation, out);
    if (!(kinds & PLACE_TEXT))
        return status == CELL_MISMATCH ? put_rarer_form(trimmed, kinds, notation, out) : status;
    if (status != CELL_MISMATCH) {
        /* A time in its standard form is the same JSON in both readings. */
        bool is_same = out->n - before == text.n + 2 && out->p[before] == '"' &&
                       memcmp(out->p + before + 1, text.p, text.n) == 0;
        return is_same ? status : CELL_SEVERAL_KINDS;
    }
    json_writer_init(&w, out);
    json_put_string(&w, text);
    return cell_is_shortened(trimmed) ? CELL_SHORTENED : CELL_OK;
}

static void explain_mismatch(unsigned kinds, const struct csv_notation *notation, struct bytes *out)
{
    static const struct {
        unsigned kinds;
        const char *what;
    } forms[] = {
        {PLACE_BOOLEAN, "TRUE or FALSE"},
        {PLACE_INTEGER, "a whole number"},
        {PLACE_DECIMAL | PLACE_NUMBER, "a number without a unit, such as 1234.50"},
        {PLACE_DATE, "a date with a year of four digits, such as 2026-01-31"},
        {PLACE_TIME | PLACE_ZONED_TIME, "a time of day, such as 09:30:00"},
        {PLACE_LOCAL_TIMESTAMP, "a date and time without a zone, such as 2026-01-31 09:30:00"},
        {PLACE_TIMESTAMP, "a date and time, such as 2026-01-31 09:30:00+01:00"},
        {PLACE_ARRAY, "a JSON array, such as [\"a\", \"b\"]"},
        {PLACE_OBJECT, "a JSON object, such as {\"a\": 1}"},
    };
    size_t before = out->n;
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++)
        if (kinds & forms[i].kinds)
            bytes_printf(out, "%s%s", out->n == before ? "must be " : ", or ", forms[i].what);
    if (out->n == before)
        bytes_add_str(out, "must be empty");
    if ((kinds & (PLACE_DECIMAL | PLACE_NUMBER)) && notation->decimal_mark == ',')
        bytes_add_str(out, ", but written with a decimal comma");
    if ((kinds & (PLACE_DATE | PLACE_LOCAL_TIMESTAMP | PLACE_TIMESTAMP)) && notation->dates)
        bytes_add_str(out, ", or in the order that --dates gives");
}

void cell_explain(enum cell_status status, unsigned kinds, const struct csv_notation *notation,
                  struct bytes *out)
{
    static const char *const reasons[] = {
        [CELL_OK] = "",
        [CELL_NEEDS_DECIMAL] = "is ambiguous: the mark may separate decimals or thousands; add "
                               "--decimal point or --decimal comma",
        [CELL_NEEDS_DATES] = "is ambiguous: the day or the month may come first; add --dates dmy "
                             "or --dates mdy",
        [CELL_NEEDS_OFFSET] = "is ambiguous: it has no time zone; add --utc-offset, such as Z or "
                              "+01:00",
        [CELL_SHORTENED] = "may have lost digits to scientific notation; format the column so that "
                           "it shows all digits, and save the file again",
        [CELL_SEVERAL_KINDS] = "is ambiguous: the contract allows text here, and also another type "
                               "that fits; give the field one type, or send JSON",
    };
    if (status == CELL_MISMATCH)
        explain_mismatch(kinds, notation, out);
    else
        bytes_add_str(out, reasons[status]);
}

/* Postal codes, telephone numbers, article numbers and addresses such as 192.168.100.200 would be
 * damaged as numbers. */
static bool resembles_code(struct slice text)
{
    size_t digits = 0, points = 0;
    bool is_whole = true, has_exponent_sign = false;
    (void)slice_take(&text, "-");
    for (size_t i = 0; i < text.n; i++) {
        digits += text.p[i] >= '0' && text.p[i] <= '9';
        points += text.p[i] == '.';
        is_whole &= text.p[i] != '.' && text.p[i] != ',';
        has_exponent_sign |= text.p[i] == '+' || text.p[i] == '-';
    }
    bool has_exponent = slice_find(text, 'e') || slice_find(text, 'E');
    return text.n == 0 || text.p[0] == '+' || points > 2 || (has_exponent && !has_exponent_sign) ||
           (is_whole && (digits > EXACT_DIGITS_MAX || slice_find(text, ' '))) ||
           (text.n > 1 && text.p[0] == '0' && text.p[1] >= '0' && text.p[1] <= '9');
}

unsigned cell_suggest_kinds(struct slice text)
{
    static const struct csv_notation unknown;
    struct bytes json = {0};
    unsigned kinds = 0;
    text = ascii_trim(text);
    if (find_boolean(text, true))
        kinds = PLACE_BOOLEAN;
    else if (cell_read_time(text, PLACE_DATE, &unknown, &json) != CELL_MISMATCH)
        kinds = PLACE_DATE;
    else if (cell_read_time(text, PLACE_TIMESTAMP, &unknown, &json) != CELL_MISMATCH)
        kinds = PLACE_TIMESTAMP;
    else if (!resembles_code(text) &&
             cell_read_number(text, PLACE_NUMBER, &unknown, &json) != CELL_MISMATCH)
        kinds = PLACE_NUMBER;
    bytes_free(&json);
    return kinds;
}
