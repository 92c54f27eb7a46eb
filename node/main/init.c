#include "main/init.h"

#include "address/address.h"
#include "base/codec.h"
#include "base/mem.h"
#include "cli/terminal.h"
#include "identity/cluster_file.h"
#include "identity/secret_file.h"
#include "main/conf.h"
#include "main/init_addresses.h"
#include "main/production/production.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    TEXT_MAX = 1000,
    HOST_MAX = INIT_HOST_BYTES,
    TRIES_MAX = 5,
    EXIT_REFUSED = 1,
    EXIT_USAGE = 2
};

static const char help[] =
    "usage: writ init --hosts HOST[,HOST,HOST] --out DIR    the files for each node\n"
    "       writ init                                       interactive, on a terminal\n"
    "       writ init --voters ID@HOST:PORT,... --out DIR   only bundles, with custom ports\n\n"
    "Creates the files for the first nodes of a new cluster. Use three or five nodes: the cluster\n"
    "is available while a majority is running. One node is enough for evaluation. More nodes can\n"
    "join later (writ node add).\n\n"
    "The cluster gets the production profile, with TLS and logins, unless all addresses are\n"
    "loopback addresses or --open is given.\n\n"
    "  --hosts       the name or address at which other nodes and clients reach each node; the\n"
    "                listeners use the default ports\n"
    "  --production  the production profile even on loopback addresses; it needs three hosts\n"
    "  --open        no TLS and no logins: whoever reaches a node can read and write records\n"
    "  --data        the data directory on each node (/var/lib/writ)\n"
    "  --governance  on: every topic needs a contract; optional; off (on)\n"
    "  --restore     locks clients out of the new cluster until writ restore has finished\n"
    "  --standby     the new cluster is the standby of another: it accepts no writes, and copies\n"
    "                that cluster once it has a Link to it\n"
    "  --voters      the node ids and the addresses of their peer listeners (not the Kafka\n"
    "                listeners): 1@10.0.0.1:9292,2@10.0.0.2:9292,3@10.0.0.3:9292. It configures\n"
    "                no TLS or logins, so it needs --open unless these are loopback addresses\n"
    "  --token-file  the admin token to use, taken from an earlier cluster (writ\n"
    "                restore --token-out); by default a new one is generated\n"
    "  --out         the output directory; it is created if it does not exist\n\n"
    "Without the production profile, DIR/node-ID.conf is a node's commented configuration, and\n"
    "DIR/node-ID.bundle holds the cluster's id and certificate authority, the node's certificate\n"
    "and keys, and the list of voters. DIR/admin.token has the generated admin token, of which\n"
    "the nodes store only a digest.\n"
    "A bundle is a secret. Copy each bundle only to its node, start the node with\n"
    "  writ serve --config node-ID.conf --data DIR --bundle node-ID.bundle\n"
    "and then delete the bundle; the node has copied it into its data directory. Never use a "
    "bundle\n"
    "twice: a node that has lost its data directory rejoins with a token (writ node replace).\n"
    "Keep cluster-id in the configuration, so that a node whose disk is not mounted refuses to "
    "start\n"
    "instead of starting a new cluster.\n";

/* What a configuration is written from. */
struct init_options {
    char host[LINK_VOTERS_MAX][HOST_MAX]; /* as it stands in an address: [::1] */
    size_t hosts_n;                       /* 0: --voters says it, and little is written */
    char data[TEXT_MAX], governance[16], out[TEXT_MAX];
    const char *token_file; /* or NULL */
    bool restore, standby, is_open;
};

static int write_bundle(int dir_fd, const struct link_bundle *b, struct err *err)
{
    char name[64];
    struct bytes text = {0};
    snprintf(name, sizeof name, "node-%d.bundle", b->identity.node_id);
    if (!faccessat(dir_fd, name, F_OK, 0))
        return err_set(err, ERR_CONFLICT,
                       "%s already exists and belongs to another cluster; use another directory",
                       name);
    link_bundle_write(b, &text);
    int rc = small_file_store(dir_fd, name, 0600, bytes_slice(&text), err);
    sodium_memzero(text.p, text.n);
    bytes_free(&text);
    return rc;
}

