#include "main/init_addresses.h"

#include "address/address.h"
#include "main/conf.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LIST_MAX_BYTES = 4000 };

int init_voters(const char *text, struct link_voter voter[LINK_VOTERS_MAX], size_t *n,
                struct err *err)
{
    char copy[LIST_MAX_BYTES], *rest = NULL, host[256], *end;
    int port;
    *n = 0;
    if (strlen(text) >= sizeof copy)
        return err_set(err, ERR_INVALID, "--voters is too long");
    memcpy(copy, text, strlen(text) + 1);
    for (char *v = strtok_r(copy, ",", &rest); v; v = strtok_r(NULL, ",", &rest)) {
        errno = 0;
        long id = strtol(v, &end, 10);
        if (*n == LINK_VOTERS_MAX)
            return err_set(err, ERR_INVALID, "at most %d voters; three or five are recommended",
                           LINK_VOTERS_MAX);
        if (end == v || *end != '@' || errno || id < 1 || id > INT32_MAX ||
            !address_split(end + 1, host, &port) || !port ||
            strlen(end + 1) >= sizeof voter[*n].address)
            return err_set(err, ERR_INVALID, "--voters: \"%s\" is not id@host:port", v);
        if (conf_is_any_host(host))
            return err_set(err, ERR_INVALID,
                           "--voters: %s is not an address at which the other nodes reach node %ld",
                           end + 1, id);
        voter[*n] = (struct link_voter){.node_id = (int32_t)id};
        memcpy(voter[*n].address, end + 1, strlen(end + 1) + 1);
        (*n)++;
    }
    if (!*n)
        return err_set(err, ERR_INVALID, "--voters is empty: id@host:port,...");
    if (*n % 2 == 0)
        return err_set(err, ERR_INVALID,
                       "%zu voters: an even number tolerates no more failures than one fewer; use "
                       "three or five",
                       *n);
    return 0;
}

int init_add_host(const char *text, char list[LINK_VOTERS_MAX][INIT_HOST_BYTES], size_t *n,
                  struct err *err)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:%[]";
    char host[INIT_HOST_BYTES], whole[INIT_HOST_BYTES + 16];
    bool bare = strchr(text, ':') != strrchr(text, ':') && text[0] != '[';
    int port;
    snprintf(whole, sizeof whole, bare ? "[%s]:%d" : "%s:%d", text, INIT_PEER_PORT);
    if (!*text || strlen(text) > INIT_HOST_BYTES - 8 || strspn(text, letters) != strlen(text) ||
        !address_split(whole, host, &port))
        return err_set(err, ERR_INVALID, "\"%s\" is not a host name or address without a port",
                       text);
    if (conf_is_any_host(host))
        return err_set(err, ERR_INVALID, "%s is not an address at which others can reach a node",
                       text);
    if (*n == LINK_VOTERS_MAX)
        return err_set(err, ERR_INVALID, "at most %d nodes; others join later", LINK_VOTERS_MAX);
    snprintf(list[*n], INIT_HOST_BYTES, bare ? "[%s]" : "%s", text);
    for (size_t i = 0; i < *n; i++)
        if (!strcmp(list[i], list[*n]))
            return err_set(err, ERR_INVALID,
                           "%s is listed twice: each node needs its own machine (to try several on "
                           "one, use deploy/dev-cluster)",
                           text);
    ++*n;
    return 0;
}

int init_hosts(const char *list, char host[LINK_VOTERS_MAX][INIT_HOST_BYTES], size_t *n,
               struct err *err)
{
    char copy[CONFIG_TEXT_MAX], *rest = NULL;
    int rc = 0;
    *n = 0;
    if (strlen(list) >= sizeof copy)
        return err_set(err, ERR_INVALID, "the list of hosts is too long");
    memcpy(copy, list, strlen(list) + 1);
    for (char *text = strtok_r(copy, ",", &rest); text && !rc; text = strtok_r(NULL, ",", &rest))
        rc = init_add_host(text, host, n, err);
    return !rc && !*n ? err_set(err, ERR_INVALID, "--hosts is empty") : rc;
}
