/* The table itself: KEY(key, field, type, default, least, most, sample, help). Types: TEXT LIST
 * ADDRESS LISTEN BOOL GOVERNANCE NUMBER SIZE DURATION. Bounds are in the type's base unit (bytes,
 * milliseconds); for TEXT, LIST, ADDRESS and LISTEN they are lengths. */
#ifndef MAIN_CONF_TABLE_H
#define MAIN_CONF_TABLE_H

#define KIB(n)     ((int64_t)(n) << 10)
#define MIB(n)     ((int64_t)(n) << 20)
#define GIB(n)     ((int64_t)(n) << 30)
#define SECONDS(n) ((int64_t)(n)*1000)
#define DAYS(n)    ((int64_t)(n)*86400000)

/* clang-format off */
#define CONFIG_KEYS(SECTION, KEY)                                                                  \
SECTION("The node")                                                                                \
KEY("data", data, TEXT, "", 0, 1000, "/var/lib/writ",                                              \
    "Data directory. It holds all of the node's state: identity, catalogue, journal and "          \
    "segments. It is created at the first start if its parent exists.")                            \
KEY("node", node, NUMBER, "", 1, INT32_MAX, "1",                                                  \
    "Node ID, fixed for the life of the data directory. If set, it must match the ID in the "      \
    "data directory, bundle or join token. If unset, that ID is used; a node that starts a new "   \
    "cluster alone has ID 1.")                                                                     \
KEY("node-from-hostname", node_from_hostname, BOOL, "off", 0, 0, NULL,                             \
    "If node is unset, the ID is the number at the end of the host name plus 1. The pod "          \
    "writ-0 of a StatefulSet is node 1.")                                                          \
KEY("bundle", bundle, TEXT, "", 0, 1000, "/etc/writ/node-1.bundle",                                \
    "File created by writ init that identifies this node as one of a cluster's initial "           \
    "voters. It is read only at the first start and copied into the data directory. Without "      \
    "bundle or join, the node starts a new single-node cluster (see new-cluster).")                \
KEY("join", join, TEXT, "", 0, 1000, "http://10.0.0.1:9192",                                       \
    "Admin address of any node of the cluster to join at the first start. Several "                \
    "comma-separated addresses are tried in order. The cluster assigns the node ID.")              \
KEY("join-ca", join_ca, TEXT, "", 0, 1000, "/etc/writ/ca.crt",                                     \
    "File with the authorities trusted for an https:// address in join. Empty: the file that "     \
    "the environment variable WRIT_CA names, or the system's.")                                    \
KEY("join-token", join_token, TEXT, "", 0, 255, NULL,                                              \
    "Single-use join token, as printed by writ node add.")                                         \
KEY("join-token-file", join_token_file, TEXT, "", 0, 1000, "/run/secrets/join-token",              \
    "File whose first line is the join token. It is read only at the first start.")                \
KEY("admin-token-file", admin_token_file, TEXT, "", 0, 1000, "/run/secrets/admin-token",           \
    "File with the admin token for a cluster that this node creates: 32 random bytes in "          \
    "base64url. An existing cluster keeps its token. Empty: only the nodes have tokens.")          \
KEY("new-cluster", new_cluster, BOOL, "off", 0, 0, NULL,                                          \
    "Allows a node with an ID above 1 to start a new cluster from an empty data directory. "       \
    "Otherwise such a node refuses to start, because its disk may be unmounted or lost. Pass "     \
    "this as a flag for one start. It is ignored in the file.")                                    \
KEY("cluster-id", cluster_id, TEXT, "", 0, 63, NULL,                                               \
    "If set, the data directory must belong to this cluster, and an empty directory is "           \
    "rejected unless bundle or join is set. This prevents a node with an unmounted disk from "     \
    "starting a new cluster. writ init and writ status print the ID.")                             \
KEY("open", is_open, BOOL, "off", 0, 0, NULL,                                                      \
    "on: this node may create a cluster that other machines can use without a login. Otherwise "   \
    "a new cluster's listeners must be on loopback addresses or require a login, which the "       \
    "admin listener does only with access control. It has no effect on a node that already has "   \
    "a cluster, or that joins one.")                                                               \
KEY("governance", governance, GOVERNANCE, "on", 0, 0, NULL,                                        \
    "Default governance, used where no Policy overrides it and read only when the cluster "        \
    "first starts. on: every topic needs a contract. optional: topics may exist without a "        \
    "contract, and existing contracts are enforced. off: contracts are not enforced.")             \
