/* Chooses the forward proxy of a request. libcurl could do this, but it would send requests for
 * this machine to the proxy, and would not tell its caller which route it took. */
#ifndef HTTPCLIENT_PROXY_H
#define HTTPCLIENT_PROXY_H

#include "httpclient/url.h"

/* The value of https_proxy or http_proxy, in lower or upper case. NULL: connect directly. */
const char *proxy_for(const struct web_url *u);

/* Is the host this machine, or does it match no_proxy? That is a list, separated by commas or
 * spaces, of "*", domains (which include their subdomains), addresses and CIDR ranges. A domain or
 * an address may be followed by a port. */
bool proxy_is_bypassed(const struct web_url *u, const char *no_proxy);

/* The proxy's address without its user name and password, for messages. */
void proxy_name(const char *proxy, char out[WEB_TOLD_BYTES]);

#endif
