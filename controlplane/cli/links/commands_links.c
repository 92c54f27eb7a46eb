/* Commands that move topics in from another cluster, or move the primary between two sites. */
#include "cli/commands.h"

cli_handler cli_link_list, cli_link_status, cli_link_applications, cli_link_secret,
    cli_link_switchover, cli_link_revert;

static const struct cli_option link_status_options[] = {
    {"applications", 0, NULL, "show which groups and producers have moved, and what comes next"},
    {"team", 0, "TEAM", "with --applications: only this team's topics"},
    {"topic", 't', "PATTERN", "with --applications: only matching topics, each in its own row"},
    END_OF_OPTIONS,
};
static const struct cli_option import_options[] = {
    {"dry-run", 0, NULL, "show what would be imported, and change nothing"},
    {"credentials-file", 0, "FILE", "file with USER:PASSWORD for the source's registry"},
    END_OF_OPTIONS,
};
static const struct cli_option secret_options[] = {
    {"registry", 0, NULL, "set the login of the source's registry: USER:PASSWORD, or a token"},
    END_OF_OPTIONS,
};
static const struct cli_option promote_options[] = {
    {"topic", 't', "PATTERN", "the topics to promote; may be repeated"},
    {"when-idle", 0, NULL, "promote each topic when its source has been quiet"},
    {"quiet-time", 0, "DURATION", "with --when-idle: for how long (default 10s)"},
    {"await-producers", 0, NULL, "with --when-idle: and when a producer waits for it here"},
    {"deny-writes", 0, NULL, "create ACLs at the source that deny further writes"},
    {"cancel", 0, NULL, "withdraw the promotions that are under way"},
    {"timeout", 0, "DURATION", "give up after this time (default 5m, or 1h with --when-idle)"},
    {"dry-run", 0, NULL, "show the topics and their lag, and change nothing"},
    {"accept", 0, "GUARD",
     "source-writable: promote without --deny-writes; loses-records: take the topics as they are, "
     "without the source"},
    {"credentials-file", 0, "FILE", "file with USER:PASSWORD for the source's registry"},
    END_OF_OPTIONS,
};
static const struct cli_option switchover_options[] = {
    {"to", 0, "SITE", "the new primary: here or other (default: the present standby)"},
    {"timeout", 0, "DURATION", "give up after this time, and keep the roles (default 1m)"},
    {"max-pause", 0, "DURATION", "the longest pause of writes (default: 10s without progress)"},
    {"dry-run", 0, NULL, "check the request, and change nothing"},
    END_OF_OPTIONS,
};
static const struct cli_option failover_options[] = {
    {"accept", 0, "GUARD", "loses-records: go on without what has not been copied"},
    {"timeout", 0, "DURATION", "stop waiting after this time; the site continues (default 1m)"},
    {"dry-run", 0, NULL, "show what would be lost, and change nothing"},
    {"save", 0, "DIRECTORY", "write the records of the transactions that are left out to files"},
    END_OF_OPTIONS,
};
static const struct cli_option revert_options[] = {
    {"topic", 't', "PATTERN", "the topics to revert; may be repeated"},
    {"timeout", 0, "DURATION", "give up after this time if nothing was sent yet (default 5m)"},
    {"merge", 0, NULL, "revert although producers have written to the source since"},
    {"dry-run", 0, NULL, "show the topics, and change nothing"},
    END_OF_OPTIONS,
};
static const struct cli_option resync_options[] = {
    {"topic", 't', "PATTERN", "only matching topics; may be repeated"},
    {"save", 0, "PLACE", "a new DIR or s3://BUCKET/PREFIX for the present records; required"},
    {"accept", 0, "GUARD", "loses-records: let a site follow although some parts cannot be read"},
    {"timeout", 0, "DURATION", "stop waiting for the positions of groups (default: never)"},
    S3_OPTIONS,
    END_OF_OPTIONS,
};

static int link_status_or_applications(struct cli *c)
{
    if (cli_flag(c, "applications") || cli_value(c, "team") || cli_value(c, "topic"))
        return cli_link_applications(c);
    return cli_link_status(c);
}