SECTION("Forming a cluster from names")                                                            \
KEY("cluster-nodes", cluster_nodes, LIST, "", 0, 16000, "writ-1,writ-2,writ-3",                    \
    "The nodes in the order of their IDs, as HOST or HOST:PORT of the formation listener. "        \
    "Separate them by commas, or give a list. A node with an empty data directory joins their "    \
    "cluster, or forms one with them if all respond and all are empty. The node's own entry "      \
    "is found by its host name, and gives the defaults of node and advertise-host.")               \
KEY("cluster-secret-file", cluster_secret_file, TEXT, "", 0, 1000, "/run/secrets/cluster-secret",  \
    "File with a random secret of at least 32 characters, the same on all nodes. Whoever has "     \
    "it can join the cluster and so become root. Changes take effect immediately.")        \
KEY("form-cluster", form_cluster, TEXT, "on", 1, 15, NULL,                                         \
    "on: the named nodes form a cluster once, and record that outside their data directories. "    \
    "off: they never form one; cluster-id has this effect too. restore: they form one whenever "   \
    "all are empty, and it keeps clients out until writ restore has finished. standby: like "      \
    "on, but the cluster is the standby of another.")                                              \
KEY("initial-voters", initial_voters, NUMBER, "3", 1, 7, NULL,                                     \
    "How many of the first named nodes are voters of a new cluster: 1, 3, 5 or 7. With fewer "     \
    "names, the largest odd number of them.")                                                      \
KEY("form-production", form_production, BOOL, "off", 0, 0, NULL,                                   \
    "A cluster that this node starts alone, or forms with cluster-nodes, begins with access "      \
    "control on and with the user first-administrator. An existing cluster is not changed. "       \
    "Set it on all nodes. It does not configure the listeners.")                                   \
KEY("first-administrator", first_administrator, TEXT, "administrator", 1, 63, NULL,                \
    "With form-production, the name of the user that administers a new cluster.")                  \
KEY("first-password-file", first_password_file, TEXT, "", 0, 1000, "/run/secrets/password",        \
    "File whose first line is the initial password of first-administrator. While it cannot be "    \
    "read, no new cluster is formed.")                                                             \
KEY("formation-listen", formation_listen, ADDRESS, "", 0, 255, "10.0.0.1:9592",                    \
    "Address at which empty nodes reach this node. Empty: the host of peer-listen, with the "      \
    "port of the node's entry in cluster-nodes or 9592.")                                          \
SECTION("Listeners")                                                                               \
KEY("advertise-host", advertise_host, TEXT, "", 0, 247, "broker-1.example.com",                    \
    "The name at which others reach this node. With it, kafka-listen and admin-listen default "    \
    "to all local addresses, and so do peer-listen (port 9292) and replica-listen (9392) with "    \
    "cluster-nodes or join. Each of these four, and each additional listener, advertises this "    \
    "name by default if it listens on all addresses.")                                             \
KEY("kafka-listen", kafka_listen, LISTEN, "127.0.0.1:9092", 1, 255, NULL,                          \
    "Address for Kafka clients, without TLS or authentication. Port 0 selects a free port. "       \
    "off: clients can use only the other listeners.")                                              \
KEY("kafka-advertise", kafka_advertise, ADDRESS, "", 0, 255, "broker-1.example.com:9092",          \
    "Address advertised to Kafka clients. Empty: kafka-listen.")                                   \
KEY("kafka-after-handover", kafka_after_handover, TEXT, "auto", 1, 15, NULL,                       \
    "Whether kafka-listen serves clients after this site has handed the primary's role to its "    \
    "standby: serve, refuse, or auto, which refuses them if both sites advertise one of the "      \
    "listener's addresses. Other listeners have the option after-handover.")                       \
KEY("listener", listener, LIST, "", 0, 1000,                                                       \
    "outside=0.0.0.0:9093 advertise=broker-1.example.com:9093 tls=on login=scram-sha-512",         \
    "An additional Kafka listener: NAME=HOST:PORT, followed by any of advertise=HOST:PORT "        \
    "(the address advertised to clients), tls=on, certificates=optional or required (client "      \
    "certificates), login=plain,scram-sha-256,scram-sha-512,oauthbearer (any subset), and "        \
    "after-handover=serve or refuse (see kafka-after-handover). Can be repeated, or given as a "   \
    "list in the file. Clients receive the addresses of the listener they connected to, so use "   \
    "the same name on all nodes.")                                                                 \
KEY("tls-certificate", tls_certificate, TEXT, "", 0, 1000, "/etc/writ/tls.crt",                    \
    "File (PEM, DER or PKCS#12) with the certificate that this node presents to clients, and "     \
    "any intermediate certificates. Reloaded when it changes.")                                    \
