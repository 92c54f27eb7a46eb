#include "cli/access/user_file.h"

#include "csv/reader.h"
#include "documents/text.h"

/* Clients can then use either mechanism, or PLAIN. */
static const char *set_password(struct user_list *list, struct slice name, struct slice password)
{
    const char *fault = password.n == 0 ? "the password is empty" : NULL;
    for (enum scram_hash hash = SCRAM_SHA_256; !fault && hash <= SCRAM_SHA_512; hash++)
        fault = user_list_set(
            list, name,
            (struct user_credential){.is_set = true, .password = password, .keys.hash = hash},
            false);
    return fault;
}

/* ---- CSV ---- */

static bool has_user_columns(const struct csv_reader *r)
{
    return r->cells_n == 2 && slice_eq_nocase(r->cell[1], SLICE_LIT("password")) &&
           (slice_eq_nocase(r->cell[0], SLICE_LIT("name")) ||
            slice_eq_nocase(r->cell[0], SLICE_LIT("user")));
}

/* Returns false if the text does not begin with the header. */
static bool read_csv(struct user_list *list, struct slice text, size_t *line, const char **fault)
{
    struct csv_reader r;
    const char *why = NULL;
    bool is_csv = csv_reader_open(&r, text, 0, NULL) == 0 &&
                  csv_reader_titles(&r, &list->arena, &why) == CSV_ROW && has_user_columns(&r);
    for (enum csv_step step;
         is_csv && !*fault && (step = csv_reader_next(&r, &list->arena, &why)) != CSV_END;) {
        *line = r.row;
        *fault = step == CSV_MALFORMED ? why
                 : r.cells_n != 2      ? "a row must have a name and a password; put a password "
                                         "that contains the separator in double quotes"
                                       : set_password(list, r.cell[0], r.cell[1]);
    }
    csv_reader_close(&r);
    return is_csv;
}

/* ---- JAAS ---- */

static bool is_blank(uint8_t c)
{
    return c <= ' ';
}

/* In server.properties, a backslash continues the line and # begins a comment. */
static void skip_jaas_space(struct slice *s)
{
    while (s->n > 0) {
        if (is_blank(s->p[0]) || s->p[0] == '\\')
            *s = slice_from(*s, 1);
        else if (slice_take(s, "/*"))
            *s = user_skip_past(s, "*/") ? *s : slice_from(*s, s->n);
        else if (slice_take(s, "//") || slice_take(s, "#"))
            *s = user_skip_past(s, "\n") ? *s : slice_from(*s, s->n);
        else
            return;
    }
}

/* A quoted string, a word or a punctuation mark. The result is null if the string does not end on
 * its line, or has a backslash: a file of properties and one of JAAS read that differently. */
static struct slice take_jaas_token(struct slice *s)
{
    const struct slice marks = SLICE_LIT("={};\"'\\");
    size_t n = 1;
    bool is_quoted = s->p[0] == '"' || s->p[0] == '\'';
    if (is_quoted)
        while (n < s->n && s->p[n] != s->p[0] && s->p[n] != '\n')
            n++;
    else if (!slice_find(marks, (char)s->p[0]))
        while (n < s->n && !is_blank(s->p[n]) && !slice_find(marks, (char)s->p[n]))
            n++;
    struct slice token = is_quoted ? slice_of(s->p + 1, n - 1) : slice_of(s->p, n);
    bool is_closed = is_quoted && n < s->n && s->p[n] == s->p[0];
    *s = slice_from(*s, n + is_closed);
    skip_jaas_space(s);
    return is_quoted && (!is_closed || slice_find(token, '\\')) ? SLICE_NULL : token;
}

static bool names_plain_module(struct slice token)
{
    return user_skip_past(&token, "PlainLoginModule") && token.n == 0;
}

/* PlainLoginModule has an option user_NAME for each user. Several listeners may repeat it. Other
 * modules, such as ZooKeeper's, have the same option for users who cannot log in to Kafka. */
static const char *read_jaas(struct user_list *list, struct slice text, size_t *line)
{
    struct slice rest = text;
    bool is_in_module = false;
    for (skip_jaas_space(&rest); rest.n > 0;) {
        size_t at = text.n - rest.n;
        is_in_module &= rest.p[0] != ';';
        struct slice name = take_jaas_token(&rest);
        is_in_module |= names_plain_module(name);
        if (!is_in_module || !slice_take(&name, "user_") || !slice_take(&rest, "="))
            continue;
        skip_jaas_space(&rest);
        struct slice password = rest.n > 0 ? take_jaas_token(&rest) : SLICE_NULL;
        const struct imported_user *known = map_get(&list->by_name, name);
        const char *fault = NULL;
        if (!password.p || slice_starts(password, SLICE_LIT("${")))
            fault = "the password is incomplete, or has a backslash or a variable; give this user "
                    "in a CSV file";
        else if (!known || !slice_eq(known->credential[SCRAM_SHA_256].password, password))
            fault = set_password(list, name, password);
        if (fault) {
            *line = text_line(text, at);
            return fault;
        }
    }
    return NULL;
}

/* ---- Formats with a credential on each line ---- */

static const char *read_lines(struct user_list *list, struct slice text, size_t *line,
                              const char *(*read)(struct user_list *list, struct slice line))
{
    const char *fault = NULL;
    while (text.n > 0 && !fault) {
        const uint8_t *end = slice_find(text, '\n');
        struct slice one = slice_of(text.p, end ? (size_t)(end - text.p) : text.n);
        text = slice_from(text, one.n + (end != NULL));
        ++*line;
        while (one.n > 0 && is_blank(one.p[0]))
            one = slice_from(one, 1);
        while (one.n > 0 && is_blank(one.p[one.n - 1]))
            one.n--;
        if (one.n > 0 && one.p[0] != '#')
            fault = read(list, one);
    }
    return fault;
}

static bool contains(struct slice text, const char *word)
{
    return user_skip_past(&text, word);
}

static const char *read_kafka_text(struct user_list *list, struct slice text, size_t *line)
{
    if (slice_starts(text, SLICE_LIT("Dumping ")) ||
        contains(text, "USER_SCRAM_CREDENTIAL_RECORD\""))
        return read_lines(list, text, line, user_read_dump_line);
    if (contains(text, "PlainLoginModule"))
        return read_jaas(list, text, line);
    return read_lines(list, text, line, user_read_credential_line);
}

int user_list_read(struct user_list *list, const char *name, struct slice text, struct err *err)
{
    const char *fault = NULL;
    size_t line = 0;
    if (!read_csv(list, text, &line, &fault))
        fault = read_kafka_text(list, text, &line);
    return fault ? err_set(err, ERR_INVALID, "%s:%zu: %s", name, line, fault) : 0;
}
