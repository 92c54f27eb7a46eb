#include "main/conf_parts.h"

#include "disk/folder.h"
#include "main/conf_key.h"
#include "main/conf_removed.h"

#include <ctype.h>
#include <stdio.h>

enum { NAME_BYTES = 80 };

/* Returns NULL if the key's variable is unset or empty. */
static const char *value_for(const char *key, const struct conf_host *host, char name[NAME_BYTES])
{
    (void)snprintf(name, NAME_BYTES, "WRIT_%s", key);
    for (char *p = name; *p != '\0'; p++)
        *p = (char)(*p == '-' ? '_' : toupper((unsigned char)*p));
    const char *value = host->variable(name);
    return value != NULL && *value != '\0' ? value : NULL;
}

static int set_from(struct config *c, const struct conf_key *k, const char *value, struct err *err)
{
    struct slice item;
    int rc = 0;
    if (k->type != CONFIG_LIST)
        return conf_set(c, slice_str(k->key), slice_str(value), err);
    while (rc == 0 && conf_next_item(&value, ";\n", &item))
        rc = conf_set(c, slice_str(k->key), item, err);
    return rc;
}

int conf_complete(struct config *c, const struct conf_host *host, struct err *err)
{
    char name[NAME_BYTES];
    for (size_t i = 0; conf_removed_key(i) != NULL; i++) {
        const char *value = value_for(conf_removed_key(i), host, name);
        if (value != NULL)
            (void)conf_drop_removed(c, name, conf_removed_key(i), slice_str(value));
    }
    for (size_t row = 0; row < conf_keys_n; row++) {
        const struct conf_key *k = &conf_keys[row];
        const char *value = k->key != NULL && !c->given[row] ? value_for(k->key, host, name) : NULL;
        if (value != NULL && set_from(c, k, value, err) != 0)
            return err_wrap(err, "%s", name);
    }
    return conf_derive(c, host, err);
}

static bool has_cluster(const char *data)
{
    char cluster_id[FOLDER_CLUSTER_ID_MAX + 1];
    int64_t node;
    folder_peek(data, &node, cluster_id);
    return *cluster_id != '\0';
}

int conf_settle(struct config *c, const struct conf_host *host, struct err *err)
{
    int rc = conf_complete(c, host, err);
    if (rc == 0)
        rc = conf_check(c, err);
    if (rc == 0 && c->outdated.code != 0 && !has_cluster(c->data))
        rc = err_set(err, c->outdated.code, "%s", c->outdated.msg);
    return rc;
}
