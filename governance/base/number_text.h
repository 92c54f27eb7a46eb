/* Numbers as decimal text, without the cost of printf and strtod. No text ends with a NUL. */
#ifndef BASE_NUMBER_TEXT_H
#define BASE_NUMBER_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

enum { NUMBER_TEXT_SIZE = 32 };

/* These return the length. */
size_t number_write_signed(int64_t v, char out[NUMBER_TEXT_SIZE]);
size_t number_write_unsigned(uint64_t v, char out[NUMBER_TEXT_SIZE]);
/* As "%.15g" or, for a float, "%.6g", with more digits if it needs them to be read back as the same
 * number. The number must be finite. */
size_t number_write_double(double v, char out[NUMBER_TEXT_SIZE]);
size_t number_write_float(float v, char out[NUMBER_TEXT_SIZE]);
/* The fewest characters that are read back as the same finite number, such as 1e+05. */
size_t number_write_shortest(double v, char out[NUMBER_TEXT_SIZE]);
size_t number_write_shortest_float(float v, char out[NUMBER_TEXT_SIZE]);

/* False: the text is not wholly a number, or the number overflows or underflows. */
bool number_read_double(const char *text, size_t n, double *out);

#ifdef __cplusplus
}
#endif

#endif
