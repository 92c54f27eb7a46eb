#include "policy/webhooks/destination.h"

#include "base/uri_parts.h"

enum { HOST_NAME_MAX_BYTES = 253, LABEL_MAX_BYTES = 63, IPV4_AT = 12 };

/* ---- URLs ---- */

static size_t span_until(struct slice s, const char *ends)
{
    size_t n = 0;
    while (n < s.n && strchr(ends, s.p[n]) == NULL)
        n++;
    return n;
}

static bool is_name(struct slice s)
{
    size_t label = 0;
    for (size_t i = 0; i < s.n; i++) {
        uint8_t c = s.p[i], lower = (uint8_t)(c | 0x20);
        bool plain =
            (lower >= 'a' && lower <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
        if (c == '.' ? label == 0 : !plain || label == LABEL_MAX_BYTES)
            return false;
        label = c == '.' ? 0 : label + 1;
    }
    return s.n > 0 && s.n <= HOST_NAME_MAX_BYTES;
}

static bool parse_address(struct slice text, struct host *out)
{
    return slice_find(text, '/') == NULL && host_parse(text, out) && out->zone.n == 0;
}

static bool parse_port(struct slice text, uint16_t *out)
{
    int64_t port = slice_to_int(text, UINT16_MAX);
    *out = (uint16_t)port;
    return port > 0 && text.n <= 5;
}

static bool has_valid_host(const struct uri_authority *server)
{
    struct host address;
    if (!server->has_brackets)
        return is_name(server->host);
    return slice_find(server->host, ':') != NULL && slice_find(server->host, '[') == NULL &&
           parse_address(server->host, &address);
}

const char *destination_parse(struct slice url, struct destination_url *out)
{
    struct uri_parts parts = uri_parse(url);
    struct uri_authority server;
    if (!uri_is_http(&parts) || parts.authority.p == NULL)
        return "must begin with https:// or http://";
    for (size_t i = 0; i < url.n; i++)
        if (url.p[i] <= ' ' || url.p[i] >= 0x7f || url.p[i] == '\\' || url.p[i] == '#')
            return "must be ASCII without spaces, backslashes or a fragment; use percent-encoding";
    bool is_well_formed = uri_parse_authority(parts.authority, &server);
    if (server.user_info.p != NULL)
        return "must not contain a user name or password";
    if (!is_well_formed || !has_valid_host(&server))
        return "has no valid host";
    *out = (struct destination_url){server.host, slice_eq_str(parts.scheme, "https") ? 443 : 80};
    if (server.port.p != NULL && !parse_port(server.port, &out->port))
        return "has no valid port";
    return NULL;
}

/* ---- Host names ---- */

bool destination_host_is_valid(struct slice entry)
{
    struct host address;
    return slice_eq_str(entry, "*") || parse_address(entry, &address) ||
           is_name(slice_starts(entry, SLICE_LIT("*.")) ? slice_from(entry, 2) : entry);
}

static struct slice without_final_dot(struct slice name)
{
    name.n -= name.n > 0 && name.p[name.n - 1] == '.';
    return name;
}

static bool name_matches(struct slice entry, struct slice name)
{
    entry = without_final_dot(entry);
    name = without_final_dot(name);
    if (!slice_starts(entry, SLICE_LIT("*")))
        return slice_eq_nocase(entry, name);
    struct slice suffix = slice_from(entry, 1);
    return name.n > suffix.n && slice_eq_nocase(slice_from(name, name.n - suffix.n), suffix);
}

static bool lists_name(const struct name_list *hosts, struct slice name)
{
    for (size_t i = 0; i < hosts->n; i++)
        if (name_matches(hosts->item[i], name))
            return true;
    return false;
}

/* ---- Addresses ---- */

static bool is_in(struct slice range, const struct host *address)
{
    struct host h;
    return host_parse(range, &h) && host_contains(&h, address);
}

/* The ranges are separated by spaces. */
static bool is_in_any(const char *ranges, const struct host *address)
{
    struct slice rest = slice_str(ranges);
    for (;;) {
        size_t n = span_until(rest, " ");
        if (is_in(slice_of(rest.p, n), address))
            return true;
        if (n == rest.n)
            return false;
        rest = slice_from(rest, n + 1);
    }
}

static bool lists_address(const struct name_list *ranges, const struct host *address)
{
    for (size_t i = 0; i < ranges->n; i++)
        if (is_in(ranges->item[i], address))
            return true;
    return false;
}

static bool is_loopback(const struct host *address)
{
    return is_in_any("127.0.0.0/8 ::1", address);
}

/* The single addresses are the metadata services of clouds that are not link-local. */
static bool is_reserved(const struct host *address)
{
    return is_in_any("0.0.0.0/8 169.254.0.0/16 224.0.0.0/3 :: fe80::/10 ff00::/8 100.100.100.200 "
                     "168.63.129.16 192.0.0.192 fd00:ec2::/64 fd20:ce::254",
                     address);
}

/* By IANA's registries of special-purpose addresses. */
static bool is_public(const struct host *address)
{
    return is_in_any("0.0.0.0/0 2000::/3", address) &&
           !is_in_any("10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 172.16.0.0/12 192.0.0.0/24 "
                      "192.0.2.0/24 192.88.99.0/24 192.168.0.0/16 198.18.0.0/15 198.51.100.0/24 "
                      "203.0.113.0/24 2001::/23 2001:db8::/32 3fff::/20",
                      address);
}

/* An IPv6 address that leads to an IPv4 address is decided as that address: the compatible and
 * translated forms, NAT64, 6to4 and Teredo. struct host treats the mapped form so by itself. */
static struct host unwrap(const struct host *address)
{
    struct host inner = {.byte = {[10] = 0xff, [11] = 0xff}, .bits = HOST_BITS};
    bool teredo = is_in_any("2001::/32", address), six_to_four = is_in_any("2002::/16", address);
    if (is_in_any("::/127", address) ||
        !(teredo || six_to_four ||
          is_in_any("::/96 ::ffff:0:0:0/96 64:ff9b::/96 64:ff9b:1::/48", address)))
        return *address;
    for (size_t i = 0; i < 4; i++)
        inner.byte[IPV4_AT + i] =
            (uint8_t)(address->byte[(six_to_four ? 2 : IPV4_AT) + i] ^ (teredo ? 0xff : 0));
    return inner;
}

/* A local NAT64 prefix may be shorter than 96 bits, which puts the IPv4 address into these bytes
 * instead of the last four. The node cannot know the length. */
static bool is_ambiguous(const struct host *address)
{
    static const uint8_t zeros[4];
    return is_in_any("64:ff9b:1::/48", address) && memcmp(address->byte + 8, zeros, 4) != 0;
}

static bool is_listener(const struct destination_cluster *c, const struct host *address,
                        uint16_t port)
{
    bool has_port = false, has_address = false;
    for (size_t i = 0; c != NULL && i < c->ports_n; i++)
        has_port |= c->port[i] == port;
    for (size_t i = 0; has_port && i < c->addresses_n; i++)
        has_address |= memcmp(c->address[i].byte, address->byte, sizeof address->byte) == 0;
    return has_port && (has_address || is_loopback(address));
}

enum destination_verdict destination_check(const struct destination_rules *rules,
                                           const struct destination_cluster *cluster,
                                           const struct destination_url *url,
                                           const struct host *address)
{
    struct host target = unwrap(address);
    if (is_reserved(&target) || is_ambiguous(address))
        return DESTINATION_RESERVED;
    if (is_listener(cluster, &target, url->port) || is_listener(cluster, address, url->port))
        return DESTINATION_CLUSTER;
    if (lists_address(&rules->networks, &target) || lists_address(&rules->hosts, &target))
        return DESTINATION_ALLOWED;
    if (!lists_name(&rules->hosts, url->host))
        return DESTINATION_UNLISTED;
    /* Whoever controls a name can point it anywhere, so a name alone opens no private network. */
    for (size_t i = 0; i < rules->hosts.n; i++)
        if (slice_eq_nocase(rules->hosts.item[i], SLICE_LIT("localhost")) &&
            name_matches(rules->hosts.item[i], url->host) && is_loopback(address))
            return DESTINATION_ALLOWED;
    return is_public(&target) ? DESTINATION_ALLOWED : DESTINATION_PRIVATE;
}

enum destination_verdict destination_check_url(const struct destination_rules *rules,
                                               struct slice url)
{
    struct destination_url parsed;
    struct host address;
    if (destination_parse(url, &parsed) != NULL)
        return DESTINATION_UNLISTED;
    if (parse_address(parsed.host, &address))
        return destination_check(rules, NULL, &parsed, &address);
    bool has_addresses = rules->networks.n > 0;
    for (size_t i = 0; i < rules->hosts.n; i++)
        has_addresses |= parse_address(rules->hosts.item[i], &address);
    return has_addresses || lists_name(&rules->hosts, parsed.host) ? DESTINATION_ALLOWED
                                                                   : DESTINATION_UNLISTED;
}

const char *destination_explain(enum destination_verdict verdict)
{
    switch (verdict) {
    case DESTINATION_UNLISTED:
        return "is not allowed: an administrator must name it in webhooks.networks or "
               "webhooks.hosts of a Policy for the topic";
    case DESTINATION_PRIVATE:
        return "is not allowed: a private address must be in webhooks.networks of a Policy for "
               "the topic";
    case DESTINATION_RESERVED:
        return "is never allowed: it is a link-local, metadata, multicast or unspecified address";
    case DESTINATION_CLUSTER:
        return "is never allowed: it is one of the cluster's own listeners";
    case DESTINATION_ALLOWED:
        break;
    }
    return "is allowed";
}
