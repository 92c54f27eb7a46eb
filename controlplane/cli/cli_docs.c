/* Prints the reference part of docs/reference/cli.md from the table of commands; with the argument
 * "man" the manual page writ(1). */
#include "base/check.h"
#include "base/version.h"
#include "cli/commands.h"

#include <ctype.h>

static void put_option(const struct cli_option *o)
{
    (void)fputs("| ", stdout);
    if (o->letter != 0)
        (void)printf("`-%c`, ", o->letter);
    (void)printf("`--%s%s%s` | %s |\n", o->name, o->value != NULL ? " " : "",
                 o->value != NULL ? o->value : "", o->about);
}

static void put_options(const struct cli_option *o)
{
    for (; o != NULL && o->name != NULL; o++)
        put_option(o);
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

static void put_roff_section(const struct cli_section *section)
{
    (void)fputs(".SH COMMANDS: ", stdout);
    for (const char *p = section->title; *p != '\0'; p++)
        (void)putchar(toupper(*p));
    (void)putchar('\n');
    for (const struct cli_command *k = section->builtin; k != NULL && k->path != NULL; k++)
        (void)printf(".SS writ %s %s\n%c%s.\n", k->path, k->arguments, toupper(k->about[0]),
                     k->about + 1);
    for (size_t i = 0; i < section->n; i++) {
        const struct cli_command *k = &section->commands[i];
        (void)printf(".SS writ %s %s\n%c", k->path, k->arguments, toupper(k->about[0]));
        put_roff(k->about + 1, strlen(k->about + 1));
        (void)puts(".\n.PP");
        put_roff_more(k->more);
        put_roff_options(k->options);
    }
}

static void put_man(void)
{
    (void)printf(".TH WRIT 1 \"\" \"writ %s\" \"Writ\"\n", writ_version);
    (void)puts(
        ".SH NAME\nwrit \\- Kafka-compatible event broker that enforces a contract for each topic\n"
        ".SH SYNOPSIS\n.B writ\n.I command\n.RI [ argument ...]\n.RI [ option ...]\n"
        ".SH DESCRIPTION\n"
        ".B writ serve\nruns a node of the cluster. The packaged service reads its settings from\n"
        ".BR /etc/writ/writ.conf ;\n"
        ".B writ serve \\-\\-help\nlists them. Most other commands connect to the admin API of a "
        "node.");
    for (const struct cli_section *const *s = cli_sections; *s != NULL; s++)
        put_roff_section(*s);
    (void)puts(".SH OPTIONS\nCommands that print structured output accept:");
    put_roff_options(cli_format_options);
    (void)puts(".PP\nCommands that connect to a node accept:");
    put_roff_options(cli_remote_options);
    (void)puts(
        ".SH EXIT STATUS\n.TP\n.B 0\nSuccess.\n"
        ".TP\n.B 1\nThe request was rejected, or a comparison found a difference.\n"
        ".TP\n.B 2\nUsage error or unreadable input.\n"
        ".TP\n.B 3\nThe node is unreachable or temporarily unavailable.\n"
        ".TP\n.B 4\nOnly for \\fBwrit diff\\fP: the documents would be rejected.\n"
        ".SH ENVIRONMENT\n.TP\n.B WRIT_SERVER\nAdmin URL of a node.\n"
        ".TP\n.B WRIT_TOKEN\nBearer token.\n"
        ".TP\n.B WRIT_CA\nDefault for \\fB\\-\\-ca\\fP.\n"
        ".TP\n.B WRIT_CLIENT_CERTIFICATE\nDefault for \\fB\\-\\-client\\-certificate\\fP.\n"
        ".TP\n.B WRIT_CLIENT_KEY_PASSWORD_FILE\nFile with the password of its key.\n"
        ".TP\n.B COLUMNS\nOverrides the width of the terminal.\n"
        ".SH FILES\n.TP\n.I /etc/writ/writ.conf\nConfiguration of the node.\n"
        ".TP\n.I /var/lib/writ\nData directory of the node.\n"
        ".TP\n.I ~/.config/writ/contexts\nThe contexts that \\fBwrit context add\\fP has stored.\n"
        ".TP\n.I ~/.config/writ/context.json\nDefault server and token while no context is "
        "chosen.");
}

/* ---- docs/reference/cli.md ---- */

static const char table_head[] = "| Option | Description |\n|---|---|\n";

enum {
    SHARED_FROM = 3, /* commands that describe an option in the same words */
    OPTIONS_MAX = 2000,
};

/* The options of all commands, in the order of the page. */
struct all_options {
    const struct cli_option *option[OPTIONS_MAX];
    size_t n;
};

static void add_options(struct all_options *all, const struct cli_option *o)
{
    for (; o != NULL && o->name != NULL; o++) {
        ASSERT(all->n < OPTIONS_MAX);
        all->option[all->n++] = o;
    }
}

static bool is_same_option(const struct cli_option *a, const struct cli_option *b)
{
    return strcmp(a->name, b->name) == 0 && a->letter == b->letter &&
           strcmp(a->about, b->about) == 0;
}

/* Where the shared option of this name first occurs, or all->n if there is none. A name has at most
 * one, so that a command can refer to it by the name alone. */
static size_t find_shared(const struct all_options *all, const char *name)
{
    for (size_t i = 0; i < all->n; i++) {
        if (strcmp(all->option[i]->name, name) != 0)
            continue;
        size_t uses = 0;
        for (size_t j = i; j < all->n; j++)
            uses += is_same_option(all->option[i], all->option[j]);
        if (uses >= SHARED_FROM)
            return i;
    }
    return all->n;
}

static bool is_shared(const struct all_options *all, const struct cli_option *o)
{
    size_t i = find_shared(all, o->name);
    return i < all->n && is_same_option(all->option[i], o);
}

static void put_command_options(const struct all_options *all, const struct cli_option *options)
{
    size_t own = 0;
    for (const struct cli_option *o = options; o->name != NULL; o++) {
        if (is_shared(all, o))
            continue;
        if (own++ == 0)
            (void)fputs(table_head, stdout);
        put_option(o);
    }
    size_t shared = 0;
    for (const struct cli_option *o = options; o->name != NULL; o++) {
        if (!is_shared(all, o))
            continue;
        if (shared == 0)
            (void)printf("%s[Shared options](#shared-options):", own > 0 ? "\n" : "");
        (void)printf("%s `--%s`", shared++ > 0 ? "," : "", o->name);
    }
    if (shared > 0)
        (void)puts(".");
}

static void put_section(const struct all_options *all, const struct cli_section *section)
{
    (void)printf("\n## %s\n", section->title);
    for (const struct cli_command *k = section->builtin; k != NULL && k->path != NULL; k++)
        (void)printf("\n### writ %s%s%s\n\n%c%s.\n", k->path, k->arguments[0] != '\0' ? " " : "",
                     k->arguments, toupper(k->about[0]), k->about + 1);
    for (size_t i = 0; i < section->n; i++) {
        const struct cli_command *k = &section->commands[i];
        (void)printf("\n### writ %s%s%s\n\n%c%s.%s\n\n", k->path,
                     k->arguments[0] != '\0' ? " " : "", k->arguments, toupper(k->about[0]),
                     k->about + 1, k->remote ? "" : " This command does not need a running node.");
        put_more(k->more);
        if (k->options != NULL)
            put_command_options(all, k->options);
    }
}

int main(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "man") == 0) {
        put_man();
        return 0;
    }
    (void)printf("\nCommands that print structured output accept:\n\n%s", table_head);
    put_options(cli_format_options);
    (void)printf("\nCommands that connect to a node accept:\n\n%s", table_head);
    put_options(cli_remote_options);
    struct all_options all = {0};
    for (const struct cli_section *const *s = cli_sections; *s != NULL; s++) {
        for (size_t i = 0; i < (*s)->n; i++)
            add_options(&all, (*s)->commands[i].options);
    }
    (void)printf("\nThe commands that name them accept:\n\n%s", table_head);
    for (size_t i = 0; i < all.n; i++) {
        if (find_shared(&all, all.option[i]->name) == i)
            put_option(all.option[i]);
    }
    for (const struct cli_section *const *s = cli_sections; *s != NULL; s++)
        put_section(&all, *s);
    return 0;
}