KEY("tls-key", tls_key, TEXT, "", 0, 1000, "/etc/writ/tls.key",                                    \
    "File with the private key of tls-certificate. It can be the same file.")                      \
KEY("tls-key-password-file", tls_key_password_file, TEXT, "", 0, 1000, "/etc/writ/tls.password",   \
    "File whose first line is the password of an encrypted key or PKCS#12 store.")                 \
KEY("tls-client-ca", tls_client_ca, TEXT, "", 0, 1000, "/etc/writ/clients-ca.crt",                 \
    "File with the root or intermediate authorities trusted for client certificates. Reloaded "    \
    "when it changes.")                                                                            \
KEY("tls-client-crl", tls_client_crl, TEXT, "", 0, 1000, "/etc/writ/clients.crl",                  \
    "File with one or more certificate revocation lists from those authorities. Reloaded when "    \
    "it changes; connections that use a revoked certificate are closed.")                          \
KEY("certificate-principal", certificate_principal, TEXT, "DEFAULT", 1, 1000, NULL,                \
    "Comma-separated rules that map a client certificate to a principal, as in Kafka's "           \
    "ssl.principal.mapping.rules: RULE:pattern/replacement/, optionally followed by L or U "       \
    "for lower or upper case, or DEFAULT for the whole subject. The first matching rule "          \
    "applies.")                                                                                    \
KEY("login-lifetime", login_lifetime_ms, DURATION, "0s", 0, DAYS(365), NULL,                       \
    "Clients must reauthenticate within this time or are disconnected; they do so "                \
    "automatically. 0s: a login lasts as long as the connection. A token login ends when the "     \
    "token expires.")                                                                              \
KEY("oauth-issuer", oauth_issuer, TEXT, "", 0, 1000, "https://login.example.com/realms/shop",      \
    "URL of the OpenID Connect issuer for client and user logins, exactly as it appears in "       \
    "the \"iss\" claim. Empty: OAuth tokens are not accepted.")                                    \
KEY("oauth-audience", oauth_audience, TEXT, "", 0, 1000, "writ",                                   \
    "Accepted values of the \"aud\" claim, separated by commas: this cluster's names at the "      \
    "issuer. Must be set with oauth-issuer, so that tokens for other services are rejected.")      \
KEY("oauth-audience-claim", oauth_audience_claim, TEXT, "aud", 1, 100, "client_id",                \
    "The claim that must contain one of the values of oauth-audience.")                            \
KEY("oauth-jwks", oauth_jwks, TEXT, "", 0, 1000, "/etc/writ/issuer-keys.json",                     \
    "URL or file of the issuer's public keys (JWK Set). Empty: taken from the issuer's "           \
    "discovery document. Reloaded every 5 minutes (a file: every 10 s) and when a token names "    \
    "an unknown key.")                                                                             \
KEY("oauth-jwks-ca", oauth_jwks_ca, TEXT, "", 0, 1000, "/etc/writ/issuer-ca.crt",                  \
    "File with the authorities trusted when the issuer's keys are fetched. Empty: the system's.")  \
KEY("oauth-jwks-token-file", oauth_jwks_token_file, TEXT, "", 0, 1000, "/etc/writ/issuer.token",   \
    "File with a bearer token for fetching the issuer's keys, read again for each fetch.")         \
KEY("oauth-principal-claim", oauth_principal_claim, TEXT, "sub", 1, 100, NULL,                     \
    "The token claim used as the principal's name. It must be unique, and users must not be "      \
    "able to change it.")                                                                          \
KEY("oauth-groups-claim", oauth_groups_claim, TEXT, "", 0, 255, "groups",                          \
    "The token claim that lists the groups for a Grant's issuer_groups, or a path such as "        \
    "realm_access.roles. Empty: such Grants allow nothing, and deny to every OAuth login.")        \
KEY("oauth-scope", oauth_scope, TEXT, "", 0, 255, "kafka",                                         \
    "If set, a scope that tokens must list in \"scope\" or \"scp\".")                              \
KEY("oauth-clock-skew", oauth_clock_skew_ms, DURATION, "30s", 0, SECONDS(600), NULL,               \
    "Maximum difference between the issuer's clock and this node's.")                              \
KEY("oauth-console-client-id", oauth_console_client_id, TEXT, "", 0, 255, "writ-console",          \
    "The console's client ID at the issuer. If set, the console offers single sign-on.")           \
