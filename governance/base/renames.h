/* Decides whether a field that a new schema adds is one that it removes, under another name. No
 * schema says so, so this weighs the evidence. */
#ifndef BASE_RENAMES_H
#define BASE_RENAMES_H

#include "base/slice.h"

/* The texts are borrowed. */
struct field_label {
    struct slice name;
    struct slice description; /* may be empty */
};

/* Does one name begin or end with the other, as payer_id does with payer? Case and punctuation do
 * not count. */
bool names_resemble(struct slice a, struct slice b);

/* Similar names and equal descriptions show a rename whatever the types are. Otherwise two fields
 * of one type count as the same, unless both have a description and these have little in common. */
bool field_is_renamed(struct field_label was, struct field_label now, bool has_same_type);

#endif
