/* writ send: sends records through the HTTP API, and optionally signs them. */
#ifndef COMMANDS_SEND_H
#define COMMANDS_SEND_H

#include "cli/record.h"
#include "commands/records/sources.h"
#include "policy/conversion.h"
#include "policy/verdict.h"

int send_run(struct cli *c);
/* Reads the options --sign, which must be given, and --kid. *kid borrows from them or from *key.
 * Returns 0, or an exit code after printing a message. */
int send_read_key(const struct cli *c, struct key_file *key, const char **kid);

/* Turns values into records in the envelope form (send_record.c). */
struct send_writer {
    const struct cli *cli;
    struct sources sources;
    struct values values;    /* the contract's schemas */
    struct record given;     /* the headers of the command line */
    struct slice record_key; /* --key, or the generator's; SLICE_NULL: none */
    struct bytes key_bytes;  /* of --key, if has_key_bytes */
    bool has_key_bytes;      /* --key has the notation b"..." */
    bool raw;
    bool generates;                /* the values are in DIALECT_PRINTED */
    bool converts_here;            /* and not on the node */
    struct converter converter[2]; /* of the value [0] and the key [1] */
    /* For signing: */
    const char *kid; /* NULL: records are not signed */
    struct key_file key;
    struct slice covered[SIGN_SH_MAX];
    size_t covered_n;
};

/* Returns 0, or an exit code after printing a message. Call send_writer_close in either case. */
int send_writer_open(struct send_writer *w, const struct cli *c);
void send_writer_close(struct send_writer *w);
/* Adds a header to each record, unless the command line has one of that name. Both slices are
 * borrowed. Returns 0, or an exit code after printing a message. */
int send_writer_default_header(struct send_writer *w, struct slice name, struct slice value);
/* Replaces the JSON in r->value by the bytes that are stored, and sets r->key to those of
 * record_key. They are valid until the next conversion. False: see *why. */
bool send_writer_convert(struct send_writer *w, struct sign_record *r, struct verdict *why);
/* Appends the record for a value, which is SLICE_NULL for a tombstone. If the value cannot be sent,
 * it appends nothing, sets *why and returns false. */
bool send_writer_put(struct send_writer *w, struct slice value, struct bytes *out,
                     struct verdict *why);

#endif
