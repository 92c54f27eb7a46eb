#include "httpclient/proxy.h"

#include "base/ip.h"
#include "base/uri_parts.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static bool is_in_range(const uint8_t a[IP_V6_BYTES], const char *first, const char *length)
{
    uint8_t b[IP_V6_BYTES];
    char *end = NULL;
    long bits = 128;
    if (length != NULL) {
        bits = strtol(length, &end, 10);
        if (end == length || *end != '\0' || bits < 0 || bits > 128)
            return false;
        bits += strchr(first, ':') == NULL ? 8 * IP_V4_MAPPED_AT : 0;
    }
    if (bits > 128 || !ip_parse_as_resolver(first, b))
        return false;
    for (long i = 0; i < bits; i++)
        if ((a[i / 8] ^ b[i / 8]) & (0x80 >> i % 8))
            return false;
    return true;
}

static size_t length_without_dot(const char *name)
{
    size_t n = strlen(name);
    return n > 0 && name[n - 1] == '.' ? n - 1 : n;
}

static bool is_in_domain(const char *host, const char *domain)
{
    domain += strspn(domain, "*.");
    size_t host_n = length_without_dot(host), n = length_without_dot(domain);
    return n > 0 && n <= host_n && strncasecmp(host + host_n - n, domain, n) == 0 &&
           (n == host_n || host[host_n - n - 1] == '.');
}

static bool matches(const struct web_url *u, char *entry)
{
    uint8_t address[IP_V6_BYTES];
    struct web_url parsed;
    const char *usual_port = u->tls ? "443" : "80", *name = entry;
    char *length = strchr(entry, '/');
    if (strcmp(entry, "*") == 0)
        return true;
    if (length != NULL)
        *length++ = '\0';
    if (web_url_parse(&parsed, entry, NULL) == 0) { /* not an IPv6 address without brackets */
        if (*parsed.port && strcmp(parsed.port, *u->port ? u->port : usual_port) != 0)
            return false;
        name = parsed.host;
    }
    return ip_parse_as_resolver(u->host, address) ? is_in_range(address, name, length)
                                                  : length == NULL && is_in_domain(u->host, name);
}

static bool is_listed(const struct web_url *u, const char *list)
{
    char entry[WEB_TOLD_BYTES];
    while (*list != '\0') {
        size_t n = strcspn(list, ", \t\r\n");
        (void)snprintf(entry, sizeof entry, "%.*s", (int)n, list);
        if (n > 0 && n < sizeof entry && matches(u, entry))
            return true;
        list += n + (list[n] != '\0');
    }
    return false;
}

bool proxy_is_bypassed(const struct web_url *u, const char *no_proxy)
{
    return is_listed(u, "localhost,localhost.localdomain,127.0.0.0/8,0.0.0.0,::1,::") ||
           (no_proxy != NULL && is_listed(u, no_proxy));
}

/* The lower-case variable takes precedence even if it is empty. NULL: no value. */
static const char *variable(const char *lower, const char *upper)
{
    const char *value = getenv(lower);
    value = value != NULL ? value : getenv(upper);
    return value != NULL && *value != '\0' ? value : NULL;
}

const char *proxy_for(const struct web_url *u)
{
    if (proxy_is_bypassed(u, variable("no_proxy", "NO_PROXY")))
        return NULL;
    return u->tls ? variable("https_proxy", "HTTPS_PROXY") : variable("http_proxy", "HTTP_PROXY");
}

void proxy_name(const char *proxy, char out[WEB_TOLD_BYTES])
{
    /* A password may contain a slash, so everything up to the last '@' is left out. */
    const char *at = strrchr(proxy, '@');
    const char *host = (const char *)uri_parse_server(slice_str(proxy)).authority.p;
    if (at != NULL)
        host = at + 1;
    (void)snprintf(out, WEB_TOLD_BYTES, "%.*s", (int)strcspn(host, "/"), host);
}