KEY("oauth-console-secret-file", oauth_console_secret_file, TEXT, "", 0, 1000,                     \
    "/etc/writ/console.secret",                                                                    \
    "File with the secret of oauth-console-client-id. Empty: the console is a public client.")     \
KEY("oauth-console-scope", oauth_console_scope, TEXT, "openid", 1, 255, "openid profile",          \
    "The scopes that the console requests, separated by spaces.")                                  \
KEY("oauth-console-parameters", oauth_console_parameters, TEXT, "", 0, 511, "prompt=consent",      \
    "Further parameters of the console's authorization request, as a URL-encoded query.")          \
KEY("admin-listen", admin_listen, ADDRESS, "127.0.0.1:9192", 1, 255, NULL,                         \
    "Address of the admin API, metrics and health checks (HTTP). Port 0 selects a free port.")     \
KEY("admin-tls", admin_tls, TEXT, "off", 1, 15, NULL,                                              \
    "on: the admin API accepts only HTTPS. optional: it accepts both HTTPS and plain HTTP, "       \
    "for use while tools migrate. off: it accepts only HTTP.")                                     \
KEY("admin-certificates", admin_certificates, TEXT, "none", 1, 15, NULL,                           \
    "Whether admin API clients present certificates: none, optional or required. Certificates "    \
    "are verified against tls-client-ca. The value required needs admin-tls: on.")                 \
KEY("metrics-login", metrics_login, BOOL, "off", 0, 0, NULL,                                       \
    "on: /metrics requires a token or login that may describe all topics and groups.")             \
KEY("access-contact", access_contact, TEXT, "", 0, 255, "platform-team@example.com",               \
    "The contact that the console shows to a user who has no permissions. Empty: after single "    \
    "sign-on, the console lists the administrators.")                                              \
KEY("cluster-name", cluster_name, TEXT, "", 0, 63, "production",                                   \
    "The name that this node's console shows for the cluster, also before signing in.")            \
KEY("admin-advertise", admin_advertise, ADDRESS, "", 0, 255, "broker-1.example.com:9192",          \
    "Admin address advertised to other nodes and tools. Empty: admin-listen.")                     \
KEY("trusted-proxies", trusted_proxies, LIST, "", 0, 1000, "10.0.0.0/24",                          \
    "Addresses or CIDR ranges of the reverse proxies whose X-Forwarded-For header the admin API "  \
    "accepts. Separate them by commas, or give a list.")                                           \
KEY("peer-listen", peer_listen, ADDRESS, "", 0, 255, "10.0.0.1:9292",                              \
    "Address for control plane traffic from other nodes. Empty: the address in the bundle; "       \
    "without a bundle there is no peer listener, and no node can join.")                           \
KEY("peer-advertise", peer_advertise, ADDRESS, "", 0, 255, "broker-1.example.com:9292",            \
    "Peer address advertised to other nodes. Empty: peer-listen.")                                 \
KEY("replica-listen", replica_listen, ADDRESS, "", 0, 255, "10.0.0.1:9392",                        \
    "Address for replication traffic from other nodes. Empty: the host of peer-listen with a "     \
    "free port, or none if the node has no peer listener.")                                        \
KEY("replica-advertise", replica_advertise, ADDRESS, "", 0, 255, "broker-1.example.com:9392",      \
    "Replication address advertised to other nodes. Empty: replica-listen.")                       \
SECTION("Events over HTTP")                                                                        \
KEY("events-listen", events_listen, LIST, "", 0, 1000,                                             \
    "0.0.0.0:9492 tls=on origins=https://shop.example.com",                                        \
    "A listener that serves only the routes for sending and reading records: HOST:PORT, "          \
    "followed by any of tls=on, certificates=optional or required, anonymous=on (no login is "     \
    "required), origins=URL,URL (web pages that may use it), advertise=URL, and "                  \
    "after-handover=serve or refuse (see kafka-after-handover). Can be repeated, or given as a "   \
    "list in the file. The admin listener also serves these routes.")                              \
KEY("events-max-connections", events_max_connections, NUMBER, "20000", 1, 1000000, NULL,           \
    "Maximum number of HTTP connections that send or read records. Each needs a file "             \
    "descriptor, or three with TLS on the admin listener. With fewer descriptors, the node "       \
    "lowers the limit.")                                                                           \
KEY("events-max-streams", events_max_streams, NUMBER, "15000", 1, 1000000, NULL,                   \
    "Maximum number of streams that one principal may have open on this node. A ticket counts "    \
    "for the principal that created it.")                                                          \
SECTION("The cluster")                                                                             \
KEY("rack", rack, TEXT, "", 0, 255, "zone-a",                                                      \
    "The node's rack or zone. The replicas of a partition are spread across racks.")               \
