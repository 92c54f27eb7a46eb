/* The commands that choose a cluster and a login. */
#include "cli/commands.h"

static const struct cli_option context_add_options[] = {
    {"server", 0, "URL", "admin URL of a node, or several separated by commas"},
    {"token-file", 0, "FILE", "file with a bearer token or user:password; - is standard input"},
    {"user", 0, "USER", "log in as this user, with --password-file"},
    {"password-file", 0, "FILE", "file with the user's password; - is standard input"},
    {"ca", 0, "FILE", "trusted certificate authorities for HTTPS (default: the system's)"},
    {"client-certificate", 0, "FILE", "client certificate and key for HTTPS, in PEM or PKCS#12"},
    {"key-password-file", 0, "FILE", "file with the password of that key"},
    {"data", 0, "DIR", "instead of a server: the data directory of a local node"},
    {"no-copy", 0, NULL, "store the paths of the files, for files that another program renews"},
    {"replace", 0, NULL, "replace the context with this name, keeping nothing of it"},
    {"use", 0, NULL, "also choose the context"},
    END_OF_OPTIONS,
};

cli_handler cli_context, cli_context_add, cli_context_use, cli_context_unset, cli_context_remove,
    cli_whoami;

static const struct cli_command context_commands[] = {
    {"context", "[NAME]", 0, 1, NULL, true, true, cli_context,
     "list the named clusters, or switch to one",
     "A context stores the server, the credential and the certificate authority of one cluster. "
     "Create one with writ context add. Commands use the chosen context, but options and the "
     "variables WRIT_SERVER, WRIT_TOKEN, WRIT_CA and WRIT_CLIENT_CERTIFICATE take precedence over "
     "it. This command says when they do. It contacts no node.\n\n"
     "  writ context\n"
     "  writ context staging\n"},
    {"context add", "NAME", 1, 1, context_add_options, false, false, cli_context_add,
     "store the server and the login of a cluster",
     "The files are copied into ~/.config/writ/contexts/NAME, which only you can read. The "
     "credential is sent only to the servers of this context. Without --server or --data, the "
     "command stores the values of WRIT_SERVER, WRIT_TOKEN and the other variables.\n\n"
     "  writ context add prod --server https://broker-1:9192 --ca ca.pem \\\n"
     "      --user alice --password-file - --use\n"},
    {"context list", "", 0, 0, NULL, true, true, cli_context, "list the contexts",
     "It marks the chosen context, and says which options and variables take precedence over it. "
     "It contacts no node.\n"},
    {"context use", "NAME", 1, 1, NULL, false, false, cli_context_use,
     "choose the context for later commands",
     "The choice applies in all of your shells. To use another context for one command, give that "
     "command --context NAME.\n\n"
     "  writ context use prod\n"},
    {"context unset", "", 0, 0, NULL, false, false, cli_context_unset, "choose no context",
     "Commands then use ~/.config/writ/context.json if it exists, and otherwise the local node.\n"},
    {"context remove", "NAME", 1, 1, NULL, false, false, cli_context_remove,
     "delete a context and its stored secrets",
     "The token or password stays valid in the cluster. If the context was chosen, no context is "
     "chosen afterwards.\n"},
    {"whoami", "", 0, 0, NULL, true, true, cli_whoami,
     "show who you are, on which cluster, and why",
     "It asks the node for your principal, and names the option, variable, context or file from "
     "which the server and the credential come. It prints no secret. The exit code is 1 if the "
     "node does not accept the credential.\n\n"
     "  writ whoami\n"
     "  writ whoami --context prod -o json\n"},
};

const struct cli_section cli_contexts = CLI_SECTION("Contexts", context_commands, NULL);
