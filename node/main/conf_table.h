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
#define CONFIG_KEYS(SECTION, KEY)                                                                   \
SECTION("The node")                                                                                \
KEY("data", data, TEXT, "", 0, 1000, "/var/lib/writ",                                              \
    "Data folder: identity, catalogue, journal, segments. All that the node keeps lies below it; "\
    "it is made at the first start if its parent exists.")                                        \
KEY("node", node, NUMBER, "", 1, INT32_MAX, "1",                                                  \
    "Number of this node, which stays the same for the life of its data folder. If set, the "     \
    "folder, bundle or join token must be this node's. Without it theirs counts; a node that "    \
    "begins a cluster alone is 1.")                                                               \
KEY("bundle", bundle, TEXT, "", 0, 1000, "/etc/writ/node-1.bundle",                                \
    "File made by writ init: who this node is among the first voters of a cluster. Read at the "   \
    "first start only, when it is taken into the data folder. Without it and without join the "    \
    "node begins a cluster alone (see new-cluster).")                                              \
KEY("join", join, TEXT, "", 0, 1000, "http://10.0.0.1:9192",                                       \
    "Admin address of any node of a cluster that this node joins at its first start, or several "  \
    "with commas: the next is asked when one does not answer. It gets its number there. With https:// the "       \
    "variable WRIT_CA may name a file with the authority.")                                                                               \
KEY("join-token", join_token, TEXT, "", 0, 255, NULL,                                              \
    "What writ node add printed: lets one node join.")                                             \
KEY("new-cluster", new_cluster, BOOL, "off", 0, 0, NULL,                                          \
    "Lets a node whose number is above 1 begin a cluster alone with an empty data folder. Without "\
    "it such a node is refused: its disk may not be mounted, or lost. A flag for one start, not "  \
    "for the file.")                                                                               \
KEY("cluster-id", cluster_id, TEXT, "", 0, 63, NULL,                                              \
    "If set, the data folder must belong to this cluster, and an empty one is refused unless the " \
    "node has a bundle or joins: so a node whose disk is not mounted does not begin a cluster of " \
    "its own. writ init prints it, writ status tells it.")                                         \
KEY("governance", governance, GOVERNANCE, "on", 0, 0, NULL,                                       \
    "Read at the first start of a cluster only, and in force where no Policy says otherwise. on: " \
    "every topic needs a contract. optional: topics may exist without one, and each contract "     \
    "counts. off: contracts are not looked at.")                                                  \
SECTION("Listeners")                                                                               \
KEY("kafka-listen", kafka_listen, LISTEN, "127.0.0.1:9092", 1, 255, NULL,                         \
    "Address for Kafka clients, without TLS and without logins. Port 0 picks a free one. off: "    \
    "clients come by the other listeners only.")                                                   \
KEY("kafka-advertise", kafka_advertise, ADDRESS, "", 0, 255, "broker-1.example.com:9092",          \
    "What clients are told to connect to. Empty: kafka-listen.")                                   \
KEY("listener", listener, LIST, "", 0, 1000,                                                       \
    "outside=0.0.0.0:9093 advertise=broker-1.example.com:9093 tls=on login=scram-sha-512",         \
    "A further listener for Kafka clients: NAME=HOST:PORT, then what else it has: advertise=HOST:PORT "\
    "(what clients are told), tls=on, certificates=optional or required (of clients), "            \
    "login=plain,scram-sha-256,scram-sha-512,oauthbearer (any of them). May stand several times, "  \
    "as a list in the file. Clients are told the addresses of the listener by which they came, so " \
    "its name is the same on all nodes.")                                                          \
KEY("tls-certificate", tls_certificate, TEXT, "", 0, 1000, "/etc/writ/tls.crt",                    \
    "File with this node's certificate for clients, and those between it and the authority (PEM). " \
    "Read anew when it changes.")                                                                  \
KEY("tls-key", tls_key, TEXT, "", 0, 1000, "/etc/writ/tls.key",                                    \
    "File with its private key (PEM).")                                                            \
