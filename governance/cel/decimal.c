#include "cel/decimal.h"

#include "base/decimal.h"
#include "base/number_text.h"
#include "cel/double.h"
#include "cel/library.h"

#include <math.h>
#include <stdio.h>

__extension__ typedef unsigned __int128 uint128;

#define TEN_TO_19         UINT64_C(10000000000000000000)
#define COEFFICIENT_LIMIT ((uint128)TEN_TO_19 * TEN_TO_19)

/* An intermediate result, which may exceed the limits of a decimal. */
struct unpacked {
    uint128 coefficient;
    int64_t exponent;
    bool negative;
};

static struct cel_value too_many_digits(void)
{
    return cel_error("a number has more than 38 digits, and decimals are never rounded");
}

static struct cel_value exponent_out_of_range(void)
{
    return cel_error("the exponent of a decimal is out of range");
}

static struct unpacked unpack(const struct cel_decimal *d)
{
    uint128 coefficient = (uint128)d->high << 64 | d->low;
    if (coefficient == 0)
        return (struct unpacked){0};
    return (struct unpacked){coefficient, d->exponent, d->negative};
}

static struct unpacked without_trailing_zeros(struct unpacked x)
{
    if (x.coefficient == 0)
        return (struct unpacked){0};
    for (; x.coefficient % 10 == 0; x.coefficient /= 10)
        x.exponent++;
    return x;
}

static int count_digits(uint128 v)
{
    int n = 1;
    for (; v >= 10; v /= 10)
        n++;
    return n;
}

static struct cel_value pack(struct unpacked x)
{
    x = without_trailing_zeros(x);
    if (x.coefficient >= COEFFICIENT_LIMIT)
        return too_many_digits();
    if (cel_int_magnitude(x.exponent) > CEL_DECIMAL_EXPONENT_MAX - CEL_DECIMAL_DIGITS &&
        cel_int_magnitude(x.exponent + count_digits(x.coefficient) - 1) > CEL_DECIMAL_EXPONENT_MAX)
        return exponent_out_of_range();
    struct cel_decimal d = {(uint64_t)x.coefficient, (uint64_t)(x.coefficient >> 64),
                            (int32_t)x.exponent, x.negative};
    return (struct cel_value){.kind = CEL_DECIMAL, .decimal = d};
}

/* Lowers x's exponent to the given one, if it is higher. False: that exceeds 128 bits. */
static bool lower_exponent(struct unpacked *x, int64_t exponent)
{
    for (; x->exponent > exponent && x->coefficient != 0; x->exponent--) {
        if (x->coefficient > ~(uint128)0 / 10)
            return false;
        x->coefficient *= 10;
    }
    return true;
}

struct cel_value cel_decimal_of_text(struct slice text)
{
    struct decimal d;
    if (!decimal_parse(text, &d))
        return cel_error("the string is not a number");
    if (d.huge)
        return exponent_out_of_range();
    if (d.n > CEL_DECIMAL_DIGITS)
        return too_many_digits();
    struct unpacked x = {0, d.exponent - d.n, d.negative};
    for (uint32_t i = 0; i < d.n; i++)
        x.coefficient = x.coefficient * 10 + decimal_digit(&d, i);
    return pack(x);
}

bool cel_decimal_parse(struct slice text, struct cel_decimal *out)
{
    struct cel_value v = cel_decimal_of_text(text);
    if (v.kind == CEL_DECIMAL)
        *out = v.decimal;
    return v.kind == CEL_DECIMAL;
}

bool cel_double_parse(struct slice text, double *out)
{
    struct decimal d, one = decimal_of(SLICE_LIT("1"));
    if (!decimal_parse(text, &d))
        return false;
    slice_take(&text, "+");
    if (number_read_double((const char *)text.p, text.n, out))
        return true;
    *out = d.negative ? -0.0 : 0.0;
    d.negative = false;
    return decimal_cmp(&d, &one) < 0;
}

