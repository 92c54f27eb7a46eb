/* The one configuration table. From it come the flags of `writ serve` (each key is --key), the
 * file's keys (flat YAML, key: value), `--help`, docs/reference/configuration.md and
 * deploy/writ.conf.sample; the last two are checked by a test. A new key is one line in
 * conf_table.h. */
#ifndef MAIN_CONF_H
#define MAIN_CONF_H

#include "base/bytes.h"
#include "base/err.h"

enum { CONFIG_TEXT_MAX = 1024, CONFIG_ROWS_MAX = 256 };

struct config {
    char data[CONFIG_TEXT_MAX];
    int64_t node;
    char bundle[CONFIG_TEXT_MAX], join[CONFIG_TEXT_MAX], join_token[256];
    char cluster_id[64];
    char join_token_file[CONFIG_TEXT_MAX], admin_token_file[CONFIG_TEXT_MAX];
    char cluster_nodes[16 * CONFIG_TEXT_MAX],
        cluster_secret_file[CONFIG_TEXT_MAX]; /* conf_host.h */
    char form_cluster[16], formation_listen[256], advertise_host[256];
    int64_t initial_voters;
    bool form_production; /* conf_production.c */
    char first_administrator[64], first_password_file[CONFIG_TEXT_MAX];
    char join_ca[CONFIG_TEXT_MAX];
    bool node_from_hostname, memory_from_cgroup;
    bool new_cluster;
    bool is_open; /* conf_open.c */
    bool governance;
    bool governance_optional; /* governance is false then */
    char kafka_listen[256], kafka_advertise[256], admin_listen[256], admin_advertise[256];
    char listener[4 * CONFIG_TEXT_MAX]; /* conf_listener.h */
    char tls_certificate[CONFIG_TEXT_MAX], tls_key[CONFIG_TEXT_MAX], tls_client_ca[CONFIG_TEXT_MAX];
    char tls_client_crl[CONFIG_TEXT_MAX], tls_key_password_file[CONFIG_TEXT_MAX];
    char certificate_principal[CONFIG_TEXT_MAX];
    char kafka_after_handover[16];
    char admin_tls[16], admin_certificates[16];
    char trusted_proxies[4 * CONFIG_TEXT_MAX]; /* admin/proxies.h */
    char events_listen[4 * CONFIG_TEXT_MAX];   /* conf_events.h */
    int64_t events_max_connections, events_max_streams;
    char cluster_name[64];
    bool metrics_login;
    char oauth_issuer[CONFIG_TEXT_MAX], oauth_jwks[CONFIG_TEXT_MAX];
    char oauth_jwks_ca[CONFIG_TEXT_MAX], oauth_jwks_token_file[CONFIG_TEXT_MAX];
    char oauth_audience[CONFIG_TEXT_MAX], oauth_audience_claim[128];
    char oauth_principal_claim[128], oauth_scope[256], oauth_groups_claim[256];
    char oauth_console_parameters[512], access_contact[256];
    char oauth_console_client_id[256], oauth_console_secret_file[1024], oauth_console_scope[256];
    int64_t oauth_clock_skew_ms;
    char peer_listen[256], peer_advertise[256], replica_listen[256], replica_advertise[256];
    char rack[256];
    bool cluster_tls;
    int64_t login_lifetime_ms;
    int64_t liveness_ms, lease_ms, replica_lag_ms, election_ms, rebalance_ms, replace_ms;
    int64_t move_rate_bytes;
    char log_file[CONFIG_TEXT_MAX];
    char log_level[16];
    bool auto_create_topics;
    int64_t default_partitions;
    int64_t default_replicas;
    int64_t transaction_max_timeout_ms;
    int64_t groups_partitions, group_initial_rebalance_delay_ms, group_min_session_timeout_ms,
        group_max_session_timeout_ms, group_max_members, offsets_retention_ms;
    int64_t group_memory_bytes, group_lag_ms;
    int64_t group_consumer_session_timeout_ms, group_consumer_heartbeat_interval_ms;
    int64_t request_max_bytes, fetch_max_bytes, memory_bytes, replay_memory_bytes;
    int64_t once_memory_bytes;
    int64_t memory_total_bytes; /* memory-limit (memory_watch.h) */
    int64_t idempotency_window_ms;
    int64_t client_telemetry_ms;
    int64_t compaction_memory_bytes;
    int64_t scrub_rate_bytes, scrub_interval_ms;
    int64_t max_connections, max_pending_requests;
    int64_t request_timeout_ms, idle_timeout_ms, write_timeout_ms;
    int64_t cores, judge_threads;
    int64_t free_space_min_bytes;
    int64_t journal_file_bytes, journal_bytes, journal_group_bytes, written_once_from_bytes;
    int64_t cache_bypass_from_bytes;
    bool journal_direct;
    bool reading_yields;
    int64_t segment_bytes, segment_ms;
    int64_t index_rate_bytes;
    char tier_store[CONFIG_TEXT_MAX], tier_credentials_file[CONFIG_TEXT_MAX]; /* conf_tier.c */
    char tier_endpoint[CONFIG_TEXT_MAX], tier_region[64];
    char tier_credentials_command[CONFIG_TEXT_MAX], tier_encryption[CONFIG_TEXT_MAX];
    char tier_addressing[64];
    int64_t tier_cache_bytes, tier_rate_bytes, tier_upload_after_ms;
    char link_token[16 * CONFIG_TEXT_MAX]; /* conf_link.h */
    int64_t ledger_rows, ledger_ms;
    int64_t stop_grace_ms;
    char first_file[CONFIG_TEXT_MAX];      /* not a key: of the files that were loaded; "": none */
    bool borrowed;                         /* not a key: the temporary node of offline.h */
    const struct development *development; /* not a key: set only by writ dev */
    int64_t memory_limit_bytes;            /* not a key: of the control group; 0: none */
    bool given[CONFIG_ROWS_MAX]; /* for each row of the table: was it set, or has it its default? */
    struct err outdated; /* a removed setting whose value no longer applies (conf_removed.c) */
};

