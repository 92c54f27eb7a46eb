/* Doubles as text, from the C++ library. C has no function for the shortest digits. */
#ifndef CEL_DOUBLE_H
#define CEL_DOUBLE_H

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

enum { CEL_DOUBLE_TEXT_SIZE = 32 };

/* Like %g, with the fewest digits that identify v. Returns the length. */
size_t cel_double_to_chars(double v, char text[CEL_DOUBLE_TEXT_SIZE]);
/* The double that is nearest to the shortest decimal of a finite float. */
double cel_float_widen(float v);

#ifdef __cplusplus
}
#endif

#endif
