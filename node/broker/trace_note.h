/* What a trace needs to know and no log holds (EFFECT_TRACE_NOTE). The ledger keeps it, and reads
 * the records' IDs away from the data thread. */
#ifndef BROKER_TRACE_NOTE_H
#define BROKER_TRACE_NOTE_H

#include "catalogue/view.h"

struct buf;

/* Begins the detail of a record whose neighbour was invalid. Its index follows and, unless the
 * topic is masked, a colon and the message for the sender. */
#define NOTE_NEIGHBOUR_PREFIX "its batch was rejected because of the record at index"

enum trace_note_kind {
    NOTE_REJECTED,   /* records of `batch` were rejected */
    NOTE_DUPLICATES, /* records of `batch` were acknowledged, and left out */
    NOTE_UNREAD,     /* a write was rejected before its records were read; only the time, and the
                      * topic if it is known, are set */
    NOTE_ATTEMPT,    /* an attempt at records of a queue has failed */
};

/* These numbers are stored in the ledger. */
enum trace_outcome { TRACE_OUTCOME_RELEASED, TRACE_OUTCOME_REJECTED, TRACE_OUTCOME_LOCK_EXPIRED };

struct noted_record {
    int32_t index;        /* in the batch */
    int64_t first_offset; /* of a duplicate's first copy in this partition; -1: not known */
};

/* Why a record was rejected, in words that have no personal data. */
struct noted_verdict {
    int32_t index; /* -1: all records of the batch */
    char code[64], path[256], detail[256];
};

struct trace_note {
    enum trace_note_kind kind;
    int64_t time_ms;
    const struct view *view; /* an owned reference, or NULL if there is no topic */
    const struct view_topic *topic;
    int32_t partition;
    struct slice principal, client_id, detail;

    struct slice batch;                /* as it arrived, possibly malformed */
    struct buf *buf;                   /* holds `batch`; the effect has a reference */
    const struct noted_record *record; /* ascending; none: all records of the batch */
    size_t records_n;
    uint32_t entries_n; /* the rejections directly before this note describe so many of them */
    bool is_json;       /* keys and values may be as an HTTP sender gave them */
    /* Only if the topic has replies, all of whose rejections the ledger keeps. */
    const struct noted_verdict *verdict;
    size_t verdicts_n;
    bool is_only_for_replies; /* the rejections before this note have all that a trace needs */

    struct slice group;
    int64_t first, last; /* offsets */
    enum trace_outcome outcome;
};

struct broker;
/* Emits a copy of the note, with the time and the view. Its arrays must be in the effects' arena.
 */
void broker_trace_note(struct broker *b, struct trace_note note);

#endif