/* The lines of its configuration that keep the node with its cluster after the bundle is gone. */
static void put_first_lines(struct bytes *out, const struct link_bundle *b,
                            const struct link_voter *self)
{
    bytes_printf(out,
                 "# For node %d: with cluster-id it starts no other cluster if its disk is "
                 "unmounted or lost.\n"
                 "node: %d\n"
                 "cluster-id: %s\n"
                 "peer-listen: \"%s\"\n",
                 self->node_id, self->node_id, b->identity.cluster_id, self->address);
}

/* All that the node needs, with what it means. */
static void put_all_lines(struct bytes *out, const struct link_bundle *b,
                          const struct init_options *w, size_t i)
{
    static const struct {
        const char *key;
        int port;
    } listeners[] = {{"kafka-listen", 9092},
                     {"admin-listen", 9192},
                     {"peer-listen", INIT_PEER_PORT},
                     {"replica-listen", 9392}};
    char value[TEXT_MAX];
    bytes_printf(out,
                 "# Node %zu of %zu: /etc/writ/writ.conf on %s. Created by writ init.\n"
                 "# writ check-config FILE validates this file. To list all settings with their "
                 "defaults:\n"
                 "# writ check-config --print sample\n",
                 i + 1, w->hosts_n, w->host[i]);
    snprintf(value, sizeof value, "%zu", i + 1);
    conf_line(out, "node", value);
    conf_line(out, "cluster-id", b->identity.cluster_id);
    snprintf(value, sizeof value, "/etc/writ/node-%zu.bundle", i + 1);
    conf_line(out, "bundle", value);
    snprintf(value, sizeof value, "\"%.*s\"", TEXT_MAX - 3, w->data);
    conf_line(out, "data", value);
    conf_line(out, "governance", w->governance);
    for (size_t k = 0; k < sizeof listeners / sizeof *listeners; k++) {
        snprintf(value, sizeof value, "\"%s:%d\"", w->host[i], listeners[k].port);
        conf_line(out, listeners[k].key, value);
    }
    bytes_printf(out,
                 "\n"
                 "# An additional TLS listener, once the node has a certificate for its clients "
                 "(docs/how-to/tls.md):\n"
                 "#listener: outside=0.0.0.0:9093 advertise=%s:9093 tls=on\n"
                 "#tls-certificate: /etc/writ/tls.crt\n"
                 "#tls-key: /etc/writ/tls.key\n",
                 w->host[i]);
}

static int write_conf(int dir_fd, const struct link_bundle *b, const struct link_voter *self,
                      const struct init_options *w, size_t i, struct err *err)
{
    char name[64];
    struct bytes text = {0};
    snprintf(name, sizeof name, "node-%d.conf", self->node_id);
    if (w->hosts_n)
        put_all_lines(&text, b, w, i);
    else
        put_first_lines(&text, b, self);
    if (!w->hosts_n && strcmp(w->governance, "on") != 0)
        conf_line(&text, "governance", w->governance);
    if (w->is_open)
        conf_line(&text, "open", "on");
    int rc = small_file_store(dir_fd, name, 0644, bytes_slice(&text), err);
    bytes_free(&text);
    return rc;
}

static int read_token(const char *path, uint8_t secret[32], struct err *err)
{
    char text[128] = "";
    size_t got = 0;
    int rc = secret_file_line(path, text, sizeof text, err);
    if (rc == 0 && (!base64url_get(slice_str(text), secret, 32, &got) || got != 32))
        rc = err_set(err, ERR_INVALID, "%s does not contain a Writ cluster token", path);
    sodium_memzero(text, sizeof text);
    return rc;
}

/* The admin token is that of an earlier cluster, or a new one. The bundles get only its digest. */
static int choose_token(const char *path, uint8_t secret[32], struct link_bundle *b, size_t n,
                        struct err *err)
{
    int rc = 0;
    if (path)
        rc = read_token(path, secret, err);
    else
        randombytes_buf(secret, 32);
    for (size_t i = 0; i < n && rc == 0; i++)
        link_bundle_set_admin(&b[i], secret);
    return rc;
}

