/* The `reads` of Producers, with those that their `replies` imply, ordered by topic
 * (docs/how-to/change-a-schema.md). */
#ifndef CATALOGUE_DECLARED_READS_H
#define CATALOGUE_DECLARED_READS_H

#include "base/field_change.h"
#include "catalogue/view.h"

struct declared_read {
    const struct producer *service;   /* belongs to the view */
    const struct producer_read *read; /* belongs to the view or to the list's arena */
};

/* Sorted by topic, and then by the service's name. */
struct declared_reads {
    const struct declared_read *item;
    size_t n;
};

/* Those of one topic or, with SLICE_NULL, of all. This visits every Producer, so a caller with
 * several topics asks once and then uses declared_reads_find. The list is in the arena. */
struct declared_reads declared_reads_of(const struct view *v, struct slice topic, struct arena *a);
struct declared_reads declared_reads_find(struct declared_reads all, struct slice topic);
/* Sorts the items in place. `item` may be NULL if there are none. */
struct declared_reads declared_reads_sort(struct declared_read *item, size_t n);
/* The fields of all items, one after another, with whether the schema has each. It may be NULL. */
const struct field_change *declared_reads_look_up(struct declared_reads of_topic,
                                                  const struct schema *schema, struct arena *a);
const struct producer_read *reads_find(struct producer_reads reads,
                                       struct slice topic); /* or NULL */
/* NULL: the service, which may be NULL, does not have the topic in its field `reads`. */
const struct producer_read *producer_read_of(const struct producer *service, struct slice topic);
/* The contact of the service's team; it may be empty. */
struct slice declared_read_contact(const struct view *v, const struct producer *service);

/* ---- Permissions ---- */

enum { READER_HOSTS_MAX = 256 };

/* Decides for services, whose addresses are not known: any host that a Grant names counts. */
struct reader_access {
    const struct view *view;
    const struct access_rules *rules; /* borrowed; NULL: everyone may read */
    struct slice host[READER_HOSTS_MAX];
    size_t hosts_n;
};

/* Takes the hosts from the view's Grants. The result is in the arena. */
struct reader_access *reader_access_new(const struct view *v, const struct access_rules *rules,
                                        struct arena *a);
void reader_access_add_hosts(struct reader_access *access, const struct grant *g);
/* `owner` is the topic's team, or empty if owning does not count. A principal may be "team:NAME".
 */
bool reader_may_read(const struct reader_access *access, struct slice principal, struct slice topic,
                     struct slice owner);
/* The principals as which the service reads the topic: those of its own that may read it; if there
 * are none, "team:NAME"; otherwise the members whom a Grant allows. Empty: it may not read. */
struct name_list reader_principals(const struct reader_access *access,
                                   const struct producer *service, struct slice topic,
                                   struct slice owner, struct arena *a);
/* A declaration protects only while its service may read the topic. */
bool declared_read_is_active(const struct reader_access *access, const struct declared_read *d,
                             struct arena *a);

#endif
