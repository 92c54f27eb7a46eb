#include "server.h"

#include <netinet/in.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define OK      "HTTP/1.1 200 OK\r\n"
#define CHUNKED OK "Transfer-Encoding: chunked\r\n\r\n"

enum { CONNECTIONS_MAX = 256 };

static const struct {
    const char *path, *response;
    bool closes;
} canned[] = {
    {" /plain ", OK "etag:  \"e\" \r\nRetry-After: 7\r\nContent-Length: 5\r\n\r\nhello", false},
    {" /fraction ", OK "Retry-After: 0.25\r\nContent-Length: 5\r\n\r\nhello", false},
    {" /chunks ", CHUNKED "2;x=y\r\nhe\r\n3\r\nllo\r\n0\r\nTrailer: t\r\n\r\n", false},
    {" /until-closed ", OK "\r\nhello", true},
    {" /hint ", "HTTP/1.1 103 Early Hints\r\nETag: no\r\n\r\n" OK "Content-Length: 5\r\n\r\nhello",
     false},
    {" /moved ", "HTTP/1.1 302 Found\r\nLocation: /plain\r\nContent-Length: 0\r\n\r\n", false},
    {" /loop ", "HTTP/1.1 302 Found\r\nLocation: /loop\r\nContent-Length: 0\r\n\r\n", false},
    {" /stalls ", OK "\r\nhel", false},
    {" /silent ", "", false},
    {" /closes ", "", true},
    {" /half-head ", OK "Content-Le", true},
    {" /half-body ", OK "Content-Length: 5\r\n\r\nhel", true},
    {" /half-chunks ", CHUNKED "3\r\nhel\r\n", true},
    {" /size-letters ", CHUNKED "3\r\nhel\r\nzz\r\nlo\r\n0\r\n\r\n", true},
    {" /size-prefix ", CHUNKED "3\r\nhel\r\n0z2\r\nlo\r\n0\r\n\r\n", true},
    {" /ssh ", "SSH-2.0-OpenSSH_9.2\r\n\r\n", true},
};

atomic_int server_connections, server_requests;
static int listener, port, sockets[CONNECTIONS_MAX];
static pthread_t acceptor, threads[CONNECTIONS_MAX];
static pthread_barrier_t gathered;

static void say(int fd, const char *text)
{
    (void)send(fd, text, strlen(text), MSG_NOSIGNAL);
}

static bool read_request(int fd, char *out, size_t cap)
{
    size_t n = 0;
    while (n < 4 || memcmp(out + n - 4, "\r\n\r\n", 4) != 0)
        if (n + 1 == cap || recv(fd, out + n++, 1, 0) != 1)
            return false;
    out[n] = '\0';
    const char *length = strstr(out, "Content-Length: ");
    size_t body_n = length != NULL ? strtoul(length + 16, NULL, 10) : 0;
    if (n + body_n >= cap ||
        (body_n > 0 && recv(fd, out + n, body_n, MSG_WAITALL) != (ssize_t)body_n))
        return false;
    out[n + body_n] = '\0';
    return true;
}

/* Returns whether the connection stays open. Any other path is answered with the request. */
static bool respond(int fd, const char *request)
{
    char line[100];
    for (size_t i = 0; i < sizeof canned / sizeof *canned; i++) {
        if (strstr(request, canned[i].path) != NULL) {
            say(fd, canned[i].response);
            return !canned[i].closes;
        }
    }
    if (strstr(request, " /long-head ") != NULL) {
        say(fd, OK);
        for (int i = 0; i < 2000; i++)
            say(fd, "Padding: 0123456789012345678901234567890123456789\r\n");
        return false;
    }
    if (strstr(request, " /gather ") != NULL)
        (void)pthread_barrier_wait(&gathered);
    (void)snprintf(line, sizeof line, OK "Content-Length: %zu\r\n\r\n", strlen(request));
    say(fd, line);
    say(fd, request);
    return true;
}

static void *serve(void *arg)
{
    int fd = *(int *)arg;
    char request[4096];
    while (read_request(fd, request, sizeof request)) {
        server_requests++;
        if (!respond(fd, request))
            break;
    }
    (void)shutdown(fd, SHUT_RDWR);
    return NULL;
}

static void *accept_all(void *arg)
{
    for (int i = 0; i < CONNECTIONS_MAX && (sockets[i] = accept(listener, NULL, NULL)) >= 0; i++) {
        server_connections++;
        if (pthread_create(&threads[i], NULL, serve, &sockets[i]) != 0)
            abort();
    }
    return arg;
}

int server_start(void **state)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t n = sizeof a;
    (void)state;
    listener = socket(AF_INET, SOCK_STREAM, 0);
    if (listener < 0 || bind(listener, (struct sockaddr *)&a, n) != 0 ||
        listen(listener, 128) != 0 || getsockname(listener, (struct sockaddr *)&a, &n) != 0)
        return -1;
    port = ntohs(a.sin_port);
    (void)pthread_barrier_init(&gathered, NULL, SERVER_GATHERED);
    return pthread_create(&acceptor, NULL, accept_all, NULL);
}

int server_stop(void **state)
{
    (void)state;
    (void)shutdown(listener, SHUT_RDWR);
    (void)pthread_join(acceptor, NULL);
    for (int i = 0; i < server_connections; i++) {
        (void)shutdown(sockets[i], SHUT_RDWR);
        (void)pthread_join(threads[i], NULL);
        (void)close(sockets[i]);
    }
    return close(listener);
}

const char *server_url(const char *path)
{
    static char url[200];
    (void)snprintf(url, sizeof url, "http://127.0.0.1:%d%s", port, path);
    return url;
}
