#include "main/production/options.h"

#include "decide/decide_production.h"
#include "main/conf_key.h"
#include "main/conf_parts.h"

#include <stddef.h>
#include <stdio.h>

enum {
    FOR_CREATE = 1 << PRODUCTION_CREATE,
    FOR_JOIN = 1 << PRODUCTION_JOIN,
    FOR_RENEW = 1 << PRODUCTION_RENEW,
    FOR_ALL = FOR_CREATE | FOR_JOIN | FOR_RENEW,
    PLAIN_TEXT_MAX_BYTES = 900,
};

#define OPTION_AT(member) offsetof(struct production_options, member)

static const struct production_flag {
    const char *name;
    size_t offset;
    bool is_switch;
    unsigned actions;
    bool is_shared; /* the open profile has it too */
} production_flags[] = {
    {"--production", OPTION_AT(production), true, FOR_ALL, false},
    {"--hosts", OPTION_AT(hosts), false, FOR_ALL, true},
    {"--out", OPTION_AT(out), false, FOR_ALL, true},
    {"--certificates", OPTION_AT(certificates), false, FOR_ALL, false},
    {"--names", OPTION_AT(names), false, FOR_ALL, false},
    {"--racks", OPTION_AT(racks), false, FOR_CREATE | FOR_JOIN, false},
    {"--backup", OPTION_AT(backup), false, FOR_CREATE | FOR_JOIN, false},
    {"--backup-environment", OPTION_AT(backup_environment), false, FOR_CREATE | FOR_JOIN, false},
    {"--administrator", OPTION_AT(administrator), false, FOR_CREATE, false},
    {"--data", OPTION_AT(data), false, FOR_CREATE, true},
    {"--governance", OPTION_AT(governance), false, FOR_CREATE, true},
    {"--settings", OPTION_AT(settings), false, FOR_CREATE, false},
    {"--token-file", OPTION_AT(token_file), false, FOR_CREATE, true},
    {"--restore", OPTION_AT(restore), true, FOR_CREATE, true},
    {"--standby", OPTION_AT(standby), true, FOR_CREATE, true},
    {"--join", OPTION_AT(join), false, FOR_JOIN, false},
    {"--join-token-file", OPTION_AT(join_token_file), false, FOR_JOIN, false},
    {"--renew", OPTION_AT(renew), true, FOR_RENEW, false},
};
enum { PRODUCTION_FLAGS_N = sizeof production_flags / sizeof *production_flags };

bool production_is_plain(const char *text)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/:,=+@[]";
    size_t n = strlen(text);
    return n > 0 && n <= PLAIN_TEXT_MAX_BYTES && strspn(text, allowed) == n;
}

/* PRODUCTION_FLAGS_N if there is no such flag. */
static size_t find_production_flag(const char *argument)
{
    struct slice name = slice_of(argument, strcspn(argument, "="));
    size_t k = 0;
    while (k < PRODUCTION_FLAGS_N && !slice_eq_str(name, production_flags[k].name))
        k++;
    return k;
}

bool production_has_own_flag(const char *argument)
{
    size_t k = find_production_flag(argument);
    return k < PRODUCTION_FLAGS_N && !production_flags[k].is_shared;
}

static int read_production_flags(struct production_options *o, int argc, const char *const *argv,
                                 struct err *err)
{
    bool given[PRODUCTION_FLAGS_N] = {false};
    for (int i = 0; i < argc; i++) {
        size_t k = find_production_flag(argv[i]);
        const char *value = strchr(argv[i], '=');
        if (k == PRODUCTION_FLAGS_N || (value && production_flags[k].is_switch))
            return err_set(err, ERR_INVALID, "unknown argument for the production profile: %s",
                           argv[i]);
        const struct production_flag *f = &production_flags[k];
        if (given[k])
            return err_set(err, ERR_INVALID, "%s is given twice", f->name);
        given[k] = true;
        if (f->is_switch) {
            memcpy((char *)o + f->offset, &given[k], sizeof(bool));
            continue;
        }
        if (value)
            value++;
        else if (i + 1 < argc && strncmp(argv[i + 1], "--", 2) != 0)
            value = argv[++i];
        if (!value || *value == '\0')
            return err_set(err, ERR_INVALID, "%s needs a value", f->name);
        memcpy((char *)o + f->offset, (const void *)&value, sizeof value);
    }
    o->action = o->join ? PRODUCTION_JOIN : PRODUCTION_CREATE;
    if (o->renew)
        o->action = PRODUCTION_RENEW;
    for (size_t k = 0; k < PRODUCTION_FLAGS_N; k++) {
        if (!given[k] || (production_flags[k].actions & (1U << o->action)) != 0)
            continue;
        if (o->action == PRODUCTION_CREATE)
            return err_set(err, ERR_INVALID, "%s needs --join", production_flags[k].name);
        return err_set(err, ERR_INVALID, "%s cannot be used with %s", production_flags[k].name,
                       o->renew ? "--renew" : "--join");
    }
    return 0;
}

