/* Part of the packaged program only, which links libcurl statically. */
#include "httpclient/libcurl.h"

const struct libcurl libcurl_linked = {
#define X(name) .name = curl_##name,
    LIBCURL_FUNCTIONS(X)
#undef X
};
