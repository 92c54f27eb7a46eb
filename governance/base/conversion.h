/* What a record format needs to convert the JSON of senders (docs/reference/schemas.md). */
#ifndef BASE_CONVERSION_H
#define BASE_CONVERSION_H

#include "base/record_format.h"

/* Where JSON comes from. It decides between two meanings of a text, as for the Avro decimal "2". */
enum dialect {
    DIALECT_NATIVE,    /* an application wrote it: "2" is the number */
    DIALECT_PRINTED,   /* Writ printed it, in any of its forms: "2" is ambiguous */
    DIALECT_CONFLUENT, /* a client of the REST Proxy wrote it: "2" is ambiguous */
};

struct json_doc;

/* Everything is borrowed. */
struct conversion {
    struct slice json;
    enum dialect dialect;
    struct bytes *out;              /* the payload is appended */
    struct schema_problem *problem; /* may be NULL */
    struct json_doc *doc; /* may be NULL; working memory that the next conversion reuses */
    bool is_generated;    /* the generator wrote it in the format's own JSON: "2" is one byte */
    /* The dialect's own reading has failed, so accept another one if it is the only possible one.
     */
    bool lenient;
};

/* What a new schema does to JSON that was written for an old one, in rising order of harm. */
enum conversion_change { CONVERSION_SAME, CONVERSION_REJECTED, CONVERSION_MISREAD };

/* The first of the most harmful differences. Zero-initialize. */
struct conversion_difference {
    enum conversion_change change;
    struct slice name; /* of a field, symbol or branch; borrowed from the old schema */
    const char *why;   /* continues the name: "is no longer a field" */
};

static inline void conversion_differs(struct conversion_difference *d,
                                      enum conversion_change change, struct slice name,
                                      const char *why)
{
    if (change > d->change)
        *d = (struct conversion_difference){change, name, why};
}

enum { CONVERSION_COMPARE_STEPS = 1000 * 1000, CONVERSION_COMPARE_DEPTH_MAX = 128 };

#endif