/* Divides an integer whose lowest word is first, and returns the remainder. */
static uint64_t divide_words_by_ten(uint32_t *words, size_t n)
{
    uint64_t rest = 0;
    while (n-- > 0) {
        rest = rest << 32 | words[n];
        words[n] = (uint32_t)(rest / 10);
        rest %= 10;
    }
    return rest;
}

struct cel_value cel_decimal_of_bytes(struct slice unscaled, int64_t scale)
{
    if (scale < INT32_MIN || scale > INT32_MAX)
        return exponent_out_of_range();
    struct unpacked x = {0, -scale, unscaled.n > 0 && unscaled.p[0] >= 0x80};
    uint8_t sign = x.negative ? 0xff : 0;
    while (unscaled.n > 0 && unscaled.p[0] == sign)
        unscaled = slice_from(unscaled, 1);
    if (unscaled.n > CEL_DECIMAL_BYTES_MAX)
        return too_many_digits();

    uint32_t words[CEL_DECIMAL_BYTES_MAX / 4 + 1] = {0};
    size_t n = unscaled.n / 4 + 1;
    for (size_t i = 0; i < unscaled.n; i++)
        words[i / 4] |= (uint32_t)(unscaled.p[unscaled.n - 1 - i] ^ sign) << (i % 4 * 8);
    bool carry = x.negative;
    for (size_t i = 0; carry && i < n; i++)
        carry = ++words[i] == 0;
    while (n > 4) { /* a large scale pads a short number with zeros */
        if (words[n - 1] == 0)
            n--;
        else if (divide_words_by_ten(words, n) == 0)
            x.exponent++;
        else
            return too_many_digits();
    }
    while (n-- > 0)
        x.coefficient = x.coefficient << 32 | words[n];
    return pack(x);
}

struct cel_value cel_decimal_of_number(const struct cel_value *number)
{
    char text[CEL_DOUBLE_TEXT_SIZE];
    switch (number->kind) {
    case CEL_INT:
        return (struct cel_value){.kind = CEL_DECIMAL,
                                  .decimal = {cel_int_magnitude(number->i), 0, 0, number->i < 0}};
    case CEL_UINT:
        return (struct cel_value){.kind = CEL_DECIMAL, .decimal = {.low = number->u}};
    case CEL_DOUBLE:
        if (number->exact != NULL)
            return (struct cel_value){.kind = CEL_DECIMAL, .decimal = *number->exact};
        if (!isfinite(number->d))
            return cel_error("a decimal must be finite");
        return cel_decimal_of_text(slice_of(text, cel_double_to_chars(number->d, text)));
    default:
        return *number;
    }
}

struct cel_value cel_decimal_add(const struct cel_decimal *a, const struct cel_decimal *b)
{
    struct unpacked x = without_trailing_zeros(unpack(a)), y = without_trailing_zeros(unpack(b));
    if (x.coefficient == 0 || y.coefficient == 0)
        return pack(x.coefficient == 0 ? y : x);
    /* If the exponents differ, the sum's last digit is not zero, so an overflow is final. */
    if (!lower_exponent(&x, y.exponent) || !lower_exponent(&y, x.exponent))
        return too_many_digits();
    if (x.negative == y.negative) {
        x.coefficient += y.coefficient;
        return x.coefficient < y.coefficient ? too_many_digits() : pack(x);
    }
    if (x.coefficient < y.coefficient)
        return pack((struct unpacked){y.coefficient - x.coefficient, y.exponent, y.negative});
    return pack((struct unpacked){x.coefficient - y.coefficient, x.exponent, x.negative});
}

/* Moves the tens that the product gets from x's twos and y's fives into the exponent. */
static void extract_tens(struct unpacked *x, struct unpacked *y)
{
    for (; x->coefficient % 2 == 0 && y->coefficient % 5 == 0; x->exponent++) {
        x->coefficient /= 2;
        y->coefficient /= 5;
    }
}

