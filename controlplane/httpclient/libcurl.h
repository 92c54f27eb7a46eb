/* The functions of libcurl that Writ uses. The shared library is loaded on first use, because it
 * and its dependencies would add megabytes to every node and milliseconds to every command. */
#ifndef HTTPCLIENT_LIBCURL_H
#define HTTPCLIENT_LIBCURL_H

#include "base/err.h"

#define CURL_DISABLE_TYPECHECK
#include <curl/curl.h>

#define LIBCURL_FUNCTIONS(X)                                                                       \
    X(global_init)                                                                                 \
    X(version_info)                                                                                \
    X(slist_append)                                                                                \
    X(slist_free_all)                                                                              \
    X(url)                                                                                         \
    X(url_set)                                                                                     \
    X(url_cleanup)                                                                                 \
    X(easy_init)                                                                                   \
    X(easy_setopt)                                                                                 \
    X(easy_getinfo)                                                                                \
    X(easy_strerror)                                                                               \
    X(easy_cleanup)                                                                                \
    X(multi_init)                                                                                  \
    X(multi_setopt)                                                                                \
    X(multi_add_handle)                                                                            \
    X(multi_remove_handle)                                                                         \
    X(multi_assign)                                                                                \
    X(multi_socket_action)                                                                         \
    X(multi_perform)                                                                               \
    X(multi_poll)                                                                                  \
    X(multi_info_read)                                                                             \
    X(multi_cleanup)

struct libcurl {
#define X(name) __typeof__(curl_##name) *(name);
    LIBCURL_FUNCTIONS(X)
#undef X
};

/* Defined only in the packaged program, which contains libcurl (libcurl_linked.c). */
extern const struct libcurl libcurl_linked __attribute__((weak));

/* Thread-safe. NULL with ERR_UNSUPPORTED: the library is missing or unsuitable. */
const struct libcurl *libcurl_get(struct err *err);

#endif
