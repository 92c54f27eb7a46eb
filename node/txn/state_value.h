/* For those who read a coordinator's records without being one. */
#ifndef TXN_STATE_VALUE_H
#define TXN_STATE_VALUE_H

#include "wire/message.h"

/* Is the previous transaction committed, while the places that are `unmarked` may not know it? */
bool txn_state_is_committing(const struct wire_txn_state_value *v);

#endif
