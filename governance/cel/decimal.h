/* The type `decimal`: numbers of up to 38 significant digits. No operation rounds. A function that
 * returns a value returns a CEL_ERROR if the number does not fit, and none charges steps. */
#ifndef CEL_DECIMAL_H
#define CEL_DECIMAL_H

#include "cel/value.h"

enum {
    CEL_DECIMAL_DIGITS = 38,
    CEL_DECIMAL_EXPONENT_MAX = 9999, /* of the first digit, in both directions */
    CEL_DECIMAL_BYTES_MAX = 64,      /* of an unscaled integer, without sign extension */
    CEL_DECIMAL_STEPS = 4,           /* the price of an arithmetic operator */
    CEL_NUMBER_TEXT_SIZE = 96,
};

/* From a JSON number, or any other text that decimal_parse accepts. */
struct cel_value cel_decimal_of_text(struct slice text);
/* unscaled * 10^-scale. unscaled: two's complement, the highest byte first; no bytes mean zero. */
struct cel_value cel_decimal_of_bytes(struct slice unscaled, int64_t scale);
/* From any number. A double gives its literal, or else the shortest decimal that identifies it. */
struct cel_value cel_decimal_of_number(const struct cel_value *number);

struct cel_value cel_decimal_add(const struct cel_decimal *a, const struct cel_decimal *b);
struct cel_value cel_decimal_multiply(const struct cel_decimal *a, const struct cel_decimal *b);
/* Has the sign of a, as for integers. */
struct cel_value cel_decimal_remainder(const struct cel_decimal *a, const struct cel_decimal *b);
int cel_decimal_compare(const struct cel_decimal *a, const struct cel_decimal *b); /* -1, 0, 1 */

/* The absolute value without the fraction. False: it exceeds 64 bits. */
bool cel_decimal_magnitude(const struct cel_decimal *d, uint64_t *out);
/* Correctly rounded. False: it is too large. */
bool cel_decimal_to_double(const struct cel_decimal *d, double *out);
/* Equal numbers have the same text. It has an exponent only in place of more than 38 zeros. */
struct slice cel_decimal_text(const struct cel_decimal *d, char text[CEL_NUMBER_TEXT_SIZE]);

/* The rest handles common numbers inline. It writes results in place, because copying a value that
 * was just written in parts stalls the processor. */
static inline void cel_set_decimal(struct cel_value *out, uint64_t magnitude, int32_t exponent,
                                   bool negative)
{
    out->kind = CEL_DECIMAL;
    out->decimal = (struct cel_decimal){magnitude, 0, exponent, negative && magnitude != 0};
}

static inline void cel_set_decimal_bytes(struct cel_value *out, struct slice unscaled,
                                         int64_t scale)
{
    if (unscaled.n == 0 || unscaled.n > 8 || scale < 0 || scale > CEL_DECIMAL_DIGITS) {
        *out = cel_decimal_of_bytes(unscaled, scale);
        return;
    }
    bool negative = unscaled.p[0] >= 0x80;
    uint64_t bits = negative ? UINT64_MAX : 0;
    for (size_t i = 0; i < unscaled.n; i++)
        bits = bits << 8 | unscaled.p[i];
    cel_set_decimal(out, negative ? 0 - bits : bits, (int32_t)-scale, negative);
}

/* Both as multiples of 10^*exponent, whose sum cannot overflow. False: they are not that small. */
static inline bool cel_decimal_align(const struct cel_decimal *a, const struct cel_decimal *b,
                                     int64_t *x, int64_t *y, int32_t *exponent)
{
    static const int32_t powers[] = {1, 10, 100, 1000, 10000, 100000, 1000000};
    *exponent = a->exponent < b->exponent ? a->exponent : b->exponent;
    int32_t up_a = a->exponent - *exponent, up_b = b->exponent - *exponent;
    if (a->high || b->high || (a->low | b->low) >> 42 || up_a + up_b > 6 ||
        *exponent < -CEL_DECIMAL_DIGITS || *exponent > CEL_DECIMAL_DIGITS)
        return false;
    *x = (int64_t)a->low * (a->negative ? -powers[up_a] : powers[up_a]);
    *y = (int64_t)b->low * (b->negative ? -powers[up_b] : powers[up_b]);
    return true;
}

#endif
