/* Turns the rows of behaviour.def into rows of a field table. A table defines BEHAVIOUR as
 * BEHAVIOUR_FIELD, and BEHAVIOUR_FIELD_TOPIC and BEHAVIOUR_FIELD_WEBHOOK as its row or nothing. */
#ifndef POLICY_BEHAVIOUR_FIELDS_H
#define POLICY_BEHAVIOUR_FIELDS_H

#include "policy/editions/behaviour.h"
#include "policy/fields.h"

extern const struct field_choice behaviour_choices[BEHAVIOURS][3];

#define BEHAVIOUR_FIELD(symbol, owner, name, question, ...)                                        \
    BEHAVIOUR_FIELD_##owner(BEHAVIOUR_##symbol, name, question)
#define BEHAVIOUR_FIELD_GROUP(...)
#define BEHAVIOUR_FIELD_LOCATION(...)

#define BEHAVIOUR_FIELD_ROW(type, option, name, question)                                          \
    {"behaviour." name,                                                                            \
     FIELD_CHOICE,                                                                                 \
     .offset = (uint16_t)offsetof(struct type, behaviour[option]),                                 \
     .choices = behaviour_choices[option],                                                         \
     .standard = "null",                                                                           \
     .later = true,                                                                                \
     .feature = "BEHAVIOUR",                                                                       \
     .about = question " The default [depends on the origin](behaviour.md)."},

#endif
