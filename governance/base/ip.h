/* Parses IP addresses (RFC 4291 section 2.2), and the zones, prefix lengths and ports after them.
 */
#ifndef BASE_IP_H
#define BASE_IP_H

#include "base/slice.h"

enum { IP_V6_BYTES = 16 };

bool ip_parse_v4(struct slice text, uint8_t out[4]);
bool ip_parse_v6(struct slice text, uint8_t out[IP_V6_BYTES]); /* without brackets or zone */
/* Removes the separator and what follows it from *text, and returns what follows, or SLICE_NULL
 * if there is no separator. */
struct slice ip_take_suffix(struct slice *text, char separator);
/* Rejects leading zeros, which some programs read as octal. */
bool ip_parse_decimal(struct slice text, unsigned most, unsigned *out);

#endif
