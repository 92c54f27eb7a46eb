/* One record against its contract, in the fixed order of docs/reference/contracts.md: cheap rules
 * first, the schema, then the signature. Pure and free of allocation in the steady state; safe to
 * run on any thread with that thread's scratch. What needs state (sequence, replay memory, rates)
 * is not here: node/admit adds it. */
#ifndef POLICY_JUDGE_H
#define POLICY_JUDGE_H

#include "base/map.h"
#include "policy/contract.h"
#include "policy/verdict.h"
#include "sign/sign.h"

struct judge_record {
    struct slice key;   /* p == NULL: null */
    struct slice value; /* p == NULL: null (tombstone) */
    const struct sign_header *headers;
    size_t headers_n;
    int64_t timestamp_ms; /* CreateTime */
    size_t size_bytes;    /* as limits.record counts: key + value + headers' names and values */
};

/* The header that names the schema of its value or key; SLICE_NULL: there is none. */
struct slice judge_frame_header(const struct judge_record *rec, bool is_key);
/* The header by which release 0.6.0 validated the records that it stored: the first with a value.
 */
struct slice schema_header_first(const struct judge_record *rec, bool is_key);

struct judge_key {
    const struct producer *producer;
    const struct producer_key *key;
};

/* The schema that a frame names. */
struct judge_named {
    enum verdict_code code; /* ACCEPTED, or the SCHEMA_* that says why not */
    struct schema *schema;  /* when accepted; lives as long as the context */
    char detail[224];       /* when not */
    struct slice index;     /* input: it begins with Protobuf's message index */
};

/* What the last frame of a value, and of a key, named: records of a batch mostly name the same.
 * Zero to begin with, the judge's own from then on. */
struct judge_seen {
    struct frame_name name[2];
    struct schema *schema[2];
    const void *type; /* with value.subjects: record, the address of the name of the value's type */
};

struct judge_context {
    struct slice topic;
    const struct contract *contract;
    uint64_t contract_version;
    struct schema *schema;     /* NULL for bytes */
    struct schema *key_schema; /* NULL: keys have none */
    int64_t now_ms;
    int64_t came_ms; /* by which times are judged, of a record that came before; 0: now_ms */
    /* A consumer hands it back, any time after it was stored: its times are not judged again, and
     * those of its key by when it was signed. */
    bool handed_back;
    /* The cluster may have nodes of 0.7.0, which delete a record by its timestamp alone. */
    bool expires_by_timestamp;
    /* Does the connection's principal belong to a granted producer? For unsigned records. */
    bool principal_granted;
    struct slice principal;
    /* Looks up a key id; returns false when no producer has it. */
    bool (*find_key)(void *arg, struct slice kid, struct judge_key *out);
    void *find_key_arg;
    /* Looks up what a frame names; needed where the contract's framing is not none. */
    void (*find_schema)(void *arg, bool is_key, const struct frame_name *name,
                        struct judge_named *out);
    /* With accept: compatible, the i-th older schema that counts; NULL: no more. May be NULL. */
    struct schema *(*older_schema)(void *arg, bool is_key, size_t i);
    void *find_schema_arg;
    struct judge_seen *seen;
    struct slice missing_objects; /* sorted digests of objects that the topic does not have */
    struct rule_set *rules;       /* NULL: none */
    bool writer_unknown;          /* rules that name `writer` are skipped */
    bool now_is_time; /* now_ms is the record's timestamp, so rules that name both are skipped */
    /* The next Producer of the principal that is granted the topic; NULL: no more. *at begins as 0.
     * Gets find_key_arg. May be NULL. */
    const struct producer *(*next_producer)(void *arg, struct slice principal, size_t *at);
};

static inline int64_t judge_came_ms(const struct judge_context *ctx)
{
    return ctx->came_ms ? ctx->came_ms : ctx->now_ms;
}

/* What the replay memory needs of an accepted signed record. */
struct judge_signature {
    bool present;
    uint64_t kid_hash; /* SipHash of the kid under a fixed key: identity within the replay memory */
    uint8_t jti[SIGN_JTI_BYTES];
    int64_t iat_ms;
};

/* kid_hash of a key id; also what the replay memory is rebuilt with after a restart. */
static inline uint64_t judge_kid_hash(struct slice kid)
{
    return hash_bytes(kid, 0x77726974206b6964u);
}

struct judge_scratch;
struct judge_scratch *judge_scratch_new(void);
/* Shares verified roots with other threads. `roots` is borrowed. Call this before the first use. */
struct sign_roots;
void judge_scratch_share(struct judge_scratch *s, struct sign_roots *roots);
void judge_scratch_free(struct judge_scratch *s);

/* The first rule that refuses, or VERDICT_ACCEPTED. */
enum verdict_code judge_record(const struct judge_context *ctx, const struct judge_record *rec,
                               struct judge_scratch *scratch, struct verdict *verdict,
                               struct judge_signature *signature);

/* The violations of shadow rules by the record that judge_record has just accepted. They live until
 * the scratch is used again. */
size_t judge_shadowed(const struct judge_scratch *scratch, const struct verdict **out);

/* Every rule's result, for explain: name, outcome, detail. */
struct judge_step {
    char rule[176]; /* "record.size", "value.schema", "rules#NAME", "policy.POLICY#NAME", ... */
    enum { JUDGE_PASS, JUDGE_FAIL, JUDGE_SKIP } outcome;
    struct verdict verdict; /* with JUDGE_FAIL */
    char note[160];         /* why skipped, or what passed */
    bool is_rule;           /* of a rule_set */
    bool is_undecided; /* a rule that was skipped here, and would run when the record arrives */
    bool is_shadow;    /* its failure does not reject the record */
};
enum { JUDGE_STEPS_MAX = 224 };
size_t judge_explain(const struct judge_context *ctx, const struct judge_record *rec,
                     struct judge_scratch *scratch, struct judge_step steps[JUDGE_STEPS_MAX]);

#endif
