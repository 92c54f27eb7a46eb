/* The state that the tracer thread works on, and the searches. Internal to the module. */
#ifndef TRACER_SEARCH_H
#define TRACER_SEARCH_H

#include "broker/replica_list.h"
#include "trace/commits.h"
#include "trace/index.h"
#include "trace/thread/plain_disk.h"
#include "trace/thread/tier_thread.h"
#include "trace/thread/tracer.h"

struct search_state {
    struct runtime *runtime;
    struct plain_disk disk;
    struct arena arena; /* of `list` */
    struct replica_list list;
    struct index *index; /* NULL until the first list has arrived, as is: */
    struct commits *commits;
    bool commits_changed; /* since they were saved */
    struct tier_thread tier;
};

static inline bool replica_is_indexed(const struct listed_replica *r)
{
    return r->log.n && !r->topic->internal && !view_is_object_store(r->topic);
}

void search_state_init(struct search_state *s, const struct tracer_config *config);
void search_state_free(struct search_state *s);
/* Gets a new list from the data thread. Returns false if that is not running yet. */
bool search_state_refresh(struct search_state *s);
struct index_replica search_state_replica(const struct search_state *s, size_t i);
/* Reads a bounded number of new commits. Returns false if more remain. */
bool search_state_read_commits(struct search_state *s);
void search_state_save_commits(struct search_state *s);

void search_run(struct search_state *s, struct tracer_job *job);

#endif
