/* The functions of wslay that Writ uses. Debian has no static build of it, so the shared library is
 * loaded with the first WebSocket, and the rest of the program runs without it. */
#ifndef GATEWAY_WSLAY_H
#define GATEWAY_WSLAY_H

#include <wslay/wslay.h>

#define WSLAY_FUNCTIONS(X)                                                                         \
    X(context_server_init)                                                                         \
    X(context_free)                                                                                \
    X(config_set_no_buffering)                                                                     \
    X(recv)                                                                                        \
    X(send)                                                                                        \
    X(queue_msg)                                                                                   \
    X(queue_close)                                                                                 \
    X(set_error)                                                                                   \
    X(shutdown_read)                                                                               \
    X(want_read)

struct wslay {
#define X(name) __typeof__(wslay_event_##name) *(name);
    WSLAY_FUNCTIONS(X)
#undef X
};

/* Returns NULL if the library is not installed; a later call tries again. */
const struct wslay *wslay_get(void);

#endif
