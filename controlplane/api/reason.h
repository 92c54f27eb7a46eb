/* A reason that a caller must give in the body of a request. */
#ifndef API_REASON_H
#define API_REASON_H

#include "base/slice.h"

/* Is the text one line that is not blank, of at most API_REASON_MAX characters? */
bool api_is_reason(struct slice text);

#endif
