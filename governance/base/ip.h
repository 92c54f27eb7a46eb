/* Parses IP addresses (RFC 4291 section 2.2), and the zones, prefix lengths and ports after them.
 */
#ifndef BASE_IP_H
#define BASE_IP_H

#include "base/slice.h"

enum { IP_V6_BYTES = 16, IP_V4_MAPPED_AT = 12 };

bool ip_parse_v4(struct slice text, uint8_t out[4]); /* four numbers without leading zeros */
bool ip_parse_v6(struct slice text, uint8_t out[IP_V6_BYTES]); /* without brackets or zone */
/* Reads a host as getaddrinfo does, which also takes 127.1 and 0x7f000001 for addresses. An IPv4
 * address is returned in its IPv4-mapped form. */
bool ip_parse_as_resolver(const char *host, uint8_t out[IP_V6_BYTES]);
/* Removes the separator and what follows it from *text, and returns what follows, or SLICE_NULL
 * if there is no separator. */
struct slice ip_take_suffix(struct slice *text, char separator);
/* Rejects leading zeros, which some programs read as octal. */
bool ip_parse_decimal(struct slice text, unsigned most, unsigned *out);

#endif
