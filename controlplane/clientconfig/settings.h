/* The settings with which a client connects, under the names that each library gives them. */
#ifndef CLIENTCONFIG_SETTINGS_H
#define CLIENTCONFIG_SETTINGS_H

#include "clientconfig/description.h"
#include "policy/contract.h"

/* One application's way into the cluster. All is borrowed, and a text that is absent is NULL. */
struct connect_client {
    const struct connect_description *cluster;
    const struct connect_listener *listener;
    bool logs_in;
    enum connect_mechanism mechanism;
    const char *user, *password; /* with OAUTHBEARER, the client's ID and secret at the issuer */
    const char *token_endpoint, *scope;
    const char *http_token; /* a token of Writ, for the schema registry and events over HTTP */
    /* Both are NULL if the system's authorities suffice. Otherwise the first is set, and the second
     * too for the formats that need a file. */
    const char *authorities, *authorities_file;
    const char *certificate_file, *key_file; /* in PEM; for Java they are the same file */
    enum contract_partitioner partitioner;   /* Java has no setting for crc32 */
};

enum { CONNECT_SETTINGS_MAX = 28 };

/* Most consumers would otherwise read the records of aborted transactions. It is the default of
 * librdkafka, whose share consumer rejects the setting, so connect_librdkafka_settings omits it. */
#define CONNECT_ISOLATION "read_committed"

/* librdkafka before 1.9 rejects this setting, and kcat is often linked with such a version. */
#define CONNECT_SETUP_TIMEOUT "socket.connection.setup.timeout.ms"

struct connect_settings {
    struct connect_setting {
        const char *name, *value;
    } item[CONNECT_SETTINGS_MAX];
    size_t n;
};

/* Java's settings, by who reads them. Frameworks take each part under a prefix of their own. */
enum {
    CONNECT_PART_SERVERS = 1 << 0,
    CONNECT_PART_CONNECTION = 1 << 1, /* TLS, the login and the timeout of any Kafka client */
    CONNECT_PART_PRODUCER = 1 << 2,
    CONNECT_PART_CONSUMER = 1 << 3,
    CONNECT_PART_REGISTRY = 1 << 4,
    CONNECT_PARTS_OF_JAVA = (1 << 5) - 1,
    CONNECT_PART_IDEMPOTENCE = 1 << 5,
    CONNECT_PART_LARGE_REQUESTS = 1 << 6,
    CONNECT_PART_INTERNAL_TOPICS = 1 << 7,
};

/* Each appends to *out. Values borrow from the client, or are in the arena. */
void connect_java_settings(const struct connect_client *c, unsigned parts, struct arena *a,
                           struct connect_settings *out);
void connect_librdkafka_settings(const struct connect_client *c, struct arena *a,
                                 struct connect_settings *out);
/* For the registry client of confluent-kafka. */
void connect_registry_settings(const struct connect_client *c, struct arena *a,
                               struct connect_settings *out);

bool connect_uses_oauth(const struct connect_client *c);
/* Whether the client reaches the registry by HTTPS. Only then is the registry given the
 * credentials of the Kafka login. */
bool connect_registry_is_encrypted(const struct connect_client *c);
bool connect_registry_has_login(const struct connect_client *c);
bool connect_registry_has_certificate(const struct connect_client *c);
/* The URL by which the client reaches an admin listener. */
const char *connect_registry_url(const struct connect_client *c, const struct connect_http *h,
                                 struct arena *a);

#endif
