/* The gateway serves the HTTP routes that send and read records, on threads of its own. It acts as
 * a Kafka client of the brokers on behalf of each caller. The first thread starts when the node has
 * an events listener or the cluster a webhook, or else with the first connection. See
 * docs/internals/gateway.md. */
#ifndef GATEWAY_GATEWAY_H
#define GATEWAY_GATEWAY_H

#include "admin/link_question.h"
#include "admin/relayed_client.h"
#include "auditstore/ledger.h"
#include "base/json.h"
#include "base/metrics.h"
#include "events/loop/config.h"
#include "events/loop/limits.h"
#include "http/http.h"
#include "mirror/migrate/inspect.h"
#include "runtime/runtime.h"
#include "webhook/question.h"

struct gateway_threads;
struct json_writer;
struct overdue_query;
struct request;
struct result;

/* All pointers but `tls` are borrowed until gateway_free. */
struct gateway_config {
    struct gateway_settings core;
    unsigned cores;         /* see threads/cores.h */
    int dir_fd;             /* of the data directory */
    int64_t free_min_bytes; /* the setting free-space-min */
    struct runtime *runtime;
    struct ledger *ledger;
    const char *own_token;       /* as in the data directory */
    const uint8_t *admin_sha256; /* of the admin token, as in the bundle */
    const char *trusted_proxies;
    const struct runtime_tls *tls; /* for other nodes' replica listeners; NULL: plaintext */
    struct gateway_listener listener[GATEWAY_LISTENERS_MAX];
    size_t listeners_n;
    void *arg;
    /* Logs the caller in if the token is valid and comes from the configured issuer. */
    void (*bearer)(void *arg, struct slice token, struct caller *c);
    /* Records in the audit log that a browser session has read the topic. */
    void (*audit_read)(void *arg, const struct caller *c, struct slice topic,
                       struct slice request_id);
    /* Takes a connection of the admin listener whose next request is not for the gateway. */
    void (*give_back)(void *arg, struct http_client *client);
    /* Takes a request for the catalogue, as control_ask does. */
    void (*ask_catalogue)(void *arg, struct request *request,
                          void (*done)(void *done_arg, struct result *result), void *done_arg);
};

int gateway_open(struct gateway_threads **out, const struct gateway_config *config,
                 struct err *err);
int gateway_port(const struct gateway_threads *g, size_t listener); /* of a plaintext listener */
int gateway_run(struct gateway_threads *g, struct err *err);        /* after the first view */
/* Ends streams, and gives other requests grace_ms to finish. */
void gateway_stop(struct gateway_threads *g, unsigned grace_ms);
void gateway_free(struct gateway_threads *g);

/* The following may be called from any thread. */

bool gateway_serves(struct slice path);
/* Takes a connection. client->tag is 0 for the admin listener, else 1 plus a listener's index. */
void gateway_take(struct gateway_threads *g, struct http_client *client);
void gateway_relay(struct gateway_threads *g,
                   const struct relayed_client *client); /* see relay.c */
void gateway_inspect_source(struct gateway_threads *g, const struct inspect_request *request);
void gateway_ask_webhook(struct gateway_threads *g, const struct webhook_question *q);
void gateway_query_overdue(struct gateway_threads *g, const struct overdue_query *q); /* copies */
/* Call it when a reset has emptied the topics: checking then begins again with their next records.
 */
void gateway_reset_relations(struct gateway_threads *g);
void gateway_set_view(struct gateway_threads *g, const struct view *v); /* takes the reference */
void gateway_set_lease(struct gateway_threads *g, int64_t until_boot_ms);
/* Lowers the memory for request bodies, and the other budgets in proportion. */
void gateway_set_memory(struct gateway_threads *g, int64_t bytes);
bool gateway_has_lease(const struct gateway_threads *g);
bool gateway_has_site_lease(const struct gateway_threads *g); /* from the primary of a standby */
void gateway_renew(struct gateway_threads *g, const struct runtime_tls *tls); /* copies */
void gateway_metrics(const struct gateway_threads *g, struct metric_set *out);
void gateway_ask_link_report(struct gateway_threads *g, const struct link_report_question *q);
void gateway_link_metrics(struct gateway_threads *g, struct metric_set *out);
void gateway_reply_metrics(struct gateway_threads *g, struct metric_set *out);
/* Writes the member "unanswered" of the node's report and status, unless it is empty. */
void gateway_put_unanswered(struct gateway_threads *g, struct json_writer *w);
void gateway_link_alarms(struct gateway_threads *g, struct alarms *out);

#endif
