/* Sends one signed request to a webhook's endpoint, behind the address guard. It uses no proxy,
 * follows no redirect and discards the body of the response. */
#ifndef GATEWAY_WEBHOOK_POST_H
#define GATEWAY_WEBHOOK_POST_H

#include "gateway/loop.h"
#include "webhook/endpoint.h"
#include "webhook/message.h"
#include "webhook/signature.h"

struct webhook_post;

/* `error` says why there is no status. */
typedef void webhook_post_done(void *arg, struct endpoint_response response, const char *error);

/* The message's body is borrowed until the request ends; all else is copied. `done` runs once
 * unless the request is cancelled, and never before this returns. */
struct webhook_post *webhook_post(struct gateway *g, const struct webhook *w,
                                  const struct webhook_message *m,
                                  const struct webhook_signature *signature,
                                  webhook_post_done *done, void *arg);
void webhook_post_cancel(struct webhook_post *p);

#endif