KEY("tls-client-ca", tls_client_ca, TEXT, "", 0, 1000, "/etc/writ/clients-ca.crt",                 \
    "File with the authorities whose certificates clients may show (PEM). Read anew when it changes.") \
KEY("tls-client-crl", tls_client_crl, TEXT, "", 0, 1000, "/etc/writ/clients.crl",                  \
    "File with the lists of certificates that these authorities have revoked (PEM, several after each " \
    "other). Read anew when it changes; connections by a revoked certificate end.")                \
KEY("certificate-principal", certificate_principal, TEXT, "DEFAULT", 1, 1000, NULL,                \
    "What name a client's certificate stands for: rules as in Kafka's "                            \
    "ssl.principal.mapping.rules (RULE:pattern/replacement/, with L or U at the end for lower or "  \
    "upper case; DEFAULT: the whole subject), with commas; the first that fits counts.")           \
KEY("login-lifetime", login_lifetime_ms, DURATION, "0s", 0, DAYS(365), NULL,                       \
    "Clients that have logged in do it again within this time, which they do by themselves, or their " \
    "connection ends. 0s: a login lasts as long as the connection. That by a token ends with the token.") \
KEY("oauth-issuer", oauth_issuer, TEXT, "", 0, 1000, "https://login.example.com/realms/shop",       \
    "Who makes the tokens with which clients and people log in (OpenID Connect): its URL exactly as " \
    "tokens have it in \"iss\". Empty: no tokens are taken.")                                       \
KEY("oauth-audience", oauth_audience, TEXT, "", 0, 255, "writ",                                     \
    "What tokens must have in \"aud\": the name of this cluster at the issuer. Needed with "         \
    "oauth-issuer, for tokens that were made for other services do not count here.")               \
KEY("oauth-jwks", oauth_jwks, TEXT, "", 0, 1000, "/etc/writ/issuer-keys.json",                      \
    "URL or file of the issuer's public keys (JWK Set). Empty: as the issuer's discovery document " \
    "says. Read anew every 5 minutes (a file: 10 s), and when a token names a key that is not known.") \
KEY("oauth-principal-claim", oauth_principal_claim, TEXT, "sub", 1, 100, "preferred_username",      \
    "The claim of a token that is the principal's name.")                                          \
KEY("oauth-scope", oauth_scope, TEXT, "", 0, 255, "kafka",                                          \
    "If set, a word that tokens must have in \"scope\" or \"scp\".")                                \
KEY("oauth-clock-skew", oauth_clock_skew_ms, DURATION, "30s", 0, SECONDS(600), NULL,               \
    "By how much the issuer's clock and this node's may differ.")                                  \
KEY("admin-listen", admin_listen, ADDRESS, "127.0.0.1:9192", 1, 255, NULL,                        \
    "Address of the admin API, metrics and health checks (HTTP). Port 0 picks a free one.")       \
KEY("admin-tls", admin_tls, TEXT, "off", 1, 15, NULL,                                              \
    "on: the admin API speaks HTTPS only. optional: HTTPS, and HTTP with who does not begin with "  \
    "TLS, for the time in which tools change over. off: HTTP only.")                               \
KEY("admin-certificates", admin_certificates, TEXT, "none", 1, 15, NULL,                           \
    "Whether clients of the admin API show certificates: none, optional or required. Those of "    \
    "tls-client-ca count. required needs admin-tls: on.")                                                                        \
KEY("admin-advertise", admin_advertise, ADDRESS, "", 0, 255, "broker-1.example.com:9192",          \
    "What other nodes and tools are told to connect to. Empty: admin-listen.")                     \
KEY("peer-listen", peer_listen, ADDRESS, "", 0, 255, "10.0.0.1:9292",                              \
    "Address for the other nodes' control plane. Empty: the one in the bundle; without a bundle "  \
    "none, and no node can join.")                                                                 \
KEY("peer-advertise", peer_advertise, ADDRESS, "", 0, 255, "broker-1.example.com:9292",            \
    "What other nodes are told to connect to. Empty: peer-listen.")                                \