KEY("cluster-tls", cluster_tls, BOOL, "on", 0, 0, NULL,                                            \
    "Mutual TLS between nodes. off is only for tests on loopback addresses. Must be the same "     \
    "on all nodes.")                                                                               \
KEY("liveness-timeout", liveness_ms, DURATION, "3s", 100, SECONDS(60), NULL,                       \
    "If the controller does not hear from a node for this long, the node is fenced and stops "     \
    "leading partitions. A node whose process has ended is fenced sooner, and one that has been " \
    "responding late gets up to three times as long.") \
KEY("catalogue-lease", lease_ms, DURATION, "2s", 500, SECONDS(600), NULL,                          \
    "A node whose catalogue has not been confirmed for this long rejects writes to governed "      \
    "topics. This limits how long a revocation waits for an unreachable node. Must be the "        \
    "same on all nodes.")                                                                          \
KEY("replica-lag-time", replica_lag_ms, DURATION, "10s", 500, SECONDS(600), NULL,                  \
    "A follower that has not caught up for this long is removed from the in-sync replicas.")       \
KEY("rebalance-after", rebalance_ms, DURATION, "30s", 0, DAYS(7), NULL,                            \
    "If the voters or the replicas stay unevenly distributed for this long, the controller "       \
    "moves them. It considers racks, disk space, bytes, traffic and numbers of replicas. 0: no "   \
    "automatic moves, not even for replace-after. Must be the same on all nodes.")                 \
KEY("replace-after", replace_ms, DURATION, "0s", 0, DAYS(30), NULL,                                \
    "The replicas of a node that has been down for this long are rebuilt on other nodes. 0: "      \
    "never. If the node is a voter, an observer takes its vote after a minute, or after this "     \
    "time if that is shorter. After an orderly stop of the node, both times are 5 minutes "        \
    "longer. Must be the same on all nodes.")                                                      \
KEY("move-rate", move_rate_bytes, SIZE, "64MiB", 0, GIB(64), NULL,                                 \
    "Maximum bytes per second that this node fetches for replicas being moved to it, so that "     \
    "moves and drains do not slow down clients. 0: no limit. Followers that are catching up "      \
    "are not throttled.")                                                                          \
KEY("election-timeout", election_ms, DURATION, "500ms", 200, SECONDS(60), NULL,                    \
    "Voters elect a new controller after hearing nothing from the current one for between one "    \
    "and two times this long.")                                                                    \
SECTION("Logs")                                                                                    \
KEY("log-file", log_file, TEXT, "", 0, 1000, "/var/log/writ/writ.log",                             \
    "Log file, reopened on SIGHUP. Empty: standard error.")                                        \
KEY("log-level", log_level, TEXT, "info", 1, 8, NULL,                                             \
    "Log level: debug, info, warn or error.")                                                      \
SECTION("Topics")                                                                                  \
KEY("auto-create-topics", auto_create_topics, BOOL, "on", 0, 0, NULL,                              \
    "Create topics automatically on first use where they need no contract, and where a policy "    \
    "with `adopt` gives them one.")                                                                \
KEY("default-partitions", default_partitions, NUMBER, "1", 1, 1000, NULL,                          \
    "Default number of partitions for a new topic.")                                               \
KEY("default-replicas", default_replicas, NUMBER, "0", 0, 100, NULL,                               \
    "Default number of replicas for a new topic. 0: the number of nodes, up to 3.")                \
SECTION("Consumer groups")                                                                         \
KEY("groups-partitions", groups_partitions, NUMBER, "16", 1, 1000, NULL,                           \
    "Number of partitions of __consumer_offsets, which is created for the cluster's first "        \
    "consumer group. The leader of each partition coordinates its groups.")                        \
KEY("group-initial-rebalance-delay", group_initial_rebalance_delay_ms, DURATION, "3s", 0, SECONDS(3600), NULL,\
    "How long an empty group waits for more members before it assigns partitions.")                \
KEY("group-min-session-timeout", group_min_session_timeout_ms, DURATION, "6s", 1, SECONDS(3600), NULL,\
    "Minimum session timeout that a member may request.")                                          \
KEY("group-max-session-timeout", group_max_session_timeout_ms, DURATION, "30m", 1000, DAYS(7), NULL,\
    "Maximum session timeout that a member may request.")                                          \
KEY("group-consumer-session-timeout", group_consumer_session_timeout_ms, DURATION, "45s", 100, SECONDS(3600), NULL,\
    "Session timeout for members that use group.protocol=consumer. A member that is silent "       \
    "for this long is removed.")                                                                   \
