/* Everything is prepared in memory, so that a wrong input leaves no file behind. */
#include "main/production/production.h"

#include "base/arena.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "identity/cluster_file.h"
#include "identity/secret_file.h"
#include "main/conf_parts.h"
#include "os/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    STATUS_REJECTED = 1,
    STATUS_USAGE = 2,
    INPUT_MAX_BYTES = 1 << 20,
    PASSWORD_RANDOM_BYTES = 24,
    OUTPUTS_MAX = LINK_VOTERS_MAX + 6,
};

#define SHARED_FILE     "cluster.conf"
#define NAMES_FILE      "names"
#define PASSPHRASE_FILE "backup.passphrase"

const char production_help[] =
    "\n"
    "With the production profile, the cluster has TLS, logins, access control and an "
    "administrator\n"
    "from its first start (docs/how-to/production.md). DIR, which must be empty, receives a "
    "script\n"
    "for each host, which sets up and starts its node:\n"
    "  ssh HOST sudo sh < DIR/HOST.sh\n"
    "Then delete the scripts, and keep the other files secret, except ca.crt, which clients "
    "need.\nEach of these options also selects the profile:\n\n"
    "  --racks LIST               the rack or zone of each host (each host is its own rack)\n"
    "  --backup LOCATION          back up hourly from the first host, to s3://BUCKET/PREFIX or a "
    "directory\n"
    "  --backup-environment FILE  lines of NAME=VALUE for that job, such as AWS_ACCESS_KEY_ID\n"
    "  --certificates DIR         use your own authority: DIR has ca.crt, and either ca.key or\n"
    "                             HOST.crt and HOST.key for each host (an authority is generated)\n"
    "  --names LIST               further names for every certificate, such as a load balancer's\n"
    "  --administrator NAME       the first user (administrator)\n"
    "  --settings FILE            further settings for all nodes\n"
    "  --join URL                 write the script of one further host, for the cluster in DIR\n"
    "  --join-token-file FILE     with --join: the output of writ node add or replace; - is stdin\n"
    "  --renew                    write scripts that give the hosts new certificates\n";

struct init_output {
    char name[INIT_HOST_BYTES + 8];
    unsigned mode;
    struct bytes text;
};

struct production {
    struct production_options o;
    struct config shared;
    struct bytes shared_text, trusted, backup_environment, passphrase, join_token;
    struct key_pair authority; /* its key is empty if certificates must be supplied */
    /* The names in a certificate. The first is that of the host whose script is being written. */
    struct production_host name[1 + LINK_VOTERS_MAX];
    size_t names_n;
    struct link_bundle bundle[LINK_VOTERS_MAX];
    struct init_output output[OUTPUTS_MAX];
    size_t outputs_n;
    struct arena paths;
};

static void erase_text(struct bytes *b)
{
    if (b->cap > 0)
        sodium_memzero(b->p, b->cap);
    bytes_free(b);
}

static void production_free(struct production *p)
{
    for (size_t i = 0; i < p->outputs_n; i++)
        erase_text(&p->output[i].text);
    bytes_free(&p->shared_text);
    bytes_free(&p->trusted);
    erase_text(&p->backup_environment);
    erase_text(&p->passphrase);
    erase_text(&p->join_token);
    key_pair_free(&p->authority);
    arena_free(&p->paths);
    sodium_memzero(p, sizeof *p);
    mem_free(p);
}

static struct bytes *add_output(struct production *p, const char *name, const char *suffix,
                                unsigned mode)
{
    ASSERT(p->outputs_n < OUTPUTS_MAX);
    struct init_output *f = &p->output[p->outputs_n++];
    (void)snprintf(f->name, sizeof f->name, "%s%s", name, suffix);
    f->mode = mode;
    return &f->text;
}

static const char *path_in(struct production *p, const char *directory, const char *name,
                           const char *suffix)
{
    return arena_printf(&p->paths, "%s/%s%s", directory, name, suffix);
}

