/* The state of one verification, shared by the files explain*.c. Internal to the module. */
#ifndef PROOF_READING_H
#define PROOF_READING_H

#include "policy/judge.h"
#include "proof/statement.h"

struct reading {
    struct proof_report *report;
    struct arena *arena;
    struct json_doc doc, entry;
    uint32_t record, evidence;
    uint32_t contract;  /* the version that applied; JSON_NONE: none is known */
    uint32_t ruled_out; /* that of the writer's time, if it cannot have applied; or JSON_NONE */
    struct proof_record stored;
    struct proof_subject subject;
    bool has_digest;     /* the audit entry of that version confirms its text */
    bool key_checked;    /* that version made the broker reject revoked keys */
    bool topic_redriven; /* after the subject's time */
    bool key_restored;   /* the key's last change was a restore */
};

/* ---- reading.c. Texts live in the arena, and a missing member is "". ---- */

/* Appends a sentence. Records and audit entries contain text from anyone, which must not control a
 * terminal. */
__attribute__((format(printf, 2, 3))) void proof_say(struct bytes *to, const char *fmt, ...);
const char *reading_text(struct reading *x, uint32_t object, const char *name);
const char *reading_entry_text(struct reading *x, uint32_t object, const char *name);
const char *reading_time(struct reading *x, int64_t ms);
const char *reading_quote(struct reading *x, struct slice s);
struct judge_record reading_record(const struct reading *x);

/* ---- explain_writer.c, explain_contract.c ---- */

void proof_explain_writer(struct reading *x);
void proof_explain_contract(struct reading *x); /* sets `contract` and `key_checked` */
/* How far the record's arrival may be from the writer's time. 0 unless every version that may have
 * applied was enforced. */
int64_t proof_enforced_window_ms(struct reading *x);

/* ---- explain_rules.c ---- */

struct proof_contract {
    const struct document *document;
    struct schema *own, *used; /* its value schema, and the record's; either may be NULL */
};

/* False only if the record violates an enforced rule of the contract itself. */
bool proof_meets_rules(struct reading *x, const struct proof_contract *c);
/* The record was validated within window_ms of time_ms. */
void proof_explain_rules(struct reading *x, const struct proof_contract *c, int64_t time_ms,
                         int64_t window_ms);

#endif
