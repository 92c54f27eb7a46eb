/* Commands that operate nodes and the cluster. */
#include "cli/commands.h"

static const struct cli_option elect_options[] = {
    {"unclean", 0, NULL, "allow a replica that may be missing acknowledged records"},
    {"node", 0, "ID", "with --unclean: elect the replica on this node"},
    {"accept", 0, "GUARD",
     "override the named guard: loses-records or prevents-refill; can be repeated"},
    END_OF_OPTIONS,
};
static const struct cli_option status_options[] = {
    {"health", 0, NULL, "list problems and affected partitions, as the console does"},
    {"check", 0, NULL, "exit with code 1 if there is an alarm, or a node is missing or not ready"},
    END_OF_OPTIONS,
};
static const struct cli_option doctor_options[] = {
    {"check", 0, NULL,
     "exit with code 1 if there is a finding, or something could not be examined"},
    {"finding", 0, "CODE", "list only this finding, with all its objects"},
    {"accepted", 0, NULL, "also list the accepted findings, with their reasons"},
    {"bundle", 0, "FILE", "write the findings, logs, settings and metrics to a new file"},
    END_OF_OPTIONS,
};
static const struct cli_option doctor_accept_options[] = {
    {"reason", 0, "TEXT", "why the risk is acceptable (required)"},
    {"all", 0, NULL, "accept it for each object that has it now"},
    {"any-cause", 0, NULL, "also accept the causes that the object gets later"},
    END_OF_OPTIONS,
};
static const struct cli_option logs_options[] = {
    {"follow", 0, NULL, "print the last 10 lines, then new ones as they arrive"},
    {"since", 0, "TIME",
     "earliest time: 2026-11-25T09:00:00Z, a date, yesterday, or a duration before now (1h)"},
    {"until", 0, "TIME", "latest time; a date includes that whole day"},
    {"level", 0, "LEVEL", "only this level and higher ones: debug, info, warn or error"},
    {"node", 0, "ID", "only lines of this node"},
    {"request-id", 0, "ID", "only lines of this request: its ID, or a whole traceparent"},
    {"correlation-id", 0, "ID", "the same as --request-id"},
    {"limit", 0, "N", "print the last N lines (default: 100; all with --since or -o)"},
    END_OF_OPTIONS,
};
static const struct cli_option scrub_options[] = {
    {"topic", 0, "TOPIC", "check only this topic"},
    {"tier", 0, NULL, "also download and check the records in the tier store"},
    {"no-wait", 0, NULL, "start the scrub and return"},
    {"status", 0, NULL, "start nothing; show the progress and the known damage"},
    END_OF_OPTIONS,
};
static const struct cli_option skip_options[] = {
    {"offsets", 0, "FIRST-LAST", "skip only the damaged ranges within these offsets"},
    {"force", 0, NULL, "also skip what a replica that does not respond may still have"},
    {"reason", 0, "TEXT", "reason to record in the audit log"},
    {"accept", 0, "GUARD", "override the named guard: loses-records"},
    END_OF_OPTIONS,
};
static const struct cli_option recover_options[] = {
    {"data", 0, "DIR", "data directory of the stopped node"},
    {"save", 0, "FILE", "only describe this survivor in a file, for the other survivors"},
    {"survivor", 0, "FILE", "file written by --save; repeat it for every survivor"},
    {"accept", 0, "GUARD", "override the named guard: loses-records, split-cluster, ignores-tier"},
    {"reason", 0, "TEXT", "reason to record in the audit log"},
    TIER_OPTIONS,
    END_OF_OPTIONS,
};
static const struct cli_option wait_options[] = {
    {"version", 0, "VERSION",
     "also wait until the node runs this version, VERSION~BUILD, or what writ version prints"},
    {"timeout", 0, "TIME", "how long to wait (default: 10m)"},
    END_OF_OPTIONS,
};
static const struct cli_option upgrade_options[] = {
    {"run", 0, "COMMAND",
     "shell command to run for each node; {host}, {id} and {version} are substituted"},
    {"to", 0, "VERSION",
     "target version, or VERSION~BUILD (default: the build of this program or a later one)"},
    {"restart", 0, NULL,
     "restart every node regardless of its version, for example to load a new configuration"},
    {"timeout", 0, "TIME",
     "how long to wait for the command, and then for the node (default: 10m)"},
    {"dry-run", 0, NULL, "show what the upgrade changes and the order of the nodes; restart none"},
    END_OF_OPTIONS,
};
static const struct cli_option node_tokens_options[] = {
    {"revoke", 0, "TOKEN", "revoke a join token, given in full or by its first characters"},
    END_OF_OPTIONS,
};
static const struct cli_option replace_options[] = {
    {"lifetime", 0, "TIME", "how long the token is valid (default: 1h, maximum: 7d)"},
    END_OF_OPTIONS,
};
static const struct cli_option add_options[] = {
    {"lifetime", 0, "TIME", "how long the token is valid (default: 1h, maximum: 7d)"},
    {"node", 0, "N", "ID of the new node (default: the next free ID)"},
    END_OF_OPTIONS,
};
static const struct cli_option job_options[] = {
    {"wait", 0, NULL, "wait for completion and show progress"},
    {"timeout", 0, "TIME", "time limit for --wait (default: 10m)"},
    END_OF_OPTIONS,
};
static const struct cli_option turn_options[] = {
    {"wait", 0, NULL, "wait until the node may restart"},
    {"strict", 0, NULL, "refuse if the restart would interrupt a topic"},
    {"timeout", 0, "TIME", "time limit for --wait (default: 10m)"},
    END_OF_OPTIONS,
};

