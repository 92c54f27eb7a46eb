/* Client addresses and ranges of them, as Grants and Quotas name them: IPv4, IPv6 in any spelling
 * of RFC 4291 (also in brackets, or with a zone), and CIDR ranges. An IPv4-mapped IPv6 address is
 * the IPv4 address that it stands for. Host names are not resolved. */
#ifndef POLICY_HOST_H
#define POLICY_HOST_H

#include "base/slice.h"

enum { HOST_BITS = 128, HOST_TEXT_BYTES = 40 };

struct host {
    uint8_t byte[HOST_BITS / 8]; /* IPv4 in its mapped form */
    unsigned bits;               /* prefix length; HOST_BITS: a single address */
    struct slice zone;           /* borrowed; empty: any */
};

bool host_parse(struct slice text, struct host *out);
/* Is the address within the range? An IPv6 range such as ::/0 contains no IPv4 address. */
bool host_contains(const struct host *range, const struct host *address);
/* Does an entry of a Grant's hosts ("*", an address or a range) apply to a client's address? */
bool host_matches(struct slice entry, struct slice address);
/* Returns a static string that explains why no client can match this entry, or NULL if one can. */
const char *host_why_unmatched(struct slice entry);
/* Writes the canonical form of a single address to `room` and returns it. Any other text is
 * returned unchanged. */
struct slice host_normalize(struct slice text, char room[HOST_TEXT_BYTES]);
/* The same for the first address of a range, and for the address that follows its last one. */
struct slice host_first(const struct host *range, char room[HOST_TEXT_BYTES]);
struct slice host_after(const struct host *range, char room[HOST_TEXT_BYTES]);

#endif