/* ---- Certificates ---- */

static int read_certificates(const char *path, struct bytes *out, struct err *err)
{
    struct bytes text = {0};
    int rc = file_read_text(path, INPUT_MAX_BYTES, &text, err);
    if (rc == 0 && certificates_copy(bytes_slice(&text), out) == 0)
        rc = err_set(err, ERR_INVALID, "%s has no certificate in PEM", path);
    erase_text(&text);
    return rc;
}

static int read_authority(struct production *p, const char *directory, struct err *err)
{
    const char *key = path_in(p, directory, "ca", ".key");
    int rc = read_certificates(path_in(p, directory, "ca", ".crt"), &p->authority.chain, err);
    if (rc == 0 && access(key, F_OK) == 0)
        rc = file_read_text(key, INPUT_MAX_BYTES, &p->authority.key, err);
    return rc;
}

/* A supplied certificate takes precedence over a new one. */
static int certify_host(struct production *p, size_t i, struct key_pair *out, struct err *err)
{
    const char *host = p->o.host[i].name, *directory = p->o.certificates;
    const char *supplied = directory ? path_in(p, directory, host, ".crt") : NULL;
    int rc;
    p->name[0] = p->o.host[i];
    if (supplied && access(supplied, F_OK) == 0) {
        rc = read_certificates(supplied, &out->chain, err);
        if (rc == 0)
            rc = file_read_text(path_in(p, directory, host, ".key"), INPUT_MAX_BYTES, &out->key,
                                err);
    } else if (p->authority.key.n > 0) {
        rc = certificates_issue(&p->authority, p->name, p->names_n, out, err);
    } else {
        rc = err_set(err, ERR_NOT_FOUND,
                     "%s has no ca.key; give --certificates a directory with ca.crt, and either "
                     "ca.key or %s.crt and %s.key",
                     directory ? directory : p->o.out, host, host);
    }
    if (rc == 0)
        rc = certificates_check(out, bytes_slice(&p->trusted), p->name, p->names_n, err);
    return rc != 0 ? err_wrap(err, "the certificate of %s", host) : 0;
}

/* Later runs use the names of the last one that had --names. */
static int take_names(struct production *p, struct err *err)
{
    const char *saved = path_in(p, p->o.out, NAMES_FILE, ""), *list = p->o.names;
    char line[CONFIG_TEXT_MAX];
    size_t n = 0;
    int rc = 0;
    if (list) {
        bytes_printf(add_output(p, NAMES_FILE, "", 0644), "%s\n", list);
    } else if (access(saved, F_OK) == 0) {
        rc = secret_file_line(saved, line, sizeof line, err);
        list = line;
    }
    if (rc == 0 && list)
        rc = production_hosts(list, p->name + 1, &n, err);
    p->names_n = 1 + n;
    return rc;
}

/* ---- A new cluster ---- */

static int check_unused(const char *path, struct err *err)
{
    DIR *directory = opendir(path);
    if (!directory)
        return errno == ENOENT ? 0 : err_set(err, ERR_IO, "%s: %s", path, strerror(errno));
    bool is_empty = true;
    for (const struct dirent *e; is_empty && (e = readdir(directory)) != NULL;)
        is_empty = strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0;
    (void)closedir(directory);
    return is_empty ? 0
                    : err_set(err, ERR_CONFLICT,
                              "%s is not empty, and nothing was changed. For a new cluster, use "
                              "another directory; for the one in it, use --join or --renew",
                              path);
}

