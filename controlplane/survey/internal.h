/* The state of a survey, and of the examination of one topic. Internal to the module. */
#ifndef SURVEY_INTERNAL_H
#define SURVEY_INTERNAL_H

#include "base/json.h"
#include "base/map.h"
#include "schema/frame.h"
#include "survey/outliers.h"
#include "survey/survey.h"

enum {
    SURVEY_POSITIONS_MAX = 20, /* of one finding */
    SURVEY_DETAILS_MAX = 5,    /* likewise */
    SURVEY_DETAIL_MAX_BYTES = 300,
    SURVEY_GUID_SIZE = 37,
    SURVEY_WRITERS_MAX = 256, /* schemas that are looked up for one topic */
    SURVEY_MISSES_MAX = 32,   /* of these, without a result, unless the topic has a subject */
};

/* The worst first. Those before LEVEL_UNSEEN are faults. */
enum survey_level {
    SURVEY_LEVEL_INVALID,
    SURVEY_LEVEL_UNUSUAL,
    SURVEY_LEVEL_TIME,
    SURVEY_LEVEL_SETTING,
    SURVEY_LEVEL_UNSEEN,
    SURVEY_LEVEL_NOTE,
    SURVEY_LEVEL_NONE,
};

enum survey_code {
#define SURVEY_CODE(symbol, ...) FOUND_##symbol,
#include "survey/codes.def"
#undef SURVEY_CODE
    SURVEY_CODES
};

struct survey_code_row {
    const char *code;
    enum survey_level level;
    const char *unit, *title, *consequence;
};
extern const struct survey_code_row survey_codes[SURVEY_CODES];

enum survey_reason {
#define SURVEY_REASON(symbol, ...) UNCHECKED_##symbol,
#include "survey/reasons.def"
#undef SURVEY_REASON
    SURVEY_REASONS
};

struct survey_reason_row {
    const char *code, *sentence;
};
extern const struct survey_reason_row survey_reasons[SURVEY_REASONS];

struct survey_finding {
    enum survey_code code;
    size_t count;
    struct survey_position {
        int32_t partition;
        int64_t offset;
    } at[SURVEY_POSITIONS_MAX];
    size_t at_n;
    const char *detail[SURVEY_DETAILS_MAX]; /* distinct, printable UTF-8 */
    size_t details_n;
    bool has_more_details;
    /* If the older records are without it: the timestamps of the last of these, and of the next. */
    int64_t began_after_ms, began_by_ms; /* 0: it has no known beginning */
};

/* A schema of the source's registry. */
struct source_schema {
    enum survey_lookup status;
    struct frame_name name; /* has the ID, the GUID, or both */
    bool has_guid, is_encrypted;
    bool reuses_id; /* an earlier topic has named another schema by this ID */
    enum schema_format format;
    struct slice text; /* with its references embedded */
};

/* A version that a subject needs, so that a draft accepts the records that name it. */
struct source_version {
    const char *subject;
    struct source_schema *schema;
};

struct survey_result {
    const char *name, *format;
    enum framing framing;
    size_t sampled_n, valid_n, invalid_n, unusual_n, unchecked_n; /* the first is their sum */
    size_t reason_n[SURVEY_REASONS];                              /* the unchecked records */
    bool has_settings, has_open_transaction;
    struct survey_finding *finding; /* in the order of the codes */
    size_t findings_n;
    struct slice draft; /* YAML; empty: there is none */
    bool holds_state;   /* a Producer lists it in `internal` instead */
    struct source_version *version;
    size_t versions_n;
};

struct survey {
    struct survey_source source;
    struct survey_result *result;
    size_t results_n, results_cap;
    const char **unseen;
    size_t unseen_n, unseen_cap;
    struct map schemas; /* GUID, or ID of a schema that was found -> struct source_schema */
    int32_t highest_id;
    struct schema *email; /* accepts a JSON string that is an address */
    struct schema_scratch *scratch;
    struct arena arena; /* owns all that the results point to */
};

