/* Numbers with a decimal point or comma, groups of thousands, and exponents. */
#include "csv/cell.h"

#include "base/decimal.h"

enum {
    NUMBER_TEXT_MAX = 400,
    EXPONENT_MAX = 400,
    GROUP_DIGITS = 3,
    SHORTENED_EXPONENT_MIN = 11, /* spreadsheets show smaller numbers in full */
    ID_EXPONENT_MAX = 19, /* a larger number is a measurement, which needs no further digits */
};

struct number {
    char json[NUMBER_TEXT_MAX + 4];
    size_t n;
    size_t fraction_digits;
    int64_t exponent;
};

static size_t count_digits(struct slice s)
{
    size_t n = 0;
    while (n < s.n && s.p[n] >= '0' && s.p[n] <= '9')
        n++;
    return n;
}

static void move_digits(struct slice *s, size_t n, struct number *to)
{
    for (size_t i = 0; i < n; i++)
        to->json[to->n++] = (char)s->p[i];
    *s = slice_from(*s, n);
}

static const char *find_group_mark(struct slice s, char decimal_mark)
{
    /* Also the no-break space, its narrow form, and the typographic apostrophe. */
    static const char *const marks[] = {",",           ".", " ", "'", "\xc2\xa0", "\xe2\x80\xaf",
                                        "\xe2\x80\x99"};
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        if (marks[i][0] != decimal_mark && slice_starts(s, slice_str(marks[i])))
            return marks[i];
    return NULL;
}

static bool take_whole_part(struct slice *s, char decimal_mark, struct number *out)
{
    size_t n = count_digits(*s);
    const char *group = find_group_mark(slice_from(*s, n), decimal_mark);
    if (group && (n == 0 || n > GROUP_DIGITS || s->p[0] == '0'))
        return false;
    for (; n > 1 && s->p[0] == '0'; n--)
        *s = slice_from(*s, 1);
    if (n == 0)
        out->json[out->n++] = '0';
    move_digits(s, n, out);
    while (group && slice_take(s, group)) {
        if (count_digits(*s) != GROUP_DIGITS)
            return false;
        move_digits(s, GROUP_DIGITS, out);
    }
    return n > 0 || (s->n > 0 && (char)s->p[0] == decimal_mark);
}

static bool parse_number(struct slice s, char decimal_mark, struct number *out)
{
    out->n = out->fraction_digits = 0;
    out->exponent = 0;
    if (s.n > NUMBER_TEXT_MAX)
        return false;
    if (slice_take(&s, "-") || slice_take(&s, "\xe2\x88\x92")) /* the minus sign */
        out->json[out->n++] = '-';
    else
        (void)slice_take(&s, "+");
    if (!take_whole_part(&s, decimal_mark, out))
        return false;
    if (slice_take(&s, decimal_mark == ',' ? "," : ".")) {
        out->json[out->n++] = '.';
        out->fraction_digits = count_digits(s);
        if (out->fraction_digits == 0)
            return false;
        move_digits(&s, out->fraction_digits, out);
    }
    if (!slice_take(&s, "E") && !slice_take(&s, "e"))
        return s.n == 0;
    bool is_negative = slice_take(&s, "-");
    if (!is_negative)
        (void)slice_take(&s, "+");
    int64_t exponent = slice_to_int(s, EXPONENT_MAX);
    if (exponent < 0)
        return false;
    out->exponent = is_negative ? -exponent : exponent;
    out->json[out->n++] = 'e';
    if (is_negative)
        out->json[out->n++] = '-';
    move_digits(&s, s.n, out);
    return true;
}

static struct slice number_json(const struct number *n)
{
    return slice_of(n->json, n->n);
}

static bool lacks_digits(const struct number *n)
{
    return n->exponent > (int64_t)n->fraction_digits && decimal_of(number_json(n)).n > 0;
}

bool cell_is_shortened(struct slice text)
{
    struct number n;
    return count_digits(text) == 1 && memmem(text.p, text.n, "E+", 2) &&
           (parse_number(text, '.', &n) || parse_number(text, ',', &n)) &&
           n.exponent >= SHORTENED_EXPONENT_MIN && n.exponent <= ID_EXPONENT_MAX &&
           lacks_digits(&n);
}

bool cell_has_decimal_comma(struct slice text)
{
    struct number n;
    return parse_number(text, ',', &n) && !parse_number(text, '.', &n);
}

static void put_all_digits(const struct decimal *d, struct bytes *out)
{
    if (d->negative && d->n > 0)
        bytes_add_u8(out, '-');
    if (d->n == 0)
        bytes_add_u8(out, '0');
    for (uint32_t i = 0; d->n > 0 && i < d->exponent; i++)
        bytes_add_u8(out, (uint8_t)('0' + (i < d->n ? decimal_digit(d, i) : 0)));
}

static enum cell_status put_number(const struct number *n, struct slice text, unsigned kinds,
                                   struct bytes *out)
{
    struct decimal d = decimal_of(number_json(n));
    if (kinds & (PLACE_NUMBER | PLACE_DECIMAL))
        bytes_add_slice(out, number_json(n));
    else if (decimal_is_integer(&d))
        put_all_digits(&d, out);
    else
        return CELL_MISMATCH;
    bool needs_all_digits = !(kinds & PLACE_NUMBER) || cell_is_shortened(text);
    return lacks_digits(n) && needs_all_digits ? CELL_SHORTENED : CELL_OK;
}

enum cell_status cell_read_number(struct slice text, unsigned kinds,
                                  const struct csv_notation *notation, struct bytes *out)
{
    struct number point, comma;
    bool by_point = notation->decimal_mark != ',' && parse_number(text, '.', &point);
    bool by_comma = notation->decimal_mark != '.' && parse_number(text, ',', &comma);
    if (!by_point && !by_comma)
        return CELL_MISMATCH;
    if (!by_point || !by_comma || slice_eq(number_json(&point), number_json(&comma)))
        return put_number(by_point ? &point : &comma, text, kinds, out);
    /* One reading has a fraction, and the other has thousands, which no exponent follows. */
    const struct number *fractional = point.fraction_digits > 0 ? &point : &comma;
    bool may_have_fraction = kinds & (PLACE_NUMBER | PLACE_DECIMAL);
    if (slice_find(number_json(fractional), 'e') ||
        (notation->expects_points && fractional == &point && may_have_fraction))
        return put_number(fractional, text, kinds, out);
    bytes_add_slice(out, number_json(fractional));
    return CELL_NEEDS_DECIMAL;
}

struct slice cell_debit_amount(struct slice text)
{
    bool has_brackets = slice_take(&text, "(");
    if (text.n < 2 || text.p[0] < '0' || text.p[0] > '9' ||
        text.p[text.n - 1] != (has_brackets ? ')' : '-'))
        return SLICE_NULL;
    return slice_of(text.p, text.n - 1);
}
