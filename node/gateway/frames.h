/* The WebSocket framing of an exchange (RFC 6455), by wslay: the handshake, text messages, pings
 * and the close frame. */
#ifndef GATEWAY_FRAMES_H
#define GATEWAY_FRAMES_H

#include "gateway/exchange.h"
#include "gateway/wslay.h"

/* Embed it and zero-initialize it. */
struct frames {
    struct exchange *exchange;
    const struct wslay *wslay;
    wslay_event_context_ptr context;
    void (*on_message)(struct exchange *x, struct slice text); /* must not finish the exchange */
    struct slice input;
    bool in_control_frame;
    struct gateway_timer message_timer;
    void (*on_failure)(struct exchange *x);
};

/* Returns false after finishing the exchange with a problem. */
bool frames_check_handshake(struct exchange *x);
/* Responds 101. `reader` must pass its input to frames_receive. on_message and on_failure must be
 * set; the latter reports that frames_are_closed has become true without any input. Returns false
 * after finishing the exchange with a problem. */
bool frames_open(struct frames *f, struct exchange *x, exchange_reader *reader);
void frames_receive(struct frames *f, struct slice input);
void frames_send(struct frames *f, struct slice text);
void frames_ping(struct frames *f);
void frames_close(struct frames *f, uint16_t code, const char *reason);
/* Either side has closed, or the client has broken the protocol: the exchange should be ended. */
bool frames_are_closed(const struct frames *f);
void frames_free(struct frames *f);

#endif
