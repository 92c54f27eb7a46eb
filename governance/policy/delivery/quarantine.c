#include "policy/delivery/quarantine.h"

const char *const quarantine_header_name[QUARANTINE_HEADERS] = {
#define X(sym, name, about) [QUARANTINE_##sym] = (name),
    QUARANTINE_HEADERS_LIST(X)
#undef X
};

bool quarantine_name(struct slice topic, struct slice *of)
{
    size_t n = sizeof QUARANTINE_SUFFIX - 1;
    if (topic.n <= n || !slice_eq_str(slice_of(topic.p + topic.n - n, n), QUARANTINE_SUFFIX))
        return false;
    *of = slice_of(topic.p, topic.n - n);
    return true;
}
