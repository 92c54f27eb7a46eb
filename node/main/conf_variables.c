#include "main/conf_parts.h"

#include "base/check.h"
#include "base/mem.h"
#include "disk/folder.h"
#include "identity/cluster_file.h"
#include "main/conf_key.h"

#include <ctype.h>
#include <sodium.h>
#include <stdio.h>

enum { NAME_BYTES = 80, CLUSTER_ID_CHARS = 22 };

static const char *variable_name(const struct conf_key *k, char name[NAME_BYTES])
{
    (void)snprintf(name, NAME_BYTES, "WRIT_%s", k->key);
    for (char *p = name; *p != '\0'; p++)
        *p = (char)(*p == '-' ? '_' : toupper((unsigned char)*p));
    return name;
}

/* NULL if the row has no variable that counts. */
static const char *value_for(const struct config *c, size_t row, const struct conf_host *host)
{
    char name[NAME_BYTES];
    if (conf_keys[row].key == NULL || c->given[row])
        return NULL;
    const char *value = host->variable(variable_name(&conf_keys[row], name));
    return value != NULL && *value != '\0' ? value : NULL;
}

static int set_from(struct config *c, size_t row, const char *value, struct err *err)
{
    const struct conf_key *k = &conf_keys[row];
    struct slice item;
    int rc = 0;
    c->from_variable[row] = true;
    if (k->type != CONFIG_LIST)
        rc = conf_set(c, slice_str(k->key), slice_str(value), err);
    while (k->type == CONFIG_LIST && rc == 0 && conf_next_item(&value, ";\n", &item))
        rc = conf_set(c, slice_str(k->key), item, err);
    return rc;
}

static void note_ignored(struct config *c, size_t row, const char *why)
{
    char name[NAME_BYTES];
    size_t n = strlen(c->ignored);
    int added =
        snprintf(c->ignored + n, sizeof c->ignored - n, "the variable %s is ignored: %.*s\n",
                 variable_name(&conf_keys[row], name), (int)strcspn(why, "\n"), why);
    if ((size_t)added >= sizeof c->ignored - n)
        c->ignored[n] = '\0';
}

/* Release 0.5.0 did not read WRIT_EDITION, so an environment may use it for something else, also
 * where all other variables are checked strictly. */
static bool is_foreign(size_t row, const char *value, struct err *why)
{
    return value != NULL && strcmp(conf_keys[row].key, "edition") == 0 &&
           conf_parse_edition("edition", value, NULL, why) != 0;
}

int conf_complete(struct config *c, const struct conf_host *host, struct err *err)
{
    char name[NAME_BYTES];
    struct err why;
    for (size_t row = 0; row < conf_keys_n; row++) {
        const char *value = value_for(c, row, host);
        if (is_foreign(row, value, &why))
            note_ignored(c, row, why.msg);
        else if (value != NULL && set_from(c, row, value, err) != 0)
            return err_wrap(err, "%s", variable_name(&conf_keys[row], name));
    }
    return conf_derive(c, host, err);
}

bool conf_is_from_variable(const struct config *c, const char *key)
{
    return c->from_variable[conf_key_named(key) - conf_keys];
}

/* ---- Ignoring unusable variables ---- */

bool conf_ignore_late(struct config *c, const char *key, const char *why)
{
    const struct conf_key *k = conf_key_named(key);
    ASSERT(k->guards == GUARDS_NOTHING);
    if (!conf_is_from_variable(c, key) || conf_is_from_variable(c, "data"))
        return false;
    note_ignored(c, (size_t)(k - conf_keys), why);
    return true;
}

/* The search for the variables with which the node can start. */
struct search {
    const struct config *base; /* from the flags and the file */
    const struct conf_host *host;
    struct config trial;
    int64_t node;                               /* of the data directory or the bundle; 0: none */
    char cluster_id[FOLDER_CLUSTER_ID_MAX + 1]; /* of the data directory; "": none */
    const char *value[CONFIG_ROWS_MAX];
    bool ignored[CONFIG_ROWS_MAX];
    struct err why[CONFIG_ROWS_MAX];
};

static void find_identity(struct search *s)
{
    struct err unused;
    folder_peek(s->base->data, &s->node, s->cluster_id);
    if (s->node != 0 || *s->base->bundle == '\0' || *s->base->join != '\0')
        return;
    struct link_bundle *bundle = MEM_NEW(struct link_bundle);
    if (cluster_file_read(s->base->bundle, bundle, &unused) == 0)
        s->node = bundle->identity.node_id;
    sodium_memzero(bundle, sizeof *bundle);
    mem_free(bundle);
}