KEY("replica-listen", replica_listen, ADDRESS, "", 0, 255, "10.0.0.1:9392",                        \
    "Address for the other nodes' replication. Empty: the host of peer-listen and a free port; "   \
    "none for a node without peer-listen.")                                                        \
KEY("replica-advertise", replica_advertise, ADDRESS, "", 0, 255, "broker-1.example.com:9392",      \
    "What other nodes are told to fetch from. Empty: replica-listen.")                             \
SECTION("The cluster")                                                                             \
KEY("rack", rack, TEXT, "", 0, 255, "zone-a",                                                      \
    "Where the node stands: replicas of a partition are spread over racks.")                       \
KEY("cluster-tls", cluster_tls, BOOL, "on", 0, 0, NULL,                                            \
    "Mutual TLS between nodes. off is for tests on loopback addresses only; the same on all nodes.") \
KEY("liveness-timeout", liveness_ms, DURATION, "500ms", 100, SECONDS(60), NULL,                    \
    "A node that the controller has not heard for so long is fenced: it leads nothing any more.")  \
KEY("catalogue-lease", lease_ms, DURATION, "2s", 500, SECONDS(600), NULL,                          \
    "A node whose rules were not confirmed for so long refuses writes to governed topics. Bounds " \
    "how long a revocation may wait for a node that cannot be reached. The same on all nodes.")    \
KEY("replica-lag-time", replica_lag_ms, DURATION, "10s", 500, SECONDS(600), NULL,                  \
    "A follower that has not caught up for so long leaves the in-sync replicas.")                  \
KEY("rebalance-after", rebalance_ms, DURATION, "30s", 0, DAYS(7), NULL,                            \
    "When nodes hold unequally many replicas for so long (one joined, or was drained), the "       \
    "controller moves some, a few at a time. 0: never; replicas then lie where they are put. The " \
    "same on all nodes.")                                                                          \
KEY("move-rate", move_rate_bytes, SIZE, "64MiB", 0, GIB(64), NULL,                                 \
    "Most bytes a second that this node fetches for replicas that are being moved to it, so that "  \
    "moves and drains do not slow down clients. 0: no limit. Followers that catch up are never "   \
    "held.")                                                                                       \
KEY("election-timeout", election_ms, DURATION, "500ms", 200, SECONDS(60), NULL,                    \
    "Silence of the controller after which the voters elect another one, up to twice that.")       \
SECTION("Logs")                                                                                    \
KEY("log-file", log_file, TEXT, "", 0, 1000, "/var/log/writ/writ.log",                             \
    "File for log lines; SIGHUP opens it anew. Empty: standard error.")                            \
KEY("log-level", log_level, TEXT, "info", 1, 8, NULL,                                             \
    "debug, info, warn or error.")                                                                 \
SECTION("Topics")                                                                                  \
KEY("auto-create-topics", auto_create_topics, BOOL, "on", 0, 0, NULL,                             \
    "Let clients create topics by using them, where governance is off. Never in a governed name "\
    "space.")                                                                                      \
KEY("default-partitions", default_partitions, NUMBER, "1", 1, 1000, NULL,                          \
    "Partitions of a topic whose creator does not say.")                                           \
KEY("default-replicas", default_replicas, NUMBER, "0", 0, 100, NULL,                               \
    "Replicas of a topic whose creator does not say. 0: as many as there are nodes, at most 3.")    \
SECTION("Consumer groups")                                                                         \
KEY("groups-partitions", groups_partitions, NUMBER, "16", 1, 1000, NULL,                           \
    "Partitions of __consumer_offsets, when the first consumer group of the cluster makes it: "    \
    "each is led by a node that coordinates its groups.")                                          \
KEY("group-initial-rebalance-delay", group_initial_rebalance_delay_ms, DURATION, "3s", 0, SECONDS(3600), NULL,\
    "An empty group waits so long for further members before it hands out partitions.")            \