KEY("group-consumer-heartbeat-interval", group_consumer_heartbeat_interval_ms, DURATION, "5s", 10, SECONDS(3600), NULL,\
    "Maximum heartbeat interval for members that use group.protocol=consumer. They send at "       \
    "least three heartbeats per session, and more when an update is likely.")                      \
KEY("group-max-members", group_max_members, NUMBER, "10000", 1, 1000000, NULL,                      \
    "Maximum number of members in a group; additional members are rejected.")                      \
KEY("group-memory", group_memory_bytes, SIZE, "64MiB", MIB(1), GIB(64), NULL,                      \
    "Memory limit for the groups of one partition of __consumer_offsets. When it is reached, "     \
    "the largest holder's oldest idle groups expire. Transactional IDs and queues have as much "   \
    "again.")                                                                                      \
KEY("group-lag-interval", group_lag_ms, DURATION, "5s", 0, SECONDS(3600), NULL,                    \
    "How often a node measures the lag of the groups it coordinates, for metrics. 0: never.")      \
KEY("client-telemetry-interval", client_telemetry_ms, DURATION, "30s", 0, SECONDS(300), NULL,      \
    "How often Kafka clients push their metrics (KIP-714), for writ flows. 0: never.")             \
KEY("offsets-retention", offsets_retention_ms, DURATION, "7d", SECONDS(1), DAYS(36500), NULL,      \
    "How much longer than their topic's retention unused offsets are kept. A group that has "      \
    "been unused for this time raises no lag alarms.")                                             \
KEY("transaction-max-timeout", transaction_max_timeout_ms, DURATION, "15m", 1000, DAYS(7), NULL,   \
    "Maximum transaction timeout that a producer may request. An open transaction blocks "         \
    "read_committed consumers of its partitions.")                                                 \
SECTION("Limits")                                                                                  \
KEY("memory-limit", memory_total_bytes, SIZE, "0", 0, INT64_MAX, NULL,                             \
    "Total memory of the node. The other memory budgets fit into it, unless they are set. 0: "     \
    "three quarters of the cgroup's limit, if there is one.")                                      \
KEY("memory", memory_bytes, SIZE, "128MiB", MIB(8), INT64_MAX, NULL,                               \
    "Memory budget for requests. When it is exhausted, the node stops reading from "               \
    "connections.")                                                                                \
KEY("memory-from-cgroup", memory_from_cgroup, BOOL, "off", 0, 0, NULL,                             \
    "Under a cgroup memory limit below 1GiB, the defaults of memory, replay-memory, "              \
    "once-memory, compaction-memory and tier-cache shrink in proportion.")                         \
KEY("replay-memory", replay_memory_bytes, SIZE, "64MiB", MIB(1), INT64_MAX, NULL,                  \
    "Memory for recently seen signatures, used to detect replays. When it is full, signed "        \
    "topics return a retriable error.")                                                            \
KEY("once-memory", once_memory_bytes, SIZE, "256MiB", KIB(64), INT64_MAX, NULL,                    \
    "Memory for deduplication, allocated on demand: idempotency keys, the newest IDs of `once`, "  \
    "and filters for the IDs on the disk. The default has full filters for 100 million IDs.")      \
KEY("idempotency-window", idempotency_window_ms, DURATION, "15m", SECONDS(1), DAYS(7), NULL,       \
    "How long the `Idempotency-Key` of an HTTP request is remembered. Each of its records uses "   \
    "`once-memory` for this time. Set the same value on all nodes.")                               \
KEY("compaction-memory", compaction_memory_bytes, SIZE, "128MiB", KIB(16), GIB(32), NULL,          \
    "Memory for the keys of one compaction round, at 20 bytes each, allocated only during the "    \
    "round. If the keys do not fit, compaction takes several rounds.")                             \
KEY("request-max", request_max_bytes, SIZE, "32MiB", KIB(64), GIB(1), NULL,                        \
    "Maximum request size. A larger request closes the connection.")                               \
KEY("fetch-max", fetch_max_bytes, SIZE, "55MiB", KIB(64), GIB(1), NULL,                            \
    "Maximum size of a Fetch response, regardless of the client's limit. The first batch is "      \
    "always returned.")                                                                            \
KEY("max-connections", max_connections, NUMBER, "10000", 1, 1000000, NULL,                         \
    "Number of Kafka connections beyond which the largest holder gets no more. The process "       \
    "needs this many file descriptors plus 4096. With fewer, it lowers the limit and logs the "    \
    "new one at startup.")                                                                         \
