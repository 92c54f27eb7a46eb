/* The type `decimal`: numbers of up to 38 significant digits. No operation rounds. A function that
 * returns a value returns a CEL_ERROR if the number does not fit, and none charges steps. */
#ifndef CEL_DECIMAL_H
#define CEL_DECIMAL_H

#include "cel/value.h"

enum {
    CEL_DECIMAL_DIGITS = 38,
    CEL_DECIMAL_EXPONENT_MAX = 9999, /* of the first digit, in both directions */
    CEL_DECIMAL_BYTES_MAX = 64,      /* of an unscaled integer, without sign extension */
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

#endif
