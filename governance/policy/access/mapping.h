/* Maps a client's certificate to a principal. The rules have the syntax of Kafka's
 * ssl.principal.mapping.rules (KIP-371) and apply to the certificate's subject in RFC 2253 form:
 *
 *   RULE:^CN=(.*?),OU=orders.*$/$1/L, DEFAULT
 *
 * The first rule whose pattern matches the whole subject applies. L and U convert its result to
 * lower or upper case (ASCII). DEFAULT uses the subject unchanged. */
#ifndef POLICY_MAPPING_H
#define POLICY_MAPPING_H

#include "base/err.h"
#include "base/slice.h"

enum {
    MAPPING_RULES_MAX = 64,
    MAPPING_NAME_MAX = 512,     /* bytes of a principal: caller.h */
    MAPPING_SUBJECT_MAX = 4096, /* of a subject */
};

struct mapping;

/* The text is copied. On ERR_INVALID, the message names the rule that cannot be parsed. */
int mapping_new(struct mapping **out, struct slice rules, struct err *err);
void mapping_free(struct mapping *m); /* NULL is allowed */

/* Writes the NUL-terminated principal to out. ERR_DENIED: no rule matches, or the result is not
 * a valid name. Thread-safe. */
int mapping_apply(const struct mapping *m, struct slice subject, char out[MAPPING_NAME_MAX + 1],
                  struct err *err);

#endif