void conf_defaults(struct config *c);
/* One key; value as it stands in the file or after the flag. The message names the nearest key. */
int conf_set(struct config *c, struct slice key, struct slice value, struct err *err);
/* A file of flat YAML. Messages start with path:line. */
int conf_load(struct config *c, const char *path, struct err *err);
/* All that is wrong with a file, a line for each, appended to *problems; how many. If nothing is,
 * its conf_warnings are appended to *warnings. */
size_t conf_examine(const char *path, struct bytes *problems, struct bytes *warnings);
/* `--config FILE` first, wherever it stands, then the other flags (--key value or --key=value; a
 * switch alone is on). argv[0] is the first argument. */
int conf_args(struct config *c, int argc, char **argv, struct err *err);
/* What must hold between keys. */
int conf_check(const struct config *c, struct err *err);
/* Appends a line for each setting that is valid but probably a mistake. */
void conf_warnings(const struct config *c, struct bytes *out);

/* The wildcard address in any spelling: no other machine can connect to it. */
bool conf_is_any_host(const char *host);
/* A loopback address, or localhost. No other name counts, whatever it resolves to at present. */
bool conf_is_loopback_host(const char *host);

void conf_help(struct bytes *out); /* for --help */
/* docs/reference/configuration.md, or one of its two halves. */
enum conf_page { CONF_PAGE_ALL, CONF_PAGE_NODE, CONF_PAGE_TUNING };
void conf_markdown(enum conf_page page, struct bytes *out);
void conf_sample(struct bytes *out); /* deploy/writ.conf.sample */
/* One key with what it means, for a file that is written for somebody. */
void conf_line(struct bytes *out, const char *key, const char *value);

#endif
