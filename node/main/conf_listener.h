/* Parses the `listener` setting: NAME=HOST:PORT followed by options. */
#ifndef MAIN_CONF_LISTENER_H
#define MAIN_CONF_LISTENER_H

#include "broker/listener.h"
#include "main/conf.h"

enum { CONF_LISTENERS_MAX = 8, CONF_LISTENER_NAME_MAX = 32 };

enum conf_certificates { /* client certificates */
                         CERTIFICATES_NONE,
                         CERTIFICATES_OPTIONAL,
                         CERTIFICATES_REQUIRED,
};

struct conf_listener {
    char name[CONF_LISTENER_NAME_MAX + 1];
    char listen[256], advertise[256]; /* advertise is never empty; port 0: the bound port */
    bool tls;
    enum conf_certificates certificates;
    unsigned logins; /* LOGIN_* */
    enum after_handover after_handover;
};

/* Parses "none", "optional" or "required". Returns false for anything else. */
bool conf_certificates(struct slice text, enum conf_certificates *out);
/* Parses "auto", "serve" or "refuse". `key` names the option in the error. */
int conf_after_handover(const char *key, struct slice text, enum after_handover *out,
                        struct err *err);
/* The validated setting kafka-after-handover. */
enum after_handover conf_first_after_handover(const struct config *c);
/* Parses all listeners, and validates them individually and against each other. */
int conf_listeners(const struct config *c, struct conf_listener out[CONF_LISTENERS_MAX], size_t *n,
                   struct err *err);

#endif
