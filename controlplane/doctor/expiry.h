/* Certificates, keys and tokens that expire. */
#ifndef DOCTOR_EXPIRY_H
#define DOCTOR_EXPIRY_H

#include "catalogue/view.h"

/* Something is reported this long before it expires. What has not been replaced is still reported
 * for as long afterwards. The nodes' own certificates have the threshold of their alarms. */
enum { EXPIRY_NOTICE_DAYS = 30 };
#define EXPIRY_NOTICE_MS (EXPIRY_NOTICE_DAYS * INT64_C(86400000))

enum expiry_kind {
    EXPIRY_NODE,           /* this node's certificate */
    EXPIRY_AUTHORITY,      /* the authority of the nodes' certificates */
    EXPIRY_FILE,           /* name: the setting */
    EXPIRY_LINK,           /* name: the Link, whose client certificate it is */
    EXPIRY_LINK_AUTHORITY, /* likewise */
    EXPIRY_KEY,            /* name: "producer/key" */
    EXPIRY_TOKEN,
    EXPIRY_KINDS
};
const char *expiry_kind_name(enum expiry_kind kind);

struct expiry {
    enum expiry_kind kind;
    struct slice name; /* valid during the call */
    int64_t end_ms;
};
typedef void expiry_visitor(void *arg, const struct expiry *e);

/* Visits the signing keys and named tokens that have an end, and are not revoked or long expired.
 * While access control is on, tokens are named by their place in the list of tokens, because the
 * readers of metrics may not see their names. */
void expiry_visit_catalogue(const struct view *v, int64_t now_ms, expiry_visitor *visit, void *arg);

#endif
