/* Turns the body of a request that sends records into Kafka records, and their outcomes into a
 * response (docs/reference/events.md). batcher.h stores the records in between. */
#ifndef EVENTS_SEND_REQUEST_H
#define EVENTS_SEND_REQUEST_H

#include "base/arena.h"
#include "catalogue/view.h"
#include "policy/access/caller.h"
#include "wire/batch.h"
#include "wire/outcome.h"

enum {
    SEND_BODY_MAX_BYTES = 8 << 20, /* also after decompression */
    SEND_RECORDS_MAX = 10000,
    SEND_RECORDS_MAX_BYTES = 32 << 20, /* of a request, after conversion and with all headers */
    SEND_HEADERS_MAX = 256,            /* of a record */
    /* Of JSON: the deepest value that is shown (values_limits), in a record in the list of a page.
     * A contract's format may allow less. */
    SEND_DEPTH_MAX = 1024 + 3,
    SEND_JSON_VALUES_MAX = 2000000,
    SEND_IDEMPOTENCY_KEY_MAX_BYTES = 255,
};

#define SEND_ENVELOPE_TYPE "application/vnd.writ.records+json"

enum send_dialect { SEND_NATIVE, SEND_PROXY_V2, SEND_PROXY_V3 };

/* Everything is borrowed until send_request_free. */
struct send_input {
    enum send_dialect dialect;
    const struct view *view;
    const struct view_topic *topic;
    const struct caller *caller;
    struct slice principal;
    struct slice media_type; /* lower case, without parameters */
    struct slice body;
    const struct wire_record_header *field; /* of the HTTP request; names are in lower case */
    size_t fields_n;
    const struct wire_record_header *query; /* percent-decoded */
    size_t query_n;
    int64_t time_ms;
    uint32_t spread; /* selects the partition of records without a key */
};

struct send_problem {
    int status; /* of HTTP */
    struct slice code, detail;
    struct slice path, rule; /* the location in the record and in the contract; may be empty */
};

/* The broker's message for a whole batch begins with its code. */
static inline bool send_detail_has_code(struct slice detail, struct slice code)
{
    return detail.n > code.n && slice_starts(detail, code) && detail.p[code.n] == ':';
}

/* How a key or value was given. */
enum send_form {
    FORM_BYTES,
    FORM_JSON,   /* JSON text: converted if there is a schema, else stored as it is */
    FORM_MEMBER, /* the same, but without a schema a string stands for its text */
    FORM_READ,   /* like FORM_MEMBER, from a record that was read: Avro's own JSON comes first */
    FORM_TEXT,   /* a key in a URL: with a schema it is JSON or else a string */
    FORM_SCHEMA, /* JSON text that requires a schema */
};

struct send_data {
    struct slice bytes;  /* p == NULL: null */
    struct slice source; /* the JSON, if it was converted to other bytes */
    struct slice shown;  /* the JSON that a key which was read has beside these bytes */
    enum send_form form;
    int32_t schema_id;        /* the sender's schema in the registry, for FORM_SCHEMA; 0: none */
    int32_t version_id;       /* or the ID of the version that it names; 0: none */
    struct slice schema_text; /* or its text; empty: none */
    const char *type;         /* the REST Proxy's name for the form, or NULL */
};

enum send_state {
    SEND_WAITING,
    SEND_UNCONVERTED, /* rejected, and waiting to be entered in the ledger */
    SEND_STORED,      /* with a problem: it is invalid, and the mode is shadow */
    SEND_DUPLICATE,
    SEND_QUARANTINED,
    SEND_FAILED,
    SEND_IN_DOUBT, /* failed, but it may be stored */
};

struct send_record {
    struct send_data key, value;
    struct wire_record_header *header;
    size_t headers_n;
    int64_t time_ms;
    int32_t partition;      /* -1: not chosen, or not known */
    bool is_numbered;       /* its `once` ID was made from its position */
    uint32_t once_checksum; /* if a repeat of such a record is compared; otherwise 0 */
    size_t size_bytes; /* an upper bound of its size in a batch; 0: it failed, and is incomplete */

    enum send_state state;
    int64_t offset; /* -1: none */
    const struct send_problem *problem;

    struct send_request *request;
    struct send_record *next; /* in a queue */
    bool deferred;            /* until another record with its ID is stored */
};

/* Zero-initialize. It must not move after send_prepare. */
struct send_request {
    struct arena arena;
    struct bytes inflated;
    struct send_record *record; /* owned */
    size_t records_n, records_cap;
    struct send_problem problem; /* status other than 0: the whole request is rejected */
    int32_t schema_id[2];        /* that frames the values [0] and the keys [1]; 0: none */
    bool has_whole_array;        /* a value is a JSON array, and split=true would have divided it */

    bool has_idempotency_key;
    uint8_t idempotency[WIRE_IDEMPOTENCY_BYTES]; /* the ID of the request, and its checksum */
    bool replayed;                               /* some outcome is that of an earlier request */
    const struct send_problem *key_reused;       /* set once a broker has found that */

    size_t open_n;                  /* records without a final outcome */
    struct send_request *next_done; /* in the list of completed requests */
};

/* Parses, converts and partitions the records. Afterwards either r->problem is set, or r->open_n
 * records are SEND_WAITING or SEND_UNCONVERTED. It may compile a schema, and may run on any
 * thread. */
void send_prepare(struct send_request *r, const struct send_input *in);
/* Whether the request may name schemas in the registry, which send_prepare then compiles. */
bool send_may_name_schema(const struct send_input *in);
/* Appends a batch of one record that send_prepare has rejected, and the reason. */
void send_describe_failed(const struct send_record *r, struct bytes *batch, struct bytes *reason);
void send_request_free(struct send_request *r);

/* Rejects the whole request, and returns false. */
bool send_reject(struct send_request *r, int status, const char *code, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* The problem of an idempotency key that was used for a different request. */
struct send_problem send_key_reused(void);

struct send_response {
    int status;
    const char *content_type;
    struct bytes body; /* owned */
};

/* For a request that is rejected, or has no open records. The topic may be NULL if it is rejected.
 */
void send_respond(const struct send_request *r, const struct send_input *in,
                  struct send_response *out);

#endif