struct cel_value cel_decimal_multiply(const struct cel_decimal *a, const struct cel_decimal *b)
{
    struct unpacked x = without_trailing_zeros(unpack(a)), y = without_trailing_zeros(unpack(b));
    if (x.coefficient == 0 || y.coefficient == 0)
        return pack((struct unpacked){0});
    extract_tens(&x, &y);
    extract_tens(&y, &x);
    struct unpacked product = {0, x.exponent + y.exponent, x.negative != y.negative};
    if (__builtin_mul_overflow(x.coefficient, y.coefficient, &product.coefficient))
        return too_many_digits();
    return pack(product);
}

struct cel_value cel_decimal_remainder(const struct cel_decimal *a, const struct cel_decimal *b)
{
    struct unpacked x = without_trailing_zeros(unpack(a)), y = without_trailing_zeros(unpack(b));
    if (y.coefficient == 0)
        return cel_error("division by zero");
    if (!lower_exponent(&y, x.exponent))
        return pack(x);
    if (!lower_exponent(&x, y.exponent) || x.coefficient >= COEFFICIENT_LIMIT)
        return too_many_digits();
    x.coefficient %= y.coefficient;
    return pack(x);
}

int cel_decimal_compare(const struct cel_decimal *a, const struct cel_decimal *b)
{
    struct unpacked x = unpack(a), y = unpack(b);
    int sign = x.negative ? -1 : 1;
    if (x.negative != y.negative || !lower_exponent(&x, y.exponent))
        return sign;
    if (!lower_exponent(&y, x.exponent))
        return -sign;
    return sign * ((x.coefficient > y.coefficient) - (x.coefficient < y.coefficient));
}

bool cel_decimal_magnitude(const struct cel_decimal *d, uint64_t *out)
{
    struct unpacked x = unpack(d);
    for (; x.exponent < 0 && x.coefficient != 0; x.exponent++)
        x.coefficient /= 10;
    if (!lower_exponent(&x, 0) || x.coefficient > UINT64_MAX)
        return false;
    *out = (uint64_t)x.coefficient;
    return true;
}

struct slice cel_decimal_text(const struct cel_decimal *d, char text[CEL_NUMBER_TEXT_SIZE])
{
    struct unpacked x = without_trailing_zeros(unpack(d));
    char digits[CEL_DECIMAL_DIGITS + 1] = {0}; /* the lowest first */
    int n = 0;
    do {
        digits[n++] = (char)('0' + x.coefficient % 10);
        x.coefficient /= 10;
    } while (x.coefficient != 0);

    int last = (int)x.exponent, first = last + n - 1;
    int shift = last > CEL_DECIMAL_DIGITS || first < -CEL_DECIMAL_DIGITS ? first : 0;
    first -= shift;
    last -= shift;
    size_t at = 0;
    if (x.negative)
        text[at++] = '-';
    for (int place = first > 0 ? first : 0; place >= last || place >= 0; place--) {
        if (place == -1)
            text[at++] = '.';
        text[at++] = (char)(place >= last && place <= first ? digits[place - last] : '0');
    }
    if (shift != 0)
        at += (size_t)snprintf(text + at, CEL_NUMBER_TEXT_SIZE - at, "e%+d", shift);
    return slice_of(text, at);
}

bool cel_decimal_to_double(const struct cel_decimal *d, double *out)
{
    char text[CEL_NUMBER_TEXT_SIZE];
    return cel_double_parse(cel_decimal_text(d, text), out);
}

double cel_number_to_double(const struct cel_value *number)
{
    double d;
    switch (number->kind) {
    case CEL_INT:
        return (double)number->i;
    case CEL_UINT:
        return (double)number->u;
    case CEL_DECIMAL:
        if (cel_decimal_to_double(&number->decimal, &d))
            return d;
        return number->decimal.negative ? -INFINITY : INFINITY;
    default:
        return number->d;
    }
}