KEY("group-min-session-timeout", group_min_session_timeout_ms, DURATION, "6s", 1, SECONDS(3600), NULL,\
    "Shortest session timeout that a member may ask for.")                                         \
KEY("group-max-session-timeout", group_max_session_timeout_ms, DURATION, "30m", 1000, DAYS(7), NULL,\
    "Longest session timeout that a member may ask for.")                                          \
KEY("group-consumer-session-timeout", group_consumer_session_timeout_ms, DURATION, "45s", 100, SECONDS(3600), NULL,\
    "A member of the new protocol (group.protocol=consumer) that is not heard for so long is "     \
    "taken out.")                                                                                  \
KEY("group-consumer-heartbeat-interval", group_consumer_heartbeat_interval_ms, DURATION, "5s", 10, SECONDS(3600), NULL,\
    "Such members send heartbeats at least so often, and three times in a session; more often "    \
    "when they are likely to hear something.")                                                     \
KEY("group-max-members", group_max_members, NUMBER, "10000", 1, 1000000, NULL,                      \
    "Members of one group; further ones are refused.")                                             \
KEY("group-memory", group_memory_bytes, SIZE, "64MiB", MIB(1), GIB(64), NULL,                      \
    "Memory for the groups of one partition of __consumer_offsets. When it is full nothing "       \
    "new is taken.")                                                                               \
KEY("group-lag-interval", group_lag_ms, DURATION, "5s", 0, SECONDS(3600), NULL,                    \
    "How often a node looks how far the groups that it coordinates are behind, for its metrics. "  \
    "0: never.")                                                                                   \
KEY("offsets-retention", offsets_retention_ms, DURATION, "7d", SECONDS(1), DAYS(36500), NULL,      \
    "Committed offsets are kept so long after a group has lost its last member, or stopped "       \
    "reading their topic.")                                                                        \
KEY("transaction-max-timeout", transaction_max_timeout_ms, DURATION, "15m", 1000, DAYS(7), NULL,   \
    "Longest time that a producer may ask for its transactions. An open one holds up all who "     \
    "read committed records of its partitions.")                                                   \
SECTION("Limits")                                                                                  \
KEY("memory", memory_bytes, SIZE, "128MiB", MIB(8), INT64_MAX, NULL,                               \
    "Budget of request bytes in memory. When it is used up, connections are not read from.")      \
KEY("replay-memory", replay_memory_bytes, SIZE, "64MiB", MIB(1), INT64_MAX, NULL,                  \
    "Memory for the signatures seen, against replays. When it is full, signed topics answer with "\
    "a retriable error.")                                                                          \
KEY("once-memory", once_memory_bytes, SIZE, "256MiB", KIB(64), INT64_MAX, NULL,                    \
    "Memory for the ids of records that are stored once, 36 to 54 bytes each; taken as it is "     \
    "needed. When it is full, new ids get a retriable error.")                                     \
KEY("compaction-memory", compaction_memory_bytes, SIZE, "128MiB", KIB(16), GIB(32), NULL,          \
    "Memory for the keys of a round of compaction, 20 bytes each, taken only while it lasts. With "\
    "more keys than fit it takes several rounds.")                                                 \
KEY("request-max", request_max_bytes, SIZE, "32MiB", KIB(64), GIB(1), NULL,                        \
    "Largest request. A larger one closes the connection.")                                        \
KEY("fetch-max", fetch_max_bytes, SIZE, "55MiB", KIB(64), GIB(1), NULL,                            \
    "Largest Fetch answer, whatever the client asks for (but the first batch is always given).")  \
KEY("max-connections", max_connections, NUMBER, "10000", 1, 1000000, NULL,                         \
    "Kafka connections; further ones are closed at once. The process needs as many descriptors and "   \
    "4096; with fewer it takes fewer connections, and its start says how many.") \
KEY("max-pending-requests", max_pending_requests, NUMBER, "1000", 1, 60000, NULL,                  \
    "Unanswered requests of one connection; it is not read from beyond them.")                     \
