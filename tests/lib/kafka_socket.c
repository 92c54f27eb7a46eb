#include "kafka_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

enum { FDS_MAX = 4096 };
static SSL *session[FDS_MAX]; /* by descriptor; NULL: plain */
static SSL_CTX *context;

bool kafka_socket_open(int fd)
{
    const char *wanted = getenv("WRIT_TEST_TLS");
    if (!wanted || *wanted != '1' || fd >= FDS_MAX)
        return true;
    if (!context)
        context = SSL_CTX_new(TLS_client_method());
    SSL *s = context ? SSL_new(context) : NULL;
    if (!s || SSL_set_fd(s, fd) != 1 || SSL_connect(s) != 1) {
        ERR_print_errors_fp(stderr);
        SSL_free(s);
        return false;
    }
    SSL_set_mode(s, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    (void)fcntl(fd, F_SETFL, O_NONBLOCK);
    session[fd] = s;
    return true;
}

/* errno says EAGAIN, or that it is over. */
static ssize_t failed(SSL *s)
{
    int error = SSL_get_error(s, 0);
    if (error == SSL_ERROR_ZERO_RETURN)
        return 0;
    errno = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? EAGAIN : ECONNRESET;
    return -1;
}

ssize_t kafka_socket_send(int fd, const void *p, size_t n)
{
    SSL *s = fd < FDS_MAX ? session[fd] : NULL;
    size_t put = 0;
    if (!s)
        return send(fd, p, n, MSG_NOSIGNAL | MSG_DONTWAIT);
    ERR_clear_error();
    return SSL_write_ex(s, p, n, &put) == 1 ? (ssize_t)put : failed(s);
}

ssize_t kafka_socket_recv(int fd, void *p, size_t n)
{
    SSL *s = fd < FDS_MAX ? session[fd] : NULL;
    size_t all = 0, got;
    if (!s)
        return recv(fd, p, n, MSG_DONTWAIT);
    ERR_clear_error();
    while (all < n && SSL_read_ex(s, (char *)p + all, n - all, &got) == 1)
        all += got;
    return all ? (ssize_t)all : failed(s);
}

void kafka_socket_close(int fd)
{
    if (fd < FDS_MAX && session[fd]) {
        SSL_free(session[fd]);
        session[fd] = NULL;
    }
    close(fd);
}
