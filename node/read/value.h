/* Values and keys as people and programs read them: JSON where a schema or the bytes say what they
 * are, else text, else bytes. */
#ifndef READ_VALUE_H
#define READ_VALUE_H

#include "cli/tool.h"
#include "policy/contract.h"
#include "read/schema_cache.h"
#include "sign/sign.h"

enum shown {
    SHOWN_NULL,   /* there is none */
    SHOWN_JSON,   /* one line */
    SHOWN_TEXT,   /* UTF-8 */
    SHOWN_BINARY, /* as it is */
};

/* Values, or keys. */
struct values_part {
    struct schema *schema; /* the contract's; NULL: none */
    enum framing framing;
    bool is_key;
};

struct values {
    struct values_part value, key;
    bool readable; /* decimals, dates and the like as people write them */
    struct named named;
    struct schema_scratch *scratch;
    struct json_doc doc;
    struct bytes text; /* of the last one that was shown */
};

/* The topic's contract, from the admin API. 0, or an exit code after a message. may_lack: that
 * there is no such topic is no failure (a quarantine outlives its own). values_close in any case.
 */
int values_open(struct values *v, const struct cli *c, struct slice topic, bool may_lack);
void values_close(struct values *v);

/* A value or key of a record with these headers. *out: as the result says, valid until the next
 * call. */
enum shown values_show(struct values *v, const struct values_part *part,
                       const struct sign_record *r, struct slice *out);
enum shown values_kind(struct slice s); /* of bytes that have no schema: text or not */

#endif
