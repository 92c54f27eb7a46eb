/* A client's settings as the file that its library reads. */
#ifndef CLIENTCONFIG_FORMATS_H
#define CLIENTCONFIG_FORMATS_H

#include "clientconfig/settings.h"

enum connect_format {
    CONNECT_JAVA,       /* for java.util.Properties */
    CONNECT_SPRING,     /* application.properties of Spring Boot */
    CONNECT_STREAMS,    /* the properties of a Kafka Streams application */
    CONNECT_WORKER,     /* the properties of a Kafka Connect worker */
    CONNECT_LIBRDKAFKA, /* NAME=VALUE lines, without escapes */
    CONNECT_KCAT,       /* the same, within the limits of kcat -F */
    CONNECT_JSON,
};

/* Appends the file. ERR_INVALID: the format cannot hold one of the values; the message names the
 * setting, but not its value. All texts must be UTF-8. */
int connect_format(const struct connect_client *c, enum connect_format format, struct arena *a,
                   struct bytes *out, struct err *err);

#endif