static const struct cli_option console_options[] = {
    {"lifetime", 0, "DURATION", "how long the link can be used, up to 24h (default: 15m)"},
    {"url", 0, "URL", "the node's address as the browser reaches it (default: the server's)"},
    END_OF_OPTIONS,
};

static const struct cli_command builtin[] = {
    {.path = "init", .arguments = "", .about = "create the node bundles for a new cluster"},
    {.path = "serve", .arguments = "", .about = "run a node"},
    {.path = "check-config", .arguments = "FILE", .about = "validate a configuration file"},
    {0},
};

cli_handler cli_console, cli_status, cli_doctor, cli_doctor_accept, cli_doctor_revoke, cli_logs,
    cli_node_list, cli_node_add, cli_node_tokens, cli_node_drain, cli_node_undrain,
    cli_node_promote, cli_node_demote, cli_node_replace, cli_node_remove, cli_node_wait,
    cli_node_turn, cli_scrub, cli_topic_skip, cli_topic_elect, cli_upgrade;

static const struct cli_command commands[] = {
    {"console", "", 0, 0, console_options, true, true, cli_console,
     "print a link that signs in to the web console",
     "The link works once and gives the browser the permissions of the token or password that this "
     "command uses. The session lasts up to 12 hours, and ends earlier if that credential does.\n\n"
     "  writ console\n"
     "  writ console --data /var/lib/writ --url https://writ.example.com\n"},
    {"status", "", 0, 0, status_options, true, true, cli_status, "show the state of every node",
     "Any node reports on the whole cluster and names the nodes that do not respond. DIGEST shows "
     "whether a node has the same catalogue as the others at its catalogue version. Use -o json or "
     "-o yaml for all details. Replicas that are moving are listed on standard error.\n\n"
     "With --data and no other option, the command asks the local node about itself through its "
     "Unix socket. This works even if the node's listeners cannot be reached.\n\n"
     "Alarms do not affect the exit code unless you pass --check, which is meant for probes and "
     "scripts. It always checks the whole cluster.\n\n"
     "  writ status\n"
     "  writ status --check >/dev/null || echo unhealthy\n"
     "  writ status --data /var/lib/writ\n"},
    {"doctor", "", 0, 0, doctor_options, true, true, cli_doctor,
     "list what is unsafe in the cluster, and how to fix it",
     "Examines topics, listeners, settings, backups, certificates, clients and limits. Each "
     "finding "
     "has a code, a severity, its objects and the command that fixes it. Findings do not affect "
     "the exit code unless you pass --check. writ status reports what is failing now.\n\n"
     "--bundle writes a file for a bug report. It has no secrets and no records.\n\n"
     "  writ doctor\n"
     "  writ doctor --finding policy.violated\n"
     "  writ doctor --bundle report.json\n"},
    {"doctor accept", "CODE [NAME]", 1, 2, doctor_accept_options, true, false, cli_doctor_accept,
     "accept a finding for one object, with a reason",
     "The finding is no longer listed or counted for this object, unless the object later gets it "
     "for a new cause. The name can be left out if the finding has one object.\n\n"
     "  writ doctor accept replicas.one shop.cache --reason 'rebuilt from the database'\n"},
    {"doctor revoke", "CODE [NAME]", 1, 2, NULL, true, false, cli_doctor_revoke,
     "revoke the acceptance of a finding",
     "The name can be left out for a finding about the cluster.\n\n"
     "  writ doctor revoke replicas.one shop.cache\n"},
    {"logs", "", 0, 0, logs_options, true, true, cli_logs,
     "show the logs of all nodes, merged by time",
     "Includes the last lines of a node that is down, which its peers keep. Requires the role "
     "operator, auditor or administrator.\n\n"
     "  writ logs --since 1h --level warn\n"
     "  writ logs --follow --node 2\n"
     "  writ logs --request-id 4bf92f3577b34da6a3ce929d0e0e4736\n"},
    {"node list", "", 0, 0, NULL, true, true, cli_node_list, "list the nodes of the cluster",
     "  writ node list\n"},
    {"node add", "", 0, 0, add_options, true, true, cli_node_add,
     "create a join token for one new node",
     "Prints the token, with which the new node and the cluster authenticate each other. Other "
     "nodes and clients must be able to reach the node's listeners, so keep the listener settings "
     "in its configuration. --join and --join-token are needed only for the first start.\n\n"
     "  token=$(writ node add)\n"
     "  writ serve --data /var/lib/writ --join http://broker-1:9192 \\\n"
     "      --join-token $token --peer-listen broker-4:9292 \\\n"
     "      --kafka-listen broker-4:9092 --admin-listen broker-4:9192\n"},
    {"node tokens", "", 0, 0, node_tokens_options, true, true, cli_node_tokens,
     "list or revoke join tokens",
     "Used and expired tokens are removed automatically.\n\n"
     "  writ node tokens\n"
     "  writ node tokens --revoke Zb0cLx3mQ5uWkYt1\n"},
    {"node drain", "ID", 1, 1, job_options, true, true, cli_node_drain,
     "move all replicas and leaders off a node",
     "The node remains a member of the cluster. The command fails if no other node can take its "
     "replicas. writ node undrain reverses it, even while it is in progress; moves that have "
     "already started are completed. You do not need to drain a node to restart it.\n\n"
     "  writ node drain 3 --wait\n"},
    {"node undrain", "ID", 1, 1, NULL, true, true, cli_node_undrain,
     "cancel the drain or removal of a node",
     "The node can hold replicas again. If it has already lost its vote, it regains the vote "
     "automatically when the number of voters is even. Otherwise use writ node promote.\n\n"
     "  writ node undrain 3\n"},
    {"node promote", "ID", 1, 1, NULL, true, true, cli_node_promote, "make an observer a voter",
     "The observer must have caught up. Three voters tolerate the loss of one node and five "
     "tolerate the loss of two; more voters only slow down changes. An even number of voters "
     "tolerates no more failures than one voter fewer, so if a promotion or removal leaves an even "
     "number, the next node that is ready is promoted automatically.\n\n"
     "  writ node promote 4\n"},
    {"node demote", "ID", 1, 1, NULL, true, true, cli_node_demote, "make a voter an observer",
     "Use this when the number of voters is even: four voters tolerate no more failures than "
     "three. The node keeps its replicas. The command fails if the number of voters is odd.\n\n"
     "  writ node demote 4\n"},
    {"node replace", "ID", 1, 1, replace_options, true, true, cli_node_replace,
     "create a join token for a node that lost its data",
     "Use this only if the data directory is lost. Otherwise restart the node. If all of the "
     "node's peers were removed while it was down, first copy peers.json from a running node into "
     "its data directory.\n\n"
     "Prints the token. The node rejoins under its old ID with an empty data directory and copies "
     "its replicas from the other nodes. Once it has rejoined, the cluster rejects the old data "
     "directory. Other nodes and clients must be able to reach the node's listeners, so keep the "
     "listener settings in its configuration. --join and --join-token are needed only for the "
     "first start.\n\n"
     "  token=$(writ node replace 3)\n"
     "  writ serve --node 3 --data /var/lib/writ --join http://broker-1:9192 \\\n"
     "      --join-token $token --peer-listen broker-3:9292 \\\n"
     "      --kafka-listen broker-3:9092 --admin-listen broker-3:9192\n"},
    {"node remove", "ID", 1, 1, job_options, true, true, cli_node_remove,
     "drain a node and remove it from the cluster",
     "Once the node holds no replicas, it loses its vote, leaves the cluster and exits. Until "
     "then, writ node undrain cancels the removal. The last voter cannot be removed. The audit log "
     "records the request as node.remove and its completion as node.gone.\n\n"
     "  writ node remove 4 --wait\n"},
    {"node wait", "ID", 1, 3, wait_options, true, false, cli_node_wait,
     "wait until a node is in sync",
     "A node is in sync when it serves clients, has the current catalogue, and all of its replicas "
     "are in sync. It is then safe to restart another node. On a timeout, the command prints the "
     "reason and exits with code 1.\n\n"
     "  ssh broker-2 sudo systemctl restart writ && writ node wait 2\n"},
    {"node turn", "[ID]", 0, 1, turn_options, true, true, cli_node_turn,
     "request permission to restart a node",
     "The cluster gives the turn to one node at a time, and only if the cluster can do without "
     "that node. The command waits or fails if the restart would cost the voters their majority "
     "because another voter is down, or would leave a partition with too few in-sync replicas "
     "while another replica is catching up. A turn ends when the node is back, or after five "
     "minutes.\n\n"
     "The restart still interrupts topics whose only replica is on the node, or that need all of "
     "their replicas for min_insync_replicas. The command names them on standard error, and "
     "refuses the turn if --strict is given.\n\n"
     "If the node may not restart now, or the cluster has not been upgraded to release 0.7.0, the "
     "command prints the reason and exits with code 1. "
     "Without ID, it applies to the node that --data names.\n\n"
     "  writ node turn --data /var/lib/writ --wait && systemctl restart writ\n"},
    {"scrub", "", 0, 0, scrub_options, true, true, cli_scrub,
     "check all stored records for damage now",
     "Every node reads its segments, yielding to producers, and repairs damaged records from "
     "another replica. The command waits and shows the progress; interrupting it does not stop "
     "the scrub. It exits with code 1 if damage remains or a node does not respond.\n\n"
     "  writ scrub\n"
     "  writ scrub --topic shop.orders\n"},
    {"topic skip", "TOPIC PARTITION", 2, 2, skip_options, true, true, cli_topic_skip,
     "give up damaged records that have no intact copy",
     "Consumers stop at damaged records that no replica can provide. This command replaces them "
     "with a gap in the offsets, so that consumers continue; all other records stay. Without "
     "--accept, it only lists the damaged ranges. The audit log records the skip as "
     "damage.skipped.\n\n"
     "  writ topic skip shop.orders 0\n"
     "  writ topic skip shop.orders 0 --offsets 1500-1519 --accept loses-records\n"},
    {"topic elect", "TOPIC PARTITION", 2, 2, elect_options, true, true, cli_topic_elect,
     "elect the leader of a partition",
     "Without options, the preferred (first) replica becomes the leader if it is in sync.\n\n"
     "Use --unclean for a partition that has no leader because its in-sync replicas are "
     "permanently lost. A lagging replica takes over, and acknowledged records that it does not "
     "have are lost. Without --accept, the command only reports which node would be elected and "
     "what each replica holds. The audit log records the election as partition.elect-unclean.\n\n"
     "If the topic has been backed up, run writ restore --beside instead, which elects a leader "
     "and refills it before producers can reuse the offsets.\n\n"
     "If replicas have conflicting acknowledged records, the partition has no leader until you "
     "name the replica to keep with --node. Save the records of the other one first: stop its "
     "node and run writ read --data.\n\n"
     "  writ topic elect shop.orders 0\n"
     "  writ topic elect shop.orders 0 --unclean --accept loses-records\n"
     "  writ topic elect shop.orders 0 --unclean --node 2 --accept loses-records\n"},
    {"upgrade", "", 0, 2, upgrade_options, true, false, cli_upgrade,
     "upgrade or restart the nodes one at a time",
     "Tells you which node to upgrade next and waits until it is back in sync. With --run, it runs "
     "the given shell command for each node instead. The controller is upgraded last.\n\n"
     "The upgrade starts only if all nodes are in sync, and stops at the first problem. Run it "
     "again to continue: nodes that already run the target version and build are skipped.\n\n"
     "Before the first restart, it lists the changes that concern this cluster, and the topics "
     "that "
     "keep a risky value. It refuses a cluster that has not been upgraded to release 0.7.0.\n\n"
     "  writ upgrade --dry-run\n"
     "  writ upgrade --run 'ssh {host} sudo apt-get install -y writ'\n"
     "  writ upgrade --restart --run 'ssh {host} sudo systemctl restart writ'\n"},
    {"recover", "", 0, 0, recover_options, false, true, NULL,
     "make a working cluster of the nodes that survive a lost majority",
     "Use this only if a majority of the voters is lost permanently. Stop all surviving nodes "
     "first. "
     "Without --accept loses-records the command shows what may be lost and changes nothing. With "
     "it, "
     "all other nodes are removed from the cluster and cannot rejoin with their data "
     "directories.\n\n"
     "  writ recover --data /var/lib/writ\n"
     "  writ recover --data /var/lib/writ --accept loses-records\n\n"
     "With tiered storage, add --tier-store, so that the records which the lost nodes uploaded "
     "are kept.\n\n"
     "With several survivors, first save a file on each of them. Then run the command on each of "
     "them with all the files:\n\n"
     "  writ recover --data /var/lib/writ --save 1.json\n"
     "  writ recover --data /var/lib/writ --survivor 1.json --survivor 4.json\n"},
};

const struct cli_section cli_cluster = CLI_SECTION("Cluster", commands, builtin);
