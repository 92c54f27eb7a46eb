#include "policy/frameworks.h"
#include "policy/masks/personal.h"

/* Masks and erasures read a key as the contract declares it. */
static bool personal_reads_key(const struct personal *p)
{
    return p->subject.n > 0 ||
           (!personal_drops_key(p) && (personal_masks_key(p) || personal_marks_key(p)));
}

bool frameworks_infers_window(const struct contract *c, struct slice key)
{
    bool is_framed = c->key.framing == FRAMING_CONFLUENT;
    return c->key.format != KEY_ANY && c->key.window == KEY_WINDOW_NONE &&
           frameworks_ends_in_window(key, is_framed ? FRAMEWORKS_FRAMED_KEY_MIN_BYTES : 1) &&
           contract_is_adopted(c) && !personal_reads_key(&c->personal);
}