static bool may_ignore(const struct search *s, size_t row)
{
    const struct config *c = s->base;
    bool has_cluster = *s->cluster_id != '\0' || *c->bundle != '\0' || *c->join != '\0' ||
                       (*c->cluster_nodes != '\0' && *c->cluster_secret_file != '\0');
    bool is_guard = conf_keys[row].guards == GUARDS_SECURITY ||
                    (conf_keys[row].guards == GUARDS_JOINING && !has_cluster);
    return s->value[row] != NULL && !s->ignored[row] && !is_guard;
}

/* A well-formed ID of another cluster is not reported here: it shows that the directory is the
 * wrong one, and stops the node later. */
static int check_alone(struct search *s, size_t row, struct err *err)
{
    const char *key = conf_keys[row].key;
    s->trial = *s->base;
    int rc = set_from(&s->trial, row, s->value[row], err);
    if (rc == 0 && strcmp(key, "node") == 0 && s->node != 0 && s->trial.node != s->node)
        return err_set(err, ERR_INVALID, "node: this is node %lld", (long long)s->node);
    if (rc == 0 && strcmp(key, "cluster-id") == 0 && strlen(s->value[row]) != CLUSTER_ID_CHARS &&
        strcmp(s->value[row], s->cluster_id) != 0)
        return err_set(err, ERR_INVALID, "cluster-id: \"%s\" is not the ID of a cluster",
                       s->value[row]);
    return rc;
}

/* Builds s->trial from the variables that are not ignored. Returns a bit for each check that fails,
 * or all bits if the checks cannot run. *err has the first failure. */
static uint64_t try_variables(struct search *s, struct err *err)
{
    char name[NAME_BYTES];
    s->trial = *s->base;
    for (size_t row = 0; row < conf_keys_n; row++) {
        if (s->value[row] == NULL || s->ignored[row] ||
            set_from(&s->trial, row, s->value[row], err) == 0)
            continue;
        (void)err_wrap(err, "%s", variable_name(&conf_keys[row], name));
        return UINT64_MAX;
    }
    return conf_derive(&s->trial, s->host, err) != 0 ? UINT64_MAX : conf_failures(&s->trial, err);
}

/* Ignores a variable without which some check passes and no other one starts to fail. */
static bool ignore_one(struct search *s, uint64_t failures)
{
    struct err unused;
    for (size_t row = 0; row < conf_keys_n; row++) {
        if (!may_ignore(s, row))
            continue;
        s->ignored[row] = true;
        uint64_t left = try_variables(s, &unused);
        s->ignored[row] = false;
        if (left == failures || (left & ~failures) != 0)
            continue;
        (void)try_variables(s, &s->why[row]);
        if (failures != UINT64_MAX)
            conf_explain(&s->trial, failures & ~left, &s->why[row]);
        s->ignored[row] = true;
        return true;
    }
    return false;
}

/* For variables that fail the same check: ignores all, and takes back those that do no harm. */
static void ignore_several(struct search *s)
{
    bool suspect[CONFIG_ROWS_MAX];
    for (size_t row = 0; row < conf_keys_n; row++) {
        suspect[row] = may_ignore(s, row);
        s->ignored[row] |= suspect[row];
    }
    for (size_t row = 0; row < conf_keys_n; row++) {
        if (!suspect[row])
            continue;
        s->ignored[row] = false;
        s->ignored[row] = try_variables(s, &s->why[row]) != 0;
    }
}

/* Leaves the result in s->trial. */
static int ignore_unusable(struct search *s, struct err *err)
{
    struct err unused;
    uint64_t failures;
    for (size_t row = 0; row < conf_keys_n; row++)
        if (may_ignore(s, row))
            s->ignored[row] = check_alone(s, row, &s->why[row]) != 0;
    do
        failures = try_variables(s, err);
    while (failures != 0 && ignore_one(s, failures));
    if (failures != 0)
        ignore_several(s);
    return try_variables(s, &unused) == 0 ? 0 : ERR_INVALID;
}

int conf_settle(struct config *c, const struct conf_host *host, struct err *err)
{
    struct search *s = MEM_NEW(struct search);
    int rc;
    s->base = c;
    s->host = host;
    for (size_t row = 0; row < conf_keys_n; row++) {
        s->value[row] = value_for(c, row, host);
        s->ignored[row] = is_foreign(row, s->value[row], &s->why[row]);
    }
    if (*c->data != '\0') {
        find_identity(s);
        rc = ignore_unusable(s, err);
    } else {
        rc = try_variables(s, err) == 0 ? 0 : ERR_INVALID;
    }
    for (size_t row = 0; row < conf_keys_n; row++)
        if (s->ignored[row])
            note_ignored(&s->trial, row, s->why[row].msg);
    if (rc == 0)
        *c = s->trial;
    mem_free(s);
    return rc;
}
