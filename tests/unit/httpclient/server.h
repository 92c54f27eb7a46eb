/* A server on loopback, with a thread for each connection. The path selects the response. */
#ifndef TESTS_HTTPCLIENT_SERVER_H
#define TESTS_HTTPCLIENT_SERVER_H

#include <stdatomic.h>

enum { SERVER_GATHERED = 40 }; /* /gather responds when this many requests are waiting */

extern atomic_int server_connections, server_requests;

int server_start(void **state);
int server_stop(void **state);
const char *server_url(const char *path); /* valid until the next call */

#endif
