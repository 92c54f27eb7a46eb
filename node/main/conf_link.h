/* The setting link-token: the name of a Link, options, and a file or a command. */
#ifndef MAIN_CONF_LINK_H
#define MAIN_CONF_LINK_H

#include "catalogue/links/links.h"
#include "events/loop/config.h"
#include "main/conf.h"

struct conf_link_tokens {
    struct link_token_setting item[LINKS_MAX]; /* they point into `text` */
    size_t n;
    char text[sizeof((struct config *)0)->link_token];
};

/* Parses and validates all of them. No message quotes a command. */
int conf_link_tokens(const struct config *c, struct conf_link_tokens *out, struct err *err);
int conf_check_link_tokens(const struct config *c, struct err *err);

#endif
