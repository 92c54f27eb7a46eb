/* What name a client's certificate stands for: rules in the form of Kafka's
 * ssl.principal.mapping.rules (KIP-371), over the certificate's subject as RFC 2253 writes it.
 *
 *   RULE:^CN=(.*?),OU=orders.*$/$1/L, DEFAULT
 *
 * The first rule whose pattern fits the whole subject counts; L and U make its result lower or
 * upper case (ASCII). DEFAULT is the subject as it is. */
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

/* The text is copied. ERR_INVALID names the rule that cannot be read. */
int mapping_new(struct mapping **out, struct slice rules, struct err *err);
void mapping_free(struct mapping *m); /* NULL is allowed */

/* The principal with a NUL behind it. ERR_DENIED: no rule fits, or what comes of it is no name. Any
 * number of threads at a time. */
int mapping_apply(const struct mapping *m, struct slice subject, char out[MAPPING_NAME_MAX + 1],
                  struct err *err);

#endif
