/* Splits URLs and other URI references into their parts (RFC 3986 section 3). Nothing is decoded
 * or copied. A part that is absent is SLICE_NULL, and one that is empty points into the text. */
#ifndef BASE_URI_PARTS_H
#define BASE_URI_PARTS_H

#include "base/slice.h"

struct uri_parts {
    struct slice scheme, authority, path, query, fragment; /* without delimiters */
};

struct uri_authority {
    struct slice user_info; /* up to the last '@' */
    struct slice host;      /* without brackets */
    struct slice port;      /* not checked */
    bool has_brackets;
};

/* Any text can be split (RFC 3986 appendix B). The caller checks the parts that it uses. */
struct uri_parts uri_parse(struct slice text);
/* Likewise for the address of a server, which may omit "SCHEME://": "host:80/a" has the authority
 * "host:80". If text.p is not NULL, the authority and the path are present. */
struct uri_parts uri_parse_server(struct slice text);
/* Fails if a bracket is not closed, or is followed by anything but a port. */
bool uri_parse_authority(struct slice text, struct uri_authority *out);

/* Is the scheme "http" or "https", in lower case? */
bool uri_is_http(const struct uri_parts *u);

enum uri_variation {
    URI_QUOTES = 1 << 0, /* '"' counts as a sub-delimiter, as in ajv-formats */
    URI_ZONE = 1 << 1,   /* [fe80::1%25eth0] (RFC 6874) */
};

/* Does each part have only the characters that RFC 3986 allows in it? `allowed` is a set of
 * variations. */
bool uri_is_valid(const struct uri_parts *u, unsigned allowed);

#endif
