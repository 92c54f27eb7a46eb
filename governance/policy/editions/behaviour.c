#include "policy/editions/behaviour.h"

#include "base/check.h"
#include "policy/editions/behaviour_fields.h"

_Static_assert((int)BEHAVIOURS <= DOCUMENT_BEHAVIOURS_MAX, "documents have room for each option");

static const struct {
    enum behaviour_owner owner;
    const char *name, *question;
} options[BEHAVIOURS] = {
#define BEHAVIOUR(symbol, owner, name, question, ...) {BEHAVIOUR_OF_##owner, name, question},
#include "policy/editions/behaviour.def"
#undef BEHAVIOUR
};

const struct field_choice behaviour_choices[BEHAVIOURS][3] = {
#define BEHAVIOUR(symbol, owner, name, question, earlier, earlier_means, current, current_means)   \
    {{earlier, BEHAVIOUR_EARLIER, true, earlier_means},                                            \
     {current, BEHAVIOUR_CURRENT, true, current_means}},
#include "policy/editions/behaviour.def"
#undef BEHAVIOUR
};

enum behaviour_choice behaviour_resolve(enum behaviour_choice set, bool is_from_earlier)
{
    if (set != BEHAVIOUR_UNSET)
        return set;
    return is_from_earlier ? BEHAVIOUR_EARLIER : BEHAVIOUR_CURRENT;
}

enum behaviour_owner behaviour_owner(enum behaviour b)
{
    return options[b].owner;
}

const char *behaviour_name(enum behaviour b)
{
    return options[b].name;
}

const char *behaviour_question(enum behaviour b)
{
    return options[b].question;
}

static const struct field_choice *choice_of(enum behaviour b, enum behaviour_choice choice)
{
    ASSERT(choice != BEHAVIOUR_UNSET);
    return &behaviour_choices[b][choice - BEHAVIOUR_EARLIER];
}

const char *behaviour_word(enum behaviour b, enum behaviour_choice choice)
{
    return choice_of(b, choice)->name;
}

const char *behaviour_meaning(enum behaviour b, enum behaviour_choice choice)
{
    return choice_of(b, choice)->about;
}

enum behaviour_choice behaviour_parse(enum behaviour b, struct slice word)
{
    for (const struct field_choice *c = behaviour_choices[b]; c->name != NULL; c++)
        if (slice_eq_nocase(word, slice_str(c->name)))
            return (enum behaviour_choice)c->value;
    return BEHAVIOUR_UNSET;
}
