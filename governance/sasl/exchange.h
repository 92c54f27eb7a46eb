/* Declarations internal to the module. */
#ifndef SASL_EXCHANGE_H
#define SASL_EXCHANGE_H

#include "sasl/sasl.h"

enum sasl_step {
    STEP_FIRST,   /* no message received yet */
    STEP_LOOK_UP, /* SCRAM: waiting for the user's keys */
    STEP_FINAL,   /* SCRAM: waiting for the client's proof */
    STEP_CHECK,   /* the password or token is being checked */
    STEP_REFUSED, /* OAUTHBEARER: the client must acknowledge the rejection */
    STEP_OVER,
};

#define SASL_WRONG      "user or password is wrong"
#define SASL_OTHER_USER "logging in as another user (authorization identity) is not supported"

enum sasl_next sasl_fail(struct sasl *s, const char *why);
bool sasl_set_user(struct sasl *s, struct slice name);
/* Parses the GS2 header, "n,[a=NAME]," or "y,..." (RFC 5801), without channel binding. The name
 * is still escaped. */
bool sasl_gs2(struct slice message, struct slice *authzid, struct slice *rest);

struct slice scram_take_part(struct slice *rest);
bool scram_attribute(struct slice part, char name, struct slice *value);
enum sasl_next scram_first(struct sasl *s, struct slice message);
enum sasl_next scram_final(struct sasl *s, struct slice message, struct bytes *out);

#endif
