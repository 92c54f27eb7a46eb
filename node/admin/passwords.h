/* HTTP basic authentication against the SCRAM credentials that Kafka clients use. A check takes
 * about a millisecond by design, so it runs on another thread, and a correct password is cached
 * until it changes. Several loops may share an instance. */
#ifndef ADMIN_PASSWORDS_H
#define ADMIN_PASSWORDS_H

#include "catalogue/view.h"
#include "policy/access/caller.h"

#include <uv.h>

struct passwords;

enum password_result {
    PASSWORD_ABSENT, /* the field has no user and password, or the cluster has no users */
    PASSWORD_RIGHT,
    PASSWORD_PENDING, /* the callback follows */
    PASSWORD_WRONG,   /* only a check can find this */
    PASSWORD_THROTTLED,
    PASSWORD_BUSY,
};

#define PASSWORD_WRONG_TEXT "there is no such user, or the password is wrong"
#define PASSWORD_THROTTLED_TEXT                                                                    \
    "too many failed logins for this user or from this address: try again later"
#define PASSWORD_BUSY_TEXT "too many passwords are being checked: try again"

typedef void password_checked(void *arg, bool right, const struct caller *claimed);

struct passwords *passwords_new(void);
void passwords_free(struct passwords *p);
/* *claimed has the client's address. Unless the result is PASSWORD_ABSENT it becomes the user, who
 * is authenticated only if the password is right. */
enum password_result passwords_check(struct passwords *p, uv_loop_t *loop, const struct view *v,
                                     struct slice authorization, struct caller *claimed,
                                     password_checked *done, void *arg);

#endif