static int write_token(int dir_fd, const uint8_t secret[32], struct err *err)
{
    char line[LINK_TOKEN_TEXT_SIZE];
    link_token_text(secret, line);
    line[sizeof line - 1] = '\n';
    int rc = small_file_store(dir_fd, ADMIN_TOKEN_FILE, 0600, slice_of(line, sizeof line), err);
    sodium_memzero(line, sizeof line);
    return rc;
}

static int make(const struct link_voter *voter, size_t n, const struct init_options *w,
                struct err *err)
{
    const char *out = w->out;
    if (mkdir(out, 0700) < 0 && errno != EEXIST)
        return err_set(err, ERR_IO, "%s cannot be created: %s", out, strerror(errno));
    int dir_fd = open(out, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir_fd < 0)
        return err_set(err, ERR_IO, "%s cannot be opened: %s", out, strerror(errno));
    struct link_bundle *b = mem_zalloc(n, sizeof *b);
    uint8_t secret[32];
    int rc = link_bundles_make(voter, n, b, err);
    if (!rc)
        rc = choose_token(w->token_file, secret, b, n, err);
    for (size_t i = 0; i < n; i++) {
        b[i].await_restore = w->restore;
        b[i].is_standby = w->standby;
    }
    for (size_t i = 0; i < n && !rc; i++)
        rc = write_bundle(dir_fd, &b[i], err);
    for (size_t i = 0; i < n && !rc; i++)
        rc = write_conf(dir_fd, &b[i], &voter[i], w, i, err);
    if (!rc && !w->token_file)
        rc = write_token(dir_fd, secret, err);
    sodium_memzero(secret, sizeof secret);
    for (size_t i = 0; i < n && !rc; i++)
        printf("%s/node-%d.bundle\n", out, b[i].identity.node_id);
    if (!rc && fflush(stdout) == 0 && !w->hosts_n)
        fprintf(stderr,
                "For the configuration of each node, also in %s/node-ID.conf:\n  cluster-id: %s\n",
                out, b->identity.cluster_id);
    sodium_memzero(b, n * sizeof *b);
    mem_free(b);
    close(dir_fd);
    return rc;
}

static const char *flag(int argc, char **argv, const char *name)
{
    size_t n = strlen(name);
    for (int i = 0; i < argc; i++) {
        if (!strncmp(argv[i], name, n) && argv[i][n] == '=')
            return argv[i] + n + 1;
        if (!strcmp(argv[i], name) && i + 1 < argc)
            return argv[i + 1];
    }
    return NULL;
}

static bool is_given(int argc, char **argv, const char *name)
{
    for (int i = 0; i < argc; i++)
        if (!strcmp(argv[i], name))
            return true;
    return false;
}

static bool known(int argc, char **argv)
{
    static const char *const names[] = {"--voters", "--out",        "--hosts",
                                        "--data",   "--governance", "--token-file"};
    for (int i = 0; i < argc; i++) {
        bool whole = false, begun = false;
        for (size_t k = 0; k < sizeof names / sizeof *names; k++) {
            size_t n = strlen(names[k]);
            whole |= !strcmp(argv[i], names[k]);
            begun |= !strncmp(argv[i], names[k], n) && argv[i][n] == '=';
        }
        if (!strcmp(argv[i], "--restore") || !strcmp(argv[i], "--standby") ||
            !strcmp(argv[i], "--open"))
            continue;
        if (!whole && !begun) {
            fprintf(stderr, "writ init: unknown argument %s\n", argv[i]);
            return false;
        }
        i += whole;
    }
    return true;
}

/* ---- The options ---- */

/* It stands in quotes in the configuration. */
static bool is_folder(const char *text)
{
    return *text && strlen(text) < TEXT_MAX - 3 && !strpbrk(text, "\"\\");
}

static bool is_governance(const char *text)
{
    return !strcmp(text, "on") || !strcmp(text, "optional") || !strcmp(text, "off");
}

/* ---- a conversation ---- */