/* Without an administrator, the operator needs the admin token. */
static void make_login(struct production *p, const uint8_t secret[32], struct link_production *out)
{
    if (p->o.restore || p->o.standby) {
        struct bytes *token = add_output(p, "admin", ".token", 0600);
        base64url_add(token, slice_of(secret, 32));
        bytes_add_u8(token, '\n');
        return;
    }
    uint8_t random[PASSWORD_RANDOM_BYTES];
    char password[2 * PASSWORD_RANDOM_BYTES + 1];
    randombytes_buf(random, sizeof random);
    sodium_bin2hex(password, sizeof password, random, sizeof random);
    conf_set_administrator(out, p->o.administrator, password);
    bytes_printf(add_output(p, "administrator", ".login", 0600), "%s:%s\n", p->o.administrator,
                 password);
    sodium_memzero(random, sizeof random);
    sodium_memzero(password, sizeof password);
}

/* Also without --backup, for a node that joins later with that option. */
static void make_passphrase(struct production *p)
{
    uint8_t random[PASSWORD_RANDOM_BYTES];
    randombytes_buf(random, sizeof random);
    hex_add(&p->passphrase, slice_of(random, sizeof random));
    bytes_add_u8(&p->passphrase, '\n');
    bytes_add_slice(add_output(p, PASSPHRASE_FILE, "", 0600), bytes_slice(&p->passphrase));
    sodium_memzero(random, sizeof random);
}

static int make_bundles(struct production *p, struct err *err)
{
    const struct production_options *o = &p->o;
    struct link_voter voter[LINK_VOTERS_MAX] = {0};
    struct link_production production = {.is_on = true};
    for (size_t i = 0; i < o->hosts_n; i++) {
        voter[i].node_id = (int32_t)i + 1;
        (void)snprintf(voter[i].address, sizeof voter[i].address, "%.250s:%d", o->host[i].address,
                       INIT_PEER_PORT);
    }
    uint8_t secret[32];
    int rc = link_bundles_make(voter, o->hosts_n, p->bundle, err);
    if (rc != 0)
        return rc;
    randombytes_buf(secret, sizeof secret);
    if (o->token_file && (rc = secret_file_admin_token(o->token_file, secret, err)) != 0)
        return rc;
    make_login(p, secret, &production);
    for (size_t i = 0; i < o->hosts_n; i++) {
        link_bundle_set_admin(&p->bundle[i], secret);
        p->bundle[i].await_restore = o->restore;
        p->bundle[i].is_standby = o->standby;
        p->bundle[i].production = production;
    }
    sodium_memzero(secret, sizeof secret);
    return 0;
}

static int prepare_cluster(struct production *p, struct err *err)
{
    const struct production_options *o = &p->o;
    const char *cluster_id = p->bundle[0].identity.cluster_id;
    struct bytes further = {0};
    int rc = check_unused(o->out, err);
    if (rc == 0 && o->settings)
        rc = settings_load(o->settings, false, &p->shared, &further, err);
    if (rc == 0)
        rc = make_bundles(p, err);
    if (rc == 0)
        rc = settings_begin(o, cluster_id, &p->shared, &p->shared_text, err);
    bytes_add_slice(&p->shared_text, bytes_slice(&further));
    bytes_free(&further);
    if (rc == 0)
        rc = o->certificates ? read_authority(p, o->certificates, err)
                             : certificates_make_authority(cluster_id, &p->authority, err);
    if (rc != 0)
        return rc;
    bytes_add_slice(&p->trusted, bytes_slice(&p->authority.chain));
    bytes_add_slice(add_output(p, SHARED_FILE, "", 0644), bytes_slice(&p->shared_text));
    bytes_add_slice(add_output(p, "ca", ".crt", 0644), bytes_slice(&p->trusted));
    if (!o->certificates)
        bytes_add_slice(add_output(p, "ca", ".key", 0600), bytes_slice(&p->authority.key));
    make_passphrase(p);
    return 0;
}

/* ---- An existing cluster ---- */

static int read_join_token(struct production *p, struct err *err)
{
    char line[256];
    struct link_token token;
    int rc = secret_file_line(p->o.join_token_file, line, sizeof line, err);
    if (rc == 0)
        rc = link_token_read(line, &token, err);
    if (rc == 0)
        bytes_printf(&p->join_token, "%s\n", line);
    sodium_memzero(line, sizeof line);
    sodium_memzero(&token, sizeof token);
    return rc != 0 ? err_wrap(err, "--join-token-file") : 0;
}

