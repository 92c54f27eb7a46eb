/* Which topics a Producer, Grant or Webhook declares that it uses. */
#ifndef CATALOGUE_TOPIC_USES_H
#define CATALOGUE_TOPIC_USES_H

#include "base/json.h"
#include "catalogue/access/viewer.h"

struct topic_use {
    struct slice pattern; /* a topic's name, or a prefix followed by '*'; borrowed */
    bool writes, reads;
};

/* Iterates over the uses of a document of any kind; *at starts at 0. Grants that deny, and those
 * whose role is for managing topics, have none. */
bool topic_use_next(const struct document *d, size_t *at, struct topic_use *out);
/* All uses of one topic, combined; false if there is none. The pattern is a prefix only if the
 * document does not name the topic. */
bool topic_use_find(const struct document *d, struct slice topic, struct topic_use *out);
bool topic_use_is_by_prefix(const struct topic_use *use);

/* "the Producer billing of the team payments reads it", in the arena. */
const char *topic_use_text(const struct document *d, const struct topic_use *use, struct arena *a);
/* Writes an object with "kind", "name", "team", "writes", "reads" and "prefix". */
void topic_use_put(struct json_writer *w, const struct document *d, const struct topic_use *use);
/* May the viewer know that the document uses a topic that the viewer sees? */
bool viewer_sees_user(struct viewer *s, const struct document *d);

#endif
