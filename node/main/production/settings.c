#include "main/production/production.h"

#include "main/conf_events.h"
#include "main/conf_key.h"
#include "os/files.h"

#include <stdio.h>
#include <sys/stat.h>

enum { CLIENT_PORT = 9093, REPLICA_PORT = 9392, SETTINGS_MAX_BYTES = 32 * 1024 };

static const char *const reserved_keys[] = {
    "node",           "node-from-hostname", "bundle",          "join",
    "join-ca",        "join-token",         "join-token-file", "new-cluster",
    "open",           "cluster-nodes",      "advertise-host",  "rack",
    "kafka-listen",   "kafka-advertise",    "listener",        "admin-listen",
    "admin-tls",      "admin-advertise",    "peer-listen",     "peer-advertise",
    "replica-listen", "replica-advertise",  "cluster-tls",     "tls-certificate",
    "tls-key",
};

static bool has_setting(const struct config *c, const char *key)
{
    return c->given[conf_key_named(key) - conf_keys];
}

static int check_events_closed(struct config *c, struct err *err)
{
    struct conf_events listener[GATEWAY_LISTENERS_MAX];
    size_t n = 0;
    (void)snprintf(c->tls_certificate, sizeof c->tls_certificate, "/etc/writ/tls.crt");
    (void)snprintf(c->tls_key, sizeof c->tls_key, "/etc/writ/tls.key");
    int rc = conf_events(c, listener, &n, err);
    for (size_t i = 0; rc == 0 && i < n; i++)
        if (!listener[i].tls || listener[i].anonymous)
            rc = err_set(err, ERR_INVALID, "events-listen needs tls=on, without anonymous=on");
    return rc;
}

int settings_load(const char *path, bool is_saved, struct config *c, struct bytes *text,
                  struct err *err)
{
    struct stat file;
    if (stat(path, &file) != 0 || !S_ISREG(file.st_mode)) /* it is read twice */
        return err_set(err, ERR_INVALID, "%s does not exist, or is not a regular file", path);
    int rc = file_read_text(path, SETTINGS_MAX_BYTES, text, err);
    if (rc == 0 && text->n == 0)
        rc = err_set(err, ERR_INVALID, "%s is empty", path);
    if (rc == 0)
        rc = conf_load(c, path, err);
    if (rc != 0)
        return rc;
    for (size_t i = 0; i < sizeof reserved_keys / sizeof *reserved_keys; i++)
        if (has_setting(c, reserved_keys[i]))
            return err_set(err, ERR_INVALID, "%s: writ init manages the setting %s for each node",
                           path, reserved_keys[i]);
    if (c->outdated.code != 0)
        return err_set(err, c->outdated.code, "%s", c->outdated.msg);
    if (has_setting(c, "cluster-id") != is_saved)
        return err_set(err, ERR_INVALID, "%s must %s cluster-id", path,
                       is_saved ? "have" : "not have");
    if ((is_saved || has_setting(c, "data")) && (*c->data != '/' || !production_is_plain(c->data)))
        return err_set(err, ERR_INVALID,
                       "%s: data must be an absolute path without spaces or special characters",
                       path);
    /* The text will follow other settings, in the same YAML mapping. */
    for (const char *line = bytes_cstr(text); *line != '\0'; line += strspn(line, "\n")) {
        if (*line == '{' || strncmp(line, "---", 3) == 0 || strncmp(line, "...", 3) == 0)
            return err_set(err, ERR_INVALID, "%s must have only lines of key: value", path);
        line += strcspn(line, "\n");
    }
    if (text->p[text->n - 1] != '\n')
        bytes_add_u8(text, '\n');
    return check_events_closed(c, err) != 0 ? err_wrap(err, "%s", path) : 0;
}

static void put_quoted(struct bytes *out, const char *key, const char *value)
{
    char quoted[CONFIG_TEXT_MAX + 2];
    (void)snprintf(quoted, sizeof quoted, "\"%.*s\"", CONFIG_TEXT_MAX - 1, value);
    conf_line(out, key, quoted);
}

int settings_begin(const struct production_options *o, const char *cluster_id, struct config *c,
                   struct bytes *out, struct err *err)
{
    const struct {
        const char *key, *flag, *fallback;
    } shared[] = {
        {"cluster-id", NULL, cluster_id},    {"data", o->data, "/var/lib/writ"},
        {"governance", o->governance, "on"}, {"metrics-login", NULL, "on"},
        {"replace-after", NULL, "10m"},
    };
    bytes_add_str(out, "\n# ---- The same on all nodes ----\n");
    for (size_t i = 0; i < sizeof shared / sizeof *shared; i++) {
        const char *key = shared[i].key;
        const char *value = shared[i].flag ? shared[i].flag : shared[i].fallback;
        if (has_setting(c, key) && shared[i].flag)
            return err_set(err, ERR_INVALID, "give %s either as --%s or in %s", key, key,
                           o->settings);
        if (has_setting(c, key))
            continue;
        int rc = conf_set(c, slice_str(key), slice_str(value), err);
        if (rc != 0)
            return rc;
        put_quoted(out, key, value);
    }
    bytes_add_u8(out, '\n');
    return 0;
}

static void put_address(struct bytes *out, const char *key, const char *host, int port)
{
    char value[CONFIG_TEXT_MAX];
    (void)snprintf(value, sizeof value, "%s:%d", host, port);
    put_quoted(out, key, value);
}

void settings_write_node(const struct production_options *o, size_t i, const struct config *shared,
                         struct bytes *out)
{
    const struct production_host *host = &o->host[i];
    char value[CONFIG_TEXT_MAX];
    bytes_printf(out,
                 "# The node on %s. Created by writ init.\n"
                 "# writ check-config FILE validates this file. To list all settings with their "
                 "defaults:\n"
                 "# writ check-config --print sample\n",
                 host->name);
    if (o->action == PRODUCTION_CREATE) {
        (void)snprintf(value, sizeof value, "%zu", i + 1);
        conf_line(out, "node", value);
        conf_line(out, "bundle", "/etc/writ/node.bundle");
    }
    put_quoted(out, "rack", host->rack);
    conf_line(out, "kafka-listen", "off");
    (void)snprintf(value, sizeof value, "clients=%s:%d tls=on login=scram-sha-512,scram-sha-256%s",
                   host->address, CLIENT_PORT, *shared->oauth_issuer != '\0' ? ",oauthbearer" : "");
    put_quoted(out, "listener", value);
    put_address(out, "admin-listen", host->address, PRODUCTION_ADMIN_PORT);
    conf_line(out, "admin-tls", "on");
    conf_line(out, "tls-certificate", "/etc/writ/tls.crt");
    conf_line(out, "tls-key", "/etc/writ/tls.key");
    put_address(out, "peer-listen", host->address, INIT_PEER_PORT);
    put_address(out, "replica-listen", host->address, REPLICA_PORT);
}