/* A new timer uses the cluster's passphrase. One that has none gets it now. */
static int read_passphrase(struct production *p, struct err *err)
{
    const char *path = path_in(p, p->o.out, PASSPHRASE_FILE, "");
    char line[1024];
    if (access(path, F_OK) != 0) {
        make_passphrase(p);
        return 0;
    }
    int rc = secret_file_line(path, line, sizeof line, err);
    if (rc == 0)
        bytes_printf(&p->passphrase, "%s\n", line);
    sodium_memzero(line, sizeof line);
    return rc;
}

static int load_cluster(struct production *p, struct err *err)
{
    const struct production_options *o = &p->o;
    const char *saved = path_in(p, o->out, SHARED_FILE, "");
    if (access(saved, F_OK) != 0)
        return err_set(err, ERR_NOT_FOUND,
                       "%s: %s; --out must name the directory in which the cluster was created",
                       saved, strerror(errno));
    int rc = settings_load(saved, true, &p->shared, &p->shared_text, err);
    /* The clients have this file, so a certificate from another authority would lock them out. */
    if (rc == 0)
        rc = read_certificates(path_in(p, o->out, "ca", ".crt"), &p->trusted, err);
    if (rc == 0)
        rc = read_authority(p, o->certificates ? o->certificates : o->out, err);
    if (rc == 0 && o->backup)
        rc = read_passphrase(p, err);
    return rc == 0 && o->join ? read_join_token(p, err) : rc;
}

/* ---- The files ---- */

static int prepare_script(struct production *p, size_t i, struct err *err)
{
    const struct production_options *o = &p->o;
    struct key_pair tls = {0};
    struct bytes configuration = {0}, bundle = {0};
    int rc = certify_host(p, i, &tls, err);
    if (o->action != PRODUCTION_RENEW) {
        settings_write_node(o, i, &p->shared, &configuration);
        bytes_add_slice(&configuration, bytes_slice(&p->shared_text));
    }
    if (o->action == PRODUCTION_CREATE)
        link_bundle_write(&p->bundle[i], &bundle);
    const struct script_contents contents = {
        .shared = &p->shared,
        .tls = &tls,
        .configuration = bytes_slice(&configuration),
        .trusted = bytes_slice(&p->trusted),
        .backup_environment = bytes_slice(&p->backup_environment),
        .passphrase = bytes_slice(&p->passphrase),
        .secret = bytes_slice(o->join ? &p->join_token : &bundle)};
    if (rc == 0)
        script_write(o, i, &contents,
                     add_output(p, o->host[i].name, o->renew ? ".renew.sh" : ".sh", 0600));
    key_pair_free(&tls);
    bytes_free(&configuration);
    erase_text(&bundle);
    return rc;
}

static int store_outputs(const struct production *p, struct err *err)
{
    const char *out = p->o.out;
    if (mkdir(out, 0700) != 0 && errno != EEXIST)
        return err_set(err, ERR_IO, "%s cannot be created: %s", out, strerror(errno));
    int dir_fd = open(out, O_RDONLY | O_DIRECTORY | O_CLOEXEC), rc = 0;
    if (dir_fd < 0)
        return err_set(err, ERR_IO, "%s cannot be opened: %s", out, strerror(errno));
    for (size_t i = 0; rc == 0 && i < p->outputs_n; i++) {
        const struct init_output *f = &p->output[i];
        rc = small_file_store(dir_fd, f->name, f->mode, bytes_slice(&f->text), err);
    }
    (void)close(dir_fd);
    return rc;
}

/* ---- What to do next ---- */

