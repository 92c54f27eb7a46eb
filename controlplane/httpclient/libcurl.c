#include "httpclient/libcurl.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdbool.h>
#include <string.h>

enum { OLDEST_VERSION = 0x075700 }; /* 7.87.0, for CURLOPT_QUICK_EXIT */

static struct libcurl functions;
static struct err failure;

static bool find(void *library, const char *name, void *function)
{
    void *address = dlsym(library, name);
    memcpy(function, (const void *)&address, sizeof address);
    return address != NULL;
}

static bool load_shared(void)
{
    void *library = dlopen("libcurl.so.4", RTLD_LAZY | RTLD_LOCAL);
    bool found = library != NULL;
#define X(name) found = found && find(library, "curl_" #name, (void *)&functions.name);
    LIBCURL_FUNCTIONS(X)
#undef X
    return found;
}

static void load(void)
{
    if (&libcurl_linked != NULL) {
        functions = libcurl_linked;
    } else if (!load_shared()) {
        (void)err_set(&failure, ERR_UNSUPPORTED,
                      "libcurl cannot be loaded; install it (on Debian: libcurl4): %s", dlerror());
        return;
    }
    if (functions.global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        (void)err_set(&failure, ERR_UNSUPPORTED, "libcurl cannot be initialized");
        return;
    }
    /* Writ configures libcurl's SSL_CTX, so both must use the same OpenSSL. */
    const curl_version_info_data *v = functions.version_info(CURLVERSION_NOW);
    const char *tls = v->ssl_version != NULL ? v->ssl_version : "no TLS";
    if (v->version_num < OLDEST_VERSION || strncmp(tls, "OpenSSL/3.", 10) != 0)
        (void)err_set(&failure, ERR_UNSUPPORTED,
                      "libcurl 7.87 or later with OpenSSL 3 is required, but this is %s with %s",
                      v->version, tls);
}

const struct libcurl *libcurl_get(struct err *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, load);
    if (failure.code == ERR_OK)
        return &functions;
    *err = failure;
    return NULL;
}
