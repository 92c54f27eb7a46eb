/* Parses the configuration of Kafka's tools. Results are NUL-terminated and live in the arena. No
 * error message quotes the text, which has passwords. */
#ifndef COMMANDS_SURVEY_PROPERTIES_H
#define COMMANDS_SURVEY_PROPERTIES_H

#include "base/arena.h"
#include "base/err.h"

struct property {
    const char *name, *value;
    const char *raw; /* the value with its escapes and bytes unchanged, as librdkafka reads it */
    const struct property *earlier;
};

/* The format of java.util.Properties.load(Reader). The text is UTF-8 without NUL, and so are the
 * results. *last is NULL if there is no property. */
int properties_parse(struct slice text, struct arena *a, const struct property **last,
                     struct err *err);
/* Takes the options of the one login module in a value of sasl.jaas.config. */
int properties_parse_jaas(const char *text, struct arena *a, const struct property **last,
                          struct err *err);
/* The last property of that name, or NULL. */
const struct property *properties_find(const struct property *last, const char *name);

#endif
