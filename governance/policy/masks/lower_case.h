/* Lower case beyond ASCII, independent of the locale and of any library's version of Unicode. */
#ifndef POLICY_LOWER_CASE_H
#define POLICY_LOWER_CASE_H

#include "base/bytes.h"

/* Appends the text in lower case. Bytes that are not UTF-8 stay as they are. Digests and pseudonyms
 * depend on the result, so it must never change. */
void lower_case_add(struct bytes *out, struct slice text);

#endif
