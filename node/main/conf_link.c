#include "main/conf_link.h"

#include "address/address.h"

#include <stdio.h>

#define TOKEN_FORM                                                                                 \
    "NAME servers=HOST:PORT,... [ca=FILE] [tls=off], and then file=FILE or command=COMMAND"

/* Ends the next word with a NUL, and returns it. A command is the rest of the line. */
static char *take_token_word(char **rest)
{
    char *word = *rest + strspn(*rest, " ");
    size_t n =
        strncmp(word, "command=", strlen("command=")) == 0 ? strlen(word) : strcspn(word, " ");
    *rest = word + n + (word[n] != 0);
    word[n] = 0;
    return word;
}

static bool are_servers(const char *list)
{
    for (size_t n;; list += n + 1) {
        char one[CONFIG_TEXT_MAX], host[256];
        int port = 0;
        n = strcspn(list, ",");
        (void)snprintf(one, sizeof one, "%.*s", (int)n, list);
        if (!address_split(one, host, &port) || port == 0)
            return false;
        if (list[n] == 0)
            return true;
    }
}

/* Returns false if the option is unknown or repeated. */
static bool set_token_option(struct link_token_setting *s, const char *word)
{
    const struct {
        const char *prefix, **value;
    } options[] = {{"servers=", &s->servers},
                   {"ca=", &s->ca_file},
                   {"file=", &s->file},
                   {"command=", &s->command}};
    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        size_t n = strlen(options[i].prefix);
        if (strncmp(word, options[i].prefix, n) == 0 && word[n] && !*options[i].value) {
            *options[i].value = word + n;
            return true;
        }
    }
    s->allows_plaintext |= strcmp(word, "tls=off") == 0;
    return strcmp(word, "tls=off") == 0 || strcmp(word, "tls=on") == 0;
}

/* NULL, or what is wrong with the line. */
static const char *parse_token(char *line, struct link_token_setting *s)
{
    *s = (struct link_token_setting){.link = take_token_word(&line)};
    if (!*s->link || strchr(s->link, '='))
        return "it must begin with the name of a Link";
    for (const char *word; *(word = take_token_word(&line)) != 0;)
        if (!set_token_option(s, word))
            return "an option is unknown, empty or repeated";
    if (!s->servers || !are_servers(s->servers))
        return "servers= must list the servers to which the token may be sent";
    if (!s->file == !s->command)
        return "it needs either file= or command=";
    if ((s->file && *s->file != '/') || (s->ca_file && *s->ca_file != '/'))
        return "a path must be absolute";
    return NULL;
}

int conf_link_tokens(const struct config *c, struct conf_link_tokens *out, struct err *err)
{
    char *rest = NULL;
    out->n = 0;
    memcpy(out->text, c->link_token, sizeof out->text);
    for (char *line = strtok_r(out->text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        if (out->n == LINKS_MAX)
            return err_set(err, ERR_INVALID, "link-token: at most %d are allowed", LINKS_MAX);
        struct link_token_setting *s = &out->item[out->n++];
        const char *fault = parse_token(line, s);
        if (fault)
            return err_set(err, ERR_INVALID, "link-token: item %zu: %s; the form is " TOKEN_FORM,
                           out->n, fault);
        for (const struct link_token_setting *other = out->item; other < s; other++)
            if (strcmp(other->link, s->link) == 0)
                return err_set(err, ERR_INVALID, "link-token: there are two for the Link %s",
                               s->link);
    }
    return 0;
}

int conf_check_link_tokens(const struct config *c, struct err *err)
{
    struct conf_link_tokens all;
    return conf_link_tokens(c, &all, err);
}
