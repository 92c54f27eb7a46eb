/* An archive in memory; shared by the files archive*.c. */
#ifndef CATALOGUE_ARCHIVE_UNITS_H
#define CATALOGUE_ARCHIVE_UNITS_H

#include "catalogue/restore/archive.h"
#include "catalogue/restore/saved.h"

struct unit {
    enum table_id table;
    const struct json_doc *doc;
    uint32_t node;
    struct slice name;   /* first cell, NUL-terminated; the kind for a Grant or Quota */
    size_t position;     /* in the order in which units were added */
    struct slice team;   /* of a topic */
    struct slice parent; /* of a quarantine or retry topic */
    bool has_contract, from_definition, replaced, hold;
    int32_t at_least;             /* minimum number of partitions */
    struct slice ends;            /* of a topic: a JSON array of the saved end offsets, or empty */
    struct slice histories;       /* of a topic: see archive_set_histories */
    struct slice mask;            /* of a topic: a summary (mask_summary.h), or empty */
    const struct unit *masked_by; /* of a derived topic with a summary: its parent, or NULL */
    bool selected;
    size_t piece; /* for a text: the last piece that included it */
};

struct archive {
    struct arena arena;    /* owns texts, units and the structs of documents */
    struct json_doc **doc; /* the first is the catalogue */
    size_t docs_n, docs_cap;
    struct unit **unit;
    size_t units_n, units_cap;
    struct map by_name[TABLE_ID_END]; /* of meta, team, text and topic: name -> struct unit */
    bool converted;
    int64_t time_ms;
    struct map plain; /* if converted: name -> its node in "ungoverned_topics" */
    /* The sequence of requests: */
    bool everything;     /* everything is selected */
    struct map subjects; /* otherwise, the set of selected subjects */
    struct map omitted;  /* schema ID or GUID -> name of an omitted subject without a topic */
    size_t member;       /* current member of the registry */
    uint32_t next_node;  /* position within that member; 0: its start */
    size_t next_unit, pieces;
    uint32_t next_erasures; /* a node of the catalogue, or JSON_NONE */
};

/* Parses a copy of {"state": [...]} and adds its units. A unit whose name is taken is dropped,
 * unless it is the topic `replacing` or a row of meta. */
int archive_add_units(struct archive *a, struct slice text, struct slice replacing,
                      struct err *err);
static inline struct unit *archive_unit(const struct archive *a, enum table_id table,
                                        struct slice name)
{
    return map_get(&a->by_name[table], name);
}
/* Appends the unit to a list, preceded by the texts that it names and this piece lacks. */
void archive_put_unit(struct archive *a, const struct unit *u, struct bytes *list);

#endif
