/* A complete search for the records of persons or at offsets, as the API sends it to every node,
 * and the nodes' reports (docs/internals/erasure.md). It never contains a person's ID.
 * All arrays are on the heap and owned by their structure, which begins zeroed. */
#ifndef CATALOGUE_RECORD_SEARCH_H
#define CATALOGUE_RECORD_SEARCH_H

#include "catalogue/erasure/erasures.h"
#include "catalogue/erasure/search_digests.h"
#include "catalogue/pack.h"
#include "policy/masks/erasure_digest.h"
#include "policy/masks/subjects.h"

enum {
    SEARCH_KEY_BYTES = 16,
    SEARCH_REPORT_RANGES_MAX = 100000, /* of one node; further records are only counted */
    SEARCH_CONTENTS_MAX = 200000,
    SEARCH_UNREADABLE_SHOWN = 10,     /* ranges of one partition */
    SEARCH_TEXTS_MAX_BYTES = 2 << 20, /* of one node, unless a single record is larger */
};

struct search_ranges {
    struct erased_range *item;
    size_t n, cap;
};
/* Joins the range to the last one if it continues that. */
void search_ranges_add(struct search_ranges *r, struct erased_range range);
/* Sorts by offset, and joins the ranges of one epoch that touch or overlap. */
void search_ranges_sort(struct search_ranges *r);
int64_t search_ranges_count(const struct search_ranges *r); /* of offsets */
/* For sorted ranges that do not overlap: is any offset from first to last in them? */
bool search_ranges_overlap(const struct search_ranges *r, int64_t first, int64_t last);
void search_ranges_print(const struct search_ranges *r, struct bytes *out); /* "17,40-42" */
void search_ranges_free(struct search_ranges *r);

/* From the best to the worst. */
enum search_coverage {
    SEARCH_COVERED,
    SEARCH_DAMAGED,
    SEARCH_TIER_FAILED,
    SEARCH_TIER_ELSEWHERE, /* only the leader searches the tier */
    SEARCH_UNAVAILABLE,
    SEARCH_COVERAGES
};

struct search_text {
    int64_t offset;
    struct bytes json;
};

/* What one replica has, or all of them together. */
struct search_finding {
    enum search_coverage coverage;
    struct erasure_start start; /* only the leader reports it */
    int64_t end;                /* of the log */
    struct search_ranges ranges;
    struct search_digests digests; /* of the records in some of those ranges */
    int64_t more_records;          /* above those ranges */
    int64_t tombstones_end;        /* after the last tombstone that was found, or 0 */
    bool has_unread_tombstones;    /* a group is before that; known only after merging */
    struct search_ranges unreadable;
    int64_t unreadable_records; /* whose subject is unknown; `unreadable` has the first of them */
    uint64_t *content;          /* hashes of the records' keys and values */
    size_t contents_n, contents_cap;
    struct search_text *text; /* sorted */
    size_t texts_n, texts_cap;
};
void search_finding_add_content(struct search_finding *f, uint64_t content);
/* Sorts the ranges, the contents and the texts, and removes duplicates. */
void search_finding_sort(struct search_finding *f);
bool search_finding_has_content(const struct search_finding *f, uint64_t content); /* when sorted */
/* Keeps at most *room ranges, the lowest, and counts them off it. */
void search_finding_limit(struct search_finding *f, size_t *room);
int64_t search_finding_records(const struct search_finding *f);
void search_finding_free(struct search_finding *f);

/* One request for people or by offsets. A last search takes the digests and the kind from its
 * erasure. */
struct search_query {
    bool has_digest;
    uint8_t salt[ERASURE_SALT_BYTES], digest[ERASURE_DIGEST_BYTES];
    int64_t erasure;           /* in a last search, its ID; otherwise 0 */
    int64_t sequence;          /* and its sequence then, if a search that finds nothing ends it */
    struct bytes more_digests; /* these three as in view_erasure; the search takes it over */
    int64_t people;
    char kind[SUBJECT_KIND_MAX_BYTES + 1];
    int64_t people_not_found; /* set after the first search */
};

/* These numbers are sent. */
enum search_want {
    SEARCH_SUBJECT = 1,     /* the person's records at the offsets [from, below) */
    SEARCH_OFFSETS = 2,     /* the records in `asked` */
    SEARCH_KEYS = 4,        /* in a compacted topic, also earlier records with their keys */
    SEARCH_COPIES = 8,      /* copies of what the query has found, or of its erasure's records */
    SEARCH_UNREADABLE = 16, /* which records may be the person's, as they cannot be decoded */
    SEARCH_CONTENTS = 32,
    SEARCH_TEXTS = 64, /* the records as JSON instead of their ranges */
};

/* What one query wants of one partition. Without any search_want, only the log's end is found. */
struct search_place {
    uint32_t query;
    struct topic_id topic;
    int32_t partition;
    unsigned wants;
    int64_t from, below;
    struct search_ranges asked; /* sorted */
    struct search_finding found;
};

struct record_search {
    uint8_t key[SEARCH_KEY_BYTES]; /* random; a node runs equal searches only once */
    int64_t sequence;              /* a node waits until its view has this step of an erasure */
    struct search_query *query;
    size_t queries_n, queries_cap;
    struct search_place *place; /* those of one partition are adjacent */
    size_t places_n, places_cap;
};
void record_search_add_query(struct record_search *s, const struct search_query *q);
/* The result is valid until the next call. It covers all offsets, and has found nothing yet. */
struct search_place *record_search_add_place(struct record_search *s, uint32_t query,
                                             const struct topic_id *topic, int32_t partition);
void record_search_free(struct record_search *s);
/* Must groups have read the tombstones that are found there? Only in the first search of an erasure
 * with a kind, which release 0.4.0 does not have. */
bool record_search_checks_readers(const struct record_search *s, const struct search_place *p);

/* Where a search for texts ended early: this offset and all later places are missing. */
struct search_stop {
    size_t place; /* SIZE_MAX: it did not */
    int64_t offset;
};

struct search_report {
    bool is_finished; /* otherwise it has only the progress */
    int64_t done, total;
    struct search_stop stop;
    struct search_reported {
        size_t place;
        struct search_finding found;
    } * item; /* for the node's replicas, in the order of the places */
    size_t n, cap;
    struct bytes people; /* of a request with a list (search_people.h) */
    struct search_reader {
        size_t place;
        int64_t offset; /* of the slowest group whose commits this node has */
    } * reader;
    size_t readers_n, readers_cap;
};
void search_report_free(struct search_report *r);

/* Decoding is safe on any bytes, and sets u->failed; free the result anyway. */
void record_search_encode(const struct record_search *s, struct bytes *out);
void record_search_decode(struct unpack *u, struct record_search *out);
void search_report_encode(const struct search_report *r, struct bytes *out);
void search_report_decode(struct unpack *u, size_t places_n, struct search_report *out);

#endif
