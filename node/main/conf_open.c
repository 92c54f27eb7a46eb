#include "main/conf_parts.h"

#include "address/address.h"
#include "main/conf_events.h"
#include "main/conf_listener.h"

enum { HOST_BYTES = 256 };

static bool is_on_network(const char *address)
{
    char host[HOST_BYTES];
    return address_split(address, host, &(int){0}) && !conf_is_loopback_host(host);
}

static int refuse_open(const char *key, const char *address, const char *remedy, struct err *err)
{
    return err_set(err, ERR_CONFLICT,
                   "no cluster is created, because the network could use %s %s without a login: "
                   "%s. To create an open cluster, set open: on (--open, WRIT_OPEN=on)",
                   key, address, remedy);
}

/* Access control gives a client without a certificate no permissions. */
static bool requires_login(const struct conf_listener *l, bool has_access_control)
{
    return l->logins != 0 || l->certificates == CERTIFICATES_REQUIRED ||
           (l->certificates == CERTIFICATES_OPTIONAL && has_access_control);
}

int conf_check_closed(const struct config *c, bool has_access_control, struct err *err)
{
    struct conf_listener kafka[CONF_LISTENERS_MAX];
    struct conf_events events[GATEWAY_LISTENERS_MAX];
    size_t n = 0;
    if (c->is_open)
        return 0;
    if (is_on_network(c->kafka_listen))
        return refuse_open("kafka-listen", c->kafka_listen,
                           "use writ init, or set it to off and add a listener with login=", err);
    int rc = conf_listeners(c, kafka, &n, err);
    for (size_t i = 0; rc == 0 && i < n; i++)
        if (is_on_network(kafka[i].listen) && !requires_login(&kafka[i], has_access_control))
            rc = refuse_open("the listener", kafka[i].listen, "add login= or certificates=required",
                             err);
    if (rc == 0)
        rc = conf_events(c, events, &n, err);
    for (size_t i = 0; rc == 0 && i < n; i++)
        if (!conf_is_loopback_host(events[i].host) && events[i].anonymous &&
            events[i].certificates != CERTIFICATES_REQUIRED)
            rc = refuse_open("events-listen", events[i].host, "remove anonymous=on", err);
    if (rc == 0 && is_on_network(c->admin_listen) && !has_access_control &&
        strcmp(c->admin_certificates, "required") != 0)
        rc = refuse_open("the schema registry on admin-listen", c->admin_listen,
                         "use writ init, or set form-production", err);
    return rc;
}
