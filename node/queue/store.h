/* The stored queues of one coordinator (docs/internals/group.md). Pure core. It keeps them in
 * memory, and hands each change to a log of keys and values, of which a crash keeps a prefix.
 * Nothing that it returns may be acted on before that log has committed all it was given.
 *
 * A leader opens a queue with a random token, and only the latest token can save. */
#ifndef QUEUE_STORE_H
#define QUEUE_STORE_H

#include "queue/format.h"

struct queue_store;

/* A null value removes the key. */
typedef void queue_store_put(void *arg, struct slice key, struct slice value);

/* Returns the head's front, or a lower offset if the partition's history has changed since the
 * head's leader epoch. */
typedef int64_t queue_store_resume(void *arg, const struct queue_name *name,
                                   const struct queue_head *head);

struct queue_store *queue_store_new(queue_store_put *put, void *arg);
/* queue_store_open and queue_store_progress then leave out the offsets that were assigned again. */
void queue_store_set_resume(struct queue_store *s, queue_store_resume *resume);
void queue_store_free(struct queue_store *s); /* NULL is allowed */
/* One record of the log, without writing anything. Returns false if it is malformed. */
bool queue_store_load(struct queue_store *s, struct slice key, struct slice value);
/* Removes what an interrupted deletion has left, and the queues that `keeps` does not want. */
void queue_store_sweep(struct queue_store *s,
                       bool (*keeps)(void *arg, const struct queue_name *name,
                                     const struct queue_head *head),
                       void *arg);

const struct queue_head *queue_store_head(const struct queue_store *s,
                                          const struct queue_name *name); /* NULL: none */
/* Gives the queue the token and the leader epoch of `wanted`, or creates it with that head.
 * Appends its whole state to *out. */
void queue_store_open(struct queue_store *s, const struct queue_state *wanted, struct bytes *out);
/* Returns false if the save is fenced. A repeated save succeeds and changes nothing. */
bool queue_store_save(struct queue_store *s, const struct queue_state *save);
/* By how many bytes the save would make the store grow; 0 if it would not. */
size_t queue_store_growth(const struct queue_store *s, const struct queue_state *save);
/* Replaces or creates a whole queue, and fences its leader. */
void queue_store_replace(struct queue_store *s, const struct queue_state *state);
/* Like queue_store_replace, for a state without pages. The queue's unfinished records before the
 * new front stay as they are, but without their locks. */
void queue_store_move_front(struct queue_store *s, const struct queue_state *state);
void queue_store_delete(struct queue_store *s, const struct queue_name *name);

/* Queues are numbered in the order of their names, until the store next changes. */
size_t queue_store_count(const struct queue_store *s);
size_t queue_store_place(const struct queue_store *s, const struct queue_name *from);
/* Returns false if that queue has no head, which is possible only before the sweep. */
bool queue_store_progress(const struct queue_store *s, size_t at, struct queue_progress *out);
/* For how much longer the queue's HTTP workers count as running: they have made a request within
 * their session timeout, or hold records. `wall_ms` is the time of day. */
int64_t queue_store_workers_ms(const struct queue_store *s, size_t at, int64_t wall_ms);
void queue_store_state(const struct queue_store *s, size_t at, struct bytes *out);

#endif
