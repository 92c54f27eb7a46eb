/* writ console prints a link that signs a browser in with the command's own credential. */
#include "cli/internal.h"

#include <stdlib.h>
#include <unistd.h>

static void add_origin(const struct cli *c, struct bytes *out)
{
    const struct client_target *t = c->target;
    const char *given = cli_value(c, "url");
    bool is_ipv6 = strchr(t->host, ':') != NULL;
    if (given == NULL)
        bytes_printf(out, "%s://%s%s%s:%s", t->tls ? "https" : "http", is_ipv6 ? "[" : "", t->host,
                     is_ipv6 ? "]" : "", t->port);
    else
        bytes_add_str(out, given);
    while (out->n > 0 && out->p[out->n - 1] == '/')
        out->n--;
}

/* Returns why a browser may not reach the link's address, or NULL. */
static const char *address_warning(const struct cli *c)
{
    const char *given = cli_value(c, "url"), *host = c->target->host;
    bool is_local = strncmp(host, "127.", 4) == 0 || strcmp(host, "localhost") == 0 ||
                    strcmp(host, "::1") == 0 || strcmp(host, "0.0.0.0") == 0;
    if (given != NULL)
        return strpbrk(given, "?#")
                   ? "the link cannot work, because --url has a query or a fragment"
                   : NULL;
    if (is_local && (getenv("SSH_CONNECTION") || getenv("KUBERNETES_SERVICE_HOST") ||
                     access("/.dockerenv", F_OK) == 0))
        return "the link has a loopback address; if your browser runs outside this machine or "
               "container, forward the port or give the node's address with --url";
    return NULL;
}

static int print_link(const struct cli *c, const cJSON *link)
{
    struct bytes url = {0}, text = {0};
    struct json_writer w;
    const char *warning =
        *answer_text(link, "warning") ? answer_text(link, "warning") : address_warning(c);
    int rc = 0;
    add_origin(c, &url);
    bytes_add_str(&url, answer_text(link, "path"));
    if (c->format == CLI_TABLE) {
        (void)printf("%s\n", bytes_cstr(&url));
        (void)fflush(stdout);
        (void)fprintf(stderr,
                      "Open this link in a browser. It signs in once, with your permissions, "
                      "and expires at %s.\n",
                      answer_text(link, "expires_at"));
    } else {
        json_writer_init(&w, &text);
        json_begin_object(&w);
        json_member_text(&w, "url", bytes_slice(&url));
        json_member_cstr(&w, "expires_at", answer_text(link, "expires_at"));
        if (warning != NULL)
            json_member_cstr(&w, "warning", warning);
        json_end_object(&w);
        rc = output_value(c, bytes_slice(&text));
    }
    (void)fflush(stdout);
    if (warning != NULL)
        (void)fprintf(stderr, "writ: warning: %s\n", warning);
    bytes_free(&url);
    bytes_free(&text);
    return rc;
}

int cli_console(struct cli *c)
{
    const char *lifetime = cli_value(c, "lifetime"), *url = cli_value(c, "url");
    struct bytes body = {0};
    struct json_writer w;
    struct answer a;
    if (url != NULL && strncmp(url, "https://", 8) != 0 && strncmp(url, "http://", 7) != 0)
        return cli_usage(c, "--url must begin with https:// or http://");
    json_writer_init(&w, &body);
    json_begin_object(&w);
    if (lifetime != NULL)
        json_member_cstr(&w, "lifetime", lifetime);
    json_end_object(&w);
    int rc = answer_any(c, "POST", "/v1/session/links", &body, &a);
    if (rc == 0)
        rc = a.status == 201 ? print_link(c, a.json) : answer_tell(&a);
    answer_free(&a);
    bytes_free(&body);
    return rc;
}