KEY("request-timeout", request_timeout_ms, DURATION, "10s", SECONDS(1), SECONDS(600), NULL,        \
    "A request that has begun to arrive must be whole by then, or go on at 16 KiB/s at least.")   \
KEY("idle-timeout", idle_timeout_ms, DURATION, "10m", SECONDS(1), DAYS(7), NULL,                   \
    "A connection without requests, or one whose client leaves records unread, is closed after "   \
    "this time.")                                                                                  \
KEY("write-timeout", write_timeout_ms, DURATION, "30s", SECONDS(1), SECONDS(3600), NULL,           \
    "A client that takes none of its answers in memory for this time is disconnected. Records, "   \
    "which are sent from files, may rest for idle-timeout.")                                       \
KEY("judge-threads", judge_threads, NUMBER, "0", 0, 64, NULL,                                      \
    "Threads that check signatures and schemas. 0: one for each processor.")                       \
SECTION("Disk")                                                                                    \
KEY("free-space-min", free_space_min_bytes, SIZE, "256MiB", 0, INT64_MAX, NULL,                    \
    "With less free space than this in the data folder, writes are refused with a retriable "     \
    "error until there is room again. Reading goes on.")                                           \
KEY("journal-file", journal_file_bytes, SIZE, "32MiB", MIB(1), GIB(1), NULL,                       \
    "Size of one journal file. They are recycled. A third of it is the largest batch that is taken.")                                                \
KEY("journal-total", journal_bytes, SIZE, "256MiB", MIB(4), GIB(64), NULL,                         \
    "Bound of the journal, and so of what a start has to replay. At least four files.")            \
KEY("journal-group", journal_group_bytes, SIZE, "4MiB", KIB(64), MIB(256), NULL,                   \
    "Most bytes that one sync makes durable.")                                                     \
KEY("journal-direct", journal_direct, BOOL, "on", 0, 0, NULL,                                      \
    "Write the journal past the page cache (O_DIRECT) where the file system can: less processor "  \
    "time, steadier latency. Durable either way.")                                                 \
KEY("written-once-from", written_once_from_bytes, SIZE, "60KiB", 0, MIB(256), NULL,                \
    "So much waiting of one partition is written to its segment alone, not to the journal too. "   \
    "Where a sync takes more than 0.5 ms the node asks for as many times more. 0: never.")         \
KEY("cache-bypass-from", cache_bypass_from_bytes, SIZE, "128MiB", 0, GIB(64), NULL,                \
    "While a node takes more than this a second in large batches, those of partitions that "       \
    "nobody has read for a minute go past the page cache (O_DIRECT): producers are faster, and "   \
    "a consumer that comes later reads them from the disk. Durable either way. 0: never.")         \
KEY("reading-yields", reading_yields, BOOL, "on", 0, 0, NULL,                                      \
    "Consumers that read old records from the disk leave it to producers, as far as these need "   \
    "it, and what they have read leaves memory again. off: everybody reads as fast as the disk "   \
    "can, and the kernel keeps what it likes.")                                                    \
KEY("segment-size", segment_bytes, SIZE, "1GiB", MIB(1), GIB(2), NULL,                             \
    "A partition's segment is closed at this size. A topic may say otherwise.")                    \
KEY("segment-time", segment_ms, DURATION, "7d", SECONDS(1), DAYS(36500), NULL,                     \
    "A partition's segment is closed at this age. A topic may say otherwise.")                     \
SECTION("Records of what happened")                                                                \
KEY("ledger-rows", ledger_rows, NUMBER, "1000000", 1000, 100000000, NULL,                          \
    "Refusals kept in the ledger; the oldest go first.")                                           \
KEY("ledger-time", ledger_ms, DURATION, "30d", SECONDS(60), DAYS(36500), NULL,                     \
    "Refusals older than this leave the ledger.")                                                  \
SECTION("Stopping")                                                                                \
KEY("stop-grace", stop_grace_ms, DURATION, "10s", 0, SECONDS(600), NULL,                           \
    "SIGTERM: how long requests under way may take to finish.")
/* clang-format on */

#endif
