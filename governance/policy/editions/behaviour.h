/* Options that select the results of release 0.3.0 or those of later releases (behaviour.def). An
 * option that is not set follows from the origin of its owner. */
#ifndef POLICY_BEHAVIOUR_H
#define POLICY_BEHAVIOUR_H

#include "base/slice.h"

enum behaviour {
#define BEHAVIOUR(symbol, ...) BEHAVIOUR_##symbol,
#include "policy/editions/behaviour.def"
#undef BEHAVIOUR
    BEHAVIOURS
};

enum behaviour_owner {
    BEHAVIOUR_OF_TOPIC,
    BEHAVIOUR_OF_WEBHOOK,
    BEHAVIOUR_OF_GROUP,
    BEHAVIOUR_OF_LOCATION,
};

enum behaviour_choice { BEHAVIOUR_UNSET, BEHAVIOUR_EARLIER, BEHAVIOUR_CURRENT };

/* Never returns BEHAVIOUR_UNSET. */
enum behaviour_choice behaviour_resolve(enum behaviour_choice set, bool is_from_earlier);

enum behaviour_owner behaviour_owner(enum behaviour b);
const char *behaviour_name(enum behaviour b);
const char *behaviour_question(enum behaviour b);
/* The choice must not be BEHAVIOUR_UNSET. */
const char *behaviour_word(enum behaviour b, enum behaviour_choice choice);
const char *behaviour_meaning(enum behaviour b, enum behaviour_choice choice);
/* Ignores case. Returns BEHAVIOUR_UNSET for a word that is not one of the option's values. */
enum behaviour_choice behaviour_parse(enum behaviour b, struct slice word);

#endif
