/* One record for people, or as a line of JSON. */
#ifndef READ_PRINT_H
#define READ_PRINT_H

#include "kafkaclient/reader.h"
#include "read/signer.h"
#include "read/value.h"

struct printer {
    const struct cli *c;
    struct slice topic;
    struct slice origin; /* whose contract and signatures its records have: a quarantine's topic */
    struct values values;
    struct signers signers;
    struct sign_header *header; /* of the record at hand */
    size_t headers_cap;
    struct bytes line;
};

void printer_record(struct printer *p, const struct reader_record *r);
/* Is that its key: the bytes themselves, or what is shown for them in any output? */
bool printer_has_key(struct printer *p, const struct reader_record *r, struct slice key);
void printer_free(struct printer *p);

#endif
