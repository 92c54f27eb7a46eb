/* The headers that a masked topic hides although its contract does not mark them. Case is ignored.
 */
#ifndef POLICY_HIDDEN_HEADERS_H
#define POLICY_HIDDEN_HEADERS_H

#include "policy/contract.h"

/* Is it computed from the value, or from an attachment that the contract marks? */
bool header_confirms_guess(const struct contract *c, struct slice name);
/* Does it explain a failure? */
bool header_may_quote_record(struct slice name);
/* Does it say that the value is a whole CloudEvent, with the attributes that are otherwise headers?
 */
bool header_marks_structured_event(struct slice name, struct slice value);

#endif
