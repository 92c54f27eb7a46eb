/* The steps of send_prepare. Functions that return bool return false after send_reject. */
#ifndef EVENTS_SEND_PARSE_H
#define EVENTS_SEND_PARSE_H

#include "base/json.h"
#include "base/map.h"
#include "events/send/broken_text.h"
#include "events/send/request.h"

struct send_parser {
    struct send_request *request;
    const struct send_input *in;
    struct arena *arena; /* the request's */
    struct slice body;   /* decompressed */
    struct json_doc doc;
    struct broken_text broken;   /* of the last text that held records */
    bool had_broken;             /* of any such text */
    struct send_record defaults; /* from the query */
    struct slice schema_text[2]; /* of a REST Proxy v2 request, for values [0] and keys [1] */
    bool partitions_by_key;      /* the partition numbers of an envelope are ignored */
    bool splits;                 /* the elements of an array are records */
    struct slice fingerprint;    /* stands for the body in a repeated request; or SLICE_NULL */
    struct map sources;          /* topic that a record names -> bool, is_from_other_layout */
};

/* ---- record.c ---- */

struct slice send_field(const struct send_parser *p, const char *lower_name); /* or SLICE_NULL */
struct slice send_query(const struct send_parser *p, const char *name);       /* or SLICE_NULL */
bool send_is_json_type(struct slice media_type); /* it may have parameters */

/* Returns a new record, which is valid until the next call, or NULL if there are too many. */
struct send_record *send_add_record(struct send_parser *p);
/* Fails one record with status 422, unless it has already failed. */
void send_fail(struct send_parser *p, struct send_record *r, const char *code, struct slice path,
               const char *format, ...) __attribute__((format(printf, 5, 6)));
/* The same for a member of the record's object that is not `what` it must be. */
void send_fail_member(struct send_parser *p, struct send_record *r, const char *member,
                      const char *what);
/* For a body that is read as JSON. Windows programs begin a file with one, and RFC 8259 allows a
 * parser to ignore it. */
void send_add_header(struct send_parser *p, struct send_record *r, struct slice name,
                     struct slice value);
struct wire_record_header *send_find_header(const struct send_record *r, struct slice name);

/* Parses text into p->doc. Returns NULL, or the reason why it is not JSON. */
const char *send_parse_json(struct send_parser *p, struct slice text);
/* The same for a text that holds records. If it has broken strings, p->doc is of p->broken.masked.
 */
const char *send_parse_records(struct send_parser *p, struct slice text);
bool send_parse_body(struct send_parser *p); /* the same for the whole body */
/* Returns SLICE_NULL if the text is not base64. The result is in the arena. */
struct slice send_base64(struct send_parser *p, struct slice text);
/* Reads the member `name` of an object as base64. Null or missing gives SLICE_NULL. */
struct slice send_member_base64(struct send_parser *p, struct send_record *r, uint32_t object,
                                const char *name);
/* These leave the record unchanged if the member is null or missing. */
void send_member_partition(struct send_parser *p, struct send_record *r, uint32_t object,
                           const char *name);
void send_member_time(struct send_parser *p, struct send_record *r, uint32_t object,
                      const char *name);

/* Fills in a record from an object of p->doc. */
typedef void send_record_reader(struct send_parser *p, struct send_record *r, uint32_t object);
bool send_read_record(struct send_parser *p, uint32_t node, send_record_reader *read);
bool send_read_records(struct send_parser *p, uint32_t array, send_record_reader *read);
/* Parses one record's text, which fails alone if it is not JSON. */
bool send_read_text(struct send_parser *p, struct slice text, send_record_reader *read);

/* ---- The forms of a body ---- */

bool send_add_value(struct send_parser *p, struct slice value, enum send_form form);
bool send_parse_value(struct send_parser *p, struct slice json);
bool send_parse_lines(struct send_parser *p, bool envelope);
void send_envelope_record(struct send_parser *p, struct send_record *r, uint32_t object);
bool send_parse_envelope(struct send_parser *p);
bool send_is_cloudevent(const struct send_parser *p);
bool send_parse_cloudevents(struct send_parser *p);
bool send_parse_proxy_v2(struct send_parser *p);
bool send_parse_proxy_v3(struct send_parser *p);

/* ---- Completing the records ---- */

/* Converts keys and values to what the contract stores. */
bool send_convert(struct send_parser *p);
/* Adds the headers that come from the HTTP request. */
bool send_carry_headers(struct send_parser *p);

#endif