/* A schema that records of the topic name. */
struct writer {
    struct source_schema *source;
    struct schema *compiled; /* NULL: it was not found, or does not compile */
    struct map types;        /* struct schema_types by message, made on first use */
    size_t valid_n;          /* of values */
    int64_t newest_ms;       /* of these */
};

/* A message type in one version. */
struct written_type {
    struct writer *writer;
    struct slice name; /* empty: it has none */
};

enum record_state { RECORD_VALID, RECORD_INVALID, RECORD_UNUSUAL, RECORD_UNCHECKED };

/* What a framework uses a topic for. */
enum topic_use {
    USE_NONE,
    USE_STATE,    /* the state of Kafka Streams or Connect */
    USE_FAILURES, /* retries or dead letters of a consumer */
    USE_CLUSTER,  /* the source's own data */
};

struct analysis {
    struct survey *survey;
    const struct survey_topic *topic;
    struct survey_record *record; /* by partition and offset */
    size_t records_n;
    size_t *by_age; /* their indexes, the oldest first */
    /* For each record: */
    enum record_state *state;
    enum survey_reason *reason; /* with RECORD_UNCHECKED */
    uint32_t *found;            /* bits: enum survey_code */
    struct slice *payload;      /* the value, without a prefix that has been recognized */
    struct slice *json;         /* the value as a JSON object or array, or SLICE_NULL */
    bool *has_email;
    enum topic_use use;
    bool is_internal; /* it has such a use, so none of its encodings is a fault */
    const char *format;
    enum framing framing;
    bool mixes_framings, has_foreign_prefix, has_ciphertext;
    struct survey_finding finding[SURVEY_CODES];
    uint64_t detail_digest[SURVEY_CODES][SURVEY_DETAILS_MAX];

    struct writer *latest; /* of the subject TOPIC-value; NULL: none is known */
    int32_t latest_version;
    bool follows_subject; /* the values name no schema, and the subject describes them */
    bool lacks_subject;   /* the registry says that there is none */
    const char *subject;  /* of the values or the keys, whichever are being examined */
    struct map by_id;     /* what the registry has said for that subject: struct source_schema */
    struct writer writer[SURVEY_WRITERS_MAX];
    size_t writers_n, misses_n;
    struct written_type type[SURVEY_WRITERS_MAX]; /* of the valid values */
    size_t types_n;
    bool has_framed_keys;
    struct writer *key; /* the one schema of all valid keys, if a draft can state it */
    enum framing key_framing;
    struct bytes inferred; /* a JSON Schema of the valid values, if they are plain JSON */
    struct arena arena;
};

/* ---- analysis.c ---- */
/* Counts one occurrence. `r` may be NULL, and counts once however often it is given. */
void analysis_count(struct analysis *x, enum survey_code code, const struct survey_record *r);
/* The text must not come from a record. */
void analysis_detail(struct analysis *x, enum survey_code code, const char *text);
/* Counts the record, and sets its state if the code is a fault. No value of a framework has one. */
void analysis_mark(struct analysis *x, size_t i, enum survey_code code);
/* Says that the record was not checked, unless it has a fault or another reason. */
void analysis_skip(struct analysis *x, size_t i, enum survey_reason reason);
/* Sets the positions of a finding, and the time at which it began. */
void analysis_locate(struct analysis *x, enum survey_code code);
struct slice analysis_setting(const struct analysis *x, const char *name); /* SLICE_NULL: unknown */
bool analysis_is_email(struct analysis *x, struct slice json_string);
void analysis_note_email(struct analysis *x, const struct survey_record *r, const char *place);
/* Copies text into the survey, with "?" for control characters and malformed UTF-8. */
const char *survey_keep_text(struct survey *s, struct slice text);

/* ---- writers.c ---- */
/* Call before the lookups for values, and before those for keys. `part` is "value" or "key". */
void writers_begin(struct analysis *x, const char *part);
void writers_find_latest(struct analysis *x);
struct writer *writers_find(struct analysis *x, const struct frame_name *name); /* NULL: too many */
struct writer *writers_find_version(struct analysis *x, int32_t version);       /* likewise */
/* Marks the record, and says where and how it violates the schema, without anything that comes from
 * the record. Without a problem, it is malformed. */