/* Returns a rack without which the voters have no majority, or NULL. */
static const char *crowded_rack(const struct production_options *o)
{
    for (size_t i = 0; i < o->hosts_n; i++) {
        size_t n = 0;
        for (size_t k = 0; k < o->hosts_n; k++)
            n += strcmp(o->host[i].rack, o->host[k].rack) == 0;
        if (2 * n > o->hosts_n)
            return o->host[i].rack;
    }
    return NULL;
}

static void describe_cluster(const struct production_options *o, struct bytes *out)
{
    const char *rack = crowded_rack(o);
    bytes_printf(out,
                 "Commands reach the cluster with:\n"
                 "  --server https://%s:%d --ca %s/ca.crt --token-file %s/%s\n"
                 "Clients need ca.crt. Keep the rest of %s secret; you need it to add nodes and to "
                 "renew certificates.\n",
                 o->host[0].address, PRODUCTION_ADMIN_PORT, o->out, o->out,
                 o->restore || o->standby ? "admin.token" : "administrator.login", o->out);
    if (o->racks && rack)
        bytes_printf(out,
                     "warning: the cluster stops if the rack %s fails, because most voters are "
                     "there; use three racks\n",
                     rack);
    if (o->hosts_n == 1 && !o->restore && !o->standby)
        bytes_add_str(out, "warning: a single node has the only copy of every record\n");
    if (!o->backup)
        bytes_add_str(out, "warning: without --backup, nothing backs up this cluster\n");
    else if (o->restore)
        bytes_printf(out,
                     "After the restore, run on %s: systemctl enable --now writ-backup.timer\n",
                     o->host[0].name);
}

static void report_outputs(const struct production *p)
{
    const struct production_options *o = &p->o;
    const struct init_output *script = &p->output[p->outputs_n - o->hosts_n];
    struct bytes text = {0};
    bytes_add_str(&text, "\nRun each script on its machine, and then delete it, because it "
                         "contains secrets:\n");
    for (size_t i = 0; i < o->hosts_n; i++) {
        (void)printf("%s/%s\n", o->out, script[i].name);
        bytes_printf(&text, "  ssh %s sudo sh < %s/%s\n", o->host[i].name, o->out, script[i].name);
    }
    if (o->action == PRODUCTION_CREATE)
        describe_cluster(o, &text);
    if (p->passphrase.n > 0)
        bytes_printf(&text,
                     "Keep a copy of %s/" PASSPHRASE_FILE " away from the nodes and the backup. "
                     "Without it, a restore loses the secrets of pseudonyms, webhooks and links.\n",
                     o->out);
    if (!o->racks && !o->renew)
        bytes_add_str(&text, "Without --racks, each new host is its own rack.\n");
    (void)fflush(stdout);
    (void)fputs(bytes_cstr(&text), stderr);
    bytes_free(&text);
}

static int write_production(struct production *p, struct err *err)
{
    const struct production_options *o = &p->o;
    conf_defaults(&p->shared);
    int rc = o->action == PRODUCTION_CREATE ? prepare_cluster(p, err) : load_cluster(p, err);
    if (rc == 0)
        rc = take_names(p, err);
    if (rc == 0 && o->backup_environment)
        rc = file_read_text(o->backup_environment, INPUT_MAX_BYTES, &p->backup_environment, err);
    for (size_t i = 0; rc == 0 && i < o->hosts_n; i++)
        rc = prepare_script(p, i, err);
    return rc != 0 ? rc : store_outputs(p, err);
}

int production_run(int argc, const char *const *argv)
{
    struct production *p = MEM_NEW(struct production);
    struct err err;
    int status = 0;
    arena_init(&p->paths, 0);
    if (production_options_parse(&p->o, argc, argv, &err) != 0)
        status = STATUS_USAGE;
    else if (write_production(p, &err) != 0)
        status = STATUS_REJECTED;
    if (status == 0)
        report_outputs(p);
    else
        (void)fprintf(stderr, "writ init: %s\n", err.msg);
    production_free(p);
    return status;
}