KEY("max-pending-requests", max_pending_requests, NUMBER, "1000", 1, 60000, NULL,                  \
    "Maximum number of pending requests per connection. At the limit, the node stops reading "     \
    "from the connection.")                                                                        \
KEY("request-timeout", request_timeout_ms, DURATION, "10s", SECONDS(1), SECONDS(600), NULL,        \
    "A request must arrive completely within this time of its first byte, or keep arriving at "    \
    "16 KiB/s or more.")                                                                           \
KEY("idle-timeout", idle_timeout_ms, DURATION, "10m", SECONDS(1), DAYS(7), NULL,                   \
    "A connection is closed after this time if it sends no requests or leaves fetched records "    \
    "unread.")                                                                                     \
KEY("write-timeout", write_timeout_ms, DURATION, "30s", SECONDS(1), SECONDS(3600), NULL,           \
    "A client that reads none of its buffered responses for this long is disconnected. For "       \
    "records, which are sent from files, idle-timeout applies instead.")                           \
KEY("cores", cores, NUMBER, "0", 0, 4096, NULL,                                                    \
    "Number of processors for which the thread pools are sized. From 4 on, sockets and the HTTP "  \
    "gateway use several threads. 0: the CPUs that the process may use, with cgroups respected.")  \
KEY("judge-threads", judge_threads, NUMBER, "0", 0, 64, NULL,                                      \
    "Number of threads that verify signatures and validate schemas. 0: as many as cores.")         \
SECTION("Disk")                                                                                    \
KEY("free-space-min", free_space_min_bytes, SIZE, "256MiB", 0, INT64_MAX, NULL,                    \
    "If the data directory has less free space than this, writes fail with a retriable error "     \
    "until space is freed. Reads continue. A node with tiered storage deletes its local copies "   \
    "of uploaded records early when its free space falls below twice this size, or below this "    \
    "size plus 1 GiB if that is less. Writes continue while it deletes them.")                     \
KEY("journal-file", journal_file_bytes, SIZE, "32MiB", MIB(1), GIB(1), NULL,                       \
    "Size of one journal file. Files are reused. The maximum batch size is a third of this.")      \
KEY("journal-total", journal_bytes, SIZE, "256MiB", MIB(4), GIB(64), NULL,                         \
    "Maximum total size of the journal, which also limits how much is replayed at startup. "       \
    "Must be at least four times journal-file.")                                                   \
KEY("journal-group", journal_group_bytes, SIZE, "4MiB", KIB(64), MIB(256), NULL,                   \
    "Maximum number of bytes made durable by one sync.")                                           \
KEY("journal-direct", journal_direct, BOOL, "on", 0, 0, NULL,                                      \
    "Write the journal with direct I/O (O_DIRECT) if the file system supports it, for lower "      \
    "CPU use and steadier latency. It is not used while syncs overlap or are deferred. "           \
    "Durability is not affected.")                                                                 \
KEY("written-once-from", written_once_from_bytes, SIZE, "60KiB", 0, MIB(256), NULL,                \
    "When this many bytes are pending for one partition, they are written only to its segment "    \
    "and not also to the journal. If a sync takes longer than 0.5 ms, the threshold grows in "     \
    "proportion. 0: never.")                                                                       \
KEY("cache-bypass-from", cache_bypass_from_bytes, SIZE, "128MiB", 0, GIB(64), NULL,                \
    "While a node receives more than this many bytes per second in large batches, partitions "     \
    "whose readers keep up, or that have none, are written with direct I/O (O_DIRECT). Producers " \
    "are faster, and later consumers read from disk. Durability is not affected. 0: never.")       \
KEY("reading-yields", reading_yields, BOOL, "on", 0, 0, NULL,                                      \
    "Give producers priority for the disk over consumers that read old records, and evict "        \
    "those records from the page cache after reading. off: reads are not throttled, and the "      \
    "kernel manages the cache.")                                                                   \
KEY("segment-size", segment_bytes, SIZE, "1GiB", MIB(1), GIB(2), NULL,                             \
    "Size at which a segment is closed. A topic can override this.")                               \
KEY("segment-time", segment_ms, DURATION, "7d", SECONDS(1), DAYS(36500), NULL,                     \
    "Age at which a segment is closed. A topic can override this.")                                \
KEY("scrub-rate", scrub_rate_bytes, SIZE, "8MiB", 0, GIB(64), NULL,                                \
    "Maximum bytes per second that the background scrub reads to find damaged records. It also "   \
    "yields to producers. 0 turns it off; writ scrub still works.")                                \