void writer_mark_invalid(struct analysis *x, size_t i, enum survey_code code,
                         const struct written_type *of, const struct schema_problem *problem);
/* Appends the pointer, with an asterisk for each step that the schema does not declare. */
void writer_put_pointer(const struct written_type *of, struct slice pointer, struct bytes *out);
void writer_guid_text(const struct frame_name *name, char out[SURVEY_GUID_SIZE]);
void writers_free(struct analysis *x);

/* ---- metadata.c: everything but the values ---- */
enum topic_use metadata_use(const struct analysis *x);
void metadata_examine(struct analysis *x); /* after the values, as it counts their addresses too */

/* ---- framed.c ---- */
bool framed_examine_values(struct analysis *x); /* false: the values name no schemas */
void framed_examine_keys(struct analysis *x);

/* ---- foreign.c ---- */
struct foreign_frame {
    bool is_framed;
    enum survey_reason reason;
    size_t prefix_bytes; /* 0: a header names the schema */
};
struct foreign_frame foreign_frame_of(const struct survey_record *r);
/* Apicurio's Protobuf serializer writes the message's name where Confluent's writes its index. */
bool foreign_take_message_name(struct slice *payload, struct slice *name);
/* The index of the top-level message with this name, or SLICE_NULL. */
struct slice foreign_message_index(const struct schema *s, struct slice name, struct arena *a);
bool foreign_seems_encrypted(struct slice payload); /* or compressed */

/* ---- syntax.c ---- */
bool syntax_begins_like_json(struct slice text); /* with the name of an object's member */
/* Why the text is not JSON, as a constant string. `doc` has failed to parse it. */
const char *syntax_fault(const struct json_doc *doc, struct slice text);
struct slice syntax_skip_space(struct slice text);

/* ---- plain.c ---- */
void plain_examine_values(struct analysis *x);

/* ---- subject.c ---- */
void subject_examine_values(struct analysis *x);
bool subject_declares(struct analysis *x, const char *pointer); /* in its latest version */

/* ---- comparison.c ---- */
void comparison_run(struct analysis *x); /* of x->json; it also sets x->inferred */

/* ---- contract_schema.c ---- */
struct contract_choice {
    enum schema_format format;
    struct slice text; /* in the analysis's arena */
    bool lists_types;
    enum schema_level level; /* of a registered schema */
    const char *comment;     /* lines of YAML for the draft's reader */
};
/* Chooses a schema that accepts all valid records, and sets the versions that it needs. */
struct contract_choice contract_choose_schema(struct analysis *x, struct survey_result *result);

/* ---- contract.c ---- */
#define SURVEY_TEAM "survey"
void contract_draft(struct analysis *x, struct survey_result *result);

/* ---- report.c ---- */
struct survey_totals {
    size_t topics_n[SURVEY_CODES], count[SURVEY_CODES];
    size_t faulty_n, read_n;                                      /* topics */
    size_t sampled_n, valid_n, invalid_n, unusual_n, unchecked_n; /* records */
    const char *unchecked[SURVEY_REASONS];                        /* sentences */
    size_t reasons_n;
    const char *verdict, *note; /* sentences; the note may be NULL */
    const char **unseen;        /* sentences */
    size_t unseen_n;
    struct arena arena;
};
/* Also sorts the results, the worst first. Free the arena afterwards. */
struct survey_totals report_total(struct survey *s);
enum survey_level report_level(const struct survey_result *r);
/* "1,234", and "1,234 records". */
const char *report_number(struct arena *a, size_t n);
const char *report_count(struct arena *a, size_t n, const char *unit);
void report_put_details(const struct survey_finding *f, struct bytes *out);
void report_put_beginning(const struct survey_finding *f, struct bytes *out); /* or nothing */
void report_put_positions(const struct survey_finding *f, size_t most, struct bytes *out);

#endif
