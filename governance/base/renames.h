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

/* Are the first or last words of one name the other, as with payer_id and payer, but not with
 * message and age? Case and punctuation only separate the words. */
bool names_resemble(struct slice a, struct slice b);

/* Similar names and equal descriptions show a rename whatever the types are. Otherwise two fields
 * of one type count as the same, unless both have a description and these have little in common. */
bool field_is_renamed(struct field_label was, struct field_label now, bool has_same_type);

#endif
