/* Tells the names of fields from the keys of maps, which are data. */
#ifndef SCHEMA_MASK_NAMES_H
#define SCHEMA_MASK_NAMES_H

#include "schema/mask.h"

/* Is the pointer's last step a name that a version declares there, or that the contract lists? */
bool schema_mask_declares_last(const struct schema_mask *m, struct slice pointer);

#endif
