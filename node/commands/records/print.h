/* Prints one record in human-readable form or as a line of JSON. */
#ifndef COMMANDS_PRINT_H
#define COMMANDS_PRINT_H

#include "commands/client/reader.h"
#include "commands/records/sources.h"

struct printer {
    const struct cli *c;
    struct slice topic;
    struct slice origin; /* topic of the contract and signatures, e.g. a quarantine's source */
    struct values values;
    struct sources sources;
    struct bytes line;
    struct arena warnings; /* of one record */
    bool skipped_doubtful; /* printer_has_key has rejected a key that has a warning */
    bool raw;              /* print the stored bytes of keys and values */
    bool checks_copies;    /* warn once if sending the output would change a key */
};

void printer_record(struct printer *p, const struct reader_record *r);
/* True if `key` matches the record's key, either as raw bytes or as shown in any output format. */
bool printer_has_key(struct printer *p, const struct reader_record *r, struct slice key);
void printer_free(struct printer *p);

#endif
