/* Reads the records of stored batches, and their IDs at one place. It is working memory, for one
 * thread at a time. */
#ifndef REPLIES_READER_H
#define REPLIES_READER_H

#include "events/chunk.h"
#include "events/record_ids.h"

/* Zero-initialize it. */
struct id_reader {
    struct record_ids *ids;
    struct slice place;
    struct chunk_scratch scratch;
};

/* `place` is an item as in a contract's `index`. All are borrowed until the next selection. */
void id_reader_select(struct id_reader *r, const struct view *v, const struct view_topic *t,
                      struct slice place);
/* A failure is reported by wire_record_next. */
void id_reader_open(struct id_reader *r, const struct wire_batch *b, struct wire_record_iter *it);
/* As record_ids_read_stored. Test each result with one of the next two functions. */
size_t id_reader_read(struct id_reader *r, int32_t partition, const struct wire_batch *b,
                      const struct wire_record *record, const struct record_id **out);
/* Could the last record's key or value that has the place not be decoded? */
bool id_reader_has_failed(const struct id_reader *r);

/* A reply answers each spelling and each possible reading of its IDs. */
static inline bool id_is_at_place(const struct id_reader *r, const struct record_id *id)
{
    return record_id_is_from(id, r->place);
}

/* A request needs a reply only for the usual spelling of each ID that it certainly has. */
static inline bool id_needs_reply(const struct id_reader *r, const struct record_id *id)
{
    return id_is_at_place(r, id) && !id->is_respelled && !id->is_doubtful;
}

void id_reader_free(struct id_reader *r); /* leaves it as new */

#endif
