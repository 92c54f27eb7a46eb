/* Reads the statements of a proof. Internal to the module. */
#ifndef PROOF_STATEMENT_H
#define PROOF_STATEMENT_H

#include "proof/proof.h"

/* Contracts are nested a few levels below the top of a statement. */
#define PROOF_JSON_LIMITS (&(const struct json_limits){.max_depth = 256})

struct proof_record {
    struct sign_record r; /* its topic is the one whose signatures apply */
    int64_t timestamp_ms;
    enum { PROOF_IN_TOPIC, PROOF_IN_QUARANTINE, PROOF_IN_RETRY } place;
    bool redriven;        /* from the quarantine into the topic */
    bool copied;          /* by a link, from another cluster */
    int64_t arrived_ms;   /* by the cluster's clock; -1: unknown */
    struct slice verdict; /* empty: none */
    int64_t rejected_by;  /* the contract version that quarantined it, or -1 */
    size_t signatures_n;
    bool decoded; /* there is exactly one signature, and `envelope` holds it */
    struct sign_envelope envelope;
};
bool proof_record_read(const struct json_doc *doc, uint32_t statement, struct arena *a,
                       struct proof_record *out);
struct proof_subject proof_record_subject(const struct proof_record *r);

/* Parses a file and verifies both signatures. Returns the nodes of the two statements, and
 * the number of rotations between the given key and the one that signed them. */
int proof_open(struct slice file, const uint8_t public_key[32], struct json_doc *doc,
               uint32_t *record, uint32_t *evidence, size_t *rotations, struct err *err);

/* Members of an object. The result for a missing or null member is -1. */
int64_t proof_number(const struct json_doc *doc, uint32_t object, const char *name);
int64_t proof_time(const struct json_doc *doc, uint32_t object, const char *name);

#endif
