/* The XML responses of S3 and STS. Their structure is flat and fixed, so elements are found by
 * name. These functions do no I/O and accept any input. */
#ifndef S3_RESPONSE_H
#define S3_RESPONSE_H

#include "base/bytes.h"

/* Finds the next element of this name, and advances *rest past it. False: there is none, or it is
 * not closed. The content still has its character references. */
bool s3_xml_next(struct slice *rest, const char *name, struct slice *content);
/* Replaces *out with the decoded text of the first such element. False: there is none. */
bool s3_xml_text(struct slice xml, const char *name, struct bytes *out);

/* Texts for messages: truncated, without control characters, and "" if the response has none. */
struct s3_error {
    int status;
    char code[64], message[200];
};

void s3_error_parse(struct s3_error *e, int status, struct slice body);
bool s3_error_is(const struct s3_error *e, const char *code);
bool s3_error_is_transient(const struct s3_error *e);
bool s3_error_is_wrong_region(const struct s3_error *e);

/* Parses a page of ListObjectsV2, and calls `key` for each object. *continuation becomes the token
 * for the next page, or empty after the last. False: the body is not a complete listing. */
bool s3_listing_parse(struct slice body, void (*key)(void *arg, struct slice key), void *arg,
                      struct bytes *continuation);

#endif
