#include "gateway/wslay.h"

#include "base/log.h"

#include <dlfcn.h>
#include <pthread.h>

static bool find(void *library, const char *name, void *function)
{
    void *address = dlsym(library, name);
    memcpy(function, (const void *)&address, sizeof address);
    return address != NULL;
}

static const struct wslay *load_library(void)
{
    static struct wslay functions;
    static bool loaded;
    if (loaded)
        return &functions;
    void *library = dlopen("libwslay.so.1", RTLD_NOW | RTLD_LOCAL);
    if (!library) /* the copy in the archive */
        library = dlopen("$ORIGIN/../lib/writ/libwslay.so.1", RTLD_NOW | RTLD_LOCAL);
    loaded = library != NULL;
#define X(name) loaded = loaded && find(library, "wslay_event_" #name, (void *)&functions.name);
    WSLAY_FUNCTIONS(X)
#undef X
    if (!loaded)
        log_limit("gateway", "libwslay", "a WebSocket was rejected because the library is missing",
                  LOG_T("do", "install it (on Debian: libwslay1)"));
    return loaded ? &functions : NULL;
}

const struct wslay *wslay_get(void)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    pthread_mutex_lock(&lock);
    const struct wslay *functions = load_library();
    pthread_mutex_unlock(&lock);
    return functions;
}
