/* Every table of the catalogue, with what a backup does with it. The build fails if a table of
 * rows.h is not listed here. Internal to the module.
 *
 *   UNIT(table, restore)       every row is saved with all its cells, as a unit; the function adds
 *                              one to a cluster (restoring.h). Units are restored in this order
 *   PART(table, owner, query)  saved within the unit that owns the row; ?1 is the owner's key
 *   REGISTRY(table)            saved by subject_export.c, restored by decide_import.c
 *   LEFT_OUT(table, reason)
 *
 * A unit is {"table": name, "row": [cells], part table: [[cells], ...], ...}, with blobs in
 * base64url. That of a topic also has "partitions" and "replicas".
 *
 * Erasures are saved beside the units, as an array "erasures" of lists (erasure_list.h). Each is
 * restored after the topics, as the only unit of a request: {"erasures": list}. */
#ifndef CATALOGUE_SAVED_H
#define CATALOGUE_SAVED_H

#include "base/json.h"
#include "catalogue/rows.h"

#define SAVED_TABLES(UNIT, PART, REGISTRY, LEFT_OUT)                                               \
    UNIT(TABLE_META, restore_meta) /* row by row, as meta.h says */                                \
    UNIT(TABLE_TEAM, restore_document)                                                             \
    UNIT(TABLE_POLICY, restore_document)                                                           \
    UNIT(TABLE_PRODUCER, restore_document)                                                         \
    PART(TABLE_KEY, TABLE_PRODUCER, "SELECT * FROM producer_key WHERE producer=?1 AND state<2")    \
    UNIT(TABLE_KEY, restore_retired_key) /* of a deleted producer */                               \
    UNIT(TABLE_DOCUMENT, restore_document)                                                         \
    UNIT(TABLE_CREDENTIAL, restore_credential)                                                     \
    UNIT(TABLE_ACCESS_TOKEN, restore_token)                                                        \
    UNIT(TABLE_CHANGE, restore_change)                                                             \
    UNIT(TABLE_DELETED, restore_tombstone)                                                         \
    UNIT(TABLE_TEXT, restore_text) /* sent with each topic that names it */                        \
    UNIT(TABLE_TOPIC, restore_topic)                                                               \
    /* Without the rows of state. The saved records begin where a cut left them, and leader epochs \
     * mean nothing in another cluster. The unit has "origin" and "reused_from" instead. */        \
    PART(TABLE_CONFIG, TABLE_TOPIC,                                                                \
         "SELECT * FROM config WHERE topic=?1 AND name NOT IN ('~cut', '~origin') "                \
         "AND name NOT GLOB '~*/*'")                                                               \
    PART(TABLE_HISTORY, TABLE_TOPIC, "SELECT * FROM topic_history WHERE topic=?1")                 \
    REGISTRY(TABLE_SUBJECT)                                                                        \
    REGISTRY(TABLE_VERSION)                                                                        \
    REGISTRY(TABLE_SCHEMA)                                                                         \
    REGISTRY(TABLE_PROPOSAL)                                                                       \
    LEFT_OUT(TABLE_SCHEMA_ID, "an index, rebuilt from the schemas of the registry")                \
    LEFT_OUT(TABLE_CLAIM, "an index, rebuilt from the names of the topics")                        \
    LEFT_OUT(TABLE_PARTITION, "placement on the old nodes; the counts are saved with the topic")   \
    LEFT_OUT(TABLE_NODE, "the new cluster has its own nodes")                                      \
    LEFT_OUT(TABLE_TOKEN, "secrets for joining the old cluster")                                   \
    LEFT_OUT(TABLE_IDEMPOTENCY, "responses that name versions of the old catalogue")

/* The table that a unit names, or NULL. */
const struct table *saved_table_of(const struct json_doc *d, uint32_t unit);
/* Reads an array of cells; blobs and escaped texts go into the arena. False: it is malformed. */
bool saved_row_read(const struct json_doc *d, uint32_t cells, enum table_id id, struct arena *a,
                    struct row *out);
void saved_row_write(struct json_writer *w, const struct row *r);
/* Opens the object of a unit and writes its row; the caller adds parts and closes it. */
void saved_unit_begin(struct json_writer *w, const struct row *r);

#endif
