/* Formats values and keys for output: as JSON if a schema or the bytes themselves allow it,
 * otherwise as text, otherwise as bytes. */
#ifndef READ_VALUE_H
#define READ_VALUE_H

#include "cli/tool.h"
#include "policy/contract.h"
#include "read/schema_cache.h"
#include "sign/sign.h"

enum shown {
    SHOWN_NULL,   /* null key or value */
    SHOWN_JSON,   /* one line */
    SHOWN_TEXT,   /* UTF-8 */
    SHOWN_BINARY, /* raw bytes */
};

/* How to decode either the values or the keys. */
struct values_part {
    struct schema *schema; /* the contract's; NULL: none */
    enum framing framing;
    bool is_key;
};

struct values {
    struct values_part value, key;
    bool readable; /* show decimals, dates, etc. in readable form */
    struct named named;
    struct schema_scratch *scratch;
    struct json_doc doc;
    struct bytes text; /* the last formatted result */
};

/* Fetches the topic's contract from the admin API. With may_lack, a missing topic is not an
 * error (a quarantine can outlive its topic). Returns 0, or an exit code after printing a
 * message. Call values_close in either case. */
int values_open(struct values *v, const struct cli *c, struct slice topic, bool may_lack);
void values_close(struct values *v);

/* Formats the record's value or key, using its headers. *out has the returned kind and is valid
 * until the next call. */
enum shown values_show(struct values *v, const struct values_part *part,
                       const struct sign_record *r, struct slice *out);
enum shown values_kind(struct slice s); /* classifies bytes without a schema */

#endif
