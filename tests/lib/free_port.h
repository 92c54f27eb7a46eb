/* A port for a program that a test starts later. tests/system/support/ports.py has the same
 * protocol and its reason. */
#ifndef TEST_FREE_PORT_H
#define TEST_FREE_PORT_H

#include <arpa/inet.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { PORT_STEM_FIRST = 1100, PORT_STEM_END = 2000 };

/* The socket stays open, so the stem is reserved until the process ends. */
static inline bool port_stem_reserve(int stem)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    int length = snprintf(name.sun_path + 1, sizeof name.sun_path - 1, "writ-test-ports-%d", stem);
    socklen_t size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)length);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (bind(fd, (struct sockaddr *)&name, size) == 0)
        return true;
    close(fd);
    return false;
}

static inline bool port_can_be_bound(int port)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool is_bound = bind(fd, (struct sockaddr *)&address, sizeof address) == 0;
    close(fd);
    return is_bound;
}

static inline int free_port(void)
{
    for (int stem = PORT_STEM_FIRST; stem < PORT_STEM_END; stem++) {
        int port = (stem * 10) + 1;
        if (port_stem_reserve(stem) && port_can_be_bound(port))
            return port;
    }
    (void)fputs("no port is free\n", stderr);
    exit(2);
}

#endif