/* One line, or what stands in brackets; false: there is nobody any more. */
static bool ask(const char *question, const char *fallback, char *out, size_t cap)
{
    char line[TEXT_MAX];
    printf(*fallback ? "%s [%s]: " : "%s: ", question, fallback);
    fflush(stdout);
    if (!fgets(line, sizeof line, stdin))
        return false;
    char *from = line + strspn(line, " \t");
    size_t n = strcspn(from, "\r\n");
    while (n && from[n - 1] == ' ')
        n--;
    snprintf(out, cap, "%.*s", (int)n, from);
    if (!n)
        snprintf(out, cap, "%s", fallback);
    return true;
}

static bool ask_host(struct init_options *w, size_t i, size_t n)
{
    char question[64], text[HOST_MAX];
    struct err err;
    snprintf(question, sizeof question, "Name or address of node %zu", i + 1);
    for (int try = 0; try < TRIES_MAX; try++) {
        if (!ask(question, n == 1 ? "127.0.0.1" : "", text, sizeof text))
            return false;
        if (!init_add_host(text, w->host, &w->hosts_n, &err))
            return true;
        printf("  %s\n", err.msg);
    }
    return false;
}

/* Asks for the options. Returns false if the user cancels. */
static bool converse(struct init_options *w)
{
    char text[16] = "";
    size_t n = 0;
    puts("Three nodes tolerate one failure, and five tolerate two. One is enough for evaluation.");
    for (int try = 0; try < TRIES_MAX && n != 1 && n != 3 && n != 5; try++) {
        if (!ask("How many nodes: 1, 3 or 5", "3", text, sizeof text))
            return false;
        n = text[1] ? 0 : (size_t)(text[0] - '0');
    }
    if (n != 1 && n != 3 && n != 5)
        return false;
    if (n > 1)
        puts("At which name or address do other nodes and clients reach each node?");
    for (size_t i = 0; i < n; i++)
        if (!ask_host(w, i, n))
            return false;
    do
        if (!ask("Data directory on each node", "/var/lib/writ", w->data, sizeof w->data))
            return false;
    while (!is_folder(w->data));
    puts("Contracts: on (every topic needs one), optional (existing ones are enforced), or off.");
    do
        if (!ask("Contracts", "on", w->governance, sizeof w->governance))
            return false;
    while (!is_governance(w->governance));
    return *w->out || ask("Directory for the files", "writ-cluster", w->out, sizeof w->out);
}

/* ---- the command ---- */

static void tell_next(const struct init_options *w)
{
    fprintf(stderr, "\nOn each machine, from %s:\n", w->out);
    for (size_t i = 0; i < w->hosts_n; i++)
        fprintf(stderr,
                "  %-24s node-%zu.conf -> /etc/writ/writ.conf, node-%zu.bundle -> /etc/writ/\n",
                w->host[i], i + 1, i + 1);
    fprintf(stderr,
            "readable by the user writ; then systemctl enable --now writ (or writ serve --config "
            "/etc/writ/writ.conf).\n"
            "writ status --data %s shows progress. Then delete the bundles: they are secrets.\n",
            w->data);
}

/* Voters from the hosts, or from --voters. */
static int take_voters(const struct init_options *w, const char *voters, struct link_voter *voter,
                       size_t *n, struct err *err)
{
    struct bytes text = {0};
    for (size_t i = 0; i < w->hosts_n; i++)
        bytes_printf(&text, "%s%zu@%s:%d", i ? "," : "", i + 1, w->host[i], INIT_PEER_PORT);
    int rc = init_voters(w->hosts_n ? bytes_cstr(&text) : voters, voter, n, err);
    bytes_free(&text);
    return rc;
}

static int refuse(const struct err *err, int status)
{
    fprintf(stderr, "writ init: %s\n", err->msg);
    return status;
}

