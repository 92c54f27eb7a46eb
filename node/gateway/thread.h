/* The state that the files of the gateway's shell share. */
#ifndef GATEWAY_THREAD_H
#define GATEWAY_THREAD_H

#include "admin/proxies.h"
#include "events/loop/state.h"
#include "gateway/gateway.h"
#include "gateway/link_monitor.h"
#include "gateway/reply_monitor.h"
#include "http/stream.h"
#include "threads/inbox.h"

enum gateway_message {
    MESSAGE_CLIENT,
    MESSAGE_VIEW,
    MESSAGE_WEBHOOK,
    MESSAGE_RELAY,
    MESSAGE_LINK_REPORT,
    MESSAGE_TASKS,
    MESSAGE_RESULT,
    MESSAGE_INSPECT,
    MESSAGE_LINK_TOKEN,
    MESSAGE_OVERDUE,
    MESSAGE_RESET_RELATIONS,
    MESSAGE_STOP, /* id: the grace period */
    /* During shutdown, from each further loop to the first. */
    MESSAGE_DRAINING,
    MESSAGE_STOPPED,
};

struct gateway_threads {
    struct gateway_config config;
    struct proxies proxies;
    int port[GATEWAY_LISTENERS_MAX];
    struct gateway_thread *thread;
    unsigned n;
    struct passwords *passwords; /* created with the first loop */
    struct admission *admission; /* likewise */
    struct http_totals totals;
    struct link_monitor links;
    struct reply_monitor replies;
    pthread_mutex_t scratch_lock; /* held while a temporary file has a name */
    _Atomic int64_t lease_until_ms, site_lease_until_ms;
    _Atomic size_t memory_bytes; /* for gateway_shared, which may not exist yet */
    pthread_mutex_t core_lock;   /* gateway_lock */

    pthread_mutex_t lock; /* protects the fields of this paragraph */
    const struct view *newest_view;
    char *ca_cert_pem, *cert_pem, *key_pem; /* NULL: nodes use plaintext */
    bool may_run;

    /* Further loops that have not sent MESSAGE_DRAINING and MESSAGE_STOPPED. They are set before
     * MESSAGE_STOP is sent, and then belong to the first loop. */
    unsigned serving_n, running_n;
};

struct gateway_thread {
    struct gateway core; /* first, for thread_of */
    struct gateway_threads *all;
    unsigned index;
    _Atomic bool has_new_view, is_stopping;
    _Atomic int load; /* its connections, with those on their way to it */

    /* Protected by all->lock. */
    bool tls_renewed, has_loop, running;
    pthread_t thread;

    /* The rest belongs to the thread, as the core does. */
    struct loop_tasks *outbox[GATEWAY_LOOPS_MAX]; /* for each loop; NULL: none */
    uv_loop_t loop;
    struct inbox inbox;
    uv_prepare_t prepare;
    uv_timer_t alarm;
    unsigned jobs_n;
    struct http_server *http;
    struct api *api;
    struct tls *tls;
};

static inline struct gateway_thread *thread_of(const struct gateway *g)
{
    return (struct gateway_thread *)g;
}

/* thread.c. The first two do nothing if it is done already, and need all->lock. */
int gateway_thread_open(struct gateway_thread *g, struct err *err);
int gateway_thread_start(struct gateway_thread *g, struct err *err);
void gateway_thread_close(struct gateway_thread *g); /* when no thread runs */

/* The table of events/loop/io.h, and those of its members that have a file of their own. */
extern const struct gateway_io gateway_thread_io;
extern const struct frames_io gateway_frames;
void gateway_thread_post(struct gateway *from, struct gateway *to, void (*task)(void *arg),
                         void *arg);
struct catalogue_call *catalogue_call_start(struct gateway *g, struct request *request,
                                            catalogue_done *done, void *arg);
void catalogue_call_cancel(struct catalogue_call *call);
void catalogue_call_finish(struct catalogue_call *call); /* for MESSAGE_RESULT */
struct link_token_read;
void link_token_read_start(struct gateway *g, const struct link_token_setting *setting,
                           link_token_done *done, void *arg);
void link_token_read_finish(struct link_token_read *r); /* for MESSAGE_LINK_TOKEN */
void exchange_log_in(struct exchange_state *r, struct slice authorization, struct slice bearer);
struct webhook_post *webhook_post(struct gateway *g, const struct webhook *w,
                                  const struct webhook_message *m,
                                  const struct webhook_signature *signature,
                                  webhook_post_done *done, void *arg);
void webhook_post_cancel(struct webhook_post *p);
int scratch_file_open(const struct gateway *g, uint64_t size_bytes, struct scratch_file **out,
                      struct err *err);
int scratch_file_write(struct scratch_file *f, uint64_t at, struct slice data, struct err *err);
int scratch_file_read(struct scratch_file *f, uint64_t at, void *out, size_t size, struct err *err);
void scratch_file_close(struct scratch_file *f);

#endif
