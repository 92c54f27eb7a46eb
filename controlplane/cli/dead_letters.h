/* The dead letters of a group or a topic, for writ describe and writ dev. */
#ifndef CLI_DEAD_LETTERS_H
#define CLI_DEAD_LETTERS_H

#include "cli/bodies.h"

/* `kind` is "group" or "topic". Both functions add nothing if there are no dead letters, or if the
 * node does not list them. */

/* Prints a section for each dead-letter topic. */
void dead_letters_print(const struct cli *c, const char *kind, const char *name);
/* Adds the member "dead_letters" to the text of a JSON object that has members. */
void dead_letters_add_member(const struct cli *c, const char *kind, const char *name,
                             struct bytes *object);

/* Begins the path that reads the records of a dead-letter topic, without most of their values. */
void dead_letters_records_path(struct bytes *path, const char *topic, int limit);
/* The result borrows from the record. */
struct body_dead_letter dead_letter_of(const struct body_stored_record *record);

#endif
