/* Parts of tests/bench/run_webhooks.
 *
 *   sign BYTES   prints how many bodies one core signs in a second, with both signatures
 *   receive      listens on loopback, prints its port, and responds 204 to every request at once;
 *                prints the number of requests so far for each line of its input */
#include "base/check.h"
#include "webhook/signature.h"

#include <netinet/in.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { CONNECTIONS_MAX = 600, READ_BYTES = 16384, SIGNATURES = 20000 };

static void measure_signing(size_t size)
{
    struct webhook_signer signer;
    struct webhook_signature signature = {0};
    struct webhook_scratch scratch = {0};
    struct webhook_message message = {.id = "msg_1"};
    while (message.body.n < size)
        bytes_add_u8(&message.body, 'x');
    ASSERT(sodium_init() >= 0);
    webhook_signer_init(&signer, &(struct view_webhook){.keys.secret_n = WEBHOOK_SECRET_BYTES});
    clock_t began = clock();
    for (int i = 0; i < SIGNATURES; i++)
        webhook_sign(&signer, &message, i, &scratch, &signature);
    (void)printf("%.0f\n", SIGNATURES * (double)CLOCKS_PER_SEC / (double)(clock() - began));
    bytes_free(&signature.fields);
    webhook_scratch_free(&scratch);
    webhook_message_free(&message);
}

/* Returns false when the connection has ended. The sender does not pipeline. */
static bool serve(int fd, struct bytes *in, long *requests)
{
    static const char response[] = "HTTP/1.1 204 No Content\r\n\r\n", field[] = "Content-Length:";
    bytes_reserve(in, READ_BYTES);
    ssize_t got = read(fd, in->p + in->n, READ_BYTES);
    if (got <= 0)
        return false;
    in->n += (size_t)got;
    const char *text = bytes_cstr(in), *end = strstr(text, "\r\n\r\n"),
               *length = strstr(text, field);
    if (end == NULL || length == NULL ||
        in->n < (size_t)(end + 4 - text) + strtoul(length + sizeof field - 1, NULL, 10))
        return true;
    bytes_clear(in);
    (*requests)++;
    return send(fd, response, sizeof response - 1, MSG_NOSIGNAL) > 0;
}

static void receive(void)
{
    static struct bytes in[CONNECTIONS_MAX];
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct pollfd p[CONNECTIONS_MAX] = {{STDIN_FILENO, POLLIN, 0},
                                        {socket(AF_INET, SOCK_STREAM, 0), POLLIN, 0}};
    socklen_t size = sizeof address;
    long requests = 0;
    char line[16];
    ASSERT(bind(p[1].fd, (struct sockaddr *)&address, size) == 0 &&
           listen(p[1].fd, SOMAXCONN) == 0 &&
           getsockname(p[1].fd, (struct sockaddr *)&address, &size) == 0);
    (void)dprintf(STDOUT_FILENO, "%d\n", ntohs(address.sin_port));
    for (nfds_t n = 2; poll(p, n, -1) > 0;) {
        if (p[0].revents && (read(STDIN_FILENO, line, sizeof line) <= 0 ||
                             dprintf(STDOUT_FILENO, "%ld\n", requests) < 0))
            return;
        for (nfds_t i = 2; i < n; i++) {
            if (!p[i].revents || serve(p[i].fd, &in[i], &requests))
                continue;
            close(p[i].fd);
            p[i].fd = -1;
        }
        if (p[1].revents && n < CONNECTIONS_MAX)
            p[n++] = (struct pollfd){accept(p[1].fd, NULL, NULL), POLLIN, 0};
    }
}

int main(int argc, char **argv)
{
    if (argc == 3 && strcmp(argv[1], "sign") == 0)
        measure_signing(strtoul(argv[2], NULL, 10));
    else if (argc == 2 && strcmp(argv[1], "receive") == 0)
        receive();
    else
        return 2;
    return 0;
}
