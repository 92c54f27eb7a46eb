/* A connection's bytes, plain or through TLS: with WRIT_TEST_TLS=1 every connection of the process
 * begins with a handshake, and no certificate is looked at. For load, not for judging TLS. One
 * thread. */
#ifndef TESTLIB_KAFKA_SOCKET_H
#define TESTLIB_KAFKA_SOCKET_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* After connect(). */
bool kafka_socket_open(int fd);
/* As send and recv with MSG_DONTWAIT. There may be more to receive until it says EAGAIN, whatever
 * poll says. */
ssize_t kafka_socket_send(int fd, const void *p, size_t n);
ssize_t kafka_socket_recv(int fd, void *p, size_t n);
void kafka_socket_close(int fd);

#endif