KEY("scrub-interval", scrub_interval_ms, DURATION, "1d", SECONDS(1), DAYS(365), NULL,              \
    "Time from the start of one background scrub to the start of the next. The first one starts "  \
    "within a minute after the node starts.")                                                      \
KEY("index-rate", index_rate_bytes, SIZE, "256MiB", 0, GIB(64), NULL,                              \
    "Maximum bytes per second that are read to build the index for writ trace. 0 turns it off.")   \
SECTION("Tiered storage")                                                                          \
KEY("tier-store", tier_store, TEXT, "", 0, 1000, "s3://bucket/writ",                               \
    "Where topics with a local retention keep their older records: s3://BUCKET/PREFIX, or an "     \
    "existing directory outside the data directory that all nodes share. Must be the same store "  \
    "on all nodes. Empty: the node has none.")                                                     \
KEY("tier-credentials-file", tier_credentials_file, TEXT, "", 0, 1000, "/etc/writ/tier.credentials", \
    "File with the bucket's keys, in the format of the AWS shared credentials file. Reloaded "     \
    "when it changes. Empty: AWS_ACCESS_KEY_ID, AWS_SHARED_CREDENTIALS_FILE or "                   \
    "AWS_WEB_IDENTITY_TOKEN_FILE, in this order.")                                                 \
KEY("tier-credentials-command", tier_credentials_command, TEXT, "", 0, 1000,                       \
    "/usr/bin/aws configure export-credentials",                                                   \
    "Shell command that prints the bucket's keys in the format of AWS's credential_process. It "   \
    "runs again before they expire. An alternative to tier-credentials-file.")                     \
KEY("tier-endpoint", tier_endpoint, TEXT, "", 0, 1000, "https://s3.example.com:9000",              \
    "URL of an S3-compatible server. Empty: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, or Amazon S3.") \
KEY("tier-region", tier_region, TEXT, "", 0, 60, "eu-west-1",                                      \
    "The bucket's region. Empty: AWS_REGION, AWS_DEFAULT_REGION, or us-east-1.")                   \
KEY("tier-addressing", tier_addressing, TEXT, "", 0, 60, "virtual",                                \
    "Where requests name the bucket: path, or virtual for the host name. Empty: the host name "    \
    "for Amazon S3, and the path for any other endpoint.")                                         \
KEY("tier-encryption", tier_encryption, TEXT, "", 0, 1000, "AES256",                               \
    "Server-side encryption that uploads request: AES256, aws:kms for the default KMS key, or a "  \
    "KMS key (its ARN, its ID, alias/NAME or kms:NAME). Empty: the bucket's default applies.")     \
KEY("tier-cache", tier_cache_bytes, SIZE, "256MiB", MIB(8), GIB(1024), NULL,                       \
    "Memory for records downloaded from the store, allocated on demand. If memory is set, the "    \
    "default is at most a quarter of it.")                                                         \
KEY("tier-rate", tier_rate_bytes, SIZE, "0", 0, GIB(64), NULL,                                     \
    "Maximum average bytes per second that this node uploads to the store, and likewise "          \
    "downloads. 0: no limit.")                                                                     \
KEY("tier-upload-after", tier_upload_after_ms, DURATION, "1h", 100, DAYS(365), NULL,               \
    "Records are uploaded after this time even if they do not fill an object. A shorter time "     \
    "makes more and smaller objects.")                                                             \
SECTION("Links")                                                                                   \
KEY("link-token", link_token, LIST, "", 0, 1000,                                                   \
    "old servers=kafka-1:9093,kafka-2:9093 file=/run/secrets/kafka-token",                         \
    "Where a Link with the mechanism oauthbearer gets its token: the Link's name, "                \
    "servers=HOST:PORT,... (all that the Link may name), optionally ca=FILE or tls=off, and "      \
    "last either file=FILE or command=COMMAND. It is read again when a connection needs a new "    \
    "token. Can be repeated, or given as a list in the file. Every node needs it.")                \
SECTION("Rejection ledger")                                                                        \
KEY("ledger-rows", ledger_rows, NUMBER, "1000000", 1000, 100000000, NULL,                          \
    "Maximum number of rejections kept in the ledger; the oldest are deleted first.")              \
KEY("ledger-time", ledger_ms, DURATION, "30d", SECONDS(60), DAYS(36500), NULL,                     \
    "Rejections older than this are deleted from the ledger.")                                     \
SECTION("Stopping")                                                                                \
KEY("stop-grace", stop_grace_ms, DURATION, "10s", 0, SECONDS(600), NULL,                           \
    "How long requests in progress may take to finish after SIGTERM.")
/* clang-format on */

#endif
