/* The setting events-listen: HOST:PORT, followed by options. */
#ifndef MAIN_CONF_EVENTS_H
#define MAIN_CONF_EVENTS_H

#include "events/loop/limits.h"
#include "main/conf_listener.h"

struct conf_events {
    char host[256];
    int port;
    char advertise[256]; /* a URL without a path; "": that of the listener */
    bool tls, anonymous;
    enum conf_certificates certificates;
    enum after_handover after_handover;
    char origins[CONFIG_TEXT_MAX];
};

/* Parses and validates all of them. */
int conf_events(const struct config *c, struct conf_events out[GATEWAY_LISTENERS_MAX], size_t *n,
                struct err *err);

#endif
