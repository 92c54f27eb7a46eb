#include "main/conf_loopback.h"

#include "address/address.h"
#include "main/conf_events.h"
#include "main/conf_parts.h"

#include <fnmatch.h>
#include <semaphore.h>
#include <stdio.h>
#include <time.h>

enum { LOOKUP_S = 1, HOST_BYTES = 256 }; /* a name of /etc/hosts takes no time */

struct check {
    struct bytes seen; /* the names, each between spaces */
    struct bytes *out;
};

static void on_found(void *semaphore)
{
    (void)sem_post(semaphore);
}

static bool find_briefly(const char *host, struct addresses *out)
{
    sem_t ended;
    struct timespec until;
    struct err unused;
    bool found = false;
    (void)sem_init(&ended, 0, 0);
    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += LOOKUP_S;
    struct address_search *s = address_search_start(host, 0, on_found, &ended);
    if (s != NULL)
        (void)sem_clockwait(&ended, CLOCK_MONOTONIC, &until);
    if (s != NULL && address_search_ended(s))
        found = address_search_take(s, out, &unused) == 0;
    else if (s != NULL)
        address_search_drop(s);
    (void)sem_destroy(&ended);
    return found;
}

static bool is_meant_to_be_local(const char *host)
{
    return fnmatch("*localhost*", host, FNM_CASEFOLD) == 0 || strcmp(host, "ip6-loopback") == 0;
}

static void check_host(struct check *k, const char *key, const char *host)
{
    char word[HOST_BYTES + 2], text[ADDRESS_TEXT_BYTES], number[HOST_BYTES];
    struct addresses at;
    (void)snprintf(word, sizeof word, " %s ", host);
    if (strstr(bytes_cstr(&k->seen), word) != NULL || is_meant_to_be_local(host) ||
        address_number(host, 0, &at))
        return;
    bytes_add_str(&k->seen, word);
    if (!find_briefly(host, &at))
        return;
    for (size_t i = 0; i < at.n; i++)
        if (!address_is_loopback(&at.v[i]))
            return;
    address_text(&at.v[0], text);
    (void)address_split(text, number, &(int){0});
    bytes_printf(k->out,
                 "%s: %s resolves to the loopback address %s, so other machines cannot connect; in "
                 "/etc/hosts, give the name the address at which they reach this one, and restart "
                 "the node\n",
                 key, host, number);
}

static void check_address(struct check *k, const char *key, const char *address)
{
    char host[HOST_BYTES];
    if (address_split(address, host, &(int){0}))
        check_host(k, key, host);
}

void conf_loopback_warnings(const struct config *c, struct bytes *out)
{
    struct check k = {.out = out};
    struct conf_listener kafka[CONF_LISTENERS_MAX];
    struct conf_events events[GATEWAY_LISTENERS_MAX];
    struct err unused;
    size_t n = 0;
    check_address(&k, "peer-listen", c->peer_listen);
    check_address(&k, "replica-listen", c->replica_listen);
    check_address(&k, "kafka-listen", c->kafka_listen);
    check_address(&k, "admin-listen", c->admin_listen);
    if (conf_listeners(c, kafka, &n, &unused) == 0)
        for (size_t i = 0; i < n; i++)
            check_address(&k, "listener", kafka[i].listen);
    if (conf_events(c, events, &n, &unused) == 0)
        for (size_t i = 0; i < n; i++)
            check_host(&k, "events-listen", events[i].host);
    bytes_free(&k.seen);
}
