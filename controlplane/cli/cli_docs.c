/* Prints the reference part of docs/reference/cli.md from the table of commands; with the argument
 * "man" the manual page writ(1). */
#include "base/version.h"
#include "cli/internal.h"

static void put_options(const struct cli_option *o)
{
    for (; o != NULL && o->name != NULL; o++) {
        if (o->letter != 0)
            (void)printf("| `-%c`, `--%s%s%s` | %s |\n", o->letter, o->name,
                         o->value != NULL ? " " : "", o->value != NULL ? o->value : "", o->about);
        else
            (void)printf("| `--%s%s%s` | %s |\n", o->name, o->value != NULL ? " " : "",
                         o->value != NULL ? o->value : "", o->about);
    }
}

/* The help's paragraphs, with its indented examples as code. */
static void put_more(const char *more)
{
    bool code = false;
    while (*more != '\0') {
        size_t n = strcspn(more, "\n");
        bool indented = n > 2 && more[0] == ' ' && more[1] == ' ';
        if (indented != code && n > 0) {
            (void)printf("```\n");
            code = indented;
        }
        (void)printf("%.*s\n", (int)n - (code && n > 0 ? 2 : 0), more + (code && n > 0 ? 2 : 0));
        more += n + (more[n] == '\n');
    }
    (void)printf("%s\n", code ? "```\n" : "");
}

/* ---- The manual page ---- */

static void put_roff(const char *text, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if ((i == 0 || text[i - 1] == '\n') && (text[i] == '.' || text[i] == '\''))
            (void)fputs("\\&", stdout);
        if (text[i] == '\\')
            (void)fputs("\\e", stdout);
        else if (text[i] == '-')
            (void)fputs("\\-", stdout);
        else if (text[i] == '\'')
            (void)fputs("\\(aq", stdout);
        else
            (void)putchar(text[i]);
    }
}

static void put_roff_options(const struct cli_option *o)
{
    for (; o != NULL && o->name != NULL; o++) {
        (void)fputs(".TP\n.B ", stdout);
        if (o->letter != 0)
            (void)printf("\\-%c, ", o->letter);
        (void)fputs("\\-\\-", stdout);
        put_roff(o->name, strlen(o->name));
        if (o->value != NULL)
            (void)printf(" \\fI%s\\fP", o->value);
        (void)putchar('\n');
        put_roff(o->about, strlen(o->about));
        (void)putchar('\n');
    }
}

/* The help's paragraphs; its indented examples stay as they are. */
static void put_roff_more(const char *more)
{
    bool code = false;
    while (*more != '\0') {
        size_t n = strcspn(more, "\n");
        bool indented = n > 2 && more[0] == ' ' && more[1] == ' ';
        if (indented != code && n > 0) {
            (void)puts(indented ? ".PP\n.nf\n.RS" : ".RE\n.fi");
            code = indented;
        }
        if (n == 0 && !code && more[1] != '\0')
            (void)fputs(".PP", stdout);
        put_roff(more, n);
        if (n > 0 || !code)
            (void)putchar('\n');
        more += n + (more[n] == '\n');
    }
    if (code)
        (void)puts(".RE\n.fi");
}

static void put_man(const struct cli_command *list, size_t n)
{
    (void)printf(".TH WRIT 1 \"\" \"writ %s\" \"Writ\"\n", writ_version);
    (void)puts(".SH NAME\nwrit \\- event broker cluster that governs what it carries\n"
               ".SH SYNOPSIS\n.B writ\n.I command\n.RI [ argument ...]\n.RI [ option ...]\n"
               ".SH DESCRIPTION\n"
               ".B writ serve\nis a node of the cluster, with the settings of\n"
               ".BR /etc/writ/writ.conf ;\n"
               ".B writ serve \\-\\-help\nlists them. The other commands talk to a node over its "
               "admin API, or to nobody.\n.SH COMMANDS");
    for (size_t i = 0; i < n; i++) {
        const struct cli_command *k = &list[i];
        (void)printf(".SS writ %s %s\n", k->path, k->arguments);
        put_roff(k->about, strlen(k->about));
        (void)puts(".\n.PP");
        put_roff_more(k->more);
        put_roff_options(k->options);
    }
    (void)puts(".SH OPTIONS\nOf every command that prints an answer:");
    put_roff_options(cli_format_options);
    (void)puts(".PP\nOf every command that talks to a node:");
    put_roff_options(cli_remote_options);
    (void)puts(".SH EXIT STATUS\n0: done. 1: refused, or differs. 2: wrong usage or unreadable "
               "input. 3: the node cannot be reached or cannot serve now. 4, of \\fBdiff\\fP "
               "alone: the documents would be refused.\n"
               ".SH ENVIRONMENT\n.TP\n.B WRIT_SERVER\na node\\(aqs admin address\n"
               ".TP\n.B WRIT_TOKEN\nits bearer token\n"
               ".SH FILES\n.TP\n.I /etc/writ/writ.conf\nthe node\\(aqs configuration\n"
               ".TP\n.I /var/lib/writ\nits data folder\n"
               ".TP\n.I ~/.config/writ/context.json\nwhich node the commands talk to");
}

/* ---- docs/reference/cli.md ---- */

int main(int argc, char **argv)
{
    size_t n;
    const struct cli_command *list = cli_commands(&n);
    if (argc == 2 && strcmp(argv[1], "man") == 0) {
        put_man(list, n);
        return 0;
    }
    (void)printf("\nOptions of every command that prints an answer:\n\n| option | |\n|---|---|\n");
    put_options(cli_format_options);
    (void)printf("\nOptions of every command that talks to a node:\n\n| option | |\n|---|---|\n");
    put_options(cli_remote_options);
    for (size_t i = 0; i < n; i++) {
        const struct cli_command *k = &list[i];
        (void)printf("\n### writ %s%s%s\n\n%s%s.\n\n", k->path, k->arguments[0] != '\0' ? " " : "",
                     k->arguments, k->remote ? "" : "(No node is needed.) ", k->about);
        put_more(k->more);
        if (k->options != NULL) {
            (void)printf("| option | |\n|---|---|\n");
            put_options(k->options);
        }
    }
    return 0;
}