int production_hosts(const char *list, struct production_host out[LINK_VOTERS_MAX], size_t *n,
                     struct err *err)
{
    char address[LINK_VOTERS_MAX][INIT_HOST_BYTES];
    int rc = init_hosts(list, address, n, err);
    for (size_t i = 0; rc == 0 && i < *n; i++) {
        const char *name = address[i] + (*address[i] == '[');
        if (!production_is_plain(name) || *name == '-' || *name == '.')
            return err_set(err, ERR_INVALID, "a certificate cannot name the host %s", name);
        memcpy(out[i].address, address[i], INIT_HOST_BYTES);
        (void)snprintf(out[i].name, INIT_HOST_BYTES, "%.*s", (int)strcspn(name, "]"), name);
        memcpy(out[i].rack, out[i].name, INIT_HOST_BYTES);
    }
    return rc;
}

static int take_racks(struct production_options *o, struct err *err)
{
    const char *rest = o->racks;
    struct slice rack;
    size_t n = 0;
    if (!production_is_plain(rest))
        return err_set(err, ERR_INVALID, "--racks: use only letters, digits and . _ - / :");
    for (; conf_next_item(&rest, ",", &rack); n++) {
        if (rack.n == 0 || rack.n >= INIT_HOST_BYTES)
            return err_set(err, ERR_INVALID, "--racks: a name has 1 to 255 characters");
        if (n < o->hosts_n)
            (void)snprintf(o->host[n].rack, INIT_HOST_BYTES, "%.*s", SLICE_FMT(rack));
    }
    if (n != o->hosts_n)
        return err_set(err, ERR_INVALID, "--racks needs one rack for each of the %zu hosts",
                       o->hosts_n);
    return 0;
}

static const char *fault_of_creation(const struct production_options *o)
{
    bool is_copy = o->restore || o->standby;
    if (o->restore && o->standby)
        return "use either --restore or --standby, not both";
    if (is_copy && o->administrator)
        return "--administrator cannot be used with --restore or --standby, which bring their "
               "users";
    if (o->production && !is_copy && o->hosts_n < PRODUCTION_NODES_MIN)
        return "a production cluster needs at least three hosts, because every topic has three "
               "replicas; without --production, one host on a network gets TLS and logins too";
    if (o->hosts_n % 2 == 0)
        return "the first hosts vote, so their number must be odd: list three or five, and add the "
               "others with --join";
    if (o->data && (*o->data != '/' || !production_is_plain(o->data)))
        return "--data must be an absolute path without spaces or special characters";
    if (o->governance && strcmp(o->governance, "on") != 0 &&
        strcmp(o->governance, "optional") != 0 && strcmp(o->governance, "off") != 0)
        return "--governance must be on, optional or off";
    return NULL;
}

static const char *fault_of_options(const struct production_options *o)
{
    if (o->backup && (!production_is_plain(o->backup) ||
                      (*o->backup != '/' && strncmp(o->backup, "s3://", 5) != 0)))
        return "--backup must be s3://BUCKET/PREFIX or an absolute path, without spaces or special "
               "characters";
    if (o->backup_environment && !o->backup)
        return "--backup-environment needs --backup";
    if (o->join && (!production_is_plain(o->join) || strncmp(o->join, "https://", 8) != 0))
        return "--join must be the https:// address of a running node, or several with commas";
    if (o->join && (!o->join_token_file || o->hosts_n != 1))
        return "--join needs one host, and --join-token-file with the output of writ node add or "
               "writ node replace";
    return o->action == PRODUCTION_CREATE ? fault_of_creation(o) : NULL;
}

int production_options_parse(struct production_options *o, int argc, const char *const *argv,
                             struct err *err)
{
    struct production_host name[LINK_VOTERS_MAX];
    size_t names_n;
    *o = (struct production_options){0};
    int rc = read_production_flags(o, argc, argv, err);
    if (rc != 0)
        return rc;
    if (!o->hosts || !o->out)
        return err_set(err, ERR_INVALID,
                       "the production profile needs --hosts and --out; see writ init --help");
    rc = production_hosts(o->hosts, o->host, &o->hosts_n, err);
    if (rc == 0 && o->racks)
        rc = take_racks(o, err);
    if (rc == 0 && o->names && production_hosts(o->names, name, &names_n, err) != 0)
        rc = err_wrap(err, "--names");
    const char *fault = rc == 0 ? fault_of_options(o) : NULL;
    if (fault)
        rc = err_set(err, ERR_INVALID, "%s", fault);
    if (!o->administrator)
        o->administrator = "administrator";
    return rc != 0 ? rc : conf_check_administrator("--administrator", o->administrator, err);
}
