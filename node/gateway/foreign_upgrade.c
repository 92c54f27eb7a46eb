#include "gateway/outbound.h"

#include <stdio.h>

void foreign_upgrade_write(const struct foreign_broker *to, struct bytes *out)
{
    bool is_ipv6 = slice_find(to->host, ':') != NULL;
    bytes_add_str(out, "POST /v1/kafka?purpose=link");
    if (to->node >= 0)
        bytes_printf(out, "&node=%d", to->node);
    bytes_printf(out,
                 " HTTP/1.1\r\nHost: %s%.*s%s:%d\r\nContent-Length: 0\r\nConnection: Upgrade\r\n"
                 "Upgrade: kafka\r\nUser-Agent: writ-link\r\nAuthorization: Bearer %.*s\r\n\r\n",
                 is_ipv6 ? "[" : "", SLICE_FMT(to->host), is_ipv6 ? "]" : "", to->port,
                 SLICE_FMT(to->token));
}

static const char *explain_status(int64_t status)
{
    switch (status) {
    case 401:
        return "the token is unknown there, has expired or was revoked; set another one with "
               "`writ link secret`";
    case 403:
        return "the token does not have the role standby";
    case 400:
        return "it needs https://, or runs a release without standby sites";
    case 426:
        return "a proxy has removed the fields Connection and Upgrade";
    default:
        return status >= 500 ? "the node is not available" : "it is not an admin listener of Writ";
    }
}

enum upgrade_result foreign_upgrade_read(struct foreign_upgrade *u, struct slice in)
{
    static const char version[] = "HTTP/1.", node_field[] = "\r\nWrit-Node: ";
    size_t room = UPGRADE_HEAD_MAX_BYTES - u->head_n, n = in.n < room ? in.n : room;
    memcpy(u->head + u->head_n, in.p, n);
    u->head_n += n;
    bool is_complete = strstr(u->head, "\r\n\r\n") != NULL;
    size_t compared = u->head_n < strlen(version) ? u->head_n : strlen(version);
    if (memcmp(u->head, version, compared) != 0 || (!is_complete && n == room)) {
        (void)snprintf(u->why, sizeof u->why, "its response is not HTTP; it may need https://");
        return UPGRADE_FAILED;
    }
    if (!is_complete)
        return UPGRADE_INCOMPLETE;
    struct slice text = slice_str(u->head + strlen("HTTP/1.1 "));
    int64_t status = slice_take_int(&text, 999);
    if (status != 101) {
        u->cause = status == 401 || status == 403 ? UPSTREAM_TOKEN_REJECTED : UPSTREAM_BROKEN;
        (void)snprintf(u->why, sizeof u->why, "%s (status %d)", explain_status(status),
                       (int)status);
        return UPGRADE_FAILED;
    }
    const char *field = strcasestr(u->head, node_field);
    text = slice_str(field ? field + strlen(node_field) : "");
    u->node = (int32_t)slice_take_int(&text, INT32_MAX);
    return UPGRADE_ACCEPTED;
}