static const struct cli_command commands[] = {
    {"link list", "", 0, 0, NULL, true, true, cli_link_list, "list the links to other clusters",
     "A link copies topics and group offsets from a Kafka cluster, its source, or joins\n"
     "a standby to its primary. Create one by applying a document of the kind Link.\n\n"
     "  writ link list\n"},
    {"link status", "[NAME]", 0, 1, link_status_options, true, true, link_status_or_applications,
     "show the state and the lag of linked topics",
     "For each topic, it also shows what stops it, what it waits for, and why its lag\n"
     "is unknown. For a pair of sites, it shows their roles and terms.\n\n"
     "  writ link status old\n\n"
     "With --applications, it compares the two clusters, which takes about two seconds.\n"
     "For each team's topics, it lists where the groups and producers run, and the next\n"
     "steps with their commands.\n\n"
     "  writ link status old --applications --team orders\n"},
    {"link secret", "NAME", 1, 1, secret_options, true, false, cli_link_secret,
     "set the password, key or token with which a link logs in",
     "Standard input has the password, the key of the client certificate in PEM, or the\n"
     "key and then a line with the password. With the mechanism oauthbearer, a token\n"
     "takes the place of the password. A link to another site takes a token with the\n"
     "role standby. The secret cannot be read back.\n\n"
     "  writ link secret old < password.txt\n"},
    {"link switchover", "NAME", 1, 1, switchover_options, true, true, cli_link_switchover,
     "exchange the roles of a primary and its standby, without loss",
     "Run it at either site. Writes pause until the standby has everything; then point\n"
     "the clients at the new primary. The sites continue if the command is interrupted.\n"
     "With --to, repeating it never switches back. The pause begins only when the\n"
     "standby is behind by at most three quarters of --max-pause.\n\n"
     "  writ link switchover site --to here\n"
     "  writ link switchover site --to here --max-pause 30s --timeout 5m\n"},
    {"link failover", "NAME", 1, 1, failover_options, true, true, NULL,
     "make a standby the primary when the other site is lost",
     "Run it at the standby. What has not been copied is missing. A transaction that is\n"
     "open, or is not known to have arrived completely, is aborted as a whole and listed.\n"
     "The old primary accepts writes until it learns of the failover, and then needs\n"
     "writ link resync. The command can be repeated, for example to add --save.\n\n"
     "  writ link failover site --dry-run\n"
     "  writ link failover site --accept loses-records\n"},
    {"link import", "NAME", 1, 1, import_options, true, false, NULL,
     "copy the source's ACLs and schemas, and list the users to create",
     "ACLs become Grants named acl.*. An ACL that would permit more here than at the\n"
     "source is left out, with a warning. Schemas keep their IDs. The command deletes\n"
     "no Grant, and can be repeated. It leaves out what the Link lists in follow.\n\n"
     "  writ link import old --dry-run\n"},
    {"link promote", "NAME", 1, 1, promote_options, true, true, NULL,
     "finish copying topics, and open them to producers",
     "Stop the producers at the source first. The command waits until all records and\n"
     "group offsets are here, and imports the schemas again if the Link has a registry.\n"
     "The exit code is 0 only if all topics are promoted. The cluster continues if the\n"
     "command is interrupted, and the command can be repeated. It needs --deny-writes,\n"
     "or --accept source-writable if you close the topics at the source yourself.\n\n"
     "  writ link promote old --topic 'orders.*' --deny-writes\n\n"
     "If the Link has producers: wait, move the producers by a rolling restart instead,\n"
     "while this command promotes each topic that they have left. A topic that is rarely\n"
     "written looks idle before its producers have moved, unless you add\n"
     "--await-producers.\n\n"
     "  writ link promote old --topic '*' --when-idle --await-producers --deny-writes\n"},
    {"link revert", "NAME", 1, 1, revert_options, true, true, cli_link_revert,
     "move promoted topics back to the source",
     "Stop the producers and consumers first. The topics are closed to writers, and their\n"
     "new records and group offsets are written to the source. The exit code is 0 only\n"
     "if all topics are reverted. The command can be repeated. It deletes the ACLs that\n"
     "writ link promote --deny-writes has created.\n\n"
     "  writ link revert old --topic 'orders.*'\n"},
    {"link resync", "NAME", 1, 1, resync_options, true, true, NULL,
     "save the records that the source lacks, and follow it again",
     "At a deposed primary, or a standby that has diverged, the catalogue and the records\n"
     "that the primary lacks are saved as a backup. The site then discards them and\n"
     "follows the primary. After an interruption, repeat it with the same PLACE.\n\n"
     "  writ link resync site --save /backup/surplus\n\n"
     "With a link from Kafka, the command applies to stopped and reverted topics.\n"
     "The topics are saved as a backup, and then replaced by empty ones. A topic that is\n"
     "following, or that was deleted here, must be named exactly. Stop its consumers\n"
     "here first: the command waits for the new copy, and puts back their positions if\n"
     "these are still valid.\n\n"
     "  writ link resync old --topic orders.paid --save /backup/orders-before-resync\n"},
};

const struct cli_section cli_links = CLI_SECTION("Links and standby sites", commands, NULL);
