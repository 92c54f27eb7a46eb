/* Finds the visible places of real records that contain a value which the mask hides elsewhere in
 * the same record. Reports name places, and never quote a value. */
#ifndef COMMANDS_SAMPLE_SHOWN_H
#define COMMANDS_SAMPLE_SHOWN_H

#include "commands/client/reader.h"
#include "commands/records/accepted_schemas.h"

struct shown_sample;

/* Borrows both. Returns NULL if the contract does not mask. */
struct shown_sample *shown_sample_new(const struct contract *k, struct takens *takens);
void shown_sample_add(struct shown_sample *s, const struct reader_record *r);
/* Appends one sentence for each place, each followed by a newline. */
void shown_sample_tell(const struct shown_sample *s, struct bytes *out);
void shown_sample_free(struct shown_sample *s); /* NULL is allowed */

#endif
