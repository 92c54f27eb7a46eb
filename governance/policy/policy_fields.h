/* The field table of Policy, and the choices that it shares with the table of Topic (fields.c). */
#ifndef POLICY_POLICY_FIELDS_H
#define POLICY_POLICY_FIELDS_H

#include "policy/fields.h"

extern const struct field_table policy_table;
extern const struct field_choice field_events[];
extern const struct field_choice field_formats[];
extern const struct field_choice field_accepts[];
extern const struct field_choice field_compatibilities[];
extern const struct field_choice field_flushes[];
extern const struct field_choice field_modes[];
extern const struct field_choice field_personal_modes[];
extern const struct field_choice field_rule_imports[];

#endif
