/* The setting `listener`: NAME=HOST:PORT and what else that listener has. */
#ifndef MAIN_CONF_LISTENER_H
#define MAIN_CONF_LISTENER_H

#include "broker/listener.h"
#include "main/conf.h"

enum { CONF_LISTENERS_MAX = 8, CONF_LISTENER_NAME_MAX = 32 };

enum conf_certificates { /* of clients */
                         CERTIFICATES_NONE,
                         CERTIFICATES_OPTIONAL,
                         CERTIFICATES_REQUIRED,
};

struct conf_listener {
    char name[CONF_LISTENER_NAME_MAX + 1];
    char listen[256], advertise[256]; /* advertise: never empty; port 0: the one that it gets */
    bool tls;
    enum conf_certificates certificates;
    unsigned logins; /* LOGIN_* */
};

/* none, optional, required; false: it is neither. */
bool conf_certificates(struct slice text, enum conf_certificates *out);
/* All of them, each right by itself; what must hold between them too. */
int conf_listeners(const struct config *c, struct conf_listener out[CONF_LISTENERS_MAX], size_t *n,
                   struct err *err);

#endif
