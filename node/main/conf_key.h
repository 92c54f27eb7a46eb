/* The inside of the configuration table, for those who describe it. */
#ifndef MAIN_CONF_KEY_H
#define MAIN_CONF_KEY_H

#include "main/conf.h"

enum conf_type {
    CONFIG_TEXT,
    CONFIG_ADDRESS,
    CONFIG_LISTEN, /* an ADDRESS, or off */
    CONFIG_LIST,   /* texts, each on a line of its own in the field */
    CONFIG_BOOL,
    CONFIG_GOVERNANCE, /* a BOOL with a third word */
    CONFIG_NUMBER,
    CONFIG_SIZE,
    CONFIG_DURATION,
};

struct conf_key {
    const char *section; /* a heading, and nothing else is set */
    const char *key;
    enum conf_type type;
    size_t offset, size;
    const char *fallback; /* text of the default */
    int64_t least, most;
    const char *sample; /* shown in the sample file instead of an empty default; or NULL */
    const char *help;
};

/* What is wrong with a file, collected while it is read on. */
struct conf_problems {
    struct bytes text; /* a line for each */
    size_t n;
    struct bytes keys; /* those whose values were refused, each with a blank before and behind it */
    bool cut;          /* the rest of the file could not be read */
};
/* What is right stands in *c. */
void conf_load_all(struct config *c, const char *path, struct conf_problems *out);

extern const struct conf_key conf_keys[];
extern const size_t conf_keys_n;
const struct conf_key *conf_key_named(const char *key); /* the key must exist */

/* Takes the next item from *rest, without the blanks around it. Returns false at the end. */
bool conf_next_item(const char **rest, const char *separators, struct slice *out);

#endif
