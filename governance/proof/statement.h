/* Reads the statements of a proof. Internal to the module. */
#ifndef PROOF_STATEMENT_H
#define PROOF_STATEMENT_H

#include "proof/proof.h"

/* Contracts are nested a few levels below the top of a statement. */
#define PROOF_JSON_LIMITS (&(const struct json_limits){.max_depth = 256})

struct proof_record {
    struct sign_record r; /* its topic is the one whose signatures apply */
    int64_t timestamp_ms;
    size_t signatures_n;
    bool decoded; /* there is exactly one signature, and `envelope` holds it */
    struct sign_envelope envelope;
};
bool proof_record_read(const struct json_doc *doc, uint32_t statement, struct arena *a,
                       struct proof_record *out);
struct proof_subject proof_record_subject(const struct proof_record *r);

/* Parses a file and verifies both signatures. Returns the nodes of the two statements. */
int proof_open(struct slice file, const uint8_t public_key[32], struct json_doc *doc,
               uint32_t *record, uint32_t *evidence, struct err *err);

/* Members of an object. The results for a missing or null member are SLICE_NULL and -1. */
struct slice proof_text(const struct json_doc *doc, uint32_t object, const char *name,
                        struct arena *a);
int64_t proof_number(const struct json_doc *doc, uint32_t object, const char *name);
int64_t proof_time(const struct json_doc *doc, uint32_t object, const char *name);

#endif
