/* What `writ survey` makes of the records that it has sampled from another cluster: findings,
 * drafts of contracts, and reports. No output has a value or a key of a record.
 *
 * Add the topics one at a time and in any order, and then ask for the outputs. All input is
 * borrowed for the call only. A survey is used by one thread at a time. */
#ifndef SURVEY_SURVEY_H
#define SURVEY_SURVEY_H

#include "base/bytes.h"
#include "schema/compatible.h"
#include "schema/schema.h"

/* ---- The source's schema registry ---- */

enum survey_lookup {
    SURVEY_SCHEMA_FOUND,
    SURVEY_SCHEMA_UNKNOWN,  /* the registry says that it has no such schema or subject */
    SURVEY_SCHEMA_NOT_SEEN, /* it could not be asked, or did not allow the request */
};

/* It must stay valid until the next call of a callback. */
struct survey_schema {
    int32_t id; /* 0 if the registry's response has none */
    enum schema_format format;
    struct slice text;
    const struct schema_reference *refs; /* also those that the references refer to */
    size_t refs_n;
    int32_t version;   /* in its subject; 0 if the response has none */
    bool is_encrypted; /* a rule makes serializers encrypt the payload, or some of its fields */
};

/* Without a registry, all callbacks are NULL. The survey caches the results, and limits the
 * number of requests for a topic. */
struct survey_registry {
    /* Each context of a registry has its own IDs. The registry finds the context by `subject`. */
    enum survey_lookup (*by_id)(void *arg, int32_t id, const char *subject,
                                struct survey_schema *out);
    /* For schemas that a header names. `guid` is a UUID as text: GET /schemas/guids/{guid}. */
    enum survey_lookup (*by_guid)(void *arg, const char *guid, struct survey_schema *out);
    enum survey_lookup (*latest)(void *arg, const char *subject, struct survey_schema *out);
    enum survey_lookup (*by_version)(void *arg, const char *subject, int32_t version,
                                     struct survey_schema *out);
    /* The subject's own compatibility level or, if `subject` is NULL, that of the registry. */
    enum survey_lookup (*level)(void *arg, const char *subject, enum schema_level *out);
    void *arg;
};

/* ---- Input ---- */

struct survey_source {
    const char *cluster; /* its address, for the heading of the page */
    int32_t brokers_n;
    int64_t sample_n; /* the most records that were asked of a topic */
    int64_t now_ms;
    struct survey_registry registry;
};

struct survey_header {
    struct slice name, value;
};

/* A committed record, and no control record. A null key, value or header value has p == NULL; an
 * empty one has not. */
struct survey_record {
    int32_t partition;
    int64_t offset;
    int64_t timestamp_ms; /* -1: none */
    bool is_append_time;
    struct slice key, value;
    const struct survey_header *header;
    size_t headers_n;
};

/* As DescribeConfigs gives it, whether it is the topic's own or a default. */
struct survey_setting {
    struct slice name, value;
};

enum survey_access {
    SURVEY_READ,
    SURVEY_DENIED, /* the login may not read the topic */
    SURVEY_FAILED,
};

struct survey_topic {
    const char *name;
    /* Unless it is SURVEY_READ, there may still be settings, and records of some partitions. */
    enum survey_access access;
    const char *failure;          /* with SURVEY_FAILED: a clause that says why */
    int32_t partitions, replicas; /* 0: unknown. `replicas` is the least of any partition. */
    bool has_settings;            /* false: the login may not read them, or the request failed */
    const struct survey_setting *setting;
    size_t settings_n;
    const struct survey_record *record; /* in any order */
    size_t records_n;
    bool has_open_transaction; /* the records from its first one on cannot be read yet */
    int64_t now_ms;            /* when the last record had been read */
};

/* ---- Results ---- */

/* For a line of progress. */
struct survey_outcome {
    const char *format; /* a constant string */
    size_t sampled_n, invalid_n, unchecked_n, faults_n;
};

struct survey; /* opaque */

struct survey *survey_new(const struct survey_source *source);
void survey_delete(struct survey *s);
/* Examines a topic, and keeps its findings and its draft, but no record. */
struct survey_outcome survey_add(struct survey *s, const struct survey_topic *topic);
/* Records something that the survey as a whole could not see, such as a selected topic that the
 * cluster does not list. `sentence` appears in the summary and in the page. */
void survey_add_unseen(struct survey *s, const char *sentence);

/* Each appends to *out, with the worst topic first, and ends with a line break. */
void survey_write_summary(struct survey *s, struct bytes *out);
void survey_write_json(struct survey *s, struct bytes *out);
void survey_write_page(struct survey *s, struct bytes *out); /* report.html */

/* Among the drafts: the versions that their records name, as a JSON array of registrations with
 * `subject`, `id` and perhaps `guid`. Those of a subject are in order. `writ dev` imports them. */
#define SURVEY_SCHEMAS_FILE "source-schemas.json"

/* Calls `put` for each file of the directory `contracts`. `name` has no directory, and is safe as
 * the name of a file. Stops and returns false as soon as `put` does. */
bool survey_write_contracts(struct survey *s,
                            bool (*put)(void *arg, const char *name, struct slice text), void *arg);

#endif
