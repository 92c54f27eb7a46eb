#include "admin/proxies.h"

#include "http/http.h"
#include "policy/access/access.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

int proxies_parse(const char *text, struct proxies *out, struct err *err)
{
    static const char separators[] = ", \t\n";
    out->n = 0;
    while (text && *(text += strspn(text, separators))) {
        struct slice entry = slice_of(text, strcspn(text, separators));
        if (out->n == PROXIES_MAX)
            return err_set(err, ERR_INVALID, "trusted-proxies: more than %d entries", PROXIES_MAX);
        if (!host_parse(entry, &out->range[out->n++]))
            return err_set(err, ERR_INVALID,
                           "trusted-proxies: \"%.*s\" is not an IP address or a CIDR range such as "
                           "10.0.0.0/24",
                           SLICE_FMT(entry));
        text += entry.n;
    }
    return 0;
}

static bool is_trusted(const struct proxies *p, struct slice address)
{
    struct host host;
    if (!p->n || !host_parse(address, &host))
        return false;
    for (size_t i = 0; i < p->n; i++)
        if (host_contains(&p->range[i], &host))
            return true;
    return false;
}

/* Removes the last entry of a comma-separated list and returns it, without white space. */
static struct slice take_last(struct slice *list)
{
    size_t from = list->n, to = list->n;
    while (from > 0 && list->p[from - 1] != ',')
        from--;
    list->n = from > 0 ? from - 1 : 0;
    while (from < to && (list->p[from] == ' ' || list->p[from] == '\t'))
        from++;
    while (to > from && (list->p[to - 1] == ' ' || list->p[to - 1] == '\t'))
        to--;
    return slice_of(list->p + from, to - from);
}

/* The address in an entry, without the port that some proxies append. Empty if there is none, as
 * in "unknown". */
static struct slice address_of(struct slice entry)
{
    struct host host;
    if (memchr(entry.p, '/', entry.n))
        return SLICE_NULL;
    const uint8_t *zone = memchr(entry.p, '%', entry.n); /* a zone ID is meaningless here */
    if (zone) {
        size_t bracket = entry.p[0] == '[';
        entry = slice_of(entry.p + bracket, (size_t)(zone - entry.p) - bracket);
    }
    if (!host_parse(entry, &host))
        entry = access_host(entry);
    return host_parse(entry, &host) ? entry : SLICE_NULL;
}

/* The address of the first sender that is not a trusted proxy; empty: the peer itself. */
static struct slice forwarded_for(const struct proxies *p, const struct http_request *req)
{
    struct slice client = SLICE_NULL;
    if (!is_trusted(p, access_host(req->peer)))
        return client;
    for (size_t i = req->fields_n; i-- > 0;) {
        struct slice list = req->field[i].value;
        while (list.n && slice_eq_str(req->field[i].name, "x-forwarded-for")) {
            struct slice address = address_of(take_last(&list));
            if (!address.n)
                return client;
            client = address;
            if (!is_trusted(p, client))
                return client;
        }
    }
    return client;
}

void proxies_set_address(const struct proxies *p, const struct http_request *req, struct caller *c)
{
    char number[INET6_ADDRSTRLEN], text[CALLER_ADDRESS_MAX + 1];
    struct slice client = forwarded_for(p, req);
    struct host host;
    struct in6_addr address;
    if (!client.n || !host_parse(client, &host)) {
        caller_set_address(c, req->peer);
        return;
    }
    /* One spelling for each address, because failed logins are counted by this text. */
    memcpy(&address, host.byte, sizeof address);
    bool ipv4 = IN6_IS_ADDR_V4MAPPED(&address);
    (void)inet_ntop(ipv4 ? AF_INET : AF_INET6, host.byte + (ipv4 ? 12 : 0), number, sizeof number);
    (void)snprintf(text, sizeof text, ipv4 ? "%s:0" : "[%s]:0", number);
    caller_set_address(c, slice_str(text));
}
