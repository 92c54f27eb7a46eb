#include "api/reason.h"

#include "api/internal.h"
#include "base/codec.h"

bool api_is_reason(struct slice text)
{
    bool has_word = false;
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] < ' ' || text.p[i] == 127)
            return false;
        has_word |= text.p[i] != ' ';
    }
    return has_word && utf8_length(text) <= API_REASON_MAX;
}