/* What the flags say; 0, or the exit status after a message. */
static int take_flags(int argc, char **argv, struct init_options *w, const char **voters,
                      const char **hosts)
{
    const char *out = flag(argc, argv, "--out"), *data = flag(argc, argv, "--data");
    const char *governance = flag(argc, argv, "--governance"), *wrong = NULL;
    if (!known(argc, argv))
        return EXIT_USAGE;
    *voters = flag(argc, argv, "--voters");
    *hosts = flag(argc, argv, "--hosts");
    w->token_file = flag(argc, argv, "--token-file");
    w->is_open = is_given(argc, argv, "--open");
    w->restore = is_given(argc, argv, "--restore");
    w->standby = is_given(argc, argv, "--standby");
    snprintf(w->out, sizeof w->out, "%s", out ? out : "");
    snprintf(w->data, sizeof w->data, "%s", data ? data : "/var/lib/writ");
    snprintf(w->governance, sizeof w->governance, "%s", governance ? governance : "on");
    if (*voters && *hosts)
        wrong = "use either --hosts or --voters, not both";
    else if (w->restore && w->standby)
        wrong = "use either --restore or --standby, not both";
    else if (!is_governance(w->governance))
        wrong = "--governance must be on, optional or off";
    else if (!is_folder(w->data))
        wrong = "--data is not a valid directory";
    if (wrong)
        fprintf(stderr, "writ init: %s\n", wrong);
    return wrong ? EXIT_USAGE : 0;
}

static bool are_on_loopback(const struct link_voter *voter, size_t n)
{
    char host[HOST_MAX];
    for (size_t i = 0; i < n; i++)
        if (!address_split(voter[i].address, host, &(int){0}) || !conf_is_loopback_host(host))
            return false;
    return true;
}

/* Passes on the flags, or the answers that were given in their place. */
static int run_production(const struct init_options *w)
{
    struct bytes hosts = {0};
    for (size_t i = 0; i < w->hosts_n; i++)
        bytes_printf(&hosts, "%s%s", i ? "," : "", w->host[i]);
    const char *word[11] = {"--hosts", bytes_cstr(&hosts), "--out",      w->out, "--data",
                            w->data,   "--governance",     w->governance};
    int n = 8;
    if (w->restore || w->standby)
        word[n++] = w->restore ? "--restore" : "--standby";
    if (w->token_file) {
        word[n++] = "--token-file";
        word[n++] = w->token_file;
    }
    int status = production_run(n, word);
    bytes_free(&hosts);
    return status;
}

/* The first flag that only the production profile has, or NULL. */
static const char *production_flag(int argc, char **argv)
{
    for (int i = 0; i < argc; i++)
        if (production_has_own_flag(argv[i]))
            return argv[i];
    return NULL;
}

/* The rule: nodes that others can reach get the production profile, unless --open is given. One of
 * that profile's own flags selects it on any addresses. */
int init_run(int argc, char **argv)
{
    struct link_voter voter[LINK_VOTERS_MAX];
    struct init_options w = {.hosts_n = 0};
    const char *voters, *hosts, *of_production = production_flag(argc, argv);
    struct err err;
    size_t n;
    if (is_given(argc, argv, "--help") || is_given(argc, argv, "-h")) {
        printf("%s%s", help, production_help);
        return 0;
    }
    if (of_production && is_given(argc, argv, "--open")) {
        fprintf(stderr, "writ init: use either --open or %s, not both\n", of_production);
        return EXIT_USAGE;
    }
    if (of_production)
        return production_run(argc, (const char *const *)argv);
    int status = take_flags(argc, argv, &w, &voters, &hosts);
    if (status)
        return status;
    if (!voters && !hosts && terminal_can_prompt()) {
        if (!converse(&w)) {
            fprintf(stderr, "\nwrit init: nothing was written\n");
            return EXIT_USAGE;
        }
    } else if ((!voters && !hosts) || !*w.out) {
        fprintf(stderr,
                "writ init: --hosts or --voters, and --out are required; see writ init --help\n");
        return EXIT_USAGE;
    }
    if ((hosts && init_hosts(hosts, w.host, &w.hosts_n, &err)) ||
        take_voters(&w, voters, voter, &n, &err))
        return refuse(&err, EXIT_USAGE);
    if (!w.is_open && !are_on_loopback(voter, n)) {
        if (w.hosts_n)
            return run_production(&w);
        fprintf(stderr, "writ init: --voters configures no TLS or logins, and these nodes are on a "
                        "network: use --hosts, or add --open\n");
        return EXIT_USAGE;
    }
    if (make(voter, n, &w, &err))
        return refuse(&err, EXIT_REFUSED);
    if (w.hosts_n)
        tell_next(&w);
    return 0;
}
