/* The Unix sockets in the data directory. They work also when the node's addresses cannot be
 * reached or its certificate is not trusted. On status.sock, each connection gets the status object
 * and a newline. admin.sock serves the admin API, which asks for a token as it does elsewhere. */
#ifndef ADMIN_SOCK_H
#define ADMIN_SOCK_H

#include "base/bytes.h"
#include "base/err.h"

#include <uv.h>

struct sock;
int sock_open(struct sock **out, uv_loop_t *loop, int dir_fd,
              void (*write)(void *arg, struct bytes *out), void *arg, struct err *err);
/* `serve` takes the descriptor of each connection. */
int sock_open_admin(struct sock **out, uv_loop_t *loop, int dir_fd,
                    void (*serve)(void *arg, int fd), void *arg, struct err *err);
void sock_close(struct sock *s); /* frees in a later turn of the loop */

/* Client side: reads the status from the node that uses this data directory. Returns
 * ERR_UNAVAILABLE if none is running. */
int sock_ask(const char *data, struct bytes *out, struct err *err);

#endif
