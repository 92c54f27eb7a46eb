/* Connects the configured token issuer (module oidc) to all listeners. */
#ifndef MAIN_ISSUER_H
#define MAIN_ISSUER_H

#include "alarm/alarms.h"
#include "base/json.h"
#include "main/node.h"
#include "policy/access/caller.h"

struct api_issuer_step;
struct view;

int issuer_start(struct node *n, struct err *err);
/* The token callback of broker_config. `arg` is the node; `user` receives the principal,
 * NUL-terminated. */
bool issuer_check(const void *arg, struct slice token, int64_t now_ms, char user[128],
                  int64_t *expires_ms, struct issuer_groups *groups);
/* The same for a bearer token of the admin API. Tokens that are not JWTs are ignored. */
void issuer_enter(const struct node *n, struct slice token, struct caller *c);
/* The hook `issuer` of admin_hooks; `arg` is the node. */
int issuer_sign_in(void *arg, const struct api_issuer_step *step, struct bytes *out,
                   struct err *err);
void issuer_alarm(const struct node *n, const struct view *view, struct alarms *out);

#endif
